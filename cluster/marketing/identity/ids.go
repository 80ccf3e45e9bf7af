package identity

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// The ids of the rows of a system base. They are stored, so the ways to compute them must never change.

// The rows that are not about the contact with their id begin with a control character.
const (
	reservedPrefix   = "\x01"
	customerPrefix   = reservedPrefix + "customer "
	recordPrefix     = reservedPrefix + "record "
	addressPrefix    = reservedPrefix + "address "
	earlierPrefix    = reservedPrefix + "earlier " // a merge of an id that has since been used and merged again
	retiredPrefix    = reservedPrefix + "retired "
	readmittedPrefix = reservedPrefix + "readmitted " // it has only a tombstone, and no row
	apartPrefix      = reservedPrefix + "apart "      // likewise
)

func isReserved(id string) bool { return strings.HasPrefix(id, reservedPrefix) }

// digestDigits is the length of a digest.
const digestDigits = 32

func digest(format string, args ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, format, args...))
	return hex.EncodeToString(sum[:digestDigits/2])
}

// The id of a lead is leadPrefix and a digest of its address, so two devices that leave the same address at the same moment create one
// contact. It is a hash, because ids are not masked as PERSONAL attributes are.
const leadPrefix = "lead:"

// IsLead says whether an id is that of a lead: a contact that is known only by an e-mail address or a telephone number.
func IsLead(id string) bool {
	digits, ok := strings.CutPrefix(id, leadPrefix)
	return ok && len(digits) == digestDigits && strings.Trim(digits, "0123456789abcdef") == ""
}

// LeadID returns one of the ids that the leads of a folded address get, one after another.
func LeadID(base schema.BaseID, address string, attempt int) string {
	return leadPrefix + digest("%d/%d/%s", base, attempt, address)
}

// IsAnonymous says whether an id is that of a visitor or a lead. Once linked, these stay aliases even if a write creates them again.
func IsAnonymous(id string) bool { return catalog.IsVisitor(id) || IsLead(id) }

// Key is a name by which another system knows a person, or something of theirs. The empty Key never has an owner.
type Key string

// Customer returns the key of a provider's id of a customer. The name of the provider must have no colon.
func Customer(provider, id string) Key { return keyOf(customerPrefix, provider, id) }

// Record returns the key of something that belongs to one contact at a time, such as an order.
func Record(kind, id string) Key { return keyOf(recordPrefix, kind, id) }

func keyOf(prefix, namespace, id string) Key {
	if id == "" {
		return ""
	}
	key := prefix + namespace + ":" + id
	if len(key) > schema.MaxIDBytes || !utf8.ValidString(key) {
		key = prefix + namespace + ":" + digest("%s", id)
	}
	return Key(key)
}

// Address returns the key of a folded address. It is a hash.
func Address(base schema.BaseID, address string) Key {
	return Key(addressPrefix + strings.TrimPrefix(LeadID(base, address, -1), leadPrefix))
}

// Tombstone returns the id in the base whose tombstone records when the owner of the key was deleted. No contact has that id.
func (k Key) Tombstone() string {
	if digits, ok := strings.CutPrefix(string(k), addressPrefix); ok {
		return leadPrefix + digits
	}
	return string(k)
}

// suppressedAs returns the text under which SUPPRESS (id) lists an alias: "shopify:7" for a customer.
func suppressedAs(alias string) string { return strings.TrimPrefix(alias, customerPrefix) }

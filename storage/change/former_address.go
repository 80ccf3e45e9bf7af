package change

import (
	"encoding/json"
	"math"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// FormerAddress is an e-mail address or a telephone number that a contact has had in an attribute. Logs and images hold it as JSON.
type FormerAddress struct {
	Attr schema.AttrID `json:"attr,omitempty"` // 0 in a shard's column, which belongs to one attribute
	// Address is only a hash after ClearedPrefix, once the attribute has been set to null.
	Address string `json:"address"`
	// Until is when another address took its place, in ms. It is Forever for the address of a contact that was merged into this one.
	Until int64 `json:"until"`
	// MergedID is the id of that contact.
	MergedID string `json:"merged,omitempty"`
}

// ClearedPrefix begins the hash of a cleared address. No address has that form, so only a search for the hash finds it.
const ClearedPrefix = "#"

// IsCleared says whether only the hash of the address is left.
func (a FormerAddress) IsCleared() bool {
	return strings.HasPrefix(a.Address, ClearedPrefix) && !strings.Contains(a.Address, "@")
}

// Forever is the Until of an address that the person has not given up.
const Forever = math.MaxInt64

// EncodeFormerAddresses is the inverse of DecodeFormerAddresses.
func EncodeFormerAddresses(all []FormerAddress) []byte {
	text, _ := json.Marshal(all) // it has only numbers and texts
	return text
}

// DecodeFormerAddresses returns nil for a text that is empty or damaged.
func DecodeFormerAddresses(text []byte) (all []FormerAddress) {
	if len(text) == 0 || json.Unmarshal(text, &all) != nil {
		return nil
	}
	return all
}

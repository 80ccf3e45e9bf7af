package source

import (
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/storage/schema"
)

// VisitorPrefix begins the id of a contact that is known only by the id of a device.
const VisitorPrefix = "anon:"

// IsVisitor says whether an id is that of a visitor.
func IsVisitor(id string) bool { return strings.HasPrefix(id, VisitorPrefix) }

// ValidID says whether a contact can have an id.
func ValidID(id string) bool { return id != "" && len(id) <= schema.MaxIDBytes && utf8.ValidString(id) }

package source

import (
	"unicode/utf8"

	"github.com/musterdb/muster/storage/schema"
)

// ValidID says whether a contact can have an id.
func ValidID(id string) bool { return id != "" && len(id) <= schema.MaxIDBytes && utf8.ValidString(id) }

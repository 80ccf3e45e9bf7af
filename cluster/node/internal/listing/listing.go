// Package listing shortens the lists in messages, so that an error about a thousand objects still fits on a screen.
package listing

import (
	"fmt"
	"strings"
)

// maxListed is how many items a message lists.
const maxListed = 5

// Names joins the first names with commas, and counts the rest.
func Names(names []string) string {
	if len(names) > maxListed {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed], ", "), len(names)-maxListed)
	}
	return strings.Join(names, ", ")
}

// Clauses is Names for items that may have commas of their own.
func Clauses(clauses []string) string {
	if len(clauses) > maxListed {
		return fmt.Sprintf("%s; and %d more", strings.Join(clauses[:maxListed], "; "), len(clauses)-maxListed)
	}
	return strings.Join(clauses, "; ")
}

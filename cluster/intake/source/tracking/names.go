package tracking

import (
	"strings"
	"unicode"
)

// snakeCase converts a key or an event name: orderID and "Order ID" become order_id, and HTMLPage becomes html_page.
func snakeCase(key string) string {
	if isSnakeCase(key) {
		return key
	}
	var b strings.Builder
	runes, apart := []rune(key), false
	for i, r := range runes {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.IsMark(r) {
			apart = true
			continue
		}
		if i > 0 && unicode.IsUpper(r) {
			apart = apart || !unicode.IsUpper(runes[i-1]) || i+1 < len(runes) && unicode.IsLower(runes[i+1]) && !isPlural(runes[i+1:])
		}
		if apart && b.Len() > 0 {
			b.WriteByte('_')
		}
		apart = false
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

// isPlural says whether the rest of a key begins with the s of productIDs.
func isPlural(rest []rune) bool {
	return rest[0] == 's' && (len(rest) == 1 || !unicode.IsLower(rest[1]))
}

func isSnakeCase(key string) bool {
	for i := range len(key) {
		c := key[i]
		if c-'a' > 'z'-'a' && c-'0' > 9 && (c != '_' || i == 0 || i == len(key)-1 || key[i-1] == '_') {
			return false
		}
	}
	return true
}

// nameCache maps a prefix and a key to a column name. Most messages of a request have the same keys.
type nameCache map[[2]string]string

// maxCachedNames bounds a nameCache.
const maxCachedNames = 10_000

// of returns the column name for a key. within is the name of the enclosing object, or "" at the top level. The result is "" if the key has
// no letters or digits, or the name would be too long.
func (n nameCache) of(within, key string) string {
	if within == "" && len(key) <= maxNameBytes && isSnakeCase(key) {
		return key
	}
	name, ok := n[[2]string{within, key}]
	if ok || len(key) > 4*maxNameBytes {
		return name
	}
	name = snakeCase(key)
	if within != "" && name != "" {
		name = within + "_" + name
	}
	if len(name) > maxNameBytes {
		name = ""
	}
	if len(n) < maxCachedNames {
		n[[2]string{within, key}] = name
	}
	return name
}

// placeholderIDs are what programs send when they have no id. Taken as ids, they would make one contact of many people.
var placeholderIDs = []string{
	"", "null", "(null)", "nil", "<nil>", "none", "undefined", "nan", "anonymous", "[object object]", "00000000-0000-0000-0000-000000000000",
}

// realID returns an id unchanged, or "" if it is a placeholder.
func realID(id string) string {
	bare := strings.TrimSpace(id)
	for _, no := range placeholderIDs {
		if len(bare) == len(no) && strings.EqualFold(bare, no) {
			return ""
		}
	}
	return id
}

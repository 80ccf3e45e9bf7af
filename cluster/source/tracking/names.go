package tracking

import (
	"strings"
	"unicode"
)

// snake returns a key or the name of an event in snake case: orderID and "Order ID" are order_id, and HTMLPage is html_page.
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

// names remembers what the keys of a request are called. Most of its messages have the same.
type nameCache map[[2]string]string

// maxRemembered bounds names.
const maxCachedNames = 10_000

// of returns the name of a key within what has a name, or stands at the top. It is empty if the key makes none, or one that is too long.
func (n nameCache) of(within, key string) string {
	if within == "" && len(key) <= maxNameBytes && isSnakeCase(key) {
		return key
	}
	name, ok := n[[2]string{within, key}]
	if ok || len(key) > 4*maxNameBytes {
		return name
	}
	if name = snakeCase(key); within != "" && name != "" {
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

// noIDs are what programs make of an id that they do not have. Taken for ids, they would make one contact of many people.
var placeholderIDs = []string{
	"", "null", "(null)", "nil", "<nil>", "none", "undefined", "nan", "anonymous", "[object object]", "00000000-0000-0000-0000-000000000000",
}

// idOf returns an id as it is, or nothing for a text that is none.
func realID(id string) string {
	bare := strings.TrimSpace(id)
	for _, no := range placeholderIDs {
		if len(bare) == len(no) && strings.EqualFold(bare, no) {
			return ""
		}
	}
	return id
}

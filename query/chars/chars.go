// Package chars has the steps that the readers of numbers and of dates share. They run for each cell of a file.
package chars

import (
	"strings"
	"unicode/utf8"
)

// Trim is strings.Trim for blanks, which few texts have. For the others it does not spend time on preparing the set of characters.
func Trim(s, blanks string) string {
	isVisible := func(c byte) bool { return c > ' ' && c < utf8.RuneSelf }
	if s != "" && isVisible(s[0]) && isVisible(s[len(s)-1]) {
		return s
	}
	return strings.Trim(s, blanks)
}

// LeadingDigits returns how many ASCII digits a text begins with.
func LeadingDigits(s string) (n int) {
	for n < len(s) && s[n]-'0' <= 9 {
		n++
	}
	return n
}

package parse

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/pattern"
)

// Shape is a statement's form as hints show it.
type Shape struct {
	Words string // its first word or words: what tells it from the others
	Text  string // CREATE ATTRIBUTE name type [PERSONAL]
}

// Shapes returns the forms of all statements by their first words, each form once.
func Shapes() []Shape {
	var out []Shape
	seen := map[string]bool{}
	for _, words := range slices.Sorted(maps.Keys(forms)) {
		variant := strings.HasPrefix(words, "CREATE OR") || words == "CREATE LIVE" || words == "CREATE STATIC" || words == "EXPLAIN"
		if text := forms[words].shape; !seen[text] && !variant {
			seen[text] = true
			out = append(out, Shape{words, text})
		}
	}
	return out
}

// unlisted matches what the productions have beside the language as it is taught.
var unlisted = pattern.Lazy(strings.Join([]string{
	` \| \w+Mistake`, ` restHook`, // hooks that only serve messages
	`\(\?= (?:[^()]|\([^()]*\))*\) `, // look-aheads
	` fetchHook\?`, ` namedWindowsHook\?`,
	` \("AS" "OF" earlyHook\)\?`, ` \| "ANALYSE"`, ` \| "TABLE"`, // second ways to write the same
}, "|"))

// loneWord and doubled match the brackets that have no use once unlisted is gone.
var (
	loneWord = regexp.MustCompile(`\(("[A-Z]+"|\w+Stmt)\)`)
	doubled  = regexp.MustCompile(`\((\([^()]*\))\)`)
)

// EBNF returns the grammar of statements, from which the manual and completion follow. What hooks read by hand is named
// after the hook, such as condHook.
func EBNF() string {
	text := unlisted().ReplaceAllString(newParser[grammar]().String(), "")
	text = strings.Replace(text, `("FROM" fromHook)?`, `"FROM" fromHook`, 1) // only beside other SELECTs may one be without it
	return doubled.ReplaceAllString(loneWord.ReplaceAllString(text, "$1"), "$1")
}

package complete

import (
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/lex"
)

// NumberPlaceholders returns a statement with $1, $2, … in the place of the question marks that SQL drivers write for parameters.
func NumberPlaceholders(text string) string {
	if !strings.Contains(text, "?") || len(text) > lex.MaxStatement {
		return text
	}
	var out strings.Builder
	copied, n := 0, 0
	for at := 0; at < len(text); {
		w := lex.LexemeAt(text, at)
		if w.Kind == lex.Param { // the numbers could collide; the parser refuses the mixture
			return text
		}
		if text[at] == '?' && lex.WordEnd(text, at+1) == at+1 {
			n++
			out.WriteString(text[copied:at] + "$" + strconv.Itoa(n))
			copied = at + 1
		}
		at = max(w.End, at+1)
	}
	return out.String() + text[copied:]
}

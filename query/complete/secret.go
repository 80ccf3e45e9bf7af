package complete

import (
	"regexp"
	"strings"

	"github.com/musterdb/muster/query/lex"
)

// signingSecret matches a trigger's secret wherever it stands: in a comment, or behind a quote that is not closed.
var signingSecret = regexp.MustCompile(`whsec_[A-Za-z0-9+/=]+`)

// WithoutSecrets returns statements as they may be shown to others or written to a file. The texts of CREATE TRIGGER, which are
// its URL and its secret, become '…'. The statements may be cut off or have mistakes.
func WithoutSecrets(text string) string {
	var b strings.Builder
	var trigger, hide bool
	copied := 0
	for _, w := range scan(text) {
		switch word := text[w.Start:w.End]; {
		case word == ";":
			trigger, hide = false, false
		case strings.EqualFold(word, "TRIGGER"):
			trigger = true
		case trigger && (strings.EqualFold(word, "POST") || strings.EqualFold(word, "secret")):
			hide = true
		case hide && w.Kind == lex.Text:
			b.WriteString(text[copied:w.Start] + "'…'")
			copied = w.End
		}
	}
	return signingSecret.ReplaceAllLiteralString(b.String()+text[copied:], "whsec_…")
}

package complete

import (
	"regexp"
	"strings"

	"github.com/musterdb/muster/query/lex"
)

// signingSecret matches a trigger's secret wherever it stands: in a comment, or behind a quote that is not closed.
var signingSecret = regexp.MustCompile(`whsec_[A-Za-z0-9+/=]+`)

// WithoutSecrets returns statements as they may be shown to others or written to a file. The texts of CREATE TRIGGER, which are
// its URL and its secret, become '…', also in the wrong quotes or place. The statements may be cut off or have mistakes.
func WithoutSecrets(text string) string {
	var b strings.Builder
	var trigger, creates, hide bool
	copied, previous := 0, ""
	for _, w := range scan(text) {
		if w.End <= copied || w.comment {
			continue
		}
		word := strings.ToUpper(text[w.Start:w.End])
		switch {
		case word == ";":
			trigger, creates, hide = false, false, false
		case word == "TRIGGER" && (previous == "CREATE" || previous == "REPLACE"), word == "SEGMENT" && previous == "ON":
			trigger, creates = true, true
		case word == "TRIGGER":
			trigger = true
		case trigger && (word == "POST" || word == "SECRET"):
			hide = true
		case !creates && !hide:
		case w.Kind == lex.Text, w.Kind == lex.Quoted && (previous == "POST" || previous == "=" || strings.Contains(word, "/")):
			b.WriteString(text[copied:max(copied, w.Start)] + "'…'")
			copied = w.End
		case word == "/": // of a URL without quotes
			start, end := unspaced(text[copied:], w.Start-copied)
			b.WriteString(text[copied:copied+start] + "'…'")
			copied += end
		}
		previous = word
	}
	return signingSecret.ReplaceAllLiteralString(b.String()+text[copied:], "whsec_…")
}

// unspaced returns the bounds of the text without white space around an offset, less a semicolon at its end.
func unspaced(text string, at int) (start, end int) {
	const space = " \t\r\n"
	if n := strings.IndexAny(text[at:], space); n >= 0 {
		text = text[:at+n]
	}
	return strings.LastIndexAny(text, space) + 1, len(strings.TrimSuffix(text, ";"))
}

package complete

import (
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/pattern"
)

// prefixedSecret matches a trigger's secret, a token, a source's key or a ticket wherever it stands: in a comment, or behind a quote that is not closed.
var prefixedSecret = pattern.Lazy(`(whsec_)[A-Za-z0-9+/=]+|(ms[tk]_)[A-Za-z0-9]{16,}|(mstk_)[\w-]{16,}`)

// wellFormedHeaders matches what follows the name of a trigger's option headers.
var wellFormedHeaders = pattern.Lazy(`^\s*=\s*\((?:\s*'[^']*'\s*=\s*(?:'(?:[^']|'')*'|\$\w+)\s*,?)+\)\s*[,)]`)

// WithoutSecrets returns statements as they may be shown to others or written to a file. The texts of CREATE and ALTER TRIGGER, which are
// its URL, its secret and its headers, become '…', also in the wrong quotes or place, and so do those of CREATE SOURCE and passwords. The statements may be cut off or have mistakes.
func WithoutSecrets(text string) string {
	text = withoutPasswords(diag.MaskPasswords(text))
	var b strings.Builder
	var trigger, creates, hide bool
	copied, previous := 0, ""
	for _, w := range lex.Tolerant(text) {
		if w.End <= copied || w.Comment {
			continue
		}
		word := strings.ToUpper(text[w.Start:w.End])
		switch {
		case word == ";":
			trigger, creates, hide = false, false, false
		case word == "SECRET" && previous == "ROTATE":
			trigger, hide = true, true
		case (word == "TRIGGER" || word == "SOURCE" || word == "CHANNEL") && (previous == "CREATE" || previous == "REPLACE" || previous == "ALTER"), (word == "SEGMENT" || word == "EVENT") && previous == "ON":
			trigger, creates = true, true
		case word == "TRIGGER":
			trigger = true
		case trigger && (word == "POST" || word == "PRODUCE" || word == "SECRET"):
			hide = true
		case !creates && !hide:
		case (word == "HEADERS" || word == "HEADER") && !wellFormedHeaders().MatchString(text[w.End:]):
			// Nobody knows where a value with a mistake ends.
			return prefixedSecret().ReplaceAllString(b.String()+text[copied:w.End], "${1}${2}${3}…") + " '…'"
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
	return prefixedSecret().ReplaceAllString(b.String()+text[copied:], "${1}${2}${3}…")
}

// The beginning of a statement that may have a password, also with a typing mistake, and what follows it in one that is well formed.
var (
	userStatement = pattern.Lazy(`(?i)\b(?:(?:create|alter)\s+(?:or\s+replace\s+)?(?:user|role)\s+(?:\w+|"[^"]*")?(?:\s+password\b)?|(password|identified\s+by)\s*(?:['"‘“]|/\*|--))`)
	afterUser     = pattern.Lazy(`(?i)^\s*(?:('(?:[^']|'')*')|\$\w+)?(?:\s+roles\s[\w\s,*"]+?)?(?:\s*with\s*\((?:\s*(?:expires|minimum|rate|memory|time)\s*=\s*'?\w+'?\s*,?)+\))?\s*(?:;|$)`)
)

// withoutPasswords hides the password of CREATE USER and ALTER USER. Where such a statement has a mistake, nobody knows where the
// password ends, and all the rest is hidden.
func withoutPasswords(text string) string {
	var b strings.Builder
	words, copied := lex.Tolerant(text), 0
	for _, head := range userStatement().FindAllStringSubmatchIndex(text, -1) {
		for len(words) > 1 && words[0].End <= head[0] {
			words = words[1:]
		}
		if head[0] < copied || !words[0].Comment && (words[0].Kind == lex.Text || words[0].Kind == lex.Quoted) {
			continue
		}
		end := head[1]
		if head[2] >= 0 {
			end = head[3]
		}
		switch rest := afterUser().FindStringSubmatchIndex(text[end:]); {
		case rest == nil:
			return b.String() + text[copied:end] + " '…'"
		case rest[2] >= 0:
			b.WriteString(text[copied:end+rest[2]] + "'…'")
			copied = end + rest[3]
		}
	}
	return b.String() + text[copied:]
}

// unspaced returns the bounds of the text without white space around an offset, less a semicolon at its end.
func unspaced(text string, at int) (start, end int) {
	const space = " \t\r\n"
	if n := strings.IndexAny(text[at:], space); n >= 0 {
		text = text[:at+n]
	}
	return strings.LastIndexAny(text, space) + 1, len(strings.TrimSuffix(text, ";"))
}

// shownStatement is how many bytes of a statement WithoutValues looks at.
const shownStatement = 2000

// WithoutValues returns the beginning of a statement that was carried out, with ? for each value.
func WithoutValues(text string) string {
	if len(text) > shownStatement {
		text = text[:shownStatement]
		for !utf8.ValidString(text) && text != "" {
			text = text[:len(text)-1]
		}
	}
	var b strings.Builder
	for i, t := range Highlight(text) {
		if i > 0 && t.Class != Comment {
			b.WriteByte(' ')
		}
		switch t.Class {
		case Text, Number, Error:
			b.WriteByte('?')
		case Comment:
		default:
			b.WriteString(text[t.Start:t.End])
		}
	}
	return b.String()
}

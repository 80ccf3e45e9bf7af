package tabular

import (
	"bytes"
	"fmt"
	"io"

	"github.com/musterdb/muster/query/pattern"
	"github.com/musterdb/muster/query/phrase"
)

// A spreadsheet runs a cell of a CSV that begins like a formula, and anybody may have typed such a name into a form. So a file gets an
// apostrophe before these texts, which a reader takes away again:
//
//	text     in the file
//	=1+1     '=1+1
//	'=1+1    "'=1+1"     the quotes show that the apostrophe belongs to the text, as in an exact CSV
//	=f(a,b)  "'=f(a,b)"  it needs quotes anyway, so an invisible word joiner after the apostrophe shows that this is a mark

const markInQuotes = "'\u2060"

// callsSomething matches a function with its parenthesis, a command of DDE, and a reference to another file. After a handle and a space,
// the parenthesis must begin with a text or a cell. So it does not match +1 (555) 123-4567 or @bob (work).
var callsSomething = pattern.Lazy(`[\pL_][\pL\d_.]*(\(|\s+\(\s*("|\$?[A-Za-z]{1,3}\$?\d+\s*[:,;)]))|[-+*/&=^(]\pL[\pL\d_.]*\s+\(|(?s:\|.*!)|'(#\$|!)|\]\w*!`)

// isFormula says whether a spreadsheet would run a text.
func isFormula(text []byte) bool {
	text = bytes.TrimLeft(text, " \t\r\n")
	if len(text) == 0 {
		return false
	}
	switch text[0] {
	case '=':
		return true
	case '+', '-', '@':
		return bytes.ContainsAny(text, "(!#") && callsSomething().Match(text)
	}
	return false
}

// needsQuotes says whether a text stands in quotes for what it holds, under any delimiter.
func needsQuotes(text []byte) bool {
	return bytes.ContainsAny(text, ",;\t|\"\r\n") || bytes.HasSuffix(text, []byte{' '})
}

// getsApostrophe says whether a Guard marks a text: a formula, or one that looks like a marked formula already.
func getsApostrophe(text []byte) bool {
	for bytes.HasPrefix(text, []byte(markInQuotes)) {
		text = text[len(markInQuotes):]
	}
	return isFormula(text)
}

// withoutApostrophe returns the text of a field that a Guard has marked.
func withoutApostrophe(f *field) (text []byte, wasMarked bool) {
	if text, ok := bytes.CutPrefix(f.text, []byte(markInQuotes)); ok {
		return text, getsApostrophe(text)
	}
	return f.text[1:], f.text[0] == '\'' && !f.quoted && isFormula(f.text[1:])
}

// Guard passes a CSV of this package on, with an apostrophe before each text that a spreadsheet would run.
type Guard struct {
	to        io.Writer
	delimiter byte
	cells     uint64
	pending   []byte // the beginning of a record
	inQuotes  bool   // at the end of pending
	out       []byte
}

// NewGuard returns a Guard for a CSV whose records all end with a line feed.
func NewGuard(to io.Writer, delimiter byte) *Guard { return &Guard{to: to, delimiter: delimiter} }

// Write passes on the records that are complete.
func (g *Guard) Write(p []byte) (int, error) {
	g.inQuotes = g.inQuotes != hasOddQuotes(p)
	end := len(p)
	for inQuotes := g.inQuotes; end > 0 && (inQuotes || p[end-1] != '\n'); end-- {
		inQuotes = inQuotes != (p[end-1] == '"')
	}
	if end == 0 {
		g.pending = append(g.pending, p...)
		return len(p), nil
	}
	records := p[:end]
	if len(g.pending) > 0 {
		g.pending = append(g.pending, records...)
		records = g.pending
	}
	_, err := g.to.Write(g.guarded(records))
	g.pending = append(g.pending[:0], p[end:]...)
	return len(p), err
}

func hasOddQuotes(text []byte) bool { return bytes.Count(text, []byte{'"'})%2 == 1 }

// guarded returns whole records with their apostrophes.
func (g *Guard) guarded(records []byte) []byte {
	if bytes.IndexByte(records, '=') < 0 && bytes.IndexByte(records, '(') < 0 && bytes.IndexByte(records, '!') < 0 && bytes.IndexByte(records, '#') < 0 {
		return records
	}
	g.out = g.out[:0]
	copied, from, inQuotes := 0, 0, false
	for at, c := range records {
		inQuotes = inQuotes != (c == '"')
		if inQuotes || c != g.delimiter && c != '\n' {
			continue
		}
		text, isQuoted := records[from:at], records[from] == '"'
		if isQuoted {
			text = text[1 : len(text)-1]
		}
		if len(text) > 0 && mayBeginFormula[text[0]] && getsApostrophe(text) {
			g.out = append(g.out, records[copied:from]...)
			g.out = appendMarked(g.out, text)
			copied = at
			g.cells++
		}
		from = at + 1
	}
	g.out = append(g.out, records[copied:]...)
	return g.out
}

var mayBeginFormula = [256]bool{'=': true, '+': true, '-': true, '@': true, '\'': true, ' ': true, '\t': true, '\r': true, '\n': true}

// appendMarked appends a field whose own quotes are doubled already.
func appendMarked(dst, text []byte) []byte {
	if !needsQuotes(text) && text[0] != '\'' {
		return append(append(dst, '\''), text...)
	}
	return append(append(append(dst, `"`+markInQuotes...), text...), '"')
}

// Warnings returns what an export says of the cells that were guarded. g may be nil.
func (g *Guard) Warnings() []string {
	if g == nil || g.cells == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s that a spreadsheet would run as a formula got an apostrophe in front, which COPY removes; "+
		"for exact cells write COPY … TO … WITH (excel = false)", phrase.Counted(g.cells, "cell"))}
}

package tabular

import (
	"bufio"
	"bytes"
	"slices"
	"strings"
)

// layout is the structure of a CSV, as detected from its first rows.
type layout struct {
	comma, quote byte
	above        int  // bytes above the header: a title, notes, comments
	lines        int  // of them
	padded       bool // blanks stand between separators and names, and so around every field
	commented    bool // some lines are comments, which begin with #
	headerIsRow  bool // what should be the header looks like a row

	declared     byte     // the delimiter, if the dialect or the file's first line gives it
	top          sample   // the header, or else the first row
	below        []sample // the sampled rows after the header
	singleQuoted bool     // the texts seem to stand in single quotes
	sought       bool     // the header was found by its names
}

const (
	layoutBytes = 64 << 10 // of the beginning that is looked at
	layoutRows  = 64
)

// findLayout is layoutOf with the header that the options give or need (headerline.go). It may discard lines above the table.
func findLayout(r *bufio.Reader, opt Options) (layout, error) {
	l := layoutOf(r, opt.Dialect, opt.named)
	line := opt.Dialect.headerLine
	if needed := opt.needed(); !needed.areIn(l.top) {
		delimiters := []byte{l.comma, ',', ';', '\t', '|'}
		if l.declared != 0 {
			delimiters = []byte{l.declared}
		}
		head, err := r.Peek(layoutBytes)
		line = needed.headerLine(opt.Dialect.beginning(head, err != nil), delimiters)
	}
	if line == 0 {
		return l, nil
	}
	l = layout{comma: l.declared, lines: line - 1, sought: opt.Dialect.headerLine == 0}
	if err := skipLines(r, l.lines); err != nil {
		return l, err
	}
	head, err := r.Peek(layoutBytes)
	rows := l.marks(opt.Dialect.beginning(head, err != nil), opt.named)
	if len(rows) == 0 && err != nil || len(rows) > 0 && rows[0].line > 0 {
		return l, noHeaderIn(line)
	}
	l.noteSigns(rows)
	l.padded = padded(rows)
	l.below = rows[min(1, len(rows)):]
	return l, nil
}

// layoutOf looks at the beginning of a CSV. named is the separator that the file's name stands for, or 0.
func layoutOf(r *bufio.Reader, dialect Dialect, named byte) layout {
	head, err := r.Peek(layoutBytes)
	l := layout{comma: dialect.Delimiter}
	if line, _, found := bytes.Cut(head, []byte{'\n'}); found {
		if text := cutReturn(line); len(text) == 5 && bytes.HasPrefix(text, []byte("sep=")) { // with which Excel is told
			l.above, l.lines = len(line)+1, 1
			if l.comma == 0 {
				l.comma = text[4]
			}
		}
	}
	l.declared = l.comma
	rows := l.marks(dialect.beginning(head[l.above:], err != nil), named)
	l.noteSigns(rows)
	i := belowNotes(rows, widthOf(rows))
	if dialect.Header == HeaderFirst {
		i = headerOf(rows)
	}
	if i > 0 {
		l.above, l.lines = l.above+rows[i].at, l.lines+rows[i].line
	}
	rows = withoutComments(rows[i:])
	if dialect.Header == HeaderFirst {
		l.headerIsRow = looksLikeRow(rows)
	}
	if len(rows) > 0 {
		l.top, l.below = rows[0], rows[1:]
	}
	l.padded = padded(rows)
	return l
}

// noteSigns records whether the rows have comments and single quotes.
func (l *layout) noteSigns(rows []sample) {
	l.commented = widthOf(rows) > 1 && slices.ContainsFunc(rows, isComment)
	l.singleQuoted = singleQuoted(withoutComments(rows[headerOf(rows):]))
}

// marks detects the delimiter unless it was given, and returns the sample rows.
func (l *layout) marks(head beginning, named byte) []sample {
	l.quote = head.quote
	if l.comma == 0 {
		l.comma = head.separator(named)
	}
	return head.rows(l.comma)
}

// isComment says whether a row of one field is a comment if the file has several columns.
func isComment(r sample) bool {
	return len(r.fields) == 1 && !r.fields[0].quoted && bytes.HasPrefix(bytes.TrimSpace(r.fields[0].text), []byte("#"))
}

// withoutComments returns the rows of a file of several columns that are no comments.
func withoutComments(rows []sample) []sample {
	if widthOf(rows) < 2 {
		return rows
	}
	return slices.DeleteFunc(slices.Clone(rows), isComment)
}

// widthOf returns the number of fields that most rows have, comments aside.
func widthOf(rows []sample) int {
	count := map[int]int{}
	best := 0
	for _, r := range rows {
		if isComment(r) {
			continue
		}
		n := len(r.fields)
		count[n]++
		if count[n] > count[best] || count[n] == count[best] && n > best {
			best = n
		}
	}
	return best
}

// headerOf returns the row that names the columns: the first that is no title, note or comment.
func headerOf(rows []sample) int {
	w := widthOf(rows)
	if w < 2 {
		return 0
	}
	if i := belowNotes(rows, w); i > 0 {
		return i
	}
	top := slices.IndexFunc(rows, func(r sample) bool { return !isComment(r) })
	for i, r := range rows[:len(rows)-1] {
		if isComment(r) {
			continue
		}
		if len(r.fields) > w || !isNote(r, w) || !anyNames(rows[i+1:], w) {
			return i
		}
	}
	return top
}

// belowNotes returns the first row of a table that has lines above it which are certainly none of its rows: they have fewer
// fields, and either a blank line follows them, or the names of columns whose values are none. 0 if there is no such table.
func belowNotes(rows []sample, width int) int {
	if top := withoutComments(rows); len(top) > 2 && 2*top[0].filled < top[1].filled && typedBelow(top[1:]) && !typedBelow(top) {
		return slices.IndexFunc(rows, func(r sample) bool { return r.line == top[1].line }) // headings above groups of columns
	}
	i := slices.IndexFunc(rows, func(r sample) bool { return len(r.fields) >= width })
	if i <= 0 || width < 3 {
		return 0
	}
	apart := rows[i-1].title && !slices.ContainsFunc(rows[:i], func(r sample) bool { return len(r.fields) > 1 })
	if apart || typedBelow(withoutComments(rows[i:])) {
		return i
	}
	return 0
}

// isNote says whether a row is a title, such as "Berlin report", a note such as "Exported: 2026-01-15" or a comment. One
// word that stands alone may be the name of the only column that has one.
func isNote(r sample, width int) bool {
	first := ""
	for _, f := range r.fields {
		first = strings.TrimSpace(string(f.text))
		if first != "" {
			break
		}
	}
	switch {
	case strings.HasPrefix(first, "# "), strings.HasPrefix(first, "```"):
		return true
	case r.filled == 1:
		return r.title || len(r.fields) == 1 && strings.Contains(first, ": ") || width > 2 && strings.ContainsAny(first, " :#")
	}
	return len(r.fields) < width && strings.Contains(first, ":")
}

// anyNames says whether a row that may name the columns follows.
func anyNames(rows []sample, width int) bool {
	for _, r := range rows {
		if len(r.fields) == width && r.filled > 1 {
			return !isValue(r)
		}
	}
	return false
}

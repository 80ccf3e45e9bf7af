package tabular

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/musterdb/muster/engine/scalar"
)

// The header of a CSV or a workbook is the first of these:
//
//  1. the line that the option header gives by its number;
//  2. the first row that has not the shape of a title or a note (layout.go), if it has the names that the caller needs;
//  3. the one sampled row that has all these names;
//  4. the row of step 2 after all, so that the caller can say which name it lacks.

// setHeader takes true, false or the number of a line. 1 and 0 are true and false, as for every switch.
func (d *Dialect) setHeader(value string) error {
	hasHeader, notBool := scalar.ParseBool(value)
	line, notNumber := strconv.ParseInt(strings.TrimSpace(value), 10, 32)
	switch {
	case notBool == nil && hasHeader:
		d.Header, d.headerLine = HeaderFirst, 0
	case notBool == nil:
		d.Header, d.headerLine = HeaderNone, 0
	case notNumber == nil && line > 1:
		d.Header, d.headerLine = HeaderFirst, int(line)
	default:
		return fmt.Errorf("header is true, false or the number of the line that names the columns, not %q", value)
	}
	d.headerSet = true
	return nil
}

// noHeaderIn is the error of a line that cannot be the header that the option says it is.
func noHeaderIn(line int) error {
	return &Problem{
		fmt.Sprintf("line %d is to name the columns, but it is empty or past the end of the file", line),
		"give header the number of the line that names them; lines count from 1, and empty ones count too",
	}
}

// skipLines discards the first lines of a text, however long they are.
func skipLines(r *bufio.Reader, lines int) error {
	for skipped := 0; skipped < lines; {
		_, err := r.ReadSlice('\n')
		switch {
		case err == nil:
			skipped++
		case errors.Is(err, io.EOF):
			return noHeaderIn(lines + 1)
		case !errors.Is(err, bufio.ErrBufferFull):
			return err
		}
	}
	return nil
}

// neededNames is Options.Needs.
type neededNames []string

// areIn says whether a row has all the names. It matches as loosely as any caller does, so that a usable header is never given up.
func (n neededNames) areIn(row sample) bool {
	return (&wanted{names: n}).among(row.fields)
}

// needed returns the names by which a header is sought; none if the dialect leaves nothing to seek.
func (o *Options) needed() (names neededNames) {
	if o.Dialect.Header == HeaderNone || o.Dialect.headerLine > 0 {
		return nil
	}
	for _, name := range o.Needs {
		names = append(names, normalisedName(name))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// headerAmong returns the index of the one row that has all the names, or -1.
func (n neededNames) headerAmong(rows []sample) int {
	i := slices.IndexFunc(rows, n.areIn)
	if i < 0 || slices.ContainsFunc(rows[i+1:], n.areIn) {
		return -1
	}
	// A single name may be a value by chance, as ID is for Idaho and Indonesia.
	if len(n) == 1 && !n.beginsTable(rows, i) {
		return -1
	}
	return i
}

// beginsTable says whether a row with the one needed name is a header. A row of data may show any one sign of that by chance, so
// this takes two, and nothing must speak against it.
func (n neededNames) beginsTable(rows []sample, i int) bool {
	row := rows[i]
	column := slices.IndexFunc(row.fields, func(f field) bool { return n.areIn(sample{fields: []field{f}}) })
	if row.filled < 2 || isValue(row) || resemblesNeighbour(rows, i, column) {
		return false
	}
	isFirst := !slices.ContainsFunc(row.fields[:column], func(f field) bool { return len(bytes.TrimSpace(f.text)) > 0 })
	isWidest := !slices.ContainsFunc(rows[:i], func(above sample) bool { return above.filled >= row.filled })
	isSetOff := i > 0 && rows[i-1].title && !row.title || typedBelow(rows[i:])
	return isFirst && isWidest || isSetOff && (isFirst || isWidest)
}

// resemblesNeighbour says whether a cell has the length and the capitals of the one above or below it, as ID has those of DE.
func resemblesNeighbour(rows []sample, i, column int) bool {
	casesAt := func(row int) string {
		if row < 0 || row >= len(rows) || column >= len(rows[row].fields) {
			return ""
		}
		return letterCases(rows[row].fields[column].text)
	}
	return casesAt(i) == casesAt(i-1) || casesAt(i) == casesAt(i+1)
}

// letterCases replaces each capital by A and each small letter by a.
func letterCases(text []byte) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsUpper(r):
			return 'A'
		case unicode.IsLower(r):
			return 'a'
		}
		return r
	}, string(bytes.TrimSpace(text)))
}

// headerLine returns the number of the line that has the names, or 0. A heading may have misled the detection of the delimiter, so
// each of the given ones is tried.
func (n neededNames) headerLine(head beginning, delimiters []byte) int {
	for _, comma := range delimiters {
		rows := head.rows(comma)
		if i := n.headerAmong(rows); i >= 0 {
			return rows[i].line + 1
		}
	}
	return 0
}

// soughtHeaderNotice reports the lines above a header that was found by its names, since they may be the rows of another table.
func soughtHeaderNotice(line int) Notice {
	return Notice{Text: fmt.Sprintf("left out: the lines above line %d, which has the names of the columns", line), HeaderLine: line}
}

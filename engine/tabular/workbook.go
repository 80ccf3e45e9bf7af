package tabular

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/tabular/workbook"
	"github.com/musterdb/muster/storage/schema"
)

// newWorkbook reads a sheet through a csvReader, with numbers and dates in unambiguous notation. The library needs the whole
// file in memory.
func newWorkbook(r *bufio.Reader, opt Options, footprint *footprint) (source, error) {
	data, err := io.ReadAll(io.LimitReader(r, opt.MaxMemory+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > opt.MaxMemory {
		return nil, fmt.Errorf("the workbook has more than %d MB; save the sheet as CSV", opt.MaxMemory>>20)
	}
	rows, err := opt.Workbooks.sheetOf(data, opt, footprint)
	if err != nil {
		return nil, err
	}
	dialect := opt.Dialect
	s := &sheet{rows: rows, others: rows.Others(), footprint: footprint}
	c := &csvReader{totals: opt.totalsRule(), dialect: dialect, form: dialect.form(), record: s.record, wanted: opt.wanted(), listed: opt.listed(), slowPathOnly: true}
	c.answers.stored.Answers = opt.Remembered
	c.readsAll, c.canAsk = opt.Only == nil, opt.CanAsk
	s.to = c
	err = s.begin(opt.needed())
	if err == nil && dialect.Header == HeaderFirst {
		err = c.readHeader()
	}
	if err == nil && dialect.Header == HeaderFirst {
		c.findSubheaders(s.ahead)
	}
	if err == nil && len(s.others) > 0 {
		c.sheets = s.noticeOfOthers(opt.Workbooks.sheetWithHeader(data, opt, s.others, c.header))
	}
	return c, err
}

// noticeOfOthers reports the sheets that are not read. twin, unless empty, is one of them that may have further rows of the table.
func (s *sheet) noticeOfOthers(twin string) *Notice {
	n := &Notice{Text: fmt.Sprintf("only the sheet %q was read", s.rows.Name()), Advice: s.orOther(), Choices: s.otherSheets()}
	if twin != "" {
		problem := fmt.Sprintf("a COPY reads only the sheet %q, but %q has the same columns", s.rows.Name(), twin)
		n.Guess = s.to.guess(QuestionOtherSheets, 0, problem, TopicOtherSheets,
			TopicOtherSheets.Answer("first", "the other sheets are not wanted, or each has a COPY of its own"))
		n.Guess.Subject += "\n" + strings.Join(s.others, "\n")
	}
	return n
}

// sheet hands the rows of a workbook to a csvReader.
type sheet struct {
	rows      *workbook.Sheet
	others    []string // sheets that hold something, if nobody said which to read
	to        *csvReader
	ahead     []sample // read to find the header, and not handed out yet
	line      int
	apart     bool // rows of nothing were left out of ahead after the last one that was handed out
	memory    []byte
	footprint *footprint
}

// begin finds the row that names the columns.
func (s *sheet) begin(needed neededNames) error {
	declared := s.to.dialect.headerLine
	for len(s.ahead) < layoutRows {
		r, ok, err := s.next()
		if err != nil {
			return err
		}
		if !ok {
			break
		}
		if r.line < declared {
			continue
		}
		if r.filled > 0 {
			s.ahead = append(s.ahead, r)
		} else if n := len(s.ahead); n > 0 {
			s.ahead[n-1].title = true
		}
	}
	if declared > 0 && s.line > 0 && (len(s.ahead) == 0 || s.ahead[0].line != declared) {
		return noHeaderIn(declared)
	}
	// Cells at the end of a row that hold nothing are not in the file.
	width := 0
	for _, r := range s.ahead {
		width = max(width, len(r.fields))
	}
	for i := range s.ahead {
		s.ahead[i].fields = slices.Grow(s.ahead[i].fields, width)[:width]
	}
	if err := s.checkTable(width); err != nil {
		return err
	}
	if s.to.dialect.Header == HeaderFirst {
		if declared == 0 {
			s.skipHeading(needed)
		}
		if len(s.ahead) > 0 {
			s.countMerges(s.ahead[0].line)
		}
		return nil
	}
	s.to.number(width)
	s.countMerges(0)
	return nil
}

// skipHeading drops the rows above the header, as findLayout does for a CSV.
func (s *sheet) skipHeading(needed neededNames) {
	header := headerOf(s.ahead)
	if len(s.ahead) > 0 && !needed.areIn(s.ahead[header]) {
		if i := needed.headerAmong(s.ahead); i >= 0 {
			header = i
			s.to.soughtHeader = s.ahead[i].line
		}
	}
	s.ahead = s.ahead[header:]
	s.to.headerIsRow = looksLikeRow(s.ahead)
}

// countMerges counts the merged cells below the header. Their values are not repeated: the total of an order, merged over its
// lines, would count for each of them.
func (s *sheet) countMerges(header int) {
	for _, row := range s.rows.MergedRows() {
		if row > header {
			s.to.merged.add(int64(row))
		}
	}
}

// checkTable refuses a sheet that is not a table, by its first rows.
func (s *sheet) checkTable(width int) error {
	switch {
	case width == 0 && len(s.others) > 0:
		return advise(fmt.Errorf("the first sheet, %q, is empty", s.rows.Name()), "say which to read: "+s.choices(), s.otherSheets()...)
	case width != 1:
		return nil
	}
	top := string(s.ahead[0].fields[0].text)
	if s.to.dialect.Header == HeaderFirst && isWholeLine(top) {
		do := "split them into columns there, or save the sheet as text and load that"
		if len(s.others) > 0 {
			do += "; " + s.orOther()
		}
		return advise(&Problem{fmt.Sprintf("the sheet %q has whole lines of a table in one column: %.60q", s.rows.Name(), top), do}, "", s.otherSheets()...)
	}
	if len(s.others) > 0 && (strings.Contains(top, " ") || len(top) > schema.MaxNameBytes) {
		return advise(fmt.Errorf("the first sheet, %q, has notes and no table", s.rows.Name()), "say which to read: "+s.choices(), s.otherSheets()...)
	}
	return nil
}

// isWholeLine says whether a cell holds the header of a CSV, which a spreadsheet has opened with another separator. Within a name or
// a sentence a blank follows a comma.
func isWholeLine(text string) bool {
	for _, mark := range []string{",", ";", "\t", "|"} {
		if n := strings.Count(text, mark); n > strings.Count(text, mark+" ") || n > 0 && len(text) > schema.MaxNameBytes {
			return true
		}
	}
	return false
}

func (s *sheet) otherSheets() (choices []Choice) {
	for _, name := range s.others {
		choices = append(choices, Choice{"sheet", name})
	}
	return choices
}

func (s *sheet) choices() string {
	return "sheet = '" + strings.Join(s.others, "' or sheet = '") + "'"
}

func (s *sheet) orOther() string { return "to read another that has rows say " + s.choices() }

// next reads a row.
func (s *sheet) next() (sample, bool, error) {
	cells, err := s.rows.Row(s.line + 1)
	if err == io.EOF { //nolint:errorlint // a wrapped one is damage
		return sample{}, false, nil
	}
	if err != nil {
		return sample{}, false, err
	}
	s.line++
	join := s.to.dialect.joinsAccents()
	r := sample{line: s.line, fields: make([]field, len(cells))}
	for i, text := range cells {
		if err := s.footprint.addToBatch(len(text)); err != nil { // cells share texts in the file
			return sample{}, false, err
		}
		text = strings.TrimSuffix(strings.TrimSpace(text), " 00:00:00")
		if join {
			text = norm.NFC.String(text)
		}
		r.fields[i].text = []byte(text)
		if text != "" {
			r.filled++
			_, decimals, _ := plainNumber(text) // a date is a fraction in the file too
			r.fields[i].number = (decimals > 0 || strings.Contains(text, "E")) && s.rows.IsFraction(s.line, i+1)
		}
	}
	for column := range s.rows.Uncalculated(s.line) {
		r.fields = append(r.fields, make([]field, max(0, column-len(r.fields)))...)
		r.fields[column-1] = field{uncalculated: true}
		r.filled++
	}
	return r, true, nil
}

// record puts the next row into the csvReader's fields.
func (s *sheet) record() (csvRow, error) {
	var r sample
	if len(s.ahead) > 0 {
		r, s.ahead = s.ahead[0], s.ahead[1:]
	} else {
		next, ok, err := s.next()
		if err != nil {
			return csvRow{}, err
		}
		if !ok {
			return csvRow{}, io.EOF
		}
		r = next
	}
	c := s.to
	c.fields = append(c.fields[:0], r.fields...)
	for i := range min(len(c.fields), len(c.header)) {
		// Such a column may be stored in points, so it gets the cells that its CSV would have.
		if s.rows.IsPercentage(r.line, i+1) && namesPercent(c.header[i]) {
			c.fields[i] = asPercentage(c.fields[i])
		}
	}
	for len(c.fields) < len(c.header) {
		c.fields = append(c.fields, field{})
	}
	s.memory = s.memory[:0]
	for _, f := range c.fields {
		s.memory = append(append(s.memory, f.text...), 0)
	}
	row := csvRow{line: int64(r.line), raw: s.memory, apart: s.apart, hidden: s.rows.Hidden(r.line)}
	s.apart = r.title
	return row, nil
}

// asPercentage writes the number 0.125 as 12.5%.
func asPercentage(f field) field {
	points, err := exact.Parse(string(f.text) + "e2")
	if err != nil {
		return f
	}
	text := points.String()
	if mayBeThousands(text) {
		text += "0"
	}
	return field{text: []byte(text + "%")}
}

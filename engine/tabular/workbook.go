package tabular

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/musterdb/muster/engine/tabular/workbook"
)

// newWorkbook reads a sheet of a workbook as a CSV without its doubts: numbers have a point and dates are ISO. The library
// needs the whole file, which is held in memory.
func newWorkbook(r *bufio.Reader, opt Options, footprint *footprint) (source, io.Closer, error) {
	data, err := io.ReadAll(io.LimitReader(r, opt.MaxMemory+1))
	if err != nil {
		return nil, nil, err
	}
	if int64(len(data)) > opt.MaxMemory {
		return nil, nil, fmt.Errorf("the workbook has more than %d MB; save the sheet as CSV", opt.MaxMemory>>20)
	}
	rows, err := workbook.Open(data, opt.Dialect.Sheet, opt.MaxMemory, footprint.Take)
	if err != nil {
		return nil, nil, err
	}
	say := opt.Dialect
	say.Decimal = 0 // a number in a cell has no mark; texts show theirs
	form := Form{Canonical: true}
	if f := say.form(); f != nil {
		form = *f
		form.Canonical = true
	}
	s := &sheet{rows: rows, footprint: footprint}
	c := &csvReader{say: say, form: &form, record: s.record}
	s.to = c
	if err = s.begin(opt.Dialect.Sheet == ""); err == nil && say.Header == HeaderFirst {
		err = c.readHeader()
	}
	if err != nil {
		_ = rows.Close()
		return nil, nil, err
	}
	return c, rows, nil
}

// sheet hands the rows of a workbook to a csvReader.
type sheet struct {
	rows      *workbook.Rows
	to        *csvReader
	ahead     []sample // read to find the header, and not handed out yet
	line      int
	memory    []byte
	footprint *footprint
}

// begin finds the row that names the columns. guess says that nobody named the sheet.
func (s *sheet) begin(guess bool) error {
	for len(s.ahead) < layoutRows {
		r, ok, err := s.next()
		if err != nil {
			return err
		}
		if !ok {
			break
		}
		if r.filled > 0 {
			s.ahead = append(s.ahead, r)
		} else if n := len(s.ahead); n > 0 {
			s.ahead[n-1].title = true
		}
	}
	// Cells at the end of a row that hold nothing are not in the file.
	width := 0
	for _, r := range s.ahead {
		width = max(width, len(r.fields))
	}
	for i := range s.ahead {
		s.ahead[i].fields = slices.Grow(s.ahead[i].fields, width)[:width]
	}
	if sheets := s.rows.Sheets(); guess && width == 1 && len(sheets) > 1 && strings.Contains(string(s.ahead[0].fields[0].text), " ") {
		return fmt.Errorf("the first sheet, %q, has notes and no table; say which to read: sheet = '%s'", sheets[0], sheets[1])
	}
	if s.to.say.Header == HeaderFirst {
		s.ahead = s.ahead[headerOf(s.ahead):]
		s.to.dataTop = looksLikeRow(s.ahead)
		return nil
	}
	for i := range width {
		s.to.header = append(s.to.header, fmt.Sprintf("column%d", i+1))
	}
	return nil
}

// next reads a row.
func (s *sheet) next() (sample, bool, error) {
	cells, ok, err := s.rows.Next()
	if !ok || err != nil {
		return sample{}, ok, err
	}
	s.line++
	join := s.to.say.joinsAccents()
	r := sample{line: s.line, fields: make([]field, len(cells))}
	for i, text := range cells {
		if err := s.footprint.addToBatch(len(text)); err != nil { // cells share texts in the file
			return sample{}, false, err
		}
		text = strings.TrimSuffix(strings.TrimSpace(text), " 00:00:00")
		if join {
			text = norm.NFC.String(text)
		}
		if r.fields[i].text = []byte(text); text != "" {
			r.filled++
		}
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
	for len(c.fields) < len(c.header) {
		c.fields = append(c.fields, field{})
	}
	s.memory = s.memory[:0]
	for _, f := range c.fields {
		s.memory = append(append(s.memory, f.text...), 0)
	}
	return csvRow{line: int64(r.line), raw: s.memory}, nil
}

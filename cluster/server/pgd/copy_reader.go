package pgd

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
)

const (
	maxCopyRow = 8 << 20 // bytes
	endMarker  = `\.`    // a line that ends the rows; psql sends it
)

// copyReader reads the rows of a COPY in any of its formats, as texts.
type copyReader struct {
	*copyStatement
	in    *bufio.Reader
	zone  *calendar.Zone
	names []string
	types []pgvalue.OID // of the binary format

	row   int64  // from 1, without the header
	data  []byte // the cells of the row, one behind the other
	cells []cellEnd
}

type cellEnd struct {
	at   int
	null bool
}

// newCopyReader reads nothing yet. Without a list of columns and a header, the rows have all columns of the table.
func newCopyReader(in io.Reader, st *copyStatement, table []pgvalue.Column, zone *calendar.Zone) (_ *copyReader, err error) {
	r := &copyReader{copyStatement: st, in: bufio.NewReaderSize(in, 64<<10), zone: zone, names: st.columns}
	if r.names == nil {
		for _, column := range table {
			r.names = append(r.names, column.Name)
		}
	}
	if st.format == "binary" {
		r.types, err = typesOf(r.names, table)
	}
	return r, err
}

// request returns the message that asks the client for the rows.
func (r *copyReader) request() *pgproto3.CopyInResponse {
	return &pgproto3.CopyInResponse{OverallFormat: r.formatCode(), ColumnFormatCodes: slices.Repeat([]uint16{uint16(r.formatCode())}, len(r.names))}
}

func (r *copyReader) malformed(format string, args ...any) error {
	where := "the header"
	if r.row > 0 {
		where = fmt.Sprint("row ", r.row)
	}
	return diag.New(diag.Invalid, diag.Span{}, "%s of the COPY %s", where, fmt.Sprintf(format, args...))
}

func (r *copyReader) otherWidth(values int) error {
	return r.malformed("has %s for %s", phrase.Counted(uint64(values), "value"), phrase.Counted(uint64(len(r.names)), "column"))
}

// readHeader takes the names of the columns from the header, unless the statement has them.
func (r *copyReader) readHeader() error {
	if r.format == "binary" {
		if err := r.readFull(len(binaryHeader)); err != nil {
			return err
		}
		if string(r.data) != binaryHeader {
			return r.malformed("is not that of the binary format, or has flags or an extension")
		}
	}
	if !r.header {
		return nil
	}
	if err := r.readLine(); errors.Is(err, io.EOF) {
		return nil
	} else if err != nil || r.columns != nil {
		return err
	}
	r.names = make([]string, len(r.cells))
	for i := range r.names {
		name, _ := r.cell(i)
		r.names[i] = string(name)
	}
	return nil
}

// next reads a row, or returns io.EOF once the client has ended its COPY.
func (r *copyReader) next() (err error) {
	if r.row++; r.format == "binary" {
		err = r.readBinary()
	} else {
		err = r.readLine()
	}
	if err == nil && len(r.cells) != len(r.names) {
		return r.otherWidth(len(r.cells))
	}
	return err
}

func (r *copyReader) cell(i int) (text []byte, null bool) {
	begin := 0
	if i > 0 {
		begin = r.cells[i-1].at
	}
	return r.data[begin:r.cells[i].at], r.cells[i].null
}

// end returns io.EOF if nothing follows the mark that ends the rows.
func (r *copyReader) end() error {
	if _, err := r.in.ReadByte(); err != nil {
		return err
	}
	return r.malformed("marks the end, but more follows")
}

// skip passes over the next byte if it is one of two.
func (r *copyReader) skip(a, b byte) (_ byte, skipped bool) {
	ahead, _ := r.in.Peek(1) // an error comes again
	if len(ahead) == 0 || ahead[0] != a && ahead[0] != b {
		return 0, false
	}
	c, _ := r.in.ReadByte()
	return c, true
}

// readLine reads a row of text or CSV.
func (r *copyReader) readLine() error {
	r.data, r.cells = r.data[:0], r.cells[:0]
	if r.readPlainLine() {
		return nil
	}
	for more := true; more; {
		begin := len(r.data)
		quoted, last, err := r.readCell()
		if errors.Is(err, io.EOF) && (quoted || len(r.data)+len(r.cells) > 0) { // the last line needs no line break
			err = nil
		}
		if err != nil {
			return err
		}
		written := r.data[begin:]
		if more = last == r.delimiter; !more && len(r.cells) == 0 && !quoted && string(written) == endMarker {
			return r.end()
		}
		null := !quoted && string(written) == r.null
		if r.format == "text" && slices.Contains(written, '\\') {
			r.data = appendUnescaped(r.data[:begin], string(written))
		}
		if !utf8.Valid(r.data[begin:]) {
			return r.malformed("is not UTF-8")
		}
		if r.cells = append(r.cells, cellEnd{len(r.data), null}); len(r.cells) > maxCopyColumns {
			return r.malformed("has more than %d values", maxCopyColumns)
		}
	}
	return nil
}

// readPlainLine reads a line that has arrived whole and has no quote, backslash or carriage return, and says whether there was one.
func (r *copyReader) readPlainLine() bool {
	arrived, _ := r.in.Peek(r.in.Buffered())
	line, _, isWhole := bytes.Cut(arrived, []byte{'\n'})
	isSpecial := bytes.IndexByte(line, r.quote) >= 0 || bytes.IndexByte(line, '\\') >= 0 || bytes.IndexByte(line, '\r') >= 0
	if !isWhole || isSpecial || len(line) > maxCopyRow || r.delimiter >= utf8.RuneSelf || !utf8.Valid(line) {
		return false
	}
	if bytes.Count(line, []byte{r.delimiter}) >= maxCopyColumns {
		return false
	}
	for cell := range bytes.SplitSeq(line, []byte{r.delimiter}) {
		r.data = append(r.data, cell...)
		r.cells = append(r.cells, cellEnd{len(r.data), string(cell) == r.null})
	}
	_, _ = r.in.Discard(len(line) + 1) // it is buffered
	return true
}

// readCell appends a cell to data, that of CSV without its quotes, and returns the byte that ended it.
func (r *copyReader) readCell() (quoted bool, last byte, _ error) {
	csv, inQuotes, escaped := r.format == "csv", false, false
	for len(r.data) <= maxCopyRow {
		c, err := r.in.ReadByte()
		switch {
		case err != nil && inQuotes && errors.Is(err, io.EOF):
			return false, 0, r.malformed("has a quote that is not closed")
		case err != nil:
			return quoted, '\n', err
		case escaped:
			escaped = false
		case inQuotes:
			if c == r.escape {
				if next, ok := r.skip(r.quote, r.escape); ok {
					r.data = append(r.data, next)
					continue
				}
			}
			if inQuotes = c != r.quote; !inQuotes {
				continue
			}
		case csv && c == r.quote:
			quoted, inQuotes = true, true
			continue
		case c == '\r':
			if _, ends := r.skip('\n', '\n'); !ends {
				return false, 0, r.malformed(`has a carriage return without a line feed; write it as \r, or in CSV within quotes`)
			}
			return quoted, c, nil
		case c == r.delimiter, c == '\n':
			return quoted, c, nil
		default:
			escaped = !csv && c == '\\'
		}
		r.data = append(r.data, c)
	}
	return false, 0, r.tooLong()
}

func (r *copyReader) tooLong() error {
	return diag.New(diag.Limit, diag.Span{}, "row %d of the COPY has more than %d MiB", r.row, maxCopyRow>>20)
}

func appendUnescaped(dst []byte, written string) []byte {
	for written != "" {
		n := 1
		if written[0] == '\\' {
			dst, n = lex.AppendEscape(dst, written, false)
		} else {
			dst = append(dst, written[0])
		}
		written = written[n:]
	}
	return dst
}

// readFull appends bytes of the binary format to data.
func (r *copyReader) readFull(size int) error {
	if len(r.data)+size > maxCopyRow {
		return r.tooLong()
	}
	begin := len(r.data)
	r.data = slices.Grow(r.data, size)[:begin+size]
	_, err := io.ReadFull(r.in, r.data[begin:])
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return r.malformed("is cut off")
	}
	return err
}

func (r *copyReader) readBinary() error {
	r.data, r.cells = r.data[:0], r.cells[:0]
	if _, err := r.in.Peek(1); err != nil { // some drivers send no trailer
		return err
	}
	if err := r.readFull(2); err != nil {
		return err
	}
	if string(r.data) == binaryTrailer {
		return r.end()
	}
	if count := int(be.Uint16(r.data)); count != len(r.types) {
		return r.otherWidth(count)
	}
	r.data = r.data[:0]
	for i := range r.types {
		null, err := r.readBinaryCell(i)
		if err != nil {
			return err
		}
		r.cells = append(r.cells, cellEnd{len(r.data), null})
	}
	return nil
}

// readBinaryCell appends the text of a value to data.
func (r *copyReader) readBinaryCell(column int) (null bool, _ error) {
	begin := len(r.data)
	if err := r.readFull(4); err != nil {
		return false, err
	}
	size := int(int32(be.Uint32(r.data[begin:])))
	if r.data = r.data[:begin]; size == -1 {
		return true, nil
	} else if size < 0 {
		return false, r.malformed("has a value with a negative length")
	}
	if err := r.readFull(size); err != nil {
		return false, err
	}
	v, err := pgvalue.Format{Type: r.types[column], Binary: true, Zone: r.zone}.Decode(r.data[begin:])
	if err != nil {
		return false, r.malformed("has a value of %s that %v", r.names[column], err)
	}
	if r.data = r.data[:begin]; v.Elements == nil {
		r.data = append(r.data, bind.ValueText(v.Value)...)
		return v.Null(), nil
	}
	r.data = append(r.data, '{')
	for _, element := range v.Elements {
		if element.Null() { // a SET has none
			continue
		}
		if len(r.data) > begin+1 {
			r.data = append(r.data, ',')
		}
		r.data = scalar.AppendSQLElement(r.data, []byte(bind.ValueText(element)))
	}
	r.data = append(r.data, '}')
	return false, nil
}

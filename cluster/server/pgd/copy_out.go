package pgd

import (
	"bytes"
	"slices"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/tabular/rowtext"
)

func (c *conn) beginCopyOut(p *portal, columns []pgvalue.Column) {
	code := p.copy.formatCode()
	c.send(&pgproto3.CopyOutResponse{OverallFormat: code, ColumnFormatCodes: slices.Repeat([]uint16{uint16(code)}, len(columns))})
	if p.copy.format == "binary" {
		p.copyHeader = []byte(binaryHeader)
	}
	if p.copy.header {
		names := make([]cells, len(columns))
		for i, column := range columns {
			names[i] = cells{encode: func(dst []byte, _ int) []byte { return append(dst, column.Name...) }}
		}
		c.send(&pgproto3.CopyData{Data: p.copy.appendLines(nil, names, 1)[headerBytes:]})
	}
}

// withCopyHeader sends the header of a binary COPY in one message with the first row, where drivers look for it. It returns the other rows.
func (c *conn) withCopyHeader(p *portal, rows piece) piece {
	if p.copyHeader == nil {
		return rows
	}
	first, rest := rows.cut(1)
	c.send(&pgproto3.CopyData{Data: append(p.copyHeader, first.messages[headerBytes:]...)})
	p.copyHeader = nil
	return rest
}

func (c *conn) endCopyOut(p *portal) {
	if p.copy.format == "binary" {
		c.send(&pgproto3.CopyData{Data: append(p.copyHeader, binaryTrailer...)})
	}
	c.send(&pgproto3.CopyDone{})
}

// blockRows is how many rows are printed column by column before they are joined. Their cells stay in the nearest cache.
const blockRows = 256

// printedCells are the cells of a block that do not stand in a line as they do in their record, one column after the other.
type printedCells struct {
	offsets []int32
	text    []byte
}

var printedBlocks = sync.Pool{New: func() any { return new(printedCells) }}

// appendLines appends a CopyData for each row, in the format text or csv.
func (st *copyStatement) appendLines(dst []byte, columns []cells, rows int) []byte {
	if len(columns) == 0 {
		return append(dst, strings.Repeat("d\x00\x00\x00\x05\n", rows)...)
	}
	printed := printedBlocks.Get().(*printedCells)
	defer printedBlocks.Put(printed)
	joiner := rowtext.NewJoiner(len(columns), "d\x00\x00\x00\x00", string([]byte{st.delimiter}), "\n")
	var sizes [blockRows]int32
	for from := 0; from < rows; from += blockRows {
		to := min(from+blockRows, rows)
		printed.offsets, printed.text = printed.offsets[:0], printed.text[:0]
		for i := range columns {
			if c := &columns[i]; c.isBare && c.encode == nil && (c.valid == nil || st.null == "") {
				joiner.Set(i, c.offsets[from:to+1], c.text)
			} else {
				offsets := st.printCells(printed, c, from, to)
				joiner.Set(i, offsets, printed.text[:cap(printed.text)])
			}
		}
		at := len(dst)
		dst = joiner.Append(dst, sizes[:to-from])
		for _, size := range sizes[:to-from] {
			be.PutUint32(dst[at+1:], uint32(size-1))
			at += int(size)
		}
	}
	return dst
}

// printCells adds some cells of a column to a block, and returns their offsets.
func (st *copyStatement) printCells(p *printedCells, c *cells, from, to int) []int32 {
	text, offsets, isCSV := p.text, append(p.offsets, int32(len(p.text))), st.format == "csv"
	encode := c.encode
	if encode == nil {
		encode = c.append
	}
	for row := from; row < to; row++ {
		switch begin := len(text); {
		case c.isNull(row):
			text = append(text, st.null...)
		case c.isBare:
			text = encode(text, row)
		case isCSV:
			text = st.quoteCell(encode(text, row), begin)
		default:
			text = st.escapeCell(encode(text, row), begin)
		}
		offsets = append(offsets, int32(len(text)))
	}
	p.text, p.offsets = text, offsets
	return offsets[len(offsets)-(to-from+1):]
}

// isBare says whether quoteCell or escapeCell would leave all cells of a column as they are.
func (st *copyStatement) isBare(c *cells, t arrow.DataType) bool {
	switch {
	case st.format == "binary":
		return true
	case c.encode != nil:
		alphabet := pgvalue.Alphabet(t)
		mayReadAsNull := st.null != "" && strings.Trim(st.null, alphabet) == ""
		return alphabet != "" && !mayReadAsNull && !st.hasSpecial([]byte(alphabet))
	case st.hasSpecial(c.text[c.offsets[0]:c.offsets[len(c.offsets)-1]]):
		return false
	case st.null == "":
		return c.isEmptyWhereNull()
	}
	for row, end := range c.offsets[1:] {
		if from := c.offsets[row]; int(end-from) == len(st.null) && !c.isNull(row) && string(c.text[from:end]) == st.null {
			return false
		}
	}
	return true
}

// hasSpecial says whether a text has a byte for which a cell may get quotes or a backslash. That of endMarker is among them.
func (st *copyStatement) hasSpecial(text []byte) bool {
	special := []byte{st.delimiter, '\\', '\n', '\r', '\b', '\t', '\v', '\f'}
	if st.format == "csv" {
		special = []byte{st.delimiter, '\\', '\n', '\r', st.quote}
	}
	return slices.ContainsFunc(special, func(c byte) bool { return bytes.IndexByte(text, c) >= 0 })
}

// quoteCell puts the cell with which dst ends into quotes, if it needs them.
func (st *copyStatement) quoteCell(dst []byte, begin int) []byte {
	cell := dst[begin:]
	special := func(c byte) bool { return c == st.delimiter || c == st.quote || c == '\n' || c == '\r' }
	if !slices.ContainsFunc(cell, special) && string(cell) != st.null && string(cell) != endMarker {
		return dst
	}
	if bytes.IndexByte(cell, st.quote) < 0 && bytes.IndexByte(cell, st.escape) < 0 {
		dst = append(dst, st.quote, st.quote)
		copy(dst[begin+1:], cell)
		dst[begin] = st.quote
		return dst
	}
	var own [128]byte
	cell, dst = append(own[:0], cell...), append(dst[:begin], st.quote)
	for _, c := range cell {
		if c == st.quote || c == st.escape {
			dst = append(dst, st.escape)
		}
		dst = append(dst, c)
	}
	return append(dst, st.quote)
}

// escapeCell puts backslashes into the cell with which dst ends, where it needs them.
func (st *copyStatement) escapeCell(dst []byte, begin int) []byte {
	special := func(c byte) bool { return c == st.delimiter || c == '\\' || c >= '\b' && c <= '\r' }
	if !slices.ContainsFunc(dst[begin:], special) {
		return dst
	}
	cell := slices.Clone(dst[begin:])
	dst = dst[:begin]
	for _, c := range cell {
		if special(c) {
			dst = append(dst, '\\')
		}
		if i := strings.IndexByte("\b\t\n\v\f\r", c); i >= 0 {
			c = "btnvfr"[i]
		}
		dst = append(dst, c)
	}
	return dst
}

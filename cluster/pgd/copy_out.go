package pgd

import (
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/pgd/internal/pgvalue"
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
			names[i] = cells{func(int) bool { return false }, func(dst []byte, _ int) []byte { return append(dst, column.Name...) }}
		}
		c.send(&pgproto3.CopyData{Data: p.copy.appendRow(nil, names, 0)})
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

func (st *copyStatement) appendRow(dst []byte, columns []cells, row int) []byte {
	if st.format == "binary" {
		return appendFramedRow(dst, columns, row)
	}
	csv := st.format == "csv"
	for i, column := range columns {
		if i > 0 {
			dst = append(dst, st.delimiter)
		}
		begin := len(dst)
		switch {
		case column.isNull(row):
			dst = append(dst, st.null...)
		case csv:
			dst = st.quoteCell(column.encode(dst, row), begin)
		default:
			dst = st.escapeCell(column.encode(dst, row), begin)
		}
	}
	return append(dst, '\n')
}

// quoteCell puts the cell with which dst ends into quotes, if it needs them.
func (st *copyStatement) quoteCell(dst []byte, begin int) []byte {
	cell := dst[begin:]
	special := func(c byte) bool { return c == st.delimiter || c == st.quote || c == '\n' || c == '\r' }
	if !slices.ContainsFunc(cell, special) && string(cell) != st.null && string(cell) != endMarker {
		return dst
	}
	cell, dst = slices.Clone(cell), append(dst[:begin], st.quote)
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

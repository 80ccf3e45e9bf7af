package pgd

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
)

// cells reads one column of a record.
type cells struct {
	valid []byte // bits of the cells that are not null; nil if none is
	first int    // the bit of row 0

	encode  pgvalue.Encoder // nil for texts that are sent as they are
	offsets []int32         // of such texts
	text    []byte

	isBare bool // no cell needs the quotes or backslashes of COPY
}

// cellsOf reads an array that has rows.
func cellsOf(values arrow.Array, format pgvalue.Format) (c cells) {
	switch {
	case values.DataType().ID() == arrow.NULL:
		c.valid = make([]byte, values.Len()/8+1)
	case values.NullN() > 0:
		c.valid, c.first = values.NullBitmapBytes(), values.Data().Offset()
	}
	texts, ok := values.(*array.String)
	if !ok || !format.SendsText() {
		c.encode = format.Encoder(values)
		return c
	}
	c.offsets = texts.ValueOffsets()
	if buffer := texts.Data().Buffers()[2]; buffer != nil {
		c.text = buffer.Bytes()
	}
	return c
}

func (c *cells) isNull(row int) bool {
	row += c.first
	return c.valid != nil && c.valid[row>>3]>>(row&7)&1 == 0
}

// isEmptyWhereNull says whether the texts without bytes are those that are null.
func (c *cells) isEmptyWhereNull() bool {
	from, valid := c.offsets[0], c.valid
	if valid == nil {
		empty := int32(0) // is negative once a text has no bytes
		for _, to := range c.offsets[1:] {
			empty |= to - from - 1
			from = to
		}
		return empty >= 0
	}
	differs := byte(0)
	for row, to := range c.offsets[1:] {
		bit := c.first + row
		differs |= byte((from-to)>>31) ^ valid[bit>>3]>>(bit&7)
		from = to
	}
	return differs&1 == 0
}

// append appends a cell that is not null. It may write to the spare capacity of dst.
func (c *cells) append(dst []byte, row int) []byte {
	if c.encode != nil {
		return c.encode(dst, row)
	}
	const half, short = 16, 32
	from, to, at := int(c.offsets[row]), int(c.offsets[row+1]), len(dst)
	if to-from > short || from+short > len(c.text) || at+short > cap(dst) {
		return append(dst, c.text[from:to]...)
	}
	// A short text is copied with what follows it, since a branch on its length cannot be predicted.
	room, text := dst[at:at+short], c.text[from:from+short]
	*(*[half]byte)(room) = [half]byte(text)
	*(*[half]byte)(room[half:]) = [half]byte(text[half:])
	return dst[:at+to-from]
}

// appendFramedRow appends a row as DataRow and the binary form of COPY have it.
func appendFramedRow(dst []byte, columns []cells, row int) []byte {
	dst = be.AppendUint16(dst, uint16(len(columns)))
	for i := range columns {
		dst = be.AppendUint32(dst, math.MaxUint32) // the length of null
		if column := &columns[i]; !column.isNull(row) {
			begin := len(dst)
			dst = column.append(dst, row)
			be.PutUint32(dst[begin-4:], uint32(len(dst)-begin))
		}
	}
	return dst
}

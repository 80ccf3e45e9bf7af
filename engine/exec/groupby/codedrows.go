package groupby

import (
	"math"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// codedRows is a part of a source's rows with their codes. The code of row i is offset + u8[i] or offset + u16[i], or just
// offset if both are nil. That lets stored columns serve as codes without copying. Rows outside mask may hold garbage; a nil
// mask selects all.
type codedRows struct {
	mask   []uint64
	u8     []uint8
	u16    []uint16
	offset int
	// histogram is the row count for each value of u8. It is nil unless the chunk keeps one and all rows are selected.
	histogram []uint32
}

// isConstant reports whether all rows of a part have one code.
func (part *codedRows) isConstant() bool { return part.u8 == nil && part.u16 == nil }

// rowsIn returns how many rows a part has.
func rowsIn(s *eval.Source, part *codedRows) int {
	if part.mask == nil {
		return s.Len()
	}
	return kernel.Count(part.mask)
}

// countByCode adds the n rows of a part to the counts of their codes.
func countByCode(rows []uint64, part *codedRows, n int) {
	switch {
	case part.histogram != nil:
		rows = rows[part.offset:]
		for code, n := range part.histogram[:min(len(part.histogram), len(rows))] { // codes are below len(rows)
			rows[code] += uint64(n)
		}
	case part.u8 != nil:
		aggregate.CountCodes(rows[part.offset:], part.u8, part.mask)
	case part.u16 != nil:
		aggregate.CountCodes(rows[part.offset:], part.u16, part.mask)
	default:
		rows[part.offset] += uint64(n)
	}
}

// combine adds stride times its code to each row of the parts of one encoder.
func combine(combined []uint16, parts []codedRows, stride int) {
	for i := range parts {
		part := &parts[i]
		mul := uint16(stride)
		add := uint16(part.offset * stride)
		switch {
		case part.u8 != nil:
			kernel.AddSelectedCodes8(combined, part.u8, part.mask, mul, add)
		case part.u16 != nil:
			kernel.AddSelectedCodes16(combined, part.u16, part.mask, mul, add)
		case add != 0:
			kernel.AddSelectedCodes16(combined, combined, part.mask, 0, add)
		}
	}
}

// codeBufs is the memory of one encoder in one run.
type codeBufs struct {
	codes   []uint16
	flat    []uint16 // of flatten
	contact []uint16 // the codes of a chunk's contacts, when events are grouped by an attribute
	chunk   int      // the chunk that contact is valid for, or -1
	parts   []codedRows
	src     eval.Source

	bytes, contactBytes []uint8 // codes and contact, where they fit
}

// encode returns the codes of the selected rows (nil selects all), as disjoint parts. They alias the worker's scratch, b or
// the column.
func (k *encoder) encode(w *eval.Worker, s *eval.Source, rows []uint64, b *codeBufs) (_ []codedRows, err error) {
	switch {
	case k.cond != nil:
		b.parts, err = k.cond.encode(w, s, rows, b.parts[:0])
	case k.lookup != nil:
		b.parts = append(b.parts[:0], k.lookup.encode(w, s, &k.col, rows, b))
	case k.time:
		b.parts = k.buckets.encodeBlock(w, s.Block(), rows, b, b.parts[:0])
	case !k.contact:
		b.parts = k.encodeColumn(w, s, rows, b)
	default:
		part := k.encodeContacts(w, s, rows, b)
		b.parts = append(b.parts[:0], part)
	}
	return b.parts, err
}

// encodeContacts encodes events by an attribute. It encodes the chunk's contacts once, and gathers the codes for each block. They are
// bytes if they fit, because neighbouring events often have one contact, and only bytes have several lanes.
func (k *encoder) encodeContacts(w *eval.Worker, s *eval.Source, rows []uint64, b *codeBufs) codedRows {
	isNarrow := k.codes <= math.MaxUint8+1
	if b.chunk != s.Chunk() {
		b.chunk = s.Chunk()
		b.src = w.Contacts(s.Chunk())
		b.contact = append(b.contact[:0], make([]uint16, b.src.Len())...)
		combine(b.contact, k.encodeColumn(w, &b.src, nil, b), 1)
		if isNarrow {
			b.contactBytes = scan.Sized(&b.contactBytes, b.src.Len())
			kernel.LowBits8(b.contactBytes, w.Ints(vector.OfCounts(&w.Scratch, b.contact, math.MaxUint8)), 0)
		}
	}
	part := codedRows{mask: rows}
	if isNarrow {
		part.u8 = scan.Sized(&b.bytes, s.Len())
		kernel.Take(part.u8, b.contactBytes, s.Block().Rows())
	} else {
		part.u16 = scan.Sized(&b.codes, s.Len())
		kernel.Take(part.u16, b.contact, s.Block().Rows())
	}
	return part
}

// flatten returns the code of each of the rows (nil selects all) of a source, in b.
func (k *encoder) flatten(w *eval.Worker, s *eval.Source, rows []uint64, b *codeBufs) ([]uint16, error) {
	defer w.Release(w.Mark())
	parts, err := k.encode(w, s, rows, b)
	if err != nil {
		return nil, err
	}
	codes := scan.Sized(&b.flat, s.Len())
	clear(codes)
	combine(codes, parts, 1)
	return codes, nil
}

// encodeColumn encodes a column of the source itself. Null rows form a separate part.
func (k *encoder) encodeColumn(w *eval.Worker, s *eval.Source, rows []uint64, b *codeBufs) []codedRows {
	out := b.parts[:0]
	c := w.ColumnOnStack(s, &k.col)
	if c == nil || c.Enc() == column.AllNull || k.codes == 1 {
		return append(out, codedRows{mask: rows, offset: k.nullCode()})
	}
	whole := rows == nil && c.Len() == s.Len()
	if valid := c.Valid(); valid != nil {
		null := w.Words(s.Len())
		subset := w.Words(s.Len())
		kernel.NotOf(null, valid[:len(null)], s.Len())
		copy(subset, valid)
		kernel.Trim(subset, s.Len())
		if rows != nil {
			kernel.And(null, rows)
			kernel.And(subset, rows)
		}
		if kernel.Any(null) {
			out = append(out, codedRows{mask: null, offset: k.nullCode()})
			rows = subset
		}
	}
	out = k.encodeValues(w, s, c, rows, b, out)
	if last := len(out) - 1; whole && out[last].u8 != nil {
		out[last].histogram = c.Histogram()
	}
	return out
}

// encodeValues appends the codes of rows that are not null.
func (k *encoder) encodeValues(w *eval.Worker, s *eval.Source, c *column.Chunk, rows []uint64, b *codeBufs, out []codedRows) []codedRows {
	part := codedRows{mask: rows}
	switch enc := c.Enc(); {
	case k.buckets != nil:
		part.u16 = scan.Sized(&b.codes, s.Len())
		k.buckets.codes(part.u16, w.Ints(w.OfColumn(c, s.Len())))
	case enc == column.Const:
		part.offset = int(c.Base() - k.lo)
	case enc == column.Bits:
		whenTrue := w.Words(s.Len())
		whenFalse := w.Words(s.Len())
		copy(whenTrue, c.Bits())
		kernel.Trim(whenTrue, s.Len())
		if rows == nil {
			kernel.NotOf(whenFalse, whenTrue, s.Len())
		} else {
			kernel.And(whenTrue, rows)
			copy(whenFalse, rows)
			kernel.AndNot(whenFalse, whenTrue)
		}
		return append(out, codedRows{mask: whenTrue, offset: int(1 - k.lo)}, codedRows{mask: whenFalse, offset: int(0 - k.lo)})
	case enc != column.Codes && enc != column.Narrow || c.Width() > 2 || c.Base() < k.lo: // wider than its values need
		part.u16 = scan.Sized(&b.codes, s.Len())
		for i, v := range w.Ints(w.OfColumn(c, s.Len())) {
			part.u16[i] = uint16(v - k.lo)
		}
	case c.Width() == 1:
		part.offset = int(c.Base() - k.lo)
		part.u8 = c.U8()[:s.Len()]
	default:
		part.offset = int(c.Base() - k.lo)
		part.u16 = c.U16()[:s.Len()]
	}
	return append(out, part)
}

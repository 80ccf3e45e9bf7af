package groupby

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// strip is rows of a source with their codes: off + u8[i] or off + u16[i], or off where there is neither. Rows
// that are not in the mask have none, whatever stands in their place; a nil mask takes all.
type strip struct {
	mask []uint64
	u8   []uint8
	u16  []uint16
	off  int
	// hist is how many rows each code of u8 has, if that is known and all rows count.
	hist []uint32
}

// constant says whether all rows of a strip have one code.
func (st *strip) constant() bool { return st.u8 == nil && st.u16 == nil }

// rowsIn returns how many rows a strip has.
func rowsIn(s *eval.Source, st *strip) int {
	if st.mask == nil {
		return s.Len()
	}
	return kernel.Count(st.mask)
}

// countStrip counts the rows of each code of a strip that has n of them.
func countStrip(rows []uint64, st *strip, n int) {
	switch {
	case st.hist != nil:
		rows = rows[st.off:]
		for code, n := range st.hist[:min(len(st.hist), len(rows))] { // codes are below len(rows)
			rows[code] += uint64(n)
		}
	case st.u8 != nil:
		aggregate.CountCodes(rows[st.off:], st.u8, st.mask)
	case st.u16 != nil:
		aggregate.CountCodes(rows[st.off:], st.u16, st.mask)
	default:
		rows[st.off] += uint64(n)
	}
}

// combine adds stride times its code to each row of the strips of one coder.
func combine(combined []uint16, strips []strip, stride int) {
	for i := range strips {
		st := &strips[i]
		mul, add := uint16(stride), uint16(st.off*stride)
		switch {
		case st.u8 != nil:
			kernel.AddSelectedCodes8(combined, st.u8, st.mask, mul, add)
		case st.u16 != nil:
			kernel.AddSelectedCodes16(combined, st.u16, st.mask, mul, add)
		case add != 0:
			kernel.AddSelectedCodes16(combined, combined, st.mask, 0, add)
		}
	}
}

// codeBufs is the memory of one coder in one run.
type codeBufs struct {
	codes   []uint16
	flat    []uint16 // of flatten
	contact []uint16 // of the contacts of a chunk, for a coder of contacts in a statement over events
	chunk   int      // which; −1: none
	strips  []strip
	src     eval.Source
}

// strips returns the codes of rows (nil: all) of a source. They are scratch of the worker, or lie in b or in the column.
func (k *coder) strips(w *eval.Worker, s *eval.Source, rows []uint64, b *codeBufs) (_ []strip, err error) {
	switch {
	case k.cond != nil:
		b.strips, err = k.cond.strips(w, s, rows, b.strips[:0])
	case k.time:
		b.strips = k.pieces.blockStrips(w, s.Block(), rows, b, b.strips[:0])
	case !k.contact:
		b.strips = k.columnStrips(w, s, rows, b)
	default:
		if b.chunk != s.Chunk() {
			b.chunk, b.src = s.Chunk(), w.Contacts(s.Chunk())
			clear(scan.Sized(&b.contact, kernel.Rows))
			combine(b.contact[:b.src.Len()], k.columnStrips(w, &b.src, nil, b), 1)
		}
		codes := scan.Sized(&b.codes, s.Len())
		kernel.Gather16(codes, b.contact[:kernel.Rows], s.Block().Rows())
		b.strips = append(b.strips[:0], strip{mask: rows, u16: codes})
	}
	return b.strips, err
}

// flatten returns the code of each of the rows (nil: all) of a source, in b.
func (k *coder) flatten(w *eval.Worker, s *eval.Source, rows []uint64, b *codeBufs) ([]uint16, error) {
	defer w.Release(w.Mark())
	strips, err := k.strips(w, s, rows, b)
	if err != nil {
		return nil, err
	}
	codes := scan.Sized(&b.flat, s.Len())
	clear(codes)
	combine(codes, strips, 1)
	return codes, nil
}

// columnStrips returns the codes of rows of a source whose own the column is.
func (k *coder) columnStrips(w *eval.Worker, s *eval.Source, rows []uint64, b *codeBufs) []strip {
	out := b.strips[:0]
	c := w.Column(s, &k.col)
	if c == nil || c.Enc() == column.AllNull || k.codes == 1 {
		return append(out, strip{mask: rows, off: k.null()})
	}
	whole := rows == nil && c.Len() == s.Len()
	if valid := c.Valid(); valid != nil {
		null, some := w.Words(s.Len()), w.Words(s.Len())
		kernel.NotOf(null, valid[:len(null)], s.Len())
		copy(some, valid)
		kernel.Trim(some, s.Len())
		if rows != nil {
			kernel.And(null, rows)
			kernel.And(some, rows)
		}
		if kernel.Any(null) {
			out = append(out, strip{mask: null, off: k.null()})
			rows = some
		}
	}
	out = k.valueStrips(w, s, c, rows, b, out)
	if last := len(out) - 1; whole && out[last].u8 != nil {
		out[last].hist = c.Histogram()
	}
	return out
}

// valueStrips appends the codes of rows that are not null.
func (k *coder) valueStrips(w *eval.Worker, s *eval.Source, c *column.Chunk, rows []uint64, b *codeBufs, out []strip) []strip {
	st := strip{mask: rows}
	switch enc := c.Enc(); {
	case k.pieces != nil:
		st.u16 = scan.Sized(&b.codes, s.Len())
		k.pieces.codes(st.u16, w.Ints(w.OfColumn(c, s.Len())))
	case enc == column.Const:
		st.off = int(c.Base() - k.lo)
	case enc == column.Bits:
		yes, no := w.Words(s.Len()), w.Words(s.Len())
		copy(yes, c.Bits())
		kernel.Trim(yes, s.Len())
		if rows == nil {
			kernel.NotOf(no, yes, s.Len())
		} else {
			kernel.And(yes, rows)
			copy(no, rows)
			kernel.AndNot(no, yes)
		}
		return append(out, strip{mask: yes, off: int(1 - k.lo)}, strip{mask: no, off: int(0 - k.lo)})
	case enc != column.Codes && enc != column.Narrow || c.Width() > 2 || c.Base() < k.lo: // wider than its values need
		st.u16 = scan.Sized(&b.codes, s.Len())
		for i, v := range w.Ints(w.OfColumn(c, s.Len())) {
			st.u16[i] = uint16(v - k.lo)
		}
	case c.Width() == 1:
		st.off, st.u8 = int(c.Base()-k.lo), c.U8()[:s.Len()]
	default:
		st.off, st.u16 = int(c.Base()-k.lo), c.U16()[:s.Len()]
	}
	return append(out, st)
}

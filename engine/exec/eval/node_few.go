package eval

import (
	"math"
	"unsafe"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/tile"
)

// Where a term of AND can be true of few contacts only, the other terms are asked of those, and not of the whole
// chunk: a source of few rows (source.rows) is to its chunk what a block of events is to its contacts, bit i standing
// for row rows[i]. Leaves look at the values of these rows alone, gathered. A node that has no way of its own for few
// rows is asked of the chunk, with the others not alive.

// fewRows is the greatest number of rows of a chunk that are few: one to a cache line of the narrowest column, where
// gathering begins to cost less than scanning.
const fewRows = 1024

// fewNode is a node that may be asked of few rows.
type fewNode interface {
	node
	// few says whether eval takes this source of few rows.
	few(w *Worker, s *Source) bool
}

// rareNode is a node that can list the rows of which it may be true, where they are few.
type rareNode interface {
	node
	// positive says that it can, in chunks where atMost is small.
	positive() bool
	// atMost guesses how many rows those are, from above; rather too many than to count for long.
	atMost(w *Worker, s *Source) int
	// list appends those rows that are alive to an empty buffer, more than once if need be. It may stop after
	// fewRows: then they are not few.
	list(w *Worker, s *Source, alive []uint64, buf []uint16) ([]uint16, error)
	// listed says that the node is true of all rows that it lists.
	listed() bool
}

// wrapper forwards rareNode's methods to the node that it wraps.
type wrapper struct{ node }

func (n wrapper) positive() bool {
	r, ok := n.node.(rareNode)
	return ok && r.positive()
}

func (n wrapper) atMost(w *Worker, s *Source) int { return n.node.(rareNode).atMost(w, s) }

func (n wrapper) listed() bool { return n.node.(rareNode).listed() }

func (n wrapper) list(w *Worker, s *Source, alive []uint64, buf []uint16) ([]uint16, error) {
	return n.node.(rareNode).list(w, s, alive, buf)
}

// ask evaluates a node over any source.
func ask(n node, w *Worker, s *Source, alive, out []uint64) error {
	if s.rows == nil {
		return n.eval(w, s, alive, out)
	}
	if f, ok := n.(fewNode); ok && f.few(w, s) {
		return n.eval(w, s, alive, out)
	}
	defer w.Release(w.Mark())
	chunk := w.source()
	defer w.endSource()
	*chunk = Source{n: w.view.ChunkLen(s.chunk), chunk: s.chunk}
	some, all := w.RowBits(), w.RowBits()
	kernel.SetRowsSel(some, s.rows, alive)
	words := kernel.Words(chunk.n)
	if err := n.eval(w, chunk, some[:words], all[:words]); err != nil {
		return err
	}
	kernel.GatherBits(out, all, s.rows)
	return nil
}

// rarest returns the term that is true of the fewest rows of a chunk; −1 if none may be true of few.
func (a *andNode) rarest(w *Worker, s *Source) int {
	if len(a.rare) == 0 || s.isBlock || s.rows != nil {
		return -1
	}
	term, least := -1, min(maxListed, s.n/4)
	for _, i := range a.rare {
		if n := a.terms[i].(rareNode).atMost(w, s); n <= least {
			term, least = i, n
		}
	}
	return term
}

// maxListed is the number of events that are looked through for few rows.
const maxListed = 4 * fewRows

// fewSource is a source of few rows with its memory.
type fewSource struct {
	Source
	buf [fewRows + 1]uint16
	out [fewRows / 64]uint64 // the rows of which the condition is true
}

// spread sets the words of a chunk to the rows of which the condition is true.
func (f *fewSource) spread(out []uint64) {
	clear(out)
	for i := range scan.RowsOf(f.out[:kernel.Words(f.n)]) {
		r := f.rows[i]
		out[r>>6] |= 1 << (r & 63)
	}
}

// askFew evaluates the terms over the few rows of which one of them may be true; false if they are not few after all.
// The answer is in f.out, and lasts until endFew.
func (a *andNode) askFew(w *Worker, s *Source, alive []uint64, f *fewSource, term int) (few bool, err error) {
	rare := a.terms[term].(rareNode)
	rows, err := rare.list(w, s, alive, f.buf[:0])
	if err != nil || len(rows) > fewRows {
		return false, err
	}
	rows = w.unique(rows)
	f.Source = Source{n: len(rows), chunk: s.chunk, rows: rows}
	if len(rows) == 0 {
		return true, nil
	}
	defer w.Release(w.Mark())
	cur, next := f.out[:kernel.Words(len(rows))], w.Words(len(rows))
	kernel.Fill(cur, len(rows))
	for i, t := range a.terms {
		if i == term && rare.listed() {
			continue
		}
		if err := ask(t, w, &f.Source, cur, next); err != nil {
			return false, err
		}
		copy(cur, next)
		if !kernel.Any(cur) {
			break
		}
	}
	return true, nil
}

// unique drops rows that are there twice, and leaves the others in their order.
func (w *Worker) unique(rows []uint16) []uint16 {
	kept := rows[:0]
	for _, r := range rows {
		if bit := uint64(1) << (r & 63); w.met[r>>6]&bit == 0 {
			w.met[r>>6] |= bit
			kept = append(kept, r)
		}
	}
	for _, r := range kept {
		w.met[r>>6] = 0
	}
	return kept
}

// few returns the memory of the next source of few rows; endFew gives it back.
func (w *Worker) few() *fewSource {
	if w.fewAt == len(w.fews) {
		w.fews = append(w.fews, &fewSource{})
	}
	w.fewAt++
	return w.fews[w.fewAt-1]
}

func (w *Worker) endFew() {
	w.fewAt--
	w.fews[w.fewAt].Source = Source{}
}

// fewValues is the values of a column for few rows.
type fewValues struct {
	values [fewRows]uint64
	valid  [fewRows / 64]uint64
	places [fewRows]uint16
	chunk  column.Chunk
}

// few says whether the values of the column can be gathered.
func (r *Column) few(w *Worker, s *Source) bool {
	c := w.view.AttrChunk(r.Attr, s.chunk).Values()
	if c == nil {
		return true
	}
	switch c.Enc() {
	case column.Plain, column.Sets:
		return false
	case column.Const:
		return c.NullCount() == 0
	}
	return true
}

// gather returns the values of a column for few rows, until the next call.
func (v *fewValues) gather(c *column.Chunk, rows []uint16) *column.Chunk {
	if c == nil || c.Enc() == column.Const || c.Enc() == column.AllNull {
		return c
	}
	a := column.Alias{
		Type: c.Type(), Dict: c.Dict(), Len: len(rows), Width: c.Width(), Base: c.Base(), Values: unsafe.Pointer(&v.values),
	}
	a.Lo, a.Hi, _ = c.MinMax()
	switch {
	case c.Enc() == column.Bits:
		gatherBits(v.values[:], c.Bits(), rows)
	case c.Enc() == column.Floats, c.Enc() == column.Scaled:
		lo, hi, _ := c.FloatMinMax()
		a.Width, a.Lo, a.Hi = 8, int64(math.Float64bits(lo)), int64(math.Float64bits(hi))
		column.GatherFloats(unsafe.Slice((*float64)(a.Values), len(rows)), c, rows)
	case c.Unit() != 1: // an instant in parts becomes one number, in the order of the instants
		a.Width, a.Base = 8, math.MinInt64
		for i, r := range rows {
			v.values[i] = uint64(c.Int(int(r))) - 1<<63
		}
	case a.Width == 1:
		kernel.Gather8(unsafe.Slice((*uint8)(a.Values), len(rows)), c.U8(), rows)
	case a.Width == 2:
		kernel.Gather16(unsafe.Slice((*uint16)(a.Values), len(rows)), c.U16(), rows)
	case a.Width == 4:
		kernel.Gather32(unsafe.Slice((*uint32)(a.Values), len(rows)), c.U32(), rows)
	default:
		kernel.Gather64(v.values[:], c.U64(), rows)
	}
	if valid := c.Valid(); valid != nil {
		a.Valid = v.valid[:kernel.Words(len(rows))]
		gatherBits(a.Valid, valid, rows)
	}
	v.chunk.Alias(a)
	return &v.chunk
}

// gatherBits sets bit i of out to the bit rows[i] of src, which may be shorter than a whole chunk's.
func gatherBits(out, src []uint64, rows []uint16) {
	clear(out[:kernel.Words(len(rows))])
	for i, r := range rows {
		out[i>>6] |= src[r>>6] >> (r & 63) & 1 << (i & 63)
	}
}

// The rest is what a number of events knows of few rows.

// atMost is the number of events in the window: each contact that matches has one.
func (d *didNode) atMost(w *Worker, s *Source) int { return d.sel.about(w, d.win, s.chunk) }

func (d *didNode) positive() bool { return !d.neg && d.min > 0 && d.min <= d.max }

func (d *didNode) listed() bool { return d.min <= 1 && d.max == math.MaxUint64 }

func (d *didNode) list(w *Worker, s *Source, alive []uint64, buf []uint16) ([]uint16, error) {
	defer w.Release(w.Mark())
	for c := w.cursorFor(d.sel, d.win, s.chunk, w.wantedOf(d.sel, alive)); c.advance(); {
		mark := w.Mark()
		taken, err := c.events()
		if err != nil {
			return nil, err
		}
		rows := c.block.Rows()
		for i := range scan.RowsOf(taken) {
			r := rows[i]
			if alive[r>>6]>>(r&63)&1 == 0 {
				continue
			}
			if buf = append(buf, r); len(buf) > fewRows {
				return buf, nil
			}
		}
		w.Release(mark)
	}
	return buf, nil
}

// few says whether the lifetime columns answer, row by row.
func (d *didNode) few(w *Worker, s *Source) bool {
	if !d.existence() || !d.sel.all() {
		return false
	}
	for _, e := range d.sel.events {
		if t := w.view.Tile(e, s.chunk); t != nil && !lifeCovers(t, d.win) {
			return false
		}
	}
	return true
}

// existsFew finds those of few rows that have an event.
func (d *didNode) existsFew(w *Worker, s *Source, out []uint64) {
	clear(out)
	defer w.Release(w.Mark())
	seen := w.Words(len(s.rows))
	for _, e := range d.sel.events {
		t := w.view.Tile(e, s.chunk)
		if t == nil {
			continue
		}
		life, from := t.Life(), d.sel.from(e, d.win)
		if life.MaxTime() <= d.win.To {
			for i := range seen {
				out[i] |= life.AnySince(s.rows[i<<6:min(i<<6+64, len(s.rows))], from)
			}
			continue
		}
		times := w.lasts[:len(s.rows)+63]
		for i := range seen {
			seen[i] = life.LastSince(s.rows[i<<6:min(i<<6+64, len(s.rows))], from, (*[64]int64)(times[i<<6:]))
		}
		w.fewLater(t, plan.Window{From: from, To: d.win.To}, s.rows, times, seen)
		kernel.Or(out, seen)
	}
}

// lifeCovers says whether the last event of each row decides if there is one in the window, but for rows whose last is
// later, which fewLater and settle see to.
func lifeCovers(t *tile.Tile, win plan.Window) bool { return t.Life() != nil && !win.Empty() }

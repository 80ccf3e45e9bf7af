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

// A selective conjunct produces a selection vector, Source.rows. The other conjuncts are evaluated on those rows only:
// leaves gather their values, and bit i of a result represents rows[i]. A node that cannot take a selection vector scans the
// chunk under a mask.

// maxSelection is the longest selection vector. At one row for each cache line of a one-byte column, gathering costs as much
// as scanning.
const maxSelection = 1024

// selectionConsumer is a node that may accept a selection vector.
type selectionConsumer interface {
	node
	// supportsSelection reports whether eval accepts this source.
	supportsSelection(w *Worker, s *Source) bool
}

// selectionProducer is a node that can list its candidate rows.
type selectionProducer interface {
	node
	// canList reports whether the other methods may be called. A negated condition cannot list its rows.
	canList() bool
	// estimateRows returns a cheap estimate of the candidates, erring on the high side.
	estimateRows(w *Worker, s *Source) int
	// list appends the alive candidates to an empty buffer, possibly with duplicates. It may stop once there are more than
	// maxSelection.
	list(w *Worker, s *Source, alive []uint64, buf []uint16) ([]uint16, error)
	// listIsExact reports whether every listed row satisfies the condition.
	listIsExact() bool
}

// wrapper forwards selectionProducer's methods to the node that it wraps.
type wrapper struct{ node }

func (n wrapper) canList() bool {
	r, ok := n.node.(selectionProducer)
	return ok && r.canList()
}

func (n wrapper) estimateRows(w *Worker, s *Source) int {
	return n.node.(selectionProducer).estimateRows(w, s)
}

func (n wrapper) listIsExact() bool { return n.node.(selectionProducer).listIsExact() }

func (n wrapper) list(w *Worker, s *Source, alive []uint64, buf []uint16) ([]uint16, error) {
	return n.node.(selectionProducer).list(w, s, alive, buf)
}

// evaluate runs a node on any source. If the node cannot take the source's selection vector, it is converted to a bitmap and
// back.
func evaluate(n node, w *Worker, s *Source, alive, out []uint64) error {
	if s.rows == nil {
		return n.eval(w, s, alive, out)
	}
	if f, ok := n.(selectionConsumer); ok && f.supportsSelection(w, s) {
		return n.eval(w, s, alive, out)
	}
	defer w.Release(w.Mark())
	chunk := w.pushSource()
	defer w.popSource()
	*chunk = Source{n: w.view.ChunkLen(s.chunk), chunk: s.chunk}
	subset := w.RowBits()
	all := w.RowBits()
	kernel.SetRowsSel(subset, s.rows, alive)
	words := kernel.Words(chunk.n)
	if err := n.eval(w, chunk, subset[:words], all[:words]); err != nil {
		return err
	}
	kernel.GatherBits(out, all, s.rows)
	return nil
}

// evaluateAmong runs a node on a chunk, with a selection vector if few rows are alive.
func evaluateAmong(condition node, w *Worker, s *Source, alive, out []uint64) error {
	n := kernel.Count(alive)
	if n > maxSelection || n > s.n/16 {
		return condition.eval(w, s, alive, out)
	}
	f := w.pushSelection()
	defer w.popSelection()
	defer w.Release(w.Mark())
	f.Source = Source{n: n, chunk: s.chunk, rows: kernel.AppendRows(f.buf[:0], alive)}
	all := w.Words(n)
	kernel.Fill(all, n)
	if err := evaluate(condition, w, &f.Source, all, f.out[:kernel.Words(n)]); err != nil {
		return err
	}
	f.scatter(out)
	return nil
}

// mostSelective returns the term that should produce a selection vector for this chunk, or -1 if none is selective enough.
func (a *andNode) mostSelective(w *Worker, s *Source) int {
	if len(a.selective) == 0 || s.isBlock || s.rows != nil {
		return -1
	}
	term := -1
	least := min(maxListed, s.n/4)
	for _, i := range a.selective {
		if n := a.terms[i].(selectionProducer).estimateRows(w, s); n <= least {
			term = i
			least = n
		}
	}
	return term
}

// maxListed is the largest estimate for which listing is attempted. Filters and duplicates may bring it below maxSelection.
const maxListed = 4 * maxSelection

// selectionSource is a Source with the memory for its selection vector and result.
type selectionSource struct {
	Source
	buf [maxSelection + 1]uint16
	out [maxSelection / 64]uint64 // the rows of which the condition is true
}

// scatter converts the result to a bitmap of the whole chunk.
func (f *selectionSource) scatter(out []uint64) {
	clear(out)
	for i := range scan.RowsOf(f.out[:kernel.Words(f.n)]) {
		r := f.rows[i]
		out[r>>6] |= 1 << (r & 63)
	}
}

// evalWithSelection lists the candidates of one term and evaluates the conjunction on them. It returns false if there are
// too many. The result is in f.out until popSelection.
func (a *andNode) evalWithSelection(w *Worker, s *Source, alive []uint64, f *selectionSource, term int) (isSelective bool, err error) {
	producer := a.terms[term].(selectionProducer)
	rows, err := producer.list(w, s, alive, f.buf[:0])
	if err != nil || len(rows) > maxSelection {
		return false, err
	}
	rows = w.unique(rows)
	f.Source = Source{n: len(rows), chunk: s.chunk, rows: rows}
	if len(rows) == 0 {
		return true, nil
	}
	defer w.Release(w.Mark())
	cur := f.out[:kernel.Words(len(rows))]
	next := w.Words(len(rows))
	kernel.Fill(cur, len(rows))
	for i, t := range a.terms {
		if i == term && producer.listIsExact() {
			continue
		}
		if err := evaluate(t, w, &f.Source, cur, next); err != nil {
			return false, err
		}
		copy(cur, next)
		if !kernel.Any(cur) {
			break
		}
	}
	return true, nil
}

// unique removes duplicate rows in place, preserving their order.
func (w *Worker) unique(rows []uint16) []uint16 {
	kept := rows[:0]
	for _, r := range rows {
		if bit := uint64(1) << (r & 63); w.seenRows[r>>6]&bit == 0 {
			w.seenRows[r>>6] |= bit
			kept = append(kept, r)
		}
	}
	for _, r := range kept {
		w.seenRows[r>>6] = 0
	}
	return kept
}

// pushSelection returns a selectionSource from the worker's stack. popSelection releases it.
func (w *Worker) pushSelection() *selectionSource {
	if w.selectionAt == len(w.selections) {
		w.selections = append(w.selections, &selectionSource{})
	}
	w.selectionAt++
	return w.selections[w.selectionAt-1]
}

func (w *Worker) popSelection() {
	w.selectionAt--
	w.selections[w.selectionAt].Source = Source{}
}

// gatheredColumn holds a column's values for a selection vector.
type gatheredColumn struct {
	values    [maxSelection]uint64
	valid     [maxSelection / 64]uint64
	positions [maxSelection]uint16
	chunk     column.Chunk
}

// supportsSelection reports whether the values of the column can be gathered.
func (r *Column) supportsSelection(w *Worker, s *Source) bool {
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

// gather copies the values of the rows into a chunk that is valid until the next call.
func (v *gatheredColumn) gather(c *column.Chunk, rows []uint16) *column.Chunk {
	if c == nil || c.Enc() == column.Const || c.Enc() == column.AllNull {
		return c
	}
	a := column.Alias{
		Type:   c.Type(),
		Dict:   c.Dict(),
		Len:    len(rows),
		Width:  c.Width(),
		Base:   c.Base(),
		Values: unsafe.Pointer(&v.values),
	}
	a.Lo, a.Hi, _ = c.MinMax()
	switch {
	case c.Enc() == column.Bits:
		gatherBits(v.values[:], c.Bits(), rows)
	case c.Enc() == column.Floats, c.Enc() == column.Scaled:
		lo, hi, _ := c.FloatMinMax()
		a.Width = 8
		a.Lo = int64(math.Float64bits(lo))
		a.Hi = int64(math.Float64bits(hi))
		column.GatherFloats(unsafe.Slice((*float64)(a.Values), len(rows)), c, rows)
	case c.Unit() != 1: // combine seconds and milliseconds into one order-preserving integer
		a.Width = 8
		a.Base = math.MinInt64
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

// The rest of this file makes didNode a producer and a consumer of selection vectors.

// estimateRows is the number of events in the window: each contact that matches has one.
func (d *didNode) estimateRows(w *Worker, s *Source) int {
	return d.sel.estimateEvents(w, d.win, s.chunk)
}

func (d *didNode) canList() bool { return !d.negated && d.min > 0 && d.min <= d.max }

func (d *didNode) listIsExact() bool { return d.min <= 1 && d.max == math.MaxUint64 }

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
			buf = append(buf, r)
			if len(buf) > maxSelection {
				return buf, nil
			}
		}
		w.Release(mark)
	}
	return buf, nil
}

// supportsSelection reports whether the lifetime columns can decide single rows.
func (d *didNode) supportsSelection(w *Worker, s *Source) bool {
	if !d.isExistenceTest() || !d.sel.isUnfiltered() {
		return false
	}
	for _, e := range d.sel.events {
		if t := w.view.Tile(e, s.chunk); t != nil && !lifetimeCovers(t, d.win) {
			return false
		}
	}
	return true
}

// existsInSelection finds the selected rows that have an event.
func (d *didNode) existsInSelection(w *Worker, s *Source, out []uint64) {
	clear(out)
	defer w.Release(w.Mark())
	seen := w.Words(len(s.rows))
	for _, e := range d.sel.events {
		t := w.view.Tile(e, s.chunk)
		if t == nil {
			continue
		}
		lifetime := t.Life()
		from := d.sel.from(e, d.win)
		if lifetime.MaxTime() <= d.win.To {
			for i := range seen {
				out[i] |= lifetime.AnySince(s.rows[i<<6:min(i<<6+64, len(s.rows))], from)
			}
			continue
		}
		times := w.lasts[:len(s.rows)+63]
		for i := range seen {
			seen[i] = lifetime.LastSince(s.rows[i<<6:min(i<<6+64, len(s.rows))], from, (*[64]int64)(times[i<<6:]))
		}
		w.correctSelection(t, plan.Window{From: from, To: d.win.To}, s.rows, times, seen)
		kernel.Or(out, seen)
	}
}

// lifetimeCovers reports whether the lifetime columns can test existence in the window. Rows whose last event is after the
// window need a correction; see node_asof.go.
func lifetimeCovers(t *tile.Tile, win plan.Window) bool { return t.Life() != nil && !win.Empty() }

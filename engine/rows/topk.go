package rows

import (
	"bytes"
	"cmp"
	"container/heap"
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/answer"
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
)

// ranked is one row of an ordered answer. Ties go by contact id, then, among events of one contact, by
// time and by the order in which they were met, which is their order of arrival.
type ranked struct {
	cells []scalar.Value // all items
	id    []byte
	time  int64
	seq   uint64
	bytes int64
}

// ranking keeps the first limit rows of an order, or all of them.
type ranking struct {
	order []plan.Order
	limit int64 // −1: all
	rows  []ranked
	seq   uint64

	scratch ranked // the row at hand
}

func (k *ranking) compare(a, b *ranked) int {
	return cmp.Or(
		answer.CompareCellsBy(k.order, a.at, b.at),
		bytes.Compare(a.id, b.id),
		cmp.Compare(a.time, b.time),
		cmp.Compare(a.seq, b.seq),
	)
}

func (r *ranked) at(item int) scalar.Value { return r.cells[item] }

// Len, Less, Swap, Push and Pop make a heap whose root is the last row of the order.
func (k *ranking) Len() int           { return len(k.rows) }
func (k *ranking) Less(i, j int) bool { return k.compare(&k.rows[i], &k.rows[j]) > 0 }
func (k *ranking) Swap(i, j int)      { k.rows[i], k.rows[j] = k.rows[j], k.rows[i] }

// Push adds a row; Pop removes the last. Use heap.Push and heap.Pop.
func (k *ranking) Push(x any) { k.rows = append(k.rows, x.(ranked)) }

// Pop removes the row that heap.Pop has moved to the end.
func (k *ranking) Pop() any {
	last := k.rows[len(k.rows)-1]
	k.rows = k.rows[:len(k.rows)-1]
	return last
}

// full says whether a row must beat the last one kept.
func (k *ranking) full() bool { return k.limit >= 0 && int64(len(k.rows)) >= k.limit }

// selectOrdered ranks all rows and sends off those kept, sorted.
func (w *worker) selectOrdered(ctx context.Context, b *answer.Batcher) error {
	q := w.prog.Query()
	k := &ranking{order: q.Order, limit: q.Limit}
	k.scratch.cells = make([]scalar.Value, len(w.prog.items))
	kept := int64(0)
	err := w.EachSource(ctx, func(s *eval.Source, rows []uint64) (bool, error) {
		if err := w.Reserve(kept); err != nil { // each chunk begins with nothing reserved
			return false, err
		}
		err := w.rank(k, s, rows, &kept)
		w.Unreserve(kept)
		return false, err
	})
	if err != nil {
		return err
	}
	slices.SortFunc(k.rows, func(a, b ranked) int { return k.compare(&a, &b) })
	for i := range k.rows {
		if err := appendRanked(b, &k.rows[i], w.prog.items); err != nil {
			return err
		}
	}
	return b.Flush()
}

// offer evaluates what the order needs first, into scratch: most rows of a long list do not beat the last
// one kept, and cost no allocation.
func (w *worker) offer(k *ranking, r *eval.Row, kept *int64) error {
	row := &k.scratch
	row.seq, row.time = k.seq, 0
	k.seq++
	row.id = r.AppendID(row.id[:0])
	if r.IsEvent() {
		row.time = r.Time()
	}
	for _, o := range k.order {
		if err := w.cell(row, r, o.Item); err != nil {
			return err
		}
	}
	full := k.full()
	if full && k.compare(row, &k.rows[0]) >= 0 {
		return nil
	}
	if err := w.complete(k, row, r); err != nil {
		return err
	}
	own := *row
	own.cells, own.id = slices.Clone(row.cells), slices.Clone(row.id)
	grown := own.bytes
	if full {
		grown -= k.rows[0].bytes
		k.rows[0] = own
		heap.Fix(k, 0)
	} else {
		k.keep(own)
	}
	*kept += grown
	return w.Reserve(grown)
}

func (k *ranking) keep(row ranked) {
	if k.limit < 0 {
		k.rows = append(k.rows, row)
		return
	}
	heap.Push(k, row)
}

// complete evaluates the items that the order does not need.
func (w *worker) complete(k *ranking, row *ranked, r *eval.Row) error {
	row.bytes = answer.RankedBytes + int64(len(row.id))
	for i := range w.prog.items {
		if !slices.ContainsFunc(k.order, func(o plan.Order) bool { return o.Item == i }) {
			if err := w.cell(row, r, i); err != nil {
				return err
			}
		}
		row.bytes += answer.ScalarBytes + int64(answer.CellBytes(&row.cells[i]))
	}
	return nil
}

func (w *worker) cell(row *ranked, r *eval.Row, i int) error {
	it := &w.prog.items[i]
	v, err := it.Scalar.Value(r)
	if err != nil {
		return err
	}
	row.cells[i], err = answer.CellOf(v, it.Type)
	return err
}

func appendRanked(b *answer.Batcher, r *ranked, items []eval.Expr) error {
	if err := b.Room(1, int(r.bytes)); err != nil {
		return err
	}
	for i := range r.cells {
		if err := answer.AppendCell(b.Build.Field(i), &r.cells[i], items[i].Type); err != nil {
			return err
		}
	}
	b.Build.Field(len(items)).(*array.BinaryBuilder).Append(r.id)
	return nil
}

package operator

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/relational"
)

// lateralJoin runs its right side for each row of the left one.
func (e *execution) lateralJoin(op *relational.LateralJoin, wanted []relational.ColumnID) (producer, layout) {
	outer := e.plan.OuterColumns(op.Right)
	in := e.inputLayout(op.Left, slices.Concat(wanted, outer))
	leftOut, rightOut := e.inputLayout(op.Left, wanted), e.inputLayout(op.Right, wanted)
	left := e.compile(op.Left, in.ids)
	right := e.compile(op.Right, rightOut.ids)
	var read []columnPlace
	for _, id := range outer {
		if in.has(id) {
			read = append(read, columnPlace{id, in.places[id]})
		}
	}
	unpaired := batch{1, slices.Repeat([]values{{boxed: make([]scalar.Value, 1)}}, len(rightOut.ids))}
	var columns []values
	return func(next consumer) error {
		return left(func(b batch) (err error) {
			var row int
			var paired bool
			pair := func(partners batch) error {
				defer e.release(e.mark())
				paired = true
				repeated := vector.Fill(e.rowList(partners.rows)[:partners.rows], uint32(row))
				columns = append(e.takeAll(columns[:0], b.columns[:len(leftOut.ids)], repeated), partners.columns...)
				return next(batch{partners.rows, columns})
			}
			for row = 0; row < b.rows && err == nil; row++ {
				e.setRow(read, b, row)
				paired = false
				err = cmp.Or(right(pair), e.ctx.Err())
				if err == nil && !paired && op.KeepLeft {
					err = pair(unpaired)
				}
			}
			return err
		})
	}, layoutOf(leftOut.ids, rightOut.ids)
}

package aggregate

import (
	"math"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
)

// Quotients adds quotients to one sum or avg of a table. It adds up the numerators of each slot and denominator, so that a fraction is
// made once for each of these and not for each row. The zero value is ready.
type Quotients struct {
	places WordTable // maps (slot, denominator) to an index in parts
	parts  []quotientPart
	scale  uint8
}

type quotientPart struct {
	sum  exact.Int128
	n    uint64
	den  int64
	slot int32
}

// maxQuotientParts is the number of parts that triggers a flush: 4 MiB with their index.
const maxQuotientParts = 1 << 16

// Add adds nums[row] / dens[row] / 10^scale to aggregate i of slots[row] for each of the rows, by the next Flush at the latest. The
// denominators are positive.
func (q *Quotients) Add(t *Table, i int, slots []int32, nums, dens []int64, scale uint8, rows []uint32) error {
	if scale != q.scale {
		if err := q.Flush(t, i); err != nil {
			return err
		}
		q.scale = scale
	}
	for _, row := range rows {
		if len(q.parts) == maxQuotientParts {
			if err := q.Flush(t, i); err != nil {
				return err
			}
		}
		var position int32
		if dens[row] > math.MaxUint32 { // too large to pack with the slot, so it gets its own part
			position = q.places.appendUnindexed(0)
		} else {
			position = q.places.internOne(int64(slots[row])<<32 | dens[row])
		}
		if int(position) == len(q.parts) {
			q.parts = append(q.parts, quotientPart{slot: slots[row], den: dens[row]})
		}
		q.parts[position].n++
		q.parts[position].sum.AddInt64(nums[row])
	}
	return nil
}

// Flush adds the buffered sums to aggregate i of the table.
func (q *Quotients) Flush(t *Table, i int) error {
	for _, p := range q.parts {
		x, err := exact.Ratio(p.sum, exact.Int(p.den), q.scale)
		if err != nil {
			return err
		}
		t.AddSum(i, p.slot, p.n-1, 0) // Add counts one
		if err := t.Add(i, p.slot, scalar.Number(x)); err != nil {
			return err
		}
	}
	q.places = WordTable{}
	q.parts = q.parts[:0]
	return nil
}

package aggregate

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
)

// Quotients adds quotients to one sum or avg of a table. It adds up the numerators of each slot and denominator, so that a fraction is
// made once for each of these and not for each row. The zero value is ready.
type Quotients struct {
	places hashtable.Table[int64] // maps (slot, denominator) to an index in parts
	parts  []quotientPart
	scale  uint8

	// Scratch for one batch.
	slots, dens []int64
	found       []int32
}

type quotientPart struct {
	sum exact.Int128
	n   uint64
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
	for batch := range slices.Chunk(rows, ProbeBatch) {
		if len(q.parts)+len(batch) > maxQuotientParts {
			if err := q.Flush(t, i); err != nil {
				return err
			}
		}
		if err := q.addBatch(slots, nums, dens, batch); err != nil {
			return err
		}
	}
	return nil
}

func (q *Quotients) addBatch(slots []int32, nums, dens []int64, rows []uint32) error {
	q.slots = extended(q.slots[:0], len(rows))
	q.dens = extended(q.dens[:0], len(rows))
	q.found = extended(q.found[:0], len(rows))
	for k, row := range rows {
		q.slots[k] = int64(slots[row])
		q.dens[k] = dens[row]
	}
	if err := q.places.Intern(hashtable.Memory{Spare: 1 << 20}, q.found, [][]int64{q.slots, q.dens}, firstRows[:len(rows)], nil); err != nil {
		return err
	}
	resize(&q.parts, q.places.Len())
	for k, row := range rows {
		part := &q.parts[q.found[k]]
		part.n++
		part.sum.AddInt64(nums[row])
	}
	return nil
}

// Flush adds the buffered sums to aggregate i of the table.
func (q *Quotients) Flush(t *Table, i int) error {
	for k, p := range q.parts {
		slot, den := int32(q.places.Column(0)[k]), q.places.Column(1)[k]
		x, err := exact.Ratio(p.sum, exact.Int(den), q.scale)
		if err != nil {
			return err
		}
		t.AddSum(i, slot, p.n-1, 0) // Add counts one
		if err := t.Add(i, slot, scalar.Number(x)); err != nil {
			return err
		}
	}
	q.places.Clear()
	q.parts = q.parts[:0]
	return nil
}

package ingest

import (
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/write"
)

// Elements describes the rows of a batch that were made of the elements of an array, under the option each.
type Elements struct {
	Batch *tabular.Batch
	Array string
	// Position returns the position in its array of the element that a row of the batch was made of, from 0.
	Position func(index int) int
}

// Distinguish makes event ids distinct. If an id reads nothing from the element, all elements of a record share it, so it is hashed with
// the element's position. Stored events have such ids, so the way to compute them must never change. indexOf maps ids to rows of the batch.
func (e Elements) Distinguish(ids []uint64, p *write.MappingPlan, indexOf func(row int) int) {
	if len(ids) == 0 {
		return
	}
	ofElement := slices.DeleteFunc(columnsUnder(p.EventID), func(c int) bool {
		return c >= len(e.Batch.Columns) || e.Batch.Columns[c].Name != e.Array && !strings.HasPrefix(e.Batch.Columns[c].Name, e.Array+".")
	})
	for row, id := range ids {
		i := indexOf(row)
		hasOwnID := slices.ContainsFunc(ofElement, func(c int) bool {
			return !e.Batch.Columns[c].Null(i) && len(e.Batch.Columns[c].Texts.At(i)) > 0
		})
		if id != 0 && !hasOwnID {
			ids[row] = scalar.HashKey(strconv.FormatUint(id, 16) + "/" + strconv.Itoa(e.Position(i)))
		}
	}
}

// distinguishElements is Distinguish for the rows that a reader has expanded. A type that keeps every row needs no distinct ids, and
// may hold earlier loads of the same records under their plain ones.
func (t *mappedBatch) distinguishElements(ids []uint64) {
	if t.b.Each != "" && t.m.plan.Event.ChecksIDs() {
		elements := Elements{Batch: t.b, Array: t.b.Each, Position: func(i int) int { return t.b.Element[i] }}
		elements.Distinguish(ids, t.m.plan, func(row int) int { return row })
	}
}

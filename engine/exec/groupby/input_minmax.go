package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// addMinMaxTexts adds texts to a min or max. Repeats cannot change the result, so it skips a row whose code last went to the
// same slot.
func (f *aggregateInput) addMinMaxTexts(g *grouper, s *eval.Source, v *vector.Vector, rows []uint32, slots []int32) error {
	if f.IsID && s.IsBlock() {
		return f.addMinMaxContacts(g, s, v, rows, slots)
	}
	bytesBefore := f.lastSlots.Bytes()
	lastSlots := f.lastSlots.Of(v.Dict, len(rows))
	if err := g.chargeCache(f.lastSlots.Bytes() - bytesBefore); err != nil {
		return err
	}
	if v.Base() >= 0 && max(v.Base(), v.Hi) < int64(len(lastSlots)) {
		buf := vector.Buffer[uint32](&g.w.Scratch, len(rows))
		switch v.Width() {
		case 2:
			rows = rowsInNewSlots(buf, lastSlots[v.Base():], v.U16(), slots, rows)
		case 4:
			rows = rowsInNewSlots(buf, lastSlots[v.Base():], v.U32(), slots, rows)
		default:
			rows = rowsInNewSlots(buf, lastSlots, g.w.Ints(v), slots, rows)
		}
	}
	return f.addBetterTexts(g, v, rows, slots)
}

// rowsInNewSlots returns the rows whose slot differs from the last slot of their code, and updates lastSlots, which holds
// slots plus 1. kept needs capacity for all rows.
func rowsInNewSlots[C aggregate.Word](kept, lastSlots []uint32, codes []C, slots []int32, rows []uint32) []uint32 {
	kept = kept[:0]
	for subset := range slices.Chunk(rows, 64) {
		var isNew uint64
		for i, row := range subset {
			last := &lastSlots[codes[row]]
			slot := uint32(slots[row] + 1)
			isNew |= kernel.Bit(*last != slot) << (i & 63)
			*last = slot
		}
		kept = scan.AppendChosen(kept, subset, isNew)
	}
	return kept
}

// addMinMaxContacts handles min(contact) and max(contact) over events. It caches each contact's first slot, and skips later
// events in that slot.
func (f *aggregateInput) addMinMaxContacts(g *grouper, s *eval.Source, v *vector.Vector, rows []uint32, slots []int32) error {
	firstSlots := scan.Sized(&g.texts, v.Len())
	err := f.contacts.intern(g, s.Chunk(), firstSlots, contactsOf(s), rows, func(firstRows []uint32) error {
		for _, row := range firstRows {
			firstSlots[row] = slots[row]
		}
		return f.addBetterTexts(g, v, firstRows, slots)
	})
	if err != nil {
		return err
	}
	others := vector.Buffer[uint32](&g.w.Scratch, len(rows))[:0]
	for _, row := range rows {
		if firstSlots[row] != slots[row] {
			others = append(others, row)
		}
	}
	return f.addBetterTexts(g, v, others, slots)
}

// addBetterTexts adds the texts that beat the best one of their slot. The others are not decoded.
func (f *aggregateInput) addBetterTexts(g *grouper, v *vector.Vector, rows []uint32, slots []int32) error {
	sign := 1
	if f.fn == plan.TotalMin {
		sign = -1
	}
	var buf [column.FetchCodes]uint32
	for subset := range slices.Chunk(rows, len(buf)) {
		for i, code := range v.TextCodes(&buf, subset) {
			slot := slots[subset[i]]
			best := g.table.BestText(f.aggIndex, slot)
			if best != nil && sign*vector.CompareText(v.Dict, int(code), best, &g.text) <= 0 {
				continue
			}
			g.key = vector.AppendText(g.key[:0], v.Dict, int(code), &g.text)
			if err := g.table.AddText(f.aggIndex, slot, g.key); err != nil {
				return err
			}
		}
	}
	return nil
}

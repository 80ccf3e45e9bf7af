package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// addExtremeTexts adds texts to a min or a max. A text need come to a slot only once, so a row is passed over if its code came to
// the same slot last.
func (f *feed) addExtremeTexts(g *grouper, s *eval.Source, v *vector.Vector, rows []uint32, slots []int32) error {
	if f.IsID && s.IsBlock() {
		return f.addExtremeContacts(g, s, v, rows, slots)
	}
	bytesBefore := f.lastSlots.Bytes()
	lastSlots := f.lastSlots.Of(v.Dict, len(rows))
	if err := g.cache(f.lastSlots.Bytes() - bytesBefore); err != nil {
		return err
	}
	if v.Base() >= 0 && max(v.Base(), v.Hi) < int64(len(lastSlots)) {
		room := vector.Buffer[uint32](&g.w.Scratch, len(rows))
		switch v.Width() {
		case 2:
			rows = rowsInNewSlots(room, lastSlots[v.Base():], v.U16(), slots, rows)
		case 4:
			rows = rowsInNewSlots(room, lastSlots[v.Base():], v.U32(), slots, rows)
		default:
			rows = rowsInNewSlots(room, lastSlots, g.w.Ints(v), slots, rows)
		}
	}
	return f.addBetterTexts(g, v, rows, slots)
}

// rowsInNewSlots returns those of some rows whose slot is not the last one of their code, and notes it. lastSlots has slots plus 1.
// kept has room for all rows.
func rowsInNewSlots[C aggregate.Word](kept, lastSlots []uint32, codes []C, slots []int32, rows []uint32) []uint32 {
	kept = kept[:0]
	for some := range slices.Chunk(rows, 64) {
		var isNew uint64
		for i, row := range some {
			last, slot := &lastSlots[codes[row]], uint32(slots[row]+1)
			isNew |= kernel.Bit(*last != slot) << (i & 63)
			*last = slot
		}
		kept = scan.AppendChosen(kept, some, isNew)
	}
	return kept
}

// addExtremeContacts is addExtremeTexts of the contact of events. The cache has the first slot of each contact.
func (f *feed) addExtremeContacts(g *grouper, s *eval.Source, v *vector.Vector, rows []uint32, slots []int32) error {
	firstSlots := scan.Sized(&g.texts, v.Len())
	err := f.contacts.number(g, s.Chunk(), firstSlots, contactsOf(s), rows, func(firsts []uint32) error {
		for _, row := range firsts {
			firstSlots[row] = slots[row]
		}
		return f.addBetterTexts(g, v, firsts, slots)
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
func (f *feed) addBetterTexts(g *grouper, v *vector.Vector, rows []uint32, slots []int32) error {
	sign := 1
	if f.fn == plan.TotalMin {
		sign = -1
	}
	var buf [column.FetchCodes]uint32
	for some := range slices.Chunk(rows, len(buf)) {
		for i, code := range v.TextCodes(&buf, some) {
			slot := slots[some[i]]
			best, hasBest := g.table.BestText(f.total, slot)
			if hasBest && sign*vector.CompareText(v.Dict, int(code), text.Bytes(best), &g.text) <= 0 {
				continue
			}
			g.key = vector.AppendText(g.key[:0], v.Dict, int(code), &g.text)
			if err := g.table.AddText(f.total, slot, g.key); err != nil {
				return err
			}
		}
	}
	return nil
}

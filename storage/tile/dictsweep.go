package tile

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// Texts are not counted by references, which would cost each append. A sweep of a dictionary reads the codes of all its
// events and replaces it by one without the other texts. Erasure and dropping sweep at once. Retention and deletion leave
// it to Maintain, which waits until enough events were removed to pay for reading the rest.

const (
	// sweepShare: a sweep is due when one event was removed for so many that are left.
	sweepShare = 8
	// minReleased is the number of removed events below which no sweep is due.
	minReleased = 256
)

// release notes that events of a type were removed. Small dictionaries are not worth a sweep.
func (tx *Tx) release(info *typeInfo, events int) {
	var own [2]*column.Dict
	for i := range info.props {
		if info.props[i].dropped {
			continue
		}
		for _, d := range info.props[i].appendDicts(own[:0]) {
			if d.Len() > column.PlainCodes {
				tx.editReleased()[d] += events
			}
		}
	}
}

// releasedNow returns View.released as the Tx has left it so far.
func (tx *Tx) releasedNow() map[*column.Dict]int {
	if tx.released != nil {
		return tx.released
	}
	return tx.s.released
}

// editReleased is releasedNow for changing it.
func (tx *Tx) editReleased() map[*column.Dict]int {
	if tx.released == nil {
		tx.released = map[*column.Dict]int{}
		maps.Copy(tx.released, tx.s.released)
	}
	return tx.released
}

// dueDicts returns the dictionaries for which a sweep is due.
func dueDicts(types []eventType, released map[*column.Dict]int) []dictUse {
	if len(released) == 0 {
		return nil
	}
	return slices.DeleteFunc(dictUses(types), func(use dictUse) bool {
		removed := released[use.dict]
		return removed < minReleased || removed < use.events(types)/sweepShare
	})
}

// sweepReleased sweeps the dictionaries for which that is due.
func (tx *Tx) sweepReleased() {
	for _, use := range dueDicts(tx.types, tx.releasedNow()) {
		tx.sweepDict(use, column.SweepMost)
	}
}

// sweepOrphaned frees the texts of the properties that SetSchema has dropped: whole dictionaries, or their part of shared ones.
func (tx *Tx) sweepOrphaned() {
	if len(tx.orphaned) == 0 {
		return
	}
	alone := map[*column.Dict]bool{}
	for _, d := range tx.orphaned {
		alone[d] = true
	}
	for _, use := range dictUses(tx.types) {
		if alone[use.dict] {
			delete(alone, use.dict)
			tx.sweepDict(use, column.SweepAll)
		}
	}
	for _, d := range tx.orphaned {
		if alone[d] {
			tx.discardDict(d)
		}
	}
	tx.orphaned = nil
}

// discardDict frees a dictionary at Commit that no property has any more.
func (tx *Tx) discardDict(d *column.Dict) {
	tx.unused = append(tx.unused, d)
	delete(tx.editReleased(), d)
}

// sweepDict replaces a dictionary by one without the texts that no event holds. The codes stay.
func (tx *Tx) sweepDict(use dictUse, sweep column.Sweep) {
	delete(tx.editReleased(), use.dict)
	fresh := use.dict.Without(tx.usedCodes(use), sweep)
	if fresh == nil {
		return
	}
	tx.swaps = append(tx.swaps, dictSwap{use.dict, fresh})
	for _, user := range use.users {
		p := tx.editProp(user)
		if p.texts == use.dict {
			p.texts = fresh
		} else {
			p.sets = fresh
		}
		for _, d := range tx.drafts(&tx.types[user.typ]) {
			for i := range d.blocks {
				tx.mutable(d, i).info = d.info
			}
		}
	}
}

// usedCodes returns a bit for each code of a dictionary that an event holds.
func (tx *Tx) usedCodes(use dictUse) []uint64 {
	used := column.CodeBits(use.dict.Len())
	for _, user := range use.users {
		tx.markUsed(used, use.dict, user)
	}
	return used
}

// markUsed marks the codes of one of a property's dictionaries that its events hold.
func (tx *Tx) markUsed(used []uint64, d *column.Dict, user propPlace) {
	t := &tx.types[user.typ]
	p := &t.info.props[user.slot]
	stored, coded := used, d
	valuesOfSets := p.sets != nil && d == p.texts
	if valuesOfSets {
		stored, coded = column.CodeBits(p.sets.Len()), p.sets
	}
	// The first blocks use all of a small dictionary, and the others are then not read.
	unused := 0
	tx.eachBlock(t, func(h *header) {
		unused = coded.FirstUnused(stored, unused)
		if l := h.vector(uint16(user.slot)); l != nil && l.max >= int64(unused) {
			h.markCodes(stored, l.slot, tx.s.scr.cells.unpacked.allocate)
		}
	})
	if !valuesOfSets {
		return
	}
	var r column.TextReader
	for code := range uint32(p.sets.Len()) {
		if stored[code>>6]>>(code&63)&1 == 0 {
			continue
		}
		entry := r.Text(p.sets, code)
		n, _ := column.SetEntryLen(entry)
		for j := range n {
			value := column.SetEntryCode(entry, j)
			used[value>>6] |= 1 << (value & 63)
		}
	}
}

// markCodes marks the codes that the block has of a TEXT or SET property.
func (h *header) markCodes(used []uint64, slot uint16, allocate func(words int) []uint64) {
	l := h.vector(slot)
	if l == nil {
		return
	}
	valid := h.validity(l)
	switch words := h.unpacked(l, allocate); l.width {
	case 1:
		markEach(used, kernel.Lanes[uint8](words)[:h.n], valid)
	case 2:
		markEach(used, kernel.Lanes[uint16](words)[:h.n], valid)
	case 4:
		markEach(used, kernel.Lanes[uint32](words)[:h.n], valid)
	}
}

func markEach[T uint8 | uint16 | uint32](used []uint64, codes []T, valid []uint64) {
	for i, code := range codes {
		if valid == nil || valid[i>>6]>>(i&63)&1 != 0 {
			used[code>>6] |= 1 << (code & 63)
		}
	}
}

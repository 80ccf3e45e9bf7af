package tile

import (
	"slices"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// This file has who owns the dictionaries of properties. One belongs to all properties that refer to it and are not dropped,
// and is freed with the last. A Tx may replace it by another; blocks then get new headers, since they find it through theirs.

// makeDicts gives a new property the dictionaries that its type needs. Those of sets stay plain: each value of each set is read
// where it lies.
func (p *propInfo) makeDicts(arena *slab.Arena) {
	switch p.typ.Kind {
	case schema.KindText:
		p.texts = column.NewPackedDict(arena)
	case schema.KindSet:
		p.texts = column.NewDict(arena)
		p.sets = column.NewDict(arena)
	}
}

// appendDicts appends the dictionaries of a property.
func (p *propInfo) appendDicts(dst []*column.Dict) []*column.Dict {
	if p.texts != nil {
		dst = append(dst, p.texts)
	}
	if p.sets != nil {
		dst = append(dst, p.sets)
	}
	return dst
}

// free frees a property's dictionaries as soon as no pin needs them, whoever shares them.
func (p *propInfo) free() {
	for _, d := range p.appendDicts(nil) {
		d.Free()
	}
}

// dictUse is a dictionary with the properties that own it.
type dictUse struct {
	dict  *column.Dict
	users []propPlace
}

// propPlace is a property: its type's place in a list of types, and its slot.
type propPlace struct{ typ, slot int }

// dictUses returns the dictionaries of all properties that are not dropped, in the order of their first properties.
func dictUses(types []eventType) []dictUse {
	var uses []dictUse
	var own [2]*column.Dict
	places := map[*column.Dict]int{}
	for i := range types {
		for slot := range types[i].info.props {
			p := &types[i].info.props[slot]
			if p.dropped {
				continue
			}
			for _, d := range p.appendDicts(own[:0]) {
				k, known := places[d]
				if !known {
					k = len(uses)
					places[d] = k
					uses = append(uses, dictUse{dict: d})
				}
				uses[k].users = append(uses[k].users, propPlace{i, slot})
			}
		}
	}
	return uses
}

// events returns the number of committed events that may refer to the dictionary.
func (u *dictUse) events(types []eventType) int {
	n := 0
	for _, user := range u.users {
		n += types[user.typ].events()
	}
	return n
}

// editProp returns a property that the Tx may change, in a new description of its type. The blocks still have the old one.
func (tx *Tx) editProp(at propPlace) *propInfo {
	if len(tx.s.types) > 0 && &tx.types[0] == &tx.s.types[0] {
		tx.types = slices.Clone(tx.types)
	}
	t := &tx.types[at.typ]
	info := *t.info
	info.props = slices.Clone(info.props)
	t.info = &info
	return &info.props[at.slot]
}

// drafts returns a draft of each tile of a type, those that the Tx has begun included.
func (tx *Tx) drafts(t *eventType) []*draft {
	for c, tile := range t.tiles {
		if tile != nil {
			tx.draft(t, c)
		}
	}
	var drafts []*draft
	for _, d := range tx.order {
		if d.key.event == t.info.id && tx.tiles[d.key] == d {
			drafts = append(drafts, tx.draft(t, d.key.chunk))
		}
	}
	return drafts
}

// eachBlock calls f with each block of a type, as the Tx has left it so far.
func (tx *Tx) eachBlock(t *eventType, f func(*header)) {
	for c, tile := range t.tiles {
		if tile != nil && tx.tiles[tileKey{t.info.id, c}] == nil {
			for _, b := range tile.blocks {
				f(b.h)
			}
		}
	}
	for _, d := range tx.order {
		if d.key.event == t.info.id && tx.tiles[d.key] == d {
			for _, b := range d.blocks {
				f(b.h)
			}
		}
	}
}

// dictSwap is a dictionary and the one that column.Dict.Without has made of it.
type dictSwap struct{ old, fresh *column.Dict }

// ReplacesDicts says whether the change gives a property another dictionary.
func (tx *Tx) ReplacesDicts() bool { return len(tx.swaps)+len(tx.recoded) > 0 }

// commitDicts frees what dictionaries have left behind in the change. Readers without a pin are kept out.
func (tx *Tx) commitDicts() {
	for _, swap := range tx.swaps {
		swap.old.FreeExcept(swap.fresh)
		tx.s.sparse = tx.s.sparse || isSparse(swap.fresh)
	}
	for _, d := range tx.unused {
		d.Free()
	}
	var own [2]*column.Dict
	for _, d := range tx.order {
		for i := range d.info.props {
			for _, dict := range d.info.props[i].appendDicts(own[:0]) {
				dict.Reclaim()
			}
		}
	}
	if tx.released != nil {
		tx.s.released = tx.released
	}
	for _, event := range tx.grown {
		if !slices.Contains(tx.s.outgrown, event) {
			tx.s.outgrown = append(tx.s.outgrown, event)
		}
	}
}

// abortDicts frees the dictionaries that the change has made.
func (tx *Tx) abortDicts() {
	for _, swap := range slices.Backward(tx.swaps) {
		swap.fresh.FreeExcept(swap.old)
	}
	for i := range tx.made {
		tx.made[i].free()
	}
}

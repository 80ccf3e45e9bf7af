package campaign

import (
	"math/bits"
	"runtime"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/diag"
)

// holder is a slot of a hash table with open addressing. It is free while contact is 0.
type holder struct{ address, contact uint64 }

// pass is the census of the addresses that leave one remainder.
type pass struct {
	part, parts uint64
	keepsIDs    bool

	table      []holder
	free       int
	hasShared  bool // place has met an address twice
	duplicates []duplicate
}

type duplicate struct {
	of      *holder
	contact uint64 // its contactHash
	id      string // may be empty if its address is not in the plan
}

// place leaves the least of the contacts of each address in the table.
func (p *pass) place(batch []candidate) error {
	for _, c := range p.prefetched(batch) {
		contact := contactHash([]byte(c.id)) | uint64(c.lot)
		if c.isExcluded {
			contact = excludedContact
		}
		slot := p.probe(c.address)
		if slot.contact != 0 {
			slot.contact = min(slot.contact, contact)
			p.hasShared = true
			continue
		}
		*slot = holder{c.address, contact}
		p.free--
		if p.free == 0 {
			return diag.New(diag.Conflict, diag.Span{}, "the audience has grown by a quarter while it was counted").WithHint("try again when the load is done")
		}
	}
	return nil
}

// findDuplicates notes the contacts whose address another one has in the table.
func (p *pass) findDuplicates(batch []candidate) error {
	for _, c := range p.prefetched(batch) {
		slot := p.probe(c.address)
		if slot.contact == 0 {
			continue
		}
		switch own, least := contactHash([]byte(c.id)), slot.contact&^lotBits; {
		case own == least:
		case own < least: // it was not drawn, and takes its address into the rest
			slot.contact = own
			p.duplicates = append(p.duplicates, duplicate{of: slot, contact: least})
		case p.keepsIDs && lot(slot.contact).share() > 0:
			p.duplicates = append(p.duplicates, duplicate{slot, own, strings.Clone(c.id)})
		default:
			p.duplicates = append(p.duplicates, duplicate{of: slot, contact: own})
		}
	}
	return nil
}

// prefetched returns those of a batch that belong to the pass. Nearly every slot misses the cache, and in a loop without branches
// these misses overlap.
func (p *pass) prefetched(batch []candidate) []candidate {
	if p.parts > 1 {
		batch = slices.DeleteFunc(batch, func(c candidate) bool { return c.address%p.parts != p.part })
	}
	var touched uint64
	for i := range batch {
		touched += p.table[p.home(batch[i].address)].contact
	}
	runtime.KeepAlive(touched)
	return batch
}

func (p *pass) home(address uint64) uint64 {
	const mix = 0x9e3779b97f4a7c15 // a key may not use all bits
	i, _ := bits.Mul64(address*mix, uint64(len(p.table)))
	return i
}

// probe returns the slot that has an address, or the free one that would get it.
func (p *pass) probe(address uint64) *holder {
	i := p.home(address)
	for p.table[i].contact != 0 && p.table[i].address != address {
		i++
		if i == uint64(len(p.table)) {
			i = 0
		}
	}
	return &p.table[i]
}

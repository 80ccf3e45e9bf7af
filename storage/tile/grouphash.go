package tile

import "github.com/musterdb/muster/storage/internal/splitmix"

// Hash returns the sum of the hashes of the group's events: of contact, type, time, content, and rank among the contact's events of
// that type and time. Events of one time lie in one block, so the sum over all groups does not depend on the layout.
//
// contacts has a hash for each row of the chunk. The events of a row with 0 are left out.
func (g *BlockGroup) Hash(contacts []uint64) (sum uint64) {
	h := blockHasher{contacts: contacts, ranks: make([]uint32, len(contacts))}
	for _, r := range g.runs {
		for _, b := range r.blocks() {
			sum += h.hash(b, r.typ.info)
		}
	}
	return sum
}

type blockHasher struct {
	contacts []uint64
	ranks    []uint32 // by row: its events so far of the instant at hand
	contents []uint64
	times    []int64
	sorter   TimeSorter
}

func (h *blockHasher) hash(b Block, info *typeInfo) (sum uint64) {
	h.contents = resize(h.contents, b.Len())
	b.h.allContents(h.contents, info)
	rows, ofType := b.Rows(), splitmix.Mix(uint64(info.id))
	add := func(e uint32, position uint64) {
		if contact := h.contacts[rows[e]]; contact != 0 {
			sum += splitmix.Mix(splitmix.Mix(contact+position) ^ h.contents[e])
		}
	}
	if info.object { // they have neither times nor an order
		for e := range b.h.n {
			add(e, ofType)
		}
		return sum
	}

	times := b.Times(&h.times)
	for order := h.sorter.Order(b); len(order) > 0; {
		instant := times[order[0]]
		position := splitmix.Mix(ofType + uint64(instant))
		n := 0
		for ; n < len(order) && times[order[n]] == instant; n++ {
			rank := &h.ranks[rows[order[n]]]
			add(order[n], position+uint64(*rank))
			*rank++
		}
		for _, e := range order[:n] {
			h.ranks[rows[e]] = 0
		}
		order = order[n:]
	}
	return sum
}

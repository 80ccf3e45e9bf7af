package tile

import (
	"math/bits"

	"github.com/musterdb/muster/storage/internal/splitmix"
)

// victims is a hash table of those elements of a Removal that lie in one tile and have not found their events yet. Equal elements
// are chained in their order.
type victims struct {
	removal *Removal
	heads   []uint32 // by hash of row, time and content: a place in links + 1, or 0
	links   []victimLink
	rows    [chunkRows / 64]uint64 // a bit for each row that has had a victim
	moments []uint64               // a bit for each hash of row and time that has had a victim
}

type victimLink struct {
	element uint32
	next    uint32 // as in heads
}

// newVictims returns an empty table for up to n elements.
func newVictims(r *Removal, n int) *victims {
	size := 1 << bits.Len(uint(n))
	return &victims{removal: r, heads: make([]uint32, size), links: make([]victimLink, 0, n), moments: make([]uint64, max(size/4, 1))}
}

// hashOfMoment hashes a row and a time, which is below MaxTime.
func hashOfMoment(row uint16, ms int64) uint64 { return splitmix.Mix(uint64(row)<<48 | uint64(ms)) }

func (v *victims) momentBit(moment uint64) (word *uint64, bit uint64) {
	return &v.moments[moment>>6&uint64(len(v.moments)-1)], 1 << (moment & 63)
}

func (v *victims) head(moment, content uint64) *uint32 {
	return &v.heads[splitmix.Mix(moment^content)&uint64(len(v.heads)-1)]
}

// pushFront adds an element, which is taken before the equal ones that were added earlier.
func (v *victims) pushFront(element uint32) {
	row := uint16(v.removal.Rows[element])
	moment := hashOfMoment(row, v.removal.Times[element])
	v.rows[row>>6] |= 1 << (row & 63)
	word, bit := v.momentBit(moment)
	*word |= bit
	head := v.head(moment, v.removal.Hashes[element])
	v.links = append(v.links, victimLink{element, *head})
	*head = uint32(len(v.links))
}

// suspectsIn returns the events of a block that have the row and the time of a victim, and a few others.
func (v *victims) suspectsIn(b Block) []uint32 {
	events := make([]uint32, 0, min(b.Len(), 2*len(v.links)))
	for e, row := range b.Rows() {
		if v.rows[row>>6]>>(row&63)&1 == 0 {
			continue
		}
		if word, bit := v.momentBit(hashOfMoment(row, b.Time(e))); *word&bit != 0 {
			events = append(events, uint32(e))
		}
	}
	return events
}

// take removes and returns the first element that names an event.
func (v *victims) take(row uint16, ms int64, content uint64) (element uint32, found bool) {
	r := v.removal
	for at := v.head(hashOfMoment(row, ms), content); *at != 0; at = &v.links[*at-1].next {
		link := v.links[*at-1]
		if e := link.element; r.Hashes[e] == content && r.Times[e] == ms && uint16(r.Rows[e]) == row {
			*at = link.next
			return e, true
		}
	}
	return 0, false
}

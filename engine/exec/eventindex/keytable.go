package eventindex

import (
	"math"
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
)

// The id of a message, an order or a session mostly belongs to one contact, and the codes of those in a window lie close together.
// So the low bits of a key find its events without a search: in a table that has the range of each contact and key that is alone in
// its slot. A slot that several share is crowded, and leaves the probe to the search.

// crowded is no range of entries.
var crowded = Range{math.MaxUint32, math.MaxUint32}

// slotsFor returns the length of a table by the low bits of the keys of so many events. Other events have codes in between, so it
// has more slots than events.
func slotsFor(events int) int { return 2 << bits.Len(uint(events)) }

// KeyTableBytes returns the memory that MakeKeyTable takes.
func (x *Index) KeyTableBytes() int64 { return 8 * int64(slotsFor(x.Len())) }

// MakeKeyTable speeds Find up in an index with keys, once all pieces are sorted. It returns false, and makes none, if the keys do not
// suit that.
func (x *Index) MakeKeyTable() bool {
	const sample = 256 // bundles
	if x.Len() == 0 {
		return false
	}
	table := sized(x.keyTable, slotsFor(x.Len()))
	x.keyTable = table[:0]
	clear(table)
	mask := int64(len(table) - 1)
	bundles, collisions := 0, 0
	for next := uint32(0); int(next) < x.Len(); {
		x.places = x.Bundles(x.places, next, sample)
		for _, end := range x.places[1:] {
			slot := &table[x.Keys[next]&mask]
			if slot.Hi == 0 {
				*slot = Range{next, end}
			} else {
				*slot = crowded
				collisions++
			}
			next = end
		}
		bundles += len(x.places) - 1
		if collisions > bundles/4 {
			return false
		}
	}
	x.keyTable = table
	return true
}

// findByKeys is Find with the table.
func (x *Index) findByKeys(found []Range, probes []Probe) {
	table, mask := x.keyTable, int64(len(x.keyTable)-1)
	for i := range probes {
		found[i] = table[probes[i].Key&mask]
	}
	keys, contacts := x.Keys, x.Contacts[:len(x.Keys)]
	for i, r := range found {
		p := &probes[i]
		if r == crowded {
			found[i] = Range{}
			if run := x.Run(int(p.Contact)); run.Len() > 0 {
				found[i] = x.searchKeysAndTimes(run, p)
			}
			continue
		}
		// Whether a probe finds events cannot be predicted. An empty slot looks at entry 0, and stays empty either way.
		fits := uint32(kernel.Bit(keys[r.Lo] == p.Key) & kernel.Bit(contacts[r.Lo] == p.Contact))
		r = Range{r.Lo & -fits, r.Hi & -fits}
		if (p.From != math.MinInt64 || p.To != math.MaxInt64) && r.Len() > 0 {
			r = x.searchTimes(r, p)
		}
		found[i] = r
	}
}

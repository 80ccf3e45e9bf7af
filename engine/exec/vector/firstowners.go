package vector

import (
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
)

// firstOwners speeds up per-contact distinct counts of session or order ids. Such an id usually belongs to one contact, and the
// codes within a window are close together, so a direct-mapped table has few collisions. The first (code, contact) pair to reach
// a slot owns it and counts once. Only colliding events need sorting. The zero value is disabled.
type firstOwners struct {
	slots        ownedSlots
	seen, others int // events
}

type ownedSlots []int64

// owner returns what stands in the slot of a code and a contact. It is not 0.
func owner(code int64, row uint16) int64 { return code<<17 | int64(row)<<1 | 1 }

// Codes get owners where the dictionary has at least one for every eventsPerID events, unless the slots would be more than maxOwners.
const (
	eventsPerID = 16
	maxOwners   = 1 << 19
)

// firstOwners returns the table for the texts of a fold, in scratch, if they seem to suit it.
func (f *fold) firstOwners() firstOwners {
	if f.Texts < f.About/eventsPerID || f.Texts == 0 {
		return firstOwners{}
	}
	return firstOwners{slots: zeros[int64](f.Scratch, min(1<<bits.Len(uint(min(f.Texts, f.About/2))), maxOwners))}
}

// drop returns the contacts and codes of colliding events. If over a third of the first events collide, the texts are probably
// not ids. It then returns the owners too, and disables the table.
func (o *firstOwners) drop(s *Scratch, rows []uint16, codes []int64) ([]uint16, []int64) {
	const sample = 4096 // events
	slots := o.slots
	if slots == nil {
		return rows, codes
	}
	earlier := o.seen
	o.seen += len(rows)
	if slots.claim(rows, codes) {
		return nil, nil
	}
	room := len(rows) + min(earlier, sample)
	otherRows, otherCodes := Buffer[uint16](s, room), Buffer[int64](s, room)
	n, mask := 0, int64(len(slots)-1)
	for i, code := range codes[:len(rows)] {
		otherRows[n], otherCodes[n] = rows[i], code
		n += int(kernel.Bit(slots[code&mask] != owner(code, rows[i])))
	}
	o.others += n
	otherRows, otherCodes = otherRows[:n], otherCodes[:n]
	if earlier <= sample && o.others > o.seen/3 {
		for _, first := range slots {
			if first != 0 {
				otherRows, otherCodes = append(otherRows, uint16(first>>1)), append(otherCodes, first>>17)
			}
		}
		o.slots = nil
	}
	return otherRows, otherCodes
}

// claim gives events the slots that are free, and says whether all own theirs. It has no branch on that, which could not be predicted.
//
//go:noinline
func (o ownedSlots) claim(rows []uint16, codes []int64) bool {
	var others int64
	mask := int64(len(o) - 1)
	for i, code := range codes[:len(rows)] {
		own, slot := owner(code, rows[i]), &o[code&mask]
		first := *slot | own&(*slot&1-1)
		*slot = first
		others |= first ^ own
	}
	return others == 0
}

// addTo adds to the count of each contact how many slots it owns.
func (o *firstOwners) addTo(counts *[kernel.Rows]int64) {
	for _, first := range o.slots {
		if first != 0 {
			counts[uint16(first>>1)]++
		}
	}
}

package campaign

import (
	"slices"
	"strconv"
	"testing"

	"github.com/zeebo/xxh3"
)

func TestCensusIsTheSameInAnyOrderAndMemory(t *testing.T) {
	const contacts, addresses = 9000, 4000
	var all []candidate
	recipients := map[uint64]candidate{}
	for n := range contacts {
		c := candidate{id: strconv.Itoa(n), address: xxh3.HashString(strconv.Itoa(n%addresses)) >> 1, lot: lot(n % 3 << 1)}
		all = append(all, c)
		if other, has := recipients[c.address]; !has || contactHash([]byte(c.id)) < contactHash([]byte(other.id)) {
			recipients[c.address] = c
		}
	}
	count := func(expected, budget int64) (c Census, passes int, err error) {
		slices.Reverse(all)
		c.byLot = map[lot][]string{}
		c.recipientOf = map[uint64]uint64{}
		err = c.add(expected, budget, nil, scans{
			drawn: func(use func([]candidate) error) error {
				passes++
				return use(slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return c.lot == 0 }))
			},
			all:     func(use func([]candidate) error) error { return use(slices.Clone(all)) },
			hasRest: true,
		})
		slices.Sort(c.duplicates)
		return c, passes, err
	}
	for budget, wantPasses := range map[int64]int{maxTableBytes: 1, 50_000: 4} {
		census, passes, err := count(contacts, budget)
		var planned int64
		for _, c := range all {
			recipient := recipients[c.address]
			isPlanned, isStored := c.lot > 0 && !census.IsDuplicate([]byte(c.id)), slices.Contains(census.byLot[recipient.lot], c.id)
			if isPlanned != (recipient.lot > 0 && c == recipient) || isStored != (recipient.lot > 0 && c != recipient) {
				t.Fatalf("%v at the address of %v: planned %t, stored as a duplicate %t", c, recipient, isPlanned, isStored)
			}
			if recipient.lot > 0 && census.recipientOf[contactHash([]byte(c.id))] != contactHash([]byte(recipient.id)) {
				t.Fatalf("%v is not tied to %v", c, recipient)
			}
			if isPlanned {
				planned++
			}
		}
		if err != nil || passes != wantPasses || census.Recipients != planned {
			t.Errorf("%d of %d recipients in %d passes: %v", census.Recipients, planned, passes, err)
		}
	}
	if _, _, err := count(10, maxTableBytes); err == nil {
		t.Error("a full table is not noticed")
	}
}

package campaign

import (
	"reflect"
	"slices"
	"strconv"
	"testing"

	"github.com/zeebo/xxh3"
)

func TestCensusIsTheSameInAnyOrderAndMemory(t *testing.T) {
	const contacts, addresses = 9000, 7000
	var all []holder
	for n := range contacts {
		all = append(all, holder{address: xxh3.HashString(strconv.Itoa(n%addresses)) >> 1, contact: contactHash([]byte(strconv.Itoa(n))) | uint64(1+n%3)<<1})
	}
	count := func(expected, budget int64) (c Census, passes int, err error) {
		slices.Reverse(all)
		err = c.add(expected, budget, nil, func(use func([]holder) error) error {
			passes++
			return use(slices.Clone(all))
		})
		slices.Sort(c.duplicates)
		return c, passes, err
	}
	whole, _, _ := count(contacts, maxTableBytes)
	inParts, passes, err := count(contacts, 50_000)
	if err != nil || passes != 4 || whole.Recipients != addresses || len(whole.duplicates) != contacts-addresses || !reflect.DeepEqual(whole, inParts) {
		t.Errorf("%d recipients at once, %d in %d passes: %v", whole.Recipients, inParts.Recipients, passes, err)
	}
	if _, _, err := count(10, maxTableBytes); err == nil {
		t.Error("a full table is not noticed")
	}
}

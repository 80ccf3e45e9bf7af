package reshard

import (
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
)

// Two feeds become one. The trigger has read two transitions of the first, and none of the second.
func TestPositionMustBeAPrefixOfTheMergedFeed(t *testing.T) {
	for order, wantNumber := range map[string]uint64{"aabb": 3, "aaab": 3, "aa": 3, "abab": 0, "baa": 0} {
		merged := &target{nextNumber: 1}
		routes := map[rune]*route{'a': {from: &source{index: 0}, to: merged}, 'b': {from: &source{index: 1}, to: merged}}
		r := &reader{Trigger: Trigger{Trigger: &catalog.Trigger{Name: "t"}}}
		r.saved.sources[0] = 2
		next := map[rune]uint64{}
		refused := false
		for _, feed := range order {
			refused = refused || r.note(routes[feed], 0, next[feed], merged.nextNumber) != nil
			routes[feed].renumber(next[feed], 1)
			next[feed]++
		}
		if got := r.saved.numberIn(merged); refused != (wantNumber == 0) || !refused && got != wantNumber {
			t.Errorf("%s: number %d, refused %t; want %d, where 0 is refused", order, got, refused, wantNumber)
		}
	}
}

func TestMissingNumbersMapToTheNextTransition(t *testing.T) {
	via := &route{to: &target{nextNumber: 1}}
	via.renumber(2, 1)
	via.renumber(3, 1)
	via.renumber(5, 0) // a deletion without moves
	via.renumber(6, 2)
	for old, want := range []uint64{1, 1, 1, 2, 3, 3, 3, 4, 5} {
		wantKept := old == 2 || old == 3 || old == 6 || old == 7
		if got, kept := via.Number(uint64(old)); got != want || kept != wantKept {
			t.Errorf("%d becomes %d, kept %t; want %d, %t", old, got, kept, want, wantKept)
		}
	}
}

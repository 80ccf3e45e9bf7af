package branch

import (
	"strings"
	"testing"
)

func TestAChangeOfMembersIsNoMove(t *testing.T) {
	for places, want := range map[string]int{
		"a b c, a b c d":                 0,
		"a b c, a b c d, b c d e, d e f": 0,
		"a b c, x y z":                   1,
		"a b c, x y z, w x y z":          1,
		"a b c, a b, aa bb":              2,
	} {
		var h History
		for addresses := range strings.SplitSeq(places, ",") {
			h = append(h, Run{Place: ClusterPlace(strings.Fields(addresses))})
		}
		if got := h.LastMoveAfter(0); got != want {
			t.Errorf("%s: the last move is to run %d, want %d", places, got, want)
		}
	}
	if folders := (History{{Place: "host:/my data"}, {Place: "other:/my data"}}); folders.LastMoveAfter(0) != 1 {
		t.Error("a folder on another host has not moved")
	}
}

package certs

import (
	"os"
	"slices"
	"testing"
	"time"
)

func TestEndsFollowARenewal(t *testing.T) {
	set, dir := newSet(t)
	expect := func(leafDays int) {
		t.Helper()
		var names []string
		var days []int
		for _, end := range append(set.ServerEnds(), set.PeerEnds()...) {
			names, days = append(names, end.Name), append(days, int(time.Until(end.At).Round(24*time.Hour).Hours())/24)
		}
		if !slices.Equal(names, []string{"server", "authority", "peer", "peer_authority"}) || !slices.Equal(days, []int{leafDays, 3650, leafDays, 3650}) {
			t.Errorf("%v end in %v days", names, days)
		}
	}
	expect(365)
	must(Make(dir, Options{Validity: 24 * time.Hour}))
	expect(1)

	if err := os.Remove(AuthorityFile(dir)); err != nil {
		t.Fatal(err)
	}
	if ends := set.ServerEnds(); len(ends) != 1 {
		t.Errorf("without the file of the authority: %v", ends)
	}
}

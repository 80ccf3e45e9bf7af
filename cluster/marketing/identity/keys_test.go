package identity_test

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/marketing/identity"
)

func TestConcurrentUpdatesOfAKeyAllCount(t *testing.T) {
	s := newShop(t, 1)
	registry := s.registry(0)
	keys := []identity.Key{identity.Customer("shopify", "7"), identity.Record("order", strings.Repeat("long", 500))}
	const writers = "abcdefgh"
	winners := make([]string, len(writers))
	var all sync.WaitGroup
	for i, name := range strings.Split(writers, "") {
		all.Go(func() {
			entries, err := registry.Update(t.Context(), keys, func(_ int, e identity.Entry) identity.Entry {
				e.Owner = cmp.Or(e.Owner, name)
				if !strings.Contains(e.Note, name) {
					e.Note += name
				}
				return e
			})
			if err != nil {
				t.Error(err)
				return
			}
			winners[i] = entries[0].Owner
		})
	}
	all.Wait()
	entries, err := registry.Entries(t.Context(), keys)
	s.must(err)
	if len(slices.Compact(winners)) != 1 || len(entries[0].Note) != len(writers) || len(entries[1].Note) != len(writers) {
		t.Errorf("the writers saw the owners %q, and left %+v", winners, entries)
	}
}

func TestAKeyFollowsItsOwner(t *testing.T) {
	s := newShop(t, 1, "UPSERT CONTACT 'a' SET n = 1")
	key := identity.Customer("shopify", "7")
	wantOwner := func(claimant, want string) {
		t.Helper()
		entries, err := s.registry(0).Claim(t.Context(), []identity.Key{key}, []string{claimant})
		if err != nil || entries[0].Owner != want {
			t.Errorf("the claim of %s gives %+v, %v, want %s", claimant, entries, err, want)
		}
	}
	wantOwner("a", "a")
	s.do("MERGE CONTACT 'a' INTO 'b'", "UPSERT CONTACT 'a' SET n = 2")
	wantOwner("c", "b")
	s.do("DELETE CONTACT 'b'")
	wantOwner("c", "c")
}

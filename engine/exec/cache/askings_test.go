package cache

import (
	"fmt"
	"testing"

	"github.com/musterdb/muster/storage/slab"
)

// TestTermsInACycleGetEntries asks as a platform does that counts all its saved segments again and again.
func TestTermsInACycleGetEntries(t *testing.T) {
	const shards, terms = 16, 1500
	store := NewStore(slab.New(), 1<<30)
	var sets []*Set
	for range shards {
		sets = append(sets, store.Set())
	}
	for round := 1; round <= store.Askings; round++ {
		for term := range terms {
			for _, set := range sets {
				set.Find(&Predicate{Key: fmt.Sprint("term ", term)})
			}
		}
		switch kept := store.Stats().Leaves; {
		case round < store.Askings && kept > 0:
			t.Errorf("%d entries after %d rounds: the shards count each other's askings", kept, round)
		case round == store.Askings && kept < shards*terms*99/100:
			t.Errorf("only %d of %d terms have an entry", kept, shards*terms)
		}
	}
}

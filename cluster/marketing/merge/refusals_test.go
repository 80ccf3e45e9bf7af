package merge_test

import "testing"

func TestANoOutlastsACrashAtEveryPoint(t *testing.T) {
	s := newShop(t, "")
	s.ask("CREATE ATTRIBUTE email TEXT; CREATE ATTRIBUTE ok BOOL; CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	for crashed := true; crashed; s.pair++ {
		s.ask("UPSERT CONTACT 'anon@' SET email = 'old@', ok = FALSE; UPSERT CONTACT 'known@' SET email = 'new@', ok = TRUE")
		store := &disturbed{Node: s.node, left: s.pair, do: crash}
		_, _ = s.merge(store, "anon@", "known@")
		crashed = store.err != nil
		s.mustMerge()
		s.is("SELECT ok, REACHABLE BY mail FROM contacts WHERE id IN ('anon@', 'known@')", "true false")
	}
}

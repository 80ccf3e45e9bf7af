package merge_test

import (
	"testing"

	"github.com/musterdb/muster/cluster/marketing/merge"
	"github.com/musterdb/muster/cluster/node"
)

// reshard freezes the base, and replaces it by its backup.
func (s *shop) reshard(spread int) {
	s.t.Helper()
	s.ask("ALTER BASE shop WITH (frozen = true)")
	store := s.t.TempDir()
	_, err := s.node.BackupWith(s.t.Context(), node.StoreBackup{Location: store})
	if err == nil {
		_, err = s.node.RestoreOnline(s.t.Context(), node.OnlineRestore{Location: store, Base: "shop", Spread: spread, Replace: true})
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// TestUnfinishedMergesGoOnAfterARestore has one merge that was cut off at each point. They meet the same spread, a smaller and a larger one.
func TestUnfinishedMergesGoOnAfterARestore(t *testing.T) {
	for _, spreads := range [][]int{{16}, {1, 4}} {
		s := newShop(t, "")
		s.ask("CREATE ATTRIBUTE source TEXT; CREATE LIVE SEGMENT halfway AS source = 'ad' AND count(visit) < 600; CREATE LIVE SEGMENT whole AS count(visit) >= 600")
		for point, finished := 0, false; !finished; point++ {
			s.nextPair()
			d := &disturbed{Node: s.node, left: point, do: crash}
			s.merge(d, "anon@", "known@")
			finished = d.left >= 0
		}
		for _, spread := range spreads {
			s.reshard(spread)
		}
		for ; s.pair > 0; s.pair-- {
			s.mustMerge()
			s.isMerged(0)
			s.is("SELECT ENTERED SEGMENT halfway WITHIN 1h, ENTERED SEGMENT whole WITHIN 1h FROM contacts WHERE id = 'known@'", "false true")
		}
	}
}

func TestAbandonedMergesAreFinishedFromTheirJournals(t *testing.T) {
	s := newShop(t, "")
	for point, finished := 1, false; !finished; point++ {
		s.nextPair()
		d := &disturbed{Node: s.node, left: point, do: crash}
		s.merge(d, "anon@", "known@")
		finished = d.left >= 0
	}
	s.reshard(4)
	sch, _ := s.node.Schema("shop")
	journals := s.node.Catalog().Merges()
	resumeAll := func() {
		for source, journal := range journals {
			_ = merge.Resume(t.Context(), s.node, sch, source, journal)
		}
	}
	resumeAll()
	if left := s.node.Catalog().Merges(); len(left) > 0 {
		t.Errorf("%d of %d journals are left", len(left), len(journals))
	}
	for ; s.pair > 0; s.pair-- {
		s.isMerged(0)
	}
	s.ask("UPSERT CONTACT 'anon1'")
	resumeAll()
	s.is("COUNT id = 'anon1'", "1")
}

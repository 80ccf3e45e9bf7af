package replica

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// TestReadRightAfterWrite: a follower waits for no timer. The bound leaves room for a new connection.
func TestReadRightAfterWrite(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		leader, learner := s.leader(), s.addNode()
		s.start(learner)
		s.must(leader.g().AddLearner(s.Context(), learner.id, 0))
		s.settle()
		for _, n := range s.nodes {
			const reads = 40
			var total time.Duration
			for i := range reads {
				s.write(leader, 1)
				began := time.Now()
				if i%2 == 0 {
					s.must(s.readChecked(s.Context(), n, new(atomic.Int64)))
				} else {
					s.must(n.g().WaitApplied(s.Context(), leader.g().Applied()))
				}
				total += time.Since(began)
			}
			limit := 2 * simLatency
			if n == learner { // the leader has to ask a voter
				limit *= 2
			}
			if total/reads > limit {
				s.Errorf("a read on %s takes %s, want %s at most", n.id, total/reads, limit)
			}
		}
	})
}

func TestLearnerConfirmsNoLeader(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		leader, learner := s.leader(), s.addNode()
		s.start(learner)
		s.must(leader.g().AddLearner(s.Context(), learner.id, 0))
		s.settle()
		s.network.isolate(leader.name, learner.name)
		if err := learner.g().ReadIndex(s.Context()); !errors.Is(err, ErrNotLeader) {
			s.Errorf("a read beside a leader without a majority: %v", err)
		}
	})
}

// TestSlowFollowerReadsWhenEntryArrives: the leader's answer overtakes the entry.
func TestSlowFollowerReadsWhenEntryArrives(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader, slow := s.leader(), s.follower()
		for range 5 {
			s.settle()
			healed := s.stall(slow, 20*time.Millisecond)
			s.write(leader, 1)
			if s.must(s.readChecked(s.Context(), slow, new(atomic.Int64))); time.Since(healed) > simLatency {
				s.Errorf("the read ended %s after the entry was stored", time.Since(healed))
			}
		}
	})
}

// TestNoticeCommitsOnlyLeadersEntries: a fallen leader has other entries at the index that it is told.
func TestNoticeCommitsOnlyLeadersEntries(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		old := s.strand(20)
		leader := s.leader(old).g()
		old.g().transport.learnCommit(leader.committed())
		from := envelope{From: leader.ID(), Term: leader.Term()}
		_, err := old.g().transport.receiveAppend(s.Context(), appendRequest{Envelope: from, Prev: 1, PrevTerm: 1, Commit: leader.CommitIndex()})
		s.must(err)
		time.Sleep(time.Second)
		wantN(s, old.journal, 0)
	})
}

// openSpread opens groups of voters on some nodes, led by each in turn, and returns the replicas by node.
func openSpread(t testing.TB, groups int, peers []*Peers, config func() Config) [][]*Group {
	all := make([][]*Group, len(peers))
	for i := range groups {
		for node := range peers {
			cfg := config()
			cfg.Name, cfg.NodeID, cfg.Peers, cfg.Join = fmt.Sprint("d", i), fmt.Sprint("n", node+1), peers[node], node != i%len(peers)
			g, err := Open(cfg)
			if err != nil {
				t.Fatal(err)
			}
			all[node] = append(all[node], g)
		}
		for node := range peers {
			if node == i%len(peers) {
				continue
			}
			if err := enlist(t.Context(), all[i%len(peers)][i], all[node][i].ID()); err != nil {
				t.Fatal(err)
			}
		}
	}
	return all
}

func closeSpread(all [][]*Group) {
	for _, groups := range all {
		for _, g := range groups {
			g.Close()
		}
	}
}

func TestGroupsAndReadersShareMessages(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		peers := []*Peers{s.nodes[0].peers, s.nodes[1].peers, s.nodes[2].peers}
		all := openSpread(s, 16, peers, func() Config { return Config{StateMachine: new(journal)} })
		defer closeSpread(all)
		time.Sleep(2 * time.Second)
		before := s.network.writes.Load()
		time.Sleep(10 * time.Second)
		if idle := (s.network.writes.Load() - before) / 10; idle > 160 {
			s.Errorf("17 idle groups make %d writes a second", idle)
		}
		before = s.network.writes.Load()
		var readers sync.WaitGroup
		for range 100 {
			readers.Go(func() {
				if err := ReadIndexes(s.Context(), all[0]...); err != nil {
					s.Error(err)
				}
			})
		}
		if readers.Wait(); s.network.writes.Load()-before > 60 {
			s.Errorf("100 readers of 16 groups make %d writes", s.network.writes.Load()-before)
		}
	})
}

func TestLoneVoterReadsWithoutAllocation(t *testing.T) {
	g, _ := start(t, Config{})
	ctx := t.Context()
	if n := testing.AllocsPerRun(100, func() { g.ReadIndex(ctx); ReadIndexes(ctx, g, g) }); n > 0 || !g.UpToDate() {
		t.Errorf("%v allocations, up to date: %t", n, g.UpToDate())
	}
}

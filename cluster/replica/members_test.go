package replica

import (
	"errors"
	"slices"
	"testing"
	"time"
)

func TestThreeVoters(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		first, second := s.leader(), s.follower()
		s.write(first, 5)
		began := time.Now()
		if _, err := second.g().Propose(s.Context(), Proposal{Kind: kindAdd}); !errors.Is(err, ErrNotLeader) || time.Since(began) > 0 {
			s.Errorf("a proposal on a follower: %v after %s", err, time.Since(began))
		}
		s.must(second.g().ReadIndex(s.Context()))
		s.must(first.g().Transfer(s.Context(), second.id))
		if s.leader() != second || second.g().UpToDate() {
			s.Errorf("%s leads, up to date without asking: %t", s.leader().id, second.g().UpToDate())
		}
		s.write(second, 5)
		s.must(second.g().CutLog(s.Context()))
		s.rebuild(first)
		for _, n := range s.nodes {
			s.stop(n)
		}
		for _, n := range s.nodes {
			s.start(n)
		}
		s.write(s.leader(), 5)
		s.settle()
	})
}

func TestShrinkToOneVoter(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader := s.leader()
		g, rest := leader.g(), s.others(leader)
		_, index, committed := g.Members()
		if err := g.Remove(s.Context(), rest[0].id, index-1); !errors.Is(err, ErrMembersChanged) || !committed {
			s.Errorf("a change of an older configuration: %v", err)
		}
		if err := g.Promote(s.Context(), "stranger", index); !errors.Is(err, ErrMembersChanged) {
			s.Errorf("a vote for who is no learner: %v", err)
		}
		if s.must(g.Demote(s.Context(), rest[0].id, index)); g.Transfer(s.Context(), rest[0].id) == nil {
			s.Error("a learner was made the leader")
		}
		s.must(g.Remove(s.Context(), rest[0].id, 0))
		if err := rest[0].g().ReadIndex(s.Context()); !errors.Is(err, ErrNotLeader) {
			s.Errorf("a read on a replica that was removed: %v", err)
		}
		s.write(leader, 2)
		s.must(g.Remove(s.Context(), leader.id, 0))
		if rest[1].g().UpToDate() {
			s.Error("the last voter takes itself for up to date before it leads")
		}
		s.write(s.leader(leader), 2)
		s.stop(rest[1])
		s.start(rest[1])
		began := time.Now()
		if s.write(rest[1], 1); time.Since(began) > 0 || len(rest[1].journal.list()) != 5 {
			s.Errorf("a lone voter has %d entries after %s", len(rest[1].journal.list()), time.Since(began))
		}
	})
}

func TestUncommittedChangeOfMembersIsUndone(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		for _, restart := range []bool{false, true} {
			s.settle()
			old := s.leader()
			s.network.isolate(old.name)
			if err := old.g().AddLearner(s.Context(), "n9", 0); !errors.Is(err, ErrOutcomeUnknown) {
				s.Fatal(err)
			}
			if s.leader(old); restart {
				s.stop(old)
				s.start(old)
			}
			if list, _, committed := old.g().Members(); len(list) != 4 || committed {
				s.Errorf("cut off: %v, committed: %t", list, committed)
			}
			s.network.heal()
			s.settle()
			if list, _, committed := old.g().Members(); len(list) != 3 || !committed {
				s.Errorf("back: %v, committed: %t", list, committed)
			}
		}
	})
}

func TestNewReplicaDoesNotAnswerForOldOne(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		leader, wiped := s.leader(), s.follower()
		s.stop(wiped)
		wiped.id, wiped.reached = wiped.name+"/2", 0
		s.start(wiped)
		s.stop(s.others(leader, wiped)[0])
		if _, err := leader.g().Propose(s.Context(), Proposal{Kind: kindAdd}); err == nil || wiped.g().Term() != 0 {
			s.Errorf("a write: %v; the new replica is in term %d", err, wiped.g().Term())
		}
	})
}

func TestReturningFollowerIsServedAtOnce(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		leader, away := s.leader(), s.follower()
		term := leader.g().Term()
		for range 3 {
			s.network.isolate(away.name)
			for range 30 {
				s.write(leader, 1)
				time.Sleep(time.Second)
			}
			s.network.heal()
			s.within(time.Second, "the follower is level", func() bool { return away.g().Applied() == leader.g().Applied() })
		}
		if s.leader().g().Term() != term {
			s.Error("the follower has caused an election")
		}
	})
}

func TestFailoverTime(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		var times []time.Duration
		for range sized(31, 1001) {
			s.settle()
			time.Sleep(2 * time.Second)
			began := time.Now()
			s.strand(1)
			times = append(times, time.Since(began))
			s.network.heal()
		}
		slices.Sort(times)
		median := times[len(times)/2]
		if s.Logf("median %s, longest %s", median, times[len(times)-1]); median > 1500*time.Millisecond {
			s.Fail()
		}
	})
}

func TestStampsDoNotFallAtFailover(t *testing.T) {
	ahead := simOptions{configure: func(c *Config) {
		if c.NodeID == "n1" {
			c.Clock = func() int64 { return time.Now().Add(time.Minute).UnixMilli() }
		}
	}}
	simulate(t, ahead, func(s *sim) {
		time.Sleep(5 * time.Second)
		old := s.leader()
		before := add(s, old.g(), "committed, which the followers do not learn")
		s.network.isolate(old.name)
		if after := add(s, s.leader(old).g(), "next"); after.Stamp < before.Stamp {
			s.Errorf("the stamp fell by %d ms", before.Stamp-after.Stamp)
		}
	})
}

// TestCloseWithoutQuorum: the followers answer heartbeats and store nothing, so the leader would not step down by itself.
func TestCloseWithoutQuorum(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader, began := s.leader(), time.Now()
		for _, n := range s.others(leader) {
			s.stall(n, 9*time.Second)
		}
		f, err := leader.g().ProposeAsync(s.Context(), Proposal{Kind: kindAdd})
		s.must(err)
		s.stop(leader)
		if _, err := f.Wait(s.Context()); !errors.Is(err, ErrOutcomeUnknown) || time.Since(began) > 3*time.Second {
			s.Errorf("after %s: %v", time.Since(began), err)
		}
	})
}

package replica

import (
	"errors"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
)

func TestFault33PoisonedLeaderGivesUp(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		old := s.leader()
		s.write(old, 3)
		s.settle()
		for _, n := range s.others(old) {
			n.journal.tamper(func(j *journal) { j.healed = true })
		}
		if _, err := old.g().Propose(s.Context(), Proposal{Kind: kindPanic}); !errors.Is(err, ErrPoisoned) || !errors.Is(err, ErrOutcomeUnknown) {
			s.Fatalf("the proposal: %v", err)
		}
		s.within(500*time.Millisecond, "another leader", func() bool { return s.leading(old) != nil })
		s.write(s.leader(), 3)
		s.rebuild(old, func(c *Config) { c.StateMachine.(*journal).healed = true })
		s.settle()
	})
}

func TestFault33AllPanicAndSkip(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		first := s.leader()
		s.write(first, 3)
		var poison *PoisonError
		if _, err := first.g().Propose(s.Context(), Proposal{Kind: kindPanic}); !errors.As(err, &poison) {
			s.Fatalf("the proposal: %v", err)
		}
		if err := SkipEntry(first.dir, poison.Index); !errors.Is(err, ErrInUse) {
			s.Errorf("a skip in an open directory: %v", err)
		}
		if time.Sleep(10 * time.Second); s.leading() != nil {
			s.Fatalf("%s leads past the entry", s.leading().id)
		}
		for range 2 { // the third replica may learn only from the others' next leader that the entry is committed
			for _, n := range s.nodes {
				if !errors.Is(n.g().Err(), ErrPoisoned) {
					continue
				}
				if s.stop(n); SkipEntry(n.dir, poison.Index-1) == nil {
					s.Error("an entry that did not panic can be skipped")
				}
				s.must(SkipEntry(n.dir, poison.Index))
				s.start(n)
			}
			time.Sleep(10 * time.Second)
		}
		s.write(s.leader(), 3)
		s.rebuild(s.follower()) // it knows of no skip
		s.settle()
	})
}

func TestSkipEntryAlone(t *testing.T) {
	dir := t.TempDir()
	stopAt := func(g *Group, p Proposal) uint64 {
		var poison *PoisonError
		if _, err := g.ProposeList(t.Context(), []Proposal{{Kind: kindAdd, Payload: []byte("goes too")}, p}); !errors.As(err, &poison) {
			t.Fatal(err)
		}
		closeGroup(t, g)
		return poison.Index
	}
	g, _ := start(t, Config{Dir: dir})
	addN(t, g, 0, 3)
	if err := SkipEntry(dir, stopAt(g, Proposal{Kind: kindPanic})); err != nil {
		t.Fatal(err)
	}
	g, j := start(t, Config{Dir: dir})
	addN(t, g, 3, 1)
	wantN(t, j, 4)
	if SkipEntry(dir, stopAt(g, markProposal(command.MarkStateHash+1))) == nil {
		t.Error("the entry of a newer program can be skipped")
	}
}

package replica

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zeebo/xxh3"
)

// hashingJournal is a journal whose replicas are compared. Its quick hash sees only the number of entries.
type hashingJournal struct{ *journal }

var withHashes = simOptions{configure: func(c *Config) { c.StateMachine = hashingJournal{c.StateMachine.(*journal)} }}

func (j hashingJournal) QuickHash() uint64 { return uint64(len(j.list())) }

func (j hashingJournal) PinForHash() (HashPin, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.stateHashes++
	return journalPin{j.entries, j.hashCost}, nil
}

type journalPin struct {
	entries []string
	cost    time.Duration
}

func (journalPin) Release() {}

func (p journalPin) Sum(ctx context.Context) (uint64, error) {
	if slices.Contains(p.entries, "unreadable") {
		panic("index out of range")
	}
	sleep(ctx, p.cost)
	return xxh3.HashString(strings.Join(p.entries, "\n")), ctx.Err()
}

// tamper changes a journal behind the back of its log.
func (j *journal) tamper(change func(*journal)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.entries = slices.Clone(j.entries)
	change(j)
}

func TestFault34SilentDivergence(t *testing.T) {
	simulate(t, withHashes, func(s *sim) {
		for _, tc := range []struct {
			what   string
			victim func() *simNode
			change func(*journal)
			writes int
			limit  time.Duration
		}{
			{"a cell of a follower", s.follower, func(j *journal) { j.entries[1] = "flipped" }, 0, time.Minute},
			{"a cell of the leader", func() *simNode { return s.leader() }, func(j *journal) { j.entries[1] = "flipped" }, 0, time.Minute},
			{"a state that cannot be read", s.follower, func(j *journal) { j.entries[1] = "unreadable" }, 0, time.Minute},
			{"what the quick hash covers", s.follower, func(j *journal) { j.entries = j.entries[1:] }, 1, 8 * time.Second},
		} {
			s.write(s.leader(), 3)
			s.settle()
			victim := tc.victim()
			victim.journal.tamper(tc.change)
			s.write(s.leader(), tc.writes)
			s.within(tc.limit, tc.what+" is found", func() bool { return errors.Is(victim.g().Err(), ErrDiverged) })
			if err := victim.g().ReadIndex(s.Context()); !errors.Is(err, ErrDiverged) {
				s.Errorf("%s: a read: %v", tc.what, err)
			}
			s.write(s.leader(victim), 1)
			s.rebuild(victim)
			s.settle()
		}
	})
}

func TestDifferenceWithoutMajorityStopsNobody(t *testing.T) {
	simulate(t, withHashes, func(s *sim) {
		s.write(s.leader(), 3)
		s.settle()
		followers := s.others(s.leader())
		s.network.isolate(followers[0].name)
		followers[1].journal.tamper(func(j *journal) { j.entries[0] = "flipped" })
		time.Sleep(time.Minute)
		s.write(s.leader(), 1)
		s.network.heal()
		s.within(time.Minute, "the third replica decides", func() bool { return errors.Is(followers[1].g().Err(), ErrDiverged) })
		s.write(s.leader(), 1)
	})
}

// TestCostlyHashesAreRare: they do not hold up writes either, and equal replicas are found equal under load.
func TestCostlyHashesAreRare(t *testing.T) {
	simulate(t, withHashes, func(s *sim) {
		for _, n := range s.nodes {
			n.journal.tamper(func(j *journal) { j.hashCost = 2 * time.Second })
		}
		for range 150 {
			began := time.Now()
			if s.write(s.leader(), 1); time.Since(began) > 100*time.Millisecond {
				s.Fatalf("a write took %s", time.Since(began))
			}
			time.Sleep(time.Second)
		}
		s.settle()
		for _, n := range s.nodes {
			n.journal.tamper(func(j *journal) {
				if verified := n.g().Stats().Verified; j.stateHashes != 1 || verified == 0 {
					s.Errorf("%s: %d hashes of the state, verified at %d", n.id, j.stateHashes, verified)
				}
			})
		}
	})
}

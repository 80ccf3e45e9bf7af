package replica

import (
	"errors"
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

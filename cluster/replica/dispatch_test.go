package replica

import (
	"testing"
	"time"
)

func TestSmallEntriesWaitForThoseInFlight(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		s.settle()
		leader := s.leader()
		g := leader.g()
		first := g.raft.LastIndex()
		var futures []*Future
		for _, step := range []struct{ size, inLog int }{{10, 1}, {10, 1}, {10, 1}, {gatherBytes, 4}, {10, 4}} {
			f, err := g.ProposeAsync(s.Context(), Proposal{Kind: kindAdd, Payload: make([]byte, step.size)})
			s.must(err)
			futures = append(futures, f)
			if time.Sleep(time.Microsecond); g.raft.LastIndex() != first+uint64(step.inLog) {
				s.Errorf("after %d proposals %d are in the log, want %d", len(futures), g.raft.LastIndex()-first, step.inLog)
			}
		}
		s.stop(leader) // which does not drop the one that waits
		for i, f := range futures {
			if res, err := f.Wait(s.Context()); err != nil || res.Index != first+1+uint64(i) {
				s.Errorf("proposal %d: %+v, %v", i, res, err)
			}
		}
	})
}

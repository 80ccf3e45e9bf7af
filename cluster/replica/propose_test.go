package replica

import (
	"fmt"
	"testing"
)

func TestTryProposeListNeverWaits(t *testing.T) {
	files, release := newFaultFS(), make(chan struct{})
	g, j := start(t, Config{Dir: t.TempDir(), vfs: files, Limits: Limits{Outstanding: 2}})
	hang := func() error { <-release; return nil }
	files.onSync.Store(&hang)
	outcomes := make(chan string, 3)
	then := func(results []Result, err error) { outcomes <- fmt.Sprint(results[0].Value, len(results), err) }
	for i, want := range []bool{true, true, false} {
		list := []Proposal{{Kind: kindAdd, Payload: fmt.Append(nil, "entry ", i)}, {Kind: kindRefuse}, {Kind: kindAdd}}
		if got := g.TryProposeList(list, then); got != want {
			t.Errorf("list %d is proposed: %v", i, got)
		}
	}
	if len(outcomes) > 0 {
		t.Error("a list has its outcome before the sync")
	}
	close(release)
	for _, want := range []string{"1 2 <nil>", "2 2 <nil>"} {
		if got := <-outcomes; got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	addN(t, g, 2, 1)
	wantN(t, j, 3)
}

func TestTryProposeListIsForTheLeader(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		s.settle()
		list := []Proposal{{Kind: kindAdd}}
		if s.follower().g().TryProposeList(list, func([]Result, error) {}) {
			s.Error("a follower has proposed")
		}
		done := make(chan error, 1)
		if !s.leader().g().TryProposeList(list, func(_ []Result, err error) { done <- err }) {
			s.Fatal("the leader has not proposed")
		}
		s.must(<-done)
	})
}

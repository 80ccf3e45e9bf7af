package node

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// simulatedWriters are clients that each wait for their answer, which takes writeTime from the sending.
type simulatedWriters struct {
	gatherer
	rounds []int // their sizes
}

const writeTime = 4 * time.Millisecond

func newSimulatedWriters() *simulatedWriters {
	s := &simulatedWriters{}
	s.send = func(round []*smallWrite) {
		s.rounds = append(s.rounds, len(round))
		for _, w := range round {
			close(w.tried)
		}
	}
	return s
}

// run returns how long the writes of all clients waited for others, in the order in which they were sent.
func (s *simulatedWriters) run(clients, writes int, bytes int64) (waits []time.Duration) {
	var mu sync.Mutex
	var all sync.WaitGroup
	for client := range clients {
		all.Go(func() {
			for range writes {
				time.Sleep(time.Duration(client) * 10 * time.Microsecond)
				w, began := &smallWrite{bytes: bytes, tried: make(chan struct{})}, time.Now()
				if s.enter(w) {
					<-w.tried
				}
				mu.Lock()
				waits = append(waits, time.Since(began))
				mu.Unlock()
				time.Sleep(writeTime)
				s.leave(w)
			}
		})
	}
	all.Wait()
	return waits
}

func TestWritersWaitOnlyInCompany(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimulatedWriters()
		if waits := s.run(minWriters-1, 20, 100); slices.Max(waits) > 0 || len(s.rounds) > 0 {
			t.Errorf("few writers waited %v", waits)
		}

		waits := s.run(16, 40, 100)
		if slices.Max(waits) > writeTime*3/2 {
			t.Errorf("a write waited %v", slices.Max(waits))
		}
		if later := s.rounds[len(s.rounds)-25:][:20]; slices.Min(later) != 16 {
			t.Errorf("16 writers made the rounds %v", s.rounds)
		}

		if waits := s.run(1, 10, 100); slices.Max(waits[1:]) > 0 {
			t.Errorf("a writer that was left alone waited %v", waits)
		}
		s.run(16, 10, 100)
		time.Sleep(time.Second)
		if waits := s.run(1, 1, 100); waits[0] > 0 {
			t.Errorf("after a pause a single writer waited %v", waits)
		}
	})
}

func TestRoundsFitIntoAnEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for bytes, want := range map[int64]int{100: maxRoundWrites, maxGatheredBytes: maxRoundBytes / maxGatheredBytes} {
			s := newSimulatedWriters()
			s.run(200, 5, bytes)
			if got := slices.Max(s.rounds); got != want {
				t.Errorf("up to %d writes of %d bytes made a round, want %d", got, bytes, want)
			}
		}
	})
}

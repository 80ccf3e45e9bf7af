package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/musterdb/muster/cluster/replica/command"
)

// readChecked fails the test if a read succeeds without all that was acknowledged, or read, before it began. The state only grows,
// so that is linearizability.
func (s *sim) readChecked(ctx context.Context, n *simNode, longest *atomic.Int64) error {
	want := max(int64(len(s.acknowledged())), longest.Load())
	if err := n.g().ReadIndex(ctx); err != nil {
		return err
	}
	got := int64(len(n.journal.list()))
	if got < want {
		s.Errorf("a stale read on %s: %d entries, at least %d existed before it", n.id, got, want)
	}
	for old := longest.Load(); old < got && !longest.CompareAndSwap(old, got); {
		old = longest.Load()
	}
	return nil
}

// readers runs two on each node.
func (s *sim) readers(pause time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var wg sync.WaitGroup
	var longest atomic.Int64
	for _, n := range slices.Concat(s.nodes, s.nodes) {
		wg.Go(func() {
			for sleep(ctx, pause) {
				s.readChecked(ctx, n, &longest)
			}
		})
	}
	return func() {
		cancel()
		if wg.Wait(); longest.Load() == 0 {
			s.Error("nothing was read")
		}
	}
}

func TestFault12LeaderInMinority(t *testing.T) {
	sideBySide(t)
	simulate(t, inMemory, func(s *sim) {
		defer s.readers(50 * time.Millisecond)()
		stop := s.load(3, 100*time.Millisecond)
		defer stop()
		for range sized(5, 300) {
			time.Sleep(time.Second)
			old, began := s.leader(), time.Now()
			s.network.isolate(old.name)
			write, err := old.g().ProposeAsync(s.Context(), Proposal{Kind: kindAdd, Payload: []byte(began.String())})
			s.must(err)
			old.g().flush()
			if err := old.g().ReadIndex(s.Context()); !errors.Is(err, ErrNotLeader) {
				s.Fatalf("a read in the minority: %v", err)
			}
			if _, err := write.Wait(s.Context()); !errors.Is(err, ErrOutcomeUnknown) || old.g().Leads() || time.Since(began) > 2100*time.Millisecond {
				s.Fatalf("after %s the write ends with %v; still leading: %t", time.Since(began), err, old.g().Leads())
			}
			s.write(s.leader(old), 1)
			s.network.heal()
		}
		stop()
		s.settle()
	})
}

// TestFault16PausedLeader: raft's main loop stands still, so the old leader still takes itself for one when the others have gone
// on. Readers come while it is cut off, when answers from before are still on their way to it, and when it hears its peers again.
func TestFault16PausedLeader(t *testing.T) {
	sideBySide(t)
	simulate(t, simOptions{disk: true, configure: func(c *Config) { c.Limits.StallTimeout = time.Hour }}, func(s *sim) {
		for range sized(10, 60) {
			s.settle()
			old, resume := s.leader(), make(chan struct{})
			var readers sync.WaitGroup
			read := func() { readers.Go(func() { s.readChecked(s.Context(), old, new(atomic.Int64)) }) }
			s.must(old.g().ReadIndex(s.Context()))
			setHook(&old.files.onSync, func() error { <-resume; return nil })
			_, err := old.g().ProposeAsync(s.Context(), Proposal{Kind: kindRefuse})
			s.must(err)
			read()
			time.Sleep(simLatency) // the question has arrived, the answer not
			s.network.isolate(old.name)
			s.write(s.leader(old), 1)
			read()
			time.Sleep(simLatency)
			s.network.heal()
			readers.Wait()
			read()
			if readers.Wait(); !old.g().Leads() {
				s.Error("the old leader has noticed: the test tests nothing")
			}
			close(resume)
		}
		s.settle()
	})
}

// TestFault17OldLeaderHealsWhileWriting: elections are forced, so the old leader meets the new one before it has stepped down.
func TestFault17OldLeaderHealsWhileWriting(t *testing.T) {
	sideBySide(t)
	simulate(t, inMemory, func(s *sim) {
		defer s.readers(20 * time.Millisecond)()
		stop := s.load(4, 10*time.Millisecond)
		defer stop()
		for range sized(150, 20_000) {
			old, next := s.leader(), s.follower()
			s.network.isolate(old.name)
			next.g().transport.receiveCampaign(s.Context(), envelope{From: old.id, Term: next.g().Term()})
			time.Sleep(time.Duration(s.random.IntN(20_000)) * time.Microsecond)
			s.network.heal()
			time.Sleep(20 * time.Millisecond)
		}
		stop()
		s.settle()
	})
}

// TestFault17HeartbeatOvertakesAnEntry is the schedule that chance does not meet: the new leader's heartbeat reaches the old one
// between taking a proposal and handing it to raft. If the term rose beside the main loop, the entry would be written with the index
// and term of one of the new leader's, and applied in its place.
func TestFault17HeartbeatOvertakesAnEntry(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		for round := range sized(5, 200) {
			s.settle()
			old, next := s.leader(), s.follower()
			s.network.isolate(old.name)
			next.g().transport.receiveCampaign(s.Context(), envelope{From: old.id, Term: next.g().Term()})
			next = s.leader(old)
			s.write(next, 2)
			synctest.Wait() // the old leader's main loop waits for work
			if !old.peers.receiveHeartbeat(heartbeat{Envelope: next.g().transport.envelope(raft.ServerID(old.id), next.g().Term())}) {
				s.Fatal("the heartbeat was refused: the test tests nothing")
			}
			_, err := old.g().submit(s.Context(), Proposal{Kind: kindAdd, Payload: fmt.Append(nil, "overtaken ", round)})
			s.must(err)
			synctest.Wait()
			s.network.heal()
		}
		s.settle()
	})
}

// TestFault17TermChangesOnlyInMainLoop holds the guard itself.
func TestFault17TermChangesOnlyInMainLoop(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		old := s.leader()
		s.settle()
		term, healed := old.g().Term(), s.stall(old, 9*time.Second)
		s.strand(1)
		s.network.heal()
		if time.Sleep(time.Until(healed) - time.Millisecond); old.g().Term() != term {
			s.Error("a heartbeat has raised the term while the main loop was writing an entry")
		}
		s.settle()
	})
}

// replaceLeader has the third node lead. A new leader holds no request with entries for the node that is away.
func (s *sim) replaceLeader(away *simNode) {
	leader := s.leader(away)
	s.must(leader.g().Transfer(s.Context(), s.others(away, leader)[0].id))
	s.leader(away, leader)
}

// TestFault18ImageOntoLongerLog: a fallen leader's log reaches beyond the image that it is sent. It needs no restart.
func TestFault18ImageOntoLongerLog(t *testing.T) {
	sideBySide(t)
	for _, options := range []simOptions{inMemory, onDisk} {
		simulate(t, options, func(s *sim) {
			for range sized(2, 100) {
				old := s.strand(15 + s.random.IntN(15))
				s.write(s.leader(old), 1)
				s.cutWithout(s.leader(old), old)
				s.replaceLeader(old)
				image := s.leader(old).g().Stats().ImageIndex
				if old.g().Stats().LastLog <= image {
					s.Fatal("the log ends before the image: the test tests nothing")
				}
				s.network.heal()
				s.write(s.leader(old), 1)
				s.settle()
			}
		})
	}
}

// TestFault24RetriesTakeEffectOnce: eight batches of a producer are under way at once, each from two impatient senders, while
// leaders change and replicas are rebuilt from images.
func TestFault24RetriesTakeEffectOnce(t *testing.T) {
	sideBySide(t)
	simulate(t, inMemory, func(s *sim) {
		var unknown atomic.Int64
		deliver := func(seq int, patience time.Duration) {
			p := Proposal{Kind: kindAdd, Payload: fmt.Append(nil, seq), Producer: command.Producer{ID: pid(1), Seq: uint64(seq)}}
			for ; sleep(s.Context(), patience); patience = min(2*patience, time.Second) {
				for _, n := range s.nodes {
					ctx, cancel := context.WithTimeout(s.Context(), patience)
					_, err := n.g().Propose(ctx, p)
					if cancel(); err == nil {
						s.acknowledge(string(p.Payload))
						return
					} else if errors.Is(err, ErrOutcomeUnknown) {
						unknown.Add(1)
					}
				}
			}
		}
		for first := 0; first < sized(1600, 100_000); first += 8 {
			var senders sync.WaitGroup
			for i := range 16 {
				patience := time.Duration(500+s.random.IntN(4000)) * time.Microsecond
				senders.Go(func() { deliver(first+i/2, patience) })
			}
			if time.Sleep(2 * simLatency); first%160 == 0 {
				s.network.isolate(s.leader().name)
			} else if first%800 == 80 {
				s.settle()
				s.must(s.leader().g().CutLog(s.Context()))
				s.rebuild(s.follower())
			}
			senders.Wait()
			s.network.heal()
		}
		if s.settle(); unknown.Load() == 0 {
			s.Error("no outcome was unknown: the test tests nothing")
		}
	})
}

// TestFault27ImageUnderLoad: all replicas write an image that takes as long as the test likes, and no write takes longer for it.
func TestFault27ImageUnderLoad(t *testing.T) {
	sideBySide(t)
	simulate(t, onDisk, func(s *sim) {
		leader, finish := s.leader(), make(chan struct{})
		s.write(leader, 3)
		s.settle()
		var images sync.WaitGroup
		defer images.Wait()
		defer close(finish)
		for _, n := range s.nodes {
			n.journal.tamper(func(j *journal) { j.wait = finish })
			images.Go(func() {
				if err := n.g().SnapshotNow(s.Context()); err != nil || n.g().Stats().ImageIndex+100 > n.g().Applied() {
					s.Errorf("%s: %v, %+v", n.id, err, n.g().Stats())
				}
			})
		}
		stop := s.load(8, time.Millisecond)
		defer stop()
		for range sized(50, 5000) {
			began := time.Now()
			s.write(leader, 1)
			if s.must(s.follower().g().ReadIndex(s.Context())); time.Since(began) > 20*simLatency {
				s.Fatalf("a write and a read took %s", time.Since(began))
			}
		}
		stop()
		s.settle()
	})
}

// TestFault32SameStateByEveryWay: a replica that applied the log as it came, one that replayed it later, and one that began with an
// image have the same bytes, with clocks that differ and on any number of processors.
func TestFault32SameStateByEveryWay(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	options := simOptions{disk: true, configure: func(c *Config) {
		skew := 700 * int64(c.NodeID[1]-'0')
		c.Clock = func() int64 { return time.Now().UnixMilli() + skew }
		c.Behaviours = []Behaviour{{MaxProducers: 6, ProducerTTL: time.Minute}}
	}}
	simulate(t, options, func(s *sim) {
		for round := range sized(3, 60) {
			runtime.GOMAXPROCS([]int{1, 2, 8}[round%3])
			leader := s.leader()
			followers := s.others(leader)
			stop := s.load(4, 5*time.Millisecond)
			s.must(leader.g().CutLog(s.Context()))
			s.rebuild(followers[0])
			s.must(leader.g().Transfer(s.Context(), followers[0].id))
			time.Sleep(50 * time.Millisecond)
			stop()
			s.stop(followers[1])
			time.Sleep(time.Second)
			s.start(followers[1])
			s.settle()
			for _, n := range followers {
				if !bytes.Equal(imageBytes(s, n.g().fsm), imageBytes(s, leader.g().fsm)) {
					s.Fatalf("%s and %s have different images", n.id, leader.id)
				}
			}
		}
	})
}

func TestFault39ElectionsLeakNothing(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		// Each end of an idle connection has a goroutine. A pool keeps a few more or fewer.
		measure := func() (goroutines, connections, heap int64) {
			s.settle()
			s.must(s.leader().g().CutLog(s.Context()))
			time.Sleep(2 * time.Minute)
			var memory runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&memory)
			return int64(runtime.NumGoroutine()) - s.network.open.Load(), s.network.open.Load() / 2, int64(memory.HeapAlloc)
		}
		goroutines, connections, heap := measure()
		for s.nodes[0].g().Elections() < uint64(sized(50, 500)) || s.network.dials.Load() < int64(sized(100, 10_000)) {
			s.write(s.leader(s.strand(2)), 1)
			time.Sleep(3 * time.Second) // the connections break
			s.network.heal()
		}
		if g, c, h := measure(); g > goroutines+15 || c > connections+10 || h > heap+4<<20 {
			s.Errorf("goroutines %d → %d, connections %d → %d, heap %d → %d", goroutines, g, connections, c, heap, h)
		}
	})
}

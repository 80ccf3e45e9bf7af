package replica

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func setHook(hook *atomic.Pointer[func() error], f func() error) { hook.Store(&f) }

// cutPower stops nodes at one instant, and has lose decide what becomes of each write to their logs that was not synced.
func (s *sim) cutPower(nodes []*simNode, lose func(written []byte)) (lost int) {
	for _, n := range nodes {
		setHook(&n.files.onSync, func() error { return syscall.EIO })
	}
	time.Sleep(20 * time.Millisecond) // for a write to be under way
	for _, n := range nodes {
		n.g().transport.silence()
	}
	for _, n := range nodes {
		s.stop(n)
		n.reached = 0 // the file that holds it is not synced
		lost += s.loseUnsynced(n, lose)
	}
	return lost
}

func (s *sim) loseUnsynced(n *simNode, lose func(written []byte)) (lost int) {
	for path, extents := range n.files.unsynced {
		data, err := os.ReadFile(path)
		if err != nil {
			continue
		}
		for _, e := range extents {
			lose(data[e.offset:][:e.size])
			lost++
		}
		writeFile(s, path, data)
	}
	return lost
}

func vanish(written []byte) { clear(written) }

// powerCuts cuts the power of one, two and three nodes in turn, under load.
func (s *sim) powerCuts(rounds int, lose func([]byte)) {
	lost := 0
	for round := range rounds {
		stop := s.load(4, 2*time.Millisecond)
		time.Sleep(time.Duration(10+s.random.IntN(30)) * time.Millisecond)
		var victims []*simNode
		for _, i := range s.random.Perm(3)[:1+round%3] {
			victims = append(victims, s.nodes[i])
		}
		lost += s.cutPower(victims, lose)
		stop()
		for _, n := range victims {
			s.start(n)
		}
		s.settle()
	}
	if lost == 0 || len(s.acknowledged()) == 0 {
		s.Errorf("%d writes were hit, %d acknowledged: the test tests nothing", lost, len(s.acknowledged()))
	}
}

func TestFault04PowerCut(t *testing.T) {
	sideBySide(t)
	simulate(t, onDisk, func(s *sim) { s.powerCuts(sized(6, 300), vanish) })
}

func TestFault05TornWrite(t *testing.T) {
	sideBySide(t)
	simulate(t, onDisk, func(s *sim) {
		s.powerCuts(sized(9, 500), func(written []byte) {
			rest := written[s.random.IntN(len(written)):]
			switch s.random.IntN(3) {
			case 0:
				clear(rest)
			case 1: // a hole
				clear(rest[:min(8, len(rest))])
			default:
				for i := range rest {
					rest[i] = byte(s.random.Uint32())
				}
			}
		})
	})
}

// flipEntry flips a bit of an entry in a node's log: in its payload, or in the term, type or header before that.
func (s *sim) flipEntry(n *simNode, payload string) {
	const before = 35
	for _, f := range listSegments(filepath.Join(n.dir, "log")) {
		data := readFile(s, f.path)
		if at := bytes.Index(data, []byte(payload)); at >= 0 {
			at += s.random.IntN(before+len(payload)) - before
			patch(s, f.path, int64(at), data[at]^1<<s.random.IntN(8))
			return
		}
	}
	s.Fatalf("%q is not in the log of %s", payload, n.id)
}

// writeSealed returns an entry that lies in a sealed segment of all running nodes, and in no cache.
func (s *sim) writeSealed(leader *simNode) (payload string) {
	s.write(leader, 5)
	payload = s.acked[len(s.acked)-1-s.random.IntN(5)]
	time.Sleep(50 * time.Millisecond)
	for _, n := range s.nodes {
		n.g().log.rotateNext()
	}
	s.write(leader, 2)
	time.Sleep(time.Second)
	for _, n := range s.nodes {
		n.g().raftLog.cache.dropThrough(n.g().Applied())
	}
	return payload
}

func (s *sim) wantDamaged(n *simNode, edits ...func(*Config)) {
	s.Helper()
	if err := s.open(n, edits...); !errors.Is(err, ErrDamaged) {
		s.Fatalf("%s starts with %v, want ErrDamaged", n.id, err)
	}
}

func TestFault06FlippedBitInLog(t *testing.T) {
	sideBySide(t)
	simulate(t, onDisk, func(s *sim) {
		for range sized(3, 100) {
			leader, follower := s.leader(), s.follower()
			payload := s.writeSealed(leader)
			s.stop(follower)
			s.flipEntry(follower, payload)
			s.wantDamaged(follower)
			s.rebuild(follower)
			s.settle()

			s.stop(follower) // now the leader meets the damage, when the follower needs the entry
			s.write(leader, 2)
			s.flipEntry(leader, s.writeSealed(leader))
			s.start(follower)
			s.settle()
			s.stop(leader)
			s.start(leader)
			s.settle()
		}
	})
}

// TestFault06FlippedBitBeforeApply: raft panics at a committed entry that it cannot read.
func TestFault06FlippedBitBeforeApply(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader, follower := s.leader(), s.follower()
		s.settle()
		s.stop(s.others(leader, follower)[0])
		setHook(&follower.files.onSync, func() error { s.network.isolate(follower.name); return nil })
		_, err := leader.g().ProposeAsync(s.Context(), Proposal{Kind: kindAdd, Payload: []byte("stored, not applied")})
		s.must(err)
		time.Sleep(20 * time.Millisecond)
		follower.files.onSync.Store(nil)
		follower.g().raftLog.cache.dropThrough(follower.g().raft.LastIndex())
		s.flipEntry(follower, "stored, not applied")
		s.network.heal()
		s.within(time.Second, "the follower stops", func() bool { return errors.Is(follower.g().Err(), ErrDamaged) })
		wantN(s, follower.journal, 0)
		s.start(s.others(leader, follower)[0])
		time.Sleep(5 * time.Second)
		s.rebuild(follower)
		s.settle()
	})
}

// harmImage flips a bit in a file of a node's newest image, or cuts it short.
func (s *sim) harmImage(n *simNode, file string) {
	paths, _ := filepath.Glob(filepath.Join(n.dir, "snap", "*[0-9]", file))
	path := paths[len(paths)-1]
	data := readFile(s, path)
	if at := s.random.IntN(len(data)); s.random.IntN(4) == 0 {
		data = data[:at]
	} else {
		data[at] ^= 1 << s.random.IntN(8)
	}
	writeFile(s, path, data)
}

func TestFault07DamagedImage(t *testing.T) {
	sideBySide(t)
	simulate(t, onDisk, func(s *sim) {
		leader := s.leader()
		s.write(leader, 30)
		for round := range sized(3, 34) {
			follower, file := s.follower(), []string{stateName, manifestName}[round%2]
			s.write(leader, 2)
			s.settle()
			snapshot(s, follower.g())
			s.stop(follower)
			s.harmImage(follower, file)
			s.start(follower) // from the older image, or the log
			s.settle()

			s.must(leader.g().CutLog(s.Context()))
			s.stop(follower)
			s.harmImage(follower, file)
			s.wantDamaged(follower)
			s.harmImage(leader, file) // which the leader is about to send
			s.rebuild(follower)
			s.settle()
		}
	})
}

func TestFault08SyncFailsOnce(t *testing.T) {
	sideBySide(t)
	simulate(t, onDisk, func(s *sim) {
		for round := range sized(4, 100) {
			victim := []*simNode{s.leader(), s.follower()}[round%2]
			left := 1 + s.random.IntN(8)
			setHook(&victim.files.onSync, func() error {
				if left--; left == 0 {
					return syscall.EIO
				}
				return nil
			})
			stop := s.load(3, 20*time.Millisecond)
			s.within(5*time.Second, "the process is told to exit", victim.fatal.Load)
			stop()
			s.write(s.leader(victim), 2)
			if err := victim.g().ReadIndex(s.Context()); !errors.Is(err, ErrFatal) {
				s.Errorf("a read on the replica: %v", err)
			}
			if s.stop(victim); left != 0 {
				s.Errorf("%d syncs followed the one that failed", -left)
			}
			s.loseUnsynced(victim, vanish)
			s.start(victim)
			s.settle()
		}
	})
}

// stall makes a node's disk hang for a time.
func (s *sim) stall(n *simNode, d time.Duration) (healed time.Time) {
	healed = time.Now().Add(d)
	setHook(&n.files.onSync, func() error { time.Sleep(time.Until(healed)); return nil })
	return healed
}

func TestFault10LeaderDiskStalls(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		old := s.leader()
		stop := s.load(3, 500*time.Millisecond)
		defer stop()
		healed := s.stall(old, 30*time.Second)
		_, err := old.g().ProposeAsync(s.Context(), Proposal{Kind: kindAdd})
		s.must(err)
		s.within(12*time.Second, "the process is told to exit", old.fatal.Load)
		s.within(6*time.Second, "another leader, although the process is still there", func() bool { return s.leading(old) != nil })
		s.write(s.leader(old), 3)
		time.Sleep(time.Until(healed))
		stop()
		s.stop(old)
		s.start(old)
		s.settle()
	})
}

func TestFault11FollowerDiskStalls(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader, follower := s.leader(), s.follower()
		term := leader.g().Term()
		for _, d := range []time.Duration{8 * time.Second, 30 * time.Second} { // below and above the watchdog's limit
			healed := s.stall(follower, d)
			for time.Until(healed) > 3*time.Second {
				s.write(leader, 1)
				time.Sleep(100 * time.Millisecond)
			}
			if memberOf(leader.g(), follower.id).CaughtUp || leader.g().Transfer(s.Context(), follower.id) == nil {
				s.Error("the follower counts as caught up")
			}
			if time.Sleep(time.Until(healed)); follower.fatal.Load() != (d > 10*time.Second) {
				s.Fatalf("after %s the process is told to exit: %t", d, follower.fatal.Load())
			}
			if follower.fatal.Load() {
				s.stop(follower)
				s.start(follower)
			}
			s.within(time.Second, "the follower is level", func() bool { return follower.g().Applied() == leader.g().Applied() })
			s.settle()
		}
		if leader.g().Term() != term {
			s.Error("there was an election")
		}
	})
}

// steppedImages calls step wherever a kill leaves something else in the directory of images.
type steppedImages struct {
	imageFS
	step func()
}

func (f steppedImages) create(id string) (imageFile, error) {
	defer f.step()
	return f.imageFS.create(id)
}

func (f steppedImages) publish(id string, manifest []byte) error {
	f.step()
	defer f.step()
	return f.imageFS.publish(id, manifest)
}

func (f steppedImages) remove(id string) error {
	f.step()
	defer f.step()
	return f.imageFS.remove(id)
}

// killAtStep keeps a node's directory as a kill would leave it at one step of writing, installing or restoring an image. The
// node says nothing more from then on. restart starts it from that directory.
func (s *sim) killAtStep(n *simNode, step int) (restart func()) {
	var left atomic.Pointer[string]
	var mu sync.Mutex
	count := func() {
		mu.Lock()
		defer mu.Unlock()
		if step--; step == -1 {
			n.g().transport.silence()
			left.Store(new(copyDir(s, n.dir)))
		}
	}
	s.stop(n)
	s.start(n, func(c *Config) { c.wrapImages = func(f imageFS) imageFS { return steppedImages{f, count} } })
	n.g().fsm.mu.Lock()
	n.journal.onRestore = count
	n.g().fsm.mu.Unlock()
	return func() {
		s.within(10*time.Second, "the step is reached", func() bool { return left.Load() != nil })
		s.must(n.g().Close())
		term := n.g().Term()
		n.dir = *left.Load()
		s.network.isolate(n.name)
		s.start(n)
		time.Sleep(time.Second)
		if tmp, _ := filepath.Glob(filepath.Join(n.dir, "snap", "*"+tmpSuffix)); len(tmp) > 0 || n.g().Term() < term {
			s.Errorf("left over: %v; term %d, was %d", tmp, n.g().Term(), term)
		}
		var last raft.Log
		if m := n.g().images.newest(); m != nil && n.g().log.GetLog(n.g().Stats().LastLog, &last) == nil && last.Term < m.term {
			s.Errorf("an image of term %d is followed by entries of term %d", m.term, last.Term)
		}
		s.network.heal()
	}
}

// cutWithout cuts the log while a node is away.
func (s *sim) cutWithout(leader, away *simNode) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), time.Minute)
	defer cancel()
	var pending *CutPendingError
	if err := leader.g().CutLog(ctx); !errors.As(err, &pending) || !slices.Equal(pending.Nodes, []string{away.name}) || ctx.Err() != nil {
		s.Fatalf("a cut without %s: %v", away.name, err)
	}
}

// TestFault19KillWhileWritingImage: the image is that of a cut, which the restart must finish.
func TestFault19KillWhileWritingImage(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader, follower := s.leader(), s.follower()
		s.must(leader.g().CutLog(s.Context()))
		for step := range 5 {
			restart := s.killAtStep(follower, step)
			s.writeSecret(leader)
			s.cutWithout(leader, follower)
			restart()
			s.write(leader, 1)
			s.settle()
			s.wantErased(follower)
		}
	})
}

func TestFault19KillWhileInstallingImage(t *testing.T) {
	for _, stranded := range []int{1, 20} { // the old log ends before the image, or behind it
		simulate(t, onDisk, func(s *sim) {
			s.must(s.leader().g().CutLog(s.Context()))
			for step := range 6 {
				old := s.strand(stranded)
				restart := s.killAtStep(old, step)
				s.write(s.leader(old), 2)
				s.cutWithout(s.leader(old), old)
				s.replaceLeader(old)
				s.network.heal()
				restart()
				s.write(s.leader(), 1)
				s.settle()
			}
		})
	}
}

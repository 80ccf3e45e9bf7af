package replica

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestOpenAppliesOnlyWhatIsCommitted(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		s.write(s.leader(), 40)
		old := s.strand(5)
		s.stop(old)
		s.start(old, func(c *Config) { c.Reached = 0 })
		if n := len(old.journal.list()); n != 40 {
			s.Errorf("%d entries are applied, 40 are committed", n)
		}
		s.network.heal()
		s.write(s.leader(old), 1)
		s.settle()
		s.network.isolate(old.name)
		s.stop(old)
		if s.start(old); len(old.journal.list()) != 41 { // no entry says that the last one is committed, Reached does
			s.Errorf("%d entries are applied, 41 were before", len(old.journal.list()))
		}
	})
}

// TestCrashWhileDroppingEndOfLog: the files of the dropped entries are no longer listed and not yet deleted.
func TestCrashWhileDroppingEndOfLog(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		s.settle()
		s.leader().g().log.rotateNext()
		old := s.strand(5)
		path, data := lastSegment(s, old.dir)
		s.network.heal()
		s.settle()
		s.stop(old)
		if _, err := os.Stat(path); err == nil {
			s.Fatal("no file was dropped: the test tests nothing")
		}
		writeFile(s, path, data)
		s.start(old)
		s.settle()
	})
}

func TestVoterThatForgotIsRefused(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		for _, harm := range []func(*simNode){
			func(n *simNode) { os.RemoveAll(filepath.Join(n.dir, "log")) },
			func(n *simNode) { os.Remove(filepath.Join(n.dir, "log", "wal-meta.db")) },
			func(n *simNode) { os.RemoveAll(n.dir) },
			func(n *simNode) { // it looks like a torn write
				s.start(n)
				s.write(s.leader(), 1)
				s.settle()
				s.stop(n)
				s.flipEntry(n, s.acked[len(s.acked)-1])
			},
		} {
			n := s.follower()
			s.write(s.leader(), 2)
			s.settle()
			snapshot(s, n.g())
			s.stop(n)
			harm(n)
			s.wantDamaged(n)
			s.wantDamaged(n, func(c *Config) { c.Recover = true })
			s.rebuild(n)
		}
		s.settle()
	})
}

func TestVoteSurvivesRestart(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		n := s.follower()
		s.settle()
		s.network.isolate(n.name)
		for i, candidate := range s.others(n) {
			s.stop(n)
			s.start(n)
			a, err := n.g().transport.receiveVote(s.Context(), voteRequest{Envelope: envelope{From: candidate.id, Term: 9}, Last: 99, LastTerm: 8})
			if err != nil || a.Accepted != (i == 0) {
				s.Errorf("candidate %d: %+v, %v", i, a, err)
			}
		}
	})
}

// unwritableCandidate is a disk that fails in the middle of a vote.
type unwritableCandidate struct{ rawLog }

func (unwritableCandidate) Set([]byte, []byte) error { return syscall.EIO }

func TestHalfAVoteIsNoVote(t *testing.T) {
	l := &raftLog{logStore: &logStore{raw: unwritableCandidate{raft.NewInmemStore()}, stall: time.Minute, fatal: func(error) {}}}
	err := errors.Join(l.SetUint64(keyVoteTerm, 7), l.Set(keyVoteCandidate, []byte("n2")))
	if term, _ := l.GetUint64(keyVoteTerm); term != 0 || !errors.Is(err, ErrFatal) {
		t.Errorf("the last candidate has a vote in term %d; %v", term, err)
	}
}

func TestAloneTakesAllOfItsLog(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		s.write(s.leader(), 3)
		survivor := s.strand(2)
		for _, n := range s.nodes {
			s.stop(n)
		}
		survivor.id += "/2"
		s.start(survivor, func(c *Config) { c.Alone = true })
		list, index, _ := survivor.g().Members()
		if len(list) != 1 || list[0].ID != survivor.id || len(survivor.journal.list()) != 5 {
			s.Fatalf("%v with %d entries", list, len(survivor.journal.list()))
		}
		s.stop(survivor)
		s.start(survivor, func(c *Config) { c.Alone = true })
		if _, again, _ := survivor.g().Members(); again != index {
			s.Error("the second start wrote a configuration too")
		}
		s.network.heal()
		for _, n := range s.others(survivor) {
			s.rebuild(n)
		}
		s.settle()
	})
}

func TestJoiningStopsBeforeFirstImage(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader := s.leader()
		s.must(leader.g().CutLog(s.Context()))
		n := s.addNode()
		s.start(n)
		restart := s.killAtStep(n, 1)
		s.must(leader.g().AddLearner(s.Context(), n.id, 0))
		restart()
		s.settle()
	})
}

// TestImageThatComesLate: it is sent once more, as after a lost answer, when the follower is beyond it and has cut its log.
func TestImageThatComesLate(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader, follower := s.leader(), s.follower()
		g := leader.g()
		snapshot(s, g)
		m, image := g.images.newest(), imageBytes(s, g.fsm)
		s.write(leader, 3)
		s.must(g.CutLog(s.Context()))
		a, err := g.transport.sendImage(imageOffer{
			Envelope: g.transport.envelope(raft.ServerID(follower.id), g.Term()),
			Index:    m.index, Term: m.term, Config: m.config, ConfigIndex: m.configIndex, Size: int64(len(image)),
		}, bytes.NewReader(image))
		if err != nil || !a.Accepted || len(follower.journal.list()) != 3 {
			s.Errorf("%+v, %v; the follower has %d entries", a, err, len(follower.journal.list()))
		}
	})
}

func TestUnreadableImageIsWrittenAgain(t *testing.T) {
	g, _ := start(t, Config{Dir: t.TempDir()})
	snapshot(t, g)
	ids, _ := g.images.fs.list()
	writeFile(t, g.images.fs.path(ids[0], manifestName), nil)
	if snapshot(t, g); g.Stats().ImageIndex != g.Applied() {
		t.Errorf("%+v", g.Stats())
	}
}

// TestLargeEntriesAndImages: both take several messages, and an image is received at full speed.
func TestLargeEntriesAndImages(t *testing.T) {
	simulate(t, simOptions{configure: func(c *Config) { c.Limits.SnapshotRate = 100 << 10 }}, func(s *sim) {
		leader := s.leader()
		for _, letter := range "abcde" {
			add(s, leader.g(), strings.Repeat(string(letter), 1<<20))
		}
		s.rebuild(s.follower())
		s.must(leader.g().CutLog(s.Context()))
		s.rebuild(s.follower())
		s.settle()
	})
}

func TestLogIsKeptForFollower(t *testing.T) {
	simulate(t, inMemory, func(s *sim) {
		leader, slow := s.leader(), s.follower()
		for _, away := range []time.Duration{time.Second, followerGrace + time.Second} {
			s.settle()
			s.network.isolate(slow.name)
			time.Sleep(away)
			for range 3 {
				s.write(leader, 3)
				snapshot(s, leader.g())
			}
			s.network.heal()
			s.settle()
			if byImage := slow.g().Stats().ImageIndex > 0; byImage != (away > followerGrace) {
				s.Errorf("after %s it got an image: %t", away, byImage)
			}
		}
	})
}

func TestBusyFollowerIsNotQuiet(t *testing.T) {
	simulate(t, simOptions{configure: func(c *Config) { c.Limits.QuietReplay = 1 }}, func(s *sim) {
		follower := s.follower()
		for range 70 {
			s.write(s.leader(), 1)
			time.Sleep(time.Second)
		}
		if follower.g().Stats().ImageIndex > 0 {
			s.Error("an image was written under load")
		}
		s.within(20*time.Second, "an image of the quiet group", func() bool { return follower.g().Stats().ImageIndex > 0 })
	})
}

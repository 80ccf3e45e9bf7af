package replica

import (
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

const secret = "a secret that is only in the log"

func (s *sim) writeSecret(leader *simNode) {
	_, err := leader.g().Propose(s.Context(), Proposal{Kind: kindRefuse, Payload: []byte(secret)})
	s.must(err)
	s.settle()
	for _, n := range s.nodes {
		if grep(s, n.dir, secret) == 0 {
			s.Fatalf("the secret is not on the disk of %s: the test tests nothing", n.id)
		}
	}
}

func (s *sim) wantErased(n *simNode) {
	s.Helper()
	images, _ := n.g().images.fs.list()
	if files := grep(s, n.dir, secret); files > 0 || len(images) != 1 {
		s.Fatalf("%s has the secret in %d files, and the images %v", n.id, files, images)
	}
}

func TestCutErasesOnAllMembers(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader := s.leader()
		for range 3 {
			s.writeSecret(leader)
			snapshot(s, s.follower().g())
			stop, began := s.load(4, time.Millisecond), time.Now()
			s.must(leader.g().CutLog(s.Context()))
			if stop(); time.Since(began) > 200*time.Millisecond {
				s.Errorf("the cut took %s", time.Since(began))
			}
			for _, n := range s.nodes {
				s.wantErased(n)
			}
		}
		s.settle()
		for _, n := range s.nodes {
			if n.journal.applies != len(n.journal.list()) {
				s.Errorf("%s needed an image", n.id)
			}
		}
	})
}

// TestCutReachesWhoWasAway: the others have been restarted meanwhile, so raft knows nothing of the image that it has to send.
func TestCutReachesWhoWasAway(t *testing.T) {
	simulate(t, onDisk, func(s *sim) {
		leader, away := s.leader(), s.follower()
		s.writeSecret(leader)
		snapshot(s, away.g())
		s.stop(away)
		s.cutWithout(leader, away)
		s.write(leader, 3)
		for _, n := range s.others(away) {
			s.stop(n)
			s.start(n)
		}
		s.start(away)
		s.settle()
		s.wantErased(away)
	})
}

// TestCutIsRetriedAtTheNextMark: each cut mark ends a segment, so a follower that paused after its failure would fill its disk
// while an erasure is repeated.
func TestCutIsRetriedAtTheNextMark(t *testing.T) {
	var full atomic.Pointer[string] // the id of the replica that can write no image
	options := simOptions{disk: true, configure: func(cfg *Config) {
		cfg.wrapImages = func(fs imageFS) imageFS {
			return refusingImages{fs, func() bool { return full.Load() != nil && *full.Load() == cfg.NodeID }}
		}
	}}
	simulate(t, options, func(s *sim) {
		leader, follower := s.leader(), s.follower()
		s.writeSecret(leader)
		full.Store(&follower.id)
		s.cutWithout(leader, follower)
		full.Store(nil)
		s.within(time.Second, "a cut that is repeated succeeds", func() bool { return leader.g().CutLog(s.Context()) == nil })
		s.wantErased(follower)
	})
}

type refusingImages struct {
	imageFS
	isFull func() bool
}

func (f refusingImages) create(id string) (imageFile, error) {
	if f.isFull() {
		return nil, syscall.ENOSPC
	}
	return f.imageFS.create(id)
}

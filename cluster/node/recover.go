package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// Recovery makes a node that is alone of what is left of a cluster that has lost its quorum for good.
type Recovery struct {
	Dir    string   // of a stopped node, which becomes the new one
	Others []string // data folders of other stopped nodes; they are only read
	// Confirmed carries it out. Without it, Run only says what it would do.
	Confirmed bool
}

// survivor is the folder of a node, locked.
type survivor struct {
	dir     string
	marker  markerContent
	reached map[string]uint64
}

// holds returns how far the survivor's replica of a group had come, and whether it has one.
func (s *survivor) holds(id groupID) (uint64, bool) {
	replicaID := s.marker.Member.Replicas[id]
	_, err := os.Stat(filepath.Join(s.dir, id.String()))
	return s.reached[reachedKey(id.String(), replicaID)], replicaID != "" && err == nil
}

// Run takes the most advanced replica of each group, with all entries of its log, committed or not. It returns what was found and
// what is lost. The node gets a new id, so the old nodes cannot talk to it.
func (r Recovery) Run(ctx context.Context) (found []string, err error) {
	if found, err = r.gather(); err != nil || !r.Confirmed {
		return found, err
	}
	n, err := Open(Config{Dir: r.Dir, Recover: true, ManualFinalize: true, offline: true})
	if err != nil {
		return found, err
	}
	return append(found, n.Notes()...), n.Close(ctx)
}

func (r Recovery) gather() (found []string, err error) {
	var all []*survivor
	for _, dir := range append([]string{r.Dir}, r.Others...) {
		s, lock, err := openSurvivor(dir)
		if err != nil {
			return nil, err
		}
		defer lock.Close()
		if all = append(all, s); s.marker.Member.Cluster != all[0].marker.Member.Cluster {
			return nil, fmt.Errorf("%s and %s are of different clusters", dir, r.Dir)
		}
	}
	for _, id := range allGroups {
		best, index := mostAdvanced(all, id)
		if best == nil {
			found = append(found, fmt.Sprintf("%s: no folder has it, so all its contacts are lost", id))
		} else {
			found = append(found, fmt.Sprintf("%s: from %s, up to entry %d at least", id, best.dir, index))
		}
		if r.Confirmed {
			if err := r.take(id, best); err != nil {
				return found, fmt.Errorf("group %s: %w", id, err)
			}
		}
	}
	if !r.Confirmed {
		return found, nil
	}
	syscall.Sync() // the copies, before the marker
	return found, writeMarker(r.Dir, markerContent{Product: "muster", Format: all[0].marker.Format})
}

func openSurvivor(dir string) (*survivor, *os.File, error) {
	if !holdsGroups(dir) {
		return nil, nil, fmt.Errorf("%s is not a data folder of Muster", dir)
	}
	m, err := openDataDir(dir, false)
	if err != nil {
		return nil, nil, err
	}
	if m.Member == nil {
		return nil, nil, fmt.Errorf("%s is not the folder of a node of a cluster; `muster serve --data %[1]s` starts it as it is", dir)
	}
	lock, err := lockDataDir(dir)
	return &survivor{dir, m, readReached(dir)}, lock, err
}

func mostAdvanced(all []*survivor, id groupID) (best *survivor, highest uint64) {
	for _, s := range all {
		if index, ok := s.holds(id); ok && (best == nil || index > highest) {
			best, highest = s, index
		}
	}
	return best, highest
}

// take gives the recovered folder a survivor's replica of a group, or none.
func (r Recovery) take(id groupID, from *survivor) error {
	to := filepath.Join(r.Dir, id.String())
	switch {
	case from == nil:
		return os.RemoveAll(to)
	case from.dir == r.Dir:
		return nil
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	if err := os.CopyFS(to, os.DirFS(filepath.Join(from.dir, id.String()))); err != nil {
		return err
	}
	return errors.Join(os.Chmod(to, 0o700), os.RemoveAll(filepath.Join(to, reachedName)))
}

package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
)

// Recovery makes a node that is alone of what is left of a cluster that has lost its quorum for good.
type Recovery struct {
	Dir    string   // of a stopped node, which becomes the new one
	Others []string // data folders of other stopped nodes; they stay usable
	// Confirmed carries it out. Without it, Run only says what it would do.
	Confirmed bool
}

// survivor is the folder of a node, locked.
type survivor struct {
	dir    string
	marker markerContent
}

// lastEntry returns where the survivor's replica of a group ends. It is zero if there is none, or an empty one.
func (s *survivor) lastEntry(id groupID) (replica.EntryID, error) {
	dir := filepath.Join(s.dir, id.String())
	if _, err := os.Stat(dir); err != nil || s.marker.Member.Replicas[id] == "" {
		return replica.EntryID{}, nil
	}
	return replica.LastEntry(dir, id.String())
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
	for _, id := range rpc.AllGroups {
		best, said := mostAdvanced(all, id)
		found = append(found, said...)
		if r.Confirmed {
			if err := r.take(id, best); err != nil {
				return found, fmt.Errorf("group %s: %w", id, err)
			}
		}
	}
	if !r.Confirmed {
		return found, nil
	}
	if err := os.RemoveAll(memberFlag(r.Dir)); err != nil {
		return found, err
	}
	syscall.Sync() // the copies, before the marker
	return found, writeMarker(r.Dir, markerContent{Product: "muster", Format: all[0].marker.Format, RecoveredFrom: all[0].marker.Member.Cluster})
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
	return &survivor{dir, m}, lock, err
}

// mostAdvanced returns the survivor whose log of a group is the newest, as raft compares logs, and says what it found. If all replicas
// are damaged it takes one of them, of which the start keeps what can be read.
func mostAdvanced(all []*survivor, id groupID) (best *survivor, said []string) {
	var newest replica.EntryID
	var damaged *survivor
	for _, s := range all {
		if last, err := s.lastEntry(id); err != nil {
			damaged, said = cmp.Or(damaged, s), append(said, fmt.Sprintf("%s: the replica in %s cannot be read whole: %v", id, s.dir, err))
		} else if cmp.Or(cmp.Compare(last.Term, newest.Term), cmp.Compare(last.Index, newest.Index)) > 0 {
			best, newest = s, last
		}
	}
	switch {
	case best != nil:
		return best, append(said, fmt.Sprintf("%s: from %s, up to entry %d", id, best.dir, newest.Index))
	case damaged != nil:
		return damaged, append(said, fmt.Sprintf("%s: from %s, as far as it can be read", id, damaged.dir))
	}
	return nil, []string{fmt.Sprintf("%s: no folder has it, so all its contacts are lost", id)}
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

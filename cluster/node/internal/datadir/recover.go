package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/replica"
)

// Disaster recovery: a cluster has lost its quorum for good, and the folders of some stopped members are merged into one.

// survivor is the data folder of a stopped member.
type survivor struct {
	dir    string
	marker Marker
}

// lastEntry returns where the survivor's replica of a group ends. It is zero if there is none, or an empty one.
func (s *survivor) lastEntry(id int) (replica.EntryID, error) {
	dir := filepath.Join(s.dir, placement.GroupName(id))
	if _, err := os.Stat(dir); err != nil || s.marker.Member.Replicas[id] == "" {
		return replica.EntryID{}, nil
	}
	return replica.LastEntry(dir, placement.GroupName(id))
}

// Recover turns the folder of a stopped member into that of a node that is alone. Of each group it takes the most advanced replica
// in that folder or in those of other members. It returns what it has found. Unless it is confirmed, it changes nothing.
func Recover(into string, others []string, confirmed bool) (found []string, err error) {
	// All folders stay locked until the end, so that no node runs on them meanwhile.
	var all []*survivor
	for _, dir := range append([]string{into}, others...) {
		s, lock, err := openSurvivor(dir)
		if err != nil {
			return nil, err
		}
		defer lock.Close()
		all = append(all, s)
		if s.marker.Member.Cluster != all[0].marker.Member.Cluster {
			return nil, fmt.Errorf("%s and %s are of different clusters", dir, into)
		}
	}
	// The most advanced log has the best chance to hold every acknowledged write.
	for id := range placement.Groups {
		best, said := mostAdvanced(all, id)
		found = append(found, said...)
		if confirmed {
			if err := copyReplica(into, id, best); err != nil {
				return found, fmt.Errorf("group %s: %w", placement.GroupName(id), err)
			}
		}
	}
	if !confirmed {
		return found, nil
	}
	// The new marker names no node, so the next start makes a new id, with which the old members cannot talk.
	if err := os.RemoveAll(MemberFlag(into)); err != nil {
		return found, err
	}
	syscall.Sync() // the copies must be on disk before the marker declares the folder recovered
	return found, WriteMarker(into, Marker{Product: "muster", Format: all[0].marker.Format, RecoveredFrom: all[0].marker.Member.Cluster})
}

func openSurvivor(dir string) (*survivor, *os.File, error) {
	if !HoldsGroups(dir) {
		return nil, nil, fmt.Errorf("%s is not a data folder of Muster", dir)
	}
	m, err := ReadMarker(dir, false)
	if err != nil {
		return nil, nil, err
	}
	if m.Member == nil {
		return nil, nil, fmt.Errorf("%s is not the folder of a node of a cluster; `muster serve --data %[1]s` starts it as it is", dir)
	}
	lock, err := Lock(dir)
	return &survivor{dir, m}, lock, err
}

// mostAdvanced returns the survivor whose log of a group is the newest, as raft compares logs, and says what it found. If all replicas
// are damaged it takes one of them, of which the start keeps what can be read.
func mostAdvanced(all []*survivor, id int) (best *survivor, said []string) {
	var newest replica.EntryID
	var damaged *survivor
	for _, s := range all {
		if last, err := s.lastEntry(id); err != nil {
			damaged = cmp.Or(damaged, s)
			said = append(said, fmt.Sprintf("%s: the replica in %s cannot be read whole: %v", placement.GroupName(id), s.dir, err))
		} else if cmp.Or(cmp.Compare(last.Term, newest.Term), cmp.Compare(last.Index, newest.Index)) > 0 {
			best, newest = s, last
		}
	}
	switch {
	case best != nil:
		return best, append(said, fmt.Sprintf("%s: from %s, up to entry %d", placement.GroupName(id), best.dir, newest.Index))
	case damaged != nil:
		return damaged, append(said, fmt.Sprintf("%s: from %s, as far as it can be read", placement.GroupName(id), damaged.dir))
	}
	return nil, []string{fmt.Sprintf("%s: no folder has it, so all its contacts are lost", placement.GroupName(id))}
}

// copyReplica gives the recovered folder a survivor's replica of a group, or none.
func copyReplica(into string, id int, from *survivor) error {
	to := filepath.Join(into, placement.GroupName(id))
	switch {
	case from == nil:
		return os.RemoveAll(to)
	case from.dir == into:
		return nil
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	if err := os.CopyFS(to, os.DirFS(filepath.Join(from.dir, placement.GroupName(id)))); err != nil {
		return err
	}
	// The other node's record of log indexes is about its own replicas, not about those in this folder.
	return errors.Join(os.Chmod(to, 0o700), os.RemoveAll(filepath.Join(to, reachedName)))
}

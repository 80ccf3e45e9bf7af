package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/internal/findfiles"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
)

// Every group's directory has a file that says how far all groups were, by the indexes of their logs. It is written a few
// times a second while there are writes, and at the stop. A start compares: a group that does not come so far has lost the
// end of its log, or its directory is older than the others. Since the file only names what was on disk already, it may be
// late, or missing in some directories, and is never wrong.

// reachedName is the file's name in a group's directory.
const reachedName = "reached"

// reachedSize is the length of the file: a line, and blanks up to one block, so that it can be written in place.
const reachedSize = 1024

// reachedEvery is how late the file may be.
const reachedEvery = 50 * time.Millisecond

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// reachedKey names a replica in the file. One that was made anew has a number, and owes nothing of what the one before it had.
func reachedKey(group, replicaID string) string {
	return group + strings.TrimPrefix(replicaID, replica.NodeOf(replicaID))
}

// readReached returns how far the groups of a data folder were, by name: the newest that any of the files says.
func readReached(dir string) map[string]uint64 {
	all := map[string]uint64{}
	for _, name := range findfiles.In(dir, "*/"+reachedName) {
		text, err := os.ReadFile(name)
		if err != nil {
			continue // the others say it too
		}
		for group, index := range decodeReached(string(text)) {
			all[group] = max(all[group], index)
		}
	}
	return all
}

// missingGroup finds the directory of a group gone in a folder whose groups do not say yet how far they were.
func missingGroup(dir string) error {
	if len(findfiles.In(dir, "*/snap/*/manifest")) == 0 {
		return nil // a first start may have been cut off
	}
	for _, id := range rpc.AllGroups {
		path := filepath.Join(dir, id.String())
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s is missing; restore the whole data folder from one backup, %s", path, replica.OrRecover)
		}
	}
	return nil
}

func encodeReached(all map[string]uint64) []byte {
	text, err := json.Marshal(all)
	if err != nil {
		panic(err) // a map of numbers
	}
	line := fmt.Sprintf("%08x %s\n", crc32.Checksum(text, castagnoli), text)
	return []byte(line + strings.Repeat(" ", max(0, reachedSize-len(line))))
}

// decodeReached returns nothing for a file that was not written whole.
func decodeReached(text string) (all map[string]uint64) {
	sum, rest, _ := strings.Cut(strings.TrimRight(text, " \n"), " ")
	if sum != fmt.Sprintf("%08x", crc32.Checksum([]byte(rest), castagnoli)) || json.Unmarshal([]byte(rest), &all) != nil {
		return nil
	}
	return all
}

// reached keeps the files up to date.
type reached struct {
	groups []*replica.Group
	owed   map[string]uint64 // of damaged replicas, which the next start must refuse again
	files  []*os.File
	last   []byte
	stop   chan struct{}
	done   chan struct{}
}

// watchReached begins to write down how far the groups are. A disk that does not take that is no reason not to start.
func (n *Node) watchReached() {
	if n.cfg.Dir == "" {
		return
	}
	owed := map[string]uint64{}
	for id := range metaGroup {
		if _, damaged := n.damaged.Load(id); damaged {
			key := reachedKey(id.String(), n.replicaID(id))
			owed[key] = n.had[key]
		}
	}
	r, err := startReached(n.cfg.Dir, n.replicas(), owed)
	if err != nil {
		n.cfg.Logger.Warn("it cannot be written down how far the groups are: a log that loses its end later may not be noticed", "err", err)
		return
	}
	n.reached = r
}

// stopReached ends what watchReached began.
func (n *Node) stopReached() error {
	r := n.reached
	if n.reached = nil; r == nil {
		return nil
	}
	return r.close()
}

// startReached writes the files, durably if need be, and goes on with it.
func startReached(dir string, groups []*replica.Group, owed map[string]uint64) (*reached, error) {
	r := &reached{groups: groups, owed: owed, stop: make(chan struct{}), done: make(chan struct{})}
	for _, g := range groups {
		f, err := os.OpenFile(filepath.Join(dir, g.Name(), reachedName), os.O_CREATE|os.O_RDWR, 0o600)
		if err != nil {
			return nil, errors.Join(err, r.closeFiles())
		}
		r.files = append(r.files, f)
	}
	if err := r.write(true); err != nil {
		return nil, errors.Join(err, r.closeFiles())
	}
	go r.run()
	return r, nil
}

func (r *reached) run() {
	defer close(r.done)
	tick := time.NewTicker(reachedEvery)
	defer tick.Stop()
	for {
		select {
		case <-r.stop:
			return
		case <-tick.C:
			_ = r.write(false) // the log says it if the disk fails
		}
	}
}

func (r *reached) write(sync bool) error {
	all := maps.Clone(r.owed)
	for _, g := range r.groups {
		all[reachedKey(g.Name(), g.ID())] = g.Reached()
	}
	text := encodeReached(all)
	if !sync && string(text) == string(r.last) {
		return nil
	}
	r.last = text
	var errs []error
	for _, f := range r.files {
		_, err := f.WriteAt(text, 0)
		if sync && err == nil {
			err = f.Sync()
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// close writes the files once more.
func (r *reached) close() error {
	close(r.stop)
	<-r.done
	return errors.Join(r.write(true), r.closeFiles())
}

func (r *reached) closeFiles() error {
	var errs []error
	for _, f := range r.files {
		errs = append(errs, f.Close())
	}
	return errors.Join(errs...)
}

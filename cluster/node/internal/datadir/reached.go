package datadir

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

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/internal/findfiles"
	"github.com/musterdb/muster/cluster/replica"
)

// A Raft log cannot tell by itself that it has lost its end, or that it comes from an older copy. So every group's directory has a file
// with the last durable log index of all groups. It is written a few times a second while there are writes, and at the stop. The next
// start refuses a group that does not reach the highest index which any of these files names for it.
//
// The file only names entries that were on disk already. It may therefore be late, torn or missing, and still never causes a false alarm.

// reachedName is the file's name in a group's directory.
const reachedName = "reached"

// reachedSize is the length of the file: a line, and blanks up to one block, so that it can be written in place.
const reachedSize = 1024

// reachedEvery is how late the file may be.
const reachedEvery = 50 * time.Millisecond

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ReachedKey names a replica in the file. A replica that was rebuilt has a numbered id, so its predecessor's index does not count for it.
func ReachedKey(group, replicaID string) string {
	return group + strings.TrimPrefix(replicaID, replica.NodeOf(replicaID))
}

// ReadReached returns the highest index that any of the files in a data folder has for each ReachedKey.
func ReadReached(dir string) map[string]uint64 {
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

// MissingGroup returns an error if the directory of a group is missing. It is for folders that have no recorded indexes yet.
func MissingGroup(dir string) error {
	if len(findfiles.In(dir, "*/snap/*/manifest")) == 0 {
		return nil // a first start may have been interrupted
	}
	for id := range placement.Groups {
		path := filepath.Join(dir, placement.GroupName(id))
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s is missing; restore the whole data folder from one backup, %s", path, replica.OrRecover)
		}
	}
	return nil
}

// WriteReached durably writes the file of one group, in a folder that no node has open.
func WriteReached(dir, group string, all map[string]uint64) error {
	return durable.ReplaceFile(filepath.Join(dir, group, reachedName), encodeReached(all))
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

// ReachedWriter keeps the files up to date.
type ReachedWriter struct {
	groups []*replica.Group
	owed   map[string]uint64 // the old indexes of damaged replicas, which the next start must refuse again
	files  []*os.File
	last   []byte
	stop   chan struct{}
	done   chan struct{}
}

// StartReached writes the files, durably if need be, and goes on with it.
func StartReached(dir string, groups []*replica.Group, owed map[string]uint64) (*ReachedWriter, error) {
	r := &ReachedWriter{groups: groups, owed: owed, stop: make(chan struct{}), done: make(chan struct{})}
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

func (r *ReachedWriter) run() {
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

func (r *ReachedWriter) write(sync bool) error {
	all := maps.Clone(r.owed)
	for _, g := range r.groups {
		all[ReachedKey(g.Name(), g.ID())] = g.Reached()
	}
	text := encodeReached(all)
	if !sync && string(text) == string(r.last) {
		return nil
	}
	// The files are overwritten in place, and mostly not synced. A torn one fails its checksum, and the others stand in for it.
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

// Close writes the files once more.
func (r *ReachedWriter) Close() error {
	close(r.stop)
	<-r.done
	return errors.Join(r.write(true), r.closeFiles())
}

func (r *ReachedWriter) closeFiles() error {
	var errs []error
	for _, f := range r.files {
		errs = append(errs, f.Close())
	}
	return errors.Join(errs...)
}

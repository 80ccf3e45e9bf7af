package membership

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/internal/durable"
)

// recordName is a file beside the marker. Unlike the marker it changes often, and a node starts without it.
const recordName = "member.json"

// record is what a member remembers of its own past and of the others', and the alarms that wait for an operator.
type record struct {
	Node      string           `json:"node"`
	Lineage   lineage          `json:"lineage"`
	Witnessed map[string]int64 `json:"witnessed,omitempty"`
	// Behind is set from when the folder is found to be an older copy until all its replicas have caught up.
	Behind   bool              `json:"behind,omitempty"`
	Alarms   map[string]string `json:"alarms,omitempty"`   // persistent alarms, by key
	Differed []groupID         `json:"differed,omitempty"` // sorted

	stamped bool // by this run
}

// maxPersistentAlarms bounds what a report carries.
const maxPersistentAlarms = 16

// raise adds a persistent alarm, unless there is one with that key.
func (r *record) raise(key, alarm string) {
	if _, raised := r.Alarms[key]; !raised && len(r.Alarms) < maxPersistentAlarms {
		r.Alarms[key] = alarm
	}
}

// recordFile is the record of an open node. That of an ephemeral node is in memory only.
type recordFile struct {
	path    string
	mu      sync.Mutex // held while the file is written
	stored  *record    // what the file says
	content atomic.Pointer[record]
}

// open reads the record of a node. The error says that the file was unreadable; the record can be used all the same.
func (f *recordFile) open(dir, node string) (err error) {
	var found record
	if dir != "" {
		f.path = filepath.Join(dir, recordName)
		var text []byte
		text, err = os.ReadFile(f.path)
		if err == nil {
			err = json.Unmarshal(text, &found)
		} else if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	}
	// The earlier stamps are unknown, so all up to now count as the folder's. Otherwise every witness would prove a rollback.
	if err != nil {
		found = record{Node: node, Lineage: lineage{Since: time.Now().UnixMilli()}}
	} else if found.Node != node { // a folder that was recovered has a new id
		found = record{Node: node}
	}
	f.content.Store(&found)
	f.stored = f.edited(func(*record) {})
	return err
}

// read returns the record, which must not be changed.
func (f *recordFile) read() *record { return f.content.Load() }

// update changes the record at once. If it cannot be written, the next update tries again.
func (f *recordFile) update(edit func(*record)) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := f.edited(edit)
	f.content.Store(next)
	return f.store(next)
}

// updateIfDurable changes the record only if it can be written.
func (f *recordFile) updateIfDurable(edit func(*record)) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := f.edited(edit)
	if err := f.store(next); err != nil {
		return err
	}
	f.content.Store(next)
	return nil
}

func (f *recordFile) edited(edit func(*record)) *record {
	next := *f.read()
	next.Alarms = map[string]string{}
	next.Differed = slices.Clone(next.Differed)
	maps.Copy(next.Alarms, f.read().Alarms)
	edit(&next)
	return &next
}

func (f *recordFile) store(r *record) error {
	if f.path == "" || reflect.DeepEqual(r, f.stored) {
		return nil
	}
	text, err := json.Marshal(r)
	if err == nil {
		err = durable.ReplaceFile(f.path, append(text, '\n'))
	}
	if err == nil {
		f.stored = r
	}
	return err
}

func (n *Member) logUnrecorded(err error) {
	if err != nil {
		n.cfg.Logger.Warn("the node's record could not be written; it is tried again", "err", err)
	}
}

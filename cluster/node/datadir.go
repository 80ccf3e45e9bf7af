package node

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/internal/findfiles"
	"github.com/musterdb/muster/cluster/replica"
)

// dataFormat returns the version of the data folder that this build writes and the newest it reads: of its layout, and
// of all that lies in its logs and images. It rises with any of them, because a program that cannot read a
// command of a log must not begin with the folder at all: it would pass over the command and write an image
// of what is left.
//
// 1 is before there were segments, 2 before there were objects, look-ups and lists, 3 before a catalog could take over
// bases from the groups and before an event's id counted for as long as the event is kept, 4 before there were live segments,
// 5 before there were several nodes, users and tokens, 6 before the catalog remembered how columns are written,
// 7 before there were sources, 8 before rows could only create contacts and before images had compact texts,
// 9 before messages had an order and erasures left tombstones, 10 before transitions had clock epochs.
func dataFormat() int { return formatOf(replica.NewestVersion()) }

// marker is the file that makes a folder a data folder of Muster.
const marker = "muster.json"

// markerContent is what the marker says.
type markerContent struct {
	Product string `json:"product"`
	Format  int    `json:"format"`
	// Node is the node's id, a UUID. Folders from before nodes had ids, and backups, get one at their first start.
	Node string `json:"node,omitempty"`
	// Member is nil in the folder of a node that is alone.
	Member *membership `json:"member,omitempty"`
	// CalledBy is a cluster that has looked for one of its members at the address of this node, which is in none.
	CalledBy string `json:"called_by,omitempty"`
	// RecoveredFrom is a cluster that an operator has declared lost. The calls of its remaining nodes stop nothing.
	RecoveredFrom string `json:"recovered_from,omitempty"`
	// Founding is the number of voters of the cluster that this node was told to begin, until it has.
	Founding int `json:"founding,omitempty"`
}

// membership is what a node must know of its cluster before it can read the catalog.
type membership struct {
	Cluster   string                   `json:"cluster"`
	Name      string                   `json:"name,omitempty"` // the node's; the release before did not write it
	Replicas  [placement.Groups]string `json:"replicas"`       // the ids of those in this folder, by group
	Addresses map[string]string        `json:"addresses"`      // by node; replaced, never changed
}

// memberFlag is an empty file in the folder of a member. If the marker is lost, it keeps the node from starting alone beside its cluster.
func memberFlag(dir string) string { return filepath.Join(dir, metaGroup.String(), "member") }

// markerFile is the marker of an open node. That of an ephemeral node is in memory only.
type markerFile struct {
	dir     string
	mu      sync.Mutex // held while the file is written
	content atomic.Pointer[markerContent]
}

// open reads or makes the marker. An older one is raised to the format that this program writes under version 1 of the cluster.
func (f *markerFile) open(dir string, recover bool) (err error) {
	var found markerContent
	if f.dir = dir; dir != "" {
		found, err = openDataDir(dir, recover)
		if _, absent := os.Stat(memberFlag(dir)); absent == nil && found.Product == "" {
			return fmt.Errorf("%s is missing or damaged, and the node was a member of a cluster; remove it there and join with an empty folder, or, if no other node will ever run again, delete %s and start once with --recover",
				filepath.Join(dir, marker), memberFlag(dir))
		}
		if err != nil {
			return err
		}
	}
	f.content.Store(&found)
	return f.update(func(m *markerContent) {
		m.Product, m.Format, m.Node = "muster", max(cmp.Or(m.Format, dataFormat()), formatOfFirst), cmp.Or(m.Node, newUUID())
	})
}

// read returns the content, which must not be changed.
func (f *markerFile) read() *markerContent { return f.content.Load() }

// update changes the content and returns when that is durable.
func (f *markerFile) update(edit func(*markerContent)) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := *f.read()
	if next.Member != nil {
		next.Member = new(*next.Member)
	}
	if edit(&next); f.dir != "" && !reflect.DeepEqual(&next, f.read()) {
		if err := writeMarker(f.dir, next); err != nil {
			return err
		}
	}
	f.content.Store(&next)
	return nil
}

// newUUID returns a random UUID.
func newUUID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// openDataDir makes or checks the data folder: it must be empty, or one of ours of a version that this
// build can read. That no other process uses it is for the groups' locks to say. recover accepts a folder whose marker is
// gone. It returns the marker, which is zero if one is to be made.
func openDataDir(dir string, recover bool) (m markerContent, err error) {
	if err := replica.MakeDir(dir); err != nil {
		return m, fmt.Errorf("the data folder %s cannot be made: %w", dir, err)
	}
	path := filepath.Join(dir, marker)
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return initDataDir(dir, path, recover)
	}
	if err != nil {
		return m, fmt.Errorf("the data folder %s cannot be read: %w", dir, err)
	}
	if err := json.Unmarshal(text, &m); err != nil || m.Product != "muster" {
		if !holdsGroups(dir) {
			return m, fmt.Errorf("%s is not a marker of Muster; choose another data folder", path)
		}
		if recover {
			return markerContent{}, nil
		}
		return m, fmt.Errorf("%s is damaged and is not a marker of Muster, though %s holds data of it; %s", path, dir, renewMarker)
	}
	if m.Format > dataFormat() {
		return m, fmt.Errorf("the data folder %s has format %d, which a newer Muster wrote; this one reads up to format %d: start the newer version, or choose another folder",
			dir, m.Format, dataFormat())
	}
	return m, nil
}

// initDataDir checks that a folder without a marker may become a data folder.
func initDataDir(dir, path string, recover bool) (m markerContent, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return m, fmt.Errorf("the data folder %s cannot be read: %w", dir, err)
	}
	var others []string
	for _, e := range entries {
		switch e.Name() {
		case lockName, lostAndFound, marker + ".tmp":
		default:
			others = append(others, e.Name())
		}
	}
	if !holdsGroups(dir) {
		if len(others) > 0 {
			return m, fmt.Errorf("the folder %s is not empty and not a data folder of Muster (it has %s); choose an empty or a new one, such as %s",
				dir, someOf(others), filepath.Join(dir, "muster"))
		}
		return markerContent{}, nil
	}
	if recover {
		return markerContent{}, nil
	}
	return m, fmt.Errorf("%s is missing, though %s holds data of Muster; %s", path, dir, renewMarker)
}

const renewMarker = "restore it from a backup of the folder, or start once with --recover, which writes it anew"

// holdsGroups says whether a folder has a directory of a group.
func holdsGroups(dir string) bool {
	return len(findfiles.In(dir, "*/snap")) > 0
}

// lostAndFound is a folder that every new ext4 file system has, for what a check of the disk finds.
const lostAndFound = "lost+found"

// writeMarker marks a folder and returns when that is durable.
func writeMarker(dir string, m markerContent) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if err := durable.ReplaceFile(filepath.Join(dir, marker), append(text, '\n')); err != nil {
		return fmt.Errorf("the data folder %s cannot be written: %w", dir, err)
	}
	return nil
}

package datadir

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"sync"
	"sync/atomic"

	"github.com/google/uuid"

	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/internal/findfiles"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// The marker is a small JSON file at the top of a data folder. It has the folder's format, the node's id, and for a member of a cluster
// all that it must know before it can read the catalog.

// MarkerName is the file that makes a folder a data folder of Muster.
const MarkerName = "muster.json"

// Marker is what the marker says.
type Marker struct {
	Product string `json:"product"`
	Format  int    `json:"format"`
	// Node is the node's id, a UUID. Folders from before nodes had ids, and backups, get one at their first start.
	Node string `json:"node,omitempty"`
	// Member is nil in the folder of a node that is alone.
	Member *Membership `json:"member,omitempty"`
	// CalledBy is a cluster that has looked for one of its members at the address of this node, which is in none.
	CalledBy string `json:"called_by,omitempty"`
	// RecoveredFrom is a cluster that an operator has declared lost. The calls of its remaining nodes stop nothing.
	RecoveredFrom string `json:"recovered_from,omitempty"`
	// Founding is the number of voters of the cluster that this node was told to begin, until it has.
	Founding int `json:"founding,omitempty"`
	// Losses is set by a start with --recover that has given data up, until an operator makes a backup. It is replaced, never changed.
	Losses *Losses `json:"losses,omitempty"`
}

// Losses is what starts with --recover could not bring back.
type Losses struct {
	Since int64           `json:"since"` // the first of those starts, ms
	Notes []string        `json:"notes"`
	Bases []schema.BaseID `json:"bases,omitempty"` // those that have lost a shard
	// Backup is the id of the last whole backup from before, in Store. Both are empty until one is found.
	Store  string `json:"store,omitempty"`
	Backup string `json:"backup,omitempty"`
}

// Membership is what a node must know of its cluster before it can read the catalog.
type Membership struct {
	Cluster   string                   `json:"cluster"`
	Name      string                   `json:"name,omitempty"` // the node's; an old folder may lack it
	Replicas  [placement.Groups]string `json:"replicas"`       // the ids of those in this folder, by group
	Addresses map[string]string        `json:"addresses"`      // by node; replaced, never changed
}

// MemberFlag is an empty file in the folder of a member. If the marker is lost, it keeps the node from starting alone beside its cluster.
func MemberFlag(dir string) string {
	return filepath.Join(dir, placement.GroupName(placement.Meta), "member")
}

// MarkerFile is the marker of an open node. That of an ephemeral node is in memory only.
type MarkerFile struct {
	dir     string
	mu      sync.Mutex // held while the file is written
	content atomic.Pointer[Marker]
}

// Open reads or makes the marker. An older one is raised to the format that this program writes under version 1 of the cluster.
func (f *MarkerFile) Open(dir string, recover bool) (err error) {
	var found Marker
	f.dir = dir
	if dir != "" {
		found, err = ReadMarker(dir, recover)
		// Without its marker a member would start alone under a new id, as a second database beside its cluster.
		if _, absent := os.Stat(MemberFlag(dir)); absent == nil && found.Product == "" {
			return fmt.Errorf("%s is missing or damaged, and the node was a member of a cluster; remove it there and join with an empty folder, or, if no other node will ever run again, delete %s and start once with --recover",
				filepath.Join(dir, MarkerName), MemberFlag(dir))
		}
		if err != nil {
			return err
		}
	}
	f.content.Store(&found)
	// A new folder gets the newest format. An existing one keeps its own, so that the previous release can still open it.
	return f.Update(func(m *Marker) {
		m.Product = "muster"
		m.Format = max(cmp.Or(m.Format, NewestFormat()), FirstFormat)
		m.Node = cmp.Or(m.Node, uuid.NewString())
	})
}

// Read returns the content, which must not be changed.
func (f *MarkerFile) Read() *Marker { return f.content.Load() }

// Membership returns nil if the node is in no cluster.
func (f *MarkerFile) Membership() *Membership { return f.Read().Member }

// InCluster says whether the node is a member of a cluster.
func (f *MarkerFile) InCluster() bool { return f.Membership() != nil }

// ClusterID returns the id of the node's cluster, empty if it is in none.
func (f *MarkerFile) ClusterID() string {
	if m := f.Membership(); m != nil {
		return m.Cluster
	}
	return ""
}

// ReplicaID returns the id of the node's replica of a group, empty if it has none.
func (f *MarkerFile) ReplicaID(group int) string {
	m := f.Read()
	if m.Member != nil {
		return m.Member.Replicas[group]
	}
	return m.Node
}

// Version returns the newest version of the cluster whose commands the folder may hold.
func (f *MarkerFile) Version() uint64 { return uint64(f.Read().Format - FirstFormat + 1) }

// Update changes the content and returns when that is durable.
func (f *MarkerFile) Update(edit func(*Marker)) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	// Readers take no lock, so the edit works on a copy.
	next := *f.Read()
	if next.Member != nil {
		next.Member = new(*next.Member)
	}
	edit(&next)
	if f.dir != "" && !reflect.DeepEqual(&next, f.Read()) {
		if err := WriteMarker(f.dir, next); err != nil {
			return err
		}
	}
	// The copy is published only now that it is on disk.
	f.content.Store(&next)
	return nil
}

// ReadMarker makes or checks the data folder: it must be empty, or one of ours of a version that this
// build can read. That no other process uses it is for the groups' locks to say. recover accepts a folder whose marker is
// gone. It returns the marker, which is zero if one is to be made.
func ReadMarker(dir string, recover bool) (m Marker, err error) {
	if err := replica.MakeDir(dir); err != nil {
		return m, fmt.Errorf("the data folder %s cannot be made: %w", dir, err)
	}
	path := filepath.Join(dir, MarkerName)
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return checkUnmarked(dir, path, recover)
	}
	if err != nil {
		return m, fmt.Errorf("the data folder %s cannot be read: %w", dir, err)
	}
	if err := json.Unmarshal(text, &m); err != nil || m.Product != "muster" {
		// Without groups, the file belongs to some other program. With them, it is a damaged marker.
		if !HoldsGroups(dir) {
			return m, fmt.Errorf("%s is not a marker of Muster; choose another data folder", path)
		}
		if recover {
			return Marker{}, nil
		}
		return m, fmt.Errorf("%s is damaged and is not a marker of Muster, though %s holds data of it; %s", path, dir, renewMarker)
	}
	if m.Format > NewestFormat() {
		return m, fmt.Errorf("the data folder %s has format %d, which a newer Muster wrote; this one reads up to format %d: start the newer version, or choose another folder",
			dir, m.Format, NewestFormat())
	}
	return m, nil
}

// checkUnmarked checks that a folder without a marker may become a data folder.
func checkUnmarked(dir, path string, recover bool) (m Marker, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return m, fmt.Errorf("the data folder %s cannot be read: %w", dir, err)
	}
	var others []string
	for _, e := range entries {
		// The folder counts as empty with this start's lock, the file system's own folder, and a marker that was never finished.
		switch e.Name() {
		case lockName, LostAndFound, MarkerName + ".tmp":
		default:
			others = append(others, e.Name())
		}
	}
	if !HoldsGroups(dir) {
		if len(others) > 0 {
			return m, fmt.Errorf("the folder %s is not empty and not a data folder of Muster (it has %s); choose an empty or a new one, such as %s",
				dir, listing.Names(others), filepath.Join(dir, "muster"))
		}
		return Marker{}, nil
	}
	if recover {
		return Marker{}, nil
	}
	return m, fmt.Errorf("%s is missing, though %s holds data of Muster; %s", path, dir, renewMarker)
}

const renewMarker = "restore it from a backup of the folder, or start once with --recover, which writes it anew"

// GroupDir returns the directory of a group in a data folder. It is empty for an ephemeral node, which has no folder.
func GroupDir(dir string, group int) string {
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, placement.GroupName(group))
}

// HoldsGroups says whether a folder has a directory of a group.
func HoldsGroups(dir string) bool {
	return len(findfiles.In(dir, "*/snap")) > 0
}

// LostAndFound is a folder that every new ext4 file system has, for what a check of the disk finds.
const LostAndFound = "lost+found"

// WriteMarker marks a folder and returns when that is durable.
func WriteMarker(dir string, m Marker) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if err := durable.ReplaceFile(filepath.Join(dir, MarkerName), append(text, '\n')); err != nil {
		return fmt.Errorf("the data folder %s cannot be written: %w", dir, err)
	}
	return nil
}

// ReplicasOn returns the ids of the replicas that a node should have, by group.
func ReplicasOn(t *placement.Table, node string) (ids [placement.Groups]string) {
	for group := range ids {
		if r := t.Groups[group].On(node); r != nil {
			ids[group] = r.ID
		}
	}
	return ids
}

// AddressesOf returns the addresses of the nodes of a placement, by their ids.
func AddressesOf(t *placement.Table) map[string]string {
	all := map[string]string{}
	for _, m := range t.Nodes {
		all[m.ID] = m.Address
	}
	return all
}

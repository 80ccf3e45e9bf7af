package node

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/musterdb/muster/cluster/replica"
)

// dataFormat is the version of the data folder that this build writes and the newest it reads: of its layout, and
// of all that lies in its logs and images. It rises with any of them, because a program that cannot read a
// command of a log must not begin with the folder at all: it would pass over the command and write an image
// of what is left.
//
// 1 is before there were segments, 2 before there were objects, look-ups and lists, 3 before a catalog could take over
// bases from the groups and before an event's id counted for as long as the event is kept, 4 before there were live segments.
const dataFormat = 5

// marker is the file that makes a folder a data folder of Muster.
const marker = "muster.json"

// markerContent is what the marker says.
type markerContent struct {
	Product string `json:"product"`
	Format  int    `json:"format"`
	// Node is the node's id, a UUID. Folders from before nodes had ids, and backups, get one at their first start.
	Node string `json:"node,omitempty"`
}

// newNodeID returns a random UUID.
func newNodeID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// openDataDir makes or checks the data folder: it must be empty, or one of ours of a version that this
// build can read. That no other process uses it is for the groups' locks to say. recover marks a folder whose marker is
// gone. It returns the node's id.
func openDataDir(dir string, recover bool) (node string, err error) {
	if err := replica.MakeDir(dir); err != nil {
		return "", fmt.Errorf("the data folder %s cannot be made: %w", dir, err)
	}
	path := filepath.Join(dir, marker)
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return initDataDir(dir, path, recover)
	}
	if err != nil {
		return "", fmt.Errorf("the data folder %s cannot be read: %w", dir, err)
	}
	var m markerContent
	if err := json.Unmarshal(text, &m); err != nil || m.Product != "muster" {
		if !holdsGroups(dir) {
			return "", fmt.Errorf("%s is not a marker of Muster; choose another data folder", path)
		}
		if recover {
			return markDataDir(dir, path, newNodeID())
		}
		return "", fmt.Errorf("%s is damaged and is not a marker of Muster, though %s holds data of it; %s", path, dir, renewMarker)
	}
	if m.Format > dataFormat {
		return "", fmt.Errorf("the data folder %s has format %d, which a newer Muster wrote; this one reads up to format %d: start the newer version, or choose another folder",
			dir, m.Format, dataFormat)
	}
	if m.Format < dataFormat || m.Node == "" { // from now on older programs must leave the folder alone
		return markDataDir(dir, path, cmp.Or(m.Node, newNodeID()))
	}
	return m.Node, nil
}

// initDataDir makes an empty folder a data folder.
func initDataDir(dir, path string, recover bool) (node string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", fmt.Errorf("the data folder %s cannot be read: %w", dir, err)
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
			return "", fmt.Errorf("the folder %s is not empty and not a data folder of Muster (it has %s); choose an empty or a new one, such as %s",
				dir, someOf(others), filepath.Join(dir, "muster"))
		}
		return markDataDir(dir, path, newNodeID())
	}
	if recover {
		return markDataDir(dir, path, newNodeID())
	}
	return "", fmt.Errorf("%s is missing, though %s holds data of Muster; %s", path, dir, renewMarker)
}

const renewMarker = "restore it from a backup of the folder, or start once with --recover, which writes it anew"

// holdsGroups says whether a folder has a directory of a group.
func holdsGroups(dir string) bool {
	names, _ := filepath.Glob(filepath.Join(dir, "*", "snap")) // only a malformed pattern fails
	return len(names) > 0
}

// lostAndFound is a folder that every new ext4 file system has, for what a check of the disk finds.
const lostAndFound = "lost+found"

// markDataDir marks a folder as that of a node and returns the node's id.
func markDataDir(dir, path, node string) (string, error) { return node, writeMarker(dir, path, node) }

// writeMarker marks a folder as of this build's version and returns when that is durable.
func writeMarker(dir, path, node string) error {
	text, err := json.Marshal(markerContent{"muster", dataFormat, node})
	if err != nil {
		return err
	}
	if err := replaceFile(path, append(text, '\n')); err != nil {
		return fmt.Errorf("the data folder %s cannot be written: %w", dir, err)
	}
	return nil
}

// replaceFile puts a file in the place of another, durably.
func replaceFile(path string, text []byte) error {
	f, err := os.OpenFile(path+".tmp", os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(path+".tmp", path); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

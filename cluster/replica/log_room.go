package replica

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/hashicorp/raft-wal/types"

	"github.com/musterdb/muster/cluster/internal/findfiles"
)

// A write that fails inside raft-wal stops the log for good, and so does a segment that cannot be created after the last one was sealed.
// So the log takes the blocks and the inode that a step needs before it begins:
//
//   - An append that reaches the end of its segment first extends that file, and gets a spare file for the next segment.
//   - A segment is ended early, and the end of the log is deleted, only with a spare.
//   - raft-wal's new segments are spares that are renamed.
//
// If there is no room, nothing has been written, and the error wraps ErrDiskFull.

const sparePrefix = "spare-"

// logRoom holds disk space for one log.
type logRoom struct {
	dir      string
	disk     *DiskGuard                          // may be nil
	allocate func(path string, size int64) error // creates the file if it is missing; tests inject faults

	// isShort says that an append has found no room, and that no spare could be had since. Proposals are then refused before raft sees them, since a leader steps down when
	// it cannot append.
	isShort atomic.Bool

	mu       sync.Mutex
	spares   []string // paths
	promised int      // of these, to rotations that raft-wal has yet to make
	made     int
}

// newLogRoom removes the spares of an earlier run, one of which may have the unsynced entries of a segment whose new name was lost.
func newLogRoom(dir string, disk *DiskGuard) (*logRoom, error) {
	for _, path := range findfiles.In(dir, sparePrefix+"*") {
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	return &logRoom{dir: dir, disk: disk, allocate: allocateFile}, nil
}

func allocateFile(path string, size int64) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(allocate(f, size), f.Close())
}

func isNoSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// take gives a file so many bytes, from the ballast if need be.
func (r *logRoom) take(path string, size int64) error {
	return r.disk.withBallast(func() error { return r.allocate(path, size) })
}

// reserveSpare makes sure that there is a spare which is not promised.
func (r *logRoom) reserveSpare(size int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.spares) > r.promised {
		return nil
	}
	return r.addSpare(size)
}

func (r *logRoom) addSpare(size int64) error {
	r.made++
	path := filepath.Join(r.dir, fmt.Sprint(sparePrefix, r.made))
	if err := r.take(path, size); err != nil {
		_ = os.Remove(path) // it may not exist, and the next start removes it too
		return err
	}
	r.spares = append(r.spares, path)
	return nil
}

// promiseSpare is called when a segment has been sealed. raft-wal creates the next one in the background.
func (r *logRoom) promiseSpare() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.promised = min(r.promised+1, len(r.spares))
}

// moveSpareTo makes a new file of zeros. Only a log that is being opened may have no spare at hand.
func (r *logRoom) moveSpareTo(path string, size int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, err := os.Lstat(path); err == nil {
		return &os.PathError{Op: "create", Path: path, Err: os.ErrExist}
	}
	if len(r.spares) == 0 {
		if err := r.addSpare(size); err != nil {
			return err
		}
	}
	if err := os.Rename(r.spares[0], path); err != nil {
		return err
	}
	r.spares = r.spares[1:]
	r.promised = max(0, r.promised-1)
	return nil
}

// spareFS is a file system of raft-wal whose new files are spares.
type spareFS struct {
	types.VFS
	room *logRoom
}

// Create implements types.VFS. The first sync of the file makes its name durable, as for any that is opened.
func (s spareFS) Create(dir, name string, size uint64) (types.WritableFile, error) {
	if err := s.room.moveSpareTo(filepath.Join(dir, name), int64(size)); err != nil {
		return nil, err
	}
	return s.OpenWriter(dir, name)
}

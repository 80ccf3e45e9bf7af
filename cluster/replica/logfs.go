package replica

import (
	"sync/atomic"
	"syscall"

	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"

	"github.com/musterdb/muster/cluster/internal/durable"
)

// syncable is what datasync needs of a file.
type syncable interface {
	syscall.Conn
	Sync() error
}

// logFS is raft-wal's file system with segments that become durable without their times, and without a thread that waits.
type logFS struct{ *fs.FS }

// Create implements types.VFS.
func (l logFS) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := l.FS.Create(dir, name, size)
	if err != nil {
		return nil, err
	}
	return &logFile{WritableFile: f}, nil
}

// OpenWriter implements types.VFS.
func (l logFS) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := l.FS.OpenWriter(dir, name)
	if err != nil {
		return nil, err
	}
	return &logFile{WritableFile: f, dir: dir}, nil
}

// logFile is a segment of the log.
type logFile struct {
	types.WritableFile
	named atomic.Bool // it was made durable once, and with it that the directory has it
	dir   string      // of a file that was there: raft-wal makes only the names of new ones durable
}

// Sync implements types.WritableFile.
func (f *logFile) Sync() error {
	if file, able := f.WritableFile.(syncable); able && f.named.Load() {
		return datasync(file)
	}
	// The first sync is a full one, followed by that of the directory: an entry is durable only if its file's name is.
	err := f.WritableFile.Sync()
	if err == nil && f.dir != "" {
		err = durable.Sync(f.dir)
	}
	f.named.Store(err == nil)
	return err
}

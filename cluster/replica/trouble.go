package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// fileTrouble is the last failure of a snapshot, or damage to one, that a group has survived. The next snapshot that succeeds ends it.
type fileTrouble struct{ last atomic.Pointer[error] }

func (t *fileTrouble) note(err error) { t.last.Store(&err) }

func (t *fileTrouble) end() { t.last.Store(nil) }

// FileTrouble says why the group's snapshots need attention, although it is running: the last one has failed, or a file of theirs is
// damaged and not yet replaced. It is nil otherwise.
func (g *Group) FileTrouble() error {
	if last := g.trouble.last.Load(); last != nil {
		return *last
	}
	return nil
}

func (g *Group) noteDamage(err error) {
	g.trouble.note(fmt.Errorf("group %s has a damaged file, which its next snapshot replaces; check the disk: %w", g.cfg.Name, err))
}

// checkPermissions refuses a directory that this process cannot use, as after a run by another user. Its files would otherwise seem to be
// damaged, or the group would start and fail at its first snapshot. Any other error is left to whoever reads the file.
func checkPermissions(group, dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil {
			needed := uint32(unix.R_OK)
			if entry.IsDir() {
				needed |= unix.W_OK | unix.X_OK
			}
			err = unix.Faccessat(unix.AT_FDCWD, path, needed, unix.AT_EACCESS)
		}
		if !errors.Is(err, fs.ErrPermission) {
			return nil
		}
		return fmt.Errorf("group %s cannot use %s: %w; nothing is damaged: give the data folder to the user who runs the server, with chown -R", group, path, fs.ErrPermission)
	})
}

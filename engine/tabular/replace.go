package tabular

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/google/renameio/v2"
)

// Replacement replaces a file atomically. It is written under a temporary name in the same folder, synced, and then renamed.
type Replacement struct {
	*renameio.PendingFile
	path string      // where it goes; the name is followed if it is a symbolic link
	old  fs.FileInfo // of the file that is there; nil: none
}

// Replace begins a replacement. A new file's permissions follow the umask. An existing file keeps its permissions and owner.
func Replace(path string) (*Replacement, error) {
	path, err := followed(path)
	if err != nil {
		return nil, err
	}
	r := &Replacement{path: path}
	rights := fs.FileMode(0o666)
	if old, err := os.Stat(path); err == nil {
		r.old, rights = old, 0o600 // nobody sees it before it has the rights of the old one
	}
	r.PendingFile, err = renameio.NewPendingFile(path, renameio.WithPermissions(rights), renameio.WithTempDir(filepath.Dir(path)))
	return r, err
}

// followed resolves symbolic links. The target need not exist.
func followed(path string) (string, error) {
	for range 40 { // as many links as Linux follows
		to, err := os.Readlink(path)
		if err != nil { // no link, or nothing
			return path, nil
		}
		if !filepath.IsAbs(to) {
			to = filepath.Join(filepath.Dir(path), to)
		}
		path = to
	}
	return "", &fs.PathError{Op: "open", Path: path, Err: errors.New("too many symbolic links lead to each other")}
}

// Commit syncs the file, renames it, and syncs its folder. If it fails before the rename, the old file stays.
func (r *Replacement) Commit() error {
	var err error
	if r.old != nil {
		keepOwner(r.File, r.old)
		err = r.Chmod(r.old.Mode().Perm())
	}
	if err == nil {
		err = r.CloseAtomicallyReplace()
	}
	if err != nil {
		_ = r.Cleanup()
		return err
	}
	return syncFolder(filepath.Dir(r.path))
}

// keepOwner gives a file the owner and group of the one that it replaces, as far as the user may.
func keepOwner(f *os.File, old fs.FileInfo) {
	if st, ok := old.Sys().(*syscall.Stat_t); ok {
		_ = f.Chown(int(st.Uid), int(st.Gid))
	}
}

// syncFolder makes the names in a folder durable. Some file systems of networks know no such thing.
func syncFolder(path string) error {
	dir, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) { // one may write into a folder that one may not read
		return nil
	}
	if err != nil {
		return err
	}
	err = dir.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENOTSUP) {
		err = nil
	}
	return errors.Join(err, dir.Close())
}

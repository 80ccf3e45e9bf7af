package tabular

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Replacement replaces a file atomically. It is written under a temporary name in the same folder, synced, and then renamed.
type Replacement struct {
	*os.File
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
	for i := range 100 { // O_EXCL takes no name that is there
		name := fmt.Sprintf(".%s.%d-%d.part", filepath.Base(path), os.Getpid(), i)
		r.File, err = os.OpenFile(filepath.Join(filepath.Dir(path), name), os.O_RDWR|os.O_CREATE|os.O_EXCL, rights)
		if !errors.Is(err, fs.ErrExist) {
			break
		}
	}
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
	err := r.Sync()
	if r.old != nil {
		keepOwner(r.File, r.old)
		err = errors.Join(err, r.Chmod(r.old.Mode().Perm()))
	}
	err = errors.Join(err, r.Close())
	if err == nil {
		err = os.Rename(r.Name(), r.path)
	}
	if err != nil {
		_ = os.Remove(r.Name())
		return err
	}
	return syncFolder(filepath.Dir(r.path))
}

// Abort removes what was written.
func (r *Replacement) Abort() error {
	return errors.Join(r.Close(), os.Remove(r.Name()))
}

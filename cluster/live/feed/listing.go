package feed

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"weak"
)

// File is a file of a feed, as far as it was written at some moment.
type File struct {
	Name    string
	Size    int64
	listing *listing
}

// listing tracks the files of one call of Files that a backup has not copied yet. If a compaction deletes such a file, it is opened
// first and stays readable: without it, all older files would be of no use. If nobody reads it, the garbage collector closes it.
type listing struct {
	unread map[string]*os.File // by path; guarded by Feed.mu
}

// Files lists the files while the writer goes on. Every earlier checkpoint can be opened on copies of them.
func (f *Feed) Files() (files []File) {
	f.mu.Lock()
	defer f.mu.Unlock()
	l := &listing{unread: map[string]*os.File{}}
	add := func(path string, size int64) {
		files = append(files, File{filepath.Base(path), size, l})
		l.unread[path] = nil
	}
	for _, t := range f.thinned {
		if t.content == nil {
			add(f.thinPath(t), t.size)
		}
	}
	written := f.blocks[:f.written()]
	for i, b := range written {
		if i+1 == len(written) || written[i+1].file != b.file {
			add(f.path(b.file), b.end()-b.file)
		}
	}
	f.listings = slices.DeleteFunc(f.listings, func(p weak.Pointer[listing]) bool { return p.Value() == nil })
	if f.bySegment && len(files) > 0 {
		f.listings = append(f.listings, weak.Make(l))
	}
	return files
}

// keepForListings opens a file that is about to be deleted, for each listing that still needs it.
func (f *Feed) keepForListings(path string) {
	for _, p := range f.listings {
		if l := p.Value(); l != nil {
			if open, unread := l.unread[path]; unread && open == nil {
				l.unread[path], _ = os.Open(path) // without it the file counts as expired
			}
		}
	}
}

// ReadFile returns the bytes of a file that Files has listed, nil if it has expired since or is too short.
func (f *Feed) ReadFile(file File) ([]byte, error) {
	path := filepath.Join(f.cfg.Dir, file.Name)
	stored, err := os.ReadFile(path)
	if deleted := f.takeListed(file.listing, path); deleted != nil {
		defer deleted.Close()
		if err != nil {
			stored, err = io.ReadAll(deleted)
		}
	}
	switch {
	case f.Closed(): // the directory may be gone, or another feed's
		return nil, ErrClosed
	case errors.Is(err, fs.ErrNotExist), err == nil && int64(len(stored)) < file.Size:
		return nil, nil
	case err != nil:
		return nil, err
	}
	return stored[:file.Size], nil
}

// takeListed marks a file as read. It returns the handle that keepForListings has opened, or nil.
func (f *Feed) takeListed(l *listing, path string) *os.File {
	f.mu.Lock()
	defer f.mu.Unlock()
	deleted := l.unread[path]
	delete(l.unread, path)
	return deleted
}

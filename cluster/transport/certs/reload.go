package certs

import (
	"errors"
	"log/slog"
	"os"
	"slices"
	"sync"
)

// reloading is a value that is read from files, and again when one of them has changed. The files are looked at for
// each handshake, which costs far less than the handshake and needs neither a signal nor a goroutine.
type reloading[T any] struct {
	paths  []string
	read   func() (*T, error)
	logger *slog.Logger

	mu     sync.Mutex
	seen   []os.FileInfo // nil for a file that was missing
	value  *T
	failed bool // the files that were seen could not be read
}

func newReloading[T any](read func() (*T, error), paths ...string) (*reloading[T], error) {
	r := &reloading[T]{paths: paths, read: read, logger: slog.New(slog.DiscardHandler)}
	r.seen = r.stat()
	value, err := read()
	r.value = value
	return r, err
}

func (r *reloading[T]) stat() []os.FileInfo {
	infos := make([]os.FileInfo, len(r.paths))
	for i, path := range r.paths {
		infos[i], _ = os.Stat(path) // read reports what is wrong
	}
	return infos
}

func unchanged(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size() && a.Mode() == b.Mode()
}

// reload reads the files even if they look the same, as they do when only their owner has changed.
func (r *reloading[T]) reload() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen = r.stat()
	value, err := r.read()
	if r.failed = err != nil; err == nil {
		r.value = value
	}
	return err
}

// Reload reads the files now. If they cannot be used, the old certificate stays.
func (s *Server) Reload() error { return s.pair.reload() }

// Reload reads the files now. A certificate whose files cannot be used stays as it is.
func (s *Set) Reload() error { return errors.Join(s.Server.Reload(), s.peer.reload()) }

// current returns the newest value that could be read. Files that could not be read are tried again though they look the same:
// they may have been given to the server's user since.
func (r *reloading[T]) current() *T {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.stat()
	changed := !slices.EqualFunc(now, r.seen, unchanged)
	if !changed && !r.failed {
		return r.value
	}
	value, err := r.read()
	if r.seen, r.failed = now, err != nil; err == nil {
		r.value = value
		r.logger.Info("certificate renewed", "file", r.paths[0])
	} else if changed {
		r.logger.Warn("the new certificate cannot be used; the old one stays", "err", err)
	}
	return r.value
}

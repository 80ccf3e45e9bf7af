package replica

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/internal/sharedpart"
)

// Invariants of the files of parts:
//
//   - A file is durable before a manifest lists it. Only the files of the image that the state comes from are shared.
//   - A listed file is only ever replaced by a durable one with the same content.
//   - A part that both kept images list has two copies. So one damaged file loses nothing, as if the images shared none.
//   - A file is deleted after the last manifest that lists it.

// partsDir is in the group's directory.
const partsDir = "parts"

// storedPart is a part as a manifest lists it. The exported fields travel in the offer of an image.
type storedPart struct {
	Name   string
	Offset uint64 // how many bytes of the state file's payload come before it
	Bytes  uint64
	Root   uint64       // see stateSummary
	Sum    xxh3.Uint128 // of its bytes
}

func (p storedPart) summary() stateSummary {
	return stateSummary{bytes: p.Bytes, frames: uint32((p.Bytes + maxFrame - 1) / maxFrame), root: p.Root}
}

func (p storedPart) sameContent(other storedPart) bool {
	other.Offset = p.Offset
	return p == other
}

// copies returns the names of the two files that may hold the part. Either is enough.
func (p storedPart) copies() [2]string {
	name := fmt.Sprintf("%s.%016x%016x", p.Name, p.Sum.Hi, p.Sum.Lo)
	return [2]string{name + ".a", name + ".b"}
}

// partFiles is the directory of a group's parts. Only the holder of Group.imaging adds files or sweeps.
type partFiles struct {
	dir      string
	logger   *slog.Logger
	step     func()                               // called wherever a kill would leave other files; tests set it
	create   func(path string) (imageFile, error) // tests set it too, to lose what is not synced
	siblings *sharedpart.Groups
	damaged  func(error) // is told of a copy that the other one has made up for

	mu      sync.Mutex
	readers map[*imageReader]bool
}

func newPartFiles(group string, logger *slog.Logger) *partFiles {
	return &partFiles{
		dir: filepath.Join(group, partsDir), logger: logger, step: func() {}, create: createPartFile,
		siblings: new(sharedpart.Groups), damaged: func(error) {}, readers: map[*imageReader]bool{},
	}
}

func createPartFile(path string) (imageFile, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	return diskFile{file}, err
}

func (f *partFiles) path(name string) string { return filepath.Join(f.dir, name) }

// list returns the names of all files.
func (f *partFiles) list() (map[string]bool, error) {
	entries, err := os.ReadDir(f.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	names := make(map[string]bool, len(entries))
	for _, e := range entries {
		names[e.Name()] = true
	}
	return names, err
}

// sweep deletes the files that none of some manifests lists.
func (f *partFiles) sweep(kept []*manifest) error {
	unlisted, err := f.list()
	if err != nil {
		return err
	}
	for _, m := range kept {
		for _, p := range m.parts {
			for _, name := range p.copies() {
				delete(unlisted, name)
			}
		}
	}
	if len(unlisted) == 0 {
		return nil
	}
	inUse := f.holdForReaders(unlisted)
	for name := range unlisted {
		if !inUse {
			shrink(f.path(name))
		}
		if err := os.RemoveAll(f.path(name)); err != nil {
			return err
		}
		f.step()
	}
	return durable.Sync(f.dir)
}

// holdForReaders has the readers of images open the files that are about to be deleted, and says whether there are readers. An image
// that is being sent must stay whole, and a purge cannot wait for a slow follower.
func (f *partFiles) holdForReaders(doomed map[string]bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for r := range f.readers {
		for _, p := range r.manifest.parts {
			for _, name := range p.copies() {
				if doomed[name] && r.held[name] == nil {
					r.held[name], _ = os.Open(f.path(name)) // the reader reports what it cannot open
				}
			}
		}
	}
	return len(f.readers) > 0
}

// partReader reads and verifies one part. At damage in the first copy it goes on with the second.
type partReader struct {
	files  *partFiles
	part   storedPart
	held   map[string]*os.File // see imageReader; may be nil
	buffer []byte              // for frames; it is handed on from part to part

	tried     int // copies
	file      *os.File
	frames    *frameReader
	delivered int64       // bytes
	prefix    xxh3.Hasher // of these
	damage    *partError
}

// partError says that no copy of a part can be read.
type partError struct {
	path string
	err  error
}

func (e *partError) Error() string { return e.path + ": " + e.err.Error() }
func (e *partError) Unwrap() error { return e.err }

// Read implements io.Reader.
func (r *partReader) Read(p []byte) (int, error) {
	for {
		if r.frames == nil {
			if err := r.openNextCopy(); err != nil {
				return 0, err
			}
		}
		n, err := r.frames.Read(p)
		r.delivered += int64(n)
		_, _ = r.prefix.Write(p[:n]) // a hash never fails
		if err == io.EOF {           //nolint:errorlint // only the verified end is this very value
			r.dropDamagedCopy()
			return n, err
		}
		if err == nil {
			return n, nil
		}
		r.abandonCopy(r.file.Name(), err)
	}
}

func (r *partReader) openNextCopy() error {
	copies := r.part.copies()
	for r.tried < len(copies) {
		name := copies[r.tried]
		r.tried++
		err := r.open(name)
		if err == nil {
			return nil
		}
		r.abandonCopy(r.files.path(name), err)
	}
	return r.damage
}

// open positions the reader in a copy, after the bytes that were delivered.
func (r *partReader) open(name string) (err error) {
	r.files.mu.Lock()
	r.file = r.held[name]
	delete(r.held, name)
	if r.file == nil {
		r.file, err = os.Open(r.files.path(name))
	}
	r.files.mu.Unlock()
	if err != nil {
		return err
	}
	r.frames = newFrameReader(r.file, r.part.summary())
	r.frames.buf = r.buffer
	skipped := xxh3.New()
	if _, err := io.CopyN(skipped, r.frames, r.delivered); err != nil {
		return err
	}
	// Whole frames of another file pass their checksums. If such were delivered, no copy can continue them.
	if skipped.Sum64() != r.prefix.Sum64() {
		return errors.New("the copies differ")
	}
	return nil
}

func (r *partReader) abandonCopy(path string, err error) {
	r.close()
	// Most parts have one copy, so damage says more than a missing file.
	if r.damage == nil || errors.Is(r.damage, fs.ErrNotExist) && !errors.Is(err, fs.ErrNotExist) {
		r.damage = &partError{path, err}
	}
}

// dropDamagedCopy is called when the other copy has proved whole. The next image copies that one.
func (r *partReader) dropDamagedCopy() {
	if r.damage != nil && !errors.Is(r.damage, fs.ErrNotExist) {
		r.files.logger.Error("a file of a snapshot is damaged, its copy is used", "err", r.damage)
		r.files.damaged(r.damage)
		_ = os.Remove(r.damage.path) // if it stays, it is found again
	}
	r.damage = nil
}

func (r *partReader) close() {
	if r.file != nil {
		r.file.Close()
	}
	if r.frames != nil {
		r.buffer = r.frames.buf
	}
	r.file = nil
	r.frames = nil
}

// copyTo writes the verified bytes of a part.
func (f *partFiles) copyTo(w io.Writer, p storedPart) error {
	r := &partReader{files: f, part: p}
	defer r.close()
	_, err := io.Copy(w, r)
	return err
}

package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/musterdb/muster/cluster/replica"
)

// uploads is how many blobs are on their way to the store at once.
const uploads = 8

// Writer writes one backup, for one goroutine. It must be closed.
type Writer struct {
	compressor *zstd.Encoder
	store      *Store
	ctx        context.Context // ends with the first upload that fails
	fail       context.CancelCauseFunc
	unlock     func()
	stored     map[string]bool // names of blobs
	manifest   Manifest
	to         Recipients
	naming     naming
	gear       *gear
	pending    []byte // of the last file, in no blob yet
	slots      chan struct{}
	running    sync.WaitGroup

	earlier, parts *Parts
}

// Options say how a backup is written.
type Options struct {
	Full      bool   // also writes the blobs that the store has, which replaces damaged ones
	Scheduled bool   // see Summary
	Base      string // see Summary
	// An encrypted store needs recipients, and the salt that Commit will get.
	Recipients Recipients
	Salt       Salt
	Earlier    *Parts // of an earlier backup to the store; may be nil
}

// Begin begins a backup that is not encrypted. A full one also writes the blobs that the store has, which replaces damaged ones.
func (s *Store) Begin(ctx context.Context, full bool) (*Writer, error) {
	return s.BeginWith(ctx, Options{Full: full})
}

// BeginWith begins a backup.
func (s *Store) BeginWith(ctx context.Context, opt Options) (_ *Writer, err error) {
	if err := s.checkRecipients(opt.Recipients); err != nil {
		return nil, err
	}
	w := &Writer{compressor: newCompressor(), store: s, to: opt.Recipients, stored: map[string]bool{}, slots: make(chan struct{}, uploads)}
	if s.encrypted {
		w.naming = namingOf(opt.Salt, w.to.texts)
	}
	w.gear, w.manifest.Scheduled, w.manifest.Salt = gearOf(w.naming), opt.Scheduled, opt.Salt
	w.manifest.Base = opt.Base
	w.manifest.Head = s.viewed().own.Head().Mark
	w.earlier = opt.Earlier
	w.parts = &Parts{naming: w.naming.sum(nil), stored: map[replica.Part]storedPart{}}
	if ctx, w.unlock, err = s.lock(ctx, lockBackup, lockPrune); err != nil {
		return nil, err
	}
	w.ctx, w.fail = context.WithCancelCause(ctx)
	if !opt.Full {
		if w.stored, err = s.blobs(ctx); err != nil {
			w.Close()
			return nil, err
		}
	}
	return w, nil
}

func (s *Store) blobs(ctx context.Context) (map[string]bool, error) {
	names, err := s.list(ctx, blobPrefix)
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set, err
}

// Add adds a file with what write writes. After an error the backup cannot be committed.
func (w *Writer) Add(f File, write func(io.Writer) error) error {
	w.manifest.Files = append(w.manifest.Files, StoredFile{File: f})
	if err := write(blobWriter{w}); err != nil {
		w.fail(err)
	}
	w.cutPending()
	return context.Cause(w.ctx)
}

func (w *Writer) cutPending() {
	for len(w.pending) > 0 && w.ctx.Err() == nil {
		w.cutBlob()
	}
}

type blobWriter struct{ *Writer }

// Write implements io.Writer.
func (w blobWriter) Write(p []byte) (done int, _ error) {
	for done < len(p) && w.ctx.Err() == nil {
		n := min(len(p)-done, maxBlobBytes-len(w.pending))
		if w.pending = append(w.pending, p[done:done+n]...); len(w.pending) == maxBlobBytes {
			w.cutBlob()
		}
		done += n
	}
	return done, context.Cause(w.ctx)
}

// cutBlob takes the first blob from what is pending, and begins to store it if it is new.
func (w *Writer) cutBlob() {
	content := w.pending[:w.gear.blobLength(w.pending)]
	sum, file := w.naming.sum(content), &w.manifest.Files[len(w.manifest.Files)-1]
	file.Blobs = append(file.Blobs, sum)
	w.manifest.Bytes += int64(len(content))
	if name := blobName(sum); !w.stored[name] {
		w.stored[name] = true
		compressed := w.compressor.EncodeAll(content, nil)
		w.manifest.Added += int64(len(compressed))
		w.slots <- struct{}{}
		w.running.Go(func() {
			if err := w.putBlob(name, compressed); err != nil {
				w.fail(err)
			}
			<-w.slots
		})
	}
	w.pending = append(w.pending[:0], w.pending[len(content):]...)
}

func (w *Writer) putBlob(name string, content []byte) (err error) {
	if w.store.encrypted {
		if content, err = w.to.encrypt(content); err != nil {
			return err
		}
	}
	return w.store.put(w.ctx, name, content)
}

// Commit stores the database's ledger and then the manifest, for a cut at an instant and data of a format.
func (w *Writer) Commit(at time.Time, format int, salt Salt, ledger Ledger) (Summary, error) {
	if w.running.Wait(); w.ctx.Err() != nil {
		return Summary{}, context.Cause(w.ctx)
	}
	m := &w.manifest
	if w.store.encrypted && (salt == "" || salt != m.Salt) {
		return Summary{}, errors.New("an encrypted backup must begin and end with the salt of its database")
	}
	m.Time, m.Format, m.Salt, m.Encrypted = at.UTC(), format, salt, w.store.encrypted
	m.ID = m.Time.Format("20060102-150405.000-") + fmt.Sprintf("%04d", rand.N(10_000))
	stored, err := w.store.blobs(w.ctx) // the lock does not hold against a wrong clock, or a person
	if err != nil {
		return Summary{}, err
	}
	for _, f := range m.Files {
		for _, sum := range f.Blobs {
			if !stored[blobName(sum)] {
				return Summary{}, w.store.damaged(blobName(sum))
			}
		}
	}
	if err := w.store.compactLedger(w.ctx, salt, ledger); err != nil {
		return Summary{}, err
	}
	if w.store.encrypted {
		if m, err = w.store.sealed(*m, w.to); err != nil {
			return Summary{}, err
		}
	}
	return m.Summary, w.store.putManifest(w.ctx, m)
}

// Close ends the backup. The blobs of one that was not committed serve the next one, or go with Prune.
func (w *Writer) Close() {
	w.fail(nil)
	w.running.Wait()
	w.unlock()
}

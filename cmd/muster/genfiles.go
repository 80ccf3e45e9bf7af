package main

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/cmd/internal/render"
)

// chunkWriter makes the chunks of a base on all cores. Every file has a goroutine that writes its records in the
// order of the chunks, so that the files are the same however many cores there are.
type chunkWriter struct {
	cfg    gen.Config
	files  outputs
	chunks []madeChunk
	next   atomic.Int64  // the chunk to be made next
	room   chan struct{} // a token for each chunk that is made or being made, and not yet written

	mu       sync.Mutex // guards what follows
	rows     int64
	written  int64 // chunks
	progress *render.Progress
}

// madeChunk holds the records of a chunk, one for each file, once ready is closed.
type madeChunk struct {
	ready   chan struct{}
	records []arrow.Record
	left    atomic.Int32 // files that have yet to write theirs
}

// writeChunks writes all chunks of a base into its files and returns how many rows they have.
func writeChunks(ctx context.Context, cfg gen.Config, files outputs, progress *render.Progress) (int64, error) {
	makers := runtime.GOMAXPROCS(0)
	inFlight := 2 * makers
	if cfg.Wide { // a chunk of its events takes hundreds of megabytes
		inFlight = 2
	}
	w := &chunkWriter{cfg: cfg, files: files, chunks: make([]madeChunk, cfg.Chunks()), room: make(chan struct{}, inFlight), progress: progress}
	for i := range w.chunks {
		w.chunks[i].ready = make(chan struct{})
		w.chunks[i].left.Store(int32(len(files)))
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var all sync.WaitGroup
	for range makers {
		all.Go(func() { w.makeAll(ctx) })
	}
	for i := range files {
		all.Go(func() {
			if err := w.writeFile(ctx, i); err != nil {
				stop(err)
			}
		})
	}
	all.Wait()
	return w.rows, context.Cause(ctx)
}

// makeAll makes chunks until there are none left.
func (w *chunkWriter) makeAll(ctx context.Context) {
	for {
		select {
		case w.room <- struct{}{}:
		case <-ctx.Done():
			return
		}
		i := int(w.next.Add(1)) - 1
		if i >= len(w.chunks) {
			return
		}
		c := &w.chunks[i]
		c.records = append([]arrow.Record{w.cfg.ContactRecord(i)}, w.cfg.EventRecords(i)...)
		close(c.ready)
	}
}

// writeFile writes the records of one file.
func (w *chunkWriter) writeFile(ctx context.Context, file int) error {
	for i := range w.chunks {
		c := &w.chunks[i]
		select {
		case <-c.ready:
		case <-ctx.Done():
			return nil
		}
		rec := c.records[file]
		if err := w.files[file].Write(rec); err != nil {
			return err
		}
		w.wrote(rec.NumRows(), c.left.Add(-1) == 0)
		c.records[file] = nil
		rec.Release()
	}
	return nil
}

// wrote counts what was written; the last file to write a chunk makes room for another.
func (w *chunkWriter) wrote(rows int64, whole bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rows += rows
	if whole {
		<-w.room
		w.written++
		w.progress.Update(w.rows, w.written, int64(len(w.chunks)))
	}
}

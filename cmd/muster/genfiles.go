package main

import (
	"context"
	"iter"
	"runtime"
	"slices"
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

// madeChunk holds the records of a chunk, by file, once ready is closed.
type madeChunk struct {
	ready   chan struct{}
	records []iter.Seq[arrow.Record]
	left    atomic.Int32 // files that have yet to write theirs
}

// writeChunks writes all chunks of a base into its files and returns how many rows they have.
func writeChunks(ctx context.Context, cfg gen.Config, files outputs, progress *render.Progress) (int64, error) {
	makers := runtime.GOMAXPROCS(0)
	inFlight := 2 * makers
	if cfg.Wide || cfg.EventsPerContact > 20 { // such chunks are large, and the goroutines of the files do most of the work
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
		contacts := slices.Values([]arrow.Record{w.cfg.ContactRecord(i)})
		c.records = slices.Insert(w.cfg.EventBatches(i), 0, contacts)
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
		var rows int64
		for rec := range c.records[file] {
			if err := w.files[file].Write(rec); err != nil {
				return err
			}
			rows += rec.NumRows()
			rec.Release()
		}
		c.records[file] = nil
		w.wrote(rows, c.left.Add(-1) == 0)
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

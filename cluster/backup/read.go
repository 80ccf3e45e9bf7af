package backup

import (
	"context"
	"fmt"
	"io"
	"sync"
)

// downloads is how many blobs are on their way from the store at once.
const downloads = 8

// fetched is the verified content of a blob.
type fetched struct {
	content []byte
	err     error
}

// Read passes the content of files of a backup to use, in their order, while it fetches the next blobs. A reader gives nothing that
// was not verified.
func (s *Store) Read(ctx context.Context, files []StoredFile, use func(f File, content io.Reader) error) error {
	if len(files) > 0 && s.encrypted && files[0].naming == nil {
		return s.errLocked()
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	queue := make(chan chan fetched, downloads-1)
	running.Go(func() {
		defer close(queue)
		for _, f := range files {
			for _, sum := range f.Blobs {
				blob := make(chan fetched, 1)
				select {
				case queue <- blob:
				case <-ctx.Done():
					return
				}
				running.Go(func() {
					content, err := s.readBlob(ctx, f.naming, sum)
					blob <- fetched{content, err}
				})
			}
		}
	})
	for _, f := range files {
		r := &fileReader{ctx: ctx, queue: queue, blobs: len(f.Blobs)}
		err := use(f.File, r)
		if err == nil {
			_, err = io.Copy(io.Discard, r)
		}
		if err != nil {
			return fmt.Errorf("group %s: %w", f.Group, err)
		}
	}
	return nil
}

// fileReader reads the blobs of one file from the queue.
type fileReader struct {
	ctx   context.Context
	queue <-chan chan fetched
	blobs int // that it has yet to take
	fetched
}

// Read implements io.Reader.
func (r *fileReader) Read(p []byte) (int, error) {
	for len(r.content) == 0 && r.err == nil {
		if r.blobs == 0 {
			return 0, io.EOF
		}
		if blob, ok := <-r.queue; ok {
			r.fetched, r.blobs = <-blob, r.blobs-1
		} else {
			r.err = r.ctx.Err()
		}
	}
	n := copy(p, r.content)
	r.content = r.content[n:]
	return n, r.err
}

// Copy writes the content of a file of a backup. It writes nothing that it has not verified.
func (s *Store) Copy(ctx context.Context, w io.Writer, f *StoredFile) error {
	return s.Read(ctx, []StoredFile{*f}, func(_ File, content io.Reader) error {
		_, err := io.Copy(w, content)
		return err
	})
}

// Verify reads all that restoring a backup would read, and compares it with its checksums.
func (s *Store) Verify(ctx context.Context, m *Manifest) error {
	if err := s.Read(ctx, m.Files, func(File, io.Reader) error { return nil }); err != nil {
		return err
	}
	if _, err := s.Ledger(ctx, m.Salt); err != nil {
		return err
	}
	if _, err := s.Branches(ctx, m.Salt); err != nil {
		return err
	}
	return s.verifyProtections(ctx, m.Salt)
}

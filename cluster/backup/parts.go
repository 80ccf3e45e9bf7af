package backup

import (
	"context"
	"io"
	"slices"

	"github.com/musterdb/muster/cluster/internal/sharedpart"
	"github.com/musterdb/muster/cluster/replica"
)

// Parts remembers in which blobs a backup has stored the parts of its images, so that the next one need not encode those that have not
// changed. It is never changed once a Writer has returned it.
type Parts struct {
	naming string // the blobs of other recipients have other names
	stored map[replica.Part]storedPart
}

type storedPart struct {
	blobs []string
	bytes int64
}

// Parts returns the Options.Earlier of the next backup to the store. Nothing may be added afterwards.
func (w *Writer) Parts() *Parts { return w.parts }

// WritePart implements replica.PartWriter. A part has blobs of its own, so a change of one shard adds no blob of another.
func (w blobWriter) WritePart(p replica.Part, write func(io.Writer) error) error {
	w.cutPending()
	file := &w.manifest.Files[len(w.manifest.Files)-1]
	// A shared part counts towards the size once, however many groups list its blobs.
	if stored, isRepeated := w.parts.stored[p]; isRepeated && isShared(p) {
		file.Blobs = append(file.Blobs, stored.blobs...)
		return context.Cause(w.ctx)
	}
	blobsBefore, bytesBefore := len(file.Blobs), w.manifest.Bytes
	if earlier, ok := w.earlierPart(p); ok {
		file.Blobs = append(file.Blobs, earlier.blobs...)
		w.manifest.Bytes += earlier.bytes
	} else {
		if err := write(w); err != nil {
			return err
		}
		w.cutPending()
	}
	if w.ctx.Err() != nil {
		return context.Cause(w.ctx)
	}
	w.parts.stored[p] = storedPart{slices.Clone(file.Blobs[blobsBefore:]), w.manifest.Bytes - bytesBefore}
	return nil
}

func isShared(p replica.Part) bool { return p.Shared != sharedpart.Content{} }

// earlierPart finds a part whose blobs are all still in the store.
func (w *Writer) earlierPart(p replica.Part) (storedPart, bool) {
	if w.earlier == nil || w.earlier.naming != w.parts.naming || p.Origin == 0 && !isShared(p) {
		return storedPart{}, false
	}
	part, known := w.earlier.stored[p]
	return part, known && !slices.ContainsFunc(part.blobs, func(sum string) bool { return !w.stored[blobName(sum)] })
}

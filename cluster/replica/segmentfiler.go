package replica

import (
	"bytes"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft-wal/types"
)

// segmentFiler chooses the size of new segments at run time and can end a
// segment early; raft-wal fixes one size at Open and knows no early end.
type segmentFiler struct {
	types.SegmentFiler
	size          atomic.Uint32
	seal          atomic.Bool
	sealedThrough atomic.Uint64 // last index of the segment ended early most recently
	large         largeRecords
}

func newSegmentFiler(f types.SegmentFiler, size uint32) *segmentFiler {
	s := &segmentFiler{SegmentFiler: f}
	s.size.Store(size)
	return s
}

// Create implements types.SegmentFiler.
func (s *segmentFiler) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	info.SizeLimit = s.size.Load()
	w, err := s.SegmentFiler.Create(info)
	if err != nil {
		return nil, err
	}
	return &sealingWriter{filer: s, info: info, writer: w}, nil
}

// RecoverTail implements types.SegmentFiler.
func (s *segmentFiler) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	w, err := s.SegmentFiler.RecoverTail(info)
	if err != nil {
		return nil, err
	}
	return &sealingWriter{filer: s, info: info, writer: w}, nil
}

// sealingWriter seals its segment after an append when asked to. raft-wal asks Sealed after each append and then rotates.
//
// raft-wal keeps a segment's writer for as long as the segment, and with it a buffer as large as its largest append. After a load
// those would take half as much memory as the log takes disk, so a sealed segment gets a reader in its writer's place.
type sealingWriter struct {
	filer *segmentFiler

	mu     sync.RWMutex        // held exclusively to swap the two
	writer types.SegmentWriter // nil once reader is not
	reader types.SegmentReader
	info   types.SegmentInfo // has MaxIndex and IndexStart from then on
}

// Append implements types.SegmentWriter. raft-wal makes no two calls at once that write or seal.
func (w *sealingWriter) Append(entries []types.LogEntry) error {
	if w.writer == nil {
		return types.ErrSealed
	}
	if len(w.filer.large.whole) > 0 {
		buf := recordBuffers.Get().(*bytes.Buffer)
		defer recordBuffers.Put(buf)
		if err := w.filer.large.restore(entries, buf); err != nil {
			return err
		}
	}
	if err := w.writer.Append(entries); err != nil {
		return err
	}
	// The entries are durable before the segment is sealed.
	requested := w.filer.seal.Swap(false)
	if requested {
		w.filer.sealedThrough.Store(w.writer.LastIndex())
		if _, err := w.writer.ForceSeal(); err != nil {
			return err
		}
	}
	w.releaseIfSealed()
	return nil
}

// releaseIfSealed gives up the writer of a sealed segment. If the file cannot be opened once more, the writer goes on serving it.
func (w *sealingWriter) releaseIfSealed() {
	sealed, indexStart, err := w.writer.Sealed()
	if !sealed || err != nil {
		return
	}
	info := w.info
	info.MaxIndex = w.writer.LastIndex()
	info.IndexStart = indexStart
	reader, err := w.filer.Open(info)
	if err != nil {
		return
	}
	// The reader is open before the writer is closed, so that GetLog always has one of them.
	w.mu.Lock()
	defer w.mu.Unlock()
	_ = w.writer.Close() // all of it is durable
	w.writer = nil
	w.reader = reader
	w.info = info
}

// ForceSeal implements types.SegmentWriter.
func (w *sealingWriter) ForceSeal() (indexStart uint64, _ error) {
	if w.writer == nil {
		return w.info.IndexStart, nil
	}
	return w.writer.ForceSeal()
}

// Sealed implements types.SegmentWriter.
func (w *sealingWriter) Sealed() (sealed bool, indexStart uint64, _ error) {
	w.mu.RLock()
	defer w.mu.RUnlock()
	if w.writer == nil {
		return true, w.info.IndexStart, nil
	}
	return w.writer.Sealed()
}

// LastIndex implements types.SegmentWriter.
func (w *sealingWriter) LastIndex() uint64 {
	w.mu.RLock()
	defer w.mu.RUnlock()
	if w.writer == nil {
		return w.info.MaxIndex
	}
	return w.writer.LastIndex()
}

// GetLog implements types.SegmentReader.
func (w *sealingWriter) GetLog(index uint64) (*types.PooledBuffer, error) {
	w.mu.RLock()
	defer w.mu.RUnlock()
	if w.writer == nil {
		return w.reader.GetLog(index)
	}
	return w.writer.GetLog(index)
}

// Close implements types.SegmentReader.
func (w *sealingWriter) Close() error {
	w.mu.RLock()
	defer w.mu.RUnlock()
	if w.writer == nil {
		return w.reader.Close()
	}
	return w.writer.Close()
}

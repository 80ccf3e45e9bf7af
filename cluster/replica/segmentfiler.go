package replica

import (
	"bytes"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft-wal/segment"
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

	room     *logRoom
	tailBase atomic.Uint64 // the first index of the newest segment
	// isEssential says that the append at hand has only what raft needs to lead. It belongs to the holder of logStore.mu.
	isEssential bool
}

func newSegmentFiler(f types.SegmentFiler, room *logRoom, size uint32) *segmentFiler {
	s := &segmentFiler{SegmentFiler: f, room: room}
	s.size.Store(size)
	return s
}

func (s *segmentFiler) reserveSpare() error { return s.room.reserveSpare(int64(s.size.Load())) }

// Create implements types.SegmentFiler.
func (s *segmentFiler) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	info.SizeLimit = s.size.Load()
	w, err := s.SegmentFiler.Create(info)
	if err != nil {
		return nil, err
	}
	s.tailBase.Store(info.BaseIndex)
	return &sealingWriter{filer: s, info: info, writer: w, used: walHeader}, nil
}

// RecoverTail implements types.SegmentFiler.
func (s *segmentFiler) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	w, err := s.SegmentFiler.RecoverTail(info)
	if err != nil {
		return nil, err
	}
	s.tailBase.Store(info.BaseIndex)
	return &sealingWriter{filer: s, info: info, writer: w, used: usedBytes(w, info)}, nil
}

// frameBytes returns what a frame takes in a segment, with its header and padding.
func frameBytes(payload int) int64 { return walFrameHeader + int64(payload+7)&^7 }

// usedBytes returns where the next entry of a recovered segment will begin. If that cannot be told, it takes the segment for full.
func usedBytes(w types.SegmentWriter, info types.SegmentInfo) int64 {
	last := w.LastIndex()
	if last == 0 {
		return walHeader
	}
	frames, hasOffsets := w.(interface{ OffsetForFrame(uint64) (uint32, error) })
	entry, err := w.GetLog(last)
	if !hasOffsets || err != nil {
		return int64(info.SizeLimit)
	}
	defer func() { _ = entry.Close() }() // it only returns a buffer
	offset, err := frames.OffsetForFrame(last)
	if err != nil {
		return int64(info.SizeLimit)
	}
	return int64(offset) + frameBytes(len(entry.Bs)) + frameBytes(0)
}

// sealingWriter seals its segment after an append when asked to. raft-wal asks Sealed after each append and then rotates.
//
// raft-wal keeps a segment's writer for as long as the segment, and with it a buffer as large as its largest append. After a load
// those would take half as much memory as the log takes disk, so a sealed segment gets a reader in its writer's place.
type sealingWriter struct {
	filer *segmentFiler
	used  int64 // bytes of the file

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
	used := w.used + frameBytes(0) // of the commit
	for _, e := range entries {
		used += frameBytes(len(e.Data))
	}
	if err := w.reserve(used, entries[len(entries)-1].Index); err != nil {
		return err
	}
	if err := w.writer.Append(entries); err != nil {
		return err
	}
	w.used = used
	// The entries are durable before the segment is sealed. Without room for the next one, the request stays.
	isSealed, _, _ := w.writer.Sealed()
	requested := w.filer.seal.Load() && (isSealed || w.filer.reserveSpare() == nil) && w.filer.seal.Swap(false)
	if isSealed || requested {
		w.filer.room.promiseSpare()
	}
	if requested {
		w.filer.sealedThrough.Store(w.writer.LastIndex())
		if _, err := w.writer.ForceSeal(); err != nil {
			return err
		}
	}
	w.releaseIfSealed()
	return nil
}

// maxEssentialBytes are kept at the end of a segment for the entries with which a term begins. A lone voter on a full disk can so go
// on leading, which its reads need.
const maxEssentialBytes = 16 << 10

// reserve takes the room for an append after which so many bytes are used, and for what may follow from it.
func (w *sealingWriter) reserve(used int64, lastIndex uint64) error {
	const indexBytesPerEntry = 4
	limit := int64(w.info.SizeLimit)
	sealed := used + frameBytes(indexBytesPerEntry*int(lastIndex+1-w.info.BaseIndex)) + frameBytes(0)
	if sealed <= limit-min(maxEssentialBytes, limit/8) || sealed <= limit && w.filer.isEssential {
		return nil
	}
	if err := w.filer.reserveSpare(); err != nil || sealed <= limit {
		return err
	}
	return w.filer.room.take(filepath.Join(w.filer.room.dir, segment.FileName(w.info)), sealed)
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

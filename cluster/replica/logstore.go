package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"

	"github.com/musterdb/muster/cluster/internal/findfiles"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/replica/command"
)

// rawLog is what raft-wal and raft's in-memory store have in common.
type rawLog interface {
	raft.LogStore
	raft.StableStore
}

// logStore wraps a raw log with what the raw one lacks: a checksum over every
// record, verified at every read (raft-wal verifies none); a latch, so that
// nothing is stored after a write failed; and a watchdog for writes that hang.
type logStore struct {
	raw   rawLog
	group string // its name, for errors
	dir   string // directory of the segments, empty in memory
	files *segmentFiler
	fatal func(error)
	stall time.Duration
	syncs *telemetry.Histogram

	stored atomic.Int64 // bytes stored since the start
	failed atomic.Pointer[error]
	mu     sync.Mutex // one StoreLogs or DeleteRange at a time
}

// openLog opens or creates the log of a group, after checking and repairing
// the tail, see repairTail.
func openLog(cfg Config, dir string, fatal func(error)) (_ *logStore, err error) {
	l := &logStore{group: cfg.Name, dir: dir, fatal: fatal, stall: cfg.Limits.StallTimeout, syncs: cfg.Syncs}
	if cfg.Dir == "" {
		l.raw = raft.NewInmemStore()
		return l, nil
	}
	if err := MakeDir(dir); err != nil {
		return nil, err
	}
	defer recoverDamage(cfg.Name, filepath.Join(dir, metadb.FileName), &err)
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // bbolt maps its file
	meta := cfg.meta
	if meta == nil {
		meta = &metadb.BoltMetaDB{}
	}
	// The files are checked before raft-wal opens them, because it would silently drop what it cannot read.
	if err := checkList(cfg, dir); err != nil {
		return nil, err
	}
	if !cfg.skipTailRepair {
		if err := repairTail(cfg, dir, meta); err != nil {
			return nil, errors.Join(err, meta.Close())
		}
	}
	room, err := newLogRoom(dir, cfg.Disk)
	if err != nil {
		return nil, errors.Join(err, meta.Close())
	}
	l.files = newSegmentFiler(segment.NewFiler(dir, spareFS{cfg.vfs, room}), room, uint32(cfg.Limits.SegmentSize))
	w, err := wal.Open(dir, wal.WithMetaStore(meta), wal.WithSegmentFiler(l.files),
		wal.WithSegmentSize(cfg.Limits.SegmentSize), wal.WithLogger(raftLogger(cfg.Logger)))
	if err != nil {
		return nil, errors.Join(damageOf(cfg, dir, err), meta.Close())
	}
	l.raw = w
	allocateAhead(filepath.Join(dir, metadb.FileName), segmentListBytes)
	return l, nil
}

// segmentListBytes is enough for the list of some hundred segments, so that to change it needs no new block.
const segmentListBytes = 256 << 10

// reserveSegment takes the room for one more segment.
func (l *logStore) reserveSegment() error {
	if l.files == nil {
		return nil
	}
	return l.files.reserveSpare()
}

// checkRoom fails while the room that an append has lacked cannot be had.
func (l *logStore) checkRoom() error {
	if l.files == nil || !l.files.room.isShort.Load() {
		return nil
	}
	err := l.reserveSegment()
	l.files.room.isShort.Store(err != nil)
	return err
}

// plainMarkBytes is the size of a command without a payload.
var plainMarkBytes = sync.OnceValue(func() int {
	encoded, _ := (&command.Command{Kind: command.KindMark}).Append(nil) // only a large payload fails
	return len(encoded)
})

// isEssential says whether some entries are only raft's own and plain marks.
func isEssential(logs []*raft.Log) bool {
	return !slices.ContainsFunc(logs, func(log *raft.Log) bool { return log.Type == raft.LogCommand && len(log.Data) > plainMarkBytes() })
}

// recoverDamage turns a panic of a library on damaged bytes into an error.
func recoverDamage(group, file string, err *error) {
	if p := recover(); p != nil {
		*err = &DamageError{Group: group, File: file, Offset: -1, What: fmt.Sprint("reading it panicked: ", p), Remedy: remedyRestore}
	}
}

// FirstIndex implements raft.LogStore.
func (l *logStore) FirstIndex() (uint64, error) { return l.raw.FirstIndex() }

// LastIndex implements raft.LogStore.
func (l *logStore) LastIndex() (uint64, error) { return l.raw.LastIndex() }

// GetLog implements raft.LogStore. A record that is not what was written is
// an error wrapping errRecord and leaves out undefined.
func (l *logStore) GetLog(index uint64, out *raft.Log) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v", errRecord, p)
		}
	}()
	if err := l.raw.GetLog(index, out); err != nil {
		if errors.Is(err, raft.ErrLogNotFound) {
			return err
		}
		return fmt.Errorf("%w: %w", errRecord, err)
	}
	if out.Index != index {
		return fmt.Errorf("%w: record of index %d found in its place", errRecord, out.Index)
	}
	if len(out.Extensions) != recordSumSize {
		return fmt.Errorf("%w: no checksum", errRecord)
	}
	if got, want := recordSum(out), binary.LittleEndian.Uint32(out.Extensions); got != want {
		return fmt.Errorf("%w: checksum is %08x, stored %08x", errRecord, got, want)
	}
	out.Extensions = nil
	return nil
}

var errRecord = errors.New("log record is damaged")

const recordSumSize = 4

// recordSum covers index, term, type and data. It is stored in the record's
// Extensions, the field raft leaves to middleware.
func recordSum(r *raft.Log) uint32 {
	var head [17]byte
	binary.LittleEndian.PutUint64(head[0:], r.Index)
	binary.LittleEndian.PutUint64(head[8:], r.Term)
	head[16] = byte(r.Type)
	return crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, r.Data)
}

// StoreLog implements raft.LogStore.
func (l *logStore) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore. The first error is the last call that
// reaches the disk, unless it wraps ErrDiskFull.
func (l *logStore) StoreLogs(logs []*raft.Log) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	// After a failed sync the kernel may have dropped the dirty pages, and a later sync would succeed without them.
	if err := l.latchedError(); err != nil {
		return err
	}
	sealed, size := sealRecords(logs)
	if l.files != nil {
		// An empty log that goes on at another index begins a new segment.
		if last, _ := l.raw.LastIndex(); last == 0 && logs[0].Index != l.files.tailBase.Load() {
			if err := l.reserveSegment(); err != nil {
				return err
			}
		}
		l.files.isEssential = isEssential(logs)
		l.files.large.withhold(sealed)
		defer l.files.large.forget()
	}
	defer l.syncs.AddSince(time.Now())
	err := l.underWatchdog(func() error { return l.raw.StoreLogs(sealed) })
	if errors.Is(err, ErrDiskFull) && l.files != nil {
		l.files.room.isShort.Store(true)
		return err
	}
	if err != nil {
		return l.fail(fmt.Errorf("%w: storing entry %d in %s: %w", ErrFatal, logs[0].Index, l.dir, err))
	}
	l.stored.Add(size)
	// The watchdog may have failed the store while the write hung. The entries are not acknowledged then.
	return l.latchedError()
}

// underWatchdog latches the store if a write hangs.
func (l *logStore) underWatchdog(write func() error) error {
	defer watch(l.stall, func() {
		_ = l.fail(fmt.Errorf("%w: a log write in %s takes longer than %s; the disk hangs", ErrFatal, l.dir, l.stall))
	}).stop()
	return write()
}

// sealRecords copies the records and adds their checksums.
func sealRecords(logs []*raft.Log) (sealed []*raft.Log, size int64) {
	copies := make([]raft.Log, len(logs))
	sealed = make([]*raft.Log, len(logs))
	for i, log := range logs {
		copies[i] = *log
		copies[i].Extensions = binary.LittleEndian.AppendUint32(nil, recordSum(log))
		sealed[i] = &copies[i]
		size += int64(len(log.Data)) + 64
	}
	return sealed, size
}

// DeleteRange implements raft.LogStore.
func (l *logStore) DeleteRange(lo, hi uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.latchedError(); err != nil {
		return err
	}
	if last, _ := l.raw.LastIndex(); hi >= last && last > 0 { // the log then goes on in a new segment
		if err := l.reserveSegment(); err != nil {
			return err
		}
	}
	if err := l.underWatchdog(func() error { return l.raw.DeleteRange(lo, hi) }); err != nil {
		return l.fail(fmt.Errorf("%w: cutting entries %d to %d in %s: %w", ErrFatal, lo, hi, l.dir, err))
	}
	return nil
}

// deleteBefore deletes all entries below index.
func (l *logStore) deleteBefore(index uint64) error {
	first, err := l.FirstIndex()
	if err != nil || first == 0 || first >= index {
		return err
	}
	return l.DeleteRange(first, index-1)
}

// Set implements raft.StableStore.
func (l *logStore) Set(key, val []byte) error {
	return l.stable(func() error { return l.raw.Set(key, val) })
}

// Get implements raft.StableStore.
func (l *logStore) Get(key []byte) (val []byte, err error) {
	err = l.stable(func() error { val, err = l.raw.Get(key); return err })
	return val, err
}

// SetUint64 implements raft.StableStore.
func (l *logStore) SetUint64(key []byte, val uint64) error {
	return l.stable(func() error { return l.raw.SetUint64(key, val) })
}

// GetUint64 implements raft.StableStore. A missing key reads as 0.
func (l *logStore) GetUint64(key []byte) (v uint64, err error) {
	err = l.stable(func() error { v, err = l.raw.GetUint64(key); return err })
	// raft-wal and raft's in-memory store have no error value for a missing key.
	if err != nil && err.Error() == "not found" {
		return 0, nil
	}
	return v, err
}

// stable does something with the stable store. Where bits of its file have flipped, bbolt reads beyond what it has mapped, which would end
// the process, or panics: both are damage.
func (l *logStore) stable(do func() error) (err error) {
	defer recoverDamage(l.group, filepath.Join(l.dir, metadb.FileName), &err)
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	return do()
}

// fail latches the store and reports the first failure.
func (l *logStore) fail(err error) error {
	if l.failed.CompareAndSwap(nil, &err) {
		go l.fatal(err)
	}
	return err
}

func (l *logStore) latchedError() error {
	if p := l.failed.Load(); p != nil {
		return *p
	}
	return nil
}

// Close releases the files.
func (l *logStore) Close() error {
	if w, ok := l.raw.(*wal.WAL); ok {
		return w.Close()
	}
	return nil
}

// rotateNext makes the next append the last one of its segment.
func (l *logStore) rotateNext() {
	if l.files != nil {
		l.files.seal.Store(true)
	}
}

// endSegmentOf returns the index through which the log must be deleted for the file with an entry to go. If that is the last
// file, it ends with the next append.
func (l *logStore) endSegmentOf(index uint64) uint64 {
	if l.files == nil {
		return index
	}
	for _, f := range l.segments() {
		if f.base > index {
			return f.base - 1
		}
	}
	if sealed := l.files.sealedThrough.Load(); sealed >= index { // the next file is being made
		return sealed
	}
	l.rotateNext()
	last, _ := l.LastIndex()
	return max(index, last)
}

// beginsAfter says whether no entry up to index is left, in the log or in its files.
func (l *logStore) beginsAfter(index uint64) bool {
	first, err := l.FirstIndex()
	files := l.segments()
	if err != nil || first != 0 && first <= index {
		return false
	}
	return len(files) == 0 || files[0].base > index || first == 0 && len(files) == 1
}

// diskBytes returns the size of all segment files.
func (l *logStore) diskBytes() int64 {
	var n int64
	for _, f := range l.segments() {
		if st, err := os.Stat(f.path); err == nil {
			n += st.Size()
		}
	}
	return n
}

// segmentFile is one log segment on disk.
type segmentFile struct {
	path string
	base uint64 // index of its first entry
	id   uint64 // never used twice in a log
}

// segments lists the segment files in log order.
func (l *logStore) segments() []segmentFile { return listSegments(l.dir) }

func listSegments(dir string) []segmentFile {
	if dir == "" {
		return nil
	}
	var files []segmentFile
	for _, name := range findfiles.In(dir, "*.wal") {
		var base, id uint64
		if n, _ := fmt.Sscanf(filepath.Base(name), "%020d-%016x.wal", &base, &id); n == 2 {
			files = append(files, segmentFile{name, base, id})
		}
	}
	return files
}

// segmentOf names the file an entry lies in.
func (l *logStore) segmentOf(index uint64) string {
	path := l.dir
	for _, f := range l.segments() {
		if f.base <= index {
			path = f.path
		}
	}
	return path
}

var (
	_ raft.LogStore    = (*logStore)(nil)
	_ raft.StableStore = (*logStore)(nil)
)

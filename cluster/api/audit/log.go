// Package audit implements the audit log of one node: lines of JSON in append-only files, in which each line has the hash of the one
// before. It does not decide what is recorded, and removes neither secrets nor values: cluster/api does both.
//
// An event goes through these steps:
//
//  1. Record adds it to the pending entries in memory. Equal events share one entry, which counts them.
//  2. Flush numbers the pending entries, chains their hashes, and appends them with one fsync (store.go). A timer calls it a second
//     after the first pending event. Commit calls it at once, for a request that must not run before its entry is durable.
//  3. Retention removes whole files, the oldest first, and records that it did (retention.go).
//
// Invariants:
//
//   - Entries are numbered without gaps, and the chain of hashes continues across files and restarts. [Verify] checks both.
//   - An entry stays pending until it is durable. The remains of a failed write are truncated before the next one.
//   - Record never waits for the disk, and its memory is bounded: beyond maxPending entries, events are only counted.
//   - Log.writing is taken before Log.mu. Only writing is held during I/O.
package audit

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// Event says who requested what, and how it ended.
type Event struct {
	Who       string `json:"who,omitempty"`
	Client    string `json:"client,omitempty"`
	Base      string `json:"base,omitempty"`
	Action    string `json:"action"`
	Statement string `json:"statement,omitempty"`
	Outcome   string `json:"outcome"` // Started, OK, or the code of an error
}

// The outcomes that are no errors.
const (
	Started = "started"
	OK      = "ok"
)

// Entry is a line of the log. Equal events between two writes share one, so that a busy dashboard costs a line a second.
type Entry struct {
	Number uint64    `json:"entry"` // from 1
	Time   time.Time `json:"time"`  // of the first request
	Event
	Requests int64  `json:"requests"`
	Rows     int64  `json:"rows"`    // answered
	Written  int64  `json:"written"` // rows stored, changed or deleted
	Previous string `json:"previous"`
	// Hash is the SHA-256 of the line with its newline. The file has it in the next line's Previous.
	Hash string `json:"hash,omitempty"`
}

const (
	flushAfter = time.Second
	flushAt    = 4096    // pending entries that cause a flush at once
	maxPending = 1 << 16 // beyond it, while the disk fails, events are only counted
)

// overflow stands for the events that came while maxPending entries were pending.
var overflow = Event{Action: "not recorded", Outcome: "UNAVAILABLE"}

var errClosed = errors.New("the audit log is closed")

// Log is the audit log. Its methods are safe for concurrent use.
type Log struct {
	logger   *slog.Logger
	failures atomic.Int64

	mu      sync.Mutex
	pending []*Entry
	open    map[Event]*Entry // the pending entries that no flush has taken yet, so that equal events may still join them
	timer   *time.Timer      // runs while something is pending

	writing  sync.Mutex // guards what follows
	store    store
	last     *Entry // the newest durable entry; nil before the first write
	closed   bool
	pruning  *time.Timer // nil without a bound of age
	prunedAt string      // the file that was being written at the last pruning after a write
}

// New returns the log in a folder, which is made with the first entry. Without a folder the newest entries are kept in memory.
func New(dir string, logger *slog.Logger) *Log {
	l := &Log{logger: logger, open: map[Event]*Entry{}, store: &memory{}}
	if dir != "" {
		l.store = &folder{dir: dir, fileBytes: fileBytes}
	}
	return l
}

// Record adds an event, which is on disk about a second later.
func (l *Log) Record(e Event, rows, written int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.pending) >= maxPending {
		e = overflow
	}
	l.add(e, rows, written)
}

// add counts an event in its open entry, or begins a new one. The caller holds mu.
func (l *Log) add(e Event, rows, written int64) {
	entry := l.open[e]
	if entry == nil {
		entry = &Entry{Time: time.Now().UTC().Truncate(time.Millisecond), Event: e}
		l.open[e] = entry
		l.pending = append(l.pending, entry)
		l.schedule()
		if len(l.pending) == flushAt {
			l.timer.Reset(0)
		}
	}
	entry.Requests++
	entry.Rows += rows
	entry.Written += written
}

// schedule starts the timer of the next flush, unless it runs. The caller holds mu.
func (l *Log) schedule() {
	if l.timer != nil {
		return
	}
	l.timer = time.AfterFunc(flushAfter, func() {
		if err := l.Flush(); err != nil && !errors.Is(err, errClosed) {
			l.logger.Error("the audit log cannot be written; exports and new access are refused until it can", "err", err)
		}
	})
}

// Commit adds an event and returns when it is on disk.
func (l *Log) Commit(e Event) error {
	// Flushing first bounds the pending entries: while the disk fails, Commit adds none.
	if err := l.Flush(); err != nil {
		return err
	}
	l.mu.Lock()
	l.add(e, 0, 0)
	l.mu.Unlock()
	return l.Flush()
}

// Flush makes the pending entries durable. After a failure they stay pending, and a timer tries again.
func (l *Log) Flush() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.closed {
		return errClosed
	}
	// Take the pending entries, and close them to further events, so that they can be encoded without holding mu.
	l.mu.Lock()
	batch := l.pending
	clear(l.open)
	if l.timer != nil {
		l.timer.Stop()
		l.timer = nil
	}
	l.mu.Unlock()
	if len(batch) == 0 {
		return nil
	}

	err := l.write(batch)
	if err != nil {
		l.failures.Add(1)
	}
	// Prune when a new file was begun, and after a failure, which may be a full disk.
	if f, ok := l.store.(*folder); ok && (err != nil || f.current != l.prunedAt) {
		l.prunedAt = f.current
		l.prune()
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		// Entries that were recorded during the write stay pending.
		l.pending = append([]*Entry(nil), l.pending[len(batch):]...)
		return nil
	}
	// Reopen the overflow entry, or each failed flush would add another one beyond the bound.
	if newest := batch[len(batch)-1]; newest.Event == overflow && l.open[overflow] == nil {
		l.open[overflow] = newest
	}
	l.schedule()
	return err
}

// write appends a batch to the chain. The caller holds writing.
func (l *Log) write(batch []*Entry) (err error) {
	// The first write continues the chain that an earlier process has left.
	if l.last == nil {
		l.last, err = l.store.resume()
		if err != nil {
			return err
		}
	}
	var lines []byte
	last := Entry{Number: l.last.Number, Hash: l.last.Hash}
	for _, e := range batch {
		e.Number = last.Number + 1
		e.Previous = last.Hash
		line, err := json.Marshal(e)
		if err != nil {
			return err
		}
		line = append(line, '\n')
		last.Number = e.Number
		last.Hash = hashOf(line)
		lines = append(lines, line...)
	}
	if err := l.store.append(batch[0].Number, lines); err != nil {
		return err
	}
	// The chain moves on only now. After a failure the same batch gets the same numbers again.
	l.last = &last
	return nil
}

func hashOf(line []byte) string {
	sum := sha256.Sum256(line)
	return hex.EncodeToString(sum[:])
}

// Close writes what is pending. Later events are not written.
func (l *Log) Close() error {
	err := l.Flush()
	if err == nil {
		// The first flush may have removed old files, and recorded that.
		err = l.Flush()
	}
	l.writing.Lock()
	defer l.writing.Unlock()
	l.closed = true
	if l.pruning != nil {
		l.pruning.Stop()
	}
	return err
}

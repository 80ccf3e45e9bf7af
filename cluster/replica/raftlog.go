package replica

import (
	"bytes"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/musterdb/muster/cluster/replica/command"
)

// raftLog is the log store as a running raft sees it. It follows the configurations that pass, keeps the newest entries in memory,
// and answers where raft would loop or panic over an entry that is gone.
type raftLog struct {
	*logStore
	g     *Group
	cache entryCache

	latest, previous atomic.Pointer[membership] // only the latest can be uncommitted
	// staleEnd is where raft believes the log to end after it has removed it for an image, until the next append.
	staleEnd atomic.Uint64
	terms    atomic.Uint64 // how often the term has risen

	term, voteTerm uint64 // belong to raft's main loop
}

var (
	keyVoteTerm      = []byte("LastVoteTerm")
	keyVoteCandidate = []byte("LastVoteCand")
)

// placeholder stands for an entry that the log does not have. It is neither applied nor sent.
func placeholder(index, term uint64) raft.Log {
	return raft.Log{Index: index, Term: term, Type: raft.LogNoop, Extensions: []byte{0}}
}

// isPlaceholder relies on logStore.GetLog, which returns no extensions.
func isPlaceholder(log *raft.Log) bool { return len(log.Extensions) > 0 }

// IsMonotonic implements raft.MonotonicLogStore: a received image replaces the whole log.
func (*raftLog) IsMonotonic() bool { return true }

// GetLog implements raft.LogStore.
func (l *raftLog) GetLog(index uint64, out *raft.Log) error {
	if l.cache.get(index, out) {
		return nil
	}
	err := l.logStore.GetLog(index, out)
	if err == nil {
		l.deferData(out)
		return nil
	}
	if first, _ := l.FirstIndex(); errors.Is(err, raft.ErrLogNotFound) || first == 0 || index < first { // or cut while it was read
		return l.getMissing(index, out)
	}
	damage := &DamageError{Group: l.group, File: l.segmentOf(index), Offset: -1, Index: index, What: "the log entry cannot be read", Err: err}
	// The state machine has what an applied entry did, so an image can replace it. Any other entry is lost to this replica.
	if index <= l.g.Applied() {
		damage.Remedy = "it was applied before, so a snapshot replaces it"
		if l.g.purge.request(index) {
			l.g.cfg.Logger.Error("the log is damaged", "err", damage)
		}
		return damage
	}
	damage.Remedy = remedyRebuild
	l.g.halt(damage) // raft would end the process with a panic
	*out = placeholder(index, 0)
	return nil
}

// getMissing answers for an entry that the log does not have.
func (l *raftLog) getMissing(index uint64, out *raft.Log) error {
	// Raft keeps its old last index beside a received image, and rejects every entry up to that because it cannot compare it
	// (hashicorp/raft#697). An entry of no term differs from all, so raft overwrites it.
	if index > l.g.Applied() && index <= l.staleEnd.Load() {
		*out = placeholder(index, 0)
		return nil
	}
	// A leader needs the term of an image's last entry to send the entries after it.
	if term := l.g.images.termAt(index); term != 0 {
		*out = placeholder(index, term)
		return nil
	}
	return raft.ErrLogNotFound
}

// StoreLog implements raft.LogStore.
func (l *raftLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (l *raftLog) StoreLogs(logs []*raft.Log) error {
	// The mark that CutLog writes ends its segment, so that the segment can be deleted without waiting for it to fill.
	for _, log := range logs {
		if log.Type == raft.LogCommand && command.PeekMark(log.Data) == command.MarkCut {
			l.rotateNext()
		}
	}
	if err := l.logStore.StoreLogs(logs); err != nil {
		return err
	}
	l.staleEnd.Store(0)
	// A configuration is in force as soon as it is in the log, committed or not (section 6 of the Raft paper).
	for _, log := range logs {
		if log.Type == raft.LogConfiguration {
			l.previous.Store(l.latest.Swap(decodeMembership(log.Index, log.Data)))
		}
	}
	if l.g.replicated() {
		l.cache.add(logs, l.g.cfg.Limits.BufferBytes)
	}
	return nil
}

// DeleteRange implements raft.LogStore. Raft removes only the end of the log, or all of it.
func (l *raftLog) DeleteRange(lo, hi uint64) error {
	if err := l.g.failure(); err != nil {
		return err // raft may have taken a damaged entry for one of another leader
	}
	// A full disk must refuse this before anything is forgotten.
	if last, _ := l.LastIndex(); last > 0 {
		if err := l.reserveSegment(); err != nil {
			return err
		}
	}
	// What was derived from the entries goes before them, so that nobody reads from memory what the log no longer has.
	l.cache.dropThrough(hi)
	// A truncated configuration was uncommitted, so the one before it is in force again.
	if l.latest.Load().index >= lo {
		l.latest.Store(l.previous.Load())
	}
	l.staleEnd.Store(hi)
	// The last index of the sealed segment may be among the deleted ones, and be given out again.
	if l.files != nil {
		l.files.sealedThrough.Store(0)
	}
	return l.logStore.DeleteRange(lo, hi)
}

// compactThrough deletes the beginning of the log. It never deletes entry 1 alone: raft sends an image only if it misses an entry, and an
// image at that index would stand for it.
func (l *raftLog) compactThrough(index uint64) error {
	if index <= 1 {
		return nil
	}
	l.cache.dropThrough(index)
	err := l.deleteBefore(index + 1)
	if errors.Is(err, ErrDiskFull) && index > 2 {
		// Only deleting the last entry needs a new segment. The segments before that entry make room for it.
		if err = l.deleteBefore(index); err == nil {
			err = l.deleteBefore(index + 1)
		}
	}
	return err
}

// SetUint64 implements raft.StableStore. Raft panics if it cannot store its term; here the replica stops, and answers nobody.
func (l *raftLog) SetUint64(key []byte, value uint64) error {
	// The term is only remembered here. Set stores it after the candidate.
	if bytes.Equal(key, keyVoteTerm) {
		l.voteTerm = value
		return nil
	}
	if bytes.Equal(key, keyCurrentTerm) {
		if value == l.term {
			return nil
		}
		l.term = value
		l.terms.Add(1)
	}
	_ = l.storeStable(func() error { return l.logStore.SetUint64(key, value) })
	return nil
}

// Set implements raft.StableStore. Raft stores a vote's term before its candidate. A crash between the two would turn the last vote
// into one of the new term, which raft repeats without looking at the candidate's log. So the term is stored second.
func (l *raftLog) Set(key, value []byte) error {
	return l.storeStable(func() error {
		if err := l.logStore.Set(key, value); err != nil || !bytes.Equal(key, keyVoteCandidate) {
			return err
		}
		return l.logStore.SetUint64(keyVoteTerm, l.voteTerm)
	})
}

func (l *raftLog) storeStable(store func() error) error {
	if err := l.latchedError(); err != nil {
		return err
	}
	if err := l.underWatchdog(store); err != nil {
		return l.fail(fmt.Errorf("%w: storing term and vote in %s: %w", ErrFatal, l.dir, err))
	}
	return l.latchedError()
}

// entryCache holds the end of the log, which a leader reads for each follower, and a follower to apply it.
type entryCache struct {
	mu      sync.Mutex
	entries []raft.Log // without gaps
	bytes   int
}

const cachedEntries = 256

func (c *entryCache) add(logs []*raft.Log, maxBytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.entries); n > 0 && c.entries[n-1].Index+1 != logs[0].Index {
		c.entries = nil
		c.bytes = 0
	}
	for _, log := range logs {
		c.entries = append(c.entries, *log)
		c.bytes += len(log.Data)
	}
	for len(c.entries) > cachedEntries || c.bytes > maxBytes {
		c.dropFirst()
	}
}

func (c *entryCache) dropFirst() {
	c.bytes -= len(c.entries[0].Data)
	c.entries[0] = raft.Log{}
	c.entries = c.entries[1:]
}

func (c *entryCache) dropThrough(index uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.entries) > 0 && c.entries[0].Index <= index {
		c.dropFirst()
	}
}

func (c *entryCache) get(index uint64, out *raft.Log) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.entries); n == 0 || index < c.entries[0].Index || index > c.entries[n-1].Index {
		return false
	}
	*out = c.entries[index-c.entries[0].Index]
	return true
}

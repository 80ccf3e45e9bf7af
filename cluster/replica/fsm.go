package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/musterdb/muster/cluster/replica/command"
)

// Result is what became of a proposed command.
type Result struct {
	Index uint64 // log index of the command
	Stamp int64  // its stamp, ms
	Value any    // what StateMachine.Apply returned, unless that was an error
	Err   error  // the state machine's refusal, or ErrProducerFenced
	// Duplicate: a command with this producer, epoch and sequence took effect
	// before; this one changed nothing.
	Duplicate bool
}

// machine is the raft FSM: it decodes, deduplicates and guards, and hands what
// is left to the state machine. Its fields belong to the apply goroutine (the
// opening goroutine before raft runs), unless they say otherwise.
type machine struct {
	group      string
	sm         StateMachine
	mu         sync.Mutex // held while entries are applied: a pin for a backup is taken by another goroutine
	producers  *producerTable
	owners     Owners // nil while all producers are in one share
	behaviours []Behaviour
	version    atomic.Uint64 // of the cluster, whose behaviour it is
	origin     uint64        // see Part.Origin; it changes with the version and at each restore
	applied    uint64
	term       uint64 // of the entry at applied
	config     uint64 // index of the newest raft configuration
	configData []byte // that configuration, encoded
	cut        uint64 // index of the newest cut mark
	stamp      int64  // the newest one, ms
	// steady is stamp without its leaps: it advances by maxStep at most from one command to the next. Producers expire by it, so
	// that a clock that once runs ahead does not make a group forget them.
	steady int64

	entry      *raft.Log // that is being applied
	skips      []entryNote
	onPoison   func(*PoisonError, entryNote)
	onHashMark func(index uint64, mark command.Mark) // nil while the log is replayed

	progress        progress // published; any goroutine
	published       atomic.Int64
	leaps           atomic.Int64          // stamp less steady
	reached         atomic.Uint64         // index of the newest entry that was more than a mark, or a later one
	halted          atomic.Pointer[error] // why nothing more is applied
	purge           purge
	rate            applyRate
	bytes           atomic.Int64  // command bytes applied since the start of this process
	captured        atomic.Int64  // bytes at the last Snapshot
	capturedVersion atomic.Uint64 // of the cluster, at the last Snapshot or restore
	stall           atomic.Int64  // ns for which it held Apply back
	// spent is the ns that applying has taken since the start of this process, spentBefore up to the last Snapshot.
	spent, spentBefore atomic.Int64
}

func newMachine(cfg Config) *machine {
	m := &machine{group: cfg.Name, sm: cfg.StateMachine, behaviours: cfg.Behaviours, producers: newProducerTable(0, 0)}
	m.purge.wake = make(chan struct{}, 1)
	m.useVersion(1)
	return m
}

// Apply implements raft.FSM.
func (m *machine) Apply(log *raft.Log) any { return m.ApplyBatch([]*raft.Log{log})[0] }

// ApplyBatch implements raft.BatchingFSM. Raft passes configuration entries
// too; seeing them lets a snapshot cover them on a quiet group. The clock is
// read here, outside of apply, for the estimate of replay time only.
func (m *machine) ApplyBatch(logs []*raft.Log) []any {
	results := make([]any, len(logs))
	m.mu.Lock()
	defer m.mu.Unlock()
	start := time.Now()
	size := 0
	for i, log := range logs {
		m.entry = log
		results[i] = m.applyEntry(log)
		size += len(log.Data)
		m.term = log.Term
		if log.Type == raft.LogConfiguration {
			m.config = log.Index
			m.configData = log.Data
		}
	}
	m.entry = nil
	took := time.Since(start)
	m.rate.add(size, took)
	m.spent.Add(int64(took))
	// Indexes are published once for the batch, after all of its entries are applied.
	m.publish()
	return results
}

// commandLists holds memory for the commands of an entry that small writes share.
var commandLists = sync.Pool{New: func() any { return new([16]command.Command) }}

// applyEntry applies one log entry and returns the Results of its commands or an error. In a list, the commands after
// one that is refused are not applied and have no Result.
func (m *machine) applyEntry(log *raft.Log) any {
	if p := m.halted.Load(); p != nil {
		return *p
	}
	if log.Index <= m.applied {
		return fmt.Errorf("replica: group %s: entry %d was applied before, state is at %d", m.group, log.Index, m.applied)
	}
	// An entry that an operator has skipped is also purged from the log, so that no new member receives it.
	skipped := slices.ContainsFunc(m.skips, func(n entryNote) bool { return n.index == log.Index && n.sum == recordSum(log) })
	if skipped {
		m.purge.request(log.Index)
	}
	if log.Type != raft.LogCommand || skipped {
		m.applied = log.Index
		return []Result{{Index: log.Index, Stamp: m.stamp}}
	}
	spare := commandLists.Get().(*[16]command.Command)
	list, err := command.DecodeAllIn(spare[:], log.Data)
	if err != nil {
		return m.quarantine(log.Index, err, "")
	}
	defer commandLists.Put(spare)
	defer clear(list)
	results, err := m.applyTogether(log.Index, list)
	if err != nil {
		return err
	}
	// results has either all commands or none.
	for i := len(results); i < len(list); i++ {
		res, err := m.applyCommand(log.Index, &list[i])
		if err != nil {
			return err
		}
		results = append(results, res)
		if res.Err != nil {
			break
		}
	}
	m.applied = log.Index
	// Marks do not count as reached: to lose one loses no write.
	if len(list) > 1 || list[0].Kind != command.KindMark {
		m.reached.Store(log.Index)
	}
	m.bytes.Add(int64(len(log.Data)))
	return results
}

// applyTogether applies the commands of a list if the state machine does that with them at once. It returns no result
// if they are still to be applied.
func (m *machine) applyTogether(index uint64, list []command.Command) (results []Result, err error) {
	sm, able := m.sm.(Together)
	if !able || len(list) < 2 || !m.allFresh(list) {
		return nil, nil
	}
	var values []any
	err = m.guarded(index, func() { values = sm.ApplyTogether(index, list) })
	results = slices.Grow(results, len(values))
	for i, value := range values {
		m.record(&list[i])
		results = append(results, Result{Index: index, Stamp: m.stamp, Value: value})
	}
	return results, err
}

// allFresh makes all commands of a list have the stamp of the group's clock, and says whether none has taken effect before, and
// recording one does not change what the next is.
func (m *machine) allFresh(list []command.Command) bool {
	for i := range list {
		if list[i].Kind == command.KindMark || list[i].Stamp != list[0].Stamp || !m.mayFollow(list[:i], list[i].Producer) {
			return false
		}
	}
	// The clock advances before the producers are checked, as in applyCommand: it may expire some of them.
	m.advance(list[0].Stamp)
	for i := range list {
		list[i].Stamp = m.stamp
		list[i].Cluster = m.version.Load()
		if p := list[i].Producer; !p.IsZero() && m.producers.classify(p, m.steady) != fresh {
			return false
		}
	}
	return true
}

// mayFollow says whether a producer's command may be applied together with earlier ones of its list: those of the same producer
// are of its epoch and have lower numbers.
func (m *machine) mayFollow(earlier []command.Command, p command.Producer) bool {
	mixes := m.behaviours[m.version.Load()-1].MixesProducers
	if p.IsZero() {
		return mixes
	}
	for _, cmd := range slices.Backward(earlier) {
		if last := cmd.Producer; last.ID == p.ID {
			return last.Epoch == p.Epoch && last.Seq < p.Seq
		}
		if !mixes {
			return false
		}
	}
	return true
}

// applyCommand is a pure function of the machine's state and its arguments.
func (m *machine) applyCommand(index uint64, cmd *command.Command) (Result, error) {
	// A raise of the cluster's version comes first, so that the mark itself is applied under the new version.
	if cmd.Kind == command.KindMark && cmd.SchemaVersion > m.version.Load() {
		if err := m.checkVersion(cmd.SchemaVersion); err != nil {
			return Result{}, m.quarantine(index, err, "")
		}
		m.useVersion(cmd.SchemaVersion)
	}
	m.advance(cmd.Stamp)
	cmd.Cluster = m.version.Load()
	if cmd.Kind == command.KindMark {
		m.stamp = cmd.Stamp // a leader whose clock was ahead sets it back by a mark
		return Result{Index: index, Stamp: m.stamp}, m.applyMark(index, cmd.Payload)
	}
	// A duplicate, or a command of a fenced epoch, never reaches the state machine.
	res := Result{Index: index, Stamp: cmd.Stamp}
	if !cmd.Producer.IsZero() {
		switch m.producers.classify(cmd.Producer, m.steady) {
		case duplicate:
			res.Duplicate = true
			return res, nil
		case fenced:
			res.Err = ErrProducerFenced
			return res, nil
		}
	}
	var value any
	if err := m.guarded(index, func() { value = m.sm.Apply(index, cmd) }); err != nil {
		return Result{}, err
	}
	if refusal, ok := value.(error); ok {
		res.Err = refusal
		return res, nil
	}
	res.Value = value
	// The producer is recorded last, and only for a command that took effect: one that was refused may be sent again.
	m.record(cmd)
	return res, nil
}

// record notes the producer of a command that took effect, if it has one.
func (m *machine) record(cmd *command.Command) {
	var in shareID
	if m.owners != nil {
		owner, gone := m.owners.OwnerOf(cmd)
		if gone {
			m.producers.forget(owner)
		} else if cmd.Producer.Purpose != command.ForAnything {
			in = shareID{owner, cmd.Producer.Purpose}
		}
	}
	if !cmd.Producer.IsZero() {
		m.producers.record(cmd.Producer, in, m.steady)
	}
}

func (m *machine) applyMark(index uint64, payload []byte) error {
	mark, err := command.DecodeMark(payload)
	if err != nil {
		return m.quarantine(index, err, "")
	}
	if mark == command.MarkCut {
		m.cut = index
	} else if mark != command.MarkPlain && m.onHashMark != nil {
		return m.guarded(index, func() { m.onHashMark(index, mark) })
	}
	return nil
}

// maxStep is how far steady goes on from one command to the next.
const maxStep = 24 * time.Hour

// advance moves the group's clocks forward to a stamp. An older stamp changes nothing.
func (m *machine) advance(stamp int64) {
	if stamp > m.stamp {
		m.steady += min(stamp-m.stamp, maxStep.Milliseconds())
		m.stamp = stamp
	}
}

// guarded calls the state machine and turns a panic into poison.
func (m *machine) guarded(index uint64, call func()) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = m.quarantine(index, p, string(debug.Stack()))
		}
	}()
	call()
	return nil
}

// quarantine halts the machine at the entry that is being applied, and returns the PoisonError.
func (m *machine) quarantine(index uint64, cause any, stack string) error {
	p := &PoisonError{Group: m.group, Index: index, Cause: cause, Stack: stack}
	if m.onPoison != nil {
		m.onPoison(p, entryNote{index, recordSum(m.entry)})
	}
	err := error(p)
	m.halted.Store(&err)
	return err
}

// publish makes progress visible to waiters.
func (m *machine) publish() {
	// The stamp is published before the index: a reader that is woken by the index must see a clock that covers the write.
	m.published.Store(m.stamp)
	m.leaps.Store(m.stamp - m.steady)
	m.progress.advance(m.applied)
	m.purge.request(m.cut)
}

// Snapshot implements raft.FSM. Apart from the state machine's pin it copies
// the producer table (up to 49 bytes a session).
func (m *machine) Snapshot() (raft.FSMSnapshot, error) { return m.capture() }

// capture pins the state for an image of the group's own.
func (m *machine) capture() (*pinned, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	began := time.Now()
	state, err := m.pinLocked()
	if err != nil {
		return nil, err
	}
	// The counters are remembered with the pin. They count for the policy only once the image is durable, see noteImage.
	m.stall.Store(int64(time.Since(began)))
	m.captured.Store(m.bytes.Load())
	m.capturedVersion.Store(m.version.Load())
	m.spentBefore.Store(m.spent.Load())
	return state, nil
}

func (m *machine) pinLocked() (*pinned, error) { return m.pinWith(m.sm.Snapshot, m.producers) }

func (m *machine) pinWith(snapshot func() (Image, error), producers *producerTable) (*pinned, error) {
	if p := m.halted.Load(); p != nil {
		return nil, *p
	}
	image, err := snapshot()
	if err != nil {
		return nil, err
	}
	version := m.version.Load()
	return &pinned{
		image: image, index: m.applied, stamp: m.stamp, head: m.appendHead(nil, producers), term: m.term, config: m.configData, configIndex: m.config,
		version: version, origin: m.origin, inParts: m.behaviours[version-1].ImageParts,
	}, nil
}

// The group's own part stands before the state machine's bytes in an image.
// Version 1 of its head has no steady clock, version 2 no version of the cluster, version 3 no cut mark, and version 4 no shares
// of producers.
const (
	headName    = "MUSTREP"
	headVersion = 5
)

func (m *machine) appendHead(b []byte, producers *producerTable) []byte {
	b = append(append(b, headName...), '0'+headVersion)
	b = binary.LittleEndian.AppendUint64(b, m.applied)
	b = binary.LittleEndian.AppendUint64(b, uint64(m.stamp))
	b = binary.LittleEndian.AppendUint64(b, uint64(m.steady))
	b = binary.LittleEndian.AppendUint64(b, m.version.Load())
	b = binary.LittleEndian.AppendUint64(b, m.cut)
	return producers.appendTo(b)
}

// pinned is a raft.FSMSnapshot.
type pinned struct {
	image Image
	head  []byte
	index uint64
	stamp int64

	term        uint64
	config      []byte
	configIndex uint64

	version uint64 // of the cluster
	origin  uint64
	inParts bool
}

// Persist implements raft.FSMSnapshot; raft closes or cancels the sink.
func (p *pinned) Persist(sink raft.SnapshotSink) error {
	// Raft's label may be ahead of the state machine, by entries that never reach it, but not the other way around.
	if k, ok := sink.(*imageSink); ok {
		if p.index > k.meta.index {
			return fmt.Errorf("replica: state is at %d, ahead of raft's %d", p.index, k.meta.index)
		}
		k.meta.fsmIndex = p.index
		k.meta.stamp = p.stamp
	}
	if _, err := sink.Write(p.head); err != nil {
		return err
	}
	_, err := p.image.WriteTo(sink)
	return err
}

// Release implements raft.FSMSnapshot.
func (p *pinned) Release() { p.image.Release() }

// restoreAt replaces the state by an image, and takes its place in the log from the manifest.
func (m *machine) restoreAt(r io.Reader, image *manifest) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.restore(r); err != nil {
		return err
	}
	m.applied = max(m.applied, image.index)
	m.term = image.term
	m.config = image.configIndex
	m.configData = image.config
	m.captured.Store(m.bytes.Load())
	m.capturedVersion.Store(m.version.Load())
	m.spentBefore.Store(m.spent.Load())
	m.publish()
	return nil
}

// restore reads an image. The machine changes only if all of it was read and,
// the reader being a frameReader, verified.
func (m *machine) restore(r io.Reader) error {
	head, err := readHead(r)
	if err != nil {
		return err
	}
	if err := m.checkVersion(head.version); err != nil {
		return err
	}
	producers := newProducerTable(m.producers.max, m.producers.ttl)
	if err := producers.readFrom(r, head.producers, head.shares); err != nil {
		return fmt.Errorf("producers: %w", err)
	}
	// The state machine comes after all else that can be refused: it replaces its state in this call, which cannot be undone.
	if err := m.sm.Restore(r); err != nil {
		return err
	}
	// Bytes that the state machine left unread were not verified either.
	if n, err := io.Copy(io.Discard, r); err != nil || n > 0 {
		return errors.Join(fmt.Errorf("%w: the state machine left %d bytes", errUnread, n), err)
	}
	m.producers.replace(producers)
	m.applied = head.applied
	m.stamp = head.stamp
	m.steady = head.steady
	m.useVersion(head.version)
	m.cut = head.cut
	m.reached.Store(head.applied)
	return nil
}

// imageHead is the group's own part of an image, but for the producers themselves.
type imageHead struct {
	applied       uint64
	stamp, steady int64
	version       uint64 // of the cluster
	cut           uint64
	producers     uint32
	shares        bool // each producer names its share
}

func readHead(r io.Reader) (h imageHead, err error) {
	b := make([]byte, len(headName)+1)
	if _, err := io.ReadFull(r, b); err != nil {
		return h, err
	}
	version, err := HeadVersion(b, headName, headVersion)
	if err != nil {
		return h, err
	}
	numbers := 1 + min(int(version), 4) // each version up to 4 has one more
	h.shares = version >= 5
	b = make([]byte, 8*numbers+4)
	if _, err := io.ReadFull(r, b); err != nil {
		return h, err
	}
	le := binary.LittleEndian
	h.applied = le.Uint64(b)
	h.stamp = int64(le.Uint64(b[8:]))
	// Defaults for the fields that older heads lack.
	h.steady = h.stamp
	h.version = 1
	if version >= 2 {
		h.steady = int64(le.Uint64(b[16:]))
	}
	if version >= 3 {
		h.version = le.Uint64(b[24:])
	}
	if version >= 4 {
		h.cut = le.Uint64(b[32:])
	}
	h.producers = le.Uint32(b[8*numbers:])
	return h, nil
}

// errUnread means that a state machine was swapped before its image was
// verified to the end, so it cannot be used.
var errUnread = errors.New("snapshot was not read to its end")

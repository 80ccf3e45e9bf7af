// Package fsm is the Raft state machine of a data group. It applies the group's commands to its shards, one shard for each base. It
// also writes and reads the group's images (Raft snapshots), and hashes its state so that replicas can be compared. It knows nothing of
// other groups, of leaders or of the catalog.
//
// [Machine.Apply] takes these steps for each committed command:
//
//  1. Read the base's id from the payload, and decode the rest.
//  2. Find the base's shard, or create it, unless the base was dropped.
//  3. Apply the change: through the shard's live segments if it has ever had any, and else directly. A base with channels
//     also logs what that does to consents and addresses.
//  4. Remember the result under the command's producer, for a retry that comes after a change of leader.
//
// Invariants:
//
//   - The state depends on the log alone. The only clock that affects it is the stamp in each command.
//   - A command is applied or refused alike on all replicas. One that this program is too old to understand panics, which stops the
//     replica: refusing it would let this replica diverge from newer ones.
//   - A base that was dropped never gets a shard again.
//   - [Machine.Restore] reads and verifies a whole image before it replaces any shard or feed.
package fsm

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/consentlog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// The kinds of commands of the data groups. A payload begins with the base's id (u32, little endian).
const (
	KindData = 2 // an encoded change follows
	KindLive = 3 // a command of package live follows
	KindPart = 4 // a live.Operation follows, and an encoded change that is a part of it

	KindConsents = 5 // a command of package consentlog follows
)

// EncodeData appends the payload of a data command to dst.
func EncodeData(dst []byte, base schema.BaseID, ch *change.Change) []byte {
	return change.Encode(binary.LittleEndian.AppendUint32(dst, uint32(base)), ch)
}

// AsPart turns the payload of a data command into that of a part of an operation.
func AsPart(op live.Operation, data []byte) []byte {
	part := append(make([]byte, 0, len(data)+live.OperationBytes), data[:4]...)
	return append(live.AppendOperation(part, op), data[4:]...)
}

// ChangeOffset returns where the encoded change begins in the payload of a command of the kinds KindData and KindPart.
func ChangeOffset(kind uint8) int {
	if kind == KindPart {
		return 4 + live.OperationBytes
	}
	return 4
}

// memories recycles the buffers into which changes are decoded. Nothing refers to a change once it is applied.
var memories = sync.Pool{New: func() any { return new(change.Memory) }}

var errNoBaseID = errors.New("the data command is shorter than its base id")

// data is what a command of the kinds KindData and KindPart says.
type data struct {
	base   schema.BaseID
	op     live.Operation
	change *change.Change
}

// decodeData reads such a command; the change aliases it and has its arrays in mem.
func decodeData(mem *change.Memory, cmd *command.Command) (d data, err error) {
	if len(cmd.Payload) < 4 {
		return d, errNoBaseID
	}
	rest := cmd.Payload[4:]
	d.base = schema.BaseID(binary.LittleEndian.Uint32(cmd.Payload))
	if cmd.Kind == KindPart {
		d.op, rest, err = live.ReadOperation(rest)
		if err != nil {
			return d, err
		}
	}
	d.change, err = change.DecodeIn(mem, rest)
	return d, err
}

func (d data) write(stamp int64) consentlog.Write {
	return consentlog.Write{Parts: d.change.Parts, Header: d.change.Header, Origin: d.op.Origin(), Stamp: stamp}
}

// Config is what a machine gets from its node.
type Config struct {
	Group int
	Alloc *slab.Allocator // shared by all shards of the node
	Cache *cache.Store    // the node's result cache
	Live  live.Config     // with the group's folder as that of the feed
	// Unsent is feed.Config.Unsent for each base. It may be nil.
	Unsent    func(schema.BaseID) (_ feed.Unsent, known bool)
	BulkCores BulkCores      // shared by all groups of the node
	Recent    *RecentResults // nil on a node without peers
	// Changed is called after each change of a shard. It must not block, and may be nil.
	Changed func(base schema.BaseID, hasLive bool)
	// LargeShardBytes is the memory from which a shard is stored and hashed in parts; 0 for the default.
	LargeShardBytes int64
	// AwaitMemory is that of engine.Shard.AwaitMemoryBy, and may be nil.
	AwaitMemory func(bytes int64) (release func())
	// MaxKeptBytes is the size up to which Restore keeps the old shards until it has the new ones. 0 is any.
	MaxKeptBytes int64
}

// Machine is the state machine of one data group: the shards of all bases that the group holds.
type Machine struct {
	cfg    Config
	mu     sync.RWMutex // guards the maps; shards have latches of their own
	shards map[schema.BaseID]*engine.Shard
	// dropped are the bases that were dropped here, whose ids are never used again: a write that was under
	// way when its base was dropped must not make a new shard.
	dropped map[schema.BaseID]bool
	// lives are the shards that have had live segments, through which their changes go. The map is replaced, never changed.
	lives    map[schema.BaseID]*live.Shard
	consents map[schema.BaseID]*consentlog.Log

	changed map[schema.BaseID]lastChange // for Apply, Snapshot and Restore, which never overlap

	partHashes map[schema.BaseID]*storage.PartHashes // of large shards, for the one hash that is under way
	isEmptied  atomic.Bool                           // see makeRoom

	// These change only while the group starts (salvage.go).
	lost       []schema.BaseID
	lostShards []schema.BaseID // those of lost that have kept no data
	salvaging  bool
}

// New returns a machine without shards.
func New(cfg Config) *Machine {
	cfg.LargeShardBytes = cmp.Or(cfg.LargeShardBytes, defaultLargeShardBytes)
	return &Machine{
		cfg: cfg, shards: map[schema.BaseID]*engine.Shard{}, dropped: map[schema.BaseID]bool{}, changed: map[schema.BaseID]lastChange{},
		consents: map[schema.BaseID]*consentlog.Log{},
	}
}

// ResultOf returns what a recent command of a producer gave, or nil if that is not known.
func (m *Machine) ResultOf(producer command.Producer) any { return m.cfg.Recent.Find(producer) }

// Shard returns the group's shard of a base, nil if nothing was written to it yet.
func (m *Machine) Shard(base schema.BaseID) *engine.Shard {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.shards[base]
}

// Bases returns the bases of which the group holds a shard, in order of their ids.
func (m *Machine) Bases() []schema.BaseID {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Sorted(maps.Keys(m.shards))
}

// ReleaseIdle calls that method of each shard.
func (m *Machine) ReleaseIdle() {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, s := range m.shards {
		s.ReleaseIdle()
	}
}

// HasDropped says whether the group was told to drop a base.
func (m *Machine) HasDropped(base schema.BaseID) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.dropped[base]
}

// OwnerOf returns the base of a command that was applied, and whether it is dropped. It implements replica.Owners.
func (m *Machine) OwnerOf(cmd *command.Command) (owner uint32, gone bool) {
	owner = binary.LittleEndian.Uint32(cmd.Payload)
	return owner, m.HasDropped(schema.BaseID(owner))
}

// DroppedBases returns the bases that the group was told to drop, in order of their ids.
func (m *Machine) DroppedBases() []schema.BaseID {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Sorted(maps.Keys(m.dropped))
}

// Apply applies one change to the shard of its base. It answers a change.Result, a live.Moved at the end of an operation, or an
// error if the change was refused and nothing was changed.
func (m *Machine) Apply(index uint64, cmd *command.Command) any {
	var res any
	var err error
	switch cmd.Kind {
	case KindData, KindPart:
		res, err = m.applyData(cmd)
	case KindLive:
		res, err = m.applyLive(cmd)
	case KindConsents:
		res, err = m.applyConsents(cmd)
	default:
		err = fmt.Errorf("%w: a command of kind %d", command.ErrVersion, cmd.Kind)
	}
	m.noteChange(index, cmd)
	// Newer replicas apply a command that this one does not understand. Refusing it would make the states differ, so stop instead.
	switch {
	case errors.Is(err, command.ErrVersion):
		panic(err)
	case errors.Is(err, change.ErrNewer):
		panic(fmt.Errorf("%w: %w", command.ErrVersion, err))
	case err != nil:
		return err
	}
	return m.cfg.Recent.Add(cmd.Producer, res)
}

func (m *Machine) applyData(cmd *command.Command) (change.Result, error) {
	mem := memories.Get().(*change.Memory)
	defer memories.Put(mem)
	mem.Reset()
	d, err := decodeData(mem, cmd)
	if err != nil {
		return change.Result{}, fmt.Errorf("decode a change: %w", err)
	}
	base, ch := d.base, d.change
	if isDrop(ch) {
		m.drop(base)
		return change.Result{}, nil
	}
	s := m.ensure(base)
	if s == nil {
		return change.Result{}, ErrBaseDropped
	}
	if isFrozen(s) && change.RowCount(ch) > 0 && !repeatsErasure(cmd, ch) {
		return change.Result{}, catalog.ErrFrozen
	}
	l := m.Live(base)
	if l != nil && l.Definitions().Tracks() && change.RowCount(ch) >= BulkRows {
		defer m.cfg.BulkCores.take()()
	}
	var res change.Result
	m.Consents(base).Follow(s, d.write(cmd.Stamp), func() {
		// Live segments must see every change of their shard, before and after it is committed.
		if l != nil {
			res, err = l.ApplyUnder(d.op, ch, cmd.Stamp)
		} else {
			res, err = s.Apply(ch, cmd.Stamp)
		}
	})
	return res, err
}

// These are logged with the time for which they held the writes of a shard.
const (
	LiveDefined   = "live segments defined"   // with a new schema
	LiveRefreshed = "live segments refreshed" // with new boundaries, or new rows of look-ups and lists
)

func (m *Machine) applyLive(cmd *command.Command) (any, error) {
	if len(cmd.Payload) < 4 {
		return nil, errNoBaseID
	}
	base := schema.BaseID(binary.LittleEndian.Uint32(cmd.Payload))
	s := m.ensure(base)
	if s == nil || m.skipsLive(base) {
		return nil, ErrBaseDropped
	}
	if m.Live(base) == nil {
		// Readers use the map without the lock, so it is replaced, not changed.
		lives := map[schema.BaseID]*live.Shard{base: live.NewShard(m.liveConfigOf(base), s)}
		m.mu.Lock()
		maps.Copy(lives, m.lives)
		m.lives = lives
		m.mu.Unlock()
	}
	l := m.Live(base)
	began := time.Now()
	if id, ok := live.Ended(cmd.Payload[4:]); ok {
		return l.End(id, cmd.Stamp), nil
	}
	before := l.Definitions()
	version := s.SchemaVersion()
	var res change.Result
	var err error
	// The steps of triggers record mails as events, which a consent may read.
	m.Consents(base).Follow(s, consentlog.Write{Stamp: cmd.Stamp}, func() { res, err = l.Command(cmd.Payload[4:], cmd.Stamp) })
	if live.IsImport(cmd.Payload[4:]) && l.Feed() == nil { // l has only staged the pieces
		s.DrawSerials(nil)
		m.mu.Lock()
		m.lives = maps.Clone(m.lives)
		delete(m.lives, base)
		m.mu.Unlock()
	}
	if l.Definitions() != before {
		what := LiveDefined
		if s.SchemaVersion() == version {
			what = LiveRefreshed
		}
		m.cfg.Live.Feed.Logger.Debug(what, "base", base, "stall", time.Since(began))
	}
	return res, err
}

// OnlyEvents says whether a command does nothing but add events of one type.
func OnlyEvents(kind uint8, payload []byte) bool {
	return kind == KindData && len(payload) >= 4 && change.OnlyEvents(payload[4:])
}

// ApplyTogether applies several commands in one commit, if all only add events of one type to one base. Otherwise it changes nothing
// and returns nil, and the caller applies them one by one.
func (m *Machine) ApplyTogether(index uint64, cmds []command.Command) []any {
	if m.areOwnSteps(cmds) {
		return nil
	}
	mem := memories.Get().(*change.Memory)
	defer memories.Put(mem)
	mem.Reset()
	// All commands are decoded and checked before any is applied, so that giving up changes nothing.
	list := make([]*change.Change, len(cmds))
	var first data
	for i := range cmds {
		if !mayApplyTogether(&cmds[i]) {
			return nil
		}
		d, err := decodeData(mem, &cmds[i])
		if err != nil {
			return nil
		}
		if i == 0 {
			first = d
		}
		if d.base != first.base || d.op != first.op || eventOf(d.change) != eventOf(first.change) {
			return nil
		}
		list[i] = d.change
	}
	s := m.Shard(first.base)
	if s == nil || isFrozen(s) {
		return nil
	}
	var done []change.Result
	if m.Consents(first.base).Concerns(s, first.write(cmds[0].Stamp)) { // an answer between two commands must not be lost
		return nil
	}
	if l := m.Live(first.base); l != nil {
		done = l.ApplyEvents(first.op, list, cmds[0].Stamp)
	} else {
		done = s.ApplyEvents(list, cmds[0].Stamp)
	}
	m.noteChange(index, &cmds[0])
	if done == nil {
		return nil
	}
	out := make([]any, len(done))
	for i := range out {
		out[i] = m.cfg.Recent.Add(cmds[i].Producer, done[i])
	}
	return out
}

// mayApplyTogether is OnlyEvents that also holds for a part of an operation, if that goes on afterwards.
func mayApplyTogether(cmd *command.Command) bool {
	if cmd.Kind != KindPart || cmd.Cluster < catalog.VersionOfSafeDefaults || len(cmd.Payload) < 4 {
		return OnlyEvents(cmd.Kind, cmd.Payload)
	}
	op, rest, err := live.ReadOperation(cmd.Payload[4:])
	return err == nil && !op.Ends && change.OnlyEvents(rest)
}

// areOwnSteps says whether commands come from several clients to a shard with live segments. Those must evaluate each client's write by
// itself, or the transitions in between would be lost.
func (m *Machine) areOwnSteps(cmds []command.Command) bool {
	first := &cmds[0]
	if len(first.Payload) < 4 || m.Live(schema.BaseID(binary.LittleEndian.Uint32(first.Payload))) == nil {
		return false
	}
	return first.Producer.IsZero() || slices.ContainsFunc(cmds, func(c command.Command) bool { return c.Producer.ID != first.Producer.ID })
}

// eventOf returns the type of the events that a change adds.
func eventOf(ch *change.Change) schema.EventID { return ch.Parts[0].(*change.Track).Event }

// ErrBaseDropped is what a command over a base that was dropped is refused with.
var ErrBaseDropped = diag.New(diag.Name, diag.Span{}, "the base was dropped while the statement ran").WithHint("nothing was changed")

func isFrozen(s *engine.Shard) bool { return s.OwnView().Schema().Options.Frozen }

// repeatsErasure says whether a change with rows comes from a restore. The deletions of users name the version of their schema.
func repeatsErasure(cmd *command.Command, ch *change.Change) bool {
	_, deletes := ch.Parts[0].(*change.Delete)
	return deletes && cmd.SchemaVersion == 0
}

// isDrop says whether the change removes the whole shard.
func isDrop(ch *change.Change) bool {
	return slices.ContainsFunc(ch.Parts, func(p change.Part) bool {
		_, ok := p.(*change.DropBase)
		return ok
	})
}

func (m *Machine) drop(base schema.BaseID) {
	m.mu.Lock()
	s, l := m.shards[base], m.lives[base]
	delete(m.shards, base)
	m.lives = maps.Clone(m.lives)
	delete(m.lives, base)
	delete(m.consents, base)
	m.dropped[base] = true
	m.mu.Unlock()
	// Closing may wait for readers, so it happens outside of the lock.
	if s != nil {
		m.closeShard(s, l, true)
	}
}

// ensure returns the shard of a base, made if there is none, or nil if the base was dropped or is being given up.
func (m *Machine) ensure(base schema.BaseID) *engine.Shard {
	if s := m.Shard(base); s != nil {
		return s
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dropped[base] || m.skips(base) {
		return nil
	}
	s := engine.NewShard(m.cfg.Alloc)
	s.Keep(m.cfg.Cache)
	s.AwaitMemoryBy(m.cfg.AwaitMemory)
	s.SetGroup(m.cfg.Group)
	m.shards[base] = s
	return s
}

// Close gives the shards' memory back; whoever still reads one gets an error.
func (m *Machine) Close() {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for base, s := range m.shards {
		m.closeShard(s, m.lives[base], false)
	}
}

// closeShard closes a shard with its live segments, if it has some. remove deletes their feed.
func (m *Machine) closeShard(s *engine.Shard, l *live.Shard, remove bool) {
	if l != nil {
		if err := l.Close(remove); err != nil {
			m.cfg.Live.Feed.Logger.Warn("the files of a feed could not be closed or removed", "err", err)
		}
	}
	s.Close()
}

// Live returns the group's shard of a base with its live segments, nil if the base never had one.
func (m *Machine) Live(base schema.BaseID) *live.Shard { return m.AllLive()[base] }

// AllLive returns the shards that have had live segments. The map is read only.
func (m *Machine) AllLive() map[schema.BaseID]*live.Shard {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.lives
}

// liveConfigOf gives each base a folder in the group's folder of feeds.
func (m *Machine) liveConfigOf(base schema.BaseID) live.Config {
	cfg := m.cfg.Live
	if cfg.Feed.Dir != "" {
		cfg.Feed.Dir = feedDir(cfg.Feed.Dir, base)
	}
	if unsent := m.cfg.Unsent; unsent != nil {
		cfg.Feed.Unsent = func() (feed.Unsent, bool) { return unsent(base) }
	}
	return cfg
}

// feedDir returns where the transitions of a base lie in a group's folder.
func feedDir(group string, base schema.BaseID) string {
	return filepath.Join(group, "feed", fmt.Sprint(base))
}

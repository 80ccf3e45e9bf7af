package live

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
)

// Config is what a Shard needs beside its data.
type Config struct {
	Cache *Cache
	Alloc *slab.Allocator
	Feed  feed.Config // but for its Zone, which is the base's
}

// Shard is an engine.Shard that has, or had, live segments. All changes must go through it. One goroutine applies commands; any may
// call the rest.
type Shard struct {
	cfg  Config
	data *engine.Shard

	guards guard.Ledger // of triggers; it outlasts the live segments

	mu       sync.Mutex           // held while a command is applied
	waiting  atomic.Bool          // a command waits for mu
	tracker  *incremental.Tracker // nil without definitions
	changes  uint64               // counts the calls of lockToChange, by which Warm notices a command
	staged   stagedUpdate         // of the definitions
	setBacks uint32               // how often the tracker's clock was set back, under derivationOfEpochs
	epoch    uint32               // what the transitions get that are being derived; see advance
	events   eventRecorder
	changed  changeRecorder
	mails    []guard.Mail  // that the command at hand has yet to store as events
	migrated []migratedRef // whose events the command at hand has yet to give their serials

	warming   sync.Mutex // held by Warm, which lets mu go in its pauses
	abandoned int        // how many slices in a row Warm has abandoned

	// These are written under mu, and read without waiting for a command.
	feed              atomic.Pointer[feed.Feed] // from the first update on
	definitions       atomic.Pointer[Definitions]
	clock, due, bytes atomic.Int64
	hadBoundaries     atomic.Bool
	pending           atomic.Pointer[Pending]
}

// NewShard returns a shard that has no live segments yet.
func NewShard(cfg Config, data *engine.Shard) *Shard {
	s := &Shard{cfg: cfg, data: data}
	data.DrawSerials(s.serialSeed)
	s.publish()
	return s
}

// Feed returns the shard's transitions, nil before the first definitions.
func (s *Shard) Feed() *feed.Feed { return s.feed.Load() }

// Definitions returns the live segments of now.
func (s *Shard) Definitions() *Definitions { return s.definitions.Load() }

// Clock returns the instant up to which transitions were derived, 0 without live segments.
func (s *Shard) Clock() int64 { return s.clock.Load() }

// Due returns the first instant at which a Tick may bring a transition.
func (s *Shard) Due() int64 { return s.due.Load() }

// Bytes returns the memory of the cache of events.
func (s *Shard) Bytes() int64 { return s.bytes.Load() }

// HadBoundaries says whether the log or an image may hold ids and values of contacts of other groups.
func (s *Shard) HadBoundaries() bool { return s.hadBoundaries.Load() }

var nothingPending = &Pending{}

// publish flushes the feed, and copies the tracker's state to the fields that are read without mu.
func (s *Shard) publish() {
	clock := int64(0)
	due := int64(math.MaxInt64)
	bytes := int64(0)
	pending := nothingPending
	if t := s.tracker; t != nil {
		clock = t.Clock()
		due = t.NextDue()
		bytes = t.Bytes()
		if operations, unconfirmed := t.Operations(), t.Unconfirmed(); len(operations)+len(unconfirmed) > 0 {
			pending = &Pending{operations, unconfirmed}
		}
	}
	s.pending.Store(pending)
	// The feed is flushed before the clock and due move, so whoever reads those finds all transitions up to them.
	if f := s.Feed(); f != nil {
		f.Flush()
	}
	s.clock.Store(clock)
	s.due.Store(due)
	s.bytes.Store(bytes)
}

// lockToChange takes mu for a change, and makes Warm abandon the slice that it has begun.
func (s *Shard) lockToChange() {
	s.waiting.Store(true)
	s.mu.Lock()
	s.waiting.Store(false)
	s.changes++
}

// step applies one command: it moves the clock, does the command's work, and publishes the result.
func (s *Shard) step(clock int64, op Operation, work func()) {
	s.lockToChange()
	defer s.mu.Unlock()
	if s.tracker != nil {
		// The clock moves before the operation is set, since what time causes is not the operation's doing.
		s.advance(clock)
		s.setOperation(op, transition.Write)
	}
	work()
	// The operation ends even if this command was refused, because its earlier commands have taken effect.
	if op.Ends && s.tracker != nil {
		s.endOperation(op.ID)
	}
	s.publish()
}

// setOperation tells the tracker to which operation the next changes belong. cause is the default for one that has none.
func (s *Shard) setOperation(op Operation, cause transition.Cause) {
	op.Cause = cmp.Or(op.Cause, cause)
	s.tracker.Under(op)
	s.events.under(op)
}

// Apply is engine.Shard.Apply. A newer schema that comes without definitions has no live segments.
func (s *Shard) Apply(ch *change.Change, stamp int64) (change.Result, error) {
	return s.ApplyUnder(Operation{}, ch, stamp)
}

// ApplyUnder is Apply of a change that is a part of an operation.
func (s *Shard) ApplyUnder(op Operation, ch *change.Change, stamp int64) (res change.Result, err error) {
	clock, dropsSegments := stamp, false
	for _, p := range ch.Parts {
		switch p := p.(type) {
		case *change.Maintain: // its stamp is held back on purpose
			clock = max(stamp, s.Clock())
		case *change.Schema:
			dropsSegments = dropsSegments || p.To.Version > s.data.SchemaVersion()
		}
	}
	s.step(clock, op, func() {
		if dropsSegments {
			// Tracking stops first: the new schema may lack what the old conditions read.
			s.define(nil, nil, clock)
		}
		res, err = s.applyToData(ch, stamp)
	})
	return res, err
}

// ApplyEvents is engine.Shard.ApplyEvents. op may be zero, and must not end with these changes.
func (s *Shard) ApplyEvents(op Operation, list []*change.Change, stamp int64) (res []change.Result) {
	s.step(stamp, op, func() { res = s.data.ApplyEvents(list, stamp) })
	return res
}

// Command applies a command of this package, but for that of End. At an error that wraps command.ErrVersion or change.ErrNewer the
// group must stop.
func (s *Shard) Command(payload []byte, stamp int64) (res change.Result, err error) {
	var under Operation
	if len(payload) > 0 && payload[0] == opUnder {
		under, payload, err = ReadOperation(payload[1:])
		if err != nil {
			return res, err
		}
	}
	d := section.NewDecoder(payload)
	switch op := d.Byte(); op {
	case opTick:
		s.step(stamp, under, func() {})
	case opBranch:
		if f := s.Feed(); f != nil {
			f.Branch(stamp) // before the clock moves
			s.guards.Restored(stamp)
		}
	case opErase:
		s.step(stamp, under, func() { err = s.erase(d) })
	case opNoteErased:
		s.step(stamp, under, func() { err = s.noteErased(d) })
	case opPiece, opLastPiece, opImport:
		s.step(stamp, under, func() {
			err = s.stage(d)
			if err == nil && op == opLastPiece {
				res, err = s.update(under, stamp)
			} else if err == nil && op == opImport {
				res, err = s.importStaged(stamp)
			}
		})
	case opBeginRound, opEndRound:
		s.step(stamp, under, func() { err = s.round(op, d) })
	case opAwaitHistory:
		s.step(stamp, under, func() { err = s.awaitHistory(d) })
	case opSeed:
		s.step(stamp, under, func() { err = s.seed(d) })
	case opGuard:
		s.step(stamp, under, func() {
			err = s.guards.Apply(d.Rest(), stamp, s.guarded(stamp))
			s.migrateEvents()
			s.storeMails(stamp)
		})
	default:
		err = fmt.Errorf("%w: operation %d of live segments", command.ErrVersion, op)
	}
	return res, err
}

func (s *Shard) erase(d *section.Decoder) error {
	idHashes := make([]uint64, d.Count(d.Left()/8))
	for i := range idHashes {
		idHashes[i] = d.Fixed64()
	}
	if err := d.End(); err != nil || s.Feed() == nil {
		return err
	}
	return s.Feed().Erase(idHashes)
}

// stage collects a piece of an update. Each piece says at which offset it belongs.
func (s *Shard) stage(d *section.Decoder) error {
	switch at := d.Uint(); at {
	case 0: // what was staged before is of a leader that did not finish
		s.staged = stagedUpdate{}
	case uint64(len(s.staged.bytes)):
	default:
		return errors.New("a piece of a change of live segments came without the one before it")
	}
	s.staged.add(d.Rest(), &s.cfg.Cache.staging)
	return nil
}

// update applies the staged update: the new schema, and then the new definitions.
func (s *Shard) update(op Operation, stamp int64) (res change.Result, err error) {
	d := section.NewDecoder(s.staged.take())
	to, err := s.cfg.Cache.readDifference(d, s.Definitions(), nil)
	if err != nil {
		return res, err
	}
	sch, err := change.DecodeSchema(d.Rest())
	if err != nil || sch.Version < s.data.SchemaVersion() { // a newer schema has come first
		return res, err
	}
	// The tracker needs the old members to find who enters and leaves, so the data is pinned before the schema changes it.
	before, err := s.data.Pin()
	if err != nil {
		return res, err
	}
	defer before.Release()
	if err := s.openFeed(sch, nil); err != nil {
		return res, err
	}
	// The cause compares with the old schema's version, so it too is found before the change.
	cause := s.causeOfUpdate(to, sch)
	res, err = s.data.Apply(&change.Change{Parts: []change.Part{&change.Schema{To: sch}}}, stamp)
	if err != nil {
		return res, err
	}
	s.renameInGuards(to, sch)
	// A new leader that begins with the definitions of a group that has missed the correction takes it back, which is silent too.
	if changesRules(s.Definitions(), to) {
		op = Operation{Cause: transition.Definition, Silent: true}
	}
	if s.tracker != nil {
		s.setOperation(op, cause)
	}
	s.define(to, before.View(), stamp)
	return res, nil
}

// causeOfUpdate tells the cause of an update's transitions by what it changes.
func (s *Shard) causeOfUpdate(to *Definitions, sch *schema.Schema) transition.Cause {
	switch {
	case sch.Version > s.data.SchemaVersion():
		return transition.Definition
	case !slices.EqualFunc(s.Definitions().orNone().tables, to.tables, func(a, b *item) bool { return a.hash == b.hash }):
		return transition.Write
	}
	return transition.Refresh
}

// openFeed opens the shard's feed, unless it has one.
func (s *Shard) openFeed(sch *schema.Schema, state []byte) (err error) {
	if s.Feed() != nil {
		return nil
	}
	cfg := s.cfg.Feed
	cfg.Zone, err = bind.Zone(sch)
	if err != nil {
		return err
	}
	f, err := feed.Open(cfg, state)
	s.feed.Store(f)
	return err
}

// define switches to other definitions; nil stops all tracking. before is the shard's data as it was under the old ones.
func (s *Shard) define(to *Definitions, before *storage.View, clock int64) {
	for _, id := range s.Definitions().orNone().rules.MissingIn(to.orNone().rules) {
		s.Feed().Forget(id)
	}
	s.configureFeed(to)
	switch {
	case to == nil && s.tracker == nil:
	case to == nil:
		// Without a tracker the feed hears of no deletions, and could not erase the ids that it has. So it is emptied.
		s.stopTracking()
		s.Feed().Clear()
	case s.tracker == nil, to.Tracks() != s.Definitions().Tracks():
		if s.tracker != nil {
			s.tracker.Close()
		}
		s.tracker = incremental.NewTracker(s.cfg.Alloc, s.data.OwnView(), to.rules, clock, epochSink{s})
		s.data.Observe(observer{s})
	case !to.Tracks():
	default:
		if rows, known := s.rowsToRedefine(to); known {
			s.tracker.RedefineFor(to.rules, before, rows)
		} else {
			s.tracker.Redefine(to.rules, before)
		}
	}
	s.definitions.Store(to)
	s.hadBoundaries.Store(s.HadBoundaries() || len(to.Relative()) > 0)
}

// configureFeed tells the feed how long to keep changes. It turns compaction on, once the definitions' derivation shows that every node
// can read compacted files.
func (s *Shard) configureFeed(d *Definitions) {
	if f := s.Feed(); f != nil {
		f.KeepChanges(d.Changes().Keep)
	}
	if d.Derivation() >= incremental.DerivationOfCauses {
		s.Feed().KeepBySegment()
	}
}

func (s *Shard) stopTracking() {
	if s.tracker != nil {
		s.data.Observe(nil)
		s.tracker.Close()
		s.tracker = nil
		s.setBacks = 0 // an image without definitions does not have it
	}
}

// maxAbandoned is how often in a row Warm abandons a slice. After that it keeps the lock, or under steady writes it would never finish one.
const maxAbandoned = 8

// Warm fills a slice of the tracker's cache of events, in the background. It returns false if there is nothing to do. Every few µs it
// releases the lock and calls pause. If a command comes meanwhile, it abandons the slice, whose data may have changed.
func (s *Shard) Warm(pause func()) bool {
	s.warming.Lock()
	defer s.warming.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	changes, undisturbed := s.changes, true
	proceed := func() bool {
		if s.abandoned < maxAbandoned {
			s.mu.Unlock()
			pause()
			s.mu.Lock()
			undisturbed = s.changes == changes && !s.waiting.Load()
		}
		return undisturbed
	}
	if s.tracker == nil || !s.Definitions().Tracks() || !s.tracker.Warm(proceed) {
		s.abandoned = 0
		return false
	}
	s.abandoned++
	if undisturbed {
		s.abandoned = 0
		s.publish()
	}
	return true
}

// ErrNoSegments is the error of a request for members when the last live segment has just gone.
var ErrNoSegments = diag.New(diag.Conflict, diag.Span{}, "the live segment was dropped or replaced just now").WithHint("try again")

// Snapshot returns the members of now, and the number of the first transition that they do not include.
func (s *Shard) Snapshot() (*incremental.Snapshot, uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tracker == nil {
		return nil, 0, ErrNoSegments
	}
	pin, err := s.data.Pin()
	if err != nil {
		return nil, 0, err
	}
	return s.tracker.Snapshot(pin.View(), pin.Release), s.Feed().Next(), nil
}

// Close ends the tracking and the feed, before the engine.Shard is closed. remove deletes the feed's files too.
func (s *Shard) Close(remove bool) error {
	s.lockToChange()
	defer s.mu.Unlock()
	s.stopTracking()
	switch f := s.Feed(); {
	case f == nil:
		return nil
	case remove:
		return f.Remove()
	default:
		return f.Close()
	}
}

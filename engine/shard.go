package engine

import (
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/internal/idorder"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/tile"
)

// Shard is one base's part in one group. Apply is called by one goroutine at a time; everything else may
// be called by any.
//
// The latch is held for writing only while a prepared change is committed, about a millisecond at most,
// and for reading only by evaluation that is known to be short. What takes longer goes through a Pin.
type Shard struct {
	latch  sync.RWMutex
	st     *storage.Shard
	closed bool // under the latch
	leaves *cache.Set

	indexes valueIndexes
	order   idorder.Index
	keys    match.KeyFilters

	awaitMemory func(bytes int64) (release func()) // may be nil

	checks   checks     // empty in a normal build
	observer Observer   // of the goroutine that applies
	watches  []Observer // likewise
	changes  uint64     // see Changes

	snapshot *Pin          // of a shard of a Snapshot: it is read as the pin has it, and nothing else is used
	origin   *Shard        // of a shard of a Snapshot or a view of Lazy
	known    eval.Known    // what a Snapshot's statement has to know of all contacts
	lazy     *lazySnapshot // of a view of Lazy, which has nothing else
}

// ErrShardClosed is returned by a shard after Close: its base was dropped, its group was brought to another
// image, or the server is stopping.
var ErrShardClosed = errors.New("the shard is closed")

// NewShard returns an empty shard, which knows no attributes until a change brings a schema.
func NewShard(alloc *slab.Allocator) *Shard {
	st := storage.New(alloc, &schema.Schema{})
	st.CastWith(caster)
	return &Shard{st: st}
}

// Changes counts the attempts to change the shard. While it stays, so does the shard's image. It is for the goroutine that applies.
func (s *Shard) Changes() uint64 { return s.changes }

// caster says how values change their types.
func caster(sch *schema.Schema, c schema.Conversion) column.Cast {
	zone, err := calendar.OfBase(sch.Options.TimeZone)
	if err != nil {
		zone = calendar.UTC // a base's zone was checked, and every node has the same tables
	}
	return func(v schema.Value) (schema.Value, bool) {
		if v.Kind == schema.KindBool && c.Words != (schema.Words{}) {
			v = schema.Value{Kind: schema.KindText, S: c.Words.Of(v.I != 0)}
		}
		return scalar.Convert(v, c.Type, zone, c.Lossy)
	}
}

// ReadShard reads a shard from its image.
func ReadShard(alloc *slab.Allocator, r io.Reader) (*Shard, error) {
	st, err := storage.ReadImage(alloc, r)
	if err != nil {
		return nil, err
	}
	st.CastWith(caster)
	return &Shard{st: st}, nil
}

// Keep has the shard keep the answers to conditions that are asked again and again, within the store's budget. It
// must be called before the shard is asked anything.
func (s *Shard) Keep(store *cache.Store) { s.leaves = store.Set() }

// SetGroup tells the shard which data group it is in, which spares it the ids of other groups in long lists. It must be called
// before the shard is asked anything.
func (s *Shard) SetGroup(group int) { s.st.SetGroup(group) }

// Close gives the shard's memory back, once. Pins that are held stay valid; whoever asks the shard
// afterwards gets ErrShardClosed, or nothing where there is no error to give.
func (s *Shard) Close() {
	s.latch.Lock()
	defer s.latch.Unlock()
	if s.lazy != nil && !s.closed {
		s.closed = true
		s.lazy.close()
	}
	if !s.closed {
		s.closed = true
		s.leaves.Close()
		s.st.Free()
	}
}

// Apply applies one change under the stamp of its command. An error means that the change was refused
// and nothing was changed. A panic while committing leaves the shard between two states; the group then
// stops and is rebuilt from its image and log.
func (s *Shard) Apply(ch *change.Change, stamp int64) (change.Result, error) {
	if s.isClosed() {
		return change.Result{}, ErrShardClosed
	}
	if sch := conversionOf(ch); sch != nil && s.awaitMemory != nil {
		release := s.awaitMemory(ConversionBytes(s.Stats(), sch))
		defer release()
	}
	setStamp(ch, stamp)
	prepared, err := s.st.Prepare(ch)
	if err != nil {
		return s.finish(prepared, err)
	}
	// Preparing has looked for the replaced events anyway, so only a change that was overtaken is prepared twice.
	revision := s.keys.Revise(&s.st.View, ch, prepared.Unreplaced())
	if revision != nil {
		prepared.Abort()
		s.settle()
		ch = revision.Change
		prepared, err = s.st.Prepare(ch)
	}
	res, err := s.finish(prepared, err)
	if err != nil {
		return res, err
	}
	s.keys.Note(ch)
	if revision != nil {
		res.Add(&revision.LeftOut)
	}
	return res, nil
}

// ReleaseIdle frees what the shard keeps for loads with a key, unless one has written since the last call.
func (s *Shard) ReleaseIdle() { s.keys.ReleaseIdle() }

// Import is Apply for a piece of storage.Export.
func (s *Shard) Import(piece []byte) (change.Result, error) {
	if s.isClosed() {
		return change.Result{}, ErrShardClosed
	}
	s.keys.Release()
	return s.finish(s.st.PrepareImport(piece))
}

// finish commits a change, or ends one that could not be prepared.
func (s *Shard) finish(prepared *storage.Prepared, err error) (change.Result, error) {
	if err != nil {
		s.settle()
		if errors.Is(err, storage.ErrContactChanged) {
			return change.Result{}, diag.New(diag.Conflict, diag.Span{}, "%v", storage.ErrContactChanged)
		}
		return change.Result{}, fmt.Errorf("prepare a change: %w", err)
	}
	res := s.commit(prepared)
	s.shareTexts()
	return res, nil
}

// shareTexts gives texts other codes where the last change calls for that.
func (s *Shard) shareTexts() {
	if prepared := s.st.PrepareSharing(); prepared != nil {
		s.commit(prepared)
	}
}

// Observer is told of each change directly before and after its commit. Readers go on meanwhile.
type Observer interface {
	Before(*storage.Effects)
	After()
}

// Observe sets the observer of the changes to come, or none. It is for the goroutine that applies.
func (s *Shard) Observe(o Observer) {
	s.observer = o
	s.st.RecordEffects(o != nil || len(s.watches) > 0)
}

// Watch sets further observers, such as a ValueWatch. Their effects cost memory, so they are set only for changes that concern them.
func (s *Shard) Watch(watches []Observer) {
	s.watches = watches
	s.Observe(s.observer)
}

// DrawSerials is storage.Shard.DrawSerials. It is for the goroutine that applies.
func (s *Shard) DrawSerials(seeds storage.SerialSeeds) { s.st.DrawSerials(seeds) }

// SetSerials gives stored events serials. It is for the goroutine that applies.
func (s *Shard) SetSerials(serials []tile.NewSerial) {
	if len(serials) > 0 && !s.isClosed() {
		s.commit(s.st.PrepareSerials(serials))
	}
}

// OwnView returns the view that changes with the shard. It is for who knows that no change is committed while it is read.
func (s *Shard) OwnView() *storage.View { return &s.st.View }

func (s *Shard) commit(prepared *storage.Prepared) change.Result {
	s.changes++
	if s.observer == nil && len(s.watches) == 0 {
		return s.commitLatched(prepared)
	}
	effects := prepared.Effects()
	for _, w := range s.watches {
		w.Before(effects)
	}
	if s.observer != nil {
		s.observer.Before(effects)
	}
	res := s.commitLatched(prepared)
	if s.observer != nil {
		s.observer.After()
	}
	for _, w := range s.watches {
		w.After()
	}
	return res
}

func (s *Shard) commitLatched(prepared *storage.Prepared) change.Result {
	s.latch.Lock()
	defer s.latch.Unlock()
	res := prepared.Commit()
	s.checks.run(s)
	return res
}

// settle ends a change that was refused.
func (s *Shard) settle() {
	s.changes++
	s.latch.Lock()
	defer s.latch.Unlock()
	s.st.Settle()
}

// mostCreated is how many contacts one commit of several changes may create, which takes half a millisecond.
const mostCreated = 1024

// ApplyEvents applies changes that each add events of the same type, as Apply would one after the other, and returns what
// each did. It returns nil, with nothing changed, if it cannot or if they create more contacts than one commit may.
func (s *Shard) ApplyEvents(list []*change.Change, stamp int64) []change.Result {
	if s.isClosed() {
		return nil
	}
	all := &change.Change{Parts: make([]change.Part, 0, len(list))}
	for _, ch := range list {
		if s.st.Overtaken(ch) {
			return nil
		}
		setStamp(ch, stamp)
		all.Parts = append(all.Parts, ch.Parts...)
	}
	if !s.keys.StandTogether(&s.st.View, all.Parts) {
		return nil
	}
	prepared, err := s.st.PrepareFew(all, mostCreated)
	if err != nil {
		s.settle()
		return nil
	}
	s.commit(prepared)
	s.shareTexts()
	s.keys.Note(all)
	return prepared.Each()
}

// setStamp makes the time of the command the time of writing: the log says when, not the client.
func setStamp(ch *change.Change, stamp int64) {
	for _, p := range ch.Parts {
		switch p := p.(type) {
		case *change.Upsert:
			p.Stamp = stamp
		case *change.Track:
			p.Stamp = stamp
		case *change.Objects:
			p.Stamp = stamp
		case *change.Delete:
			p.Stamp = stamp
		case *change.KeepOrder:
			p.Stamp = stamp
		case *change.Maintain:
			p.Stamp = stamp
		}
	}
}

// Horizon is storage.Shard.Horizon.
func (s *Shard) Horizon() int64 { return s.st.Horizon() }

// SchemaVersion returns the version of the schema that the shard knows, 0 before the first.
func (s *Shard) SchemaVersion() uint64 {
	s.latch.RLock()
	defer s.latch.RUnlock()
	if s.closed {
		return 0
	}
	return s.st.Schema().Version
}

func (s *Shard) isClosed() bool {
	s.latch.RLock()
	defer s.latch.RUnlock()
	return s.closed
}

// Read calls f with the shard as it is, under the read latch: f must be short and must not wait.
func (s *Shard) Read(f func(*storage.View) error) error {
	if s.snapshot != nil {
		return f(s.snapshot.View())
	}
	if s.lazy != nil {
		pin, err := s.pinForStatement()
		if err != nil {
			return err
		}
		defer pin.Release()
		return f(pin.View())
	}
	s.latch.RLock()
	defer s.latch.RUnlock()
	if s.closed {
		return ErrShardClosed
	}
	return f(&s.st.View)
}

// Pin keeps the shard readable as it is now while changes go on.
type Pin struct {
	pin    *storage.Pin
	lent   bool // a Snapshot's, which releases it
	known  eval.Known
	leaves *cache.Set
}

// Pin takes a pin, which costs a copy of the headers. It must be released.
func (s *Shard) Pin() (*Pin, error) { return s.pinBy((*storage.Shard).Pin) }

// pinForStatement takes a cheaper pin, of which no image may be written.
func (s *Shard) pinForStatement() (*Pin, error) { return s.pinBy((*storage.Shard).PinForReading) }

func (s *Shard) pinBy(pin func(*storage.Shard) *storage.Pin) (*Pin, error) {
	if s.snapshot != nil {
		return &Pin{pin: s.snapshot.pin, lent: true, known: s.known, leaves: s.leaves}, nil
	}
	s.latch.RLock()
	defer s.latch.RUnlock()
	if s.closed {
		return nil, ErrShardClosed
	}
	if s.lazy != nil {
		return s.lazy.pin(pin)
	}
	return &Pin{pin: pin(s.st), leaves: s.leaves}, nil
}

// View returns the pinned state, valid until Release.
func (p *Pin) View() *storage.View { return p.pin.View() }

// Narrow is storage.Pin.Narrow, unless others read the same state.
func (p *Pin) Narrow(events []schema.EventID) {
	if !p.lent {
		p.pin.Narrow(events)
	}
}

// WriteImage writes the pinned state.
func (p *Pin) WriteImage(w io.Writer) error { return storage.WriteImage(p.pin.View(), w) }

// ShardBytes is storage.Pin.ShardBytes.
func (p *Pin) ShardBytes() int64 { return p.pin.ShardBytes() }

// Release lets the pinned state go.
func (p *Pin) Release() {
	if !p.lent {
		p.pin.Release()
	}
}

// StateHash returns a hash of all that the shard holds, whatever its layout; 0 once it is closed.
func (s *Shard) StateHash() uint64 {
	p, err := s.Pin()
	if err != nil {
		return 0
	}
	defer p.Release()
	return storage.StateHash(p.View())
}

// Leaves returns the bytes that kept answers take, which are no part of Stats.
func (s *Shard) Leaves() int64 { return s.leaves.Bytes() }

// Totals returns what the shard holds in all.
func (s *Shard) Totals() storage.Totals {
	s.latch.RLock()
	defer s.latch.RUnlock()
	if s.closed {
		return storage.Totals{}
	}
	return s.st.Totals()
}

// Vacant returns those of the bytes of Totals that no contact uses.
func (s *Shard) Vacant() int64 {
	s.latch.RLock()
	defer s.latch.RUnlock()
	if s.closed {
		return 0
	}
	return s.st.Vacant()
}

// NeedsMaintain says whether a Maintain at this stamp (ms) would remove something or give memory back.
func (s *Shard) NeedsMaintain(stamp int64) bool {
	s.latch.RLock()
	defer s.latch.RUnlock()
	return !s.closed && s.st.NeedsMaintain(stamp)
}

// NeedsSettle is NeedsMaintain for the work that a Settling adds.
func (s *Shard) NeedsSettle(stamp int64, how change.Settling) bool {
	s.latch.RLock()
	defer s.latch.RUnlock()
	return !s.closed && s.st.NeedsSettle(stamp, how)
}

// Stats returns where the shard's memory goes.
func (s *Shard) Stats() storage.Stats {
	s.latch.RLock()
	defer s.latch.RUnlock()
	if s.closed {
		return storage.Stats{}
	}
	stats := s.st.Stats()
	stats.ValueIndexes = s.indexes.bytes.Load()
	stats.IDOrder = s.order.Bytes()
	return stats
}

package trigger

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

const (
	worldShards = 3
	worldPage   = 2 // transitions of one Poll
	worldZone   = "Europe/Warsaw"
)

var errCrashed = errors.New("crashed")

// world is real senders, a real catalog and real ledgers round a feed in a slice. Its clock moves only between turns, and only the
// trigger whose turn it is gets answers, so what is sent in a turn does not depend on how long the senders sleep.
type world struct {
	*testing.T
	*Dispatcher
	stop func()

	mu      sync.Mutex
	rng     *rand.Rand // of crashes
	now     int64
	index   uint64 // of the catalog's log
	people  map[string]*person
	moves   []move
	ledgers [worldShards]*guard.Ledger
	numbers [worldShards]uint64

	turn     string
	turned   chan struct{} // closed when turn changes
	risk     int           // one of so many calls crashes, if it is not 0
	crashed  bool
	refusal  error // of the receiver
	keys     map[string]bool
	accepted []string
	crashes  int
	repeats  int

	lowMemory   bool
	lookedAhead int // offers that Overtaken has found
}

func newWorld(t *testing.T, seed uint64, now int64, lowMemory bool) *world {
	w := &world{T: t, Dispatcher: &Dispatcher{catalog: catalog.New()}, rng: rand.New(rand.NewPCG(seed, 2)), now: now,
		people: map[string]*person{}, keys: map[string]bool{}, turned: make(chan struct{}), lowMemory: lowMemory}
	for i := range w.ledgers {
		w.ledgers[i] = &guard.Ledger{}
	}
	w.must(w.apply(catalog.Command{Op: catalog.OpCreateBase, Options: &schema.BaseOptions{Spread: 1}}))
	w.must(w.apply(catalog.Command{Op: catalog.OpRaiseCluster, Cluster: catalog.VersionOfSafeDefaults}))
	sch, _ := w.catalog.Base("shop")
	sch = sch.Clone()
	sch.Events = append(sch.Events, schema.EventType{ID: sch.NextEvent, Name: mailEvent})
	sch.NextEvent++
	sch.Version++
	w.must(w.apply(catalog.Command{Op: catalog.OpSetSchema, Schema: sch}))
	w.must(w.apply(catalog.Command{Op: catalog.OpPutSegment, Change: &catalog.SegmentChange{Version: sch.Version, Segment: &schema.Segment{ID: 1, Name: "s", LiveSince: 1}}}))
	w.start()
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) apply(c catalog.Command) error {
	c.Name, c.Base = "shop", 1
	w.index++
	err, _ := w.catalog.Apply(w.index, &command.Command{Kind: catalog.KindCatalog, Payload: c.Encode()}).(error)
	return err
}

func (w *world) change(op catalog.Op, ch catalog.TriggerChange) {
	w.must(w.apply(catalog.Command{Op: op, Trigger: &ch}))
}

func imageOf(l *guard.Ledger) []byte {
	var e section.Encoder
	if img := l.Image(); img != nil {
		img.Encode(&e)
	}
	return e.B
}

// start goes on from images of the catalog and the ledgers.
func (w *world) start() {
	var image bytes.Buffer
	snapshot, err := w.catalog.Snapshot()
	w.must(err)
	snapshot.WriteTo(&image)
	w.Dispatcher, w.crashed = New(catalog.New(), w, w, slog.New(slog.DiscardHandler)), false
	w.must(w.catalog.Restore(&image))
	w.minWaiting = worldPage
	for i, l := range w.ledgers {
		if image := imageOf(l); image != nil {
			w.ledgers[i] = &guard.Ledger{}
			if w.must(w.ledgers[i].Read(section.NewDecoder(image))); !bytes.Equal(imageOf(w.ledgers[i]), image) {
				w.Fatal("a ledger differs from the one whose image it has read")
			}
			if got, want := l.Usage().Waiting, w.ledgers[i].Usage().Waiting; !maps.Equal(got, want) {
				w.Fatalf("a ledger has counted %v bytes; want %v, as one that has read its image", got, want)
			}
		}
	}
	ctx, cancel := context.WithCancel(w.Context())
	var running sync.WaitGroup
	running.Go(func() { w.Dispatcher.Run(ctx) })
	w.stop = func() { cancel(); running.Wait() }
}

func (w *world) locked(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

func (w *world) giveTurn(trigger string) {
	w.locked(func() {
		close(w.turned)
		w.turn, w.turned = trigger, make(chan struct{})
	})
}

// play lets a trigger work for a while, anew after each crash, and returns what the receiver has accepted for the first time.
func (w *world) play(trigger string, d time.Duration) (accepted []string) {
	w.giveTurn(trigger)
	for crashed := true; crashed; {
		time.Sleep(d)
		synctest.Wait()
		if w.locked(func() { crashed = w.crashed }); crashed {
			w.stop()
			w.start()
		}
	}
	w.giveTurn("")
	w.locked(func() { accepted, w.accepted = w.accepted, nil })
	return accepted
}

// call does something for a trigger in its turn. A risky one may crash before or after it.
func (w *world) call(ctx context.Context, trigger string, risky bool, do func() error) error {
	w.mu.Lock()
	for w.turn != trigger && !w.crashed {
		turned := w.turned
		w.mu.Unlock()
		select {
		case <-turned:
		case <-ctx.Done():
			return ctx.Err()
		}
		w.mu.Lock()
	}
	defer w.mu.Unlock()
	crashes := func() bool {
		if !w.crashed && risky && w.risk > 0 && w.rng.IntN(w.risk) == 0 {
			w.crashed, w.risk = true, 2*w.risk // so that the turn comes to an end
			w.crashes++
		}
		return w.crashed
	}
	if crashes() {
		return errCrashed
	}
	if err := do(); !crashes() {
		return err
	}
	return errCrashed
}

func (w *world) Post(ctx context.Context, m webhook.Message) error {
	var b body
	if err := json.Unmarshal(m.Body, &b); err != nil {
		return err
	}
	instant := func(text string) int64 {
		at, _ := time.Parse(time.RFC3339, text)
		return at.UnixMilli()
	}
	return w.call(ctx, b.Data.Trigger, true, func() error {
		if w.refusal != nil {
			return w.refusal
		}
		for _, tr := range b.Data.Transitions {
			if w.keys[tr.Key] {
				w.repeats++
				continue
			}
			cause, _ := transition.ParseCause(tr.Cause)
			w.keys[tr.Key], w.accepted = true, append(w.accepted, nameOfMove(tr.Contact, tr.Transition == "entered", instant(tr.At), cause, instant(tr.Due)))
		}
		return nil
	})
}

func (*world) Producer(*catalog.Trigger) (Producer, error) { return nil, errors.ErrUnsupported }

func (w *world) Save(ctx context.Context, _ schema.BaseID, p *catalog.Progress) error {
	w.mu.Lock()
	turn := w.turn // a sender saves when it is ended, also out of turn
	w.mu.Unlock()
	return w.call(ctx, turn, turn != "", func() error {
		return w.apply(catalog.Command{Op: catalog.OpAdvanceTrigger, Trigger: &catalog.TriggerChange{Progress: p}})
	})
}

func (w *world) Memory() (limit int64, low bool) { return 0, w.lowMemory }

func (*world) Events(*catalog.Trigger) Events { return nil }

func (*world) Recipients(context.Context, *catalog.Trigger, []catalog.Transition) ([]Recipient, error) {
	return nil, errors.ErrUnsupported
}

func (*world) Names(*catalog.Trigger) (base, segment string) { return "shop", "s" }

func (*world) DeletedSince(_ context.Context, _ *catalog.Trigger, part []catalog.Transition) ([]bool, error) {
	return make([]bool, len(part)), nil
}

func (*world) Fields(_ context.Context, _ *catalog.Trigger, contacts []string) ([]json.RawMessage, error) {
	return make([]json.RawMessage, len(contacts)), nil
}

// place is a position among all moves. FROM START puts the members there, for one trigger.
type place struct {
	n       int
	listing bool
}

func (p place) String() string { return fmt.Sprint(p.n, p.listing) }
func (p place) Listing() bool  { return p.listing }

func (w *world) placeAt(n int) place { return place{n, n < len(w.moves) && w.moves[n].Initial} }

// worldOf is the world as one trigger sees it.
type worldOf struct {
	w  *world
	t  *catalog.Trigger
	at place
}

func (w *world) Open(_ context.Context, t *catalog.Trigger) (Stream, error) {
	s := &worldOf{w: w, t: t}
	_, err := fmt.Sscan(t.Position, &s.at.n, &s.at.listing)
	return s, err
}

func (w *world) Ledgers(t *catalog.Trigger) (Ledgers, error) { return &worldOf{w: w, t: t}, nil }

func (s *worldOf) Poll(ctx context.Context, _ int) (out []Transition, caughtUp bool, err error) {
	err = s.w.call(ctx, s.t.Name, false, func() error {
		for s.at.n < len(s.w.moves) && len(out) < worldPage {
			tr := s.w.moves[s.at.n].Transition
			s.at = s.w.placeAt(s.at.n + 1)
			tr.After = s.at
			out = append(out, tr)
		}
		return nil
	})
	return out, len(out) < worldPage, err
}

func (*worldOf) Wait(ctx context.Context) error { return wait.For(ctx, time.Second) }
func (s *worldOf) Position() Position           { return s.at }
func (*worldOf) Close()                         {}
func (*worldOf) Shards() int                    { return worldShards }
func (*worldOf) ShardOf(contact string) int     { return shardOf(contact) }

func shardOf(contact string) int { return int(contact[len(contact)-1]) % worldShards }

func (s *worldOf) Clock() (now int64) {
	s.w.locked(func() { now = s.w.now })
	return now
}

func (s *worldOf) Report(ctx context.Context, shard int) (r guard.Report, err error) {
	err = s.w.call(ctx, s.t.Name, false, func() error {
		r = s.w.ledgers[shard].Report(s.t.ID, s.w.now)
		return nil
	})
	return r, err
}

func (s *worldOf) Overtaken(ctx context.Context, _ int, read Position, offers []guard.Transition) (keys []guard.Key, err error) {
	err = s.w.call(ctx, s.t.Name, true, func() error {
		for _, o := range offers {
			later := func(m move) bool { return m.Contact == o.Contact && !m.Initial && (o.Initial || m.Number > o.Number) }
			if slices.ContainsFunc(s.w.moves[read.(place).n:], later) {
				keys = append(keys, o.Key)
				s.w.lookedAhead++
			}
		}
		return nil
	})
	return keys, err
}

// Step is applied twice now and then, as when a call is repeated after a change of leader.
func (s *worldOf) Step(ctx context.Context, shard int, step *guard.Step) (r guard.Report, err error) {
	err = s.w.call(ctx, s.t.Name, true, func() (err error) {
		for range 1 + s.w.rng.IntN(2) {
			err = errors.Join(err, s.w.command(shard, step.Encode()))
		}
		r = s.w.ledgers[shard].Report(s.t.ID, s.w.now)
		return err
	})
	return r, err
}

func (w *world) command(shard int, cmd []byte) error {
	return w.ledgers[shard].Apply(cmd, w.now, worldShard{w, shard})
}

type worldShard struct {
	w     *world
	shard int
}

func (s worldShard) NextNumber() uint64                    { return s.w.numbers[s.shard] }
func (worldShard) Unsettled(uint32, schema.SegmentID) bool { return false }

func (s worldShard) Record(m guard.Mail) {
	if p := s.in(m.Row); p != nil && m.RecordAs == mailEvent {
		p.storedEvents = append(p.storedEvents, m.SentAt)
	}
}

func (worldShard) Withholds(uint32, schema.SegmentID) bool        { return false }
func (worldShard) Failure(uint32, string) error                   { return nil }
func (worldShard) RestoredBy() int64                              { return 0 }
func (worldShard) HasEvent(uint32, schema.SegmentID, string) bool { return false }
func (worldShard) Migrated(schema.SegmentID, *guard.Transition)   {}
func (worldShard) Repeats(uint32, schema.SegmentID, string) bool  { return false }

func (worldShard) WakeSender(schema.SegmentID, guard.Transition) {}

func (s worldShard) EventTimes(dst []int64, row uint32, event, _ string, from int64) []int64 {
	for _, at := range s.in(row).storedEvents {
		if event == mailEvent && at >= from {
			dst = append(dst, at)
		}
	}
	return dst
}

func (s worldShard) Row(id string) (uint32, bool) {
	if p := s.w.people[id]; p != nil {
		return p.row, true
	}
	return 0, false
}

func (s worldShard) in(row uint32) *person {
	for _, p := range s.w.people {
		if p.row == row && shardOf(p.id) == s.shard {
			return p
		}
	}
	return nil
}

// Zone does as if every trigger named the attribute.
func (worldShard) Number(uint32, string) (int64, bool) { return 0, false }

func (s worldShard) Zone(row uint32, _ string, _ func(string) *calendar.Zone) *calendar.Zone {
	if p := s.in(row); p != nil {
		return calendar.Find(p.zone)
	}
	return calendar.Find(worldZone)
}

// contact returns the person with an id. A new one gets the first row that is free.
func (w *world) contact(id, zone string) *person {
	if w.people[id] == nil {
		p := &person{id: id, zone: zone}
		for (worldShard{w, shardOf(id)}).in(p.row) != nil {
			p.row += 100 // so that they lie in several pages
		}
		w.people[id] = p
	}
	return w.people[id]
}

// flip has a person enter or leave.
func (w *world) flip(p *person, cause transition.Cause, late int64, silent bool) {
	p.member = !p.member
	w.moves = append(w.moves, move{Transition{
		Contact: p.id, Entered: p.member, At: w.now, Due: w.now - late, Cause: cause, Silent: silent, Number: w.numbers[shardOf(p.id)], Row: p.row,
	}, p})
	w.numbers[shardOf(p.id)]++
}

func (w *world) remove(p *person) {
	if p.member {
		w.flip(p, transition.Delete, 0, false)
	}
	p.deleted = true
	delete(w.people, p.id)
	w.ledgers[shardOf(p.id)].Deleted(p.id, p.row, w.now, worldShard{w, shardOf(p.id)})
}

func (w *world) merge(source, target *person) {
	for range 2 { // a merge that was cut off begins again
		w.must(w.command(shardOf(source.id), guard.Retire(source.id)))
		w.must(w.command(shardOf(target.id), guard.Inherit(target.id, w.ledgers[shardOf(source.id)].PastOf(source.row))))
	}
	target.mails = append(target.mails, source.mails...)
	target.events = append(target.events, source.events...)
	target.storedEvents = append(target.storedEvents, source.storedEvents...)
	if source.member && !target.member {
		w.flip(target, transition.Merge, 0, false)
	}
	w.remove(source)
}

func (*world) Addresses(*catalog.Trigger) Addresses { return nil }

func (w *worldOf) Sleep(ctx context.Context, _ int64) error { return w.Wait(ctx) }

func (*world) Reachable(context.Context, *catalog.Trigger, []catalog.Transition) ([]Recipient, error) {
	return nil, nil
}

func (*world) CheckRoom(context.Context, schema.BaseID) error { return nil }

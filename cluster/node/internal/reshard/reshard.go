// Package reshard turns the shards of a base in a backup, the sources, into the commands that fill the shards of a new base, the
// targets. The two may have any spread. It reads no backup and knows no log: its caller does both.
//
//  1. [Copy.Add] takes one source at a time, sends its contacts, and frees them. So memory is needed for one shard only.
//  2. [Copy.Finish] deals out or merges the feeds. That gives the transitions new numbers (feeds.go).
//  3. It then translates the positions of the triggers (triggers.go), and sends the state of live segments and guards.
//
// A spread is a power of two, so either a source has several targets, or a target has several sources, never both.
//
// Invariants:
//
//   - A trigger has passed the same transitions as before, and the others keep their idempotency keys.
//   - What another spread cannot hold exactly is refused.
package reshard

import (
	"fmt"
	"math"
	"slices"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Config describes the copy of one base.
type Config struct {
	From  *schema.Schema // as the backup's catalog has it
	To    *schema.Schema // its id, name and options count
	Taken int64          // when the backup was, ms
	// Send applies commands of package live to a target, in their order.
	Send func(target int, commands [][]byte) error
}

// Copy is one base on its way. One goroutine uses it.
type Copy struct {
	Config
	sources []*source
	targets []*target
}

// source is what is kept of an old shard once its contacts are sent.
type source struct {
	index   int
	live    *live.Shard // nil without a feed
	image   *live.Image
	routes  []*route
	routeOf []uint8  // by old row: an index into routes, or noRoute
	newRows []uint32 // by old row
}

// noRoute marks a row without a contact.
const noRoute = math.MaxUint8

// target is a new shard.
type target struct {
	index       int
	routes      []*route // from the sources that have a feed
	version     uint64   // of its schema; 0 until that is sent
	definitions uint64   // the hash of its live segments
	nextRow     uint32
	nextNumber  uint64
	unsent      feed.Batch
}

// New begins a copy.
func New(cfg Config) *Copy {
	c := &Copy{Config: cfg}
	for i := range cfg.To.Options.Spread {
		c.targets = append(c.targets, &target{index: i, nextNumber: feed.FirstImported})
	}
	return c
}

// TargetsOf returns the shards that get the contacts of a source, given both spreads.
func TargetsOf(source, from, to int) (targets []int) {
	for target := source % to; target < to; target += from {
		targets = append(targets, target)
	}
	return targets
}

func (c *Copy) merges() bool { return c.From.Options.Spread > c.To.Options.Spread }

// NeedsSameSpread returns the error of a backup in which something was under way that depends on the spread.
func NeedsSameSpread(format string, args ...any) error {
	return diag.New(diag.Conflict, diag.Span{}, "this backup cannot be restored with that spread: %s", fmt.Sprintf(format, args...)).
		WithHint("keep the spread; or let that finish, freeze the base, and take another backup")
}

// Add sends the contacts of a source, and closes data. Either shard may be nil. tracked must stay open until Finish.
func (c *Copy) Add(index int, data *engine.Shard, tracked *live.Shard) error {
	if data == nil {
		return nil
	}
	defer data.Close()
	s := &source{index: index}
	var definitions uint64
	if tracked != nil && tracked.Feed() != nil {
		if err := tracked.LengthenRetention(c.To); err != nil {
			return err
		}
		if c.merges() { // shards that become one need one clock
			if _, err := tracked.Command(live.Tick(), max(c.Taken, tracked.Clock())); err != nil {
				return err
			}
		}
		s.live = tracked
		s.image = tracked.Detach()
		definitions = tracked.Definitions().Hash()
		c.sources = append(c.sources, s)
	}
	sch, err := c.schemaOf(data, definitions != 0)
	if err != nil {
		return err
	}
	var senders []func([]byte) error
	for _, i := range TargetsOf(index, c.From.Options.Spread, c.To.Options.Spread) {
		if err := c.connect(s, c.targets[i], sch, definitions); err != nil {
			return err
		}
		senders = append(senders, func(piece []byte) error { return c.Send(i, live.ImportData(piece)) })
	}
	s.assignRows(data.OwnView())
	return storage.Export(data.OwnView(), s.routeOf, senders)
}

// schemaOf returns the schema under which the contacts of a source are sent. A pending change of types is taken back. If the
// catalog has finished it, the target converts the values again when it gets the catalog's schema.
func (c *Copy) schemaOf(data *engine.Shard, hasDefinitions bool) (*schema.Schema, error) {
	// A shard without live segments may lag far behind the catalog. One with some must stay as its definitions know it, and the
	// catalog's leader updates both later.
	if !hasDefinitions {
		newest := c.From.Clone()
		newest.UndoConversions()
		if _, err := data.Apply(&change.Change{Parts: []change.Part{&change.Schema{To: newest}}}, c.Taken); err != nil {
			return nil, err
		}
	}
	sch := data.OwnView().Schema().Clone()
	sch.UndoConversions()
	sch.Base = c.To.Base
	sch.Name = c.To.Name
	sch.Options = c.To.Options
	// The new base may keep events longer, and its shards must delete none of those before they get the catalog's schema.
	sch.LengthenRetention(c.To)
	return sch, nil
}

// connect adds the route from a source to a target. The first one brings the target its schema.
func (c *Copy) connect(s *source, t *target, sch *schema.Schema, definitions uint64) error {
	r := &route{from: s, to: t, spread: c.To.Options.Spread, deletedRows: map[uint32]uint32{}}
	s.routes = append(s.routes, r)
	if s.live != nil {
		t.routes = append(t.routes, r)
	}
	if t.version == 0 {
		t.version = sch.Version
		t.definitions = definitions
		return c.Send(t.index, live.ImportData(storage.SchemaPiece(sch)))
	}
	if t.version != sch.Version || t.definitions != definitions {
		return NeedsSameSpread("live segments were being changed or refreshed")
	}
	return nil
}

// assignRows works out the rows that storage.Export will give the contacts.
func (s *source) assignRows(v *storage.View) {
	s.routeOf = slices.Repeat([]uint8{noRoute}, v.Rows())
	s.newRows = make([]uint32, v.Rows())
	var id []byte
	for row := range uint32(v.Rows()) {
		if !v.Alive(row) {
			continue
		}
		id = v.AppendID(id[:0], row)
		s.routeOf[row] = s.routeOfID(id)
		t := s.routes[s.routeOf[row]].to
		s.newRows[row] = t.nextRow
		t.nextRow++
	}
}

// routeOfID returns an index into routes. An id that was erased from the feed takes the first.
func (s *source) routeOfID(id []byte) uint8 {
	group := change.GroupOf(id, s.routes[0].spread)
	return uint8(max(0, slices.IndexFunc(s.routes, func(r *route) bool { return r.to.index == group })))
}

// Finish sends all but the contacts. It changes the position, the outbox and the skip of each trigger to those in the new base.
func (c *Copy) Finish(triggers []Trigger) error {
	readers, err := c.readersOf(triggers)
	if err != nil {
		return err
	}
	if err := c.copyFeeds(readers); err != nil {
		return err
	}
	for _, r := range readers {
		c.translate(r)
	}
	for _, t := range c.targets {
		if err := c.sendImage(t, readers); err != nil {
			return err
		}
	}
	return nil
}

func (c *Copy) sendImage(t *target, readers []*reader) error {
	if len(t.routes) == 0 {
		return nil
	}
	triggers := map[uint64]guard.MappedTrigger{}
	for _, r := range readers {
		triggers[r.OldID] = r.mappedTo(t)
	}
	var image live.Image
	var guards guard.Ledger
	for _, r := range t.routes {
		image.Absorb(r.from.image, r.Row)
		if !guards.Absorb(r.from.live.Guards(), r, triggers) {
			return NeedsSameSpread("a trigger was being changed")
		}
		isPastDue := func(other *route) bool {
			return other.from.live.Clock() > max(r.from.live.Clock(), r.from.live.Due()-1)
		}
		if slices.ContainsFunc(t.routes, isPastDue) {
			return NeedsSameSpread("the clocks of its nodes were apart")
		}
	}
	return c.Send(t.index, live.ImportImage(&image, &guards))
}

// Package live owns the live segments of a shard as a part of its group's state: their Definitions, the commands that bring these
// and move the clock, and their part of an image. It joins a tracker (engine/incremental) to a feed (cluster/live/feed). It does not decide
// when a command is proposed (cluster/node).
//
// Transitions must be a function of the group's own log, and the catalog is another log. So all that a condition needs of the
// catalog is copied into each group: names, the segments that it refers to, look-ups, lists, and the boundaries of its ranks.
// docs/contributing/format-command.md has the bytes.
package live

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"sync"
	"weak"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Definitions are the live segments of a base with all that they need. They are immutable. nil has no segments.
type Definitions struct {
	items    items
	hash     uint64
	tables   []*item
	rules    *incremental.Rules
	segments map[uint64]*incremental.Segment // by their meaning
	relative []*schema.Segment
}

type items map[key]*item

func (all items) keys() []key {
	keys := slices.AppendSeq(make([]key, 0, len(all)), maps.Keys(all))
	slices.SortFunc(keys, compareKeys)
	return keys
}

func (all items) hash() uint64 {
	e := section.Encoder{B: make([]byte, 0, 16*len(all))}
	for _, k := range all.keys() {
		e.Fixed64(uint64(k.kind)<<32 | uint64(k.id))
		e.Fixed64(all[k].hash)
	}
	return xxh3.Hash(e.B)
}

func (all items) derivation() int {
	if it := all[key{kind: derivationKind}]; it != nil {
		return int(it.bytes[0])
	}
	return 1
}

// live returns the live segments, ascending by id.
func (all items) live() (out []*schema.Segment) {
	for _, k := range all.keys() {
		if seg := all[k].segment; seg != nil && seg.Live() {
			out = append(out, seg)
		}
	}
	return out
}

// needs returns the items that the meaning of a live segment depends on.
func (all items) needs(id schema.SegmentID) items {
	out := items{}
	var add func(key)
	add = func(k key) {
		it := all[k]
		if it == nil || out[k] != nil {
			return
		}
		out[k] = it
		if it.segment == nil {
			return
		}
		for _, used := range it.segment.Uses {
			add(key{segmentKind, uint32(used)})
		}
		for _, table := range it.segment.Tables {
			add(key{tableKind, uint32(table)})
		}
	}
	add(key{kind: namesKind})
	add(key{kind: derivationKind})
	add(key{segmentKind, uint32(id)})
	add(key{boundariesKind, uint32(id)})
	add(key{listedKind, uint32(id)})
	return out
}

// meaning returns a hash of the needs of a live segment. It is taken of every segment at each change, and most refer to nothing.
func (all items) meaning(seg *schema.Segment) uint64 {
	if len(seg.Uses)+len(seg.Tables) > 0 {
		return all.needs(seg.ID).hash()
	}
	var hashes [32]byte
	for i, k := range [...]key{{kind: namesKind}, {segmentKind, uint32(seg.ID)}, {boundariesKind, uint32(seg.ID)}, {kind: derivationKind}} {
		if it := all[k]; it != nil {
			binary.LittleEndian.PutUint64(hashes[8*i:], it.hash)
		}
	}
	return xxh3.Hash(hashes[:])
}

// schema returns what the items have of a base's schema and tables.
func (all items) schema() (*schema.Schema, catalog.Tables) {
	sch := *all[key{kind: namesKind}].names
	rows := map[schema.TableID]*tables.Table{}
	sch.Segments = make([]schema.Segment, 0, len(all)-1)
	for _, k := range all.keys() {
		switch it := all[k]; k.kind {
		case segmentKind:
			sch.Segments = append(sch.Segments, *it.segment)
		case tableKind:
			sch.Tables = append(sch.Tables, *it.table)
			rows[it.table.ID] = it.rows
		}
	}
	return &sch, catalog.TablesOf(&sch, rows)
}

// binder returns what binds COUNT with the condition of a segment under any clock.
func (all items) binder(seg *schema.Segment) func(clock int64) (*plan.Query, error) {
	sch, rows := all.schema()
	cond, err := parse.Condition(seg.Text)
	return func(clock int64) (*plan.Query, error) {
		if err != nil {
			return nil, err
		}
		return bind.Query(&ast.Count{Where: cond}, sch, bind.Options{Clock: clock, Tables: rows, PastRetention: true})
	}
}

var errNoBoundaries = errors.New("its ranks and populations have no boundaries yet")

// define returns a live segment, of which the items are the needs.
func (all items) define(seg *schema.Segment) (*incremental.Segment, error) {
	zone, err := bind.Zone(all[key{kind: namesKind}].names)
	bound := all.binder(seg)
	found := all[key{boundariesKind, uint32(seg.ID)}]
	derivation := all.derivation()
	relative := found != nil && derivation >= incremental.DerivationOfCauses
	return &incremental.Segment{ID: seg.ID, Zone: zone, Refresh: max(1, seg.Refresh), Derivation: derivation, Relative: relative, Bind: func(clock int64) (plan.Expr, error) {
		q, err := bound(clock)
		if err != nil {
			return nil, err
		}
		needed := all.needsBoundaries(seg.ID, q)
		all.answerHistory(seg.ID, q)
		switch {
		case !needed:
			return q.Where, nil
		case found == nil:
			return nil, errNoBoundaries
		}
		return found.boundaries.Substitute(q)
	}}, err
}

// orNone returns definitions whose fields can be read.
func (d *Definitions) orNone() *Definitions {
	if d == nil {
		return &Definitions{}
	}
	return d
}

// Derivation returns the version of how transitions are derived under the definitions.
func (d *Definitions) Derivation() int { return d.orNone().items.derivation() }

// Reaches returns what the segments ask of each other's history at a clock.
func (d *Definitions) Reaches(clock int64) []incremental.Reach {
	if d == nil {
		return nil
	}
	return d.rules.Reaches(clock)
}

// Prepare compiles what shards will need at a clock, so that no write waits for that.
func (d *Definitions) Prepare(clock int64) {
	if d != nil {
		d.rules.Prepare(clock)
	}
}

// Cache makes equal Definitions one, for as long as somebody has them: the shards of a base share what is compiled, and a leader
// compiles before it proposes. Two Definitions of one Cache are equal if their pointers are.
type Cache struct {
	mu  sync.Mutex
	all map[uint64]weak.Pointer[Definitions]
}

// get returns the definitions with a hash. If it has none, read gives their items; what older ones have compiled is used again.
func (c *Cache) get(hash uint64, older *Definitions, read func() (items, error)) (*Definitions, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d := c.all[hash].Value(); d != nil {
		return d, nil
	}
	all, err := read()
	if err != nil {
		return nil, err
	}
	if all.hash() != hash || all[key{kind: namesKind}] == nil {
		return nil, errors.New("the definitions of live segments are not those that their hash names")
	}
	d := &Definitions{items: all, hash: hash, segments: make(map[uint64]*incremental.Segment, len(all))}
	var segments []*incremental.Segment
	for _, seg := range all.live() {
		if all[key{boundariesKind, uint32(seg.ID)}] != nil {
			d.relative = append(d.relative, seg)
		}
		meaning := all.meaning(seg)
		d.segments[meaning] = older.orNone().segments[meaning]
		if d.segments[meaning] == nil {
			d.segments[meaning], err = all.needs(seg.ID).define(seg)
			if err != nil {
				return nil, err
			}
		}
		segments = append(segments, d.segments[meaning])
	}
	sch, _ := all.schema()
	for _, t := range sch.Tables {
		d.tables = append(d.tables, all[key{tableKind, uint32(t.ID)}])
	}
	d.rules = incremental.NewRules(sch, segments, older.orNone().rules)
	if c.all == nil {
		c.all = map[uint64]weak.Pointer[Definitions]{}
	}
	maps.DeleteFunc(c.all, func(_ uint64, p weak.Pointer[Definitions]) bool { return p.Value() == nil })
	c.all[hash] = weak.Make(d)
	return d, nil
}

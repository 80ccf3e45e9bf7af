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

// Definitions are the live segments of a base, with all that their conditions need. They are immutable. nil has no segments.
type Definitions struct {
	items    items
	hash     uint64                          // of items
	tracks   bool                            // see Tracks
	tables   []*item                         // the look-ups and lists among the items
	rules    *incremental.Rules              // all live segments, compiled together
	segments map[uint64]*incremental.Segment // by items.fingerprint, so that later definitions can reuse the unchanged ones
	relative []*schema.Segment               // the live segments that have boundaries
}

// items is the content of Definitions, in the units in which it is hashed and replicated.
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

// dependencies returns the items that the meaning of a live segment depends on, transitively.
func (all items) dependencies(id schema.SegmentID) items {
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

// fingerprint returns a hash of a live segment's dependencies. While it stays the same, the segment need not be compiled again.
func (all items) fingerprint(seg *schema.Segment) uint64 {
	if len(seg.Uses)+len(seg.Tables) > 0 {
		return all.dependencies(seg.ID).hash()
	}
	// This is computed for every segment at each change, and most refer to nothing. Those take a path without allocations.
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
	segments := 0
	for k := range all {
		if k.kind == segmentKind {
			segments++
		}
	}
	sch.Segments = make([]schema.Segment, 0, segments)
	for _, k := range all.keys() {
		switch it := all[k]; k.kind {
		case segmentKind:
			sch.AppendDefinition(it.segment)
		case tableKind:
			sch.Tables = append(sch.Tables, *it.table)
			rows[it.table.ID] = it.rows
		}
	}
	found := catalog.TablesOf(&sch, rows)
	if all.derivation() < DerivationOfRounding {
		found = found.BeforeRounding()
	}
	if all.derivation() < DerivationOfMails {
		found = found.BeforeMailProperties()
	}
	if all.derivation() < DerivationOfSpellings {
		found = found.BeforeSpellings().BeforeQuotients()
	}
	if all.derivation() < DerivationOfSafeDefaults {
		found = found.BeforeSafeDefaults()
	}
	return &sch, found
}

// binder returns a function that binds COUNT with the condition of a segment, under any clock.
func (all items) binder(seg *schema.Segment) func(clock int64) (*plan.Query, error) {
	sch, rows := all.schema()
	cond, err := parse.Condition(seg.Text)
	return func(clock int64) (*plan.Query, error) {
		if err != nil {
			return nil, err
		}
		return bind.Query(&ast.Count{Where: cond}, sch, bind.Options{Clock: clock, Tables: rows, PastRetention: true, Segment: seg})
	}
}

var errNoBoundaries = errors.New("its ranks and populations have no boundaries yet")

// define returns a live segment as the tracker needs it. The items must be the segment's dependencies.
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
		// The tracker sees one contact at a time. So history becomes terms that the shard answers, and ranks become their boundaries.
		needed := all.needsBoundaries(seg.ID, q)
		all.localiseHistory(seg.ID, q)
		switch {
		case !needed:
			return q.Where, nil
		case found == nil:
			return nil, errNoBoundaries
		}
		return found.boundaries.Substitute(q)
	}}, err
}

// orNone returns d, or empty definitions for nil, so that fields can be read.
func (d *Definitions) orNone() *Definitions {
	if d == nil {
		return &Definitions{}
	}
	return d
}

// Derivation returns the version of how transitions are derived under the definitions.
func (d *Definitions) Derivation() int { return d.orNone().items.derivation() }

// names returns the base's attributes and event types with all that they declare, or nil if there are no definitions.
func (d *Definitions) names() *schema.Schema {
	if it := d.orNone().items[key{kind: namesKind}]; it != nil {
		return it.names
	}
	return nil
}

// Reaches returns how far back the segments need each other's history, at a clock.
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

// Cache interns Definitions by their hash, for as long as somebody holds them. So the shards of a base share what is compiled, and a
// leader compiles before it proposes. Two Definitions of one Cache are equal exactly if their pointers are.
type Cache struct {
	// CatalogRows, if not nil, returns the rows that the node's catalog has of a table, or nil. Decoded tables share their memory with these.
	CatalogRows func(schema.BaseID, schema.TableID) *tables.Table

	staging stagingBuffers

	mu    sync.Mutex
	all   map[uint64]weak.Pointer[Definitions]
	swept int // how many entries were left when those that nobody holds were last removed
}

// find returns the definitions with a hash, or nil.
func (c *Cache) find(hash uint64) *Definitions {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.all[hash].Value()
}

// similarRows returns the catalog's rows of a table among some items, or nil.
func (c *Cache) similarRows(all items, id schema.TableID) *tables.Table {
	names := all[key{kind: namesKind}]
	if c.CatalogRows == nil || names == nil {
		return nil
	}
	return c.CatalogRows(names.names.Base, id)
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
	d.tracks = !all.hasOnlyChanges()
	var segments []*incremental.Segment
	for _, seg := range all.live() {
		if all[key{boundariesKind, uint32(seg.ID)}] != nil {
			d.relative = append(d.relative, seg)
		}
		fingerprint := all.fingerprint(seg)
		// An unchanged segment keeps its identity, by which the tracker knows that it need not evaluate it anew.
		d.segments[fingerprint] = older.orNone().segments[fingerprint]
		if d.segments[fingerprint] == nil {
			d.segments[fingerprint], err = all.dependencies(seg.ID).define(seg)
			if err != nil {
				return nil, err
			}
		}
		segments = append(segments, d.segments[fingerprint])
	}
	sch, _ := all.schema()
	for _, t := range sch.Tables {
		d.tables = append(d.tables, all[key{tableKind, uint32(t.ID)}])
	}
	d.rules = incremental.NewRules(sch, segments, older.orNone().rules)
	if c.all == nil {
		c.all = map[uint64]weak.Pointer[Definitions]{}
	}
	// The cache has all bases, so it is swept only when it has doubled.
	if len(c.all) > 2*c.swept {
		maps.DeleteFunc(c.all, func(_ uint64, p weak.Pointer[Definitions]) bool { return p.Value() == nil })
		c.swept = len(c.all)
	}
	c.all[hash] = weak.Make(d)
	return d, nil
}

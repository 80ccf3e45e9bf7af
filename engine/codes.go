package engine

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// This file decides when the node codes of texts are made; see package nodecodes.

// codesShare limits node codes to one byte for so many that the shards take, beyond a small allowance.
const codesShare = 16

// SizeCodesBy lets the memory of node codes grow with that of an allocator's shards. It must be called before the pool is used.
func (p *Pool) SizeCodesBy(alloc *slab.Allocator) {
	p.codes.Budget = func() int64 { return nodecodes.DefaultBudget + alloc.Stats().Used/codesShare }
}

// CodeBytes returns the memory of a base's node codes, which is no part of its shards' Stats.
func (p *Pool) CodeBytes(base schema.BaseID) int64 { return p.codes.Bytes(base) }

// textColumn is a property of an event type, or an attribute if event is 0.
type textColumn struct {
	event schema.EventID
	prop  schema.PropID
	attr  schema.AttrID
}

// dict returns the column's dictionary in a shard, or nil.
func (c textColumn) dict(v *storage.View) *column.Dict {
	if c.event == 0 {
		return v.Dict(c.attr)
	}
	return v.Events.Texts(c.event, c.prop)
}

// appendTextColumns appends the stored TEXT columns that a plan reads, once for each use.
func appendTextColumns(columns []textColumn, q *plan.Query) []textColumn {
	if q.Input != nil {
		for _, table := range q.Input.Tables() {
			columns = appendTextColumns(columns, table)
		}
		return columns
	}
	plan.Visit(q, func(x plan.Expr) {
		if attr, ok := x.(*plan.Attr); ok && attr != nil && attr.T.Kind == schema.KindText {
			columns = append(columns, textColumn{attr: attr.ID})
		}
		if prop, ok := x.(*plan.Prop); ok && prop != nil && prop.T.Kind == schema.KindText {
			for event, id := range prop.ByEvent {
				columns = append(columns, textColumn{event: event, prop: id})
			}
		}
	})
	return columns
}

// refreshCodes updates the node codes of those of a plan's columns whose texts earlier statements have read often enough. Shards are
// much alike, so the first stands for all. It reports no error: the statement needs no codes, and meets a closed shard or its own end
// again.
func refreshCodes(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema) {
	if len(shards) < 2 {
		return
	}
	columns := appendTextColumns(nil, q)
	if len(columns) == 0 || mayOmitShards(q) {
		return
	}
	err := shards[0].Read(func(v *storage.View) error {
		columns = slices.DeleteFunc(columns, func(c textColumn) bool { return !nodecodes.ClaimUpdate(c.dict(v)) })
		return nil
	})
	if err != nil || len(columns) == 0 {
		return
	}
	pins, err := pinAll(shards)
	if err != nil {
		return
	}
	defer pins.release()
	for _, c := range columns {
		_, _ = pins.updateCodes(ctx, pool, sch.Base, c)
	}
}

// mayOmitShards reports whether a plan names so few contacts that it may read only some shards. Codes that were made for these would
// displace those of all.
func mayOmitShards(q *plan.Query) bool {
	const idsPerShard = 16
	ids, ok := q.Asks()
	return ok && len(ids) <= idsPerShard*schema.Groups
}

// pinnedShards has a pin of each shard of a statement.
type pinnedShards []*Pin

func pinAll(shards []*Shard) (pins pinnedShards, _ error) {
	for _, s := range shards {
		pin, err := s.pinForStatement()
		if err != nil {
			pins.release()
			return nil, err
		}
		pins = append(pins, pin)
	}
	return pins, nil
}

func (pins pinnedShards) release() {
	for _, pin := range pins {
		pin.Release()
	}
}

// updateCodes returns each shard's map of a column, with the promises of nodecodes.Store.Update.
func (pins pinnedShards) updateCodes(ctx context.Context, pool *Pool, base schema.BaseID, c textColumn) ([]*nodecodes.Map, error) {
	var dicts []*column.Dict
	var owners []int
	for i, pin := range pins {
		if d := c.dict(pin.View()); d != nil {
			dicts = append(dicts, d)
			owners = append(owners, i)
		}
	}
	byDict, err := updateCodesOf(ctx, pool, base, dicts)
	if err != nil {
		return nil, err
	}
	byShard := make([]*nodecodes.Map, len(pins))
	for k, m := range byDict {
		byShard[owners[k]] = m
	}
	return byShard, nil
}

// updateCodesOf is nodecodes.Store.Update on a worker.
func updateCodesOf(ctx context.Context, pool *Pool, base schema.BaseID, dicts []*column.Dict) ([]*nodecodes.Map, error) {
	return pool.codes.Update(ctx, base, dicts, func(work func(context.Context) error) error {
		return pool.Each(ctx, 1, func(ctx context.Context, _ int) error { return work(ctx) })
	})
}

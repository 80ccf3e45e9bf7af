package engine

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/operator"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Plans whose subtree runs for ranges of a key other than the contact (relational.KeyedSubtree).

// NeedsAllShards says whether a plan has a right answer only if one call gets all shards that it reads.
func NeedsAllShards(q *plan.Query) bool {
	_, isKeyed := q.Input.(*relational.KeyedSubtree)
	return isKeyed
}

// withKeyRanges calls use with the ranges of a fragment. All shards stay pinned meanwhile.
func withKeyRanges(ctx context.Context, pool *Pool, shards []*Shard, f *operator.Fragment, sch *schema.Schema, use func([]operator.Range) error) error {
	// The pins come before the node codes, which then cover every text that is read.
	pins, err := pinAll(shards)
	if err != nil {
		return err
	}
	defer pins.release()
	scans := make([]*operator.ShardScans, len(pins))
	err = pool.Each(ctx, len(pins), func(_ context.Context, i int) (err error) {
		scans[i], err = f.Open(sch, pins[i].View(), pins[i].leaves)
		return err
	})
	if err != nil {
		return err
	}
	ranges, err := f.KeyRanges(ctx, scans, operator.Workers{
		Count: min(pool.workers, f.Parallelism()),
		Each:  pool.Each,
		NodeCodes: func(dicts []*column.Dict) ([]*nodecodes.Map, error) {
			return updateCodesOf(ctx, pool, sch.Base, dicts)
		},
	})
	if err != nil {
		return err
	}
	return use(ranges)
}

func groupByKey(ctx context.Context, pool *Pool, shards []*Shard, f *operator.Fragment, sch *schema.Schema, tables *groupTables) (*aggregate.Table, error) {
	err := withKeyRanges(ctx, pool, shards, f, sch, func(ranges []operator.Range) error {
		for some := range slices.Chunk(ranges, f.Parallelism()) {
			err := tables.fill(ctx, pool, len(some), func(ctx context.Context, i int, table *aggregate.Table) error {
				return f.GroupInto(ctx, some[i], table)
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return tables.join(ctx, pool)
}

// EstimateDistinct returns about how many different values a stored TEXT column has in the shards of a base. It looks for some texts
// of the first shard in the second, and takes those that it finds for texts of all.
func EstimateDistinct(shards []*Shard, x plan.Expr) (values int64, known bool) {
	c, isStored := textColumnOf(x)
	if !isStored || len(shards) == 0 {
		return 0, false
	}
	const samples = 32
	var texts [][]byte
	length := 0
	// A shard that is closed counts as empty.
	_ = shards[0].Read(func(v *storage.View) error {
		if d := c.dict(v); d != nil {
			length = d.Len()
			var buffer column.TextBuffer
			for i := range min(samples, length) {
				texts = append(texts, slices.Clone(d.TextIn(&buffer, uint32(i*length/min(samples, length)))))
			}
		}
		return nil
	})
	if length == 0 || len(shards) == 1 {
		return int64(length), length > 0
	}
	shared := 0
	_ = shards[1].Read(func(v *storage.View) error {
		for i, d := 0, c.dict(v); i < len(texts) && d != nil; i++ {
			if _, found := d.Code(texts[i]); found {
				shared++
			}
		}
		return nil
	})
	return int64(length) * int64(shared+(len(texts)-shared)*len(shards)) / int64(len(texts)), true
}

// textColumnOf returns the column that an expression is, if that is a TEXT attribute, or such a property of one event type.
func textColumnOf(x plan.Expr) (textColumn, bool) {
	if attr, ok := x.(*plan.Attr); ok && attr.T.Kind == schema.KindText {
		return textColumn{attr: attr.ID}, attr.ID != schema.AttrIDOf
	}
	if prop, ok := x.(*plan.Prop); ok && prop.T.Kind == schema.KindText && len(prop.ByEvent) == 1 {
		for event, id := range prop.ByEvent {
			return textColumn{event: event, prop: id}, event != 0 && id != schema.PropContact
		}
	}
	return textColumn{}, false
}

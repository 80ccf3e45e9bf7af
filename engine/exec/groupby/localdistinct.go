package groupby

import (
	"context"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// localDistinct is one shard's count(DISTINCT x) for a property whose values mostly occur in one shard, such as session or
// order ids. Each shard counts its distinct codes, and the counts are summed. Only texts whose hash occurs in several shards
// are interned in the table.
type localDistinct struct {
	table           *aggregate.Table
	aggIndex        int // the plain count that receives the distinct codes
	sharedAggregate int // the count(DISTINCT x) that receives texts of several shards

	ordinals codeOrdinals
	sets     aggregate.OrdinalSets
	bytes    int64     // of sets
	hashes   *hashList // with the ordinals; nil if nothing was counted, or there is one shard
}

// add adds some rows, none of which is null.
func (d *localDistinct) add(g *grouper, v *vector.Vector, rows []uint32, slots []int32) error {
	ordinals, err := d.ordinals.intern(g, v, rows)
	if err != nil {
		return err
	}
	growth := d.sets.Grow(d.table, d.ordinals.len())
	growth += d.sets.Add(slots, ordinals, rows)
	d.bytes += growth
	return g.chargeStep(growth)
}

// flush adds the shard's counts to the table, and lists the hashes of the texts.
func (d *localDistinct) flush(g *grouper) error {
	counts := d.table.Counts(d.aggIndex)
	for slot, n := range d.sets.Counts() {
		counts[slot] += n
	}
	if len(g.speculation.shards) == 1 || d.ordinals.dict == nil {
		return nil
	}
	g.list = d.sets.AppendMembers(g.list[:0])
	if err := g.speculation.chargeRetained(g, d.bytes+d.ordinals.bytes()); err != nil {
		return err
	}
	var err error
	d.hashes, err = g.newHashList(g.list)
	if err != nil {
		return err
	}
	return g.hashTexts(d.hashes.entries, d.ordinals.dict, d.ordinals.codes(g.list))
}

// reconcile finds the hashes that occur in several shards, and recounts those values by text so that none is counted twice.
func reconcile(ctx context.Context, shards []*localDistinct) error {
	var lists []*hashList
	for _, d := range shards {
		if d.hashes != nil {
			lists = append(lists, d.hashes)
		}
	}
	var repeated []uint64
	note := func(earlier, _ uint64) uint64 {
		repeated = append(repeated, earlier)
		return earlier
	}
	err := mergeEqual(ctx, lists, ^uint64(0), note, nil)
	if err != nil || len(repeated) == 0 {
		return err
	}
	filter := newHashFilter(repeated)
	for _, d := range shards {
		if err := d.countByText(ctx, filter); err != nil {
			return err
		}
	}
	return nil
}

// countByText switches the texts whose hashes pass a filter from counting by code to counting by text.
func (d *localDistinct) countByText(ctx context.Context, repeated *hashFilter) (err error) {
	if d.hashes == nil {
		return nil
	}
	marked := make([]uint64, kernel.Words(d.ordinals.len()))
	d.hashes.eachPassing(repeated, func(ordinal uint32) { marked[ordinal>>6] |= 1 << (ordinal & 63) })
	counts := d.table.Counts(d.aggIndex)
	var reader column.TextReader
	d.sets.TakeMarked(marked, func(slot, ordinal int32) {
		if err == nil {
			counts[slot]--
			err = d.table.AddText(d.sharedAggregate, slot, reader.Text(d.ordinals.dict, d.ordinals.code(int(ordinal))))
		}
	})
	if err != nil {
		return err
	}
	return ctx.Err()
}

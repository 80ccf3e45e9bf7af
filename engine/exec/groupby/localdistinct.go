package groupby

import (
	"context"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// localDistinct is one shard's count(DISTINCT x) of a property whose texts are mostly in one shard each, as the ids of sessions and
// orders are: they belong to one contact. The shard counts its codes, and the counts of all shards add up. No text goes into the
// table but those whose hash another shard has too.
type localDistinct struct {
	table       *aggregate.Table
	total       int // a count
	sharedTotal int // a count of different texts

	numbers codeNumbers
	sets    aggregate.NumberSets
	bytes   int64     // of sets
	hashes  *hashList // with the numbers; nil if nothing was counted, or there is one shard
}

// add adds some rows, none of which is null.
func (d *localDistinct) add(g *grouper, v *vector.Vector, rows []uint32, slots []int32) error {
	numbers, err := d.numbers.number(g, v, rows)
	if err != nil {
		return err
	}
	grew := d.sets.Grow(d.table, d.numbers.len())
	grew += d.sets.Add(slots, numbers, rows)
	d.bytes += grew
	return g.reserve(grew)
}

// flush adds the shard's counts to the table, and lists the hashes of the texts.
func (d *localDistinct) flush(g *grouper) error {
	counts := d.table.Counts(d.total)
	for slot, n := range d.sets.Counts() {
		counts[slot] += n
	}
	if len(g.speculation.shards) == 1 || d.numbers.dict == nil {
		return nil
	}
	g.list = d.sets.AppendMembers(g.list[:0])
	if err := g.speculation.keep(g, d.bytes+d.numbers.bytes()); err != nil {
		return err
	}
	var err error
	if d.hashes, err = g.newHashList(g.list); err != nil {
		return err
	}
	return g.hashTexts(d.hashes.entries, d.numbers.dict, d.numbers.codes(g.list))
}

// reconcile has each text that may be in several of the shards counted by its text, and not by its code.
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

// countByText moves the texts whose hashes pass a filter from the count of codes to that of texts.
func (d *localDistinct) countByText(ctx context.Context, repeated *hashFilter) (err error) {
	if d.hashes == nil {
		return nil
	}
	marked := make([]uint64, kernel.Words(d.numbers.len()))
	d.hashes.eachPassing(repeated, func(number uint32) { marked[number>>6] |= 1 << (number & 63) })
	counts := d.table.Counts(d.total)
	var reader column.TextReader
	d.sets.TakeMarked(marked, func(slot, number int32) {
		if err == nil {
			counts[slot]--
			err = d.table.AddText(d.sharedTotal, slot, reader.Text(d.numbers.dict, d.numbers.code(int(number))))
		}
	})
	if err != nil {
		return err
	}
	return ctx.Err()
}

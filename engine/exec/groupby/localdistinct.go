package groupby

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// localCount is an aggregate that each shard computes as a localDistinct.
type localCount struct {
	aggIndex int
	codes    []*nodecodes.Map // by shard
}

// localCountPays says whether a quarter of a shard's texts are its own. Texts that all shards have are read few times anyway, and would
// be told apart twice.
func localCountPays(d *column.Dict, codes *nodecodes.Map) bool {
	return 4*kernel.Count(codes.Shared()) <= 3*d.Len()
}

func countsStoredTexts(t plan.Total) bool {
	prop, ok := t.X.(*plan.Prop)
	return ok && t.Fn == plan.TotalDistinct && prop.T.Kind == schema.KindText && !plan.IsContact(prop)
}

func (p *Program) countsManyTexts(t plan.Total) bool {
	return countsStoredTexts(t) && p.manyTexts(t.X) != nil && fastpath.On(fastpath.LocalDistinct)
}

// localDistinct is one shard's count(DISTINCT x) for a property with many values, such as session ids or URLs. It reads no text. Each
// shard counts its distinct codes, and the counts are summed. Texts that several shards have are counted by their node codes instead.
type localDistinct struct {
	aggIndex        int // the plain count that receives the distinct codes
	sharedAggregate int // the count(DISTINCT x) that receives node codes
	codes           *nodecodes.Map

	ordinals codeOrdinals
	sets     aggregate.OrdinalSets
}

// add adds some rows, none of which is null.
func (d *localDistinct) add(g *grouper, v *vector.Vector, rows []uint32, slots []int32) error {
	ordinals, err := d.ordinals.intern(g, v, rows)
	if err != nil {
		return err
	}
	growth := d.sets.Grow(g.table, d.ordinals.len())
	growth += d.sets.Add(slots, ordinals, rows)
	return g.chargeStep(growth)
}

// flush adds the shard's counts to the table.
func (d *localDistinct) flush(g *grouper) error {
	defer d.sets.Recycle()
	counts := g.table.Counts(d.aggIndex)
	for slot, n := range d.sets.Counts() {
		counts[slot] += n
	}
	if d.codes.End() == 0 {
		return nil
	}
	return d.countShared(g)
}

// countShared moves the texts that other shards have too from the count of codes to that of node codes.
func (d *localDistinct) countShared(g *grouper) (err error) {
	shared := make([]uint64, kernel.Words(d.ordinals.len()))
	g.list = d.sets.AppendMembers(g.list[:0])
	for _, ordinal := range g.list {
		if d.codes.Code(d.ordinals.code(int(ordinal))) != nodecodes.None {
			shared[ordinal>>6] |= 1 << (ordinal & 63)
		}
	}
	counts := g.table.Counts(d.aggIndex)
	var slots [aggregate.ProbeBatch]int32
	var codes [aggregate.ProbeBatch]int64
	waiting := 0
	flush := func() {
		if err == nil {
			err = g.table.AddWords(d.sharedAggregate, slots[:], codes[:], aggregate.FirstRows(waiting))
		}
		waiting = 0
	}
	d.sets.TakeMarked(shared, func(slot, ordinal int32) {
		counts[slot]--
		slots[waiting], codes[waiting] = slot, int64(d.codes.Code(d.ordinals.code(int(ordinal))))
		waiting++
		if waiting == len(slots) {
			flush()
		}
	})
	flush()
	return err
}

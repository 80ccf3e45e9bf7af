package groupby

import (
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/tile"
)

// rareGroups drops the rows of groups that include the contact and are too small for HAVING count(…) >= n. Most pairs of a contact and a
// product or page occur once, and a hash table of all would not fit the CPU cache.
//
// A first pass over a chunk counts the rows by a hash of the contact and the stored terms. Collisions only raise a count.
type rareGroups struct {
	columns []*eval.Column
	floor   uint8
	counts  []uint8    // by hash, up to floor; the length is a power of two
	hashes  []uint32   // of the chunk's matching rows, source after source
	matches [][]uint64 // by source: these rows, or nil
}

// The memory that is reserved for each event of a chunk: its hash, its bit, and up to twice countsPerRow.
const (
	countsPerRow    = 2
	rareGroupsBytes = 4 + 1 + 2*countsPerRow
)

// findRareGroups returns nil if the statement has no such HAVING, or a row that is dropped might have failed.
func (p *Program) findRareGroups() *rareGroups {
	q := p.Query()
	if q.From == 0 || q.Having == nil || q.Stacked > 0 || slices.ContainsFunc(q.Group, mayFail) {
		return nil
	}
	// Only the first term of AND keeps the others from being evaluated.
	var r ranking
	if !r.findFloor(plan.Terms(q.Having)[0]) || !isCount(&q.Totals[r.aggIndex]) {
		return nil
	}
	if slices.ContainsFunc(q.Totals, func(t plan.Total) bool { return t.X != nil && mayFail(t.X) }) {
		return nil
	}
	rare := &rareGroups{floor: uint8(min(r.floor, math.MaxUint8))}
	for i, x := range q.Group {
		if t := &p.terms[i]; t.Stored != nil && t.Stored.Props != nil && t.encoder == nil && isTextOrInt(x) {
			rare.columns = append(rare.columns, t.Stored)
		}
	}
	if rare.columns == nil || p.common != nil && p.common.hasFewRareGroups.Load() || !fastpath.On(fastpath.TopGroups) {
		return nil
	}
	return rare
}

// each is grouper.eachMatch without the rows of rare groups. It keeps all if there is no memory for the counts.
func (r *rareGroups) each(g *grouper, f func(s *eval.Source, rows []uint64) error) error {
	lease := reserve.Lease{Account: g.lease.Account}
	defer lease.Release()
	events := g.prog.mostEventsOfChunk()
	if bytes := rareGroupsBytes * int64(events); bytes > g.cacheBudget() || lease.Cover(bytes) != nil {
		return g.eachMatch(f)
	}
	r.counts = recycle.Dirty[uint8](1 << bits.Len(uint(countsPerRow*events)))
	r.hashes = recycle.Dirty[uint32](events)
	defer recycle.Free(&r.counts)
	defer recycle.Free(&r.hashes)
	for chunk := range g.chunks {
		if err := r.count(g, chunk); err != nil {
			return err
		}
		if err := r.eachFrequent(g, chunk, f); err != nil {
			return err
		}
	}
	return nil
}

// mostEventsOfChunk returns the largest number of events in the blocks that the statement reads of one chunk.
func (p *Program) mostEventsOfChunk() (most int) {
	p.EachTile(func(blocks []tile.Block) bool {
		events := 0
		for _, b := range blocks {
			events += b.Len()
		}
		most = max(most, events)
		return true
	})
	return most
}

func (r *rareGroups) count(g *grouper, chunk int) error {
	r.hashes = r.hashes[:0]
	r.matches = r.matches[:0]
	err := g.eachSourceOf(chunk, func(c *eval.SourceCursor) error {
		rows, err := c.Matching()
		if err != nil || !kernel.Any(rows) {
			r.matches = append(r.matches, nil)
			return err
		}
		r.matches = append(r.matches, slices.Clone(rows))
		r.appendHashes(g, c.Source(), rows)
		return g.w.Check()
	})
	if len(r.hashes) == 0 {
		return err
	}
	counts, floor := r.counts, r.floor
	clear(counts)
	for _, hash := range r.hashes {
		counts[hash] += uint8(kernel.Bit(counts[hash] < floor))
	}
	return err
}

func (r *rareGroups) appendHashes(g *grouper, s *eval.Source, mask []uint64) {
	const golden = 0x9e3779b97f4a7c15
	mixed := vector.Buffer[int64](&g.w.Scratch, s.Len())
	kernel.Widen16(mixed, s.Block().Rows(), 0)
	for _, col := range r.columns {
		// A block has the codes of the property's one dictionary, so they stand for the texts.
		for i, value := range g.intsOrZeros(g.w.OfColumn(g.w.Column(s, col), s.Len()), s.Len()) {
			mixed[i] = int64((bits.RotateLeft64(uint64(mixed[i]), 29) + uint64(value)) * golden)
		}
	}
	hashes, size := r.hashes, uint64(len(r.counts))
	for _, row := range g.selected(s, mask, &g.list).list {
		hashes = append(hashes, uint32(uint64(mixed[row])>>32*size>>32))
	}
	r.hashes = hashes
}

// eachFrequent calls f with the rows whose counts have reached the floor.
func (r *rareGroups) eachFrequent(g *grouper, chunk int, f func(s *eval.Source, rows []uint64) error) error {
	hashes, matches, kept := r.hashes, r.matches, 0
	err := g.eachSourceOf(chunk, func(c *eval.SourceCursor) error {
		rows := matches[0]
		matches = matches[1:]
		if rows == nil {
			return nil
		}
		list := g.selected(c.Source(), rows, &g.list).list
		counts := vector.Buffer[uint8](&g.w.Scratch, len(list))
		kernel.Take(counts, r.counts, hashes[:len(list)])
		hashes = hashes[len(list):]
		frequent := g.w.Words(len(list))
		kernel.Range8(frequent, counts, r.floor, r.floor)
		if !kernel.Any(frequent) {
			return nil
		}
		kept += kernel.Count(frequent)
		clear(rows)
		for i := range scan.RowsOf(frequent) {
			rows[list[i]>>6] |= 1 << (list[i] & 63)
		}
		return f(c.Source(), g.withoutRepeats(c.Source(), rows))
	})
	if g.prog.common != nil && kept > len(r.hashes)/4*3 {
		g.prog.common.hasFewRareGroups.Store(true)
	}
	return err
}

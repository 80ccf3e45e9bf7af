package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// All rows of a contact are in one chunk. If the contact is among the terms, the groups of a chunk are therefore complete when it
// ends, whatever other chunks, shards and nodes find.
//
// With further terms, the rows of each chunk are grouped in a chunk table, by codes: the contact by its row in the chunk, and a stored
// text by its code in the shard's dictionary. When the chunk ends, the groups that HAVING and LIMIT may leave move to the result. Only
// their ids and texts are read.

func hasContactTerm(q *plan.Query) bool { return slices.ContainsFunc(q.Group, plan.IsContact) }

// runByContact groups the rows of a statement that has the contact among its terms.
func (g *grouper) runByContact() error {
	defer g.releaseChunkTable()
	chunk := -1 // of the last source
	each := (*grouper).eachMatch
	if rare := g.prog.findRareGroups(); rare != nil {
		each = rare.each
	}
	err := each(g, func(s *eval.Source, rows []uint64) error {
		if chunk != s.Chunk() {
			if err := g.endChunk(chunk); err != nil {
				return err
			}
			if err := g.beginChunkTable(); err != nil {
				return err
			}
			chunk = s.Chunk()
		}
		return g.addHashed(s, rows)
	})
	if err != nil {
		return err
	}
	return g.endChunk(chunk)
}

// beginChunkTable has the rows go to a new chunk table, unless the contact is the only term.
func (g *grouper) beginChunkTable() (err error) {
	if len(g.terms) == 1 {
		return nil
	}
	q := g.prog.Query()
	contact := slices.IndexFunc(q.Group, plan.IsContact)
	coded := make([]bool, len(g.terms))
	for i := range g.terms {
		t := &g.terms[i]
		// A property has one dictionary in a shard, which an attribute need not have. A term with an encoder has few texts anyway.
		isLargeProperty := q.From != 0 && t.Stored != nil && t.Type.Kind == schema.KindText && t.encoder == nil
		t.isCoded = i == contact && t.IsID || isLargeProperty
		coded[i] = t.isCoded
	}
	g.table, err = g.result.NewChunkTable(coded)
	return err
}

func (g *grouper) releaseChunkTable() {
	if g.table != g.result {
		g.table.Recycle()
		g.table.Release()
		g.table = g.result
	}
}

// endChunk finishes the groups of a chunk, and drops those that HAVING or LIMIT excludes. A chunk of -1 is ignored.
func (g *grouper) endChunk(chunk int) error {
	if chunk < 0 {
		return nil
	}
	if err := g.flushInputs(); err != nil {
		return err
	}
	hasChunkTable := g.table != g.result
	if hasChunkTable {
		if err := g.moveToResult(chunk); err != nil {
			return err
		}
	}
	// The result is pruned too, since a later chunk can push earlier groups beyond the limit.
	slots := g.result.Len()
	if err := answer.Prune(g.ctx, g.prog.Query(), g.result, g.prog.Env(), g.lease.Account); err != nil {
		return err
	}

	// A new or pruned table invalidates all cached ordinals.
	if hasChunkTable || g.result.Len() != slots {
		g.dropOrdinalCaches()
		g.resetAggregateInputs()
	}
	return nil
}

// moveToResult adds the groups of the chunk table that may be in the answer to the result, and releases it.
func (g *grouper) moveToResult(chunk int) error {
	defer g.releaseChunkTable()
	if err := g.table.Complete(); err != nil {
		return err
	}
	slots, err := answer.Candidates(g.ctx, g.prog.Query(), g.table, g.prog.Env(), g.lease.Account)
	if err != nil {
		return err
	}
	if err := g.table.SortByContact(slots); err != nil {
		return err
	}
	contacts := contactDecoder{g: g, ids: g.prog.View().IDColumn(chunk), row: -1}
	decode := func(term int, ordinals, codes []int32) error {
		if err := g.ctx.Err(); err != nil {
			return err
		}
		t := &g.terms[term]
		if t.IsID {
			return contacts.decode(term, ordinals, codes)
		}
		return t.decodeTexts(g, ordinals, codes)
	}
	return g.result.MergeSlots(g.table, slots, decode)
}

// nullCode represents null in a chunk table's TEXT term. A text is its dictionary code plus 1.
const nullCode = 0

// useStoredCodes uses contact rows or dictionary codes as the ordinals of a chunk table, without reading an id or a text.
func (t *term) useStoredCodes(g *grouper, s *eval.Source, rows selection, ordinals []int32) {
	if t.IsID {
		contacts := contactsOf(s)
		for _, row := range rows.list {
			ordinals[row] = int32(contacts[row])
		}
		return
	}
	v := g.w.OfColumn(g.w.Column(s, t.Stored), s.Len())
	rows, null := g.splitNulls(s.Len(), rows, v.Valid)
	if len(rows.list) > 0 {
		t.dict = v.Dict
		g.widenCodes(ordinals, v, nullCode+1)
	}
	fill(ordinals, null, nullCode)
}

// contactDecoder interns a chunk's contacts in the result table. Rows must arrive in ascending order, so that each id is
// interned once.
type contactDecoder struct {
	g       *grouper
	ids     *storage.IDs
	row     int32 // the most recent row, or -1
	ordinal int32 // of that row
}

// decode sets ordinals[i] to the ordinal of the contact in rows[i].
func (d *contactDecoder) decode(term int, ordinals, rows []int32) error {
	// ordinals first holds indexes into found. found[0] is the previous call's last contact, whose run may continue.
	var fresh [aggregate.ProbeBatch + 1]uint32
	var found [aggregate.ProbeBatch + 1]int32
	n := int32(0)
	last := d.row
	for i, row := range rows {
		fresh[n] = uint32(row)
		n += int32(kernel.Bit(row != last))
		ordinals[i] = n
		last = row
	}
	found[0] = d.ordinal
	if err := d.g.internIDs(d.g.result, term, found[1:], d.ids, fresh[:n]); err != nil {
		return err
	}
	for i, position := range ordinals[:len(rows)] {
		ordinals[i] = found[position]
	}
	d.row = last
	d.ordinal = found[n]
	return nil
}

// internIDs interns the contact ids in at most ProbeBatch rows of a chunk.
func (g *grouper) internIDs(table *aggregate.Table, term int, ordinals []int32, ids *storage.IDs, rows []uint32) error {
	if len(rows) == 0 {
		return nil
	}
	if ids.Chunk().Type().Kind != schema.KindText {
		var values [aggregate.ProbeBatch]int64
		return table.InternIntegerIDs(term, ordinals, gather.LoadInts(values[:], ids.Chunk(), rows))
	}
	for batch := &g.batch; len(rows) > 0; rows, ordinals = rows[batch.Len():], ordinals[batch.Len():] {
		batch.Reset()
		for batch.Len() < len(rows) && !batch.Full() {
			batch.Bytes = ids.Append(batch.Bytes, int(rows[batch.Len()]))
			batch.End()
		}
		if err := table.InternTexts(term, ordinals, batch); err != nil {
			return err
		}
	}
	return nil
}

// decodeTexts translates codes from useStoredCodes into ordinals of the result table.
func (t *term) decodeTexts(g *grouper, ordinals, codes []int32) (err error) {
	defer g.w.Release(g.w.Mark())
	stored := vector.Buffer[int64](&g.w.Scratch, len(codes))
	known := vector.Buffer[uint32](&g.w.Scratch, len(codes))[:0]
	for i, code := range codes {
		stored[i] = int64(max(code-1, 0))
		if code != nullCode {
			known = append(known, uint32(i))
			continue
		}
		ordinals[i], err = g.result.Intern(t.index, aggregate.AppendNull(g.key[:0]))
		if err != nil {
			return err
		}
	}
	if len(known) == 0 {
		return nil
	}
	v := g.w.OfInts(schema.KindText, stored, nil, 0, int64(t.dict.Len()-1))
	v.Dict = t.dict
	return t.texts.intern(g, ordinals, v, known, func(firstRows []uint32) error {
		return g.internTexts(ordinals, v, firstRows, t.textInterner(g))
	})
}

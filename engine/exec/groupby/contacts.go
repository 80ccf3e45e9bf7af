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
	err := g.eachMatch(func(s *eval.Source, rows []uint64) error {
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
		// A property has one dictionary in a shard, which an attribute need not have. A term with a coder has few texts anyway.
		isLargeProperty := q.From != 0 && t.Stored != nil && t.Type.Kind == schema.KindText && t.coder == nil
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

// endChunk closes the groups of a chunk (−1: none), and drops those that HAVING or LIMIT would.
func (g *grouper) endChunk(chunk int) error {
	if chunk < 0 {
		return nil
	}
	if err := g.flushFeeds(); err != nil {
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
	if hasChunkTable || g.result.Len() != slots {
		g.forgetNumbers()
		g.newFeeds()
	}
	return nil
}

// moveToResult adds the groups of the chunk table that may be in the answer to the result, and releases it.
func (g *grouper) moveToResult(chunk int) error {
	defer g.releaseChunkTable()
	slots, err := answer.Candidates(g.ctx, g.prog.Query(), g.table, g.prog.Env(), g.lease.Account)
	if err != nil {
		return err
	}
	if err := g.table.InContactOrder(slots); err != nil {
		return err
	}
	contacts := contactDecoder{g: g, ids: g.prog.View().IDColumn(chunk), row: -1}
	decode := func(term int, numbers, codes []int32) error {
		if err := g.ctx.Err(); err != nil {
			return err
		}
		t := &g.terms[term]
		if t.IsID {
			return contacts.decode(term, numbers, codes)
		}
		return t.decodeTexts(g, numbers, codes)
	}
	return g.result.JoinSlots(g.table, slots, decode)
}

// nullCode is what a chunk table has for null in a term of stored texts. A text has its code plus 1.
const nullCode = 0

// byCode numbers rows for a chunk table, without reading an id or a text.
func (t *term) byCode(g *grouper, s *eval.Source, rows selection, numbers []int32) {
	if t.IsID {
		contacts := contactsOf(s)
		for _, row := range rows.list {
			numbers[row] = int32(contacts[row])
		}
		return
	}
	v := g.w.OfColumn(g.w.Column(s, t.Stored), s.Len())
	rows, null := g.split(s.Len(), rows, v.Valid)
	if len(rows.list) > 0 {
		t.dict = v.Dict
		g.widenCodes(numbers, v, nullCode+1)
	}
	fill(numbers, null, nullCode)
}

// contactDecoder gives the contacts of a chunk their numbers in the result. It must get their rows in ascending order.
type contactDecoder struct {
	g      *grouper
	ids    *storage.IDs
	row    int32 // the last one that it got; −1 at first
	number int32 // of that row
}

// decode sets numbers[i] to the number of the contact in rows[i].
func (d *contactDecoder) decode(term int, numbers, rows []int32) error {
	// Until the end, numbers has places in found, of which the first is that of the last call's last contact.
	var fresh [aggregate.ProbeBatch + 1]uint32
	var found [aggregate.ProbeBatch + 1]int32
	n, last := int32(0), d.row
	for i, row := range rows {
		fresh[n] = uint32(row)
		n += int32(kernel.Bit(row != last))
		numbers[i] = n
		last = row
	}
	found[0] = d.number
	if err := d.g.numberIDs(d.g.result, term, found[1:], d.ids, fresh[:n]); err != nil {
		return err
	}
	for i, place := range numbers[:len(rows)] {
		numbers[i] = found[place]
	}
	d.row, d.number = last, found[n]
	return nil
}

// numberIDs sets numbers[i] to the number that a table gives the contact in rows[i] of a chunk, for at most ProbeBatch rows.
func (g *grouper) numberIDs(table *aggregate.Table, term int, numbers []int32, ids *storage.IDs, rows []uint32) error {
	if len(rows) == 0 {
		return nil
	}
	if ids.Chunk().Type().Kind != schema.KindText {
		var values [aggregate.ProbeBatch]int64
		return table.NumberIntegerIDs(term, numbers, gather.LoadInts(values[:], ids.Chunk(), rows))
	}
	for batch := &g.batch; len(rows) > 0; rows, numbers = rows[batch.Len():], numbers[batch.Len():] {
		batch.Reset()
		for batch.Len() < len(rows) && !batch.Full() {
			batch.Bytes = ids.Append(batch.Bytes, int(rows[batch.Len()]))
			batch.End()
		}
		if err := table.NumberTexts(term, numbers, batch); err != nil {
			return err
		}
	}
	return nil
}

// decodeTexts sets numbers[i] to the result's number for the value that byCode has given codes[i].
func (t *term) decodeTexts(g *grouper, numbers, codes []int32) (err error) {
	defer g.w.Release(g.w.Mark())
	stored := vector.Buffer[int64](&g.w.Scratch, len(codes))
	known := vector.Buffer[uint32](&g.w.Scratch, len(codes))[:0]
	for i, code := range codes {
		stored[i] = int64(max(code-1, 0))
		if code != nullCode {
			known = append(known, uint32(i))
			continue
		}
		numbers[i], err = g.result.Number(t.index, aggregate.AppendNull(g.key[:0]))
		if err != nil {
			return err
		}
	}
	if len(known) == 0 {
		return nil
	}
	v := g.w.OfInts(schema.KindText, stored, nil, 0, int64(t.dict.Len()-1))
	v.Dict = t.dict
	return t.texts.number(g, numbers, v, known, func(firsts []uint32) error {
		return g.numberTexts(numbers, v, firsts, t.numberBatch(g))
	})
}

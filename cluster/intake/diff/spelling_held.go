package diff

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
)

// mayRespell says whether the held rows may have ids or keys that are stored in another spelling.
func (e *events) mayRespell() bool {
	return !e.ExactIDs && !e.stored.Empty() && (e.hasID || e.Options.HasKey())
}

// holdIDTexts keeps the texts of a block's event ids, if its rows have only their hashes.
func (e *events) holdIDTexts(block *heldBlock, batch *tabular.Batch, mapped *ingest.Result, plan *write.MappingPlan) (err error) {
	block.idProp = plan.Event.IDProp
	if !e.mayRespell() || e.Options.HasKey() {
		return nil
	}
	if texts := hashedTexts(batch, mapped, plan, anySpelling); texts != nil {
		track := mapped.Part.(*change.Track)
		block.idTexts, err = e.held.spool.Append(encode(nil, idsOf(track.IDs, track.Codes, track.Rows(), *texts)))
	}
	return err
}

// hasTextIDs says whether the ID or a column of the key is written as a text.
func (e *events) hasTextIDs() bool {
	isText := func(c Column) bool { return c.Type == textType && (c.Key || !e.Options.HasKey() && c.IsID) }
	return slices.ContainsFunc(e.columns, isText) || slices.ContainsFunc(e.held.blocks, func(b heldBlock) bool { return b.idTexts.Size > 0 })
}

// heldIDs returns a block's rows and their ids. Both are valid until the next block is read.
func (e *events) heldIDs(number int, q *Question) (track, ids *change.Track, _ error) {
	block := &e.held.blocks[number]
	track, err := e.held.track(number)
	switch {
	case err != nil:
		return nil, nil, err
	case q.ByKey:
		return track, comparedRows(track, e.indexesAmong(namesOfColumns(q.Columns), block)), nil
	case block.idTexts.Size > 0:
		encoded, err := e.held.spool.Read(nil, block.idTexts)
		if err != nil {
			return nil, nil, err
		}
		texts, err := change.Decode(encoded)
		if err != nil {
			return nil, nil, err
		}
		return track, texts.Parts[0].(*change.Track), nil
	}
	if prop := propertyOf(track, block.idProp); prop != nil {
		return track, idsOf(track.IDs, track.Codes, track.Rows(), *prop), nil
	}
	return track, comparedRows(track, nil), nil
}

func namesOfColumns(columns []Column) (names []string) {
	for _, column := range columns {
		names = append(names, column.Name)
	}
	return names
}

// respell gives the held rows that have found no event the spellings of the stored ids. It must precede the first pass's run.
func (e *events) respell(ctx context.Context) error {
	if !e.mayRespell() || !e.isIdentified() || !e.hasTextIDs() {
		return nil
	}
	first := e.passes[0]
	if err := first.fetchRest(ctx); err != nil {
		return err
	}
	q := questionByID(e.Stmt.Target.Name, e.idName)
	if e.Options.HasKey() {
		q.Lookup = e.question().Lookup
		q.Columns = slices.DeleteFunc(slices.Clone(e.columns), func(c Column) bool { return !c.Key && !c.Scope })
	}
	if q.TimeInKey {
		q.Within = e.span
	}
	r := newRespelling(e.Ask, q)
	blocks := slices.Sorted(maps.Keys(first.unfound))
	for _, block := range blocks {
		_, ids, err := e.heldIDs(block, q)
		if err != nil {
			return err
		}
		isWanted := withDecimals
		if first.hasDecimals || e.held.blocks[block].idTexts.Size > 0 {
			isWanted = anySpelling
		}
		before := len(r.found)
		if err := r.seek(ctx, block, ids, first.unfoundRows(block), isWanted); err != nil {
			return err
		}
		if err := e.memory.Take((len(r.found) - before) * 2 * entryMemory); err != nil {
			return err
		}
	}
	if err := r.flush(ctx); err != nil || len(r.found) == 0 {
		return err
	}
	return e.applySpellings(r, blocks)
}

// applySpellings rewrites some held blocks, and has the first pass fetch its candidates again.
func (e *events) applySpellings(r *respelling, blocks []int) error {
	for block := range e.held.blocks {
		_, ids, err := e.heldIDs(block, r.question)
		if err != nil {
			return err
		}
		r.observe(ids)
	}
	var rows int64
	for _, number := range blocks {
		track, ids, err := e.heldIDs(number, r.question)
		if err != nil {
			return err
		}
		changed := r.apply(number, ids)
		if changed == nil {
			continue
		}
		rows += int64(len(changed))
		block := &e.held.blocks[number]
		if r.question.ByKey {
			e.setKeys(track, block, ids, r.question, changed)
		} else {
			setEventIDs(track, block.idProp, &ids.Props[0], changed)
		}
		block.change, err = e.held.spool.Append(encode(nil, track))
		if err != nil {
			return err
		}
	}
	if rows > 0 {
		e.passes[0].firstQuestion = nil
		e.tally.notes = append(e.tally.notes, noteOfSpellings(rows))
	}
	return nil
}

// setKeys writes back the columns that heldIDs has taken from a block.
func (e *events) setKeys(track *change.Track, block *heldBlock, ids *change.Track, q *Question, changed []int) {
	next := 0
	for i, c := range e.indexesAmong(namesOfColumns(q.Columns), block) {
		if c == NotCompared {
			continue
		}
		prop := &track.Props[i]
		prop.Texts = ids.Props[next].Texts
		prop.Codes = ids.Props[next].Codes
		next++
		if prop.ID == uint32(block.idProp) && prop.Type == textType {
			setEventIDs(track, block.idProp, prop, changed)
		}
	}
}

// noteUnfound records the rows of a block whose id or key no event has. first is their place in the answer.
func (a *candidateFetch) noteUnfound(block *askedBlock, found *match.Candidates, first int) {
	var bits []uint64
	for i, group := range found.Group[first:][:block.count()] {
		if group != match.NoGroup && found.ByID[group] {
			continue
		}
		if bits == nil {
			bits = make([]uint64, kernel.Words(block.size))
		}
		row := block.row(i)
		bits[row/64] |= 1 << (row % 64)
	}
	if a.unfound == nil {
		a.unfound = map[int][]uint64{}
	}
	if bits != nil {
		a.unfound[block.number] = bits
	}
}

func (a *candidateFetch) unfoundRows(block int) []uint32 {
	return kernel.AppendRowsFrom(nil, a.unfound[block], 0)
}

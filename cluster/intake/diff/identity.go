package diff

import (
	"context"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
)

// The identity of an event is its key if the load has one, and otherwise its ID. Both are one hash (match.Spec.IdentityOf), and all
// later steps treat them alike.
//
// An identity counts within its contact, since many contacts may have an event of one campaign. So an order that has moved to another
// customer looks new. Only the user can tell the two cases apart, and is asked unless the file or the base shows that contacts
// share identities.
// A load of corrections rejects such a row, and does not store the order twice (moved.go).

// isIdentified says whether the held rows find their events by an ID or a key.
func (e *events) isIdentified() bool { return len(e.Options.key) > 0 || e.findsByID() }

func (e *events) findsByID() bool { return (e.hasID || e.checksIDs) && e.hasIDs }

// identitiesOf returns the identity of each row, or 0. columns is as in a Block.
func (p *pass) identitiesOf(spec *match.Spec, track *change.Track, columns []int) func(row int) uint64 {
	width := 0
	if spec.ByKey {
		width = spec.Width()
		p.cells = cellsOf(p.cells, spec, comparedRows(track, columns), p.Options.zone)
	}
	return func(row int) uint64 { return spec.IdentityOf(track, row, p.cells[row*width:]) }
}

// contentsOf returns entry.content for each row. columns is as in a Block.
func (p *pass) contentsOf(spec *match.Spec, track *change.Track, columns []int) func(row int) uint32 {
	if !spec.ByID && !spec.ByKey || p.Options.choosesAmongRepeats() {
		return func(int) uint32 { return 0 }
	}
	width := spec.Width()
	p.valueCells = cellsOf(p.valueCells, spec, comparedRows(track, columns), p.Options.zone)
	return func(row int) uint32 {
		digest := match.Fold(0, uint64(track.Times[row]))
		for c, cell := range p.valueCells[row*width:][:width] {
			if !p.labels.Has(c) {
				digest = match.Fold(digest, cell)
			}
		}
		return uint32(digest ^ digest>>32)
	}
}

// hasOtherID says whether a row and its most similar event both have an event id, and these differ. changed has the columns in
// which that event has another value. With hashes, the server adds columns before that of the id.
func hasOtherID(spec *match.Spec, track *change.Track, row int, changed match.ColumnSet) bool {
	id := len(spec.Columns)
	return spec.CompareIDs && !spec.Hashes && id < match.LastBit && changed.Has(id) && track.EventIDs != nil && track.EventIDs[row] != 0
}

// checkKeys refuses rows that the key cannot identify. All such rows of a contact would be taken for one event.
func (e *events) checkKeys(track *change.Track, block *heldBlock, lines []int64) error {
	for _, name := range e.Options.key {
		if name != "time" && !slices.ContainsFunc(e.columns, func(c Column) bool { return c.Name == name }) {
			return diag.New(diag.Invalid, diag.Span{}, "the key has %s, which the rows do not fill; nothing was changed", phrase.Name(name)).
				WithHint("a key names properties of %s as they are stored; key = () loads without one", phrase.Name(e.Stmt.Target.Name))
		}
	}
	if slices.Contains(e.Options.key, "time") {
		return nil
	}
	key := slices.DeleteFunc(comparedRows(track, block.columns).Props, func(c change.Column) bool { return !e.columns[c.ID].Key || e.columns[c.ID].Scope })
	for row, line := range lines {
		if len(key) > 0 && !slices.ContainsFunc(key, func(c change.Column) bool { return c.Op(row).Sets() }) {
			return diag.New(diag.Invalid, diag.Span{}, "%s has no value for the key %s; nothing was changed", e.lineOf(block.firstRow, line), phrase.List(e.Options.key)).
				WithHint("give it one, add time to the key, or leave such rows out with WHERE")
		}
	}
	return nil
}

// maxSharedIDs bounds the rows that are looked for, which takes one scan of the stored ids.
const maxSharedIDs = 1 << 16

// checkSharedIDs asks about the new rows whose ids are stored under other contacts.
func (p *pass) checkSharedIDs(ctx context.Context) error {
	// A key with the time, such as that of daily totals, is meant to be shared.
	spec := p.question().Spec()
	if !p.isIdentified() || spec.TimeInKey || p.stored.Empty() {
		return nil
	}
	for c, column := range p.columns {
		spec.Columns[c].Key = p.identifiesAcrossContacts(column)
	}
	// An event that has moved may have another time too. An undeclared event_id may name a concert, so it counts only within the time of
	// the stored events.
	mayBeStored := p.stored
	if !p.checksIDs {
		mayBeStored = match.Always
	}
	ids, claimants, places, _, err := p.idsOfNewRows(&spec, mayBeStored)
	if err != nil || len(ids) == 0 {
		return err
	}
	q := p.questionAboutOwners(ids)
	q.Claimants = claimants // another load may have stored the rows since their comparison
	answer, err := p.Ask(ctx, q)
	if err != nil || len(answer.StoredIDs) == 0 {
		return err
	}
	moved, areShared, err := p.findMovedEvents(&spec, answer)
	if err != nil || areShared {
		return err
	}
	if err := p.rejectMoved(moved); err != nil {
		return err
	}
	slices.Sort(answer.StoredIDs)
	var shared rowSample
	for i, id := range ids {
		if _, found := slices.BinarySearch(answer.StoredIDs, id); found && p.verdicts.of(places[i]) == unpaired {
			shared.add(places[i])
		}
	}
	columns := p.Options.key
	if !spec.ByKey {
		columns = []string{p.idName}
	}
	isClear := shared.count == 0 || p.Options.Accepted.Settles(QuestionSharedKeys, phrase.List(columns), tabular.TopicSharedKeys)
	if isClear {
		return nil
	}
	one, many := "an id", "ids"
	if spec.ByKey {
		one = "a key"
		many = "keys"
	}
	text := counted(shared.count, "new row has "+one, "new rows have "+many)
	if len(ids) == maxSharedIDs {
		text = "at least " + text
	}
	where, err := p.where(shared.first[0])
	if err != nil {
		return err
	}
	return p.stop(ctx, doubt{
		code: QuestionSharedKeys, problem: text + " that another contact has, first " + where, rows: shared, columns: columns,
		hint:    many + " count within a contact, so if these events have changed their owner, remove the old ones by loading the file with replace_since",
		answers: []diag.Answer{tabular.TopicSharedKeys.Answer("separate", "they are events of their own, as when several contacts get one campaign")},
	})
}

// identifiesAcrossContacts says whether a column is in the key, or tells the sources of the rows apart, which one scope cannot.
func (e *events) identifiesAcrossContacts(column Column) bool {
	return column.Key || column.Scope && len(e.rowSources) > 1
}

// questionAboutOwners asks which of some identities any contact has. Each source has keys of its own, while IDs are common to all.
func (p *pass) questionAboutOwners(ids []uint64) *Question {
	q := &Question{Kind: match.AskExtent, Target: p.Stmt.Target.Name, EventIDs: ids, Hashes: p.Options.correctsIdentified()}
	if p.Options.HasKey() {
		key := slices.DeleteFunc(slices.Clone(p.columns), func(c Column) bool { return !p.identifiesAcrossContacts(c) })
		for i := range key {
			key[i].Key = true
		}
		q.ByKey = true
		q.Scope = p.Options.scope.values
		q.Columns = slices.Concat(p.Options.scope.columns, key)
	}
	return q
}

// idsOfNewRows returns the identities of the first new rows that may be stored events, and the span of their times.
func (p *pass) idsOfNewRows(spec *match.Spec, mayBeStored match.Span) (ids []uint64, claimants []byte, places []rowPosition, times match.Span, _ error) {
	for block := 0; block < len(p.held.blocks) && len(ids) < maxSharedIDs; block++ {
		if span := p.held.blocks[block].span; span.From >= mayBeStored.To || span.To <= mayBeStored.From {
			continue
		}
		rows := p.verdicts.rowsWith(block, unpaired)
		if len(rows) == 0 {
			continue
		}
		track, err := p.held.track(block)
		if err != nil {
			return nil, nil, nil, times, err
		}
		identityOf := p.identitiesOf(spec, track, p.held.blocks[block].columns)
		for _, row := range rows {
			if p.Options.replaceRange.Has(track.Times[row]) { // the range removes the old event by itself
				continue
			}
			if id := identityOf(int(row)); id != 0 && mayBeStored.Has(track.Times[row]) && len(ids) < maxSharedIDs {
				ids = append(ids, id)
				claimants = match.AppendClaimant(claimants, track.Contact(int(row)))
				places = append(places, positionOf(block, int(row)))
				times = times.Union(match.Span{From: track.Times[row], To: track.Times[row] + 1})
			}
		}
	}
	return ids, claimants, places, times, nil
}

// findMovedEvents returns the new rows that have the identity and the time of another contact's event, unless the file or the base shows
// that contacts share identities. A date or a round time is no evidence: two people may take one course on one day. Only a load of
// corrections learns the times.
func (p *pass) findMovedEvents(spec *match.Spec, stored *Answer) (moved []movedRow, areShared bool, _ error) {
	sampled := int64(len(stored.SampledIDs))
	distinct := int64(len(slices.Compact(slices.Sorted(slices.Values(stored.SampledIDs)))))
	hasTimes := !p.checksIDs && len(stored.StoredTimes) == len(stored.StoredIDs)
	if hasTimes && !nearlyAll(distinct, sampled) {
		return nil, true, nil
	}
	timesOf := map[uint64][]int64{}
	for i := 0; hasTimes && i < len(stored.StoredIDs); i++ {
		timesOf[stored.StoredIDs[i]] = append(timesOf[stored.StoredIDs[i]], stored.StoredTimes[i])
	}
	owners := map[uint64]uint64{}
	for block := range p.held.blocks {
		track, err := p.held.track(block)
		if err != nil {
			return nil, false, err
		}
		identityOf := p.identitiesOf(spec, track, p.held.blocks[block].columns)
		for row, ms := range track.Times {
			id := identityOf(row)
			contact := xxh3.Hash(track.Contact(row))
			times := timesOf[id]
			if owner, isKnown := owners[id]; isKnown && owner != contact || len(times) > 1 {
				return nil, true, nil
			}
			if id != 0 && len(owners) < maxSharedIDs || times != nil {
				owners[id] = contact
			}
			isNew := p.verdicts[block][row] == unpaired
			if isNew && times != nil && !p.Options.replaceRange.Has(times[0]) && times[0] == ms && ms%zoneStep != 0 {
				moved = append(moved, movedRow{positionOf(block, row), p.nameOfRow(block, track, row)})
			}
		}
	}
	return moved, false, nil
}

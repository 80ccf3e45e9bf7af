package diff

import (
	"context"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
)

// withholdOptIns restricts the rows that have found their contacts by former addresses, and returns how many it rejected.
func (o *OldIDs) withholdOptIns(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result) (rejected int, _ error) {
	if len(mapped.ByFormerAddress) == 0 || mapped.Part == nil {
		return 0, nil
	}
	mergedIDs := map[int]string{}
	for row, i := range mapped.Kept(batch) {
		if id, isFormer := mapped.ByFormerAddress[i]; isFormer {
			mergedIDs[row] = id
		}
	}
	o.byFormerAddress += int64(len(mergedIDs))
	reasons, err := consent.RestrictByFormerAddress(mapped.Part, mergedIDs, func(rows change.Part) ([]consent.Cell, error) {
		if o.dryRun {
			return nil, nil
		}
		answer, err := o.ask(ctx, &Question{Kind: AskConsent, Target: o.target, Blocks: []Block{{Change: encode(nil, rows)}}})
		if err != nil {
			return nil, err
		}
		return answer.Cells, nil
	})
	mapped.Reject(batch, reasons)
	return len(reasons), err
}

// keepOwners gives rows to the contacts that had their addresses when their events were stored. columns is as in a Block.
func (e *events) keepOwners(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result, columns []int, byID bool) error {
	if e.Stmt.By == nil || e.stored.Empty() || !e.knowsHolders || e.Options.reuseIDs {
		return nil
	}
	track := mapped.Part.(*change.Track)
	addresses := mapped.SoughtValues(batch)
	var sought change.Strings
	for row, ms := range track.Times {
		mayBeStored := byID || e.Options.HasKey() || e.stored.Has(ms)
		if !mayBeStored || e.Options.replaceRange.Has(ms) { // the range removes the old event by itself
			addresses[row] = ""
			continue
		}
		addresses[row] = finder.Folded(addresses[row])
		if finder.IsAddress(addresses[row]) {
			sought.AppendString(addresses[row])
		}
	}
	if sought.Len() == 0 {
		return nil
	}
	q := idsQuestion(AskHolders, e.Stmt.Target.Name, sought)
	q.By = ast.Dotted(e.Stmt.By.Parts)
	answer, err := e.Ask(ctx, q)
	if err != nil {
		return err
	}
	return finder.Repeats{
		Rows:    track,
		Holders: func(row int) []ingest.FormerHolder { return answer.FormerHolders[addresses[row]] },
		Candidates: func(trials *change.Track) (*match.Candidates, error) {
			q := e.question()
			q.ByID, q.CompareIDs, q.Hashes = byID, byID, false
			q.Blocks = []Block{{Columns: columns, Change: encode(nil, trials)}}
			answer, err := e.Ask(ctx, q)
			if err != nil {
				return nil, err
			}
			return &answer.Candidates, nil
		},
	}.KeepOwners()
}

// checkChangedHolders asks about the new rows that equal an event of another contact, if they have no id or key. It is for the moves
// that leave no former address: of a value that is no address, and those before data format 19.
func (p *pass) checkChangedHolders(ctx context.Context) error {
	if p.Stmt.By == nil || ast.Dotted(p.Stmt.By.Parts) == "id" || p.isIdentified() || p.stored.Empty() {
		return nil
	}
	by := ast.Dotted(p.Stmt.By.Parts)
	spec := p.question().Spec()
	spec.Lookup = match.Lookup{ByKey: true, TimeInKey: true}
	q := &Question{Kind: match.AskExtent, Target: p.Stmt.Target.Name, Lookup: spec.Lookup, Scope: p.Options.scope.values}
	q.Columns = slices.Clone(p.Options.scope.columns)
	for c, column := range p.columns {
		column.Key = !column.Scope && !p.labels.Has(c) || p.identifiesAcrossContacts(column)
		spec.Columns[c].Key = column.Key
		if column.Key {
			q.Columns = append(q.Columns, column)
		}
	}
	var places []rowPosition
	var span match.Span
	var err error
	q.EventIDs, q.Claimants, places, span, err = p.idsOfNewRows(&spec, p.stored)
	if err != nil || len(places) == 0 {
		return err
	}
	rowsOf, paired, err := p.rowsOfOneContact(&spec, q.EventIDs, span)
	if err != nil {
		return err
	}
	// The search scans all events. An export that has each stored event of that time needs none.
	stored, err := p.count(ctx, p.Options.scope, span)
	if err != nil || stored.Count+stored.Unlabelled <= paired {
		return err
	}
	answer, err := p.Ask(ctx, q)
	if err != nil {
		return err
	}
	elsewhere := map[uint64]int{}
	for _, id := range answer.StoredIDs {
		elsewhere[id]++
	}
	var doubtful rowSample
	for i, id := range q.EventIDs {
		// More events than rows show that contacts share these values, as the recipients of a campaign do.
		if elsewhere[id] > 0 && elsewhere[id] <= rowsOf[id] {
			doubtful.add(places[i])
		}
	}
	if doubtful.count == 0 || p.Options.Accepted.Settles(QuestionSharedKeys, "BY "+by, tabular.TopicSharedKeys) {
		return nil
	}
	where, err := p.where(doubtful.first[0])
	if err != nil {
		return err
	}
	return p.stop(ctx, doubt{
		code: QuestionSharedKeys, rows: doubtful, columns: []string{by},
		problem: fmt.Sprintf("%s an event of another contact, who may have had its %s before, first %s",
			counted(doubtful.count, "new row equals", "new rows equal"), phrase.Name(by), where),
		hint:    "if they are the stored events, leave them out with WHERE, or give them to the present contacts by loading the file with replace_since",
		answers: []diag.Answer{tabular.TopicSharedKeys.Answer("separate", "they are events of their own, as when several contacts get one campaign")},
	})
}

// rowsOfOneContact counts the rows with each of some identities, except for those that the file has for several contacts. It also
// counts the rows in a span that have found their events.
func (p *pass) rowsOfOneContact(spec *match.Spec, ids []uint64, span match.Span) (rows map[uint64]int, paired int64, _ error) {
	rows = make(map[uint64]int, len(ids))
	for _, id := range ids {
		rows[id] = 0
	}
	owners := map[uint64]uint64{}
	for block := range p.held.blocks {
		if !p.held.blocks[block].span.Overlaps(span) {
			continue
		}
		track, err := p.held.track(block)
		if err != nil {
			return nil, 0, err
		}
		identityOf := p.identitiesOf(spec, track, p.held.blocks[block].columns)
		for row, ms := range track.Times {
			if v := p.verdicts.of(positionOf(block, row)); span.Has(ms) && v != unpaired && v != ofEarlierPart {
				paired++
			}
			id := identityOf(row)
			count, isSought := rows[id]
			if !isSought {
				continue
			}
			contact := xxh3.Hash(track.Contact(row))
			if count > 0 && owners[id] != contact {
				delete(rows, id)
				continue
			}
			rows[id], owners[id] = count+1, contact
		}
	}
	return rows, paired, nil
}

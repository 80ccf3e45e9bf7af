package api

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Statements that write under the id of a merged or an erased contact. identity.Past has the rules.

// writeOldEvent writes the event of a TRACK that is dated in the past, for whoever had its contact's id then.
func (x *execution) writeOldEvent(ctx context.Context, sch *schema.Schema, event *change.Track) error {
	registry := identity.Of(x.node, sch)
	horizon := node.RecentHorizon(ctx, x.node, sch)
	ctx = registry.ResolvedAt(ctx, horizon, identity.FillGaps)
	pasts, err := registry.RecentPasts(ctx, horizon, &event.IDs)
	if err != nil {
		return err
	}
	id := string(event.Contact(0))
	past := pasts[id]
	if past.Exists { // the statement means this contact, or a merge under way will move the event
		past = identity.Past{Deletion: past.Deletion}
	}
	holder := past.HolderAt(id, event.Times[0])
	switch holder {
	case id:
		return x.writeAndAnswer(ctx, sch, event)
	case "":
		x.written.Erased++
		x.warnOf("the contact was erased, and the event is not newer than that")
		return x.to.Message("1 event left out")
	}
	x.warnOf("the id was merged into another contact, which gets the event")
	change.Reassign(event, func(int, []byte) []byte { return []byte(holder) })
	batch := x.idempotentBatch(sch)
	if batch == (node.Batch{}) {
		return x.writeAndAnswer(ctx, sch, event)
	}
	redirected := map[string]*change.Change{id: {Parts: []change.Part{event}}}
	done, err := node.WriteRedirected(ctx, x.node, sch, &change.Change{}, redirected, batch)
	if err != nil {
		return err
	}
	return x.answerTracked(sch, done)
}

// followOldIDs gives the rows at hand to the contacts that a load would give them to. It takes out those of erased contacts, and the
// contacts under a former id, which it writes itself since they only fill the gaps of their targets.
func (in *insertion) followOldIDs(ctx context.Context) error {
	t := in.bound.Target
	if t.Lookup != nil {
		return nil
	}
	registry := identity.Of(in.node, t.Schema)
	pasts, err := registry.RecentPasts(ctx, in.horizon, new(keyColumn(in.rows, 0)))
	if err != nil || len(pasts) == 0 {
		return err
	}
	var former []keyedRow
	var targets change.Strings
	lastEvents := map[string]int64{}
	contactColumn := in.bound.Position(t.Key()[0])
	for i, row := range in.rows {
		id := row.key[0]
		past := pasts[id]
		contact := past.ContactOfRecord(id, createdAtOf(t.IsContacts(), row))
		if t.HasEvents() {
			contact = past.ContactOfEvent(id, row.time.I)
			if past.ExtendsMerge(id, row.time.I) {
				lastEvents[id] = max(lastEvents[id], row.time.I)
			}
		}
		switch {
		case contact == "":
			in.written.Erased++
			continue
		case contact != id && t.IsContacts():
			in.followed++
			former = append(former, row)
			targets.AppendString(contact)
			continue
		case contact != id:
			in.followed++
			row.key[0] = contact
			in.values[i][contactColumn].S = contact
		}
		in.rows[len(in.places)] = row
		in.values[len(in.places)] = in.values[i]
		in.places = append(in.places, i)
	}
	in.rows = in.rows[:len(in.places)]
	in.values = in.values[:len(in.places)]
	if err := registry.ExtendMerges(ctx, lastEvents); err != nil || former == nil {
		return err
	}
	return in.fillTargets(ctx, &change.Upsert{IDs: keyColumn(former, 0), Cols: cellColumns(former)}, targets)
}

// createdAtOf returns 0 unless a row of contacts says when it was created.
func createdAtOf(isContact bool, row keyedRow) int64 {
	i := slices.IndexFunc(row.cells, func(c cell) bool { return c.column.ID == uint32(schema.AttrCreatedAt) })
	if !isContact || i < 0 {
		return 0
	}
	return row.cells[i].value.I
}

// fillTargets writes rows under former ids into the empty attributes of their targets.
func (in *insertion) fillTargets(ctx context.Context, rows *change.Upsert, targets change.Strings) error {
	sch := in.bound.Schema
	optIns, err := consent.Of(in.node, sch).StoreFormerRows(ctx, rows)
	if err != nil {
		return err
	}
	consent.SkipCells(rows, optIns)
	all := make([]int, rows.Rows())
	for i := range all {
		all[i] = i
	}
	rows.IDs = targets
	identity.FillOnly(rows, all)
	in.status.rowsChanged.Add(int64(len(all)))
	done, err := in.node.Write(ctx, sch, &change.Change{Parts: []change.Part{rows}}, node.Batch{})
	in.countWrite(done, len(done.Rejected))
	if err == nil && len(done.Rejected) > 0 {
		return rejectedRow(done.Rejected[0])
	}
	return err
}

// warnOfOldIDs says what has become of such rows.
func (in *insertion) warnOfOldIDs() {
	if in.followed > 0 {
		in.warnOf(phrase.Counted(in.followed, "row") + " had the id of a merged contact, and went to the merge target; UPSERT CONTACT creates such a contact again")
	}
	if n := in.written.Erased; n > 0 {
		in.warnOf(phrase.Counted(n, "row") + " left out: the contact was erased, and the row is not newer than that; UPSERT CONTACT creates it again")
	}
}

package load

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The server refuses suppressed rows, but does not know their lines. A run that lists its rejected rows, or writes nothing, asks for
// them block by block. Other runs only count them, and save the requests.

// findSuppressed is diff.Stages.Suppressed in a client.
func (l *loader) findSuppressed(ctx context.Context, part change.Part) (map[int]string, error) {
	listsRows := l.dryRun || l.Stmt.RejectsTo != nil || l.file.uploaded
	if !listsRows {
		return nil, nil
	}
	if l.suppressions == nil {
		first, err := l.Client.FindSuppressed(ctx, l.Base, protocol.SuppressionQuestion{})
		if err != nil {
			return nil, err
		}
		l.suppressions = &first
	}
	if len(l.suppressions.Attributes) == 0 {
		return nil, nil
	}
	answer, err := l.Client.FindSuppressed(ctx, l.Base, l.questionAbout(part))
	if err != nil {
		return nil, err
	}
	reasons := map[int]string{}
	for _, row := range answer.Rows {
		reasons[row.Index] = row.Reason
	}
	return reasons, nil
}

func (l *loader) questionAbout(part change.Part) protocol.SuppressionQuestion {
	q := protocol.SuppressionQuestion{Contacts: make([]string, change.PartRowCount(part)), Values: map[string][]string{}, Lists: map[string][][]string{}}
	ids := change.ContactIDs(part)
	codes := change.ContactCodes(part)
	for row := range q.Contacts {
		at := row
		if codes != nil {
			at = int(codes[row])
		}
		q.Contacts[row] = string(ids.At(at))
	}
	upsert, ok := part.(*change.Upsert)
	if !ok {
		return q
	}
	for _, c := range upsert.Cols {
		attr, _ := l.mapping.rows.Schema().AttrByID(schema.AttrID(c.ID))
		if !slices.Contains(l.suppressions.Attributes, attr.Name) {
			continue
		}
		if c.Type.Kind != schema.KindText {
			lists := make([][]string, len(q.Contacts))
			for row := range lists {
				for text := range node.WrittenTexts(&c, row) {
					lists[row] = append(lists[row], string(text))
				}
			}
			q.Lists[attr.Name] = lists
			continue
		}
		values := make([]string, len(q.Contacts))
		for row := range values {
			if c.Op(row).Sets() {
				values[row] = string(c.Text(row))
			}
		}
		q.Values[attr.Name] = values
	}
	return q
}

// withoutListed removes from w the suppressed rows that the block already lists, so that they are not counted twice.
func (b *block) withoutListed(w *client.Written) *client.Written {
	listed := min(uint64(b.suppressedSent), w.Rejected)
	if listed == 0 {
		return w
	}
	rest := *w
	rest.Rejected -= listed
	rest.Errors = nil
	reasons := map[string]bool{}
	for _, r := range b.rejected {
		reasons[r.Reason] = true
	}
	for _, e := range w.Errors {
		if !reasons[e.Reason] {
			rest.Errors = append(rest.Errors, e)
		}
	}
	return &rest
}

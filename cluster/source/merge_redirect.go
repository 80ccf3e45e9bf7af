package source

import (
	"cmp"
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/identity"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Late messages for a merged contact. A message that is not newer than the merge is redirected to the target, which has the old contact's
// history. So a retry is recognised there as a duplicate, and does not create a second contact with, say, a consent that has since been
// withdrawn. A newer message creates the old id again, as any other write does.

// FollowMerges redirects each message that is older than the merge of its user to the merge target. It changes senders and rows in place,
// and may be called again for a retry.
func (w *Writer) FollowMerges(ctx context.Context, src *catalog.Source, senders []Sender, rows []Row) error {
	var users []string
	fenced := fencedIn(ctx)
	for _, s := range senders {
		// A login links its device before any row is written, so it must stop at the fence here.
		if err := fenced.check(s.User); err != nil {
			return err
		}
		// A message without a time counts as new, and is never redirected.
		if s.User != "" && s.Earliest != Untimed && (users == nil || s.User != users[len(users)-1]) {
			users = append(users, s.User)
		}
	}
	base, _, err := w.schemasOf(src)
	if err != nil {
		return err
	}
	merged, err := identity.Of(w.node, base).Merged(ctx, users)
	if err != nil || merged == nil {
		return err
	}
	followed := make([]*identity.Merge, len(senders))
	for i := range senders {
		s := &senders[i]
		followed[i] = merged[s.User].RedirectOf(s.Earliest, false)
		if followed[i] != nil {
			s.User = followed[i].Into
		}
	}
	for i := range rows {
		rows[i].merge = cmp.Or(rows[i].merge, followed[rows[i].Message])
	}
	return nil
}

// followMerges is FollowMerges for the parts of a mapping.
func (m *mapping) followMerges(ctx context.Context) error {
	if m.spec.stmt.By != nil && m.spec.provider == nil { // BY has just found these contacts, so none is merged away
		return nil
	}
	for _, p := range m.parts {
		merged, err := identity.Of(m.node, m.sch).Merged(ctx, identity.ListOf(change.ContactIDs(p.Part)))
		if err != nil {
			return err
		}
		if merged != nil {
			m.redirect(p, merged)
		}
	}
	return nil
}

// redirect changes the contact of each row that follows a merge to the merge target.
func (m *mapping) redirect(p mappedPart, merged map[string]identity.Past) {
	// A provider never learns of a merge, and an unsubscribe must reach the person.
	senderKeepsIDs := m.spec.provider != nil
	earliest := m.messagesOf(p).Earliest
	change.Reassign(p.Part, func(i int, id []byte) []byte {
		merge := merged[string(id)].RedirectOf(earliest[i], senderKeepsIDs)
		if merge == nil {
			return id
		}
		p.rows[i].contact = merge.Into
		if earliest[i] <= merge.At {
			p.rows[i].merge = merge
		}
		return []byte(merge.Into)
	})
}

// oldestWriteTime loses against every other write, so a row with it only fills attributes that its contact never had.
const oldestWriteTime = 1

// keepMergedValues keeps redirected rows from undoing what their merge has decided. A redirected value counts only if it is newer than
// those of both contacts. The shard compares it with the target's, and this compares it with the source's.
func keepMergedValues(sch *schema.Schema, part change.Part, mergeOf func(row int) *identity.Merge) {
	upsert, ok := part.(*change.Upsert)
	if !ok {
		return
	}
	for row, time := range upsert.Messages.Times {
		merge := mergeOf(row)
		if merge == nil {
			continue
		}
		if merge.Overruled == nil { // the source's write times are not known
			upsert.Messages.Times[row] = oldestWriteTime
		}
		for i := range upsert.Cols {
			attr, _ := sch.AttrByID(schema.AttrID(upsert.Cols[i].ID))
			if time <= merge.Overruled[attr.Name] {
				upsert.SetOp(i, row, change.OpSkip)
			}
		}
	}
}

package source

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Late messages for a merged contact. A message that is not newer than the merge is redirected to the target, which has the old contact's
// history. So a retry is recognised there as a duplicate, and does not create a second contact with, say, a consent that has since been
// withdrawn. A newer message creates the old id again, as any other write does.

// Resolving returns the context under which some messages find their contacts and are written.
func (w *Writer) Resolving(ctx context.Context, src *catalog.Source) context.Context {
	base, _, err := w.schemasOf(src)
	if err != nil { // the write reports it
		return ctx
	}
	return identity.Of(w.node, base).Resolving(ctx, identity.NewestWins)
}

// FollowMerges redirects each message that is older than the merge of its user to the merge target. It changes senders and rows in place,
// and may be called again for a retry.
func (w *Writer) FollowMerges(ctx context.Context, src *catalog.Source, senders []Sender, rows []Row) error {
	var users []string
	for _, s := range senders {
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

// followUsers replaces the ids of merged users that aliases still name. A merge moves the aliases last, and a login may write one after it.
func (w *Writer) followUsers(ctx context.Context, base *schema.Schema, named []*string) error {
	named = slices.DeleteFunc(named, func(id *string) bool { return *id == "" || identity.IsAnonymous(*id) })
	ids := make([]string, len(named))
	for i, id := range named {
		ids[i] = *id
	}
	current, err := identity.Of(w.node, base).Current(ctx, ids)
	for i, id := range current {
		*named[i] = id
	}
	return err
}

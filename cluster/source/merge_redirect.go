package source

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Late messages for a merged contact. MERGE CONTACT leaves an alias for the old id in the system base: its owner is the merge target, and
// linked is the time of the merge. A message that is not newer than the merge is redirected to the target, which has the old contact's
// history. So a retry is recognised there as a duplicate, and does not create a second contact with, say, a consent that has since been
// withdrawn. A newer message creates the old id again, as any other write does.

// oldestWriteTime is the time given to redirected attributes. It loses against every other write, so they only fill attributes that the
// target never had, as the merge itself did.
const oldestWriteTime = 1

// pastMerge says into which contact an id was merged, and when, in ms.
type pastMerge struct {
	into string
	at   int64
}

// NoteMerge records a merge, so that late messages for the old id are redirected. It must be called after Merged.
func (w *Writer) NoteMerge(ctx context.Context, sch *schema.Schema, from, into string) error {
	systemBase := w.systemBaseOf(sch.Base)
	if systemBase == nil || from == into || catalog.IsVisitor(from) || isLead(from) { // visitors and leads have aliases already
		return nil
	}
	var u upsertBuilder
	u.begin(from)
	u.set(attrOwner, textValue(into))
	u.set(attrLinked, instantValue(w.Now()))
	return w.applyUpserts(ctx, systemBase, &u, false)
}

// pastMergesOf returns the recorded merges of some ids, or nil if there are none.
func (w *Writer) pastMergesOf(ctx context.Context, src *catalog.Source, ids []string) (merges map[string]pastMerge, _ error) {
	_, systemBase, err := w.schemasOf(src)
	if err != nil {
		return nil, err
	}
	err = w.node.Scalars(ctx, systemBase, ids, []schema.AttrID{attrOwner, attrLinked}, func(i int, v []node.Scalar) {
		if v[0].S == "" || v[1].I == 0 {
			return
		}
		if merges == nil {
			merges = map[string]pastMerge{}
		}
		merges[ids[i]] = pastMerge{into: v[0].S, at: v[1].I}
	})
	return merges, err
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
	merges, err := w.pastMergesOf(ctx, src, users)
	if err != nil || merges == nil {
		return err
	}
	followed := make([]bool, len(senders))
	for i := range senders {
		s := &senders[i]
		if m, merged := merges[s.User]; merged && s.Earliest <= m.at {
			s.User = m.into
			followed[i] = true
		}
	}
	// Redirected attributes must not overwrite the target's own.
	for i := range rows {
		if r := &rows[i]; followed[r.Message] && r.Target == bind.ContactsTable {
			r.Time = oldestWriteTime
		}
	}
	return nil
}

// followMerges is FollowMerges for the parts of a mapping.
func (m *mapping) followMerges(ctx context.Context) error {
	if m.spec.stmt.By != nil && m.spec.provider == nil { // BY has just found these contacts, so none is merged away
		return nil
	}
	for _, p := range m.parts {
		ids, _ := contactsOfPart(p.Part)
		distinct := make([]string, ids.Len())
		for i := range distinct {
			distinct[i] = string(ids.At(i))
		}
		merges, err := m.pastMergesOf(ctx, m.src, distinct)
		if err == nil && merges != nil {
			err = m.redirect(ctx, p, merges)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// contactsOfPart returns pointers to the contact ids of a part. If they are dictionary-encoded, *codes has the index of each row's id.
// Otherwise codes or *codes is nil, and there is one id for each row.
func contactsOfPart(part change.Part) (ids *change.Strings, codes *[]uint32) {
	switch p := part.(type) {
	case *change.Track:
		return &p.IDs, &p.Codes
	case *change.Objects:
		return &p.IDs, &p.Codes
	}
	return &part.(*change.Upsert).IDs, nil
}

// redirect changes the contact of each row that is older than its contact's merge to the merge target.
func (m *mapping) redirect(ctx context.Context, p mappedPart, merges map[string]pastMerge) error {
	_, isEvents := p.Part.(*change.Track)
	if isEvents && m.spec.provider != nil {
		if err := m.extendMergesOfUnusedIDs(ctx, merges); err != nil {
			return err
		}
	}
	earliest := m.messagesOf(p).Earliest
	ids, codes := contactsOfPart(p.Part)
	var followed change.Strings
	for i := range p.rows {
		at := i
		if codes != nil && *codes != nil {
			at = int((*codes)[i])
		}
		id := string(ids.At(at))
		if merged, ok := merges[id]; ok && earliest[i] <= merged.at {
			id = merged.into
			p.rows[i].contact = id
			p.rows[i].redirected = true
		}
		followed.AppendString(id)
	}
	// Rows with the same id may now have different contacts, so the part gets one id for each row, and no dictionary.
	*ids = followed
	if codes != nil {
		*codes = nil
	}
	return nil
}

// extendMergesOfUnusedIDs has newer messages redirected too, unless the old id is a contact again. A mail provider keeps reporting the id
// that a mail had when it was sent, and an unsubscribe must reach the person.
func (m *mapping) extendMergesOfUnusedIDs(ctx context.Context, merges map[string]pastMerge) error {
	gone, err := m.absentIDs(ctx, m.sch, slices.Collect(maps.Keys(merges)))
	for _, id := range gone {
		merges[id] = pastMerge{into: merges[id].into, at: Untimed} // Untimed is later than any message
	}
	return err
}

// absentIDs returns the ids that no contact has.
func (w *Writer) absentIDs(ctx context.Context, sch *schema.Schema, ids []string) (absent []string, _ error) {
	if len(ids) == 0 {
		return nil, nil
	}
	known, err := w.node.Known(ctx, sch, ids)
	if err != nil {
		return nil, err
	}
	for i, id := range ids {
		if !known[i] {
			absent = append(absent, id)
		}
	}
	return absent, nil
}

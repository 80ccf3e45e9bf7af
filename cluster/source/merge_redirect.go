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

// MERGE CONTACT leaves an alias of the old id in the annex: the owner is the target, and the link has the time of the merge. A message
// that is not newer than that is the target's, which has all that came before it. So a repetition is a duplicate there, and makes no
// second contact with a consent that was withdrawn. A newer message creates the old id anew, as every other write does.

// beforeAll is the time of a message that sets only the attributes which were never written, as the merge did with the old contact's.
const oldestWriteTime = 1

// merger is where a contact went, and when, in ms.
type pastMerge struct {
	into string
	at   int64
}

// NoteMerge has the late messages of a contact follow it into another. It comes after Merged.
func (w *Writer) NoteMerge(ctx context.Context, sch *schema.Schema, from, into string) error {
	systemBase := w.node.Catalog().Annex(sch.Base)
	if systemBase == nil || from == into || catalog.IsVisitor(from) || isLead(from) { // those have aliases of their own
		return nil
	}
	var u upsertBuilder
	u.begin(from)
	u.set(catalog.AnnexOwner, textValue(into))
	u.set(catalog.AnnexLinked, instantValue(w.Now()))
	return w.applyUpserts(ctx, systemBase, &u, false)
}

// mergersOf returns those of some contacts that were merged away, by their ids.
func (w *Writer) pastMergesOf(ctx context.Context, src *catalog.Source, ids []string) (merges map[string]pastMerge, _ error) {
	_, systemBase, err := w.schemasOf(src)
	if err != nil {
		return nil, err
	}
	err = w.node.Scalars(ctx, systemBase, ids, []schema.AttrID{catalog.AnnexOwner, catalog.AnnexLinked}, func(i int, v []node.Scalar) {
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

// FollowMerges gives the messages from before the merge of their user to its target. It may be repeated.
func (w *Writer) FollowMerges(ctx context.Context, src *catalog.Source, senders []Sender, rows []Row) error {
	var users []string
	for _, s := range senders {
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
	for i := range rows {
		if r := &rows[i]; followed[r.Message] && r.Target == bind.ContactsTable {
			r.Time = oldestWriteTime
		}
	}
	return nil
}

// followMerges is FollowMerges for the parts of a mapping.
func (m *mapping) followMerges(ctx context.Context) error {
	if m.spec.stmt.By != nil && m.spec.provider == nil { // all its contacts were just found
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

// contactsOfPart returns where a part has the ids of its contacts, and the index of each row's id. codes is nil if it has none.
func contactsOfPart(part change.Part) (ids *change.Strings, codes *[]uint32) {
	switch p := part.(type) {
	case *change.Track:
		return &p.IDs, &p.Codes
	case *change.Objects:
		return &p.IDs, &p.Codes
	}
	return &part.(*change.Upsert).IDs, nil
}

// redirect gives the rows of a part that are from before a merge to its target.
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
	*ids = followed
	if codes != nil {
		*codes = nil
	}
	return nil
}

// followForEver has newer messages follow too, unless the old id is a contact again. A provider goes on naming the id that a mail had
// when it was sent, and its unsubscribe must reach the person.
func (m *mapping) extendMergesOfUnusedIDs(ctx context.Context, merges map[string]pastMerge) error {
	gone, err := m.absentIDs(ctx, m.sch, slices.Collect(maps.Keys(merges)))
	for _, id := range gone {
		merges[id] = pastMerge{into: merges[id].into, at: Untimed}
	}
	return err
}

// absent returns those of some ids that no contact has.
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

package source

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/change"
)

// DeleteRecords deletes the contacts that the mapping of a source finds in some records, as DELETE CONTACT does. It parks the
// records in which it finds none, and those that lack a key of which it makes the id: of the others it might make somebody else's.
func (w *Writer) DeleteRecords(ctx context.Context, src *catalog.Source, b Block) error {
	stmt, err := copyOf(src)
	if err != nil {
		return err
	}
	sch, _, err := w.bases(src)
	if err != nil {
		return err
	}
	m := &mapping{Writer: w, src: src, stmt: stmt, block: &b, needsKeys: true, sch: sch}
	contacts, err := m.contactsIn(ctx, b.Records)
	if err == nil && slices.Contains(contacts, "") {
		err = m.check()
	}
	if err != nil {
		return err
	}
	d := delivery{under: sch, as: b.As}
	var ids []string
	for i, id := range contacts {
		if id != "" {
			ids = append(ids, id)
		} else {
			d.parked = append(d.parked, Parked{Reason: "a row was deleted, and the mapping finds no contact in its key", Message: string(b.Records[i])})
		}
	}
	if ids = slices.Compact(slices.Sorted(slices.Values(ids))); len(ids) > 0 {
		d.parts = []change.Part{deletion(ids...)}
		if _, err := w.Forget(ctx, sch, ids); err != nil {
			return err
		}
	}
	if err = w.deliver(ctx, src, d); err == nil {
		w.Meter(src).Receive(len(b.Records))
	}
	return err
}

package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Observer records the choices in all writes of a node. It implements node.WriteObserver.
type Observer struct{ Node *node.Node }

type eventsRecordedKey struct{}

// WithEventsRecorded returns a context for writing events whose choices are in the record already.
func WithEventsRecorded(ctx context.Context) context.Context {
	return context.WithValue(ctx, eventsRecordedKey{}, true)
}

// BeforeWrite implements node.WriteObserver.
func (o Observer) BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (after func() error, _ error) {
	r := Of(o.Node, sch)
	if !slices.ContainsFunc(parts, change.AddsData) {
		return nil, nil
	}
	if err := r.upgradeChannels(ctx); err != nil {
		return nil, err
	}
	// An event counts before it is stored: it may fire a trigger, and a repeated load leaves stored events out.
	var events []Report
	if ctx.Value(eventsRecordedKey{}) == nil {
		events = r.reportsOfEvents(parts)
	}
	if _, err := r.Store(ctx, slices.Clone(events)); err != nil {
		return nil, err
	}
	writes, err := r.beginConsentWrites(ctx, parts, isLoad)
	if err != nil || len(writes)+len(events) == 0 {
		return nil, err
	}
	return func() error {
		// The write may have created the contact of an event, under an id that was erased.
		_, err := r.Store(ctx, events)
		for _, w := range writes {
			err = cmp.Or(err, w.end(ctx))
		}
		return err
	}, nil
}

// BeforeErasure implements node.WriteObserver.
func (o Observer) BeforeErasure(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	return Of(o.Node, sch).erase(ctx, ids)
}

// channels returns the declared channels, or none while the record has no persons.
func (r Record) channels() (all []*channel, _ error) {
	definitions := r.schema().Channels
	for i := 0; i < len(definitions) && r.hasPersons(); i++ {
		ch := &channel{Record: r, definition: &definitions[i]}
		if err := ch.bind(); err != nil {
			return nil, err
		}
		all = append(all, ch)
	}
	return all, nil
}

func (r Record) beginConsentWrites(ctx context.Context, parts []change.Part, isLoad bool) (writes []*consentWrite, _ error) {
	hasContacts := slices.ContainsFunc(parts, func(part change.Part) bool {
		upsert, ok := part.(*change.Upsert)
		return ok && len(upsert.Cols) > 0
	})
	if !hasContacts {
		return nil, nil
	}
	channels, err := r.channels()
	for _, ch := range channels {
		if w := (&consentWrite{channel: ch, rows: rowsThatWrite(parts, ch.attributes())}); w.rows != nil {
			writes = append(writes, w)
			err = cmp.Or(err, w.begin(ctx, isLoad))
		}
	}
	return writes, err
}

// consentWrite follows the rows of one write that set the address or the consent of a channel. Only the shard knows which of them take
// effect, so their contacts are read before and after.
type consentWrite struct {
	*channel
	rows   []writtenRow
	before map[int64]contact
}

// begin runs before the write. isLoad says that no trigger fires before the write is acknowledged.
func (w *consentWrite) begin(ctx context.Context, isLoad bool) error {
	reader, err := w.newRowReader()
	if err != nil {
		return err
	}
	w.before, err = w.read(ctx, idsOf(w.rows))
	if err != nil {
		return err
	}
	return w.edit(ctx, w.definition.Name, func(e *edit) error {
		var newAddresses []int64
		for _, row := range w.rows {
			was := w.before[personKey(row.id)]
			if isLoad && was.answer != yes {
				continue
			}
			written := reader.read(row)
			// If the write is cut off, this note tells its retry that the no is a withdrawal.
			if was.answer == yes && written.answer == no && e.recordedAnswer(was.Person, was.Person) == neverAsked {
				e.consentAs(was.Person, was.Person, "")
			}
			if !isLoad && written.Address.Key != was.Address.Key {
				newAddresses = append(newAddresses, written.Address.Key)
			}
		}
		// The write may fire a trigger at once, which must find the no of whoever has the address already.
		return w.withdrawAt(ctx, e, newAddresses, 1)
	})
}

// end runs after the write.
func (w *consentWrite) end(ctx context.Context) error {
	after, err := w.read(ctx, idsOf(w.rows))
	if err != nil {
		return err
	}
	// A yes must find the withdrawal that another node has recorded.
	if err := w.node.SyncCatalog(ctx); err != nil {
		return err
	}
	var departed []writtenRow
	var recorded []string
	ofConsent := channelplan.Attributes(w.consent.No)
	err = w.edit(ctx, w.definition.Name, func(e *edit) error {
		var maybeShared []int64
		for _, row := range w.rows {
			is := after[personKey(row.id)]
			was := w.before[is.Person]
			if !is.exists() {
				departed = append(departed, row)
				continue
			}
			w.follow(e, was, is, row.writesAny(ofConsent))
			if len(ofConsent) > 0 && (is.answer == no || is.Address.Key != was.Address.Key) {
				maybeShared = append(maybeShared, is.Address.Key)
			}
			if e.changed[is.Person].All != nil {
				recorded = append(recorded, row.id)
			}
		}
		return w.withdrawAt(ctx, e, maybeShared, 2)
	})
	if err != nil {
		return err
	}
	// The rows of messages follow a merge as values, and are then a write of their own.
	departed = slices.DeleteFunc(departed, func(row writtenRow) bool { return row.part.Messages.Times != nil || row.part.Existing })
	return cmp.Or(w.followMerges(ctx, recorded), w.storeFormerRows(ctx, departed))
}

// follow records what a write has done to one contact.
func (w *consentWrite) follow(e *edit, was, is contact, writesConsent bool) {
	if was.Address.Key == 0 {
		e.link(is.Recipient)
	}
	switch {
	case !writesConsent:
	case is.answer == yes:
		e.consent(is.Recipient, was.answer != yes)
	case is.answer == no && (was.answer == yes || e.recordedAnswer(is.Person, is.Person) == yes):
		w.withdraw(e, is.Recipient, was.answer == yes)
	}
}

package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Observer records the choices in all writes of a node. It implements node.WriteObserver and node.RowObserver.
type Observer struct{ Node *node.Node }

// NewObserver is for node.Config.RestoreObserver.
func NewObserver(n *node.Node) node.WriteObserver { return Observer{Node: n} }

// Writer is one that records its choices itself, so that the events in its rows are no further ones.
type Writer uint8

// The writers.
const (
	Provider Writer = iota + 1 // its opt-ins have dates, so a yes in its rows lifts nothing
	Merge                      // its values are not new, and it deletes nobody
)

type writerKey struct{}

// WrittenBy returns the context for the writes of a writer.
func WrittenBy(ctx context.Context, w Writer) context.Context {
	return context.WithValue(ctx, writerKey{}, w)
}

func writerOf(ctx context.Context) Writer {
	w, _ := ctx.Value(writerKey{}).(Writer)
	return w
}

// BeforeWrite implements node.WriteObserver.
func (o Observer) BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (after func() error, _ error) {
	r := Of(o.Node, sch)
	answers, err := r.beginAnswersWrites(ctx, parts)
	if err != nil {
		return nil, err
	}
	endChoices, err := r.beginChoices(ctx, parts, isLoad)
	lifts := r.liftsByEvents(parts)
	if err != nil || answers == nil && lifts == nil {
		return endChoices, err
	}
	return func() (err error) {
		if endChoices != nil {
			err = endChoices()
		}
		for _, w := range answers {
			err = cmp.Or(err, w.end(ctx))
		}
		for _, l := range lifts {
			err = cmp.Or(err, r.liftByEvents(ctx, l))
		}
		return err
	}, nil
}

// beginChoices is BeforeWrite for all but the answers in events.
func (r Record) beginChoices(ctx context.Context, parts []change.Part, isLoad bool) (after func() error, _ error) {
	if !slices.ContainsFunc(parts, change.AddsData) {
		return func() error { return r.followDeletions(ctx, parts) }, nil
	}
	// An event counts before it is stored: it may fire a trigger, and a repeated load leaves stored events out.
	var events []Report
	if writerOf(ctx) == 0 {
		var err error
		events, err = r.reportsOfEvents(ctx, parts)
		if err != nil {
			return nil, err
		}
	}
	if _, err := r.Store(ctx, slices.Clone(events)); err != nil {
		return nil, err
	}
	contacts, err := r.beginConsentWrites(ctx, parts, isLoad)
	if err != nil || contacts == nil && len(events) == 0 {
		return nil, err
	}
	return func() error {
		// The write may have created the contact of an event, under an id that was erased.
		_, err := r.Store(ctx, events)
		if contacts != nil {
			err = cmp.Or(err, contacts.end(ctx))
		}
		return err
	}, nil
}

// BeforeFilling implements node.RowObserver.
func (o Observer) BeforeFilling(ctx context.Context, sch *schema.Schema, rows *change.Upsert) error {
	optIns, err := Of(o.Node, sch).StoreFormerRows(ctx, rows)
	SkipCells(rows, optIns)
	return err
}

// AfterRejection implements node.RowObserver. BeforeWrite has recorded the events that are opt-outs by their role.
func (o Observer) AfterRejection(ctx context.Context, sch *schema.Schema, rows *change.Track) error {
	_, err := Of(o.Node, sch).StoreComputedOptOuts(ctx, rows)
	return err
}

// BeforeErasure implements node.WriteObserver.
func (o Observer) BeforeErasure(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	return cmp.Or(o.Node.SyncCatalog(ctx), Of(o.Node, sch).leaveToAddresses(ctx, ids, true))
}

// channels returns the declared channels.
func (r Record) channels() (all []*channel, _ error) {
	definitions := r.schema().Channels
	for i := range definitions {
		ch := &channel{Record: r, definition: &definitions[i]}
		if err := ch.bind(); err != nil {
			return nil, err
		}
		all = append(all, ch)
	}
	return all, nil
}

// beginConsentWrites returns nil if the write sets no address and no consent.
func (r Record) beginConsentWrites(ctx context.Context, parts []change.Part, isLoad bool) (*contactsWrite, error) {
	hasContacts := slices.ContainsFunc(parts, func(part change.Part) bool {
		upsert, ok := part.(*change.Upsert)
		return ok && len(upsert.Cols) > 0
	})
	if !hasContacts {
		return nil, nil
	}
	channels, err := r.channels()
	if err != nil || channels == nil {
		return nil, err
	}
	var attrs []plan.Attr
	for _, ch := range channels {
		attrs = append(attrs, ch.attributes()...)
	}
	rows := rowsThatWrite(parts, attrs)
	if rows == nil {
		return nil, nil
	}
	w := &contactsWrite{Record: r, addresses: map[string]*newAddresses{}}
	return w, w.begin(ctx, channels, rows, isLoad)
}

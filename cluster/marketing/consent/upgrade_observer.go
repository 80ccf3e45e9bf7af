package consent

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
)

// The writer of data formats 16 to 18 reads contacts before and after a write, and copies each choice to all rows that it concerns. It runs
// until a rolling upgrade from 0.3.0 is finalized, because the nodes of that release read its tables.

func (r Record) beginOldWrite(ctx context.Context, parts []change.Part, isLoad bool) (after func() error, _ error) {
	answers, err := r.beginAnswersWrites(ctx, parts)
	if err != nil {
		return nil, err
	}
	endChoices, err := r.beginChoices(ctx, parts, isLoad)
	if err != nil || answers == nil {
		return endChoices, err
	}
	return func() (err error) {
		if endChoices != nil {
			err = endChoices()
		}
		for _, w := range answers {
			err = cmp.Or(err, w.end(ctx))
		}
		return err
	}, nil
}

// beginChoices is beginOldWrite for all but the answers in events.
func (r Record) beginChoices(ctx context.Context, parts []change.Part, isLoad bool) (after func() error, _ error) {
	if !slices.ContainsFunc(parts, change.AddsData) {
		return func() error { return r.followDeletions(ctx, parts) }, nil
	}
	// An event counts before it is stored: it may fire a trigger, and a repeated load leaves stored events out.
	var events []Report
	if node.WriterOf(ctx) == 0 {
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

// hasOldNodes says whether the cluster may still have nodes of 0.3.0.
func (r Record) hasOldNodes() bool {
	return r.node.Catalog().ClusterVersion() < catalog.VersionOfSafeDefaults
}

// hasOldWriter also holds during the long upgrade of a record from before data format 16, so that writes need not wait for that.
func (r Record) hasOldWriter() bool {
	return r.hasOldNodes() || len(r.schema().Channels) > 0 && r.needsUpgrade()
}

// tryOldWriter says whether the old writer has dealt with a change. It has not if the conversion has begun meanwhile.
func (r Record) tryOldWriter(write func() error) (isDone bool, _ error) {
	if !r.hasOldWriter() {
		return false, nil
	}
	err := write()
	return !errors.Is(err, catalog.ErrStale) || r.hasOldWriter(), err
}

// orSettle returns the end of an old write, which may be nil. If the conversion has overtaken that, the shards have logged the write.
func (r Record) orSettle(ctx context.Context, end func() error) func() error {
	if end == nil {
		return nil
	}
	return func() error {
		if err := end(); !errors.Is(err, catalog.ErrStale) || r.hasOldWriter() {
			return err
		}
		return r.settle(ctx)
	}
}

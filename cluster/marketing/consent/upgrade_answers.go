package consent

import (
	"context"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A consent such as last(consent).given keeps mail from its own contact. A shared address is blocked too, while the latest answer among
// its present holders is no. That decline names no person, and correctAnswers alone stores and removes it.

// topicOfAnswers is that of a decline in an event.
const topicOfAnswers = "events"

func isNoInEvent(c tables.Choice) bool { return c.IsDeclined() && c.Topic == topicOfAnswers }

// datedAnswer is what the events of one contact say.
type datedAnswer struct {
	address int64
	time    int64 // ms
	isNo    bool
}

func (ch *channel) bindAnswer(sch *schema.Schema) (channelplan.EventAnswer, error) {
	return channelplan.BindEventAnswer(ch.definition, sch, bind.Options{Clock: ch.node.Clock(sch), Tables: ch.node.Tables(sch)})
}

// sharesAnswers says whether the channel's answers in events are recorded. Without an index, each event would cost a scan of the base.
func (ch *channel) sharesAnswers() bool { return !ch.definition.ConsentOfContact && ch.isIndexed() }

// readsAnswers is sharesAnswers for a consent that reads any events.
func (ch *channel) readsAnswers() bool {
	return ch.sharesAnswers() && ch.eventsOf(ch.definition) != nil
}

// settleAnswers brings some addresses up to date. As checkDeclines does, it reads again what it has changed, since another write may
// have overtaken that. It overwrites keys.
func (ch *channel) settleAnswers(ctx context.Context, keys []int64) error {
	slices.Sort(keys)
	for page := range slices.Chunk(slices.Compact(keys), ReportsAtOnce) {
		for check := 0; check < maxDeclineChecks && len(page) > 0; check++ {
			if err := ch.node.SyncCatalog(ctx); err != nil {
				return err
			}
			err := ch.edit(ctx, ch.definition.Name, func(e *edit) error {
				err := ch.correctAnswers(ctx, e, page)
				page = slices.Collect(maps.Keys(e.changed))
				return err
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// correctAnswers leaves each of some addresses with the decline that follows from its holders, or with none.
func (ch *channel) correctAnswers(ctx context.Context, e *edit, keys []int64) error {
	latest, err := ch.latestAnswers(ctx, keys)
	if err != nil {
		return err
	}
	for _, key := range keys {
		answer := latest[key]
		stored := e.choices(key).All
		decline := answer.asDecline(stored)
		for _, c := range stored {
			isCurrent := answer.isNo && c.Repeats(decline) && c.MadeAt() == answer.time
			if isNoInEvent(c) && !isCurrent {
				e.retract(key, c)
			}
		}
		if answer.isNo && !slices.ContainsFunc(e.choices(key).All, isNoInEvent) {
			e.add(key, e.recordedAt(e.clock, decline, []scalar.Recipient{{Address: scalar.Address{Key: key}}}))
		}
	}
	return nil
}

// asDecline postdates a no, so that no consent in attributes among the choices of its address lifts it.
func (a datedAnswer) asDecline(stored []tables.Choice) tables.Choice {
	decline := tables.Choice{Kind: tables.Withdrawal, Reason: tables.ReasonDeclined, Topic: topicOfAnswers, Time: a.time}
	for _, c := range stored {
		if c.Kind == tables.Consent && c.Person == 0 {
			decline.Time = max(decline.Time, c.Time)
		}
	}
	decline.Postdated = decline.Time - a.time
	return decline
}

// latestAnswers returns the answer that decides at each of some addresses, if that is shared. A no wins at equal times.
func (ch *channel) latestAnswers(ctx context.Context, keys []int64) (map[int64]datedAnswer, error) {
	if !ch.sharesAnswers() {
		return nil, nil
	}
	_, ids, err := ch.readHolders(ctx, slices.Clone(keys), 2)
	if err != nil || ids == nil {
		return nil, err
	}
	latest := map[int64]datedAnswer{}
	return latest, ch.scanAnswers(ctx, amongIDs(ids), func(a datedAnswer) {
		if known := latest[a.address]; a.time > known.time || a.time == known.time && a.isNo {
			latest[a.address] = a
		}
	})
}

// scanAnswers visits the answers of the contacts that have an address and meet a condition, which may be nil.
func (ch *channel) scanAnswers(ctx context.Context, where plan.Expr, visit func(datedAnswer)) error {
	ctx = linearizable(ctx)
	for {
		if err := ch.bind(); err != nil {
			return err
		}
		sch := ch.boundTo
		answer, err := ch.bindAnswer(sch)
		if err != nil || answer.Definition == "" {
			return err
		}
		q, err := bind.Rows(bind.ContactsTable, nil, sch, bind.Options{Clock: ch.node.Clock(sch)})
		if err != nil {
			return err
		}
		for _, x := range append([]plan.Expr{ch.address.Text, answer.Holds}, answer.Times...) {
			q.Items = append(q.Items, plan.Item{X: x})
		}
		q.Visible = len(q.Items)
		q.Where = where
		err = ch.node.Select(ctx, q, sch, func(rec arrow.Record) error {
			visitAnswers(rec, visit)
			return nil
		})
		if !node.IsOutdated(ctx, ch.node, sch, err) || ch.schema() == sch {
			return err
		}
	}
}

func visitAnswers(rec arrow.Record, visit func(datedAnswer)) {
	addresses, holds := rec.Column(1).(*array.String), rec.Column(2).(*array.Boolean)
	for i := range addresses.Len() {
		a := datedAnswer{address: scalar.AddressOf([]byte(addresses.Value(i))).Key, isNo: !holds.Value(i)}
		for _, times := range rec.Columns()[3:] {
			if times.IsValid(i) {
				a.time = max(a.time, int64(times.(*array.Timestamp).Value(i)))
			}
		}
		if holds.IsValid(i) && a.time != 0 && a.address != 0 {
			visit(a)
		}
	}
}

// succeedInAnswers replaces the noes that were read under an earlier definition by those of the stored events. old may be nil, and is
// a channel of the record's schema.
func (ch *channel) succeedInAnswers(ctx context.Context, old *channel) error {
	answer, err := ch.bindAnswer(ch.boundTo)
	if err != nil {
		return err
	}
	if old != nil {
		before, err := old.bindAnswer(ch.base)
		if err != nil || before.Definition == answer.Definition && old.hasAddressOf(ch) && old.sharesAnswers() == ch.sharesAnswers() {
			return err
		}
	}
	keys, err := ch.addressesWithNoes(ctx)
	if err != nil {
		return err
	}
	return ch.settleAnswers(ctx, keys)
}

// addressesWithNoes returns the keys of those that have a decline in an event, or may need one.
func (ch *channel) addressesWithNoes(ctx context.Context) (keys []int64, err error) {
	for key, choices := range ch.refusals().AllChoices() {
		if slices.ContainsFunc(choices.All, isNoInEvent) {
			keys = append(keys, key)
		}
	}
	if ch.sharesAnswers() {
		err = ch.scanAnswers(ctx, nil, func(a datedAnswer) {
			if a.isNo {
				keys = append(keys, a.address)
			}
		})
	}
	return keys, err
}

package consent

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A consent such as last(consent).given keeps mail from its own contact. At a shared address the latest of these answers must decide for
// all, so there they are recorded with the times of their events. They name no person, and so follow no move and no merge.

// answerMark begins the topic of a withdrawal by an event. The rest identifies the consent's definition.
const answerMark = "events "

func isNoInEvent(c tables.Choice) bool {
	return c.Kind == tables.Withdrawal && strings.HasPrefix(c.Topic, answerMark)
}

func topicOfAnswer(answer channelplan.EventAnswer) string {
	return answerMark + strconv.FormatUint(xxh3.HashString(answer.Definition)>>32, 36)
}

func (ch *channel) bindAnswer(sch *schema.Schema) (channelplan.EventAnswer, error) {
	return channelplan.BindEventAnswer(ch.definition, sch, bind.Options{Clock: ch.node.Clock(sch), Tables: ch.node.Tables(sch)})
}

// sharesAnswers says whether the channel's answers in events are recorded. Without an index, each event would cost a scan of the base.
func (ch *channel) sharesAnswers() bool { return !ch.definition.ConsentOfContact && ch.isIndexed() }

// mayHaveAnswers says whether a write has events that a channel reads.
func (r Record) mayHaveAnswers(parts []change.Part) bool {
	return slices.ContainsFunc(parts, func(part change.Part) bool {
		track, ok := part.(*change.Track)
		for i := 0; ok && i < len(r.base.Channels); i++ {
			if ch := &r.base.Channels[i]; !ch.ConsentOfContact && r.readsEvent(ch, track.Event) {
				return true
			}
		}
		return false
	})
}

// readsEvent also follows the segments and named values that a definition uses.
func (r Record) readsEvent(definition *schema.Segment, event schema.EventID) bool {
	for queue, i := []*schema.Segment{definition}, 0; i < len(queue); i++ {
		if slices.Contains(queue[i].Events, event) {
			return true
		}
		for _, id := range queue[i].Uses {
			if used, exists := r.base.Definition(id); exists && !used.Static() && !slices.Contains(queue, used) {
				queue = append(queue, used)
			}
		}
	}
	return false
}

// followAnswers runs after a write of events.
func (r Record) followAnswers(ctx context.Context, parts []change.Part) error {
	channels, err := r.channels()
	for _, ch := range channels {
		if !ch.sharesAnswers() {
			continue
		}
		answer, err := ch.bindAnswer(ch.boundTo)
		if err != nil {
			return err
		}
		if err := ch.shareAnswers(ctx, earliestEvents(parts, answer.Events)); err != nil {
			return err
		}
	}
	return err
}

// earliestEvents returns the first time that a write has for each contact in some event types.
func earliestEvents(parts []change.Part, events []schema.EventID) map[string]int64 {
	earliest := map[string]int64{}
	for _, part := range parts {
		track, ok := part.(*change.Track)
		if !ok || !slices.Contains(events, track.Event) {
			continue
		}
		for row, time := range track.Times {
			if known, isKnown := earliest[string(track.Contact(row))]; !isKnown || time < known {
				earliest[string(track.Contact(row))] = time
			}
		}
	}
	return earliest
}

// shareAnswers records the answers at the addresses of some contacts. A no counts only if it is that of one of these, and not before the
// time that is given for it. An older one may have been about another address.
func (ch *channel) shareAnswers(ctx context.Context, noesSince map[string]int64) error {
	for ids := range slices.Chunk(slices.Collect(maps.Keys(noesSince)), ReportsAtOnce) {
		concerned, err := ch.findHousemates(ctx, ids)
		if err != nil {
			return err
		}
		if concerned == nil {
			continue
		}
		err = ch.edit(ctx, ch.definition.Name, func(e *edit) error {
			return ch.scanAnswers(ctx, amongIDs(concerned), func(id string, at scalar.Address, c tables.Choice) {
				if since, isNamed := noesSince[id]; !c.Refuses() || isNamed && c.Time >= since {
					e.add(at.Key, e.recordedOnce(&Report{At: at, arrived: e.clock}, c, []scalar.Recipient{{Address: at}}))
				}
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// findHousemates returns the ids of all who have the address of one of some contacts, if that is shared or was when somebody said no.
func (ch *channel) findHousemates(ctx context.Context, ids []string) (found []string, _ error) {
	contacts, err := ch.read(ctx, ids)
	if err == nil {
		err = ch.node.SyncCatalog(ctx)
	}
	if err != nil {
		return nil, err
	}
	table := ch.table(ch.definition.Name)
	keys := make([]int64, len(contacts))
	for i, c := range contacts {
		keys[i] = c.Address.Key
		if slices.ContainsFunc(table.Choices(c.Address.Key).All, isNoInEvent) {
			found = append(found, ids[i])
		}
	}
	_, holders, err := ch.readHolders(ctx, keys, 2)
	return append(found, holders...), err
}

// scanAnswers visits the contacts that have answered and meet a condition, which may be nil. The id is valid during the call.
func (ch *channel) scanAnswers(ctx context.Context, where plan.Expr, visit func(id string, at scalar.Address, c tables.Choice)) error {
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
			visitAnswers(rec, topicOfAnswer(answer), visit)
			return nil
		})
		if !node.IsOutdated(ctx, ch.node, sch, err) || ch.schema() == sch {
			return err
		}
	}
}

func visitAnswers(rec arrow.Record, topic string, visit func(id string, at scalar.Address, c tables.Choice)) {
	ids, addresses, holds := rec.Column(0).(*array.String), rec.Column(1).(*array.String), rec.Column(2).(*array.Boolean)
	for i := range ids.Len() {
		c := tables.Choice{Kind: tables.Withdrawal, Reason: tables.ReasonWithdrawn, Topic: topic}
		if holds.Value(i) {
			c = tables.Choice{Kind: tables.Consent}
		}
		for _, times := range rec.Columns()[3:] {
			if times.IsValid(i) {
				c.Time = max(c.Time, int64(times.(*array.Timestamp).Value(i)))
			}
		}
		if holds.IsValid(i) && c.Time != 0 {
			visit(ids.Value(i), scalar.AddressOf([]byte(addresses.Value(i))), c)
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
	if err := ch.retractAnswers(ctx, topicOfAnswer(answer)); err != nil || !ch.sharesAnswers() {
		return err
	}
	table := ch.table(ch.definition.Name)
	noesSince := map[string]int64{}
	var failure error
	err = ch.scanAnswers(ctx, nil, func(id string, at scalar.Address, c tables.Choice) {
		if failure == nil && (c.Refuses() || slices.ContainsFunc(table.Choices(at.Key).All, isNoInEvent)) {
			noesSince[strings.Clone(id)] = math.MinInt64
		}
		if len(noesSince) == ReportsAtOnce {
			failure = ch.shareAnswers(ctx, noesSince)
			clear(noesSince)
		}
	})
	if err != nil || failure != nil {
		return cmp.Or(err, failure)
	}
	return ch.shareAnswers(ctx, noesSince)
}

// retractAnswers removes the noes in events that have another topic.
func (ch *channel) retractAnswers(ctx context.Context, topic string) error {
	isOutdated := func(c tables.Choice) bool { return isNoInEvent(c) && c.Topic != topic }
	var keys []int64
	for key, choices := range ch.table(ch.definition.Name).AllChoices() {
		if slices.ContainsFunc(choices.All, isOutdated) {
			keys = append(keys, key)
		}
	}
	return ch.editKeys(ctx, ch.definition.Name, keys, func(e *edit, key int64) {
		for _, c := range e.choices(key).All {
			if isOutdated(c) {
				e.retract(key, c)
			}
		}
	})
}

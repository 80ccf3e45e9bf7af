package guard

import (
	"cmp"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/storage/schema"
)

// With the option record, a mail becomes an event when its item ends: when the receiver accepts it, or when it is given up after an
// attempt that may have arrived. Until then it is the item's attempt. A cap over an event type counts both, so it sees each mail
// exactly once from the offer on.

// Mail is a transition that was sent, and is to be stored as an event.
type Mail struct {
	Transition
	SentAt   int64  // ms
	Since    int64  // ms; no earlier mail has its key
	RecordAs string // the event type
	Trigger  string // its name
	Channel  string // empty if its trigger has none
	Segment  schema.SegmentID
	Values   string // see Step.Values
	IsOfFlow bool   // its trigger has later steps or a hold-out

	CapChannel string // see guardrules.Rules.CapChannelAt
}

// setAttempt replaces the attempt of an item, and keeps queue.attempted up to date. a may be nil.
func (q *queue) setAttempt(it *item, a *attempt) {
	switch {
	case it.attempt == nil && a != nil:
		q.attempted[it.Row] = append(q.attempted[it.Row], it)
	case it.attempt != nil && a == nil:
		q.attempted[it.Row] = slices.DeleteFunc(q.attempted[it.Row], func(other *item) bool { return other == it })
		if len(q.attempted[it.Row]) == 0 {
			delete(q.attempted, it.Row)
		}
	}
	it.attempt = a
}

// record has the shard store the mail of an item that ends, if it has one.
func (c applier) record(q *queue, it *item) {
	if q.Rules.Record == "" || it.attempt == nil {
		return
	}
	c.shard.Record(Mail{
		Transition: it.Transition, SentAt: it.attempt.at, Since: cmp.Or(q.Campaign.SentAt, it.At), RecordAs: q.Rules.Record, Trigger: q.Name,
		Channel: q.channelOf(it), Segment: q.Segment, Values: it.attempt.values, IsOfFlow: q.Rules.IsFlow(),
		CapChannel: q.Rules.CapChannelAt(it.Step),
	})
}

// recordAttempts records the attempts about the source of a merge, so that the merge copies them with its events. It leaves out those
// for whose outcome the merge will wait.
func (c applier) recordAttempts(row uint32) {
	for _, id := range slices.Sorted(maps.Keys(c.queues)) {
		q := c.queues[id]
		for _, it := range q.unrecorded(row) {
			if !it.open(c.now) || c.now >= it.attempt.at+LongestMergeWait.Milliseconds() {
				c.record(q, it)
				q.disown(it)
				c.keepUnanswered(q, it)
			}
		}
	}
}

// disownAttempts keeps the mails to a deleted contact from being recorded or counted for whoever gets the row and the id next.
func (q *queue) disownAttempts(row uint32) {
	for _, it := range q.unrecorded(row) {
		q.disown(it)
	}
}

// disown makes the attempt of an item nobody's, so that it is neither recorded nor counted any more.
func (q *queue) disown(it *item) {
	a := it.attempt
	q.setAttempt(it, nil)
	it.Row = noRow
	q.setAttempt(it, a)
}

// unrecorded returns a copy of the list of a row's items whose attempts may become events.
func (q *queue) unrecorded(row uint32) []*item {
	if q.Rules.Record == "" {
		return nil
	}
	return slices.Clone(q.attempted[row])
}

// unrecorded returns the items of a row whose attempts may become events of a type, and count towards the cap of an owner.
func (l *Ledger) unrecorded(row uint32, event, owner string) (found []*item) {
	for _, q := range l.queues {
		if q.Rules.Record != event {
			continue
		}
		for _, it := range q.attempted[row] {
			if guardrules.CountsTowards(q.Rules.CapChannelAt(it.Step), owner) {
				found = append(found, it)
			}
		}
	}
	return found
}

// awaitsRecord says that a row has a mail in flight which a cap of events counts, and which a refusal would take back.
func (c applier) awaitsRecord(row uint32, limit stepCap) bool {
	return slices.ContainsFunc(c.unrecorded(row, limit.Of, limit.owner), func(it *item) bool { return it.open(c.now) })
}

// holdsPlace says that an item's earlier attempt has taken a place under its cap for good: it will be recorded whether it is retried or
// not. Mails that no cap holds back may have filled the cap since, but giving up would only leave an event without its mail.
func (c applier) holdsPlace(q *queue, it *item, earlier *attempt) bool {
	if earlier == nil || !earlier.uncertain {
		return false
	}
	for _, limit := range q.Rules.AtStep(it.Step).Caps() {
		if limit.Of != "" && limit.Of == q.Rules.Record && earlier.at > c.now-limit.Per && c.capOf(limit.Quota, it.Row) > 0 {
			return true
		}
	}
	return false
}

// decideByEvents applies a cap that counts an event type, and allows the contact so many.
func (c applier) decideByEvents(row uint32, limit stepCap, allowed int) (why Reason, until int64) {
	from := c.now - limit.Per + 1
	times := c.shard.EventTimes(nil, row, limit.Of, limit.owner, from)
	for _, it := range c.unrecorded(row, limit.Of, limit.owner) {
		if it.attempt.at >= from {
			times = append(times, it.attempt.at)
		}
	}
	if len(times) < allowed {
		return none, 0
	}
	slices.Sort(times)
	return Cap, times[len(times)-allowed] + limit.Per
}

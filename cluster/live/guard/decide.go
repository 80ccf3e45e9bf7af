package guard

import (
	"cmp"
	"container/heap"
	"fmt"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/query/calendar"
)

const (
	// maxExamined bounds the time for which one step holds up the writes of its group.
	maxExamined = 4096
	// unsettledWait is how soon a contact whom an operation holds is looked at again.
	unsettledWait = calendar.Second
	// An item whose cap is reached only with a request in flight is examined again after outcomeWait. A request that has been in flight
	// for longestOpen counts as accepted: its sender may never come back.
	outcomeWait = calendar.Second
	longestOpen = 5 * calendar.Minute
)

// offerRound is the state of one step while it examines items.
type offerRound struct {
	applier
	rows     map[uint32]bool            // the rows of the contacts that this step has offered
	deferred []*item                    // they return to the heap when the step ends
	open     map[string]map[uint32]bool // caches openOnChannel
	values   string                     // of Step.Values, those of the item at hand
	barred   map[Key]Reason             // Step.Verdicts
	shared   map[Key]int                // Addresses.Shared
}

// offer carries out the Retry and the Take of a step.
func (c applier) offer(q *queue, s *Step) {
	o := &offerRound{applier: c, rows: map[uint32]bool{}, open: map[string]map[uint32]bool{}, barred: map[Key]Reason{}, shared: map[Key]int{}}
	for _, mails := range s.Addresses.Shared {
		o.shared[mails.Key] = mails.Count
	}
	for _, b := range s.Verdicts {
		o.barred[b.Key] = b.Reason
	}
	for i, key := range s.Retry {
		if i < len(s.Values) {
			o.values = s.Values[i]
		}
		if it := q.taken[key]; it != nil {
			o.examine(q, it)
		}
	}
	if s.Take > 0 {
		o.take(q, s.Take)
	}
	// Deferred items go back only now. Some are still ready, and take would have examined them again and again.
	for _, it := range o.deferred {
		heap.Push(&q.waiting, it)
	}
}

// take offers up to n items. Items that were offered before are offered alone, so that the rate has counted them before any new one.
func (o *offerRound) take(q *queue, n int) {
	if again := q.takenWhere(func(it *item) bool { return !it.parked }); len(again) > 0 {
		if q.nominates() { // the report nominates them again
			return
		}
		for _, it := range again[:min(n, len(again))] {
			o.examine(q, it)
		}
		return
	}
	pass := o.examine
	if q.nominates() {
		pass = o.nominate
	}
	for range maxExamined {
		if n == 0 || len(q.waiting) == 0 || q.waiting[0].ready > o.now {
			return
		}
		if pass(q, q.waiting[0]) {
			n--
		}
	}
}

// examine offers an item, defers it or holds it back, and says whether it was offered.
func (o *offerRound) examine(q *queue, it *item) bool {
	if q.omits(it) {
		o.dropOmitted(q, it)
		return false
	}
	// The item's own earlier attempt is uncounted for the decision, or once would block its retry.
	earlier := o.uncount(q, it, true)
	reason, until := o.decide(q, it)
	if others := o.shared[it.Key]; reason == none && others > 0 {
		reason, until = o.decideBySharedCap(q, it, others)
	}
	if reason == Cap && o.holdsPlace(q, it, earlier) {
		reason = none
	}

	// The mail that blocks the item may still be refused. Then the item must not be lost, so it waits for that outcome.
	switch {
	case o.rows[it.Row] && (reason == Once || reason == Every || reason == Cap):
		reason = Turn
		until = it.ready
	case reason == Cap && o.capAwaitsOutcome(q, it):
		reason = Turn
		until = o.now + outcomeWait
	}
	uncertain := earlier != nil && earlier.uncertain
	if reason == none && q.ChecksFirst {
		reason = o.barred[it.Key]
	}
	if reason == HeldOut && !uncertain {
		o.recordHeldOut(q, it, o.values)
	}
	if reason == none {
		// The mail counts from the offer on, so that no other trigger of the channel can use the same place under the cap.
		q.detach(it)
		q.taken[it.Key] = it
		o.rows[it.Row] = true
		o.count(q, it, attempt{step: q.step, uncertain: uncertain, at: o.now, channel: q.channelOf(it), values: o.values})
		return true
	}
	// The item is not offered. An earlier attempt that may have arrived counts again, with its old time.
	if uncertain {
		o.count(q, it, earlier.unanswered(earlier.at))
	} else if reason == Resumed {
		o.presumeSent(q, it, o.values, o.barred[it.Key])
	}
	if reason == Failed {
		r := q.Rules.AtStep(it.Step)
		q.failure = cmp.Or(o.failureOf(q, it, r.Zone), o.failureOf(q, it, r.Cap.Attribute), o.failureOf(q, it, r.ChannelZone), o.failureOf(q, it, r.ChannelCap.Attribute))
	}
	if !reason.Waits() {
		o.holdBack(q, it, reason, until)
		return false
	}
	// The rate counts only taken items, so this precedes detach.
	o.countTowardsRate(q, it)
	q.detach(it)
	it.ready = min(until, q.Rules.ExpiresAt(&it.Transition))
	it.waitsFor = reason
	it.parked = false
	o.deferred = append(o.deferred, it)
	return false
}

// capAwaitsOutcome says that a cap of an item counts a mail whose request is in flight.
func (o *offerRound) capAwaitsOutcome(q *queue, it *item) bool {
	for _, limit := range q.capsAt(it.Step) {
		if limit.Of != "" && o.awaitsRecord(it.Row, limit) || limit.Of == "" && limit.Given() && o.openOnChannel(limit.channel)[it.Row] {
			return true
		}
	}
	return false
}

// openOnChannel returns the rows that have a mail on a channel whose request is in flight, so that a refusal would take it back.
func (o *offerRound) openOnChannel(channel string) map[uint32]bool {
	if rows := o.open[channel]; rows != nil {
		return rows
	}
	rows := map[uint32]bool{}
	o.open[channel] = rows
	for _, q := range o.queues {
		if !q.Rules.SendsOn(channel) {
			continue
		}
		for _, it := range q.taken {
			if q.channelOf(it) == channel && it.open(o.now) && !o.contactDeleted(&it.Transition) {
				rows[it.Row] = true
			}
		}
	}
	return rows
}

// awaitsOutcome says that an item was deferred until another trigger's request is answered. A later transition of its contact may
// have been sent meanwhile, so it must be checked even if the trigger does not check.
func (q *queue) awaitsOutcome(it *item) bool {
	return !it.taken() && it.waitsFor == Turn && it.ready > q.Rules.ReadyAt(&it.Transition)
}

// decide returns why an item cannot be sent now, or none, and until when that reason holds; 0 is for ever.
func (c applier) decide(q *queue, it *item) (why Reason, until int64) {
	if why, until := c.decideByState(q, it); why != none {
		return why, until
	}
	if r := q.Rules.AtStep(it.Step); c.failureOf(q, it, r.Cap.Attribute) != "" || c.failureOf(q, it, r.ChannelCap.Attribute) != "" {
		return Failed, 0
	}
	// The mails come last: every and cap judge the moment of sending, and a mail may have expired by the time that the hours begin.
	return c.decideByMails(q, it)
}

// decideByState is the part of decide that does not depend on the contact's mails.
func (c applier) decideByState(q *queue, it *item) (why Reason, until int64) {
	r, atStep := &q.Rules, q.Rules.AtStep(it.Step)
	gone := c.contactDeleted(&it.Transition)
	switch {
	case it.leaving, c.awaitsMerge(q, it) && c.now < r.ExpiresAt(&it.Transition):
		return Operation, c.now + unsettledWait
	// Otherwise the final reasons come before those that only defer, so that no item waits in vain.
	case gone && q.needsContact(it):
		return Deleted, 0
	case q.omitsCause(it):
		return Cause, 0
	case c.skips(q, it):
		return Resumed, 0
	case it.overtaken && (r.Checks() || q.awaitsOutcome(it)):
		return Overtaken, 0
	case c.now >= r.ExpiresAt(&it.Transition):
		return Expired, 0
	case (r.Delayed || it.Step > 0) && c.now < it.Due+r.DelayOf(&it.Transition): // the delay was made longer after a first attempt
		return Delay, it.Due + r.DelayOf(&it.Transition)
	case (r.Checks() || r.OnEvent || atStep.HasCapOfEvents()) && !gone && c.shard.Unsettled(it.Row, q.Segment):
		return Operation, c.now + unsettledWait
	}
	if why, until := c.decideByHours(q, it, atStep.Hours, atStep.Zone); why != none {
		return why, until
	}
	return c.decideByHours(q, it, atStep.ChannelHours, atStep.ChannelZone)
}

func (c applier) decideByHours(q *queue, it *item, hours Hours, zone string) (why Reason, until int64) {
	if !hours.Given() {
		return none, 0
	}
	if c.failureOf(q, it, zone) != "" {
		return Failed, 0
	}
	if opens := hours.Next(c.now, c.zoneBy(q, it, zone)); opens > c.now {
		return OutsideHours, opens
	}
	return none, 0
}

// failureOf returns why a named value cannot be computed for the contact of an item, or "".
func (c applier) failureOf(q *queue, it *item, name string) string {
	if !q.Identity || c.contactDeleted(&it.Transition) {
		return ""
	}
	if err := c.shard.Failure(it.Row, name); err != nil {
		return fmt.Sprintf("%s could not be computed for it: %v", name, err)
	}
	return ""
}

// zoneOf returns the time zone in which the hours count for an item.
func (c applier) zoneOf(q *queue, it *item) *calendar.Zone {
	return c.zoneBy(q, it, q.Rules.Zone)
}

func (c applier) zoneBy(q *queue, it *item, attribute string) *calendar.Zone {
	row := it.Row
	if c.contactDeleted(&it.Transition) { // the row may be another contact's by now, so the base's zone counts
		row = noRow
	}
	find := calendar.Find
	if q.SpelledZones {
		find = calendar.FindSpelled
	}
	return c.shard.Zone(row, attribute, find)
}

// decideByMails is the part of decide that applies once, every and cap to the mails of a row.
func (c applier) decideByMails(q *queue, it *item) (why Reason, until int64) {
	row := it.Row
	r := &q.Rules
	switch last, had := q.mails.oldestOfLast(row, 1); {
	case it.Step > 0: // once and every are about entering a flow
	case q.retriesInherited(it):
	case had && r.Once:
		return Once, 0
	case had && r.Every > 0 && c.now < last+r.Every:
		return Every, last + r.Every
	}
	for _, limit := range q.capsAt(it.Step) {
		if why, until := c.decideByCap(row, limit); why != none {
			return why, until
		}
	}
	return none, 0
}

// stepCap is a cap that the mail of a step must keep to.
type stepCap struct {
	guardrules.Cap
	channel string // that of the step
	owner   string // for a cap of events; see guardrules.CountsTowards
}

// capsAt returns the caps of a step. Either may not be given.
func (q *queue) capsAt(step uint8) (caps [2]stepCap) {
	r := q.Rules.AtStep(step)
	for i, limit := range r.Caps() {
		caps[i] = stepCap{Cap: limit, channel: r.Channel, owner: r.Channel}
	}
	if q.HasOwnCapOf {
		caps[0].owner = ""
	}
	return caps
}

// decideByCap applies one cap, which counts the events of a type, or without one the mails on a channel.
func (c applier) decideByCap(row uint32, limit stepCap) (why Reason, until int64) {
	allowed := c.capOf(limit.Quota, row)
	if limit.Given() && allowed == 0 {
		return Cap, 0
	}
	if limit.Of != "" {
		return c.decideByEvents(row, limit, allowed)
	}
	if channel := c.channels[limit.channel]; channel != nil && limit.Given() {
		if oldest, had := channel.oldestOfLast(row, allowed); had && c.now < oldest+limit.Per {
			return Cap, oldest + limit.Per
		}
	}
	return none, 0
}

// capOf returns how many mails the cap allows the contact in a row.
func (c applier) capOf(limit Quota, row uint32) int {
	if limit.Attribute == "" {
		return limit.Count
	}
	own, ok := c.shard.Number(row, limit.Attribute)
	if !ok {
		return limit.Count
	}
	return int(min(max(own, 0), maxCap))
}

// offered says that the item was offered, and its outcome is not yet settled.
func (it *item) offered() bool { return it.attempt != nil && it.attempt.step != 0 }

// open says that the item counts as a mail, and would no longer if the receiver refused it now.
func (it *item) open(now int64) bool {
	return it.offered() && !it.attempt.uncertain && now < it.attempt.at+longestOpen
}

// settle records the outcome of an offered item's request.
func (c applier) settle(q *queue, it *item, outcome Outcome) {
	if !it.offered() {
		return
	}
	// The mail is counted anew at the time of the answer. That is never before the receiver got it, so every and cap err on the safe side.
	was := c.uncount(q, it, outcome == Refused)
	// A refusal says nothing about an earlier attempt that got no answer.
	if outcome != Refused || was.uncertain {
		c.count(q, it, was.unanswered(c.now))
	}
	if outcome == Accepted {
		q.sent++
		it.parked = false
		c.discard(q, it)
		c.advance(q, it, c.now)
	}
}

// withdraw discards an item that its sender will never post. It is no mail, unless an earlier attempt may have arrived.
func (c applier) withdraw(q *queue, it *item) {
	c.settle(q, it, Refused)
	it.parked = false
	c.leaveToCatalog(q, it)
}

// count records an attempt as a mail of its contact, for the trigger and on its channel.
func (c applier) count(q *queue, it *item, a attempt) {
	q.setAttempt(it, &a)
	// The row of a deleted contact may be another's by now.
	if c.contactDeleted(&it.Transition) {
		return
	}
	if q.Rules.Retention() > 0 && it.Step == 0 {
		q.mails.add(it.Row, c.now, packMail(a.at, it.Key))
	}
	if channel := c.channels[a.channel]; channel != nil {
		channel.add(it.Row, c.now, packMail(a.at, it.Key))
	}
}

// uncount undoes count, and returns the attempt, or nil if there was none. refused says that this attempt has not arrived.
func (c applier) uncount(q *queue, it *item, refused bool) *attempt {
	a := it.attempt
	q.setAttempt(it, nil)
	if a == nil {
		return nil
	}
	// The mail of a deleted contact cannot be counted again, and a merge may yet copy it. So keep it if it may have arrived.
	mayHaveArrived := a.uncertain || !refused
	if c.contactDeleted(&it.Transition) && mayHaveArrived {
		return a
	}
	q.mails.remove(it.Row, packMail(a.at, it.Key))
	if channel := c.channels[a.channel]; channel != nil {
		channel.remove(it.Row, packMail(a.at, it.Key))
	}
	return a
}

// countTowardsRate adds an attempted item to the rate's window when it stops being retried. Until then nothing else is offered, so it
// counts once however often it was attempted.
func (c applier) countTowardsRate(q *queue, it *item) {
	if q.Rules.Rate.Given() && it.attempt != nil && it.taken() && !it.parked {
		q.rate = q.rate.Add(c.now, q.Rules.Rate.Per)
	}
}

// discard removes an item for good. Its mail, if it has one, stays counted.
func (c applier) discard(q *queue, it *item) {
	c.countTowardsRate(q, it)
	c.record(q, it)
	q.remove(it)
}

// leaveToCatalog discards an item that the catalog counts as skipped or dropped, and so as fired.
func (c applier) leaveToCatalog(q *queue, it *item) {
	q.fired-- // the item may have fired in another shard, so this may wrap around; the sum does not
	c.discard(q, it)
}

// dropOmitted ends an item of a direction that the trigger no longer sends.
func (c applier) dropOmitted(q *queue, it *item) {
	if q.Identity {
		c.holdBack(q, it, Dropped, 0)
	} else {
		c.discard(q, it)
	}
}

// holdBack discards an item, and records the reason for SHOW HELD.
func (c applier) holdBack(q *queue, it *item, why Reason, until int64) {
	c.discard(q, it)
	q.recordHeld(Held{Transition: it.Transition, Reason: why, Since: c.now, Until: until})
	if it.Step > 0 && q.skipsOnlyItsStep(why) {
		c.advance(q, it, c.now)
	}
}

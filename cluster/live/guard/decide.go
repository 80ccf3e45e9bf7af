package guard

import (
	"container/heap"

	"github.com/musterdb/muster/query/calendar"
)

const (
	// maxExamined bounds the time for which one step holds up the writes of its group.
	maxExamined = 4096
	// unsettledWait is how soon a contact whom an operation holds is looked at again.
	unsettledWait = calendar.Second
	// An item that an open attempt keeps from a cap is looked at again after outcomeWait. An attempt that has been open for
	// longestOpen is taken for a mail: its sender may never come back.
	outcomeWait = calendar.Second
	longestOpen = 5 * calendar.Minute
)

// offering is a step while it examines items.
type offering struct {
	change
	rows   map[uint32]bool // of the contacts that it has offered
	putOff []*item         // they return to the waiting ones when it ends
	open   map[uint32]bool // the rows with an open attempt on the channel; nil until it is needed
}

// offer does the part of a step that asks for transitions.
func (c change) offer(q *queue, s *Step) {
	o := &offering{change: c, rows: map[uint32]bool{}}
	for _, key := range s.Retry {
		if it := q.taken[key]; it != nil {
			o.examine(q, it)
		}
	}
	if s.Take > 0 {
		o.take(q, s.Take)
	}
	for _, it := range o.putOff {
		heap.Push(&q.waiting, it)
	}
}

// take offers up to n items. Those that were taken before go alone, so that the rate has counted them before any other is offered.
func (o *offering) take(q *queue, n int) {
	if again := q.takenWhere(func(it *item) bool { return !it.parked }); len(again) > 0 {
		for _, it := range again[:min(n, len(again))] {
			o.examine(q, it)
		}
		return
	}
	for range maxExamined {
		if n == 0 || len(q.waiting) == 0 || q.waiting[0].ready > o.now {
			return
		}
		if o.examine(q, q.waiting[0]) {
			n--
		}
	}
}

// examine offers an item, puts it off or holds it back, and says whether it was offered.
func (o *offering) examine(q *queue, it *item) bool {
	if q.omits(it) {
		o.giveUp(q, it)
		return false
	}
	earlier := o.uncount(q, it, true) // or its own first attempt would hold it back
	reason, until := o.decide(q, it)
	switch { // the mail in its way may yet be refused
	case o.rows[it.Row] && (reason == Once || reason == Every || reason == Cap):
		reason = Turn
		until = it.ready
	case reason == Cap && o.openOnChannel(q.Rules.Channel)[it.Row]:
		reason = Turn
		until = o.now + outcomeWait
	}
	uncertain := earlier != nil && earlier.uncertain
	if reason == none {
		q.detach(it)
		q.taken[it.Key] = it
		o.rows[it.Row] = true
		o.count(q, it, attempt{step: q.step, uncertain: uncertain, at: o.now, channel: q.Rules.Channel})
		return true
	}
	if uncertain {
		o.count(q, it, attempt{uncertain: true, at: earlier.at, channel: earlier.channel})
	}
	if !reason.Waits() {
		o.holdBack(q, it, reason, until)
		return false
	}
	o.countTowardsRate(q, it)
	q.detach(it)
	it.ready = min(until, q.Rules.expiry(&it.Transition))
	it.waitsFor = reason
	it.parked = false
	o.putOff = append(o.putOff, it)
	return false
}

// openOnChannel returns the rows that have a mail on a channel which a refusal would take back.
func (o *offering) openOnChannel(channel string) map[uint32]bool {
	if o.open != nil {
		return o.open
	}
	o.open = map[uint32]bool{}
	for _, q := range o.queues {
		if q.Rules.Channel != channel {
			continue
		}
		for _, it := range q.taken {
			if it.open(o.now) && !o.gone(&it.Transition) {
				o.open[it.Row] = true
			}
		}
	}
	return o.open
}

// awaitsOutcome says that an item was put off for another's open attempt. A later one of its contact may have passed it meanwhile.
func (q *queue) awaitsOutcome(it *item) bool {
	return !it.taken() && it.waitsFor == Turn && it.ready > q.Rules.ready(&it.Transition)
}

// decide says why an item cannot be sent now, and until when that holds; 0 is for ever.
func (c change) decide(q *queue, it *item) (why Reason, until int64) {
	r := &q.Rules
	gone := c.gone(&it.Transition)
	switch {
	case gone && q.needsContact(it):
		return Deleted, 0
	case q.omitsCause(it):
		return Cause, 0
	case it.overtaken && (r.Checks() || q.awaitsOutcome(it)):
		return Overtaken, 0
	case c.now >= r.expiry(&it.Transition):
		return Expired, 0
	case r.Delayed && c.now < it.Due+r.After: // the delay was made longer after a first attempt
		return Delay, it.Due + r.After
	case r.Checks() && !gone && c.shard.Unsettled(it.Row, q.Segment):
		return Operation, c.now + unsettledWait
	}
	if r.Hours.given() {
		row := it.Row
		if gone {
			row = noRow
		}
		find := calendar.Find
		if q.SpelledZones {
			find = calendar.FindSpelled
		}
		if opens := r.Hours.next(c.now, c.shard.Zone(row, r.Zone, find)); opens > c.now {
			return OutsideHours, opens
		}
	}
	return c.decideByMails(q, it.Row)
}

func (c change) decideByMails(q *queue, row uint32) (why Reason, until int64) {
	r := &q.Rules
	switch last, had := q.mails.oldestOfLast(row, 1); {
	case had && r.Once:
		return Once, 0
	case had && r.Every > 0 && c.now < last+r.Every:
		return Every, last + r.Every
	}
	if channel := c.channels[r.Channel]; channel != nil && r.Cap.Given() {
		if oldest, had := channel.oldestOfLast(row, r.Cap.Count); had && c.now < oldest+r.Cap.Per {
			return Cap, oldest + r.Cap.Per
		}
	}
	return none, 0
}

func (it *item) offered() bool { return it.attempt != nil && it.attempt.step != 0 }

// open says that the item counts as a mail, and would no longer if the receiver refused it now.
func (it *item) open(now int64) bool {
	return it.offered() && !it.attempt.uncertain && now < it.attempt.at+longestOpen
}

// settle counts an attempt from the time of its answer, which is not before the receiver got it. One that was refused does not count.
func (c change) settle(q *queue, it *item, outcome Outcome) {
	if !it.offered() {
		return
	}
	was := c.uncount(q, it, outcome == Refused)
	if outcome != Refused || was.uncertain {
		c.count(q, it, attempt{uncertain: true, at: c.now, channel: was.channel})
	}
	if outcome == Accepted {
		q.sent++
		it.parked = false
		c.giveUp(q, it)
	}
}

// count enters an attempt among the mails of its contact.
func (c change) count(q *queue, it *item, a attempt) {
	it.attempt = &a
	if c.gone(&it.Transition) { // the row may be another's
		return
	}
	if q.Rules.memory() > 0 {
		q.mails.add(it.Row, c.now, mailOf(a.at, it.Key))
	}
	if channel := c.channels[a.channel]; channel != nil {
		channel.add(it.Row, c.now, mailOf(a.at, it.Key))
	}
}

// uncount undoes count, and returns the attempt or nil. The mail of a contact who is gone cannot be counted anew, and a merge may yet
// read it. So it stays, unless this attempt was in vain and no earlier one may have arrived.
func (c change) uncount(q *queue, it *item, inVain bool) *attempt {
	a := it.attempt
	it.attempt = nil
	if a == nil || c.gone(&it.Transition) && (a.uncertain || !inVain) {
		return a
	}
	q.mails.remove(it.Row, mailOf(a.at, it.Key))
	if channel := c.channels[a.channel]; channel != nil {
		channel.remove(it.Row, mailOf(a.at, it.Key))
	}
	return a
}

// countTowardsRate is for an item that no longer goes before all others. Until then nothing else is sent, so it counts once however
// often it was attempted.
func (c change) countTowardsRate(q *queue, it *item) {
	if q.Rules.Rate.Given() && it.attempt != nil && it.taken() && !it.parked {
		q.rate = q.rate.add(c.now, q.Rules.Rate.Per)
	}
}

// giveUp ends an item. If the receiver may have it, it stays among the mails.
func (c change) giveUp(q *queue, it *item) {
	c.countTowardsRate(q, it)
	q.remove(it)
}

func (c change) holdBack(q *queue, it *item, why Reason, until int64) {
	c.giveUp(q, it)
	q.note(Held{Transition: it.Transition, Reason: why, Since: c.now, Until: until})
}

package guard

import "cmp"

// RESUME … SKIP BEFORE gives transitions up. After a restore the lost server has probably sent them, so they must count as mails, or
// a cap would let more through than it allows. What was skipped at any other time was never sent, and counts as nothing.
//
// Only the sender can check channel, hold-out and the conditions of steps. So where these apply, the ledger nominates its items (events.go).

// Restored notes that the shard was restored from a backup at an instant.
func (l *Ledger) Restored(now int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range l.queues {
		q.restoredAt = now
	}
}

// skips says whether SKIP BEFORE gives an item up.
func (c applier) skips(q *queue, it *item) bool {
	return q.Skip.Before != 0 && !it.Initial && q.Skip.Covers(q.dueForSkip(it), c.zoneOf(q, it)) && !q.SkipEnd.Spares(q.Skip, it.Number, it.At)
}

// dueForSkip returns the Due of an item for Skip, which adds the delay of the first step to it.
func (q *queue) dueForSkip(it *item) int64 {
	if it.Step == 0 {
		return it.Due
	}
	return it.Due + q.Rules.DelayOf(&it.Transition) - q.Skip.After
}

// lostMailAt returns when the server that a restore has replaced would have sent a skipped item, if that matters to any guard.
func (c applier) lostMailAt(q *queue, it *item) (at int64, ok bool) {
	if !q.Identity || !q.Rules.Counts() {
		return 0, false
	}
	at = q.Skip.SendableAt(q.dueForSkip(it), c.zoneOf(q, it))
	return at, at < q.restoredAt && at < q.Rules.ExpiresAt(&it.Transition)
}

// presumeSent does to a skipped item what the lost server would have done. barred is the outcome of its recipient's check.
func (c applier) presumeSent(q *queue, it *item, values string, barred Reason) {
	at, ok := c.lostMailAt(q, it)
	if !ok {
		return
	}
	then := applier{c.Ledger, c.shard, at}
	byMails, _ := then.decideByMails(q, it)
	switch why := cmp.Or(byMails, barred); {
	case why == none:
		c.count(q, it, attempt{uncertain: true, at: at, channel: q.channelOf(it), values: values})
		c.record(q, it)
		q.setAttempt(it, nil) // the mail stays counted, and takes nothing of today's rate
		c.advance(q, it, at)
	case why == HeldOut:
		then.recordHeldOut(q, it, values)
	case it.Step > 0 && q.skipsOnlyItsStep(why):
		c.advance(q, it, at)
	}
}

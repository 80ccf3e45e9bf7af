package guard

import "maps"

// Preview is what other settings would make of a trigger's waiting transitions, at one instant.
type Preview struct {
	Released uint64 // may be sent at once, and may not under the present settings
	Ready    uint64 // may be sent under both: they wait for the rate, a pause or the receiver
	Waiting  uint64 // go on waiting
	HeldBack uint64 // are never sent

	// How long the mails of the trigger, and those on the channel of the other settings, are remembered so far, ms. 0 if none are.
	Retention        int64
	ChannelRetention int64
}

// Add adds the preview of another shard.
func (p *Preview) Add(more Preview) {
	p.Released += more.Released
	p.Ready += more.Ready
	p.Waiting += more.Waiting
	p.HeldBack += more.HeldBack
	p.Retention = max(p.Retention, more.Retention)
	p.ChannelRetention = max(p.ChannelRetention, more.ChannelRetention)
}

// Preview judges the waiting transitions of a trigger by the rules and directions of next, and changes nothing.
func (l *Ledger) Preview(trigger uint64, next Settings, now int64, shard Shard) (p Preview) {
	l.mu.Lock()
	defer l.mu.Unlock()
	// The copies forget what the real ones would at the change. They share the rest, which deciding only reads.
	after := applier{Ledger: &Ledger{queues: l.queues, channels: maps.Clone(l.channels), deleted: l.deleted}, shard: shard, now: now}
	if channel := l.channels[next.Rules.Channel]; channel != nil {
		p.ChannelRetention = channel.retention
		copied := channel.clone()
		copied.forgetExpired(now)
		after.channels[next.Rules.Channel] = &copied
	}
	q := l.queues[trigger]
	if q == nil {
		return p
	}
	p.Retention = q.mails.retention
	revised := *q
	revised.Rules = next.Rules
	revised.OmitsEntered = next.OmitsEntered
	revised.OmitsLeft = next.OmitsLeft
	revised.SpelledZones = true
	revised.mails = q.mails.clone()
	revised.mails.forgetExpired(now)

	before := applier{Ledger: l, shard: shard, now: now}
	mailed := map[uint32]bool{}
	for it := range q.all {
		if it.parked {
			continue
		}
		verdict := after.verdict(&revised, it)
		// Of several transitions of a contact, once and every let only the first go.
		if verdict == none && next.Rules.Retention() > 0 && it.Step == 0 {
			if mailed[it.Row] {
				verdict = Once
			}
			mailed[it.Row] = true
		}
		switch {
		case !verdict.Waits():
			p.HeldBack++
		case verdict != none:
			p.Waiting++
		case before.verdict(q, it) == none:
			p.Ready++
		default:
			p.Released++
		}
	}
	return p
}

// verdict returns why an item would not be offered now, or none. It is examine without its effects.
func (c applier) verdict(q *queue, it *item) Reason {
	if q.omits(it) {
		return Cause
	}
	why, _ := c.decide(q, it)
	switch {
	case it.attempt != nil && (why == Once || why == Every || why == Cap): // the mail in its way is its own
		return none
	case why == none && q.Rules.ReadyAt(&it.Transition) > c.now:
		return Delay
	}
	return why
}

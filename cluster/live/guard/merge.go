package guard

import (
	"maps"
	"slices"
)

// The two contacts of a merge are one person, so the target takes over the mails of the source. They may lie in different shards:
// the source is retired, its Past is read, and the target inherits it. Each of the three may be repeated.

// Past is the mails of one contact.
type Past []PastMails

// PastMails are those of a trigger, or those on a channel.
type PastMails struct {
	Trigger uint64
	Channel string
	Keep    int64
	Mails   []uint64
}

// retire keeps the transitions of a contact so far from becoming mails, which its past would lack.
func (c change) retire(id string) {
	if row, ok := c.shard.Row(id); ok {
		c.end(id, row)
	}
}

// PastOf returns the mails of the contact in a row.
func (l *Ledger) PastOf(row uint32) (past Past) {
	l.mu.Lock()
	defer l.mu.Unlock()
	add := func(trigger uint64, channel string, m *mails) {
		if had := m.byRow.values(row); len(had) > 0 {
			past = append(past, PastMails{trigger, channel, m.keep, had})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(l.queues)) {
		add(id, "", &l.queues[id].mails)
	}
	for _, name := range slices.Sorted(maps.Keys(l.channels)) {
		add(0, name, l.channels[name])
	}
	return past
}

// AwaitsOutcome says that the past of the contact in a row has a mail which the receiver may yet refuse.
func (l *Ledger) AwaitsOutcome(row uint32, now int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range l.queues {
		if !q.Rules.Counts() {
			continue
		}
		for _, it := range q.taken {
			if it.Row == row && it.open(now) {
				return true
			}
		}
	}
	return false
}

func (c change) inherit(id string, past Past) {
	row, ok := c.shard.Row(id)
	if !ok {
		return
	}
	for _, p := range past {
		var m *mails
		if p.Channel != "" {
			m = c.channel(p.Channel)
		} else if q := c.queues[p.Trigger]; q != nil { // a sender opens all shards before it sends
			m = &q.mails
		} else {
			continue
		}
		had := m.byRow.values(row)
		m.keep = max(m.keep, p.Keep)
		m.add(row, c.now, slices.DeleteFunc(p.Mails, func(mail uint64) bool { return slices.Contains(had, mail) })...)
	}
}

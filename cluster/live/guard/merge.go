package guard

import (
	"maps"
	"slices"
	"time"
)

// The two contacts of a merge are one person, so the target takes over the mails of the source. They may lie in different shards,
// so this takes three steps, each of them idempotent:
//
//  1. Retire stops new mails to the source. It comes first, or a mail sent after step 2 would be missing from the copy.
//  2. PastOf reads the source's mails, once AwaitsOutcome says that none can be taken back any more.
//  3. Inherit adds them to the target's.

// LongestMergeWait is how long a merge waits for the answer to a request about its source. That is shorter than a request may take,
// because the receiver may itself be waiting for the merge.
const LongestMergeWait = 10 * time.Second

// Past is the mails of one contact.
type Past []PastMails

// PastMails are one contact's mails from one trigger, or on one channel if Channel is set. Keep is their retention in ms.
// An entry without mails says that the contact is finished with the trigger (finished.go).
type PastMails struct {
	Trigger uint64
	Channel string
	Keep    int64
	Mails   []uint64
}

// retire treats the source of a merge as deleted, so that its pending transitions are not sent. Its mails stay, for PastOf.
func (c applier) retire(id string) {
	if row, ok := c.shard.Row(id); ok {
		c.markRetired(row)
		c.endItems(id)
		c.recordAttempts(row)
	}
}

// PastOf returns the mails of the contact in a row.
func (l *Ledger) PastOf(row uint32) (past Past) {
	l.mu.Lock()
	defer l.mu.Unlock()
	add := func(trigger uint64, channel string, m *mails) {
		if had := m.byRow.values(row); len(had) > 0 {
			past = append(past, PastMails{trigger, channel, m.retention, had})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(l.queues)) {
		add(id, "", &l.queues[id].mails)
		if l.queues[id].isFinished(row) {
			past = append(past, PastMails{Trigger: id})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(l.channels)) {
		add(0, name, l.channels[name])
	}
	return past
}

// AwaitsOutcome says that the contact in a row has a mail in flight, which the receiver may yet refuse.
func (l *Ledger) AwaitsOutcome(row uint32, now int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range l.queues {
		if !q.Rules.Counts() && !q.Rules.OnEvent {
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

// inherit adds the mails of a merge's source to those of its target.
func (c applier) inherit(id string, past Past) {
	row, ok := c.shard.Row(id)
	if !ok {
		return
	}
	for _, p := range past {
		if q := c.queues[p.Trigger]; q != nil && len(p.Mails) == 0 {
			q.markFinished(row)
			continue
		}
		var m *mails
		if p.Channel != "" {
			m = c.channel(p.Channel)
		} else if q := c.queues[p.Trigger]; q != nil {
			m = &q.mails
		} else {
			// A sender opens all shards before it sends anything, so a trigger that is unknown here was dropped.
			continue
		}
		// The command may be applied twice, so mails that the target has already are left out.
		had := m.byRow.values(row)
		m.retention = max(m.retention, p.Keep)
		m.add(row, c.now, slices.DeleteFunc(p.Mails, func(mail uint64) bool { return slices.Contains(had, mail) })...)
	}
}

package guard

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
)

// A change of a campaign's time replaces its triggers. A mail whose request got no answer must outlast that: it is repeated, since it
// may not have arrived, and recorded, since it may have. So each channel of a campaign has one more queue, which no sender drives. Its
// items are all taken, and are of two kinds:
//
//   - The attempt of a dropped trigger. The next trigger's item with its key takes it over. If none comes, it is recorded when the
//     campaign drops this queue.
//   - An item without a row, whose attempt a merge has recorded. Its contact seems mailed, and only this says that it is still due. It
//     stays until the receiver accepts its key.

// CampaignSettings are those of a trigger on the plan of a campaign.
type CampaignSettings struct {
	Unanswered uint64 `json:"unanswered,omitempty"` // the id of that queue
	SentAt     int64  `json:"sent_at"`              // ms; no mail of the campaign is older
}

// keepsUnanswered says that the queue is no trigger's.
func (q *queue) keepsUnanswered() bool { return q.Campaign.SentAt != 0 && q.Campaign.Unanswered == 0 }

// keepUnanswered copies an item with an attempt, if it is a campaign's.
func (c applier) keepUnanswered(q *queue, it *item) {
	id := q.Campaign.Unanswered
	if id == 0 {
		return
	}
	kept := c.queues[id]
	if kept == nil {
		kept = newQueue()
		kept.Rules = guardrules.Rules{OnEvent: true, Record: q.Rules.Record, Channel: q.Rules.Channel}
		kept.Segment = q.Segment
		kept.Name = q.Name
		kept.Identity = true
		kept.Campaign.SentAt = q.Campaign.SentAt
		c.queues[id] = kept
	}
	if kept.taken[it.Key] == nil {
		kept.arrived++
		kept.add(&item{Transition: it.Transition, order: kept.arrived, heapIndex: notWaiting, attempt: new(it.attempt.unanswered(it.attempt.at))})
	}
}

// leaveAttempts is for a queue that is dropped.
func (c applier) leaveAttempts(q *queue) {
	attempted := slices.Concat(slices.Collect(maps.Values(q.attempted))...)
	slices.SortFunc(attempted, byArrival)
	for _, it := range attempted {
		if q.keepsUnanswered() {
			c.record(q, it)
		}
		c.keepUnanswered(q, it)
	}
}

// unansweredWith returns what the campaign of a trigger has kept under a key, or nil.
func (c applier) unansweredWith(q *queue, key Key) (*queue, *item) {
	kept := c.queues[q.Campaign.Unanswered]
	if kept == nil || !kept.keepsUnanswered() {
		return nil, nil
	}
	return kept, kept.taken[key]
}

// resumeAttempt gives a new item the attempt that an earlier trigger has made for it.
func (c applier) resumeAttempt(q *queue, it *item) {
	if kept, earlier := c.unansweredWith(q, it.Key); earlier != nil && earlier.Row == it.Row && it.Row != noRow {
		q.setAttempt(it, earlier.attempt)
		kept.remove(earlier)
	}
}

// noteAccepted ends the doubt about a mail.
func (c applier) noteAccepted(q *queue, key Key) {
	if kept, earlier := c.unansweredWith(q, key); earlier != nil {
		kept.remove(earlier)
	}
}

// RecordedUnanswered returns the keys of the mails that merges have recorded without an answer, given CampaignSettings.Unanswered.
func (l *Ledger) RecordedUnanswered(id uint64) (keys []Key) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if kept := l.queues[id]; kept != nil {
		for _, it := range kept.attempted[noRow] {
			keys = append(keys, it.Key)
		}
	}
	return keys
}

// absorbUnanswered is the part of Absorb for these queues, which keep their ids.
func (l *Ledger) absorbUnanswered(from *Ledger, m Mapping) {
	for id, source := range from.queues {
		if !source.keepsUnanswered() {
			continue
		}
		if l.queues[id] == nil {
			l.queues[id] = source.successor(MappedTrigger{})
		}
		l.absorbItems(l.queues[id], from, source, m)
	}
}

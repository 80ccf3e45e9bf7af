package guard

import (
	"cmp"
	"math/bits"
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
)

// Mapping says what becomes of one shard's contacts and transitions in a shard of a restored base.
type Mapping interface {
	// Has says whether an id belongs to the new shard.
	Has(contact string) bool
	// Row returns the new row of a contact who exists and belongs there.
	Row(old uint32) (uint32, bool)
	// FeedRow is Row that also knows the rows of deleted contacts in the new feed.
	FeedRow(old uint32) (uint32, bool)
	// Number returns the new number of a transition. If the new feed lacks that, it returns false and the number of the next one.
	Number(old uint64) (uint64, bool)
	// TakesCounts is true for exactly one of the shards that an old one is split into.
	TakesCounts() bool
}

// MappedTrigger says what becomes of a trigger in the new shard.
type MappedTrigger struct {
	ID               uint64
	NextNumber       uint64 // see Ledger.NextNumber
	SkipEnd          guardrules.SkipEnd
	OldPage, NewPage uint64 // the PageAt of its position
}

// NextNumber returns the number below which all transitions of a trigger have arrived.
func (l *Ledger) NextNumber(trigger uint64) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if q := l.queues[trigger]; q != nil {
		return q.nextNumber
	}
	return 0
}

// Absorb adds the share of another ledger, with the triggers that are given by their old ids. Nobody else may use either ledger.
// It returns false if the two have different settings of a trigger.
func (l *Ledger) Absorb(from *Ledger, m Mapping, triggers map[uint64]MappedTrigger) bool {
	for old, values := range from.deleted.rows {
		row, known := m.FeedRow(old)
		if !known {
			continue
		}
		if _, exists := m.Row(old); !exists {
			values = values[:1] // a retiredMark goes with its contact
		}
		values[0], _ = m.Number(values[0])
		l.deleted.set(row, values, 0)
	}
	for name, had := range from.channels {
		l.channel(name).absorb(had, m)
	}
	if m.TakesCounts() {
		l.claims.absorb(from.claims)
	}
	if l.queues == nil {
		l.queues = map[uint64]*queue{}
	}
	l.absorbUnanswered(from, m)
	for id, t := range triggers {
		source := from.queues[id]
		if source == nil {
			continue
		}
		q := source.successor(t)
		if earlier := l.queues[t.ID]; earlier != nil {
			if !reflect.DeepEqual(earlier.Settings, q.Settings) {
				return false
			}
			q = earlier
		}
		l.queues[t.ID] = q
		l.absorbItems(q, from, source, m)
		q.absorbHistory(source, m)
	}
	return true
}

// successor returns an empty queue that goes on where this one is.
func (q *queue) successor(t MappedTrigger) *queue {
	next := newQueue()
	next.Settings = q.Settings
	next.SkipEnd = t.SkipEnd
	next.sender = q.sender
	next.nextNumber = t.NextNumber
	if q.page == t.OldPage {
		next.page = t.NewPage
	}
	return next
}

func (l *Ledger) absorbItems(q *queue, from *Ledger, source *queue, m Mapping) {
	for old := range source.all {
		if !m.Has(old.Contact) || q.keepsUnanswered() && q.taken[old.Key] != nil {
			continue
		}
		it := *old
		it.order += q.arrived
		it.Number, _ = m.Number(old.Number)
		row, exists := m.Row(old.Row)
		it.Row = row
		if !exists {
			it.Row = noRow
		} else if from.contactDeleted(&old.Transition) { // its number and the deletion's become one if both have expired
			it.Number = min(it.Number, l.firstNumber(row)-1)
		}
		q.add(&it)
	}
	q.arrived += source.arrived
	for word, numbers := range source.early {
		for ; numbers != 0; numbers &= numbers - 1 {
			if number, kept := m.Number(word*64 + uint64(bits.TrailingZeros64(numbers))); kept {
				q.isNew(number, true)
			}
		}
	}
}

// absorbHistory adds what a queue has sent and held back.
func (q *queue) absorbHistory(source *queue, m Mapping) {
	q.mails.absorb(&source.mails, m)
	q.finished.absorb(source.finished, m)
	for _, h := range source.recentHeld {
		if m.Has(h.Contact) {
			q.recentHeld = append(q.recentHeld, h)
		}
	}
	slices.SortStableFunc(q.recentHeld, func(a, b Held) int { return cmp.Compare(a.Since, b.Since) })
	q.recentHeld = q.recentHeld[max(0, len(q.recentHeld)-maxRecentHeld):]
	if !m.TakesCounts() {
		return
	}
	q.rate = append(q.rate, source.rate...)
	slices.SortStableFunc(q.rate, func(a, b Bucket) int { return cmp.Compare(a.Last, b.Last) })
	q.fired += source.fired
	q.sent += source.sent
	q.erased += source.erased
	for reason, n := range source.held {
		q.held[reason] += n
	}
}

func (m *mails) absorb(source *mails, mapping Mapping) {
	m.retention = max(m.retention, source.retention)
	m.newest = max(m.newest, source.newest)
	m.byRow.absorb(source.byRow, mapping)
}

func (t *rowTable) absorb(source rowTable, mapping Mapping) {
	for old, values := range source.rows {
		if row, exists := mapping.Row(old); exists {
			t.set(row, values, 0)
		}
	}
}

package guard

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Shard is what a ledger asks of its shard while it applies a command.
type Shard interface {
	// Row returns that of a contact who exists.
	Row(id string) (row uint32, ok bool)
	// Zone returns the zone that a contact's attribute names as find reads it, or else that of the base. The row may be none.
	Zone(row uint32, attribute string, find func(string) *calendar.Zone) *calendar.Zone
	// Unsettled says that the feed may be wrong about a contact, because its transitions are not being recorded for now.
	Unsettled(row uint32, segment schema.SegmentID) bool
	// NextNumber returns the number of the next transition in the feed.
	NextNumber() uint64
}

// Ledger is what the guards of all triggers keep in one shard. The zero value is empty. One goroutine changes it; any may read it.
type Ledger struct {
	mu       sync.Mutex
	queues   map[uint64]*queue // by the trigger's id
	channels map[string]*mails
	// deleted has the feed's next number at the last deletion in a row. Transitions before it are of a contact who is gone.
	deleted rowTable
}

// change is a ledger while it applies one command.
type change struct {
	*Ledger
	shard Shard
	now   int64
}

// Apply applies a command at its stamp. At an error that wraps command.ErrVersion the group must stop.
func (l *Ledger) Apply(cmd []byte, now int64, shard Shard) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := change{l, shard, now}
	d := section.NewDecoder(cmd)
	var do func()
	switch kind := d.Byte(); kind {
	case kindStep:
		s, err := decodeStep(d)
		if err != nil {
			return err
		}
		do = func() { c.step(s) }
	case kindErase:
		hashes := decodeNumbers(d)
		do = func() { c.erase(hashes) }
	case kindDrop:
		triggers := decodeNumbers(d)
		do = func() { c.drop(triggers) }
	case kindRetire:
		id := decodeText(d)
		do = func() { c.retire(id) }
	case kindInherit:
		id := decodeText(d)
		past := decodePast(d)
		do = func() { c.inherit(id, past) }
	default:
		return fmt.Errorf("%w: command %d of the guards of triggers", command.ErrVersion, kind)
	}
	if err := d.End(); err != nil {
		return err
	}
	do()
	return nil
}

// Empty says that no command and no deletion would find anything to change.
func (l *Ledger) Empty() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.queues)+len(l.channels) == 0
}

// Triggers returns the ids of those that the ledger knows, in order.
func (l *Ledger) Triggers() []uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Sorted(maps.Keys(l.queues))
}

// HasIdleChannel says whether Drop would find a channel to forget.
func (l *Ledger) HasIdleChannel(now int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range l.channels {
		if m.idle(now) {
			return true
		}
	}
	return false
}

// Deleted forgets the mails of a contact who was just deleted: who gets the id or the row next is another person.
func (l *Ledger) Deleted(id string, row uint32, now int64, shard Shard) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change{l, shard, now}.end(id, row)
	for _, q := range l.queues {
		q.mails.byRow.set(row, nil, 0)
	}
	for _, m := range l.channels {
		m.byRow.set(row, nil, 0)
	}
}

// end makes all transitions of a contact so far those of one who is gone.
func (c change) end(id string, row uint32) {
	c.deleted.set(row, []uint64{c.shard.NextNumber()}, 0)
	for _, q := range c.queues {
		if it := q.latest[id]; it != nil && !it.taken() && q.needsContact(it) {
			c.holdBack(q, it, Deleted, 0)
		}
	}
}

// firstNumber returns the lowest number that a transition of a row's present contact can have.
func (l *Ledger) firstNumber(row uint32) uint64 {
	if page, from, to := l.deleted.span(row); from < to {
		return page[from] & valueMask
	}
	return 0
}

// gone says whether the contact of a transition was deleted since.
func (l *Ledger) gone(t *Transition) bool { return t.Row == noRow || t.Number < l.firstNumber(t.Row) }

// erase removes all that names some deleted contacts, given the feed.HashIDs of their ids.
func (c change) erase(idHashes []uint64) {
	hashes := make(map[uint64]bool, len(idHashes))
	for _, hash := range idHashes {
		hashes[hash] = true
	}
	erased := func(id string) bool { return hashes[feed.HashID([]byte(id))] }
	for _, q := range c.queues {
		var found []*item
		for it := range q.all {
			if erased(it.Contact) && c.gone(&it.Transition) {
				found = append(found, it)
			}
		}
		for _, it := range found {
			if !it.parked { // the catalog counts those
				q.erased++
			}
			c.giveUp(q, it)
		}
		q.lately = slices.DeleteFunc(q.lately, func(h Held) bool { return erased(h.Contact) })
	}
}

// drop forgets triggers, and the channels whose mails no longer count.
func (c change) drop(triggers []uint64) {
	for _, id := range triggers {
		delete(c.queues, id)
	}
	maps.DeleteFunc(c.channels, func(_ string, m *mails) bool { return m.idle(c.now) })
	if len(c.queues)+len(c.channels) == 0 {
		c.deleted = nil
	}
}

// channel returns the mails of a channel, which it begins if need be.
func (l *Ledger) channel(name string) *mails {
	if l.channels[name] == nil {
		if l.channels == nil {
			l.channels = map[string]*mails{}
		}
		l.channels[name] = &mails{}
	}
	return l.channels[name]
}

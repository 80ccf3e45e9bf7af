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

// Shard is what a ledger reads of its shard while it applies a command.
type Shard interface {
	// Row returns the row of a contact, and false if the contact does not exist.
	Row(id string) (row uint32, ok bool)
	// Zone returns the time zone in a contact's attribute, as find parses it, or else the base's. The row need not exist.
	Zone(row uint32, attribute string, find func(string) *calendar.Zone) *calendar.Zone
	// Number returns the whole part of the number in a contact's attribute, and false if it has none. The row need not exist.
	Number(row uint32, attribute string) (int64, bool)
	// Failure returns why a named value cannot be computed for a contact. It is nil for an attribute, and for no name.
	Failure(row uint32, attribute string) error
	// RestoredBy returns an instant that is not before the shard's last restore, or 0 if there was none.
	RestoredBy() int64
	// Unsettled says that the feed may be out of date for a contact, because an open operation is holding its transitions back.
	Unsettled(row uint32, segment schema.SegmentID) bool
	// Withholds says that a contact has a transition which is not in the feed yet.
	Withholds(row uint32, segment schema.SegmentID) bool
	// NextNumber returns the number that the next transition in the feed will get.
	NextNumber() uint64
	// Record stores a mail as an event, before the command ends. It does nothing unless the contact still has the mail's row.
	Record(Mail)
	// EventTimes appends the times of a row's events of a type from an instant on, with those that Record has been given.
	// It leaves out those that do not count towards the cap of the owner (guardrules.CountsTowards).
	EventTimes(dst []int64, row uint32, event, owner string, from int64) []int64
	eventShard
}

// Ledger is the state of the guards of all triggers in one shard. The zero value is empty. One goroutine changes it; any may read it.
type Ledger struct {
	mu       sync.Mutex
	queues   map[uint64]*queue // by the trigger's id
	channels map[string]*mails // by name; triggers that name the same channel count their mails together
	// deleted has, for each row whose contact was deleted, the feed's next number at the last such deletion. Transitions of the row
	// with lower numbers belong to the deleted contact, not to whoever has the row now. retiredMark may follow the number.
	deleted rowTable
	claims  claimSets
}

// applier is a locked ledger together with the context of the command that is being applied.
type applier struct {
	*Ledger
	shard Shard
	now   int64 // the command's stamp, ms
}

// Apply applies a command at its stamp. At an error that wraps command.ErrVersion the group must stop.
func (l *Ledger) Apply(cmd []byte, now int64, shard Shard) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := applier{l, shard, now}
	d := section.NewDecoder(cmd)
	// The command is decoded to its end before anything changes, so that a damaged one leaves the ledger as it was.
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
	case kindInheritEvents:
		id := decodeText(d)
		trigger := d.Uint()
		events := decodeList(d, func() Transition { return decodeTransition(d) })
		do = func() { c.inheritEvents(id, trigger, events) }
	case kindInheritTransition:
		id := decodeText(d)
		trigger := d.Uint()
		t := decodeTransition(d)
		target := TargetState{Holds: d.Bool(), HasUnread: d.Bool()}
		do = func() { c.inheritTransition(id, trigger, t, target) }
	case kindFinish:
		id := decodeText(d)
		trigger := d.Uint()
		do = func() { c.finish(id, trigger) }
	case kindLeave:
		departure := decodeDeparture(d)
		do = func() { c.leave(departure) }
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
	return len(l.queues)+len(l.channels)+len(l.claims) == 0
}

// Rename gives the rules of all triggers today's names of attributes and event types.
func (l *Ledger) Rename(attribute, event func(string) string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range l.queues {
		q.Rules = *q.Rules.Renamed(attribute, event)
	}
}

// Triggers returns the ids of the triggers and the sets of claims that have state in the ledger, ascending.
func (l *Ledger) Triggers() []uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append(slices.Sorted(maps.Keys(l.queues)), slices.Sorted(maps.Keys(l.claims))...)
}

// HasIdleChannel says whether all mails of some channel have expired, so that the command [Drop] would remove it.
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

// Deleted forgets the mails of a contact who was just deleted. Whoever gets the id or the row next is another person.
func (l *Ledger) Deleted(id string, row uint32, now int64, shard Shard) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range l.queues {
		q.disownAttempts(row)
	}
	c := applier{l, shard, now}
	c.discardInherited(id, row)
	c.deleted.set(row, []uint64{c.shard.NextNumber()}, 0)
	c.endItems(id)
	for _, q := range l.queues {
		q.mails.byRow.set(row, nil, 0)
		q.finished.set(row, nil, 0)
	}
	for _, m := range l.channels {
		m.byRow.set(row, nil, 0)
	}
}

// endItems holds back what waits for a contact who was just deleted or retired, unless a merge may take it along.
func (c applier) endItems(id string) {
	// A taken item may be in a request right now. It is held back when it is next examined, after its outcome is known.
	for _, q := range c.queues {
		if it := q.latest[id]; it != nil && !it.taken() && q.needsContact(it) && !c.awaitsMerge(q, it) {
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

// contactDeleted says whether the contact of a transition was deleted after it.
func (l *Ledger) contactDeleted(t *Transition) bool {
	return t.Row == noRow || t.Number < l.firstNumber(t.Row)
}

// erase removes every item and history entry that has the id of some deleted contacts, given the feed.HashIDs of those ids.
func (c applier) erase(idHashes []uint64) {
	hashes := make(map[uint64]bool, len(idHashes))
	for _, hash := range idHashes {
		hashes[hash] = true
	}
	erased := func(id string) bool { return hashes[feed.HashID([]byte(id))] }
	for _, q := range c.queues {
		// Collect first: discarding reorders the heap that q.all walks. The items of a new contact with the same id stay.
		var found []*item
		for it := range q.all {
			if erased(it.Contact) && c.contactDeleted(&it.Transition) {
				found = append(found, it)
			}
		}
		for _, it := range found {
			// The catalog counts the parked transitions that it erases.
			if it.parked {
				c.leaveToCatalog(q, it)
				continue
			}
			q.erased++
			c.discard(q, it)
		}
		q.recentHeld = slices.DeleteFunc(q.recentHeld, func(h Held) bool { return erased(h.Contact) })
	}
}

// drop forgets some triggers, and the channels whose mails have all expired.
func (c applier) drop(triggers []uint64) {
	for _, id := range triggers {
		if q := c.queues[id]; q != nil {
			c.leaveAttempts(q)
		}
		delete(c.queues, id)
		delete(c.claims, id)
	}
	maps.DeleteFunc(c.channels, func(_ string, m *mails) bool { return m.idle(c.now) })
	if len(c.queues)+len(c.channels) == 0 {
		c.deleted = nil
	}
}

// channel returns the mails of a channel, and creates the channel if it is new.
func (l *Ledger) channel(name string) *mails {
	if l.channels[name] == nil {
		if l.channels == nil {
			l.channels = map[string]*mails{}
		}
		l.channels[name] = &mails{}
	}
	return l.channels[name]
}

package replica

import (
	"encoding/binary"
	"fmt"
	"io"
	"sync"

	"github.com/musterdb/muster/cluster/replica/command"
)

// dedupeWindow is how many sequences below the highest one are remembered
// singly; everything below counts as seen.
const dedupeWindow = 64

// producer is what a group remembers of one session.
type producer struct {
	id      command.ProducerID
	epoch   uint32
	highest uint64
	seen    uint64 // bit i: sequence highest−i took effect
	stamp   int64  // of the last command that named it

	share *share
	links [2]struct{ newer, older *producer } // in order of last use: see inTable
}

// A producer is in two orders of use. That of the table finds those that are too old, and that of its share those that are too many.
const (
	inTable = iota
	inShare
)

// useOrder is producers in the order of their last use.
type useOrder struct {
	newest, oldest *producer
	link           int // inTable or inShare
}

// shareID names producers that may push each other out. The zero value is for all that have no owner or no purpose.
type shareID struct {
	owner   uint32
	purpose command.Purpose
}

// share is the producers of one shareID. It has at least one.
type share struct {
	useOrder
	id    shareID
	count int
}

// verdict says what to do with a command of a producer.
type verdict uint8

const (
	fresh verdict = iota
	duplicate
	fenced
)

// producerTable makes commands of producers take effect once. It changes only
// through the log, so every replica holds the same one. Sessions go by age
// (stamps are monotone, so the order of last use is the order of age) and, when
// their share has too many, least recently used first.
type producerTable struct {
	mu     sync.Mutex // lets others read while an entry is applied, which may take long
	byID   map[command.ProducerID]*producer
	all    useOrder
	shares map[shareID]*share
	max    int   // of each share
	ttl    int64 // ms
}

func newProducerTable(limit int, ttl int64) *producerTable {
	return &producerTable{byID: map[command.ProducerID]*producer{}, shares: map[shareID]*share{}, max: limit, ttl: ttl}
}

func (t *producerTable) limit(maxProducers int, ttl int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.max = maxProducers
	t.ttl = ttl
}

// replace takes over the producers of another table, which must not be used then.
func (t *producerTable) replace(by *producerTable) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.byID = by.byID
	t.all = by.all
	t.shares = by.shares
}

// classify decides on a command without recording it. now is the group's steady clock.
func (t *producerTable) classify(p command.Producer, now int64) verdict {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expire(now)
	e := t.byID[p.ID]
	switch {
	case e == nil || p.Epoch > e.epoch:
		return fresh
	case p.Epoch < e.epoch:
		return fenced
	}
	t.touch(e, now)
	if p.Seq > e.highest {
		return fresh
	}
	// The sequence is not the highest. It is fresh only if it lies in the window and its bit is clear.
	back := e.highest - p.Seq
	if back >= dedupeWindow || e.seen>>back&1 == 1 {
		return duplicate
	}
	return fresh
}

// HighestSeq returns the highest sequence number of a producer that took effect, if this replica remembers the producer.
func (g *Group) HighestSeq(id command.ProducerID) (seq uint64, ok bool) {
	m := g.fsm
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.producers.byID[id]
	if e == nil || m.steady-e.stamp > m.producers.ttl {
		return 0, false
	}
	return e.highest, true
}

// OldestKey returns when the oldest key that this replica remembers of an owner was last used, in ms since 1970, and how full the
// owner's share is: at 1 each new key pushes out the oldest. Both are 0 without keys.
func (g *Group) OldestKey(owner uint32) (stamp int64, fill float64) {
	t := g.fsm.producers
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.shares[shareID{owner, command.ForKey}]
	if s == nil {
		return 0, 0
	}
	return s.oldest.stamp + g.fsm.leaps.Load(), float64(s.count) / float64(t.max)
}

// record notes that a fresh command took effect. A producer that is known stays in its share.
func (t *producerTable) record(p command.Producer, in shareID, now int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.byID[p.ID]
	if e == nil {
		e = &producer{id: p.ID, epoch: p.Epoch, highest: p.Seq, seen: 1, stamp: now}
		t.insert(e, in)
		for e.share.count > t.max {
			t.remove(e.share.oldest)
		}
		return
	}
	t.touch(e, now)
	// A new epoch begins its sequence numbers anew.
	if p.Epoch > e.epoch {
		e.epoch = p.Epoch
		e.highest = p.Seq
		e.seen = 1
		return
	}
	e.markSeen(p.Seq)
}

// markSeen adds a sequence number to the window, which slides up to a new highest one.
func (e *producer) markSeen(seq uint64) {
	if seq <= e.highest {
		e.seen |= 1 << (e.highest - seq)
		return
	}
	e.seen = e.seen<<(seq-e.highest) | 1 // a shift by 64 or more leaves 0
	e.highest = seq
}

func (t *producerTable) touch(e *producer, now int64) {
	e.stamp = now
	t.all.unlink(e)
	t.all.pushNewest(e)
	e.share.unlink(e)
	e.share.pushNewest(e)
}

func (t *producerTable) expire(now int64) {
	for t.all.oldest != nil && now-t.all.oldest.stamp > t.ttl {
		t.remove(t.all.oldest)
	}
}

// forget removes the producers of an owner.
func (t *producerTable) forget(owner uint32) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for purpose := command.ForKey; purpose <= command.ForMerge; purpose++ {
		for s := t.shares[shareID{owner, purpose}]; s != nil && s.count > 0; {
			t.remove(s.oldest)
		}
	}
}

func (t *producerTable) insert(e *producer, in shareID) {
	e.share = t.shares[in]
	if e.share == nil {
		e.share = &share{useOrder: useOrder{link: inShare}, id: in}
		t.shares[in] = e.share
	}
	t.byID[e.id] = e
	t.all.pushNewest(e)
	e.share.pushNewest(e)
	e.share.count++
}

func (t *producerTable) remove(e *producer) {
	delete(t.byID, e.id)
	t.all.unlink(e)
	e.share.unlink(e)
	e.share.count--
	if e.share.count == 0 {
		delete(t.shares, e.share.id)
	}
}

func (o *useOrder) pushNewest(e *producer) {
	at := &e.links[o.link]
	at.older = o.newest
	at.newer = nil
	if o.newest != nil {
		o.newest.links[o.link].newer = e
	} else {
		o.oldest = e
	}
	o.newest = e
}

func (o *useOrder) unlink(e *producer) {
	at := e.links[o.link]
	if at.newer != nil {
		at.newer.links[o.link].older = at.older
	} else {
		o.newest = at.older
	}
	if at.older != nil {
		at.older.links[o.link].newer = at.newer
	} else {
		o.oldest = at.newer
	}
}

// The bytes of a producer in an image, and those of its share after them.
const (
	producerRecord = 16 + 4 + 8 + 8 + 8
	shareRecord    = 4 + 1
)

// recordSize returns the bytes of one producer in an image.
func recordSize(shares bool) int {
	if shares {
		return producerRecord + shareRecord
	}
	return producerRecord
}

// appendTo writes the table, least recently used first, so that reading it
// back restores the orders too.
func (t *producerTable) appendTo(b []byte) []byte {
	le := binary.LittleEndian
	b = le.AppendUint32(b, uint32(len(t.byID)))
	for e := t.all.oldest; e != nil; e = e.links[inTable].newer {
		b = append(b, e.id[:]...)
		b = le.AppendUint32(b, e.epoch)
		b = le.AppendUint64(b, e.highest)
		b = le.AppendUint64(b, e.seen)
		b = le.AppendUint64(b, uint64(e.stamp))
		b = append(le.AppendUint32(b, e.share.id.owner), byte(e.share.id.purpose))
	}
	return b
}

// readFrom fills an empty table with n records of r.
func (t *producerTable) readFrom(r io.Reader, n uint32, shares bool) error {
	le := binary.LittleEndian
	var b [producerRecord + shareRecord]byte
	size := recordSize(shares)
	for range n {
		if _, err := io.ReadFull(r, b[:size]); err != nil {
			return err
		}
		e := &producer{
			id: command.ProducerID(b[:16]), epoch: le.Uint32(b[16:]), highest: le.Uint64(b[20:]),
			seen: le.Uint64(b[28:]), stamp: int64(le.Uint64(b[36:])),
		}
		if t.byID[e.id] != nil {
			return fmt.Errorf("producer %x twice", e.id)
		}
		t.insert(e, shareID{le.Uint32(b[44:]), command.Purpose(b[48])})
	}
	return nil
}

package guard

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/storage/section"
)

// Image is a snapshot of a ledger. It can be encoded while the ledger goes on changing.
type Image struct {
	queues   []queueImage // by the trigger's id
	channels map[string]mails
	deleted  rowTable
	claims   claimSets
}

type queueImage struct {
	trigger uint64
	state   queue // without its items
	items   []item
}

// Image returns the state between two commands, nil if the ledger is empty. It copies what waits, and shares the mails.
func (l *Ledger) Image() *Image {
	if l.Empty() {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	img := &Image{channels: map[string]mails{}, deleted: slices.Clone(l.deleted)}
	img.claims.absorb(l.claims)
	for name, m := range l.channels {
		img.channels[name] = m.clone()
	}
	for _, id := range slices.Sorted(maps.Keys(l.queues)) {
		q := l.queues[id]
		state := *q
		items := make([]item, 0, len(q.waiting)+len(q.taken))
		state.waiting = nil
		state.taken = nil
		state.latest = nil
		state.attempted = nil
		state.early = maps.Clone(q.early)
		state.mails = q.mails.clone()
		state.finished = slices.Clone(q.finished)
		state.rate = slices.Clone(q.rate)
		state.recentHeld = slices.Clone(q.recentHeld)
		for it := range q.all {
			items = append(items, *it)
		}
		img.queues = append(img.queues, queueImage{id, state, items})
	}
	return img
}

// Encode appends the bytes that Ledger.Read takes. Equal ledgers have equal bytes.
func (img *Image) Encode(e *section.Encoder) {
	encodeTable(e, img.deleted)
	encodeList(e, slices.Sorted(maps.Keys(img.channels)), func(name string) {
		e.Bytes([]byte(name))
		encodeMails(e, img.channels[name])
	})
	encodeList(e, img.queues, func(q queueImage) {
		e.Uint(q.trigger)
		encodeQueue(e, &q.state)
		items := make([]*item, len(q.items))
		for i := range items {
			items[i] = &q.items[i]
		}
		// The order of the heap and of the map may differ between replicas; that of arrival does not.
		slices.SortFunc(items, byArrival)
		encodeList(e, items, func(it *item) { encodeItem(e, it, &q.state.Settings) })
	})
	img.claims.encode(e)
}

// Read fills an empty ledger from an image, which nothing may follow.
func (l *Ledger) Read(d *section.Decoder) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.deleted = decodeTable(d)
	l.queues = map[uint64]*queue{}
	for n := d.Count(d.Left()); n > 0 && d.Err() == nil; n-- {
		name := decodeText(d)
		*l.channel(name) = decodeMails(d)
	}
	for n := d.Count(d.Left()); n > 0 && d.Err() == nil; n-- {
		q := newQueue()
		l.queues[d.Uint()] = q
		if err := decodeQueue(d, q); err != nil {
			return err
		}
		// The heap and the indexes are not stored. They follow from the items.
		for _, it := range decodeList(d, func() *item { return decodeItem(d, &q.Settings) }) {
			q.add(it)
		}
	}
	l.claims.decode(d)
	return d.Err()
}

// counters returns the numbers of a queue in the order in which they are stored.
func (q *queue) counters() []*uint64 {
	all := []*uint64{&q.sender, &q.step, &q.nextNumber, &q.page, &q.arrived, &q.sent, &q.erased}
	for reason := Cause; reason <= Resumed; reason++ {
		all = append(all, &q.held[reason])
	}
	if q.Identity {
		all = append(all, &q.held[Failed], &q.held[Dropped], &q.fired)
		for reason := NoAddress; reason <= lastReason; reason++ {
			all = append(all, &q.held[reason])
		}
	}
	return all
}

func encodeQueue(e *section.Encoder, q *queue) {
	encodeJSON(e, &q.Settings)
	for _, n := range q.counters() {
		e.Uint(*n)
	}
	if q.Identity {
		e.Int(q.restoredAt)
	}
	if q.FollowsMerges {
		encodeTable(e, q.finished)
	}
	encodeMails(e, q.mails)
	encodeList(e, q.rate, func(b Bucket) {
		e.Int(b.First)
		e.Int(b.Last)
		e.Int(int64(b.Count))
	})
	encodeList(e, q.recentHeld, func(h Held) {
		encodeTransition(e, &h.Transition)
		e.Byte(byte(h.Reason))
		e.Int(h.Since)
		e.Int(h.Until)
	})
	if q.Rules.OnEvent {
		e.Uint(q.held[Condition])
		encodeList(e, slices.Sorted(maps.Keys(q.early)), func(word uint64) {
			e.Uint(word)
			e.Fixed64(q.early[word])
		})
	}
}

func decodeQueue(d *section.Decoder, q *queue) error {
	if err := decodeJSON(d, &q.Settings); err != nil {
		return err
	}
	for _, n := range q.counters() {
		*n = d.Uint()
	}
	if q.Identity {
		q.restoredAt = d.Int()
	}
	if q.FollowsMerges {
		q.finished = decodeTable(d)
	}
	q.mails = decodeMails(d)
	q.rate = decodeList(d, func() Bucket { return Bucket{First: d.Int(), Last: d.Int(), Count: int(d.Int())} })
	q.recentHeld = decodeList(d, func() Held { return Held{decodeTransition(d), decodeReason(d), d.Int(), d.Int()} })
	if q.Rules.OnEvent {
		q.held[Condition] = d.Uint()
		q.early = numberSet{}
		for n := d.Count(d.Left()); n > 0 && d.Err() == nil; n-- {
			word := d.Uint()
			q.early[word] = d.Fixed64()
		}
	}
	return d.Err()
}

func decodeReason(d *section.Decoder) Reason { return Reason(d.Count(int(lastReason))) }

func encodeItem(e *section.Encoder, it *item, s *Settings) {
	encodeTransition(e, &it.Transition)
	e.Uint(it.order)
	e.Int(it.ready - it.At)
	e.Byte(byte(it.waitsFor))
	e.Bool(it.overtaken)
	e.Bool(it.parked)
	e.Bool(it.taken())
	e.Bool(it.attempt != nil)
	if it.attempt != nil {
		e.Uint(it.attempt.step)
		e.Bool(it.attempt.uncertain)
		e.Int(it.attempt.at)
		e.Bytes([]byte(it.attempt.channel))
	}
	if it.Event == "" && s.FollowsMerges {
		e.Bool(it.leaving)
		e.Bool(it.inherited)
	}
	if it.Event != "" {
		e.Bool(it.early)
	}
	if it.Event != "" && s.Identity {
		e.Bool(it.leaving)
		if it.attempt != nil {
			e.Bytes([]byte(it.attempt.values))
		}
	}
}

func decodeItem(d *section.Decoder, s *Settings) *item {
	it := &item{Transition: decodeTransition(d), order: d.Uint(), ready: d.Int(), waitsFor: decodeReason(d), overtaken: d.Bool(), parked: d.Bool()}
	it.ready += it.At
	if d.Bool() {
		it.heapIndex = notWaiting
	}
	if d.Bool() {
		it.attempt = &attempt{step: d.Uint(), uncertain: d.Bool(), at: d.Int(), channel: decodeText(d)}
	}
	if it.Event == "" && s.FollowsMerges {
		it.leaving = d.Bool()
		it.inherited = d.Bool()
	}
	if it.Event != "" {
		it.early = d.Bool()
	}
	if it.Event != "" && s.Identity {
		it.leaving = d.Bool()
		if it.attempt != nil {
			it.attempt.values = decodeText(d)
		}
	}
	return it
}

func encodeMails(e *section.Encoder, m mails) {
	encodeTable(e, m.byRow)
	e.Int(m.retention)
	e.Int(m.newest)
}

func decodeMails(d *section.Decoder) mails { return mails{decodeTable(d), d.Int(), d.Int()} }

func encodeTable(e *section.Encoder, t rowTable) {
	encodeList(e, t, func(page []uint64) { encodeList(e, page, e.Fixed64) })
}

func decodeTable(d *section.Decoder) rowTable {
	return decodeList(d, func() []uint64 {
		page := make([]uint64, d.Count(d.Left()/8))
		for i := range page {
			page[i] = d.Fixed64()
		}
		return page
	})
}

package guard

// itemBytes is about what a pending transition takes beside its contact's id: the item, its place in the heap, and its entry in
// queue.latest.
const itemBytes = 200

// waitingBytes estimates the memory of a trigger's pending transitions.
func (q *queue) waitingBytes() int64 {
	return itemBytes*int64(len(q.waiting)+len(q.taken)) + q.idBytes
}

func (t rowTable) bytes() int64 {
	const sliceBytes, entryBytes = 24, 8
	total := sliceBytes * int64(len(t))
	for _, page := range t {
		total += entryBytes * int64(len(page))
	}
	return total
}

// Usage is the memory of ledgers in bytes. It travels between nodes.
type Usage struct {
	Waiting  map[uint64]int64 // the pending transitions, by the trigger's id
	Mails    map[uint64]int64 // the mails that once and every count, and who is finished, by the trigger's id
	Channels map[string]int64 // the mails that caps count, by the channel's name
}

// Add adds the usage of other ledgers.
func (u *Usage) Add(other Usage) {
	u.Waiting = addAll(u.Waiting, other.Waiting)
	u.Mails = addAll(u.Mails, other.Mails)
	u.Channels = addAll(u.Channels, other.Channels)
}

func addAll[K comparable](sums, more map[K]int64) map[K]int64 {
	if sums == nil && len(more) > 0 {
		sums = make(map[K]int64, len(more))
	}
	for key, bytes := range more {
		sums[key] += bytes
	}
	return sums
}

// Usage returns the ledger's memory.
func (l *Ledger) Usage() Usage {
	l.mu.Lock()
	defer l.mu.Unlock()
	u := Usage{Waiting: map[uint64]int64{}, Mails: map[uint64]int64{}, Channels: map[string]int64{}}
	for id, q := range l.queues {
		u.Waiting[id] = q.waitingBytes()
		u.Mails[id] = q.mails.byRow.bytes() + q.finished.bytes()
	}
	for name, m := range l.channels {
		u.Channels[name] = m.byRow.bytes()
	}
	return u
}

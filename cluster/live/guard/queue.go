package guard

import (
	"cmp"
	"container/heap"
	"slices"
)

// queue is the state of one trigger in one ledger. Each item is either in waiting or in taken.
type queue struct {
	Settings
	sender     uint64 // the only one whose steps count
	step       uint64 // the number of its last step
	nextNumber uint64 // all transitions with lower numbers in the feed have arrived
	page       uint64 // identifies the last page of listed members that has arrived
	arrived    uint64 // how many items there have been; it gives each its order

	waiting readyHeap
	taken   map[Key]*item    // offered at least once, and since then neither accepted nor deferred; parked items are among them
	latest  map[string]*item // by contact id: the item that is not overtaken, if there is one
	idBytes int64            // the length of the contact ids and event references of all items

	attempted  map[uint32][]*item // by row: the items that have an attempt
	early      numberSet          // of the events from nextNumber on that have arrived ahead of their turn
	earlyItems int                // how many of those are pending

	mails      mails                  // for once and every
	finished   rowTable               // see finished.go
	rate       Window                 // for rate
	fired      uint64                 // transitions that have arrived for the trigger, but for those whose end the catalog counts
	sent       uint64                 // transitions that the receiver has accepted
	erased     uint64                 // transitions that were erased while they were pending
	held       [lastReason + 1]uint64 // transitions that were held back, by reason
	recentHeld []Held                 // the last of those, the oldest first

	restoredAt int64  // when the shard was last restored from a backup, ms; 0 if it never was
	failure    string // see Report.Failure. It is no part of the state
}

func newQueue() *queue {
	return &queue{taken: map[Key]*item{}, latest: map[string]*item{}, attempted: map[uint32][]*item{}}
}

// item is a pending transition: one that may yet be sent.
type item struct {
	Transition
	order     uint64   // of arrival; it breaks ties, so that all replicas offer in the same order
	ready     int64    // when it is examined next, ms
	heapIndex int32    // in queue.waiting, or notWaiting
	waitsFor  Reason   // why it is not examined before ready
	overtaken bool     // its contact has had another transition since
	parked    bool     // its delivery has failed, and the catalog lists it for a later retry
	early     bool     // it has arrived ahead of its turn
	leaving   bool     // another contact is taking it over
	inherited bool     // it is a transition of a segment that a merge has brought, or a later step of one
	attempt   *attempt // set while it counts as a mail. It is replaced, never changed, since images share it
}

const notWaiting = -1

func (it *item) taken() bool { return it.heapIndex == notWaiting }

// attempt is the latest attempt to post an item.
type attempt struct {
	step      uint64 // the step that offered it; 0 once it is settled
	uncertain bool   // the receiver may have accepted this attempt or an earlier one
	at        int64  // the time of its mail, ms
	channel   string // on which its mail is counted
	values    string // see Step.Values
}

// unanswered returns the attempt as one that is settled at an instant, and may have arrived.
func (a *attempt) unanswered(at int64) attempt {
	return attempt{uncertain: true, at: at, channel: a.channel, values: a.values}
}

// all yields the items in no order.
func (q *queue) all(yield func(*item) bool) {
	for _, it := range q.waiting {
		if !yield(it) {
			return
		}
	}
	for _, it := range q.taken {
		if !yield(it) {
			return
		}
	}
}

// takenWhere returns the taken items that pass a test. They are sorted by arrival, since the map's order differs between replicas.
func (q *queue) takenWhere(test func(*item) bool) (found []*item) {
	for _, it := range q.taken {
		if test(it) {
			found = append(found, it)
		}
	}
	slices.SortFunc(found, byArrival)
	return found
}

func byArrival(a, b *item) int { return cmp.Compare(a.order, b.order) }

// detach takes an item out of waiting or taken.
func (q *queue) detach(it *item) {
	if it.taken() {
		delete(q.taken, it.Key)
	} else {
		heap.Remove(&q.waiting, int(it.heapIndex))
	}
}

// requeue has a taken item wait for its turn again.
func (q *queue) requeue(it *item) {
	q.detach(it)
	it.parked = false
	heap.Push(&q.waiting, it)
}

// add takes in a new item, or one of an image.
func (q *queue) add(it *item) {
	q.idBytes += int64(len(it.Contact) + len(it.Event))
	if it.taken() {
		q.taken[it.Key] = it
	} else {
		heap.Push(&q.waiting, it)
	}
	if !it.overtaken && !q.Rules.OnEvent {
		q.latest[it.Contact] = it
	}
	if it.attempt != nil {
		q.attempted[it.Row] = append(q.attempted[it.Row], it)
	}
	if it.early {
		q.earlyItems++
	}
}

// remove forgets an item.
func (q *queue) remove(it *item) {
	q.detach(it)
	q.setAttempt(it, nil)
	q.idBytes -= int64(len(it.Contact) + len(it.Event))
	if it.early {
		q.earlyItems--
	}
	if q.latest[it.Contact] == it {
		delete(q.latest, it.Contact)
	}
	// A slice and a map keep the memory of their largest size, so they are replaced once a burst has drained.
	if len(q.waiting)+len(q.taken)+len(q.latest) == 0 && cap(q.waiting) > maxExamined {
		q.waiting = nil
		q.latest = map[string]*item{}
	}
}

// omits says that the trigger no longer sends the direction or the step of an item.
func (q *queue) omits(it *item) bool {
	return it.Entered && q.OmitsEntered || !it.Entered && q.OmitsLeft || int(it.Step) > len(q.Rules.Steps)
}

// channelOf returns the channel on which the mail of an item counts, or "".
func (q *queue) channelOf(it *item) string { return q.Rules.AtStep(it.Step).Channel }

// omitsCause says that the option causes excludes an item. Listed members have no cause, and always pass.
func (q *queue) omitsCause(it *item) bool { return !it.Initial && !q.Rules.Chooses(it.Cause) }

// needsContact says whether an item is held back if its contact is deleted. A receiver of both directions keeps a list of the
// members, and must hear that the contact has left.
func (q *queue) needsContact(it *item) bool {
	return (q.Rules.Checks() || q.Rules.Counts() || q.Rules.OnEvent) && (it.Entered || q.OmitsEntered)
}

// readyHeap is a min-heap of items by their ready time, for container/heap.
type readyHeap []*item

func byReadiness(a, b *item) int { return cmp.Or(cmp.Compare(a.ready, b.ready), byArrival(a, b)) }

func (t readyHeap) Len() int           { return len(t) }
func (t readyHeap) Less(i, j int) bool { return byReadiness(t[i], t[j]) < 0 }

func (t readyHeap) Swap(i, j int) {
	t[i], t[j] = t[j], t[i]
	t[i].heapIndex = int32(i)
	t[j].heapIndex = int32(j)
}

func (t *readyHeap) Push(x any) {
	it := x.(*item)
	it.heapIndex = int32(len(*t))
	*t = append(*t, it)
}

func (t *readyHeap) Pop() any {
	last := len(*t) - 1
	it := (*t)[last]
	(*t)[last] = nil
	it.heapIndex = notWaiting
	*t = (*t)[:last]
	return it
}

// countReady counts the items in the subtree at an index that are ready by an instant. It stops at limit.
func (t readyHeap) countReady(index int, by int64, limit int) int {
	if limit == 0 || index >= len(t) || t[index].ready > by {
		return 0
	}
	n := 1 + t.countReady(2*index+1, by, limit-1)
	return n + t.countReady(2*index+2, by, limit-n)
}

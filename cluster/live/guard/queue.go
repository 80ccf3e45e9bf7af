package guard

import (
	"cmp"
	"container/heap"
	"slices"
)

// queue is what a ledger has of one trigger.
type queue struct {
	Settings
	sender, step uint64 // of the last step
	through      uint64 // the transitions before this number have arrived
	page         uint64 // the last of a listing
	arrived      uint64 // counts the items

	waiting timeline
	taken   map[Key]*item    // offered once, and since then neither accepted nor put off
	latest  map[string]*item // by contact: the one that is not overtaken

	mails  mails
	rate   Window
	sent   uint64
	erased uint64
	held   [Reasons]uint64
	lately []Held // the oldest first
}

func newQueue() *queue { return &queue{taken: map[Key]*item{}, latest: map[string]*item{}} }

// item is a transition that may yet be sent.
type item struct {
	Transition
	order     uint64 // of arrival
	ready     int64  // when it is looked at next
	place     int32  // in queue.waiting, or notWaiting
	waitsFor  Reason
	overtaken bool // its contact has had another transition since
	parked    bool
	attempt   *attempt // while it counts as a mail. It is replaced, never changed
}

const notWaiting = -1

func (it *item) taken() bool { return it.place == notWaiting }

// attempt is the last one to post an item.
type attempt struct {
	step      uint64 // that offered it; 0 once it is settled
	uncertain bool   // the receiver may have accepted this or an earlier one
	at        int64
	channel   string // on which it is counted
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

// takenWhere returns some of the taken items, in the order of their arrival.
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

// detach takes an item out of the waiting or the taken ones.
func (q *queue) detach(it *item) {
	if it.taken() {
		delete(q.taken, it.Key)
	} else {
		heap.Remove(&q.waiting, int(it.place))
	}
}

func (q *queue) remove(it *item) {
	q.detach(it)
	if q.latest[it.Contact] == it {
		delete(q.latest, it.Contact)
	}
	if len(q.waiting)+len(q.taken)+len(q.latest) == 0 && cap(q.waiting) > maxExamined { // a map keeps the memory of its largest size
		q.waiting = nil
		q.latest = map[string]*item{}
	}
}

// omits says that the trigger no longer sends the direction of an item.
func (q *queue) omits(it *item) bool {
	return it.Entered && q.OmitsEntered || !it.Entered && q.OmitsLeft
}

func (q *queue) omitsCause(it *item) bool { return !it.Initial && !q.Rules.Chooses(it.Cause) }

// needsContact says whether an item is held back if its contact is deleted. A receiver of both directions keeps a list of the
// members, and must hear that the contact has left.
func (q *queue) needsContact(it *item) bool {
	return (q.Rules.Checks() || q.Rules.Counts()) && (it.Entered || q.OmitsEntered)
}

// timeline is a heap of items, the one that is ready first on top.
type timeline []*item

func byReadiness(a, b *item) int { return cmp.Or(cmp.Compare(a.ready, b.ready), byArrival(a, b)) }

func (t timeline) Len() int           { return len(t) }
func (t timeline) Less(i, j int) bool { return byReadiness(t[i], t[j]) < 0 }

func (t timeline) Swap(i, j int) {
	t[i], t[j] = t[j], t[i]
	t[i].place = int32(i)
	t[j].place = int32(j)
}

func (t *timeline) Push(x any) {
	it := x.(*item)
	it.place = int32(len(*t))
	*t = append(*t, it)
}

func (t *timeline) Pop() any {
	last := len(*t) - 1
	it := (*t)[last]
	(*t)[last] = nil
	it.place = notWaiting
	*t = (*t)[:last]
	return it
}

// countReady returns how many items from a place down are ready by an instant, but no more than most.
func (t timeline) countReady(place int, by int64, most int) int {
	if most == 0 || place >= len(t) || t[place].ready > by {
		return 0
	}
	n := 1 + t.countReady(2*place+1, by, most-1)
	return n + t.countReady(2*place+2, by, most-n)
}

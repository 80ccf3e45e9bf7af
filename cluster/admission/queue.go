// Package admission keeps a node alive and useful when it is asked for more than it has: it sheds reads and writes that
// would wait too long, and guards the memory of the process. It knows callers only by their bases;
// their quotas are in cluster/auth.
package admission

import (
	"cmp"
	"container/list"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Requests share the workers evenly. So without a bound an overload makes all of them late, and none is answered before its client gives
// up. A Queue is that bound:
//
//  1. A request has a weight, and belongs to a lane of its base. It gets a place at once if the queue has room, or if its lane holds
//     less than is guaranteed to each.
//  2. Otherwise it waits, behind the earlier ones of its lane. Room that becomes free goes to the base that holds least, and there to
//     the lane that holds least.
//  3. It is refused when its own limit has passed, or sooner if its lane is flooded (lane.go).
//
// Invariants:
//
//   - The places weigh less than twice the capacity, plus one request.
//   - No lane waits that could have a place. So a request that finds room overtakes nobody of its lane.

// maxWait is how long a read waits for a place, and a write in a flood.
const maxWait = time.Second

// recheckEvery is how often a request that has waited for maxWait looks whether its lane has become flooded.
const recheckEvery = 250 * time.Millisecond

// Queue bounds the requests that run at once.
type Queue struct {
	capacity    int64 // weight
	guaranteed  int64 // the weight up to which a lane gets places beyond the capacity, so that long requests of others cannot keep it out
	maxBuffered int64 // bytes that waiting requests may hold
	refusals    refusalPacer

	mu       sync.Mutex
	held     int64 // weight
	byBase   map[schema.BaseID]int64
	lanes    map[laneKey]*lane  // those with a place or a waiting request
	waiting  map[*lane]struct{} // those with a waiting request
	buffered int64
	arrivals uint64
}

// Place is that of one request in a Queue.
type Place struct {
	queue    *Queue
	key      laneKey
	weight   int64
	buffered int64 // bytes that it holds while it waits
	resumes  bool  // it has begun, and goes before the requests of its lane that have not

	// Under queue.mu:
	lane         *lane         // nil unless it has its place or waits for it
	waiter       *list.Element // nil unless it waits
	since        time.Time     // when it began to wait, or got its place after a wait
	arrival      uint64        // its number among those that have waited
	granted      chan struct{} // nil if it did not have to wait
	servedBefore uint64        // lane.served when it began to wait
}

// NewQueue returns a queue for so many reads at once. A base that has no place need not wait for one.
func NewQueue(places int) *Queue { return newQueue(int64(places), 1, 0) }

func newQueue(capacity, guaranteed, maxBuffered int64) *Queue {
	return &Queue{
		capacity: capacity, guaranteed: guaranteed, maxBuffered: maxBuffered,
		refusals: refusalPacer{yielding: make(chan struct{}, refusalsPerRound)},
		byBase:   map[schema.BaseID]int64{}, lanes: map[laneKey]*lane{}, waiting: map[*lane]struct{}{},
	}
}

// errLate ends the wait of a request that is refused.
var errLate = errors.New("no place has become free in time")

// Enter takes a place for a read, which must be left.
func (q *Queue) Enter(ctx context.Context, base schema.BaseID) (*Place, error) {
	p := &Place{queue: q, key: laneKey{base: base}, weight: 1}
	switch err := p.take(ctx, maxWait); {
	case errors.Is(err, errLate):
		q.refusals.await(ctx)
		return nil, tryLater("the server is overloaded: it evaluates %d statements, and this one would not have its turn within %v", q.capacity, maxWait).
			WithHint("try again in a second; SHOW QUERIES lists what runs")
	case err != nil:
		return nil, err
	}
	return p, nil
}

// TryEnter takes a place for a read if one is free at once, and else returns nil.
func (q *Queue) TryEnter(base schema.BaseID) *Place {
	p := &Place{queue: q, key: laneKey{base: base}, weight: 1}
	q.mu.Lock()
	defer q.mu.Unlock()
	p.lane = q.laneOf(p.key)
	if !q.hasRoom(p.lane) {
		q.detach(p)
		return nil
	}
	q.hold(p, +1)
	return p
}

// neverRefused is the limit of a request that waits until its context ends.
const neverRefused time.Duration = 0

// take returns nil once p has its place. The errors are errLate and that of the context.
func (p *Place) take(ctx context.Context, limit time.Duration) error {
	q := p.queue
	granted, err := q.arrive(p, limit)
	if granted == nil {
		return err
	}
	var late <-chan time.Time
	if limit != neverRefused {
		late = time.After(maxWait)
	}
	for {
		select {
		case <-granted:
			return nil
		case <-ctx.Done():
			return q.giveUp(p, ctx.Err())
		case <-late:
			if q.isLate(p, limit) {
				return q.giveUp(p, errLate)
			}
			late = time.After(recheckEvery)
		}
	}
}

// arrive gives p its place, refuses it, or returns the channel that is closed when it gets its place.
func (q *Queue) arrive(p *Place, limit time.Duration) (granted <-chan struct{}, _ error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l := q.laneOf(p.key)
	p.lane = l
	p.granted = nil
	if q.hasRoom(l) {
		q.hold(p, +1)
		return nil, nil
	}
	p.since = time.Now()
	// The first of a lane may always wait, or one flood would have all other lanes refused.
	if limit != neverRefused && (l.refusesAtOnce(p.since, limit) || q.buffered+p.buffered > q.maxBuffered && l.waiting.Len() > 0) {
		l.noteArrival(p.since, true)
		q.detach(p)
		return nil, errLate
	}
	q.arrivals++
	p.arrival = q.arrivals
	p.servedBefore = l.served
	p.granted = make(chan struct{})
	p.waiter = l.lineOf(p).PushBack(p)
	q.buffered += p.buffered
	q.waiting[l] = struct{}{}
	if limit != neverRefused {
		l.noteArrival(p.since, false)
		l.judgeGrowth(p.since, limit)
	}
	return p.granted, nil
}

func (q *Queue) noteShed(base schema.BaseID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for l := range q.waiting {
		if l.key.base == base {
			l.noteArrival(time.Now(), true)
		}
	}
}

func (q *Queue) isLate(p *Place, limit time.Duration) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return p.lane.refusesWaiting(p.since, limit)
}

// giveUp ends the wait of p with an error, unless it has got its place in the same moment.
func (q *Queue) giveUp(p *Place, err error) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if p.waiter == nil {
		return nil
	}
	p.lane.noteLeaving()
	q.endWait(p)
	q.detach(p)
	return err
}

// In says whether there is a place, and it is one of that queue.
func (p *Place) In(q *Queue) bool { return p != nil && p.queue == q }

// Leave gives a place back. It may be nil, or have been left already.
func (p *Place) Leave() {
	if p == nil {
		return
	}
	q := p.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	if p.lane == nil {
		return
	}
	if p.granted != nil {
		p.lane.work = time.Since(p.since)
	}
	q.hold(p, -1)
	q.detach(p)
	for l := q.nextLane(); l != nil; l = q.nextLane() {
		next := l.first()
		q.endWait(next)
		q.hold(next, +1)
		l.served++
		next.since = time.Now()
		close(next.granted)
	}
}

// IsFull says whether a further request of a busy lane would have to wait.
func (q *Queue) IsFull() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.held >= q.capacity
}

// The methods below are called under mu.

// hasRoom does not ask for the weight of the request, so that light ones cannot keep a heavy one out.
func (q *Queue) hasRoom(l *lane) bool {
	return q.held < q.capacity || l.held < q.guaranteed && q.held < 2*q.capacity
}

// nextLane returns the lane whose first request gets a place now, or nil.
func (q *Queue) nextLane() (next *lane) {
	for l := range q.waiting {
		if q.hasRoom(l) && (next == nil || q.compareLanes(l, next) < 0) {
			next = l
		}
	}
	return next
}

func (q *Queue) compareLanes(a, b *lane) int {
	return cmp.Or(cmp.Compare(q.byBase[a.key.base], q.byBase[b.key.base]), cmp.Compare(a.held, b.held), cmp.Compare(a.first().arrival, b.first().arrival))
}

// hold counts a place with the sign +1, and undoes that with -1.
func (q *Queue) hold(p *Place, sign int) {
	weight := int64(sign) * p.weight
	q.held += weight
	p.lane.held += weight
	p.lane.places += sign
	q.byBase[p.key.base] += weight
	if q.byBase[p.key.base] == 0 {
		delete(q.byBase, p.key.base)
	}
}

func (q *Queue) endWait(p *Place) {
	l := p.lane
	l.lineOf(p).Remove(p.waiter)
	p.waiter = nil
	q.buffered -= p.buffered
	if l.waiting.Len() == 0 {
		l.forgetGrowth()
	}
	if l.first() == nil {
		delete(q.waiting, l)
	}
}

func (q *Queue) laneOf(key laneKey) *lane {
	l := q.lanes[key]
	if l == nil {
		l = &lane{key: key}
		q.lanes[key] = l
	}
	return l
}

// detach is for a request that neither has a place nor waits. It drops the lane with its last request.
func (q *Queue) detach(p *Place) {
	if p.lane.places == 0 && p.lane.first() == nil {
		delete(q.lanes, p.key)
	}
	p.lane = nil
}

// IsRefusal says whether an error tells the client to try later.
func IsRefusal(err error) bool {
	known, ok := errors.AsType[*diag.Error](err)
	return ok && known.Reason == diag.Overloaded
}

func tryLater(format string, args ...any) *diag.Error {
	return diag.New(diag.Unavailable, diag.Span{}, format, args...).Because(diag.Overloaded)
}

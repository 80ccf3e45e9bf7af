// Package admission keeps a node alive and useful when it is asked for more than it has: it sheds statements that
// would wait too long, and guards the memory of the process. It knows callers only by their bases;
// their quotas are in cluster/auth.
package admission

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// maxWait is how long a statement waits for a place.
const maxWait = time.Second

// Queue bounds the statements that are evaluated at once. They share the workers evenly, so without a bound an
// overload makes all of them late and none is answered before its client gives up.
//
// A place that becomes free goes to the base that has the fewest. A base that has none need not wait for one: there are as many
// places again for such bases, so that long statements of others cannot keep them out.
type Queue struct {
	places int

	mu      sync.Mutex
	taken   int
	byBase  map[schema.BaseID]int
	waiting []*Place // in the order of arrival
}

// Place is that of one statement in a Queue.
type Place struct {
	queue   *Queue
	base    schema.BaseID
	granted chan struct{} // nil if it did not have to wait
}

// NewQueue returns a queue for so many statements at once.
func NewQueue(places int) *Queue { return &Queue{places: places, byBase: map[schema.BaseID]int{}} }

// Enter takes a place, which must be left once.
func (q *Queue) Enter(ctx context.Context, base schema.BaseID) (p *Place, err error) {
	if p = q.arrive(base); p.granted == nil {
		return p, nil
	}
	select {
	case <-p.granted:
		return p, nil
	case <-ctx.Done():
		err = ctx.Err()
	case <-time.After(maxWait):
		err = tryLater("the server is overloaded: it evaluates %d statements, and this one has waited %v for its turn", q.places, maxWait).
			WithHint("try again in a second; SHOW QUERIES lists what runs")
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	at := slices.Index(q.waiting, p)
	if at < 0 { // it was granted in the same moment
		return p, nil
	}
	q.waiting = slices.Delete(q.waiting, at, at+1)
	return nil, err
}

// TryEnter takes a place if one is free at once, and else returns nil.
func (q *Queue) TryEnter(base schema.BaseID) *Place {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.take(base) {
		return nil
	}
	return &Place{queue: q, base: base}
}

func (q *Queue) arrive(base schema.BaseID) *Place {
	q.mu.Lock()
	defer q.mu.Unlock()
	p := &Place{queue: q, base: base}
	if !q.take(base) {
		p.granted, q.waiting = make(chan struct{}), append(q.waiting, p)
	}
	return p
}

// take gives a base a place if there is one for it.
func (q *Queue) take(base schema.BaseID) bool {
	if q.taken >= q.places && (q.byBase[base] > 0 || q.taken >= 2*q.places) {
		return false
	}
	q.taken++
	q.byBase[base]++
	return true
}

// In says whether there is a place, and it is one of that queue.
func (p *Place) In(q *Queue) bool { return p != nil && p.queue == q }

// Leave gives a place back. It may be nil.
func (p *Place) Leave() {
	if p == nil {
		return
	}
	q := p.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	q.taken--
	if q.byBase[p.base]--; q.byBase[p.base] == 0 {
		delete(q.byBase, p.base)
	}
	if len(q.waiting) == 0 {
		return
	}
	next := slices.MinFunc(q.waiting, func(a, b *Place) int { return q.byBase[a.base] - q.byBase[b.base] })
	if q.take(next.base) {
		q.waiting = slices.DeleteFunc(q.waiting, func(w *Place) bool { return w == next })
		close(next.granted)
	}
}

// IsRefusal says whether an error tells the client to try later.
func IsRefusal(err error) bool {
	known, ok := errors.AsType[*diag.Error](err)
	return ok && known.Reason == diag.Overloaded
}

func tryLater(format string, args ...any) *diag.Error {
	return diag.New(diag.Unavailable, diag.Span{}, format, args...).Because(diag.Overloaded)
}

// Package admission keeps a node alive and useful when it is asked for more than it has: it sheds statements that
// would wait too long, and guards the memory of the process. It does not know callers; their quotas are in cluster/auth.
package admission

import (
	"context"
	"errors"
	"time"

	"github.com/musterdb/muster/query/diag"
)

// maxWait is how long a statement waits for a place.
const maxWait = time.Second

// Queue bounds the statements that are evaluated at once. They share the workers evenly, so without a bound an
// overload makes all of them late and none is answered before its client gives up.
type Queue struct{ places chan struct{} }

// NewQueue returns a queue for so many statements at once.
func NewQueue(places int) *Queue { return &Queue{make(chan struct{}, places)} }

// Enter takes a place, in the order of arrival. Unless it fails, Leave must follow once.
func (q *Queue) Enter(ctx context.Context) error {
	select {
	case q.places <- struct{}{}:
		return nil
	default:
	}
	select {
	case q.places <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(maxWait):
		return tryLater("the server is overloaded: it evaluates %d statements, and this one has waited %v for its turn", cap(q.places), maxWait).
			WithHint("try again in a second; SHOW QUERIES lists what runs")
	}
}

// Leave gives a place back.
func (q *Queue) Leave() { <-q.places }

// IsRefusal says whether an error tells the client to try later.
func IsRefusal(err error) bool {
	known, ok := errors.AsType[*diag.Error](err)
	return ok && known.Reason == diag.Overloaded
}

func tryLater(format string, args ...any) *diag.Error {
	return diag.New(diag.Unavailable, diag.Span{}, format, args...).Because(diag.Overloaded)
}

package admission

import (
	"cmp"
	"container/list"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// A long line has two causes, which need opposite treatment.
//
// In a burst, many requests arrive at once, or many clients each wait for their answer. The line then shrinks or keeps its length, and
// all can be served by waiting.
//
// In a flood, requests keep arriving faster than they are served. Most must be refused, and soon, before their clients give up without
// knowing what was stored.
//
// So a lane is flooded once its line has gone on growing although its first request is late. It stays flooded until the line is empty:
// when a flood ends, its clients are still as impatient.

// burstTime is how long a line may grow at any rate, counted from the arrival of its first request.
const burstTime = 2 * time.Second

// laneKey names the requests of a base that are served in the order of their arrival.
type laneKey struct {
	base   schema.BaseID
	kind   string
	source uint64
	isLong bool
}

// lane is guarded by the mutex of its queue.
type lane struct {
	key    laneKey
	held   int64 // weight
	places int

	waiting, resuming list.List // of *Place; see Place.resumes

	work time.Duration // for how long the last request that had waited then kept its place

	lateLength int // of the line when its first request was first seen to be late; 0 while that is not late
	isFlooded  bool
}

func (l *lane) lineOf(p *Place) *list.List {
	if p.resumes {
		return &l.resuming
	}
	return &l.waiting
}

// first returns the request whose turn is next, or nil.
func (l *lane) first() *Place {
	if e := cmp.Or(l.resuming.Front(), l.waiting.Front()); e != nil {
		return e.Value.(*Place)
	}
	return nil
}

// lessWork shortens a wait on a slow node. Clients count the time until their answer, and that includes the work.
func (l *lane) lessWork(wait time.Duration) time.Duration { return wait - min(2*l.work, wait/4) }

// noteArrival is called when a request that can be refused has joined the line.
func (l *lane) noteArrival(now time.Time) {
	length := l.waiting.Len()
	oldest := l.waiting.Front().Value.(*Place)
	switch {
	case now.Sub(oldest.since) < l.lessWork(burstTime):
		l.lateLength = 0
	case l.lateLength == 0:
		l.lateLength = length
	// With a fixed number of clients, the length still varies by those that have a place, or are on their way back.
	case length > l.lateLength+l.lateLength/4+l.places:
		l.isFlooded = true
	}
}

func (l *lane) noteEmpty() {
	l.lateLength = 0
	l.isFlooded = false
}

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
// So a lane is flooded once its line has gone on growing although its first request is late. So is one whose line cannot grow for want
// of memory. Reads have no allowance for bursts: their lane is flooded as soon as one is late, or is bound to be. A lane stays flooded
// until the line is empty and the refusals have ended: its clients are as impatient after a pause.

const (
	// burstTime is how long a line may grow at any rate, counted from the arrival of its first request.
	burstTime = 2 * time.Second
	// maxGrowth is by how many requests a long line may grow once it is late.
	maxGrowth = 200
	// floodBacklog is the work that waits in a flooded lane. Each waiting request holds a connection and its rows, and thousands of these
	// cost more than the writes do.
	floodBacklog = maxWait / 2
)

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

	served uint64        // requests that have got their place after a wait
	work   time.Duration // for how long the last request that had waited then kept its place

	lateLength  int  // of the line when its first request was first seen to be late; 0 while that is not late
	hasGrown    bool // by more than a burst's does, since then
	isFlooded   bool
	lastRefusal time.Time // in the flood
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

// noteArrival is called when a request that can be refused has joined the line, or has found no memory to wait in.
func (l *lane) noteArrival(now time.Time, isShed bool) {
	if l.waiting.Len() == 0 {
		return
	}
	length := l.waiting.Len()
	waited := now.Sub(l.waiting.Front().Value.(*Place).since)
	switch {
	case isShed:
		l.isFlooded = l.isFlooded || waited >= l.lessWork(maxWait)
	case waited < l.lessWork(burstTime):
		l.forgetGrowth()
	case l.lateLength == 0:
		l.lateLength = length
	// With a fixed number of clients, the length still varies by those that have a place, or are on their way back.
	case length > l.lateLength+min(l.lateLength/4, maxGrowth)+l.places:
		l.hasGrown = true
	}
}

func (l *lane) forgetGrowth() { l.lateLength, l.hasGrown = 0, false }

// judgeGrowth follows noteArrival. On busy cores a burst takes seconds to arrive, and so grows as a flood does. Requests that are seldom
// repeated get the benefit of that doubt, as long as all can still be served within their limit.
func (l *lane) judgeGrowth(now time.Time, limit time.Duration) {
	if l.hasGrown && (limit < StatementWait || l.takesLongerThan(limit, now)) {
		l.isFlooded = true
	}
}

// noteLeaving is called when a client has given up its wait. The others in a line that has grown are no more patient.
func (l *lane) noteLeaving() { l.isFlooded = l.isFlooded || l.hasGrown }

func allowsBursts(limit time.Duration) bool { return limit > maxWait }

// takesLongerThan says whether the line needs more than some time, at the pace that it has had since its first request arrived. A line that
// is young or has hardly moved has no pace yet: it may only wait out a stall, such as a lost packet.
func (l *lane) takesLongerThan(limit time.Duration, now time.Time) bool {
	if l.waiting.Len() == 0 {
		return false
	}
	first := l.waiting.Front().Value.(*Place)
	waited, served := now.Sub(first.since), int(l.served-first.servedBefore)
	if waited < floodBacklog || served <= l.places {
		return false
	}
	// Just after a stall the mean pace is still low, so that of the last request must be too slow as well.
	length := time.Duration(l.waiting.Len())
	return length*waited > time.Duration(served)*limit && length*l.work > time.Duration(l.places)*limit
}

// refusesWaiting says whether a request that has waited for at least maxWait must give up.
func (l *lane) refusesWaiting(since time.Time, limit time.Duration) bool {
	now := time.Now()
	if !allowsBursts(limit) {
		l.isFlooded = true
		l.lastRefusal = now
	}
	return l.isFlooded || now.Sub(since) >= l.lessWork(limit)
}

// refusesAtOnce says whether a flooded lane has as many waiting as it serves in floodBacklog. It also notices the end of a flood.
func (l *lane) refusesAtOnce(now time.Time, limit time.Duration) bool {
	// Until the first read is late, a flood would open thousands of connections, which cost more than its answers.
	if !allowsBursts(limit) && l.takesLongerThan(limit, now) {
		l.isFlooded = true
		l.lastRefusal = now
		return true
	}
	if l.waiting.Len() == 0 && now.Sub(l.lastRefusal) > maxWait {
		l.isFlooded = false
	}
	if !l.isFlooded || time.Duration(l.waiting.Len())*l.work <= time.Duration(l.places)*floodBacklog {
		return false
	}
	l.lastRefusal = now
	return true
}

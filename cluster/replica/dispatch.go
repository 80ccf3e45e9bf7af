package replica

import (
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// dispatcher hands entries to raft in the order in which it gets them.
//
// Raft writes whatever has come during its last sync. With several voters a commit takes two syncs and a round trip, so it would
// cut the entries of one commit's time into several batches, each synced on every member. Small entries therefore wait while others
// are in flight, and go together. Large ones do not: for them it pays that leader and followers write at the same time.
type dispatcher struct {
	inFlight atomic.Int32 // entries in Group.queue, or being settled

	mu      sync.Mutex
	waiting []encoded
	bytes   int
}

// gatherBytes is the size from which entries that wait are worth a sync of their own.
const gatherBytes = 64 << 10

type encoded struct {
	data   []byte // nil for a barrier
	future *Future
}

// dispatch puts an entry on its way. The caller holds proposeMu.
func (g *Group) dispatch(data []byte, f *Future) {
	d := &g.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	d.waiting = append(d.waiting, encoded{data, f})
	d.bytes += len(data)
	if d.inFlight.Load() == 0 || d.bytes >= gatherBytes || len(g.members().voters) == 1 {
		g.flushLocked()
	}
}

// flush hands raft the entries that wait.
func (g *Group) flush() {
	g.dispatcher.mu.Lock()
	defer g.dispatcher.mu.Unlock()
	g.flushLocked()
}

func (g *Group) flushLocked() {
	d := &g.dispatcher
	d.inFlight.Add(int32(len(d.waiting)))
	for _, e := range d.waiting {
		if e.data == nil {
			g.queue <- inFlight{g.raft.Barrier(0).(raft.ApplyFuture), e.future}
		} else {
			g.queue <- inFlight{g.raft.Apply(e.data, 0), e.future}
		}
	}
	clear(d.waiting)
	d.waiting = d.waiting[:0]
	d.bytes = 0
}

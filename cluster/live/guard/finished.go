package guard

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/transition"
)

// A contact is finished from the last step of a trigger on a segment until their next transition. A merge hands the mark to its target,
// who then does not begin again. Membership cannot tell this: a visitor without an address is a member too, and is due the flow at the login.

// tracksFinished says whether a merge needs the mark. With once, the mails say enough.
func (q *queue) tracksFinished() bool {
	return !q.Rules.OnEvent && !q.Rules.Once && q.followsMerges() && (len(q.Rules.Steps) > 0 || q.OmitsEntered)
}

func (q *queue) markFinished(row uint32) {
	if q.tracksFinished() {
		q.finished.set(row, []uint64{0}, 0)
	}
}

// finish applies Finish.
func (c applier) finish(id string, trigger uint64) {
	q := c.queues[trigger]
	row, exists := c.shard.Row(id)
	if q == nil || !exists || q.latest[id] != nil || c.shard.Withholds(row, q.Segment) {
		return
	}
	neverBegan := func(h Held) bool {
		return h.Contact == id && h.Step == 0 && (h.Reason == NoAddress || h.Reason == NoConsent)
	}
	if !slices.ContainsFunc(q.recentHeld, neverBegan) {
		q.markFinished(row)
	}
}

func (q *queue) isFinished(row uint32) bool {
	_, from, to := q.finished.span(row)
	return from < to
}

// restartsFlow says that an arrival is only the work of a merge whose source was finished. A trigger without steps may keep a list of
// ids, and must hear of the new one.
func (q *queue) restartsFlow(a *Arrival) bool {
	return a.Kind == Wanted && a.Cause == transition.Merge && len(q.Rules.Steps) > 0 && q.isFinished(a.Row)
}

package guard

import "github.com/musterdb/muster/engine/incremental/transition"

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

func (q *queue) isFinished(row uint32) bool {
	_, from, to := q.finished.span(row)
	return from < to
}

// restartsFlow says that an arrival is only the work of a merge whose source was finished. A trigger without steps may keep a list of
// ids, and must hear of the new one.
func (q *queue) restartsFlow(a *Arrival) bool {
	return a.Kind == Wanted && a.Cause == transition.Merge && len(q.Rules.Steps) > 0 && q.isFinished(a.Row)
}

package incremental

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/held"
	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// recorder sits between the steps and the sink. It adds causes to transitions, and holds back those that must wait. It
// buffers a step's transitions if they can cause others or need due times.
type recorder struct {
	sink   transition.Sink
	origin transition.Origin // of the current step
	rows   rowset.Set        // the rows of its operation; nil unless that holds transitions back
	before *Rules            // while the rules are replaced, the old ones

	sweeps bool // the sweep from the old rules to the new is running

	buffering bool
	moves     []bufferedMove
	moved     transition.Contact
	counted   func(transition.Move, transition.Origin)
}

// bufferedMove is a transition that is about to be recorded.
type bufferedMove struct {
	move   transition.Move
	due    int64 // ms; 0: at the step's clock
	row    uint32
	origin transition.Origin
	// unconfirmed means that it must wait for boundaries, unless it cancels another buffered transition.
	unconfirmed bool
}

func compareMoves(a, b bufferedMove) int {
	return cmp.Or(cmp.Compare(a.row, b.row), cmp.Compare(a.move.Segment(), b.move.Segment()))
}

// becomesLive reports whether a segment is new in this step. Its initial members have no transitions.
func (r *recorder) becomesLive(id schema.SegmentID) bool { return r.before != nil && !r.before.Has(id) }

// stepSink is a Tracker in its role as the sink of its own steps.
type stepSink Tracker

// Add implements transition.Sink.
func (d *stepSink) Add(c *transition.Contact) {
	t := (*Tracker)(d)
	r := &d.recorder
	if t.program.rules.derivation < DerivationOfCauses {
		r.sink.Add(c)
		return
	}
	c.Cause = r.origin.Cause()
	c.Silent = r.origin.Silent()
	if c.Deleted {
		t.recordDeletion(c)
	} else {
		t.dispatch(c)
	}
}

// recordDeletion records a deletion at once, because the next write may reuse the row.
func (t *Tracker) recordDeletion(c *transition.Contact) {
	if c.Cause == transition.Write {
		c.Cause = transition.Delete
	}
	c.Moves = t.held.Delete(c.Row, c.Moves)
	for _, log := range t.logs {
		log.Delete(c.Row)
	}
	t.recorder.sink.Add(c)
}

// dispatch holds back, buffers or directly emits each transition of a contact.
func (t *Tracker) dispatch(c *transition.Contact) {
	r := &t.recorder
	rules := t.program.rules
	if r.rows != nil {
		r.rows.Add(c.Row)
	}
	origin := r.origin
	holder, isHeld := t.held.Holder(c.Row)
	if isHeld && origin.Cause() == transition.Refresh { // the boundaries follow what the operation has written
		origin = holder
	}
	buffering := r.buffering || len(t.logs) > 0 || r.before != nil
	direct := c.Moves[:0]
	for _, m := range c.Moves {
		id := m.Segment()
		unconfirmed := rules.isRelative(id) || r.sweeps && r.before.isRelative(id)
		switch {
		case r.becomesLive(id):
			r.moves = append(r.moves, bufferedMove{move: m, row: c.Row, origin: origin})
		case isHeld, unconfirmed && !buffering:
			t.held.Put(c.Row, held.Kind{Move: m, Origin: origin, Unconfirmed: unconfirmed})
		case buffering:
			r.moves = append(r.moves, bufferedMove{move: m, row: c.Row, origin: origin, unconfirmed: unconfirmed})
		default:
			direct = append(direct, m)
		}
	}
	c.Moves = direct
	if len(direct) > 0 {
		r.sink.Add(c)
	}
}

// markTouched adds a change's rows to those of its operation, and to those written during the current round of boundaries.
func (t *Tracker) markTouched(rows func(rowset.Set)) {
	for _, set := range [...]rowset.Set{t.recorder.rows, t.held.Written()} {
		if set != nil {
			rows(set)
		}
	}
}

// releaseAtOnce limits the transitions that are buffered while a load ends.
const releaseAtOnce = 1 << 14

// release records the held transitions of the given rows that need not wait any longer.
func (t *Tracker) release(rows rowset.Set) {
	r := &t.recorder
	t.held.Release(rows, func(row uint32, k held.Kind) {
		r.moves = append(r.moves, bufferedMove{move: k.Move, row: row, origin: k.Origin})
	}, func() {
		if len(r.moves) >= releaseAtOnce {
			t.record()
		}
	})
	t.record()
}

// record ends a step. A segment's transitions can cause transitions in deeper segments, which read its history, and these
// may cancel what the step derived there. So the logs are written in order of depth, and nothing reaches the sink until all
// are done.
func (t *Tracker) record() {
	r := &t.recorder
	t.cancelOpposites()
	for depth := 0; len(t.logs) > 0; depth++ {
		var final []bufferedMove
		deeper := false
		for _, g := range r.moves {
			if id := g.move.Segment(); t.logs[id] != nil {
				deeper = deeper || t.program.depths[id] > depth
				if t.program.depths[id] == depth {
					final = append(final, g)
				}
			}
		}
		if len(final) == 0 && !deeper {
			break
		}
		t.log(final)
		t.cancelOpposites()
	}
	t.emit()
}

// cancelOpposites sorts the buffered transitions, drops pairs that cancel, and holds back the unconfirmed rest. Transitions
// of one contact and segment alternate, so any two neighbours cancel.
func (t *Tracker) cancelOpposites() {
	r := &t.recorder
	if !slices.IsSortedFunc(r.moves, compareMoves) {
		slices.SortStableFunc(r.moves, compareMoves)
	}
	kept := r.moves[:0]
	for _, g := range r.moves {
		if last := len(kept) - 1; last >= 0 && compareMoves(kept[last], g) == 0 {
			kept = kept[:last]
		} else {
			kept = append(kept, g)
		}
	}
	r.moves = slices.DeleteFunc(kept, func(g bufferedMove) bool {
		if g.unconfirmed {
			t.held.Put(g.row, held.Kind{Move: g.move, Origin: g.origin, Unconfirmed: true})
		}
		return g.unconfirmed
	})
}

// log writes transitions to the membership logs, and buffers those that follow from them with the same origin and due time.
func (t *Tracker) log(final []bufferedMove) {
	r := &t.recorder
	outer := r.origin
	defer func() { r.origin = outer }()
	slices.SortStableFunc(final, func(a, b bufferedMove) int { return cmp.Compare(a.origin, b.origin) })
	for len(final) > 0 {
		n := 1
		for n < len(final) && final[n].origin == final[0].origin {
			n++
		}
		same := final[:n]
		before := len(r.moves)
		final = final[n:]
		r.origin = same[0].origin
		for _, g := range same {
			t.touchHistory(g.move.Segment(), g.row)
		}
		t.editLogs(func() {
			for _, g := range same {
				t.logOne(g)
			}
		})
		for i := before; i < len(r.moves); i++ {
			k, found := slices.BinarySearchFunc(same, r.moves[i].row, func(g bufferedMove, row uint32) int { return cmp.Compare(g.row, row) })
			if found {
				r.moves[i].due = same[k].due
			}
		}
	}
}

func (t *Tracker) logOne(g bufferedMove) {
	id := g.move.Segment()
	if t.recorder.becomesLive(id) {
		t.logs[id].SetMember(g.row, g.move.Entered())
		return
	}
	t.logs[id].Add(g.row, t.clock, g.move.Entered(), t.program.reach(id, t.clock).WholeFrom)
	t.due.followHistory(id, g.row, t.clock, t.clock)
}

// touchHistory marks a contact's history in a segment as about to change.
func (t *Tracker) touchHistory(id schema.SegmentID, row uint32) {
	if pos := slices.Index(t.program.attrs, historyAttr(id)); pos >= 0 {
		t.step.touch(row, cause{inputs: t.program.inputs[pos:][:1]})
	}
}

// editLogs runs edit as a step, so that terms on the touched histories are compared before and after.
func (t *Tracker) editLogs(edit func()) {
	t.step.begin(t.clock)
	t.step.before()
	edit()
	t.step.after()
}

// emit sends the buffered transitions to the sink, one record for each contact and origin.
func (t *Tracker) emit() {
	r := &t.recorder
	moves := r.moves
	if r.before != nil {
		moves = slices.DeleteFunc(moves, func(g bufferedMove) bool { return r.becomesLive(g.move.Segment()) })
	}
	for c := &r.moved; len(moves) > 0; {
		row := moves[0].row
		origin := moves[0].origin
		others := 0
		*c = transition.Contact{
			Stamp:  t.clock,
			Row:    row,
			ID:     t.view.AppendID(c.ID[:0], row),
			Cause:  origin.Cause(),
			Silent: origin.Silent(),
			Moves:  c.Moves[:0],
			Due:    c.Due[:0],
		}
		n := 0
		for ; n < len(moves) && moves[n].row == row; n++ {
			g := moves[n]
			if g.origin != origin {
				moves[others] = g
				others = others + 1
				continue
			}
			c.Moves = append(c.Moves, g.move)
			c.Due = append(c.Due, cmp.Or(g.due, t.clock))
			if r.counted != nil {
				r.counted(g.move, origin)
			}
		}
		r.sink.Add(c)
		// The contact's transitions with other origins stay for the next record.
		copy(moves[n-others:], moves[:others])
		moves = moves[n-others:]
	}
	r.moves = r.moves[:0]
	if cap(r.moves) > 2*releaseAtOnce {
		r.moves = nil
	}
}

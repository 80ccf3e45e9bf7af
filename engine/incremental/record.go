package incremental

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/held"
	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// recorder stands between the steps and the sink. It gives transitions their causes, holds back those that must wait, and gathers
// those of a step where they may lead to more, or need their due instants.
type recorder struct {
	sink   transition.Sink
	origin transition.Origin // of the step at hand
	rows   rowset.Set        // of its operation; nil if it has none that holds back
	before *Rules            // while the rules are replaced, the old ones

	sweeps bool // the difference between the two is being derived

	gathers bool
	moves   []gathered
	moved   transition.Contact
	counted func(transition.Move, transition.Origin)
}

// gathered is a transition that is about to be recorded.
type gathered struct {
	move   transition.Move
	due    int64 // ms; 0: at the step's clock
	row    uint32
	origin transition.Origin
	// unconfirmed says that it will wait for boundaries, unless it undoes one that is gathered.
	unconfirmed bool
}

func compareGathered(a, b gathered) int {
	return cmp.Or(cmp.Compare(a.row, b.row), cmp.Compare(a.move.Segment(), b.move.Segment()))
}

// begins says whether a segment becomes live in this step. Its first members do not enter.
func (r *recorder) begins(id schema.SegmentID) bool { return r.before != nil && !r.before.Has(id) }

// derived is a Tracker as the sink of its own steps.
type derived Tracker

// Add implements transition.Sink.
func (d *derived) Add(c *transition.Contact) {
	t, r := (*Tracker)(d), &d.recorder
	if t.program.rules.derivation < DerivationOfCauses {
		r.sink.Add(c)
		return
	}
	c.Cause, c.Silent = r.origin.Cause(), r.origin.Silent()
	if c.Deleted {
		t.recordDeletion(c)
	} else {
		t.holdOrGather(c)
	}
}

// recordDeletion does not wait for anything: the row may be another contact's with the next write.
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

func (t *Tracker) holdOrGather(c *transition.Contact) {
	r, rules := &t.recorder, t.program.rules
	if r.rows != nil {
		r.rows.Add(c.Row)
	}
	origin := r.origin
	holder, isHeld := t.held.Holder(c.Row)
	if isHeld && origin.Cause() == transition.Refresh { // the boundaries follow what the operation has written
		origin = holder
	}
	gathers, direct := r.gathers || len(t.logs) > 0 || r.before != nil, c.Moves[:0]
	for _, m := range c.Moves {
		id := m.Segment()
		unconfirmed := rules.isRelative(id) || r.sweeps && r.before.isRelative(id)
		switch {
		case r.begins(id):
			r.moves = append(r.moves, gathered{move: m, row: c.Row, origin: origin})
		case isHeld, unconfirmed && !gathers:
			t.held.Put(c.Row, held.Kind{Move: m, Origin: origin, Unconfirmed: unconfirmed})
		case gathers:
			r.moves = append(r.moves, gathered{move: m, row: c.Row, origin: origin, unconfirmed: unconfirmed})
		default:
			direct = append(direct, m)
		}
	}
	if c.Moves = direct; len(direct) > 0 {
		r.sink.Add(c)
	}
}

// hold puts the rows that a change touches under its operation, and among those that boundaries under way do not know.
func (t *Tracker) hold(rows func(rowset.Set)) {
	for _, set := range [...]rowset.Set{t.recorder.rows, t.held.Written()} {
		if set != nil {
			rows(set)
		}
	}
}

// releaseAtOnce bounds what is gathered while a load ends.
const releaseAtOnce = 1 << 14

// release records what no longer waits among some rows.
func (t *Tracker) release(rows rowset.Set) {
	r := &t.recorder
	t.held.Release(rows, func(row uint32, k held.Kind) {
		r.moves = append(r.moves, gathered{move: k.Move, row: row, origin: k.Origin})
	}, func() {
		if len(r.moves) >= releaseAtOnce {
			t.record()
		}
	})
	t.record()
}

// record ends a step. The transitions of a segment whose history is asked for lead to those of deeper segments, which may undo what
// the step itself gave there. So a segment's are written to its log only when all shallower ones have had their effect, and nothing
// reaches the sink before the deepest have.
func (t *Tracker) record() {
	r := &t.recorder
	t.net()
	for depth := 0; len(t.logs) > 0; depth++ {
		var final []gathered
		deeper := false
		for _, g := range r.moves {
			if id := g.move.Segment(); t.logs[id] != nil {
				if deeper = deeper || t.program.depths[id] > depth; t.program.depths[id] == depth {
					final = append(final, g)
				}
			}
		}
		if len(final) == 0 && !deeper {
			break
		}
		t.log(final)
		t.net()
	}
	t.emit()
}

// net sorts the gathered transitions, and drops those that undo each other. Those of a contact and segment alternate.
func (t *Tracker) net() {
	r := &t.recorder
	if !slices.IsSortedFunc(r.moves, compareGathered) {
		slices.SortStableFunc(r.moves, compareGathered)
	}
	kept := r.moves[:0]
	for _, g := range r.moves {
		if last := len(kept) - 1; last >= 0 && compareGathered(kept[last], g) == 0 {
			kept = kept[:last]
		} else {
			kept = append(kept, g)
		}
	}
	r.moves = slices.DeleteFunc(kept, func(g gathered) bool {
		if g.unconfirmed {
			t.held.Put(g.row, held.Kind{Move: g.move, Origin: g.origin, Unconfirmed: true})
		}
		return g.unconfirmed
	})
}

// log writes transitions to their segments' logs, and gathers those that follow from them, with the same origin and due instant.
func (t *Tracker) log(final []gathered) {
	r := &t.recorder
	outer := r.origin
	defer func() { r.origin = outer }()
	slices.SortStableFunc(final, func(a, b gathered) int { return cmp.Compare(a.origin, b.origin) })
	for len(final) > 0 {
		n := 1
		for n < len(final) && final[n].origin == final[0].origin {
			n++
		}
		same, before := final[:n], len(r.moves)
		final, r.origin = final[n:], same[0].origin
		for _, g := range same {
			t.touchHistory(g.move.Segment(), g.row)
		}
		t.editLogs(func() {
			for _, g := range same {
				t.logOne(g)
			}
		})
		for i := before; i < len(r.moves); i++ {
			if k, found := slices.BinarySearchFunc(same, r.moves[i].row, func(g gathered, row uint32) int { return cmp.Compare(g.row, row) }); found {
				r.moves[i].due = same[k].due
			}
		}
	}
}

func (t *Tracker) logOne(g gathered) {
	id := g.move.Segment()
	if t.recorder.begins(id) {
		t.logs[id].SetMember(g.row, g.move.Entered())
		return
	}
	t.logs[id].Add(g.row, t.clock, g.move.Entered(), t.program.reach(id, t.clock).WholeFrom)
	t.due.followHistory(id, g.row, t.clock, t.clock)
}

// touchHistory says that the history of a contact in a segment is about to change.
func (t *Tracker) touchHistory(id schema.SegmentID, row uint32) {
	if place := slices.Index(t.program.attrs, historyAttr(id)); place >= 0 {
		t.step.touch(row, cause{inputs: t.program.inputs[place:][:1]})
	}
}

// editLogs is the step in which the history that was touched changes.
func (t *Tracker) editLogs(edit func()) {
	t.step.begin(t.clock)
	t.step.before()
	edit()
	t.step.after()
}

// emit gives the gathered transitions to the sink, in one record for each contact and origin.
func (t *Tracker) emit() {
	r := &t.recorder
	moves := r.moves
	if r.before != nil {
		moves = slices.DeleteFunc(moves, func(g gathered) bool { return r.begins(g.move.Segment()) })
	}
	for c := &r.moved; len(moves) > 0; {
		row, origin, others := moves[0].row, moves[0].origin, 0
		*c = transition.Contact{Stamp: t.clock, Row: row, ID: t.view.AppendID(c.ID[:0], row), Cause: origin.Cause(), Silent: origin.Silent(), Moves: c.Moves[:0], Due: c.Due[:0]}
		n := 0
		for ; n < len(moves) && moves[n].row == row; n++ {
			g := moves[n]
			if g.origin != origin {
				moves[others], others = g, others+1
				continue
			}
			c.Moves, c.Due = append(c.Moves, g.move), append(c.Due, cmp.Or(g.due, t.clock))
			if r.counted != nil {
				r.counted(g.move, origin)
			}
		}
		r.sink.Add(c)
		copy(moves[n-others:], moves[:others])
		moves = moves[n-others:]
	}
	if r.moves = r.moves[:0]; cap(r.moves) > 2*releaseAtOnce {
		r.moves = nil
	}
}

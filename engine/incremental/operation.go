package incremental

import (
	"github.com/musterdb/muster/engine/incremental/internal/held"
	"github.com/musterdb/muster/engine/incremental/internal/membership"
	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Under sets the operation that causes the following steps. It does not apply to clock steps.
func (t *Tracker) Under(op transition.Operation) {
	r := &t.recorder
	r.origin = op.Origin()
	r.rows = nil
	if op.ID != 0 && t.program.rules.derivation >= DerivationOfCauses {
		r.rows = t.held.Open(op, t.clock)
	}
}

// Count is how many contacts entered a segment, and how many left it.
type Count struct{ Entered, Left uint64 }

// End records what an operation has held back. It returns how many of these transitions the operation itself caused.
func (t *Tracker) End(id uint64) map[schema.SegmentID]Count {
	rows, own := t.held.End(id)
	counts := map[schema.SegmentID]Count{}
	r := &t.recorder
	r.rows = nil
	r.counted = func(m transition.Move, origin transition.Origin) {
		if origin == own {
			c := counts[m.Segment()]
			c.Entered = c.Entered + uint64(oneIf(m.Entered()))
			c.Left = c.Left + uint64(oneIf(!m.Entered()))
			counts[m.Segment()] = c
		}
	}
	t.release(rows)
	r.counted = nil
	return counts
}

// Operations returns the clock of the last step of each open operation, by its id.
func (t *Tracker) Operations() map[uint64]int64 { return t.held.Stamps() }

// Waiting returns how many transitions of a segment are held back.
func (t *Tracker) Waiting(id schema.SegmentID) int64 { return t.held.Count(id) }

// Unsettled reports whether a contact's recorded transitions may lag behind its membership of a segment.
func (t *Tracker) Unsettled(row uint32, id schema.SegmentID) bool {
	_, touched := t.held.Holder(row)
	return touched || t.held.Has(row, id)
}

// Withholds reports whether a contact has a transition of a segment that is not recorded yet.
func (t *Tracker) Withholds(row uint32, id schema.SegmentID) bool { return t.held.Has(row, id) }

// Unconfirmed returns the segments with transitions that wait for new boundaries, in no order.
func (t *Tracker) Unconfirmed() []schema.SegmentID { return t.held.Unconfirmed() }

// BeginRound marks the start of a refresh of boundaries. round must not be 0.
func (t *Tracker) BeginRound(round uint64) { t.held.BeginRound(round) }

// EndRound confirms that segments have received a round's boundaries. Contacts that were not written during the round now
// match what a statement would find, so their held transitions are recorded.
func (t *Tracker) EndRound(round uint64, segments []schema.SegmentID) {
	t.release(t.held.EndRound(round, segments))
}

// State is the persistent state of a Tracker, apart from its clock.
type State struct {
	held *held.Moves
	logs membership.Logs
	kept keptMembers
}

// State returns a copy of the state.
func (t *Tracker) State() *State {
	return &State{t.held.Clone(), t.logs.Clone(), t.undecided.kept.clone()}
}

// Encode writes what DecodeState reads.
func (s *State) Encode(e *section.Encoder) {
	s.held.Encode(e)
	s.logs.Encode(e)
	s.kept.encode(e)
}

// DecodeState reads a state, for one call of ResumeTracker.
func DecodeState(d *section.Decoder) *State {
	return &State{held.Decode(d), membership.Decode(d), decodeKeptMembers(d)}
}

// NewState returns the state of a tracker without contacts.
func NewState() *State { return &State{&held.Moves{}, membership.Logs{}, keptMembers{}} }

// Absorb adds the state of the contacts that move in from a shard with the same rules and clock. rowOf gives their new rows, which keep
// their order and follow those absorbed before.
func (s *State) Absorb(from *State, rowOf func(row uint32) (_ uint32, moves bool)) {
	s.held.Absorb(from.held, rowOf)
	s.logs.Absorb(from.logs, rowOf)
	for id, rows := range from.kept {
		for row := range rows.Mapped(rowOf) {
			if s.kept[id] == nil {
				s.kept[id] = rowset.Set{}
			}
			s.kept[id].Add(row)
		}
	}
}

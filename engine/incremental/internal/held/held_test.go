package held

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/testseed"
)

const segment schema.SegmentID = 1

// contact is the model of one row.
type contact struct {
	derived, recorded bool    // whether it is a member
	touchedBy         [3]bool // for each operation that is open
}

func (c *contact) isHeld() bool { return c.touchedBy != [3]bool{} }

// TestAgainstAModel has overlapping operations move contacts in and out. Only the net change of a contact is released, and only when
// the last operation that touched it has ended.
func TestAgainstAModel(t *testing.T) {
	const rowStride = 20 // so that the rows lie in several words
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	m := &Moves{}
	var contacts [10]contact
	record := func(row uint32, k Kind) {
		c := &contacts[row/rowStride]
		if c.isHeld() || k.Move.Entered() == c.recorded {
			t.Fatalf("%+v is released for %+v", k, c)
		}
		c.recorded = k.Move.Entered()
	}
	for step := range 5000 {
		op, who := rng.IntN(3), rng.IntN(len(contacts))
		id, row, c := uint64(op+1), uint32(who*rowStride), &contacts[who]
		switch rng.IntN(10) {
		case 0, 1:
			for i := range contacts {
				contacts[i].touchedBy[op] = false
			}
			rows, _ := m.End(id)
			m.Release(rows, record, func() {})
		case 2:
			var leaving []transition.Move
			if c.derived {
				leaving = append(leaving, transition.MoveOf(segment, false))
			}
			if got := m.Delete(row, leaving); (len(got) == 1) != c.recorded {
				t.Fatalf("step %d: %+v is deleted with the moves %v", step, c, got)
			}
			*c = contact{}
		case 3:
			var image section.Encoder
			m.Clone().Encode(&image)
			m = Decode(section.NewDecoder(image.B))
		default:
			c.derived = !c.derived
			c.touchedBy[op] = true
			m.Open(transition.Operation{ID: id}, 0).Add(row)
			m.Put(row, Kind{Move: transition.MoveOf(segment, c.derived)})
		}
		for i, c := range contacts {
			if waits := m.Has(uint32(i*rowStride), segment); waits != (c.derived != c.recorded) || waits && !c.isHeld() {
				t.Fatalf("step %d: a transition of %+v waits: %t", step, c, waits)
			}
		}
	}
}

func TestBoundariesConfirmOnlyEarlierWrites(t *testing.T) {
	const earlier, later = 1, 2
	entered := Kind{Move: transition.MoveOf(segment, true), Unconfirmed: true}
	var m Moves
	m.Put(earlier, entered)
	m.BeginRound(7)
	m.Put(later, entered)
	m.Written().Add(later)
	if rows := m.EndRound(6, []schema.SegmentID{segment}); len(rows) > 0 {
		t.Errorf("the round of a former leader confirms %v", rows)
	}
	m.EndRound(7, []schema.SegmentID{segment})
	m.Release(rowset.Set{0: 1<<earlier | 1<<later}, func(uint32, Kind) {}, func() {})
	if m.Has(earlier, segment) || !m.Has(later, segment) {
		t.Errorf("the earlier write waits: %t; the later one: %t", m.Has(earlier, segment), m.Has(later, segment))
	}
}

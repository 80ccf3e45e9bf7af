package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// finder leads from the inputs that were touched for the contacts of a batch to their moves. Between uses its masks are zero.
type finder struct {
	touched   []mask   // by input
	inputs    []int32  // that were touched
	suspected []mask   // by place of a segment: for whom one of its terms has changed
	suspects  []uint64 // bits of the places that have somebody
	moves     [batchRows][]transition.Move
}

func newFinder(n *network) finder {
	return finder{touched: make([]mask, len(n.readers)), suspected: make([]mask, len(n.formulas)), suspects: make([]uint64, kernel.Words(len(n.formulas)))}
}

// touch says that inputs may change for contact i.
func (f *finder) touch(inputs []int32, i int) {
	for _, input := range inputs {
		if f.touched[input] == 0 {
			f.inputs = append(f.inputs, input)
		}
		f.touched[input] |= 1 << i
	}
}

// reading is the value of a term for some contacts before a step.
type reading struct {
	term     int32
	contacts mask
	is       [2]mask
}

// read appends the readings of the terms whose inputs were touched. If the attributes stay as they are, a term with few segments is
// not read for a contact who fails the quick clauses of them all.
func (b *batch) read(to []reading, attrsStay bool) []reading {
	f := &b.finder
	for _, input := range f.inputs {
		for _, term := range b.net.readers[input] {
			contacts := f.touched[input]
			if users := b.net.usersOf(term); attrsStay && len(users) <= fewUsers {
				contacts = b.passQuick(users, contacts)
			}
			if contacts != 0 {
				to = append(to, reading{term, contacts, [2]mask(b.verdict(term, contacts).is[:2])})
			}
		}
		f.touched[input] = 0
	}
	f.inputs = f.inputs[:0]
	return to
}

// fewUsers are likely to rule a contact out together.
const fewUsers = 3

// passQuick returns those of some contacts who pass the quick clauses of one of some segments.
func (b *batch) passQuick(places []int32, contacts mask) (passed mask) {
	for _, place := range places {
		f := &b.net.formulas[place]
		passed |= b.pass(b.net.clauses[f.from:f.slow], masks{is: contacts &^ passed}).is
	}
	return passed
}

// compare evaluates terms again, and suspects the segments of those that have changed.
func (b *batch) compare(readings []reading) {
	f := &b.finder
	for i := range readings {
		was, contacts := &readings[i], readings[i].contacts&b.all
		v := b.verdict(was.term, contacts)
		v.flipped[0] |= (v.is[0] ^ was.is[0]) & contacts
		v.flipped[1] |= (v.is[1] ^ was.is[1]) & contacts
		if changed := v.flipped[0] | v.flipped[1]; changed != 0 {
			for _, place := range b.net.usersOf(was.term) {
				f.suspected[place] |= changed
				f.suspects[place>>6] |= 1 << (place & 63)
			}
		}
	}
}

// testSuspects finds the moves of the segments that are suspected, but for those of some.
func (b *batch) testSuspects(but []schema.SegmentID) {
	f := &b.finder
	for place := range scan.RowsOf(f.suspects) {
		formula := &b.net.formulas[place]
		if !slices.Contains(but, formula.id) {
			in := b.members(formula, f.suspected[place])
			f.move(formula.id, in.is^in.was, in.is)
		}
		f.suspected[place] = 0
	}
	clear(f.suspects)
}

// testAll has the contacts enter all their segments, or leave them.
func (b *batch) testAll(enter bool) {
	for place := range b.net.formulas {
		formula := &b.net.formulas[place]
		b.finder.move(formula.id, b.members(formula, b.all).is, -mask(oneIf(enter)))
	}
}

func (f *finder) move(id schema.SegmentID, moved, entered mask) {
	for i := range scan.BitsOf(moved) {
		f.moves[i] = append(f.moves[i], transition.MoveOf(id, entered>>i&1 != 0))
	}
}

// give passes the moves of the contacts on.
func (b *batch) give(sink transition.Sink, moved *transition.Contact, deleted bool) {
	for _, row := range b.rows { // the ids come from memory together
		b.view.IDColumn(int(row >> 16)).Chunk().Fetch(int(row & 0xffff))
	}
	for i, row := range b.rows {
		if moves := &b.finder.moves[i]; len(*moves) > 0 || deleted {
			*moved = transition.Contact{Stamp: b.clock, Row: row, ID: b.view.AppendID(moved.ID[:0], row), Deleted: deleted, Moves: *moves}
			sink.Add(moved)
			*moves = (*moves)[:0]
		}
	}
}

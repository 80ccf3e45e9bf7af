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
	crossed   []mask   // by term: for whom it is touched by itself
	terms     []int32  // that are
	suspected []mask   // by place of a segment: for whom one of its terms has changed
	suspects  []uint64 // bits of the places that have somebody
	moves     [batchRows][]transition.Move
}

func newFinder(n *network) finder {
	return finder{
		touched: make([]mask, len(n.readers)), crossed: make([]mask, len(n.terms)),
		suspected: make([]mask, len(n.formulas)), suspects: make([]uint64, kernel.Words(len(n.formulas))),
	}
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

// touchTerms says that terms may change for contact i.
func (f *finder) touchTerms(terms []int32, i int) {
	for _, term := range terms {
		if f.crossed[term] == 0 {
			f.terms = append(f.terms, term)
		}
		f.crossed[term] |= 1 << i
	}
}

// reading is the value of a term for some contacts before a step.
type reading struct {
	term     int32
	contacts mask
	is       [2]mask
	failed   mask
}

// read appends the readings of the terms that were touched. If the attributes stay as they are, a term with few segments is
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
				to = append(to, b.reading(term, contacts))
			}
		}
		f.touched[input] = 0
	}
	for _, term := range f.terms {
		to, f.crossed[term] = append(to, b.reading(term, f.crossed[term])), 0
	}
	f.inputs, f.terms = f.inputs[:0], f.terms[:0]
	return to
}

func (b *batch) reading(term int32, contacts mask) reading {
	v := b.verdict(term, contacts)
	return reading{term, contacts, [2]mask(v.is[:2]), v.failed}
}

// fewUsers are likely to rule a contact out together.
const fewUsers = 3

// passQuick returns those of some contacts who pass the quick clauses of one of some segments.
func (b *batch) passQuick(places []int32, contacts mask) (passed mask) {
	for _, place := range places {
		f := &b.net.formulas[place]
		passed |= b.pass(b.net.clauses[f.from:f.slow], masks{is: contacts &^ passed}, 0).is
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
		v.flippedFailed, b.failing = v.flippedFailed|(v.failed^was.failed)&contacts, b.failing|was.failed&contacts
		if changed := v.flipped[0] | v.flipped[1] | v.flippedFailed; changed != 0 {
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
			if b.failing != 0 {
				in = b.settle(formula.id, in, b.open(formula, f.suspected[place], in))
			}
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
		sure := b.members(formula, b.all)
		open, entered := b.open(formula, b.all, sure).is, -mask(oneIf(enter))
		in := b.settle(formula.id, masks{sure.is & entered, sure.is &^ entered}, masks{open & entered, open &^ entered})
		b.finder.move(formula.id, in.is^in.was, entered)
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

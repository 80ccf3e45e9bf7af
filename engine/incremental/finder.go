package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// finder propagates changes through the network for one batch: from touched inputs to terms, to segments, to transitions.
// Its masks are zero between uses.
type finder struct {
	touched       []mask   // by input
	inputs        []int32  // the non-zero entries of touched
	crossed       []mask   // by term: the contacts that crossed one of its edges
	terms         []int32  // the non-zero entries of crossed
	dirty         []mask   // by segment index: the contacts for which a term changed
	dirtySegments []uint64 // a bitmap of the non-zero entries of dirty
	moves         [batchRows][]transition.Move
}

func newFinder(n *network) finder {
	return finder{
		touched: make([]mask, len(n.readers)), crossed: make([]mask, len(n.terms)),
		dirty: make([]mask, len(n.formulas)), dirtySegments: make([]uint64, kernel.Words(len(n.formulas))),
	}
}

// touch marks inputs as possibly changing for contact i.
func (f *finder) touch(inputs []int32, i int) {
	for _, input := range inputs {
		if f.touched[input] == 0 {
			f.inputs = append(f.inputs, input)
		}
		f.touched[input] |= 1 << i
	}
}

// touchTerms marks terms as possibly changing for contact i.
func (f *finder) touchTerms(terms []int32, i int) {
	for _, term := range terms {
		if f.crossed[term] == 0 {
			f.terms = append(f.terms, term)
		}
		f.crossed[term] |= 1 << i
	}
}

// reading is the value of a term for the given contacts before a step.
type reading struct {
	term     int32
	contacts mask
	is       [2]mask
	failed   mask
}

// read evaluates the touched terms before the step, and appends the results. If attributes do not change, a term that few
// segments use is skipped for contacts that fail the attribute clauses of all of them.
func (b *batch) read(to []reading, attrsStay bool) []reading {
	f := &b.finder
	for _, input := range f.inputs {
		for _, term := range b.net.readers[input] {
			contacts := f.touched[input]
			if users := b.net.usersOf(term); attrsStay && len(users) <= maxUsersToPrefilter {
				contacts = b.passCheapClauses(users, contacts)
			}
			if contacts != 0 {
				to = append(to, b.reading(term, contacts))
			}
		}
		f.touched[input] = 0
	}
	for _, term := range f.terms {
		to = append(to, b.reading(term, f.crossed[term]))
		f.crossed[term] = 0
	}
	f.inputs = f.inputs[:0]
	f.terms = f.terms[:0]
	return to
}

func (b *batch) reading(term int32, contacts mask) reading {
	v := b.verdict(term, contacts)
	return reading{term, contacts, [2]mask(v.is[:2]), v.failed}
}

// maxUsersToPrefilter is the number of segments up to which all are likely to reject a contact.
const maxUsersToPrefilter = 3

// passCheapClauses returns the contacts that pass the attribute clauses of at least one of the segments.
func (b *batch) passCheapClauses(segmentIndexes []int32, contacts mask) (passed mask) {
	for _, pos := range segmentIndexes {
		f := &b.net.formulas[pos]
		passed |= b.pass(b.net.clauses[f.from:f.slow], masks{is: contacts &^ passed}, 0).is
	}
	return passed
}

// compare evaluates the terms after the step, and marks the segments of the changed ones as dirty.
func (b *batch) compare(readings []reading) {
	f := &b.finder
	for i := range readings {
		was := &readings[i]
		contacts := readings[i].contacts & b.all
		v := b.verdict(was.term, contacts)
		v.flipped[0] |= (v.is[0] ^ was.is[0]) & contacts
		v.flipped[1] |= (v.is[1] ^ was.is[1]) & contacts
		v.flippedFailed = v.flippedFailed | (v.failed^was.failed)&contacts
		b.failing = b.failing | was.failed&contacts
		if changed := v.flipped[0] | v.flipped[1] | v.flippedFailed; changed != 0 {
			for _, pos := range b.net.usersOf(was.term) {
				f.dirty[pos] |= changed
				f.dirtySegments[pos>>6] |= 1 << (pos & 63)
			}
		}
	}
}

// testDirty finds the transitions of the dirty segments, other than those in except.
func (b *batch) testDirty(except []schema.SegmentID) {
	f := &b.finder
	for pos := range scan.RowsOf(f.dirtySegments) {
		formula := &b.net.formulas[pos]
		if !slices.Contains(except, formula.id) {
			in := b.members(formula, f.dirty[pos])
			if b.failing != 0 {
				in = b.resolveUndecided(formula.id, in, b.findUndecided(formula, f.dirty[pos], in))
			}
			f.move(formula.id, in.is^in.was, in.is)
		}
		f.dirty[pos] = 0
	}
	clear(f.dirtySegments)
}

// testAll makes the contacts enter, or leave, every segment that they match.
func (b *batch) testAll(enter bool) {
	for pos := range b.net.formulas {
		formula := &b.net.formulas[pos]
		sure := b.members(formula, b.all)
		open := b.findUndecided(formula, b.all, sure).is
		entered := -mask(oneIf(enter))
		in := b.resolveUndecided(formula.id, masks{sure.is & entered, sure.is &^ entered}, masks{open & entered, open &^ entered})
		b.finder.move(formula.id, in.is^in.was, entered)
	}
}

func (f *finder) move(id schema.SegmentID, moved, entered mask) {
	for i := range scan.BitsOf(moved) {
		f.moves[i] = append(f.moves[i], transition.MoveOf(id, entered>>i&1 != 0))
	}
}

// emit sends the batch's transitions to the sink.
func (b *batch) emit(sink transition.Sink, moved *transition.Contact, deleted bool) {
	for _, row := range b.rows { // prefetch the ids, so that the cache misses overlap
		b.view.IDColumn(int(row >> 16)).Chunk().Fetch(int(row & 0xffff))
	}
	for i, row := range b.rows {
		if moves := &b.finder.moves[i]; len(*moves) > 0 || deleted {
			*moved = transition.Contact{
				Stamp:   b.clock,
				Row:     row,
				ID:      b.view.AppendID(moved.ID[:0], row),
				Deleted: deleted,
				Moves:   *moves,
			}
			sink.Add(moved)
			*moves = (*moves)[:0]
		}
	}
}

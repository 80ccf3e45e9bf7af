package operator

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// groupResults reads expressions of the groups of a table.
type groupResults struct {
	e        *execution
	results  []relational.Assignment
	compiled []*scalar.Expr
	slots    []int32
	ordinals []int32
	words    aggregate.Column
	terms    map[int]*termTexts
}

func (e *execution) newGroupResults(results []relational.Assignment) *groupResults {
	r := &groupResults{e: e, results: results, terms: map[int]*termTexts{}}
	for _, result := range results {
		compiled, err := scalar.Compile(result.X, e.env)
		e.failed = cmp.Or(e.failed, err)
		r.compiled = append(r.compiled, compiled)
	}
	return r
}

// termsAndResults reads all columns of an Aggregate from a table that knows its groups by their values.
func (e *execution) termsAndResults(op *relational.Aggregate) (*groupResults, layout) {
	var assignments []relational.Assignment
	for i, term := range op.Terms {
		assignments = append(assignments, relational.Assignment{Column: term.Column, X: &plan.GroupRef{Index: i, T: term.X.Type()}})
	}
	assignments = append(assignments, op.Results...)
	has := layoutOf()
	for _, a := range assignments {
		has.add(a.Column)
	}
	return e.newGroupResults(assignments), has
}

// produce appends the results to a batch of the groups from a slot on, and passes it on.
func (r *groupResults) produce(table *aggregate.Table, from int, b batch, next consumer) error {
	r.slots = slices.Grow(r.slots[:0], b.rows)[:b.rows]
	countFrom(asRows(r.slots), from)
	return r.produceSlots(table, b, next)
}

// produceSlots is produce for the groups that r.slots lists.
func (r *groupResults) produceSlots(table *aggregate.Table, b batch, next consumer) error {
	for i, result := range r.results {
		t := result.X.Type()
		if v, ok := r.readAtOnce(table, result.X); ok {
			b.columns = append(b.columns, v)
			continue
		}
		boxed := make([]scalar.Value, b.rows)
		group := answer.GroupRow{Table: table}
		for row, slot := range r.slots {
			group.Slot = slot
			v, err := r.compiled[i].Value(&group)
			if err := cmp.Or(err, group.Err, r.e.ctx.Err()); err != nil {
				return answer.Failure(err)
			}
			boxed[row] = v
		}
		b.columns = append(b.columns, r.e.ofBoxed(t, boxed))
	}
	return next(b)
}

// readAtOnce returns a term or a total of the slots at hand, if the table has it as words or texts.
func (r *groupResults) readAtOnce(table *aggregate.Table, x plan.Expr) (values, bool) {
	t := x.Type()
	switch x := x.(type) {
	case *plan.TotalRef:
		if table.HasBestTexts(x.Index) {
			texts := make([][]byte, len(r.slots))
			for row, slot := range r.slots {
				texts[row] = table.BestText(x.Index, slot)
			}
			return r.ofTexts(texts), true
		}
		if table.ResultWords(x.Index, r.slots, &r.words) && r.words.Scale <= schema.MaxScale {
			t.Scale = r.words.Scale
			return r.ofWords(t), true
		}
	case *plan.GroupRef:
		if t.Kind == schema.KindText {
			return r.ofTerm(table, x.Index), true
		}
		if hasOrderedWords(t) && t.Scale <= schema.MaxScale && table.ValueWords(x.Index, r.slots, &r.words) {
			return r.ofWords(t), true
		}
	}
	return values{}, false
}

// ofTerm returns a term of TEXT. Whoever keeps its codes needs the table.
func (r *groupResults) ofTerm(table *aggregate.Table, term int) values {
	if r.terms[term] == nil || r.terms[term].table != table {
		r.terms[term] = &termTexts{table: table, term: term}
	}
	r.ordinals = slices.Grow(r.ordinals[:0], len(r.slots))[:len(r.slots)]
	ordinals, valid := r.ordinals, r.e.allBits(len(r.slots))
	null := table.Ordinals(term, r.slots, ordinals)
	for row := 0; row < len(ordinals) && null >= 0; row++ {
		if ordinals[row] == null {
			clearBit(valid, row)
		}
	}
	return r.e.ofTexts(r.terms[term], append(r.e.rowList(len(ordinals)), asRows(ordinals)...), valid)
}

// ofTexts takes nil for null.
func (r *groupResults) ofTexts(texts [][]byte) values {
	valid := r.e.allBits(len(texts))
	for row, text := range texts {
		if text == nil {
			clearBit(valid, row)
		}
	}
	return r.e.ofTexts(&listedTexts{texts}, allRows[:len(texts)], valid)
}

// ofWords returns a copy of the words at hand.
func (r *groupResults) ofWords(t plan.Type) values {
	e := r.e
	copyOf := func(words []int64) []int64 { return append(vector.Buffer[int64](&e.scratch, len(words))[:0], words...) }
	words := copyOf(r.words.Words)
	var valid []uint64
	if len(r.words.Nulls) > 0 {
		valid = e.allBits(len(words))
	}
	for _, row := range r.words.Nulls {
		clearBit(valid, int(row))
		words[row] = 0
	}
	if len(r.words.Dens) > 0 {
		quotients := exact.Fractions{Nums: words, Dens: copyOf(r.words.Dens), Scale: t.Scale, Wide: r.words.Wide}
		return values{vector: e.scratch.OfFractions(quotients, valid)}
	}
	return e.ofWords(t, words, valid)
}

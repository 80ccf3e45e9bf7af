package operator

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/relational"
)

// recursion runs a Recursion.
type recursion struct {
	*relational.Recursion
	e           *execution
	first, next producer
	// rounds counts those of all runs, so that what a subquery has cached for one round is never taken for another's.
	rounds int64
	// last has the rows that the round before has added, and added those of this round.
	last, added *rowStore
	seen        *keyCoder // with Distinct
}

func (e *execution) recursion(op *relational.Recursion) producer {
	types := typesOf(e.refs(op.Columns))
	r := &recursion{Recursion: op, e: e, last: e.newStore(types), added: e.newStore(types), seen: e.newKeyCoder(types)}
	e.recursions[op.Round] = r
	r.first = e.compile(op.First, op.Columns)
	r.next = e.compile(op.Next, op.Columns)
	return r.produce
}

func (r *recursion) produce(next consumer) error {
	e := r.e
	defer r.seen.reset()
	defer r.last.reset()
	defer r.added.reset()
	add := func(b batch) error {
		defer e.release(e.mark())
		if r.Distinct {
			_, newRows, err := r.seen.number(b)
			if err != nil || len(newRows) == 0 {
				return err
			}
			b = batch{len(newRows), e.takeAll(nil, b.columns, newRows)}
		}
		if err := r.added.add(b); err != nil {
			return err
		}
		return next(b)
	}
	err := r.first(add)
	for err == nil && r.added.rows > 0 {
		r.last, r.added = r.added, r.last
		r.added.reset()
		r.rounds++
		e.row[r.Round] = scalar.Number(exact.FromInt(r.rounds))
		err = r.next(add)
	}
	return err
}

func (e *execution) lastRound(op *relational.LastRound) producer {
	round, _ := relational.ColumnOf(op.Round)
	r := e.recursions[round]
	return func(next consumer) error {
		// The columns are copied, since a SELECT may read the round in several places at once.
		return r.last.produce(func(b batch) error { return next(batch{b.rows, slices.Clone(b.columns)}) })
	}
}

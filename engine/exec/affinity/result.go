package affinity

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Result is the best partners of each value.
type Result struct {
	Passes int // that counted pairs

	query  *plan.Query
	items  *items
	rows   []pair // in the order of the answer
	memory allowance
}

// pair is a row of the answer.
type pair struct{ item, rank, partner, together uint32 }

const pairBytes = 16

// addBest keeps the best partners of the items of a table.
func (r *Result) addBest(ctx context.Context, table *pairs) error {
	a := r.query.Affinity
	var best []pair
	for row := range table.rows {
		best = best[:0]
		table.each(row, func(partner, together uint32) {
			// Partners come in their order, so one that only equals the last of a full list is behind it.
			if int64(together) < a.Least || len(best) == a.Partners && together <= best[len(best)-1].together {
				return
			}
			at, _ := slices.BinarySearchFunc(best, together, func(p pair, n uint32) int { return cmp.Or(cmp.Compare(n, p.together), -1) })
			best = slices.Insert(best[:min(len(best), a.Partners-1)], at, pair{item: table.from + uint32(row), partner: partner, together: together})
		})
		for i := range best {
			best[i].rank = uint32(i + 1)
		}
		r.rows = append(r.rows, best...)
		if err := cmp.Or(r.memory.cover(pairBytes*int64(cap(r.rows))), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// Send hands the rows to emit, in records of answer.AnswerSchema. What emit keeps it must Retain.
func (r *Result) Send(emit func(arrow.Record) error) error {
	b := gather.New(answer.AnswerSchema(r.query), answer.MaxBatchRows, answer.MaxBatchBytes)
	for rows := r.rows; len(rows) > 0; {
		for column, item := range r.query.Items {
			v, err := r.cell(rows[0], column, item.X.Type())
			if err == nil {
				_, err = b.Cell(column, &v)
			}
			if err != nil {
				return answer.Failure(err)
			}
		}
		kept := b.End(1)
		if rows = rows[kept:]; kept == 0 || b.Room() == 0 || len(rows) == 0 {
			rec := b.Take()
			err := emit(rec)
			if rec.Release(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Result) cell(p pair, column int, t plan.Type) (scalar.Value, error) {
	switch column {
	case plan.AffinityItem:
		return r.value(p.item, t), nil
	case plan.AffinityPartner:
		return r.value(p.partner, t), nil
	case plan.AffinityRank:
		return scalar.Number(exact.FromInt(int64(p.rank))), nil
	case plan.AffinityTogether:
		return scalar.Number(exact.FromInt(int64(p.together))), nil
	}
	over, under := exact.FromInt(int64(p.together)), r.items.itemCounts[p.item].units
	if column == plan.AffinityLift {
		over, _ = exact.Mul(over, exact.FromUint(r.items.units)) // 128 bits suffice
		under *= r.items.itemCounts[p.partner].units             // each has 32 bits
	}
	share, err := exact.Div(over, exact.FromUint(under))
	if err != nil {
		return scalar.Value{}, err
	}
	return answer.CellOf(scalar.Number(share), t)
}

func (r *Result) value(item uint32, t plan.Type) scalar.Value {
	if t.Kind == schema.KindText {
		return scalar.Text(string(r.items.at(item)))
	}
	return scalar.Number(exact.FromInt(intOf(r.items.at(item))))
}

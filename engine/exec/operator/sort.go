package operator

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
)

// sort keeps the wanted columns, and the keys after them.
func (e *execution) sort(op *relational.Sort, wanted []relational.ColumnID) producer {
	exprs := e.refs(wanted)
	order := e.newOrdering(op.Keys, &exprs)
	return e.sorted(e.evaluated(op.Input, exprs), typesOf(exprs), len(wanted), order, op.Limit)
}

// sorted returns a producer of the first wanted columns of the first limit rows of another, or of all rows if that is −1.
func (e *execution) sorted(input producer, types []plan.Type, wanted int, order *ordering, limit int64) producer {
	rows := e.newStore(types)
	spare := e.newStore(types)
	return func(next consumer) error {
		defer func() {
			rows.reset()
			spare.reset()
			order.release()
		}()
		err := input(func(b batch) error {
			if err := rows.add(b); err != nil || limit < 0 || int64(rows.rows-e.batchRows)/2 < limit {
				return err
			}
			// Only the first rows so far can be among the first of all. Their texts are copied, so that those of the others are freed.
			spare.internTexts(rows)
			err := order.produce(rows, limit, len(types), spare.add)
			rows, spare = spare, rows
			spare.reset()
			return err
		})
		if err != nil {
			return err
		}
		return order.produce(rows, limit, wanted, next)
	}
}

// internTexts has an empty store intern the texts of the columns for which another one does.
func (s *rowStore) internTexts(like *rowStore) {
	for i := range s.columns {
		if like.columns[i].texts.interned != nil {
			s.columns[i].texts.interned = &internedTexts{}
		}
	}
}

// placeOf returns the place of an expression in a list, to which it is added unless it is a column that the list has.
func placeOf(x plan.Expr, list *[]plan.Expr) int {
	if id, isColumn := relational.ColumnOf(x); isColumn {
		for place, other := range *list {
			if otherID, ok := relational.ColumnOf(other); ok && otherID == id && other.Type() == x.Type() {
				return place
			}
		}
	}
	*list = append(*list, x)
	return len(*list) - 1
}

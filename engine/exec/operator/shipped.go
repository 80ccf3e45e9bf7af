package operator

import (
	"cmp"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// The side of a shipped subtree on the node that was asked. shard.go has the other.

// shipment runs a Shipped.
type shipment struct {
	e       *execution
	subtree *relational.Subtree
	byKey   bool
}

func (e *execution) shipped(op *relational.Shipped, wanted []relational.ColumnID) (produce producer) {
	exprs := e.refs(wanted)
	order := e.newOrdering(op.Order, &exprs)
	sent := e.inputLayout(op, wanted, exprs...)
	s := &shipment{e: e, subtree: e.plan.SubtreeOf(op, sent.ids), byKey: op.ByKey}
	e.failed = cmp.Or(e.failed, e.attachInputs(s.subtree))
	if groups, ok := op.Input.(*relational.Aggregate); ok && groups.Partial {
		produce = s.mergedGroups(groups, wanted)
	} else {
		produce = e.projected(s.rows(sent.ids), sent, exprs)
	}
	if len(op.Order) > 0 {
		limit := int64(-1)
		if first, ok := op.Input.(*relational.Sort); ok {
			limit = first.Limit
		}
		produce = e.sorted(produce, typesOf(exprs), len(wanted), order, limit)
	}
	return produce
}

// carrying returns a plan with the subtree as its input.
func (s *shipment) carrying(q *plan.Query) *plan.Query {
	leaf := s.subtree.Tables()[0]
	q.Base = leaf.Base
	q.Schema = leaf.Schema
	q.MaxBytes = s.e.Budget
	q.Clock = s.e.plan.Clock
	q.Zone = s.e.plan.Zone
	q.Input = s.subtree
	if s.byKey {
		q.Input = &relational.KeyedSubtree{Subtree: s.subtree}
	}
	return q
}

func (s *shipment) rows(wanted []relational.ColumnID) producer {
	types := typesOf(s.e.refs(wanted))
	q := &plan.Query{Limit: -1}
	for _, t := range types {
		q.Items = append(q.Items, plan.Item{X: &plan.Const{T: sentType(t)}})
	}
	if len(q.Items) == 0 { // rows that are only counted still need a column to travel in
		q.Items = []plan.Item{{X: &plan.Const{T: plan.Of(schema.KindBool)}}}
	}
	q.Visible = len(q.Items)
	return func(next consumer) error { return s.e.readPiece(s.carrying(q), types, next) }
}

func (s *shipment) mergedGroups(op *relational.Aggregate, wanted []relational.ColumnID) producer {
	e := s.e
	results, has := e.termsAndResults(op)
	groups := e.newStore(typesOf(e.refs(has.ids)))
	produce := func(next consumer) error {
		defer groups.reset()
		// The groups are copied, because the source holds its place among the reads while it lends the table, and may begin again.
		err := e.Source.Groups(e.ctx, s.carrying(tableQuery(op)), func(table *aggregate.Table) error {
			groups.reset()
			err := e.inBatches(table.Len(), maxBatchRows, func(from, rows int) error { return results.produce(table, from, batch{rows: rows}, groups.add) })
			if err != nil {
				return err
			}
			return groups.ownTexts()
		})
		if err != nil {
			return err
		}
		return groups.produce(next)
	}
	return e.arranged(produce, has, wanted)
}

package operator

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// The side of a shipped subtree on the node that was asked. shard.go has the other.

// shipment runs a Shipped.
type shipment struct {
	*relational.Shipped
	e          *execution
	subtree    *relational.Subtree
	parameters []evaluator
	broadcasts map[*relational.Broadcast]producer
	produce    producer
}

// maxBroadcastBytes bounds the rows that travel with a subtree. Each worker builds an index of them.
const maxBroadcastBytes = 16 << 20

func (e *execution) shipped(op *relational.Shipped, wanted []relational.ColumnID) producer {
	exprs := e.refs(wanted)
	order := e.newOrdering(op.Order, &exprs)
	sent := e.inputLayout(op, wanted, exprs...)
	s := &shipment{Shipped: op, e: e, subtree: e.plan.SubtreeOf(op, sent.ids), broadcasts: map[*relational.Broadcast]producer{}}
	s.parameters = e.evaluators(e.refs(s.subtree.Parameters))
	for _, b := range relational.Leaves[*relational.Broadcast](op.Input) {
		s.broadcasts[b] = e.compile(e.plan.Broadcasts[b.Number], b.Columns)
	}
	if groups, ok := op.Input.(*relational.Aggregate); ok && groups.Partial {
		s.produce = s.mergedGroups(groups, wanted)
	} else {
		s.produce = e.projected(s.rows(sent.ids), sent, exprs)
	}
	if len(op.Order) > 0 {
		limit := int64(-1)
		if first, ok := op.Input.(*relational.Sort); ok {
			limit = first.Limit
		}
		s.produce = e.sorted(s.produce, typesOf(exprs), len(wanted), order, limit)
	}
	e.preparations = append(e.preparations, func() error {
		canShip, err := s.encodeInputs()
		if canShip || err != nil {
			return err
		}
		s.produce = e.compile(op.Unshipped, wanted)
		return e.prepare()
	})
	return func(next consumer) error { return s.produce(next) }
}

// encodeInputs gives the subtree the values of its parameters and the rows of its broadcasts. It is false if these are too many, or if a
// parameter has an error, which counts only where a row asks for it.
func (s *shipment) encodeInputs() (canShip bool, err error) {
	e := s.e
	for i, id := range s.subtree.Parameters {
		v, failed := s.parameters[i]()
		if failed != nil {
			return false, e.ctx.Err()
		}
		e.row[id] = v
	}
	s.subtree.Arguments = string(e.encode(nil, s.subtree.Parameters))
	left := min(maxBroadcastBytes, e.Budget/64)
	tooMany := newEnough()
	for broadcast, produce := range s.broadcasts {
		rows := e.newStore(typesOf(e.refs(broadcast.Columns)))
		for i := range rows.columns { // a borrowed dictionary could not travel
			if c := &rows.columns[i]; c.typ.Kind == schema.KindText {
				c.texts.interned = &internedTexts{}
			}
		}
		err := produce(func(b batch) error {
			if err := rows.add(b); err != nil || max(rows.bytes(), 8*int64(rows.rows)) <= left {
				return err
			}
			return tooMany
		})
		if err != nil {
			rows.reset()
			return false, unlessEnough(err, tooMany)
		}
		left -= rows.bytes()
		s.subtree.Broadcasts[broadcast.Number] = rows.broadcastRows()
	}
	return true, nil
}

// broadcastRows refers to the arrays of a store, which must not change any more.
func (s *rowStore) broadcastRows() relational.BroadcastRows {
	rows := relational.BroadcastRows{Count: s.rows}
	for _, c := range s.columns {
		column := relational.BroadcastColumn{Words: c.words, Nulls: c.nulls, Encoded: text.String(c.encoded)}
		if texts := c.texts.interned; texts != nil {
			column.Texts = text.String(texts.bytes)
			column.TextEnds = texts.ends
		}
		rows.Columns = append(rows.Columns, column)
	}
	return rows
}

// broadcast hands out such rows in a shard. All workers read the same arrays.
func (e *execution) broadcast(op *relational.Broadcast) producer {
	sent := e.shard.subtree.Broadcasts[op.Number]
	rows := e.newStore(typesOf(e.refs(op.Columns)))
	rows.rows = sent.Count
	for i, column := range sent.Columns {
		c := &rows.columns[i]
		c.words = column.Words
		c.nulls = column.Nulls
		c.encoded = text.Bytes(column.Encoded)
		c.isBoxed = column.Encoded != ""
		if c.typ.Kind == schema.KindText {
			c.texts.interned = &internedTexts{bytes: text.Bytes(column.Texts), ends: column.TextEnds}
		}
	}
	return rows.produce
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
	var assignments []relational.Assignment
	for i, term := range op.Terms {
		assignments = append(assignments, relational.Assignment{Column: term.Column, X: &plan.GroupRef{Index: i, T: term.X.Type()}})
	}
	assignments = append(assignments, op.Results...)
	has := layoutOf()
	for _, a := range assignments {
		has.add(a.Column)
	}
	results := e.newGroupResults(assignments)
	groups := e.newStore(typesOf(e.refs(has.ids)))
	produce := func(next consumer) error {
		defer groups.reset()
		// The groups are copied, because the source holds its place among the reads while it lends the table, and may begin again.
		err := e.Source.Groups(e.ctx, s.carrying(tableQuery(op)), func(table *aggregate.Table) error {
			groups.reset()
			return e.inBatches(table.Len(), maxBatchRows, func(from, rows int) error { return results.produce(table, from, batch{rows: rows}, groups.add) })
		})
		if err != nil {
			return err
		}
		return groups.produce(next)
	}
	return e.arranged(produce, has, wanted)
}

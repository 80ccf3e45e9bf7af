package live

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/rows"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// guardValues computes the named values that are zones and caps, for one command. The definitions, the rows and the clock all come from
// the log, so every replica finds the same. A value that cannot be computed, as by an overflow, is null and has an error.
type guardValues struct {
	definitions *Definitions
	clock       int64
	plans       map[string]boundValue // by the value's name
	last        guardValue            // the ledger asks for a value's error, and then for the value
}

// boundValue is the plan of a named value, or why it does not bind. It is empty if there is no such value.
type boundValue struct {
	query *plan.Query
	err   error
}

// guardValue is a named value of the contact in a row.
type guardValue struct {
	name  string
	row   uint32
	value schema.Value
	err   error
}

// guarded returns the shard as the guards see it at a clock.
func (s *Shard) guarded(clock int64) guardedShard {
	return guardedShard{Shard: s, values: &guardValues{definitions: s.Definitions(), clock: clock}}
}

// of returns a named value of the contact in a row.
func (g *guardValues) of(v *storage.View, row uint32, name string) guardValue {
	if g.last.name != name || g.last.row != row {
		value, err := g.compute(v, row, name)
		g.last = guardValue{name, row, value, err}
	}
	return g.last
}

func (g *guardValues) compute(v *storage.View, row uint32, name string) (value schema.Value, _ error) {
	bound := g.plan(name)
	if bound.query == nil || bound.err != nil || !v.Alive(row) {
		return value, bound.err
	}
	id, _ := v.Schema().AttrByID(schema.AttrIDOf)
	q := *bound.query
	q.Schema = v.Schema().Version
	q.Where = &plan.Cmp{Op: plan.Eq, X: names.Attr(id), Y: plan.TextConst(string(v.ID(row)))}
	program, err := rows.Compile(&q, v.Schema(), v, nil, nil)
	if err != nil {
		return value, err
	}
	err = program.Select(context.Background(), func(rec arrow.Record) error {
		cell, err := answer.ValueAt(rec.Column(0), 0, q.Items[0].X.Type().Type)
		if err == nil {
			value = cell.Clone()
		}
		return err
	})
	return value, err
}

func (g *guardValues) plan(name string) boundValue {
	if q, known := g.plans[name]; known {
		return q
	}
	if g.plans == nil {
		g.plans = map[string]boundValue{}
	}
	g.plans[name] = boundValue{}
	all := g.definitions.orNone().items
	for _, it := range all {
		if it.segment == nil || !it.segment.Value || it.segment.Name != name {
			continue
		}
		sch, tables := all.dependencies(it.segment.ID).schema()
		q, err := bind.GuardValue(name, sch, bind.Options{Clock: g.clock, Tables: tables})
		g.plans[name] = boundValue{q, err}
	}
	return g.plans[name]
}

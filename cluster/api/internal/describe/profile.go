package describe

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// profiled is a column whose statistics DESCRIBE shows: an attribute of the contacts, or a property of one event type. All statistics are
// exact. One that would exceed the statement's memory is null.
type profiled struct {
	name string
	typ  schema.Type
	x    plan.Expr
	id   bool // it is the id of the table of contacts, so all values differ

	value     schema.SegmentID // of a named value, or 0
	unnamed   bool             // the statement lists that value among all others
	relatives []plan.Relative  // to which x refers

	rows     int64 // contacts, or events
	values   int64 // that are not null
	distinct any   // int64, or nil if there are too many to count
	min, max any   // text or nil
	avg      any
	top      []topValue
	hasTop   bool // top is filled already, in descending order of the counts
}

// topValue is a frequent value; of a SET an element.
type topValue struct {
	value string
	count int64
}

// profiler computes the statistics of the columns of one table, by running queries.
type profiler struct {
	*Statement
	sch  *schema.Schema
	from schema.EventID
	top  int // how many frequent values are wanted of a column
}

// base returns an aggregate query over the table, without any columns yet. col is the one that it will ask about, or nil.
func (p *profiler) base(col *profiled) *plan.Query {
	q := &plan.Query{Base: p.sch.Base, Schema: p.sch.Version, Clock: p.Clock, Zone: p.sch.ZoneName(), From: p.from, Limit: -1, Grouped: true}
	if col != nil {
		q.Relatives = col.relatives
	}
	return q
}

// attributes returns the columns of the contacts.
func attributes(sch *schema.Schema) []*profiled {
	var cols []*profiled
	for _, a := range append(schema.SystemAttributes(), sch.Attrs...) {
		cols = append(cols, attributeColumn(a))
	}
	return cols
}

func attributeColumn(a schema.Attribute) *profiled {
	return &profiled{name: a.Name, typ: a.Type, x: &plan.Attr{ID: a.ID, T: plan.Type{Type: a.Type}}, id: a.ID == schema.AttrIDOf}
}

// properties returns the columns of an event type: the contact, the time, the id if there is one, and the rest; of a
// type of objects, which have no time, the contact and the rest.
func properties(ev *schema.EventType) []*profiled {
	var cols []*profiled
	for id := schema.PropTime; id <= schema.PropContact; id++ {
		if ev.Object && id == schema.PropTime {
			continue
		}
		if prop, _ := schema.PseudoProp(id); id != schema.PropEventID || ev.HasID {
			cols = append(cols, propertyColumn(ev, prop))
		}
	}
	for _, prop := range ev.Props {
		cols = append(cols, propertyColumn(ev, prop))
	}
	return cols
}

func propertyColumn(ev *schema.EventType, prop schema.Property) *profiled {
	return &profiled{name: prop.Name, typ: prop.Type, x: &plan.Prop{
		Name: prop.Name, ByEvent: map[schema.EventID]schema.PropID{ev.ID: prop.ID}, T: plan.Type{Type: prop.Type},
	}}
}

// Limits of what DESCRIBE looks at.
const (
	fewValues   = 10_000 // distinct values up to which the frequent ones are looked for in an overview
	maxElements = 200_000
)

// profileAll fills in all statistics of some columns, except their averages and, for the contacts of events, the frequent values.
func (p *profiler) profileAll(ctx context.Context, cols []*profiled) error {
	rows, err := p.count(ctx, nil, nil)
	if err != nil {
		return err
	}
	for _, c := range cols {
		if err := p.profileLeniently(ctx, c, rows); err != nil {
			return err
		}
		// The queries do not share a snapshot, so rows may have been added in between.
		c.rows = max(rows, c.values)
	}
	return nil
}

// profile computes the statistics of one column. rows is the size of the table.
func (p *profiler) profile(ctx context.Context, col *profiled, rows int64) error {
	switch {
	case col.id: // all ids differ, and their bounds mean nothing
		col.values = rows
		col.distinct = rows
		return nil
	case col.typ.Kind == schema.KindSet:
		return p.frequentElements(ctx, col)
	case plan.IsContact(col.x): // contacts are counted chunk by chunk, without memory for each
		col.values = rows
		return p.byAggregates(ctx, col)
	}
	// One pass that counts the rows of each value gives all statistics.
	col.hasTop = true
	err := p.byFrequencies(ctx, col)
	if !isLimit(err) {
		return err
	}
	// That has exceeded the memory. Plain aggregates need less, and give all but the frequent values.
	col.values, err = p.count(ctx, col, notNull(col))
	if err != nil {
		return err
	}
	return p.byAggregates(ctx, col)
}

func notNull(col *profiled) plan.Expr { return &plan.Not{X: &plan.IsNull{X: col.x}} }

// count returns how many rows satisfy a condition on a column; both may be nil.
func (p *profiler) count(ctx context.Context, col *profiled, where plan.Expr) (int64, error) {
	q := p.base(col)
	q.Where = where
	if p.from == 0 {
		q.Grouped = false
		q.Count = true
		n, err := p.countRows(ctx, q, p.sch)
		return int64(n), err
	}
	n := int64(0)
	t := plan.Of(schema.KindInt)
	q.Totals = []plan.Total{{Fn: plan.TotalRows, T: t}}
	q.Items = []plan.Item{{X: &plan.TotalRef{T: t}}}
	q.Visible = 1
	err := p.query(ctx, q, func(rec arrow.Record) error {
		n = rec.Column(0).(*array.Int64).Value(0)
		return nil
	})
	return n, err
}

// byAggregates computes the bounds and the distinct count of a column. It leaves the latter out if it exceeds the memory.
func (p *profiler) byAggregates(ctx context.Context, col *profiled) error {
	err := p.queryAggregates(ctx, col, true)
	if isLimit(err) {
		err = p.queryAggregates(ctx, col, false)
	}
	return err
}

// byFrequencies counts the rows of each value of a column, and takes all statistics from these counts.
func (p *profiler) byFrequencies(ctx context.Context, col *profiled) error {
	byMedian, err := p.prefersMedian(ctx, col)
	if err != nil {
		return err
	}
	q := p.groups(col)
	read := func(t *aggregate.Table) (aggregate.Frequencies, error) { return t.GroupFrequencies(0, p.top) }
	if byMedian {
		q = p.base(col)
		q.Totals = []plan.Total{{Fn: plan.TotalMedian, Percent: 50, X: col.x, T: col.x.Type()}}
		read = func(t *aggregate.Table) (aggregate.Frequencies, error) { return t.MedianFrequencies(0, 0, p.top) }
	}
	if err := p.permit(q); err != nil {
		return err
	}
	var f aggregate.Frequencies
	err = p.Node.Groups(ctx, q, p.sch, func(t *aggregate.Table) (err error) {
		f, err = read(t)
		return err
	})
	if err != nil {
		return err
	}
	col.values = int64(f.Rows)
	col.distinct = f.Distinct
	if f.Distinct > 0 && col.typ.Kind != schema.KindKey {
		col.min = string(f.Min.Append(nil))
		col.max = string(f.Max.Append(nil))
	}
	for _, x := range f.Top {
		col.top = append(col.top, topValue{string(x.Value.Append(nil)), int64(x.Rows)})
	}
	return nil
}

// prefersMedian says whether a column may have many different numbers or times. A median counts those in an array where they lie
// close together, and sorts the others, which is faster than a table of groups.
func (p *profiler) prefersMedian(ctx context.Context, col *profiled) (bool, error) {
	if kind := col.typ.Kind; kind == schema.KindText || kind == schema.KindKey || kind == schema.KindBool {
		return false, nil
	}
	a, ok := col.x.(*plan.Attr)
	if !ok {
		return true, nil
	}
	few, err := p.Node.FewValues(ctx, p.sch, a.ID, fewValues)
	return !few, err
}

// permit checks a plan against the caller's policy.
func (p *profiler) permit(q *plan.Query) error {
	err := p.Policy(p.sch).Permit(q)
	// DESCRIBE can do without what does not fit into memory. So it does not request the large budget of GROUP BY, which a node is more
	// likely to refuse.
	q.MaxBytes = answer.BudgetOf(q)
	return err
}

// query checks a plan, runs it, and passes its result to use.
func (p *profiler) query(ctx context.Context, q *plan.Query, use func(arrow.Record) error) error {
	if err := p.permit(q); err != nil {
		return err
	}
	return p.Node.Select(ctx, q, p.sch, use)
}

// addGroups adds values with their counts.
func (c *profiled) addGroups(rec arrow.Record) error {
	for i := range int(rec.NumRows()) {
		v, err := answer.ValueAt(rec.Column(0), i, c.typ)
		if err != nil {
			return err
		}
		c.top = append(c.top, topValue{string(scalar.AppendText(nil, v)), rec.Column(1).(*array.Int64).Value(i)})
	}
	return nil
}

func isLimit(err error) bool {
	var known *diag.Error
	return errors.As(err, &known) && known.Code == diag.Limit
}

// queryAggregates runs one query without GROUP BY for the minimum and the maximum of a column, and if distinct is set for its distinct
// count.
func (p *profiler) queryAggregates(ctx context.Context, col *profiled, distinct bool) error {
	q := p.base(col)
	var take []func(scalarCell)
	add := func(t plan.Total, f func(scalarCell)) {
		q.Items = append(q.Items, plan.Item{X: &plan.TotalRef{Index: len(q.Totals), T: t.T}})
		q.Totals = append(q.Totals, t)
		take = append(take, f)
	}
	if distinct {
		add(plan.Total{Fn: plan.TotalDistinct, X: col.x, T: plan.Of(schema.KindInt)}, func(c scalarCell) { col.distinct = c.value.I })
	}
	if col.typ.Kind != schema.KindKey {
		t := plan.Type{Type: col.typ}
		add(plan.Total{Fn: plan.TotalMin, X: col.x, T: t}, func(c scalarCell) { col.min = c.text() })
		add(plan.Total{Fn: plan.TotalMax, X: col.x, T: t}, func(c scalarCell) { col.max = c.text() })
	}
	q.Visible = len(q.Items)
	if q.Visible == 0 {
		return nil
	}
	return p.query(ctx, q, func(rec arrow.Record) error {
		for i, f := range take {
			v, err := answer.ValueAt(rec.Column(i), 0, q.Items[i].X.Type().Type)
			if err != nil {
				return err
			}
			f(scalarCell{v})
		}
		return nil
	})
}

// scalarCell is one cell of an answer.
type scalarCell struct{ value schema.Value }

// text returns the cell as it is shown, nil for null.
func (c scalarCell) text() any {
	if c.value.Null() {
		return nil
	}
	return string(scalar.AppendText(nil, c.value))
}

// average fills in the average of a number.
func (p *profiler) average(ctx context.Context, col *profiled) error {
	if !col.typ.Numeric() {
		return nil
	}
	t := plan.Type{Type: col.typ}
	if col.typ.Kind != schema.KindFloat {
		t = plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: uint8(min(int(col.typ.Scale)+6, schema.MaxScale))}, Quotient: true}
	}
	q := p.base(col)
	q.Totals = []plan.Total{{Fn: plan.TotalAvg, X: col.x, T: t}}
	q.Items = []plan.Item{{X: &plan.TotalRef{T: t}}}
	q.Visible = 1
	return p.query(ctx, q, func(rec arrow.Record) error {
		if a, ok := rec.Column(0).(*array.Decimal128); ok && !a.IsNull(0) {
			col.avg = a.Value(0).ToString(int32(t.Scale))
			return nil
		}
		v, err := answer.ValueAt(rec.Column(0), 0, t.Type)
		col.avg = scalarCell{v}.text()
		return err
	})
}

// frequent fills in up to limit of the most frequent values of a column.
func (p *profiler) frequent(ctx context.Context, col *profiled, limit int) error {
	if col.hasTop {
		col.top = col.top[:min(limit, len(col.top))]
		return nil
	}
	q := p.groups(col)
	q.Order = []plan.Order{{Item: 1, Desc: true}, {Item: 0}}
	q.Limit = int64(limit)
	err := p.query(ctx, q, func(rec arrow.Record) error { return col.addGroups(rec) })
	if isLimit(err) {
		return nil // too many groups
	}
	return err
}

// groups returns a plan that counts the rows of each value of a column.
func (p *profiler) groups(col *profiled) *plan.Query {
	count := plan.Of(schema.KindInt)
	q := p.base(col)
	q.Where = notNull(col)
	q.Group = []plan.Expr{col.x}
	q.Totals = []plan.Total{{Fn: plan.TotalRows, T: count}}
	q.Items = []plan.Item{{X: &plan.GroupRef{T: plan.Type{Type: col.typ}}}, {X: &plan.TotalRef{T: count}}}
	q.Visible = 2
	return q
}

// frequentElements counts the elements of a SET column. It groups by whole sets, and adds each group's count to all its elements.
func (p *profiler) frequentElements(ctx context.Context, col *profiled) (err error) {
	col.values, err = p.count(ctx, col, notNull(col))
	if err != nil {
		return err
	}
	counts := map[string]int64{}
	tooMany := diag.New(diag.Limit, diag.Span{}, "too many elements")
	err = p.query(ctx, p.groups(col), func(rec arrow.Record) error {
		for i := range int(rec.NumRows()) {
			v, err := answer.ValueAt(rec.Column(0), i, col.typ)
			if err != nil {
				return err
			}
			for _, s := range v.Set {
				counts[s] += rec.Column(1).(*array.Int64).Value(i)
			}
			if len(counts) > maxElements {
				return tooMany
			}
		}
		return nil
	})
	col.hasTop = true
	if isLimit(err) {
		return nil
	}
	for s, n := range counts {
		col.top = append(col.top, topValue{s, n})
	}
	slices.SortFunc(col.top, func(a, b topValue) int {
		return cmp.Or(cmp.Compare(b.count, a.count), cmp.Compare(a.value, b.value))
	})
	col.distinct = int64(len(counts))
	return err
}

// share returns part ÷ whole to four decimals.
func share(part, whole int64) any {
	if whole == 0 {
		return nil
	}
	return decimal128.FromI64(int64(math.Round(float64(part) / float64(whole) * 1e4)))
}

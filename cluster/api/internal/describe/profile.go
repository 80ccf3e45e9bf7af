package describe

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sort"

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

// fewValues is the number of distinct values up to which an overview looks for the frequent ones.
const fewValues = 10_000

// profileAll fills in all statistics of some columns, except their averages and perhaps the frequent values.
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
		return p.byAggregates(ctx, col)
	}
	hasMany, err := p.mayHaveManyNumbers(ctx, col)
	switch {
	case err != nil:
		return err
	case hasMany && p.top != topOfOne: // an overview shows no frequent values of such a column
		return p.byAggregates(ctx, col)
	case hasMany && col.isStored():
		err = p.byMedian(ctx, col)
	default:
		err = p.byGroups(ctx, col)
	}
	// If the counts exceed the memory, plain aggregates still give all but the frequent values.
	if isLimit(err) {
		return p.byAggregates(ctx, col)
	}
	return err
}

func (c *profiled) isStored() bool {
	switch c.x.(type) {
	case *plan.Attr, *plan.Prop:
		return true
	}
	return false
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

// byAggregates computes the count, the bounds and the distinct count of a column. It leaves the last out if it exceeds the memory.
func (p *profiler) byAggregates(ctx context.Context, col *profiled) error {
	err := p.queryAggregates(ctx, col, true)
	if isLimit(err) {
		err = p.queryAggregates(ctx, col, false)
	}
	return err
}

// byGroups takes all statistics from SELECT x, count(*) … GROUP BY x, whose rows come in the order of x.
func (p *profiler) byGroups(ctx context.Context, col *profiled) error {
	q := p.groups(col)
	if err := p.permit(q); err != nil {
		return err
	}
	col.hasTop = true
	distinct := int64(0)
	err := p.Node.SelectLent(ctx, q, p.sch, func(rec arrow.Record) error {
		values, counts := rec.Column(0), rec.Column(1).(*array.Int64).Int64Values()
		if len(counts) > 0 && col.typ.Kind != schema.KindKey {
			col.min = cmp.Or(col.min, cellText(answer.CellAt(values, 0)))
			col.max = cellText(answer.CellAt(values, len(counts)-1))
		}
		distinct += int64(len(counts))
		for i, count := range counts {
			col.values += count
			col.offerTop(values, i, count, p.top)
		}
		return nil
	})
	if err != nil {
		col.top = nil
		return err
	}
	col.distinct = distinct
	return nil
}

// byMedian takes all statistics of stored numbers or times from the counts that their median collects. Those are kept in an array
// where the values lie close together, which is faster than a table of groups, and no row is made for each value.
func (p *profiler) byMedian(ctx context.Context, col *profiled) error {
	q := p.base(col)
	q.Totals = []plan.Total{{Fn: plan.TotalMedian, Percent: 50, X: col.x, T: col.x.Type()}}
	if err := p.permit(q); err != nil {
		return err
	}
	col.hasTop = true
	var f aggregate.Frequencies
	err := p.Node.Groups(ctx, q, p.sch, func(t *aggregate.Table) (err error) {
		f, err = t.MedianFrequencies(0, 0, p.top)
		return err
	})
	if err != nil {
		return err
	}
	col.values = int64(f.Rows)
	col.distinct = f.Distinct
	col.min = cellText(f.Min)
	col.max = cellText(f.Max)
	for _, x := range f.Top {
		col.top = append(col.top, topValue{string(x.Value.Append(nil)), int64(x.Rows)})
	}
	return nil
}

// offerTop puts a value after those that are at least as frequent, and keeps the first limit of them.
func (c *profiled) offerTop(values arrow.Array, i int, count int64, limit int) {
	if len(c.top) == limit && count <= c.top[limit-1].count {
		return
	}
	at := sort.Search(len(c.top), func(i int) bool { return c.top[i].count < count })
	c.top = slices.Insert(c.top, at, topValue{string(answer.CellAt(values, i).Append(nil)), count})
	c.top = c.top[:min(limit, len(c.top))]
}

// mayHaveManyNumbers says whether a column may have many different numbers or times, for which GROUP BY is slow.
func (p *profiler) mayHaveManyNumbers(ctx context.Context, col *profiled) (bool, error) {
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
		value := answer.CellAt(rec.Column(0), i)
		c.top = append(c.top, topValue{string(value.Append(nil)), rec.Column(1).(*array.Int64).Value(i)})
	}
	return nil
}

func isLimit(err error) bool {
	var known *diag.Error
	return errors.As(err, &known) && known.Code == diag.Limit
}

// queryAggregates runs one query without GROUP BY for the count and the bounds of a column, and if distinct is set for its distinct count.
func (p *profiler) queryAggregates(ctx context.Context, col *profiled, distinct bool) error {
	q := p.base(col)
	var readers []func(arrow.Array)
	add := func(fn plan.TotalFn, t plan.Type, read func(arrow.Array)) {
		q.Items = append(q.Items, plan.Item{X: &plan.TotalRef{Index: len(q.Totals), T: t}})
		q.Totals = append(q.Totals, plan.Total{Fn: fn, X: col.x, T: t})
		readers = append(readers, read)
	}
	count := plan.Of(schema.KindInt)
	add(plan.TotalCount, count, func(a arrow.Array) { col.values = a.(*array.Int64).Value(0) })
	if distinct {
		add(plan.TotalDistinct, count, func(a arrow.Array) { col.distinct = a.(*array.Int64).Value(0) })
	}
	if col.typ.Kind != schema.KindKey {
		add(plan.TotalMin, col.x.Type(), func(a arrow.Array) { col.min = cellText(answer.CellAt(a, 0)) })
		add(plan.TotalMax, col.x.Type(), func(a arrow.Array) { col.max = cellText(answer.CellAt(a, 0)) })
	}
	q.Visible = len(q.Items)
	return p.query(ctx, q, func(rec arrow.Record) error {
		for i, read := range readers {
			read(rec.Column(i))
		}
		return nil
	})
}

// cellText returns a cell as it is shown, nil for null.
func cellText(v scalar.Value) any {
	if v.Null() {
		return nil
	}
	return string(v.Append(nil))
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
	q.Totals = []plan.Total{{Fn: plan.TotalAvg, X: col.x, T: t, MayRound: col.x.Type().IsFraction()}}
	q.Items = []plan.Item{{X: &plan.TotalRef{T: t}}}
	q.Visible = 1
	return p.query(ctx, q, func(rec arrow.Record) error {
		col.avg = cellText(answer.CellAt(rec.Column(0), 0))
		return nil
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
	err := p.query(ctx, q, col.addGroups)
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
	q.Items = []plan.Item{{X: &plan.GroupRef{T: col.x.Type()}}, {X: &plan.TotalRef{T: count}}}
	q.Visible = 2
	return q
}

// frequentElements counts the elements of a SET column.
func (p *profiler) frequentElements(ctx context.Context, col *profiled) (err error) {
	col.values, err = p.count(ctx, col, notNull(col))
	if err != nil {
		return err
	}
	q := p.groups(col)
	q.Group[0] = &plan.Unnest{X: col.x}
	q.Items[0].X = &plan.GroupRef{T: plan.Of(schema.KindText)}
	col.hasTop = true
	distinct := int64(0)
	err = p.query(ctx, q, func(rec arrow.Record) error {
		elements := rec.Column(0)
		for i, count := range rec.Column(1).(*array.Int64).Int64Values() {
			if elements.IsValid(i) {
				distinct++
				col.offerTop(elements, i, count, p.top)
			}
		}
		return nil
	})
	if isLimit(err) {
		col.top = nil
		return nil
	}
	col.distinct = distinct
	return err
}

// share returns part ÷ whole to four decimals.
func share(part, whole int64) any {
	if whole == 0 {
		return nil
	}
	return decimal128.FromI64(int64(math.Round(float64(part) / float64(whole) * 1e4)))
}

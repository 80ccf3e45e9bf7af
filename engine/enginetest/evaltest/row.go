package evaltest

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// ModelRow answers by scanning.
type ModelRow struct {
	Model   *Model
	Contact *contact
	Event   *event
}

// Attr returns an attribute of the contact.
func (r ModelRow) Attr(id schema.AttrID) schema.Value {
	if id == schema.AttrIDOf {
		return TextValue(r.Contact.ID)
	}
	return r.Contact.Attrs[id]
}

// ID returns the contact's id.
func (r ModelRow) ID() []byte { return []byte(r.Contact.ID) }

// Prop returns a property of the event; a contact has none.
func (r ModelRow) Prop(p *plan.Prop) schema.Value {
	if r.Event == nil {
		return schema.Value{}
	}
	switch id := p.ByEvent[r.Event.Type]; id {
	case 0:
		return schema.Value{}
	case schema.PropTime:
		return IntValue(schema.KindTimestamp, r.Event.Time)
	case schema.PropContact:
		return TextValue(r.Contact.ID)
	default:
		return r.Event.props[id]
	}
}

// matching returns the contact's events that a selector takes in a window, in total order.
func (r ModelRow) matching(sel *plan.Selector, w plan.Window) ([]event, error) {
	var out []event
	w, ok, err := r.narrow(w)
	if err != nil || !ok {
		return nil, err
	}
	var filter *scalar.Expr
	if sel.Filter != nil {
		filter = r.Model.compiled(sel.Filter)
	}
	for i := range r.Contact.Events {
		e := &r.Contact.Events[i]
		cut, kept := sel.Keep[e.Type]
		if !slices.Contains(sel.Events, e.Type) || e.Time < w.From || e.Time > w.To || kept && e.Time < cut {
			continue
		}
		if filter != nil {
			t, err := filter.Test(ModelRow{r.Model, r.Contact, e})
			if err != nil {
				return nil, err
			}
			if t != scalar.True {
				continue
			}
		}
		out = append(out, *e)
	}
	return out, nil
}

// Did counts the events that match.
func (r ModelRow) Did(d *plan.Did) (bool, error) {
	if _, ok, err := r.narrow(d.Window); !ok || err != nil {
		return d.Max == 0, err
	}
	events, err := r.matching(d.Sel, d.Window)
	if d.Without != nil && err == nil {
		events, err = r.without(d, events)
	}
	n := uint64(len(events))
	if d.Days {
		n = uint64(r.days(events, d.Zone))
	}
	return d.Min <= n && n <= d.Max, err
}

func (r ModelRow) days(events []event, name string) int {
	days := map[int64]bool{}
	zone := r.Model.Env.Zone
	if name != "" {
		var err error
		if zone, err = calendar.Load(name); err != nil {
			panic(err)
		}
	}
	for _, e := range events {
		days[zone.DayOf(e.Time)] = true
	}
	return len(days)
}

// Nth says whether the nth event that matches lies in the window.
func (r ModelRow) Nth(n *plan.Nth) (bool, error) {
	events, err := r.matching(n.Sel, plan.Window{From: plan.MinTime, To: Clock})
	if err != nil || len(events) == 0 || n.N > uint64(len(events)) {
		return false, err
	}
	e := events[len(events)-1]
	if n.N > 0 {
		e = events[n.N-1]
	}
	win, ok, err := r.narrow(n.Window)
	return ok && win.From <= e.Time && e.Time <= win.To, err
}

// Agg computes an aggregate from a list of its values.
func (r ModelRow) Agg(a *plan.Agg) (scalar.Value, error) {
	if _, ok, err := r.narrow(a.Window); !ok || err != nil {
		return scalar.Value{}, err
	}
	events, err := r.matching(a.Sel, a.Window)
	if err != nil {
		return scalar.Value{}, err
	}
	values := []scalar.Value{}
	if a.Prop != nil {
		for i := range events {
			if v := scalar.Of(ModelRow{r.Model, r.Contact, &events[i]}.Prop(a.Prop)); !v.Null() {
				values = append(values, v)
			}
		}
	}
	switch a.Fn {
	case plan.AggCount:
		return scalar.Number(exact.FromInt(int64(len(events)))), nil
	case plan.AggDays:
		return scalar.Number(exact.FromInt(int64(r.days(events, a.Zone)))), nil
	case plan.AggDistinct:
		slices.SortFunc(values, scalar.Compare)
		values = slices.CompactFunc(values, func(x, y scalar.Value) bool { return scalar.Compare(x, y) == 0 })
		return scalar.Number(exact.FromInt(int64(len(values)))), nil
	}
	if a.Fn >= plan.AggMedian {
		return r.measure(a, events, values)
	}
	if len(events) == 0 {
		return scalar.Value{}, nil
	}
	switch a.Fn {
	case plan.AggFirst:
		return scalar.Of(ModelRow{r.Model, r.Contact, &events[0]}.Prop(a.Prop)), nil
	case plan.AggLast:
		return scalar.Of(ModelRow{r.Model, r.Contact, &events[len(events)-1]}.Prop(a.Prop)), nil
	case plan.AggRecency:
		return scalar.Value{Value: IntValue(schema.KindDuration, Clock-events[len(events)-1].Time)}, nil
	}
	if len(values) == 0 {
		return scalar.Value{}, nil
	}
	switch a.Fn {
	case plan.AggMin:
		return slices.MinFunc(values, scalar.Compare), nil
	case plan.AggMax:
		return slices.MaxFunc(values, scalar.Compare), nil
	}
	return modelTotal(a, values)
}

func modelTotal(a *plan.Agg, values []scalar.Value) (scalar.Value, error) {
	var floats exact.FloatSum
	sum := exact.FromInt(0)
	for _, v := range values {
		if v.Num.Float() {
			floats.Add(v.Num.Float64())
			continue
		}
		var err error
		if sum, err = exact.Add(sum, v.Num); err != nil {
			return scalar.Value{}, err
		}
	}
	if values[0].Num.Float() {
		f, err := floats.Float64()
		if a.Fn == plan.AggAvg {
			f, err = floats.Mean(uint64(len(values)))
		}
		return scalar.Number(exact.FromFloat(f)), err
	}
	if a.Fn == plan.AggSum {
		return scalar.Number(sum), nil
	}
	avg, err := exact.Div(sum, exact.FromInt(int64(len(values))))
	return scalar.Number(avg), err
}

// Answer returns the ids of the contacts that satisfy x.
func (m *Model) Answer(t testing.TB, x plan.Expr) map[string]bool {
	t.Helper()
	e, err := scalar.Compile(x, m.Env)
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]bool{}
	for _, c := range m.Contacts {
		truth, err := e.Test(ModelRow{Model: m, Contact: c})
		if err != nil {
			t.Fatal(err)
		}
		if truth == scalar.True {
			out[c.ID] = true
		}
	}
	return out
}

package evaltest

import (
	"cmp"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// narrow returns the window of the row's contact; false if one of its own ends is null.
func (r ModelRow) narrow(w plan.Window) (plan.Window, bool, error) {
	if w.Own == nil {
		return w, true, nil
	}
	for i, x := range []plan.Expr{w.Own.From, w.Own.To} {
		if x == nil {
			continue
		}
		v, err := r.Model.compiled(x).Value(ModelRow{Model: r.Model, Contact: r.Contact})
		if err != nil || v.Null() {
			return w, false, err
		}
		if i == 0 {
			w.From = max(w.From, v.I)
		} else {
			w.To = min(w.To, v.I)
		}
	}
	return w, true, nil
}

// compiled compiles an expression once.
func (m *Model) compiled(x plan.Expr) *scalar.Expr {
	e := m.exprs[x]
	if e == nil {
		var err error
		if e, err = scalar.Compile(x, m.Env); err != nil {
			panic(err)
		}
		if m.exprs == nil || len(m.exprs) > 10_000 {
			m.exprs = map[plan.Expr]*scalar.Expr{}
		}
		m.exprs[x] = e
	}
	return e
}

// chosenRow is an event that is held against events chosen before it.
type chosenRow struct {
	ModelRow
	chosen map[int]*event
}

func (r chosenRow) Step(p *plan.StepProp) schema.Value {
	return ModelRow{r.Model, r.Contact, r.chosen[p.Step]}.Prop(p.Prop)
}

// takes says whether a selector takes an event after those chosen.
func (r ModelRow) takes(sel *plan.Selector, e *event, chosen map[int]*event) bool {
	if cut, ok := sel.Keep[e.Type]; ok && e.Time < cut || !slices.Contains(sel.Events, e.Type) {
		return false
	}
	if sel.Filter == nil {
		return true
	}
	t, err := r.Model.compiled(sel.Filter).Test(chosenRow{ModelRow{r.Model, r.Contact, e}, chosen})
	if err != nil {
		panic(err)
	}
	return t == scalar.True
}

func (r ModelRow) without(d *plan.Did, events []event) ([]event, error) {
	win, ok, err := r.narrow(d.Without.Window)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(events, func(e event) bool {
		for i := range r.Contact.Events {
			b := &r.Contact.Events[i]
			if ok && b.seq != e.seq && win.From <= b.Time && b.Time <= win.To && r.takes(d.Without.Sel, b, map[int]*event{0: &e}) {
				return true
			}
		}
		return false
	}), nil
}

// LastOf looks at the contact's last events.
func (r ModelRow) LastOf(x *plan.LastOf) (bool, error) {
	of, err := r.matching(x.Of, x.Window)
	if err != nil {
		return false, err
	}
	others, err := r.matching(x.Sel, x.Window)
	if err != nil {
		return false, err
	}
	of = of[max(0, len(of)-int(x.N)):]
	met := uint64(0)
	for i := range of {
		key := ModelRow{r.Model, r.Contact, &of[i]}.Prop(x.OfOn)
		if slices.ContainsFunc(others, func(e event) bool { return equalKeys(key, ModelRow{r.Model, r.Contact, &e}.Prop(x.SelOn)) }) {
			met++
		}
	}
	holds := x.Min <= met && met <= x.Max
	if x.All {
		holds = met == uint64(len(of))
	}
	return len(of) > 0 && holds != x.Not, nil
}

func equalKeys(a, b schema.Value) bool {
	if a.Null() || b.Null() {
		return false
	}
	for _, v := range []*schema.Value{&a, &b} {
		if v.Kind == schema.KindText && a.Kind != b.Kind {
			*v = IntValue(schema.KindKey, int64(xxh3.HashString(v.S)))
		}
	}
	return scalar.Compare(scalar.Of(a), scalar.Of(b)) == 0
}

// chooser tries all choices for a sequence.
type chooser struct {
	r      ModelRow
	x      *plan.Sequence
	win    plan.Window
	chosen map[int]*event
}

// Sequence tries every choice of events.
func (r ModelRow) Sequence(x *plan.Sequence) (bool, error) {
	win, ok, err := r.narrow(x.Window)
	if err != nil || !ok {
		return false, err
	}
	c := chooser{r, x, win, map[int]*event{}}
	return c.from(0, -1), nil
}

// from chooses for step i and later ones; prev is the positive step before.
func (c *chooser) from(i, prev int) bool {
	if i == len(c.x.Steps) {
		return c.holds(prev)
	}
	s := &c.x.Steps[i]
	if s.Not {
		return c.from(i+1, prev)
	}
	for k := range c.r.Contact.Events {
		e := &c.r.Contact.Events[k]
		if e.Time < c.win.From || e.Time > c.win.To || c.taken(e) || !c.follows(s, prev, e) || !c.r.takes(s.Sel, e, c.chosen) {
			continue
		}
		c.chosen[i] = e
		if c.from(i+1, i) {
			return true
		}
		delete(c.chosen, i)
	}
	return false
}

func (c *chooser) taken(e *event) bool {
	for _, o := range c.chosen {
		if o.seq == e.seq {
			return true
		}
	}
	return false
}

func (c *chooser) follows(s *plan.Step, prev int, e *event) bool {
	if prev < 0 {
		return true
	}
	was := c.chosen[prev]
	switch {
	case e.Time < was.Time:
		return false
	case s.Within != nil && e.Time > c.r.Model.Env.Zone.Add(was.Time, *s.Within):
		return false
	case c.x.Spanning != nil && e.Time > c.r.Model.Env.Zone.Add(c.chosen[0].Time, *c.x.Spanning):
		return false
	case !s.Next:
		return true
	}
	order := func(a *event) int {
		return cmp.Or(cmp.Compare(a.Time, e.Time), cmp.Compare(a.Type, e.Type), cmp.Compare(a.seq, e.seq))
	}
	var before *event
	for k := range c.r.Contact.Events {
		a := &c.r.Contact.Events[k]
		if slices.Contains(c.x.Events, a.Type) && order(a) < 0 && !c.past(a) {
			before = a
		}
	}
	return before != nil && before.seq == was.seq
}

// past says whether an event is past its time.
func (c *chooser) past(e *event) bool {
	for _, s := range c.x.Steps {
		if cut, ok := s.Sel.Keep[e.Type]; ok && e.Time < cut {
			return true
		}
	}
	return false
}

// holds looks at the steps with NOT.
func (c *chooser) holds(last int) bool {
	prev := 0
	for i := 1; i <= len(c.x.Steps); i++ {
		if i < len(c.x.Steps) && c.x.Steps[i].Not {
			continue
		}
		until := c.x.Clock
		if i < len(c.x.Steps) {
			until = c.chosen[i].Time
		}
		for k := prev + 1; k < i; k++ {
			if c.between(prev, k, until, i == len(c.x.Steps)) {
				return false
			}
		}
		prev = i
	}
	return true
}

func (c *chooser) between(prev, k int, until int64, last bool) bool {
	from := c.chosen[prev].Time
	if d := c.x.Steps[k].Within; d != nil {
		end := c.r.Model.Env.Zone.Add(from, *d)
		if last && end > until {
			return true
		}
		until = min(until, end)
	}
	earlier := map[int]*event{}
	for i, e := range c.chosen {
		if i < k {
			earlier[i] = e
		}
	}
	for i := range c.r.Contact.Events {
		e := &c.r.Contact.Events[i]
		if from <= e.Time && e.Time <= until && !c.taken(e) && c.r.takes(c.x.Steps[k].Sel, e, earlier) {
			return true
		}
	}
	return false
}

// measure is the aggregates that go by the order of values or events.
func (r ModelRow) measure(a *plan.Agg, events []event, values []scalar.Value) (scalar.Value, error) {
	slices.SortFunc(values, scalar.Compare)
	n := uint64(len(values))
	switch a.Fn {
	case plan.AggGap:
		if len(events) < 2 {
			return scalar.Value{}, nil
		}
		x, err := exact.Ratio(exact.Int(events[len(events)-1].Time-events[0].Time), exact.Int(int64(len(events)-1)), 0)
		if err != nil {
			return scalar.Value{}, err
		}
		return scalar.Milliseconds(x)
	case plan.AggShare:
		whole := *a
		whole.Sel = &plan.Selector{Events: a.Sel.Events, Keep: a.Sel.Keep}
		all, err := r.matching(whole.Sel, a.Window)
		if err != nil || len(all) == 0 {
			return scalar.Value{}, err
		}
		x, err := exact.Ratio(exact.Int(int64(len(events))), exact.Int(int64(len(all))), 0)
		return scalar.Number(x), err
	case plan.AggMedian:
		if n > 0 {
			return values[(n+1)/2-1], nil
		}
	case plan.AggLargest:
		if n >= a.N {
			return values[n-a.N], nil
		}
	case plan.AggSmallest:
		if n >= a.N {
			return values[a.N-1], nil
		}
	case plan.AggMode:
		return modelMode(values, a.Strict), nil
	}
	return scalar.Value{}, nil
}

func modelMode(values []scalar.Value, strict bool) (best scalar.Value) {
	most, tie := 0, false
	for _, v := range values {
		n := 0
		for _, o := range values {
			if scalar.Compare(v, o) == 0 {
				n++
			}
		}
		if n > most {
			best, most, tie = v, n, false
		} else if n == most && scalar.Compare(v, best) != 0 {
			tie = true
		}
	}
	if strict && tie {
		return scalar.Value{}
	}
	return best
}

package channelplan

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// RowTerms are those terms of a consent that read a contact's events or objects of one type, and nothing else. So a single row can make
// them false, as in last(consent).given, NOT DID optout or count(membership[active]) > 0.
type RowTerms struct {
	Holds plan.Expr   // all of them, for the stored rows; nil if there are none
	Times []plan.Expr // of the last events that they read
	Props []schema.PropID

	typ     *schema.EventType
	terms   []*scalar.Expr
	filters map[*plan.Selector]*scalar.Expr
}

// BindRowTerms binds the RowTerms of a channel for one type.
func BindRowTerms(ch *schema.Segment, typ *schema.EventType, env scalar.Env, sch *schema.Schema, opt bind.Options) (*RowTerms, error) {
	// A node must not stand twice in a plan, so each use has its own binding.
	var uses [3][]plan.Expr
	for i := range uses {
		terms, _, err := bindTerms(ch, sch, opt)
		if err != nil {
			return nil, err
		}
		uses[i] = slices.DeleteFunc(terms, func(term plan.Expr) bool { return !readsOnly(term, typ.ID) })
	}
	t := &RowTerms{typ: typ, filters: map[*plan.Selector]*scalar.Expr{}}
	if len(uses[0]) == 0 {
		return t, nil
	}
	t.Holds = orNull(allOf(uses[0]...))
	plan.Walk(allOf(uses[1]...), func(part plan.Expr) {
		if pick, ok := part.(*plan.Agg); ok && pick.Fn == plan.AggLast {
			t.Times = append(t.Times, pick.LastTime())
		}
	})
	for _, term := range uses[2] {
		if err := t.compile(term, env); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// readsOnly says whether a term reads the rows of a type, in ways that oneRow knows, and nothing else.
func readsOnly(term plan.Expr, typ schema.EventID) bool {
	readsType, readsMore := false, false
	plan.Walk(term, func(part plan.Expr) {
		plan.Selections(part, func(s *plan.Selector, w *plan.Window) {
			readsType = true
			readsMore = readsMore || !slices.Contains(s.Events, typ) || w.Own != nil
		})
		switch part := part.(type) {
		case *plan.Prop:
		case *plan.Did:
			readsMore = readsMore || part.Without != nil
		case *plan.Agg:
			readsMore = readsMore || part.Fn != plan.AggLast && part.Fn != plan.AggCount || part.Arg != nil
		case *plan.Attr:
			readsMore = true
		default:
			readsMore = readsMore || !isOfAttributes(part)
		}
	})
	return readsType && !readsMore
}

func (t *RowTerms) compile(term plan.Expr, env scalar.Env) error {
	compiled, err := scalar.Compile(term, env)
	t.terms = append(t.terms, compiled)
	plan.Walk(term, func(part plan.Expr) {
		prop, _ := part.(*plan.Prop)
		if pick, ok := part.(*plan.Agg); ok {
			prop = pick.Prop
		}
		if prop != nil && !slices.Contains(t.Props, prop.ByEvent[t.typ.ID]) {
			t.Props = append(t.Props, prop.ByEvent[t.typ.ID])
		}
		plan.Selections(part, func(s *plan.Selector, _ *plan.Window) {
			if s.Filter != nil && err == nil {
				t.filters[s], err = scalar.Compile(s.Filter, env)
			}
		})
	})
	return err
}

// RowAnswer is what one event or object says by itself. Both may be false.
type RowAnswer struct {
	// IsYes says that a term holds by a value of the row, or only because the row exists.
	IsYes, IsNo bool
	// IsValue says that the answer is a value of the row, as it is for last().
	IsValue bool
	// ByExisting says that a term is false which a contact without any row meets.
	ByExisting bool
}

// Answer evaluates the terms as if a contact had only one row. value returns null for a cell that is not known.
func (t *RowTerms) Answer(value func(schema.PropID) schema.Value) (a RowAnswer) {
	for _, term := range t.terms {
		row := &oneRow{RowTerms: t, value: value}
		with, err := term.Test(row)
		without, errWithout := term.Test(&oneRow{RowTerms: t})
		if err != nil || errWithout != nil {
			continue
		}
		// An object has a state, so an inactive one says no although no object at all gives the same.
		isDecisive := with != without || row.hasGivenValue || t.typ.Object && with == scalar.False
		a.IsYes = a.IsYes || isDecisive && with == scalar.True
		a.IsNo = a.IsNo || isDecisive && with == scalar.False
		a.IsValue = a.IsValue || row.hasGivenValue
		a.ByExisting = a.ByExisting || with == scalar.False && without != scalar.False
	}
	a.IsYes = a.IsYes && !a.IsNo
	return a
}

// oneRow is a contact with one event or object, or without any if value is nil.
type oneRow struct {
	scalar.NoRow
	*RowTerms
	value         func(schema.PropID) schema.Value
	hasGivenValue bool
}

var errUnknownCell = errors.New("a filter reads a cell that is not known")

func (r *oneRow) Prop(p *plan.Prop) schema.Value { return r.value(p.ByEvent[r.typ.ID]) }

// count returns 1 if a selection has the row, and otherwise 0.
func (r *oneRow) count(s *plan.Selector, w plan.Window) (uint64, error) {
	if r.value == nil {
		return 0, nil
	}
	if time := r.value(schema.PropTime); !time.Null() && time.I < w.From {
		return 0, nil
	}
	if s.Filter == nil {
		return 1, nil
	}
	switch matches, err := r.filters[s].Test(r); {
	case err != nil, matches == scalar.False:
		return 0, err
	case matches == scalar.True:
		return 1, nil
	}
	return 0, errUnknownCell
}

func (r *oneRow) Did(d *plan.Did) (bool, error) {
	n, err := r.count(d.Sel, d.Window)
	return d.Min <= n && n <= d.Max, err
}

func (r *oneRow) Agg(a *plan.Agg) (scalar.Value, error) {
	n, err := r.count(a.Sel, a.Window)
	switch {
	case a.Fn == plan.AggCount:
		return scalar.Of(schema.Value{Kind: schema.KindInt, I: int64(n)}), err
	case n == 0:
		return scalar.Value{}, err
	}
	v := r.Prop(a.Prop)
	r.hasGivenValue = r.hasGivenValue || !v.Null()
	return scalar.Of(v), nil
}

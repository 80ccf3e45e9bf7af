package incremental

import (
	"cmp"
	"fmt"
	"sort"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

const (
	// lookAhead is how far ahead a template is verified, in ms. It is below the smallest daylight saving shift, 30 minutes,
	// so the calendar cannot change a plan and change it back within it.
	lookAhead = 29 * 60_000
	// quarterHour divides all time zone offsets, so local hours change only at its multiples.
	quarterHour = 15 * 60_000
)

// template is the condition of a segment for a span of clocks. It is immutable.
type template struct {
	cond     plan.Expr // in the form for package scalar; see readClock
	key      string    // equal keys imply equal meaning
	from, to int64     // ms, both included
	history  []plan.History
}

// templateAt returns the template that holds at a clock.
func (s *Segment) templateAt(clock int64) *template {
	if s.Refresh == Exact {
		return s.exactTemplate(clock)
	}
	return s.search(clock)
}

// search builds the template at a clock, and bisects for the time at which it stops being valid.
func (s *Segment) search(clock int64) *template {
	cond, key := s.abstract(clock)
	plan.Rewrite(&cond, readClock)
	differs := func(ms int) bool {
		_, then := s.abstract(clock + int64(ms) + 1)
		return then != key
	}
	holds := lookAhead
	if differs(holds - 1) {
		holds = sort.Search(holds-1, differs)
	}
	return &template{cond, key, clock, clock + int64(holds), historyConditions(cond)}
}

// planAt returns what the template of a clock is under that clock, as a plan for engine/exec/eval.
func (s *Segment) planAt(clock int64) plan.Expr {
	cond, _ := s.abstract(clock)
	mapInstants(cond, func(v int64) int64 { return resolve(v, clock) })
	return cond
}

// abstract binds the condition and marks the instants that follow the clock. Only the binder knows what windows mean, so it
// binds again 1 ms later and sees which instants moved. The result depends only on the segment and the clock.
func (s *Segment) abstract(clock int64) (cond plan.Expr, key string) {
	cond, sides := s.bound(clock)
	later, laterSides := s.bound(clock + 1)
	now := instantsOf(cond)
	next := instantsOf(later)
	var last []int64
	i := -1
	mapInstants(cond, func(int64) int64 {
		i++
		speed := difference(now, next, i)
		if speed != 0 && speed != 1 { // it jumps at this very instant, so compare with the previous ms
			if last == nil {
				earlier, _ := s.bound(clock - 1)
				last = instantsOf(earlier)
			}
			speed = difference(last, now, i)
		}
		if speed == 1 && followsClock(origin+now[i]-clock) {
			return origin + now[i] - clock
		}
		return now[i]
	})
	if s.Refresh != Exact {
		freezer(clock-clock%s.Refresh).visit(&cond, false)
	}
	return cond, s.keyOf(cond, clock) + keyOfSides(sides, laterSides, clock)
}

// keyOfSides keeps a key from recurring within lookAhead when a folded comparison does, as in now() < today() + 5m. It
// encodes the order of each pair of operands, and each operand as a linear function of the clock.
func keyOfSides(now, next []int64, clock int64) string {
	var key []byte
	for i, side := range now {
		key = fmt.Append(key, " side", cmp.Compare(side, now[i^1]), side-difference(now, next, i)*clock)
	}
	return string(key)
}

// difference returns how far instant i moves from one plan to the next, -1 if the plans have different forms.
func difference(from, to []int64, i int) int64 {
	if len(from) != len(to) {
		return -1
	}
	return to[i] - from[i]
}

// keyOf returns the text of a plan, plus everything else that its meaning depends on.
func (s *Segment) keyOf(cond plan.Expr, clock int64) string {
	key := []byte(plan.String(cond))
	if s.Derivation >= DerivationOfCauses && mayFail(cond) {
		key = append(key, " keeps"...)
	}
	plan.Walk(cond, func(x plan.Expr) {
		if call, ok := x.(*plan.Call); ok && call.Fn == plan.FnYearsSince {
			key = fmt.Append(key, " day", s.Zone.DayOf(clock))
		}
		if look, ok := x.(*plan.Look); ok && look.Rows != nil {
			key = fmt.Append(key, " rows", look.Rows.Version())
		}
	})
	return string(key)
}

// bound binds the condition at a clock, and folds calendar functions of the clock into constants. sides has both operands of
// each folded time comparison.
func (s *Segment) bound(clock int64) (cond plan.Expr, sides []int64) {
	cond, err := s.Bind(clock)
	if err != nil {
		return unbindable, nil
	}
	plan.Rewrite(&cond, func(x plan.Expr) plan.Expr {
		folded := foldCalendar(x, clock, s.Zone)
		if c, ok := x.(*plan.Cmp); ok && folded != x {
			sides = append(sides, c.X.(*plan.Const).Value.I, c.Y.(*plan.Const).Value.I)
		}
		return folded
	})
	return cond, sides
}

// unbindable represents a condition that cannot be bound: a term that fails for everybody.
var unbindable plan.Expr = &plan.Const{T: plan.Of(schema.KindBool)}

func isUnbound(cond plan.Expr) bool {
	c, ok := cond.(*plan.Const)
	return ok && c.Value.Null()
}

// foldCalendar computes what changes in steps as the clock moves, such as hour(now()): each step is a new template then.
func foldCalendar(x plan.Expr, clock int64, zone *calendar.Zone) plan.Expr {
	if call, ok := x.(*plan.Call); ok && call.Fn == plan.FnLocalHour {
		if len(call.Args) > 1 {
			clock = call.Args[1].(*plan.Const).Value.I
		}
		return &plan.Call{Fn: call.Fn, Args: []plan.Expr{call.Args[0], plan.IntConst(schema.KindTimestamp, clock-clock%quarterHour)}, T: call.T}
	}
	constant := stepwise(x)
	plan.Parts(x, func(part *plan.Expr) {
		_, ok := (*part).(*plan.Const)
		constant = constant && ok
	})
	if !constant {
		return x
	}
	v, ok := valueOf(x, scalar.Env{Clock: clock, Zone: zone})
	if !ok {
		return x
	}
	out, err := scalar.Output(v, x.Type())
	if err != nil {
		return x
	}
	return &plan.Const{Value: out, T: x.Type()}
}

func stepwise(x plan.Expr) bool {
	switch x := x.(type) {
	case *plan.Call:
		if node, _, _ := x.Zoned(); node != nil {
			return stepwise(node)
		}
		return plan.FnDateTrunc <= x.Fn && x.Fn <= plan.FnYear
	case *plan.Cast:
		return x.T.Kind == schema.KindDate
	case *plan.Cmp:
		return isTime(x.X.Type().Kind)
	}
	return false
}

// valueOf computes an expression that reads no contact.
func valueOf(x plan.Expr, env scalar.Env) (scalar.Value, bool) {
	e, err := scalar.Compile(x, env)
	if err != nil {
		return scalar.Value{}, false
	}
	v, err := e.Value(scalar.NoRow{})
	return v, err == nil
}

// clockAttr is a pseudo-attribute that yields the clock, as a DURATION since 1970. No stored attribute has its id.
const clockAttr schema.AttrID = 0

// readClock replaces a constant that follows the clock by an expression that reads it.
func readClock(x plan.Expr) plan.Expr {
	if m, ok := x.(*plan.Member); ok && followsClock(m.Until) {
		added := &plan.Attr{ID: m.Attr, T: plan.Type{Type: schema.MemberType}}
		return &plan.IsTrue{X: &plan.Cmp{Op: plan.Le, X: added, Y: readClock(plan.IntConst(schema.KindTimestamp, m.Until))}}
	}
	c, ok := movingConst(x)
	if !ok {
		return x
	}
	clock := &plan.Attr{ID: clockAttr, T: plan.Of(schema.KindDuration)}
	return &plan.Arith{Op: plan.Add, X: plan.IntConst(c.Value.Kind, c.Value.I-origin), Y: clock, T: c.T}
}

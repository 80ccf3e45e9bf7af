package oracle

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// in returns a compiler that reckons days and months, and reads times, in the zone that a window says.
func (c *compiler) in(zoneName *ast.Literal) (*compiler, error) {
	if zoneName == nil {
		return c, nil
	}
	z, err := loadZone(zoneName.Text)
	if err != nil || zoneName.Text == "" {
		return nil, diag.New(diag.Invalid, zoneName.At, "there is no time zone %q", zoneName.Text)
	}
	inner, db := *c, *c.db
	db.zone = z
	inner.db, inner.outer = &db, c
	return &inner, nil
}

// own is the compiler for the expressions of a window: only its literals are read in the window's zone.
func (c *compiler) own() *compiler {
	if c.outer != nil {
		return c.outer
	}
	return c
}

// anchored is WITHIN d AFTER x, (x, x + d], and WITHIN d BEFORE x, [x − d, x). A DATE is compared by days.
func (c *compiler) anchored(w *ast.Window, sc scope) (func(*env) reach, error) {
	d, err := parseDuration(w.D)
	if err != nil {
		return nil, err
	}
	at, err := c.edge(w.X, sc)
	if err != nil {
		return nil, err
	}
	z := c.db.zone
	return func(en *env) reach {
		x := at(en)
		if x.null {
			return unknownReach
		}
		ms, day := c.start(x.moment), c.dayOfEdge(x)
		if w.Kind == ast.WinWithinAfter {
			return reach{lo: ms + 1, hi: d.shift(z, ms, 1) + 1, first: day + 1, last: d.shiftDay(z, day, ms, 1)}
		}
		return reach{lo: d.shift(z, ms, -1), hi: ms, first: d.shiftDay(z, day, ms, -1), last: day - 1}
	}, nil
}

// eachOf compiles IN EACH OF LAST n to its windows.
func (c *compiler) eachOf(w *ast.Window, events []*schema.EventType) ([]func(*env) reach, error) {
	c, err := c.in(w.Zone)
	if err != nil {
		return nil, err
	}
	each := w.Each
	if each.N == 0 || each.N > schema.MaxEachOf {
		return nil, diag.New(diag.Invalid, w.At, "IN EACH OF LAST takes 1 to %d", schema.MaxEachOf)
	}
	var d span
	if each.D != nil {
		if d, err = parseDuration(each.D); err != nil {
			return nil, err
		}
		if d == (span{}) {
			return nil, diag.New(diag.Invalid, w.At, "periods of no time")
		}
	}
	var out []func(*env) reach
	for i := range int64(each.N) {
		one := func(en *env) reach {
			if each.D != nil {
				return reach{lo: d.shift(c.db.zone, en.clock, -i-1) + 1, hi: d.shift(c.db.zone, en.clock, -i) + 1}
			}
			unit := strings.ToLower(each.Unit.String())
			start := startOf(unit, c.db.zone.dayOf(en.clock))
			return c.days(stepUnit(unit, start, -i-1), stepUnit(unit, start, -i))
		}
		if err := c.kept(one(&env{db: c.db, clock: c.clock}).lo, events, w); err != nil {
			return nil, err
		}
		out = append(out, one)
	}
	return out, nil
}

// kept refuses a window that reaches back beyond what is kept.
func (c *compiler) kept(lo int64, events []*schema.EventType, w *ast.Window) error {
	for _, t := range events {
		if outlived(t, lo, c.now) && !c.live {
			return diag.New(diag.Invalid, w.At, "the window reaches back beyond KEEP of %q", t.Name)
		}
	}
	return nil
}

// anniversary is ANNIVERSARY(d) in a comparison with a day, or in a window: whether some yearly return after the
// day itself fits. ok is false if the expression has none.
func (c *compiler) anniversary(e ast.Expr, sc scope) (n node, ok bool, err error) {
	switch e := e.(type) {
	case *ast.Binary:
		call, ok := anniversaryCall(e.X)
		if !ok {
			return node{}, false, nil
		}
		if e.Op != ast.OpEq {
			return node{}, true, diag.New(diag.Invalid, e.OpAt, "ANNIVERSARY takes = and windows")
		}
		n, err = c.anniversaryOn(call, e.Y, sc)
		return n, true, err
	case *ast.InWindow:
		call, ok := anniversaryCall(e.X)
		if !ok {
			return node{}, false, nil
		}
		n, err = c.anniversaryIn(call, e.Window, sc)
		return n, true, err
	}
	return node{}, false, nil
}

func anniversaryCall(e ast.Expr) (*ast.Call, bool) {
	call, ok := ast.Bare(e).(*ast.Call)
	return call, ok && strings.EqualFold(call.Fn.Name, "anniversary")
}

func (c *compiler) anniversaryOf(call *ast.Call, sc scope) (node, error) {
	if len(call.Args) != 1 {
		return node{}, diag.New(diag.Invalid, call.At, "ANNIVERSARY takes a day")
	}
	x, err := c.wants(call.Args[0], sc, kDate, kTimestamp)
	if err != nil || x.t.kind != kTimestamp {
		return x, err
	}
	return mapped(x, typ{kind: kDate}, func(_ *env, v val) val { return instant(c.db.zone.dayOf(v.i)) }), nil
}

// anniversaryOn is ANNIVERSARY(d) = day, a constant.
func (c *compiler) anniversaryOn(call *ast.Call, day ast.Expr, sc scope) (node, error) {
	x, err := c.anniversaryOf(call, sc)
	if err != nil {
		return x, err
	}
	n, err := c.expr(day, scope{noData: true})
	if err != nil {
		return n, err
	}
	if n, err = c.adapt(n, typ{kind: kDate}); err != nil {
		return n, err
	}
	if n.t.kind != kDate {
		return n, diag.New(diag.Type, n.at, "a day is expected, not %s", n.t)
	}
	return mapped(x, typ{kind: kBool}, func(en *env, v val) val {
		on := n.ev(en)
		return val{ok: on.ok, b: on.ok && returns(v.i, on.i, on.i)}
	}), nil
}

func (c *compiler) anniversaryIn(call *ast.Call, w *ast.Window, sc scope) (node, error) {
	x, err := c.anniversaryOf(call, sc)
	if err != nil {
		return x, err
	}
	if !c.fixedEnds(w) {
		return x, diag.New(diag.Invalid, w.At, "the window of an ANNIVERSARY has ends that are the same for all")
	}
	win, err := c.window(w, sc)
	return mapped(x, typ{kind: kBool}, func(en *env, v val) val {
		r := win(en)
		if r.none {
			return null
		}
		return boolean(returns(v.i, r.first, r.last))
	}), err
}

// returns says whether a yearly return of a day, after the day itself, lies in the days [first, last].
func returns(day, first, last int64) bool {
	y, m, d := civil(day)
	const years = 10_000
	for n := 1; n <= years; n++ {
		if back := dayOfCivil(y+n, m, d); first <= back && back <= last { // time.Date turns 29 February into 1 March
			return true
		}
	}
	return false
}

package oracle

import (
	"math"
	"math/big"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// sqlArity has the number of arguments of each function of this file.
var sqlArity = map[string]int{"floor": 1, "ceil": 1, "mod": 2, "sqrt": 1, "ln": 1, "exp": 1, "power": 2, "p_value": 1, "nullif": 2, "epoch": 1, "split_part": 3}

func (c *compiler) sqlFunction(fn string, e *ast.Call, sc scope) (node, error) {
	if len(e.Args) != sqlArity[fn] {
		return node{}, diag.New(diag.Invalid, e.At, "%s takes %d arguments", fn, sqlArity[fn])
	}
	args, err := c.exprs(e.Args, sc)
	if err != nil {
		return node{}, err
	}
	x := args[0]
	switch fn {
	case "nullif":
		same, err := c.comparison(ast.OpEq, x, args[1])
		return node{t: x.t, ev: func(en *env) val {
			if same.ev(en).isTrue() {
				return null
			}
			return x.ev(en)
		}}, err
	case "epoch":
		return c.epoch(x)
	case "split_part":
		return splitPart(args)
	case "floor", "ceil":
		x = inDays(x)
		args[0] = x
	}
	for _, arg := range args {
		if !arg.t.numeric() && arg.t.kind != kNull {
			return arg, diag.New(diag.Type, arg.at, "%s takes numbers", fn)
		}
	}
	switch fn {
	case "floor", "ceil":
		return whole(fn, x), nil
	case "mod":
		return remainder(x, args[1]), nil
	}
	return ofAll(typ{kind: kFloat}, args, func(en *env, vs []val) val {
		a, _ := vs[0].r.Float64()
		b, _ := vs[len(vs)-1].r.Float64()
		f := floatFunction(fn, a, b)
		if math.IsInf(f, 0) {
			return en.fail(diag.New(diag.Overflow, e.At, "the result does not fit in FLOAT"))
		}
		return val{ok: !math.IsNaN(f), r: new(big.Rat).SetFloat64(f)}
	}), nil
}

// ofAll applies a function to known values; it is null if one is not.
func ofAll(t typ, args []node, f func(*env, []val) val) node {
	return node{t: t, ev: func(en *env) val {
		var vs []val
		for _, arg := range args {
			if vs = append(vs, arg.ev(en)); !vs[len(vs)-1].ok {
				return null
			}
		}
		return f(en, vs)
	}}
}

// floatFunction is NaN for null.
func floatFunction(fn string, a, b float64) float64 {
	switch {
	case fn == "sqrt":
		return math.Sqrt(a)
	case fn == "ln" && a > 0:
		return math.Log(a)
	case fn == "exp":
		return math.Exp(a)
	case fn == "power" && (a != 0 || b >= 0):
		return math.Pow(a, b)
	case fn == "p_value":
		return math.Erfc(math.Abs(a) / math.Sqrt2)
	}
	return math.NaN()
}

func whole(fn string, x node) node {
	t := typ{kind: kInt}
	if x.t.kind == kFloat || x.t.kind == kNull {
		t = x.t
	}
	return mapped(x, t, func(_ *env, v val) val {
		below := new(big.Int).Div(v.r.Num(), v.r.Denom())
		if fn == "ceil" && !v.r.IsInt() {
			below.Add(below, big.NewInt(1))
		}
		return number(new(big.Rat).SetInt(below))
	})
}

func remainder(x, y node) node {
	t := decimalType(max(x.t.scale, y.t.scale))
	t.aggregated = !x.t.divides() && !y.t.divides()
	if t.exact = x.t.exact || y.t.exact; x.t.kind == kFloat || y.t.kind == kFloat {
		x, y, t = asFloat(x), asFloat(y), typ{kind: kFloat}
	}
	return ofAll(t, []node{x, y}, func(_ *env, vs []val) val {
		if vs[1].r.Sign() == 0 {
			return null
		}
		times := new(big.Rat).Quo(vs[0].r, vs[1].r)
		times.SetInt(new(big.Int).Quo(times.Num(), times.Denom()))
		return number(times.Sub(vs[0].r, times.Mul(times, vs[1].r)))
	})
}

func (c *compiler) epoch(x node) (node, error) {
	if x.t.kind != kDate && x.t.kind != kTimestamp && (x.t.kind != kDuration || x.calendar()) {
		return x, diag.New(diag.Type, x.at, "epoch takes a time or a duration")
	}
	return mapped(x, typ{kind: kDecimal, scale: 6, exact: true}, func(_ *env, v val) val {
		switch x.t.kind {
		case kDate:
			v = integer(v.i * dayMS)
		case kTimestamp:
			v = integer(v.i)
		}
		return number(per(v.r, 1000))
	}), nil
}

func splitPart(args []node) (node, error) {
	for i, want := range []kindOf{kText, kText, kInt} {
		if k := args[i].t.kind; k != want && k != kNull {
			return node{}, diag.New(diag.Type, args[i].at, "split_part takes two texts and a whole number")
		}
	}
	return ofAll(typ{kind: kText}, args, func(_ *env, vs []val) val {
		parts, n := []string{vs[0].s}, int(vs[2].r.Num().Int64())
		if vs[1].s != "" {
			parts = strings.Split(vs[0].s, vs[1].s)
		}
		switch {
		case n == 0:
			return null
		case n > len(parts) || -n > len(parts):
			return text("")
		case n < 0:
			return text(parts[len(parts)+n])
		}
		return text(parts[n-1])
	}), nil
}

// strictCast is CAST: it fails where TRY_CAST makes null of a value, and takes a condition for 0 or 1.
func (c *compiler) strictCast(e *ast.TryCast, sc scope) (node, error) {
	x, err := c.expr(e.X, sc)
	if err != nil {
		return x, err
	}
	if e.Type.Name == "INT" || e.Type.Name == "FLOAT" || e.Type.Name == "DECIMAL" {
		if x = inDays(x); x.t.numeric() && e.Type.Name == "DECIMAL" && len(e.Type.Args) == 0 {
			return x, nil
		}
		x = asCounted("sum", x)
	}
	if e.Type.Name == "INT" && x.t.kind == kFloat {
		x = mapped(x, x.t, func(_ *env, v val) val {
			f, _ := v.r.Float64()
			return number(new(big.Rat).SetFloat64(math.RoundToEven(f)))
		})
	}
	if e.Type.Name == "TEXT" && x.t.kind != kKey && x.t.kind != kindVersion && !x.calendar() {
		shown := shownInDays(x)
		return mapped(shown, typ{kind: kText}, func(_ *env, v val) val { return text(c.sqlTextOf(shown.t, v)) }), nil
	}
	t, f, err := c.casting(e, x)
	if err == nil && x.lit != nil && (t.kind == kDate || t.kind == kTimestamp) {
		return c.adapt(x, t)
	}
	return mapped(x, t, func(en *env, v val) val {
		if v = f(v); !v.ok {
			en.fail(diag.New(diag.Type, e.At, "a value does not fit"))
		}
		return v
	}), err
}

// unquoted is the number or the truth that a quoted constant spells, if it stands opposite to one that is no constant.
func unquoted(x node, opposite node, written ast.Expr) node {
	if _, fixed := ast.Bare(written).(*ast.Literal); x.lit == nil || fixed {
		return x
	}
	if truth := strings.ToLower(*x.lit); opposite.t.kind == kBool && (truth == "true" || truth == "t" || truth == "false" || truth == "f") {
		return constant(opposite.t, boolean(truth[0] == 't'), x.at)
	}
	digits, minus := strings.CutPrefix(*x.lit, "-")
	if !opposite.t.numeric() || digits == "" || strings.Trim(digits, "0123456789.") != "" || !numberForm.MatchString(digits) {
		return x
	}
	l := &ast.Literal{Kind: ast.LitInt, Text: digits}
	if strings.Contains(digits, ".") {
		l.Kind = ast.LitDecimal
	}
	r, t, err := numberLiteral(l)
	if err != nil {
		return x
	}
	if minus {
		r.Neg(r)
	}
	return constant(t, number(r), x.at)
}

// inDays is the number of days of a duration between two DATEs. It leaves everything else.
func inDays(x node) node {
	if !x.t.days {
		return x
	}
	return mapped(x, typ{kind: kDecimal, scale: 6, exact: true}, func(_ *env, v val) val {
		return number(new(big.Rat).Quo(v.r, integer(dayMS).r))
	})
}

// shownInDays is inDays for a column or a text, which have an INT unless the days were divided.
func shownInDays(x node) node {
	days := inDays(x)
	if x.t.days && !x.t.exact {
		days.t = typ{kind: kInt}
	}
	return days
}

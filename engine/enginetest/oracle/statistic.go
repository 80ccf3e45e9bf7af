package oracle

import (
	"math/big"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/enginetest/oracle/rank"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// within are the events that the selector names in a window; objects have no time.
func (s selector) within(en *env, r reach) []*event {
	if s.object {
		return s.events(en)
	}
	return within(s.events(en), r)
}

// aggregateWindow compiles the window of an aggregate. Objects have none, and only what needs no time is of them.
func (c *compiler) aggregateWindow(a *ast.Aggregate, fn string, sc scope, sel selector) (func(*env) reach, error) {
	switch {
	case sel.object && a.Window != nil:
		return nil, diag.New(diag.Invalid, a.Window.At, "objects have no time")
	case sel.object && slices.Contains([]string{"first", "last", "recency", "days", "gap"}, fn):
		return nil, diag.New(diag.Invalid, a.At, "objects have no order and no time")
	}
	return c.eventWindow(a.Window, sc, sel.types)
}

// checkOptions says whether the options are those of the function: mode(x.p, STRICT), largest(x.p, 3).
func checkOptions(a *ast.Aggregate, fn string) error {
	wrong := diag.New(diag.Invalid, a.At, "these are not the options of %s", fn)
	switch {
	case a.By != nil && (fn != "mode" || !hasNumber(a)):
		return wrong
	case fn == "largest" || fn == "smallest" || fn == "mode" && hasNumber(a):
		if len(a.Options) != 1 {
			return wrong
		}
		if l, ok := a.Options[0].(*ast.Literal); !ok || l.Kind != ast.LitInt || optionOf(a).Sign() <= 0 {
			return wrong
		}
		return nil
	case fn == "mode" && len(a.Options) == 1:
		if n, ok := a.Options[0].(*ast.Name); !ok || !strings.EqualFold(joinNames(n.Parts), "strict") {
			return wrong
		}
		return nil
	case len(a.Options) > 0:
		return wrong
	}
	return nil
}

// hasNumber says whether the option of an aggregate is a number.
func hasNumber(a *ast.Aggregate) bool {
	if len(a.Options) == 0 {
		return false
	}
	_, ok := a.Options[0].(*ast.Literal)
	return ok
}

// optionOf is the whole number of largest, smallest and mode.
func optionOf(a *ast.Aggregate) *big.Int {
	n, _ := new(big.Int).SetString(a.Options[0].(*ast.Literal).Text, 10)
	return n
}

// share is the matching events ÷ all of the types, both in the window; null with none of the latter.
func share(sel selector, win func(*env) reach) node {
	all := sel
	if always := constant(typ{kind: kBool}, boolean(true), diag.Span{}); sel.per != nil {
		all.per = &bundling{key: sel.per.key, value: always}
	} else {
		all.filter = always
	}
	return node{t: typ{kind: kDecimal, scale: 6, exact: true}, ev: func(en *env) val {
		r := win(en)
		if r.none {
			return null
		}
		whole, part := len(all.within(en, r)), len(sel.within(en, r))
		if whole == 0 {
			return null
		}
		return number(big.NewRat(int64(part), int64(whole)))
	}}
}

// gap is the mean time between neighbours; null under two events.
func gap(_ *env, es []*event) val {
	if len(es) < 2 {
		return null
	}
	return number(big.NewRat(es[len(es)-1].ms-es[0].ms, int64(len(es)-1)))
}

// statistic is a summary or what goes by the order of values.
func (c *compiler) statistic(fn string, t typ, a *ast.Aggregate) (typ, func(*env, []val) val, error) {
	var pick func([]val) val
	switch fn {
	case "median":
		pick = func(vs []val) val { return vs[rank.Nearest(50, len(vs))] }
	case "mode":
		pick = func(vs []val) val { return modeOf(t, vs, len(a.Options) > 0) }
	case "values":
		return valuesOf(t, a.At)
	case "largest", "smallest":
		n := optionOf(a)
		pick = func(vs []val) val {
			if n.Cmp(big.NewInt(int64(len(vs)))) > 0 {
				return null
			}
			if i := int(n.Int64()); fn == "smallest" {
				return vs[i-1]
			}
			return vs[len(vs)-int(n.Int64())]
		}
	default:
		return c.summary(fn, t, a.At)
	}
	if t.kind == kSet || t.kind == kindVersion || t.kind == kKey && fn != "mode" {
		return t, nil, diag.New(diag.Type, a.At, "there is no %s of %s", fn, t)
	}
	return t, func(_ *env, vs []val) val {
		if len(vs) == 0 {
			return null
		}
		sorted := slices.Clone(vs)
		slices.SortStableFunc(sorted, func(a, b val) int { return compare(t.kind, a, b) })
		return pick(sorted)
	}, nil
}

// valuesOf is the set of texts or of the digits of whole numbers; null of none.
func valuesOf(t typ, at diag.Span) (typ, func(*env, []val) val, error) {
	if t.kind != kText && t.kind != kInt {
		return t, nil, diag.New(diag.Type, at, "there is no set of %s", t)
	}
	return typ{kind: kSet}, func(_ *env, vs []val) val {
		var texts []string
		for _, v := range vs {
			if t.kind == kInt {
				v.s = v.r.FloatString(0)
			}
			texts = append(texts, v.s)
		}
		slices.Sort(texts)
		return val{ok: len(texts) > 0, set: slices.Compact(texts)}
	}, nil
}

// modeOf is the value that stands most often in a sorted row; of several the lowest, or none if strict.
func modeOf(t typ, sorted []val, strict bool) val {
	best, most, tied := null, 0, false
	for i := 0; i < len(sorted); {
		end := i
		for end < len(sorted) && compare(t.kind, sorted[i], sorted[end]) == 0 {
			end++
		}
		switch n := end - i; {
		case n > most:
			best, most, tied = sorted[i], n, false
		case n == most:
			tied = true
		}
		i = end
	}
	if tied && strict {
		return null
	}
	return best
}

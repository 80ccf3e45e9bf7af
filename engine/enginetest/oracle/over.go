package oracle

import (
	"math/big"
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// over is a window function. It looks at the whole frame anew for each group.
func (c *compiler) over(e *ast.Over, sc scope) (node, error) {
	if sc.g == nil || sc.g.early {
		return node{}, diag.New(diag.Invalid, e.At, "a window function stands in the list, QUALIFY or ORDER BY of groups")
	}
	inner := *sc.g
	inner.early, sc.g = true, &inner
	args, err := c.exprs(e.Args, sc)
	if err != nil {
		return node{}, err
	}
	var keys []sortKey
	terms := make([]ast.OrderItem, len(e.Partition))
	for i, x := range e.Partition {
		terms[i].X = x
	}
	for _, term := range append(terms, e.Order...) {
		n, err := c.expr(term.X, sc)
		if err != nil {
			return n, err
		}
		keys = append(keys, sortKey{node: n, desc: term.Desc, nullsFirst: term.NullsFirst})
	}
	for i := range args {
		args[i].ev = remembered(args[i].ev)
	}
	t, value, err := c.overFunction(e, args)
	var places map[*env]place
	return node{t: t, ev: func(en *env) val {
		if places == nil {
			places = placesOf(en.peers, keys, len(e.Partition))
		}
		return value(en, places[en])
	}}, err
}

// remembered computes a value once for each group.
func remembered(ev func(*env) val) func(*env) val {
	known := map[*env]val{}
	return func(en *env) val {
		if _, ok := known[en]; !ok {
			known[en] = ev(en)
		}
		return known[en]
	}
}

// place is where a group stands among those of its partition.
type place struct {
	rows       []*env // in order
	at         int
	peers      [2]int // the first row that ties with it, and the one behind the last
	ranksAhead int
}

func placesOf(groups []*env, keys []sortKey, partition int) map[*env]place {
	of, places := map[*env][]val{}, map[*env]place{}
	for _, g := range groups {
		for _, k := range keys {
			of[g] = append(of[g], k.ev(g))
		}
	}
	sorted := slices.Clone(groups)
	slices.SortStableFunc(sorted, func(a, b *env) int { return compareKeys(keys, of[a], of[b]) })
	runs := func(rows []*env, by []sortKey) (out [][]*env) {
		for i, g := range rows {
			if i == 0 || compareKeys(by, of[rows[i-1]], of[g]) != 0 {
				out = append(out, nil)
			}
			out[len(out)-1] = append(out[len(out)-1], g)
		}
		return out
	}
	for _, rows := range runs(sorted, keys[:partition]) {
		first := 0
		for ahead, peers := range runs(rows, keys) {
			for i, g := range peers {
				places[g] = place{rows, first + i, [2]int{first, first + len(peers)}, ahead}
			}
			first += len(peers)
		}
	}
	return places
}

func (p place) frame(f *ast.Frame) []*env {
	if f == nil {
		return p.rows[:p.peers[1]]
	}
	reach := func(l *ast.Literal) int {
		if l == nil {
			return len(p.rows)
		}
		n, _ := strconv.Atoi(l.Text)
		return min(n, len(p.rows))
	}
	return p.rows[max(0, p.at-reach(f.Preceding)):min(len(p.rows), p.at+reach(f.Following)+1)]
}

func (c *compiler) overFunction(e *ast.Over, args []node) (typ, func(*env, place) val, error) {
	numbered := func(f func(place) int) (typ, func(*env, place) val, error) {
		return typ{kind: kInt}, func(_ *env, p place) val { return integer(int64(f(p))) }, nil
	}
	switch fn := e.Fn.Name; {
	case len(args) == 0 && fn == "row_number":
		return numbered(func(p place) int { return p.at + 1 })
	case len(args) == 0 && fn == "rank":
		return numbered(func(p place) int { return p.peers[0] + 1 })
	case len(args) == 0 && fn == "dense_rank":
		return numbered(func(p place) int { return p.ranksAhead + 1 })
	case len(args) == 0 && fn == "count":
		return numbered(func(p place) int { return len(p.frame(e.Rows)) })
	case len(args) == 1 && fn == "ntile" && wholeOf(e.Args[0]) > 0:
		return numbered(func(p place) int { return dealt(len(p.rows), wholeOf(e.Args[0]))[p.at] })
	case len(args) == 1 && fn == "first_value":
		return args[0].t, func(_ *env, p place) val { return args[0].ev(p.frame(e.Rows)[0]) }, nil
	case len(args) >= 1 && len(args) <= 3 && (fn == "lag" || fn == "lead"):
		return c.neighbour(e, args)
	case len(args) == 1 && slices.Contains([]string{"count", "sum", "avg", "min", "max"}, fn):
		t, x, f, err := c.overTotal(e, args[0])
		return t, func(en *env, p place) val {
			var known []val
			for _, g := range p.frame(e.Rows) {
				if v := x.ev(g); v.ok {
					known = append(known, v)
				}
			}
			return f(en, known)
		}, err
	}
	return typ{}, nil, diag.New(diag.Invalid, e.At, "there is no such window function")
}

func (c *compiler) overTotal(e *ast.Over, x node) (t typ, of node, f func(*env, []val) val, err error) {
	fn := e.Fn.Name
	if fn == "count" {
		return typ{kind: kInt}, x, func(_ *env, vs []val) val { return integer(int64(len(vs))) }, nil
	}
	x = asCounted(fn, x)
	t, f, err = c.summary(fn, x.t, e.At)
	return t, x, f, err
}

// wholeOf is the whole number that is written, or −1.
func wholeOf(e ast.Expr) int {
	if l, ok := e.(*ast.Literal); ok && l.Kind == ast.LitInt {
		if n, ok := new(big.Int).SetString(l.Text, 10); ok && n.IsInt64() {
			return int(n.Int64())
		}
	}
	return -1
}

// dealt is the part of each of n rows: they are dealt out like cards, and then put in order.
func dealt(n, parts int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i%parts + 1
	}
	slices.Sort(out)
	return out
}

// neighbour is lag and lead.
func (c *compiler) neighbour(e *ast.Over, args []node) (typ, func(*env, place) val, error) {
	by, both := 1, []node{args[0], constant(typ{}, null, e.At)}
	if len(args) > 1 {
		by = wholeOf(e.Args[1])
	}
	if len(args) > 2 {
		both[1] = args[2]
	}
	if by < 0 {
		return typ{}, nil, diag.New(diag.Invalid, e.At, "how many rows away is a whole number")
	}
	if e.Fn.Name == "lag" {
		by = -by
	}
	both, t, err := c.unify(both)
	return t, func(en *env, p place) val {
		if at := p.at + by; at >= 0 && at < len(p.rows) {
			return both[0].ev(p.rows[at])
		}
		return both[1].ev(en)
	}, err
}

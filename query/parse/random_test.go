package parse

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/testseed"
)

// TestRandomTrees prints random trees of every kind of node and parses the text: it must be the same tree but
// for brackets, and its own text must hold the law of printing to the letter.
func TestRandomTrees(t *testing.T) {
	seed := testseed.Draw(t)
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 3)), made: map[reflect.Type]int{}}
	for range 5_000 {
		s := g.stmt()
		text := print.Stmt(s)
		again, err := Statement(text)
		if err != nil {
			t.Fatalf("seed %d: the printed tree does not parse: %s", seed, render(err))
		}
		law(t, again)
		unbracketed, same := withoutBrackets(s), withoutBrackets(again)
		if !reflect.DeepEqual(unbracketed, same) {
			t.Fatalf("seed %d: the tree is printed as\n%s\nand read again as\n%s", seed, text, print.Stmt(again))
		}
	}
	for _, typ := range everyNode {
		if g.made[typ] == 0 {
			t.Errorf("no %s was made", typ)
		}
	}
}

func TestNamesThatLookLikeClauses(t *testing.T) {
	for _, text := range []string{
		"SELECT count(*) FROM contacts GROUP BY waterfall NOT IN (1, 2), waterfall NOT LIKE 'a', waterfall NOT BETWEEN 1 AND 2",
		"TRACK planned FOR contacts WHERE HAS NO order ID 'w'",
		"TRACK planned FOR contacts WHERE first ID $1",
		"TRACK planned FOR contacts WHERE DID sequence ID 'w'",
		"CREATE LIVE SEGMENT s AS NEVER DID sequence REFRESH EVERY 1h",
		"SELECT id FROM contacts ORDER BY DID sequence DESC, id",
		"DELETE FROM contacts WHERE first NOW",
		"COUNT FIRST returning WITHIN 3d",
		"UPDATE contacts SET a = 1 WHERE last RETURNING id",
		"DELETE FROM visit USING where WHERE a",
		"CREATE TRIGGER t ON EVENT e WHERE last POST 'url'",
	} {
		s, err := Statement(text)
		if err != nil {
			t.Fatal(render(err))
		}
		law(t, s)
	}
}

// A tree from JSON does not say which names were quoted, so the printer must know where one would be read as a keyword.
func TestFirstColumnIsQuotedWhereItWouldBeAKeyword(t *testing.T) {
	for _, text := range []string{
		`DELETE FROM visit WHERE first RETURNING "since", *`,
		`UPDATE contacts SET a = 1 WHERE LAST RETURNING "before" - 1 IS NULL`,
		`DELETE FROM visit WHERE at_last RETURNING since`,
		`SELECT "distinct" NOT IN LIST l FROM contacts`,
		`SELECT "distinct" NOT LIKE 'a' AND b FROM contacts`,
		`SELECT "distinct" NOT BETWEEN 1 AND 2 FROM contacts`,
		`SELECT distinct IN (1, 2) FROM contacts`,
	} {
		s, err := Statement(text)
		if err != nil {
			t.Fatal(render(err))
		}
		if got := print.Stmt(withoutBrackets(s)); got != text {
			t.Errorf("%s is printed as %s", text, got)
		}
	}
}

// everyNode are the types of nodes that the generator must have made.
var everyNode = []reflect.Type{
	reflect.TypeFor[ast.Literal](), reflect.TypeFor[ast.Param](), reflect.TypeFor[ast.Name](), reflect.TypeFor[ast.Unary](),
	reflect.TypeFor[ast.Binary](), reflect.TypeFor[ast.Paren](), reflect.TypeFor[ast.Between](), reflect.TypeFor[ast.In](),
	reflect.TypeFor[ast.IsNull](), reflect.TypeFor[ast.IsDistinct](), reflect.TypeFor[ast.Has](), reflect.TypeFor[ast.SubsetOf](),
	reflect.TypeFor[ast.InWindow](), reflect.TypeFor[ast.Call](), reflect.TypeFor[ast.Aggregate](), reflect.TypeFor[ast.Case](),
	reflect.TypeFor[ast.TryCast](), reflect.TypeFor[ast.Did](), reflect.TypeFor[ast.Nth](), reflect.TypeFor[ast.KnownFor](), reflect.TypeFor[ast.Reachable](),
	reflect.TypeFor[ast.InSegment](), reflect.TypeFor[ast.Sequence](), reflect.TypeFor[ast.LastOf](), reflect.TypeFor[ast.InTop](),
	reflect.TypeFor[ast.Ntile](), reflect.TypeFor[ast.Population](), reflect.TypeFor[ast.Same](), reflect.TypeFor[ast.HasObject](),
	reflect.TypeFor[ast.Transition](), reflect.TypeFor[ast.GroupSets](),
	reflect.TypeFor[ast.Subquery](), reflect.TypeFor[ast.Exists](), reflect.TypeFor[ast.InSubquery](),
	reflect.TypeFor[ast.Count](), reflect.TypeFor[ast.Select](), reflect.TypeFor[ast.Update](), reflect.TypeFor[ast.DeleteEvents](),
	reflect.TypeFor[ast.CreateSegment](), reflect.TypeFor[ast.AlterSegment](), reflect.TypeFor[ast.Explain](), reflect.TypeFor[ast.ExplainContact](),
	reflect.TypeFor[ast.Describe](), reflect.TypeFor[ast.ShowContact](), reflect.TypeFor[ast.ShowSegmentsOf](), reflect.TypeFor[ast.ShowHistory](), reflect.TypeFor[ast.Kill](),
	reflect.TypeFor[ast.CreateCampaign](), reflect.TypeFor[ast.AlterCampaign](), reflect.TypeFor[ast.SendCampaign](), reflect.TypeFor[ast.ControlCampaign](),
	reflect.TypeFor[ast.ShowCampaigns](), reflect.TypeFor[ast.ShowEventRoles](), reflect.TypeFor[ast.Report](), reflect.TypeFor[ast.ReportLift](),
	reflect.TypeFor[ast.AlterBase](), reflect.TypeFor[ast.MergeContact](),
	reflect.TypeFor[ast.CreateBase](), reflect.TypeFor[ast.Use](), reflect.TypeFor[ast.CreateAttribute](), reflect.TypeFor[ast.CreateEvent](),
	reflect.TypeFor[ast.AlterEvent](), reflect.TypeFor[ast.Drop](), reflect.TypeFor[ast.Rename](), reflect.TypeFor[ast.Upsert](),
	reflect.TypeFor[ast.AlterTrigger](), reflect.TypeFor[ast.TestTrigger](),
	reflect.TypeFor[ast.CreateChannel](), reflect.TypeFor[ast.AlterChannel](), reflect.TypeFor[ast.DropChannel](), reflect.TypeFor[ast.ShowChannels](), reflect.TypeFor[ast.ShowRefusals](), reflect.TypeFor[ast.Subscription](),
	reflect.TypeFor[ast.CreateTrigger](), reflect.TypeFor[ast.ControlTrigger](), reflect.TypeFor[ast.ShowParked](), reflect.TypeFor[ast.ShowHeld](),
	reflect.TypeFor[ast.Track](), reflect.TypeFor[ast.DeleteContact](), reflect.TypeFor[ast.CopyFrom](), reflect.TypeFor[ast.CopyTo](),
	reflect.TypeFor[ast.Show](), reflect.TypeFor[ast.CreateObject](), reflect.TypeFor[ast.CreateLookup](), reflect.TypeFor[ast.CreateList](),
	reflect.TypeFor[ast.AlterList](), reflect.TypeFor[ast.AlterLookup](), reflect.TypeFor[ast.UpsertObject](), reflect.TypeFor[ast.DeleteObject](), reflect.TypeFor[ast.UpsertLookup](),
	reflect.TypeFor[ast.DeleteLookup](), reflect.TypeFor[ast.CreateWaterfall](), reflect.TypeFor[ast.Overlap](), reflect.TypeFor[ast.Watch](),
	reflect.TypeFor[ast.CreateValue](), reflect.TypeFor[ast.TrackContacts](), reflect.TypeFor[ast.Insert](), reflect.TypeFor[ast.LookupValue](),
	reflect.TypeFor[ast.AlterOptions](), reflect.TypeFor[ast.ShowVersions](), reflect.TypeFor[ast.DropVersions](),
	reflect.TypeFor[ast.Funnel](), reflect.TypeFor[ast.Affinity](),
	reflect.TypeFor[ast.Unsuppress](), reflect.TypeFor[ast.DeleteContacts](), reflect.TypeFor[ast.CreateSource](), reflect.TypeFor[ast.ControlSource](), reflect.TypeFor[ast.ShowSourceParked](),
}

// withoutBrackets returns a copy of a tree without Paren nodes, positions and quotes.
func withoutBrackets(s ast.Stmt) ast.Stmt {
	out, _ := plain(reflect.ValueOf(s)).Interface().(ast.Stmt)
	bare(reflect.ValueOf(out))
	return out
}

func plain(v reflect.Value) reflect.Value {
	switch v.Kind() {
	case reflect.Interface:
		if v.IsNil() {
			return v
		}
		if x, ok := v.Interface().(ast.Expr); ok {
			return plain(reflect.ValueOf(ast.Bare(x)))
		}
		return plain(v.Elem())
	case reflect.Pointer:
		if v.IsNil() {
			return v
		}
		out := reflect.New(v.Type().Elem())
		out.Elem().Set(plain(v.Elem()))
		return out
	case reflect.Slice:
		if v.Len() == 0 {
			return reflect.Zero(v.Type()) // nothing and a list of nothing are written alike
		}
		out := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		for i := range v.Len() {
			out.Index(i).Set(plain(v.Index(i)))
		}
		return out
	case reflect.Struct:
		out := reflect.New(v.Type()).Elem()
		for i := range v.NumField() {
			out.Field(i).Set(plain(v.Field(i)))
		}
		return out
	}
	return v
}

// generator makes random trees. Names are keywords more often than not.
type generator struct {
	*rand.Rand
	made map[reflect.Type]int
}

const maxRandomDepth = 6

func (g *generator) one(n int) bool { return g.IntN(n) == 0 }

func choose[T any](g *generator, xs ...T) T { return xs[g.IntN(len(xs))] }

func several[T any](g *generator, min, max int, one func() T) []T {
	out := make([]T, min+g.IntN(max-min+1))
	for i := range out {
		out[i] = one()
	}
	return out
}

func (g *generator) note(v any) { g.made[reflect.TypeOf(v).Elem()]++ }

var contextual = func() []string {
	words := strings.Fields("asc desc refresh every contact contacts count json spanning waterfall rest start strict periods calendar zone to by limit first " +
		"over nulls having set id at now on key mode share gap median ntile population english format analyze static live add remove")
	return append(words, lex.Words()...)
}()

func (g *generator) ident() ast.Ident {
	switch g.IntN(4) {
	case 0:
		return ast.Ident{Name: choose(g, "a", "b", "purchase", "x1", "Order Completed", "$value", `q"q`, "żółw", "1st", "a.b", "a--b")}
	case 1:
		return ast.Ident{Name: choose(g, contextual...)}
	}
	return ast.Ident{Name: strings.ToLower(choose(g, contextual...)), Quoted: g.one(3)}
}

func (g *generator) identPtr() *ast.Ident { n := g.ident(); return &n }

func (g *generator) name() *ast.Name { return &ast.Name{Parts: several(g, 1, 1+g.IntN(3), g.ident)} }

func (g *generator) number() *ast.Literal {
	kind := choose(g, ast.LitInt, ast.LitDecimal, ast.LitFloat)
	return &ast.Literal{Kind: kind, Text: map[ast.LitKind]string{ast.LitInt: "5", ast.LitDecimal: "2.50", ast.LitFloat: "1e3"}[kind]}
}

func (g *generator) text() *ast.Literal {
	return &ast.Literal{Kind: ast.LitText, Text: choose(g, "", "a", "it's", "2026-04-01", "--", "ż")}
}

func (g *generator) duration() *ast.Literal {
	return &ast.Literal{Kind: ast.LitDuration, Text: choose(g, "30d", "0.25h", "3mo", "1y", "500ms")}
}

func (g *generator) literal() *ast.Literal {
	switch g.IntN(6) {
	case 0:
		return g.text()
	case 1:
		return g.duration()
	case 2:
		return &ast.Literal{Kind: ast.LitNull}
	case 3:
		return &ast.Literal{Kind: ast.LitBool, Text: choose(g, "TRUE", "FALSE")}
	case 4:
		return &ast.Literal{Kind: ast.LitPercent, Text: "40"}
	}
	return g.number()
}

func (g *generator) key() ast.Expr {
	if g.one(3) {
		return g.noted(&ast.Param{Name: choose(g, "1", "id")})
	}
	return g.text()
}

// instant is an expression that may stand after SINCE, BEFORE and DURING.
func (g *generator) instant(d int) ast.Expr {
	switch g.IntN(4) {
	case 0:
		return g.text()
	case 1:
		return g.aggregate(d - 1)
	case 2:
		return withSign(&ast.Binary{Op: choose(g, ast.OpAdd, ast.OpSub), X: g.name(), Y: g.expr(d - 1)})
	}
	return g.name()
}

func (g *generator) noted(x ast.Expr) ast.Expr { g.note(x); return x }

// expr makes a condition or a value: any may stand where any other does, in brackets if need be.
func (g *generator) expr(d int) ast.Expr {
	if d <= 0 || g.one(4) {
		switch g.IntN(3) {
		case 0:
			return g.noted(g.literal())
		case 1:
			return g.noted(&ast.Param{Name: "1"})
		}
		return g.noted(g.name())
	}
	return g.noted(choose(g, g.operation, g.test, g.test, g.call, g.behaviour, g.behaviour, g.relation)(d - 1))
}

func (g *generator) exprs(d, min int) []ast.Expr {
	return several(g, min, 3, func() ast.Expr { return g.expr(d) })
}

func (g *generator) optional(d int) ast.Expr {
	if g.one(2) {
		return nil
	}
	return g.expr(d)
}

func (g *generator) operation(d int) ast.Expr {
	switch g.IntN(4) {
	case 0:
		return &ast.Unary{Op: choose(g, ast.OpNot, ast.OpNeg), X: g.expr(d)}
	case 1:
		return &ast.Paren{X: g.expr(d)}
	}
	b := &ast.Binary{Op: ast.Op(g.IntN(int(ast.OpNeg))), X: g.expr(d), Y: g.expr(d)}
	if b.Op == ast.OpNot {
		b.Op = ast.OpAnd
	}
	b.Not = b.Op >= ast.OpLike && b.Op <= ast.OpContains && g.one(2)
	if b.Op == ast.OpAdd || b.Op == ast.OpSub {
		return withSign(b) // the parser makes no other tree of x + -3mo
	}
	return b
}

func (g *generator) test(d int) ast.Expr {
	not := g.one(2)
	switch g.IntN(7) {
	case 0:
		return &ast.Between{X: g.expr(d), Lo: g.expr(d), Hi: g.expr(d), Not: not}
	case 1:
		if g.one(3) {
			return &ast.In{X: g.expr(d), List: g.identPtr(), Not: not}
		}
		return &ast.In{X: g.expr(d), Values: g.exprs(d, 1), Not: not}
	case 2:
		return &ast.IsNull{X: g.expr(d), Not: not}
	case 3:
		return &ast.IsDistinct{X: g.expr(d), Y: g.expr(d), Not: not}
	case 4:
		return &ast.SubsetOf{X: g.expr(d), Y: g.expr(d)}
	case 5:
		return &ast.InWindow{X: g.tested(d), Window: g.window(d)}
	}
	h := &ast.Has{X: g.expr(d), Mode: ast.HasMode(g.IntN(4))}
	h.Bracketed = h.Mode != ast.HasOne && g.one(2)
	h.Values = g.exprs(d, 1)
	if !h.Bracketed {
		h.Values = h.Values[:1]
		if h.Mode != ast.HasOne { // what begins with a bracket would be a list
			h.Values[0] = g.noted(g.name())
		}
	}
	return h
}

// tested is what a window may test: no calculation with numbers of events.
func (g *generator) tested(d int) ast.Expr {
	x := g.expr(d)
	if _, ok := pushWindow(&ast.Paren{X: x}, &ast.Window{}); ok {
		return g.name()
	}
	return x
}

func (g *generator) call(d int) ast.Expr {
	switch g.IntN(4) {
	case 0:
		c := &ast.Case{Whens: several(g, 1, 2, func() ast.When { return ast.When{Cond: g.expr(d), Then: g.expr(d)} }), Else: g.optional(d)}
		return c
	case 1:
		return &ast.TryCast{X: g.expr(d), Type: g.typeName()}
	}
	return &ast.Call{Fn: ast.Ident{Name: choose(g, "lower", "now", "anniversary", "local_hour", "coalesce")}, Args: g.exprs(d, 0)}
}

func (g *generator) typeName() ast.TypeName {
	return choose(g, ast.TypeName{Name: "TEXT"}, ast.TypeName{Name: "DECIMAL", Args: []int{18, 3}})
}

func (g *generator) selector(d int) *ast.Selector {
	s := &ast.Selector{Any: g.one(8)}
	if !s.Any {
		s.Events = several(g, 1, 1+g.IntN(3), g.ident)
	}
	s.Filter = g.optional(d)
	return s
}

func (g *generator) aggregate(d int) ast.Expr {
	a := &ast.Aggregate{Fn: ast.Ident{Name: choose(g, "count", "sum", "first", "last", "mode", "share", "largest", "gap", "median", "days")}}
	switch g.IntN(8) {
	case 0:
		a.Star = true
		return a
	case 1:
		a.Distinct = g.one(2)
		a.Arg = &ast.Binary{Op: ast.OpMul, X: g.name(), Y: g.expr(d)}
		return a
	}
	a.Sel = g.selector(d)
	a.Distinct = g.one(8) && len(a.Sel.Events) == 1
	a.Prop = several(g, 0, 2, g.ident)
	a.Pick = several(g, 0, 1, g.ident)
	if g.one(2) {
		a.Window = g.window(d)
	}
	if g.one(4) {
		a.Options = []ast.Expr{g.number()}
	} else if a.Fn.Name == "mode" {
		a.Options = []ast.Expr{&ast.Name{Parts: []ast.Ident{{Name: "STRICT"}}}}
	}
	return a
}

func (g *generator) behaviour(d int) ast.Expr {
	never := g.one(4)
	not := !never && g.one(4)
	switch g.IntN(8) {
	case 0:
		return g.aggregate(d)
	case 1:
		return &ast.Nth{N: choose[uint64](g, 0, 1, 2, 11, 23), Sel: g.selector(d), Window: g.window(d)}
	case 2:
		return choose[ast.Expr](g, &ast.KnownFor{Duration: g.duration()}, &ast.Reachable{Channel: g.ident()})
	case 3:
		return g.lastOf(d, not, never)
	case 4, 5:
		return g.sequence(d, not, never)
	}
	x := &ast.Did{Not: not, Never: never, Sel: g.selector(d)}
	if !not && !never && g.one(2) {
		x.Freq = g.frequency()
	}
	if g.one(2) {
		x.Window = g.window(d)
	}
	if g.one(3) {
		x.Without = &ast.Without{Sel: g.selector(d)}
		if g.one(2) {
			x.Without.Window = g.window(d)
		}
		if g.one(2) {
			x.As = g.identPtr()
		}
	}
	return x
}

func (g *generator) frequency() *ast.Frequency {
	f := &ast.Frequency{Bound: ast.Bound(g.IntN(6)), N: g.Uint64N(4), Days: g.one(3)}
	if f.Bound == ast.BoundBetween {
		f.Days, f.M = false, f.N+2
	}
	return f
}

func (g *generator) lastOf(d int, not, never bool) ast.Expr {
	x := &ast.LastOf{Not: not, Never: never, Sel: g.selector(d), Mode: ast.LastMode(g.IntN(4)), Last: 5, Of: g.selector(d), On: g.ident()}
	if x.Mode == ast.LastAtLeast {
		x.N = 2
	}
	return x
}

func (g *generator) sequence(d int, not, never bool) ast.Expr {
	x := &ast.Sequence{Not: not, Never: never}
	for i := range 1 + g.IntN(4) {
		s := ast.Step{Sel: g.selector(d)}
		if i > 0 {
			s.Not = g.one(3)
			s.Next = !s.Not && g.one(3)
			if g.one(3) {
				s.Window = &ast.Window{Kind: ast.WinWithin, D: g.duration()}
			}
		}
		if g.one(3) {
			s.As = g.identPtr()
		}
		x.Steps = append(x.Steps, s)
	}
	if g.one(3) {
		x.Spanning = g.duration()
	}
	if g.one(3) {
		x.Window = g.window(d)
	}
	return x
}

func (g *generator) window(d int) *ast.Window {
	w := &ast.Window{Kind: ast.WindowKind(g.IntN(int(ast.WinEachOf) + 1))}
	switch w.Kind {
	case ast.WinSince, ast.WinBefore:
		w.X = g.instant(d)
	case ast.WinDuring:
		w.Period = g.period(d)
	case ast.WinEachOf:
		w.Each = &ast.EachOf{N: 1 + g.Uint64N(3)}
		if g.one(2) {
			w.Each.D = g.duration()
		} else {
			w.Each.Unit = ast.Unit(g.IntN(5))
		}
	default:
		w.D = g.duration()
		if w.Kind == ast.WinBetweenAgo {
			w.D2 = g.duration()
		}
		if w.Kind == ast.WinWithinAfter || w.Kind == ast.WinWithinBefore {
			w.X = g.expr(d)
		}
	}
	if g.one(4) {
		w.Zone = &ast.Literal{Kind: ast.LitText, Text: "Europe/Paris"}
	}
	return w
}

func (g *generator) period(d int) *ast.Period {
	p := &ast.Period{Kind: ast.PeriodKind(g.IntN(5))}
	switch p.Kind {
	case ast.PeriodThis:
		p.Unit = ast.Unit(g.IntN(5))
	case ast.PeriodLast:
		p.Unit, p.N = ast.Unit(g.IntN(5)), 1+g.Uint64N(3)
	case ast.PeriodRange:
		p.X = g.instant(d)
		if g.one(2) {
			p.Y = g.instant(d)
		}
	}
	return p
}

func (g *generator) segmentName() ast.SegmentName {
	n := ast.SegmentName{Name: g.ident()}
	if g.one(3) {
		n.Part = g.identPtr()
	}
	return n
}

func (g *generator) relation(d int) ast.Expr {
	switch g.IntN(8) {
	case 0:
		return &ast.InTop{Bottom: g.one(2), N: g.number(), Percent: g.one(2), By: g.expr(d), Among: g.optional(d)}
	case 1:
		return &ast.Ntile{N: 4, X: g.expr(d), Desc: g.one(2), Among: g.optional(d)}
	case 2:
		return &ast.Population{Fn: ast.Ident{Name: choose(g, "avg", "p75", "count")}, X: g.expr(d), Among: g.optional(d)}
	case 3, 4:
		return &ast.Same{Mode: ast.SameMode(g.IntN(4)), Attr: *g.name(), Cond: g.expr(d)}
	case 5:
		s := g.selector(d)
		if s.Any {
			s.Any, s.Events = false, []ast.Ident{g.ident()}
		}
		return &ast.HasObject{No: g.one(2), Sel: s}
	case 6:
		return &ast.Transition{Left: g.one(2), Segment: g.segmentName(), Window: g.window(d)}
	}
	return g.inSegment(d)
}

func (g *generator) inSegment(d int) *ast.InSegment {
	x := &ast.InSegment{Any: g.one(3)}
	if x.Any {
		x.Names = several(g, 1, 3, g.segmentName)
		return x
	}
	x.Names = []ast.SegmentName{g.segmentName()}
	switch g.IntN(3) {
	case 0:
		x.AsOf = g.expr(d)
	case 1:
		x.For = g.duration()
	}
	return x
}

// Other seeds of TestRandomTrees have found these.
func TestClauseEndsAConditionAfterAnAmbiguousName(t *testing.T) {
	for _, condition := range []string{"first", "last", "HAS a"} {
		for _, frame := range []string{
			"ALTER CAMPAIGN c FOR %s UNSET (at)",
			"ALTER CAMPAIGN c FOR %s SET (holdout = 5)",
			"ALTER TRIGGER t ON EVENT e WHERE %s POST 'url'",
			"DELETE FROM contacts WHERE %s RETURNING id",
			"DELETE FROM contacts WHERE %s NOW",
		} {
			text := fmt.Sprintf(frame, condition)
			if s, err := Statement(text); err != nil || print.Stmt(s) != text {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}

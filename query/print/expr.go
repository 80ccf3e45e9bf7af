package print

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// level is how tightly an expression binds, loosest first.
type level int

const (
	levelOr level = iota
	levelAnd
	levelNot
	levelCompare
	levelSum
	levelTerm
	levelFactor
	levelBrackets // binds tighter than anything without brackets
)

func levelOf(x ast.Expr) level {
	switch x := x.(type) {
	case *ast.Binary:
		return opLevel(x.Op)
	case *ast.Unary:
		if x.Op == ast.OpNot {
			return levelNot
		}
	case *ast.Between, *ast.In, *ast.IsNull, *ast.IsDistinct, *ast.Has, *ast.SubsetOf, *ast.InWindow,
		*ast.Did, *ast.Nth, *ast.KnownFor, *ast.InSegment, *ast.Reachable, *ast.Sequence, *ast.LastOf, *ast.InTop, *ast.HasObject,
		*ast.Transition, *ast.InSubquery:
		return levelCompare
	case *ast.Call:
		if ast.TreeParam(x) != nil {
			return levelCompare
		}
	case *ast.Same:
		if x.Mode != ast.SameCount {
			return levelCompare
		}
	}
	return levelFactor
}

func opLevel(op ast.Op) level {
	switch {
	case op == ast.OpOr:
		return levelOr
	case op == ast.OpAnd:
		return levelAnd
	case op < ast.OpAdd:
		return levelCompare
	case op <= ast.OpSub:
		return levelSum
	}
	return levelTerm
}

// expr writes an expression that stands where at least the given level is needed, in brackets if it
// binds more loosely.
func (p *printer) expr(x ast.Expr, min level) {
	if _, paren := x.(*ast.Paren); levelOf(x) < min && !paren {
		p.WriteByte('(')
		defer p.WriteByte(')')
	}
	switch x := x.(type) {
	case *ast.Binary:
		p.binary(x)
	case *ast.Unary:
		p.unary(x)
	case *ast.Paren:
		p.WriteByte('(')
		p.expr(x.X, levelOr)
		p.WriteByte(')')
	case *ast.Literal:
		p.literal(x)
	case *ast.Param:
		p.param(x)
	case *ast.Name:
		p.fullName(x)
		p.nameEnd = p.Len()
	case *ast.Call:
		p.call(x)
	case *ast.Aggregate:
		p.aggregate(x)
	case *ast.EventProp:
		p.selector(x.Sel)
		p.suffix(x.Prop)
	case *ast.LookupValue:
		p.dotted([]ast.Ident{x.Lookup})
		p.optional("[", x.Key, levelOr)
		p.WriteByte(']')
		p.suffix(x.Column)
	case *ast.Case:
		p.caseOf(x)
	case *ast.Filtered:
		p.filtered(x)
	case *ast.Over:
		p.over(x)
	case *ast.TryCast:
		p.flag(!x.Strict, "TRY_")
		p.WriteString("CAST(")
		p.expr(x.X, levelSum)
		p.WriteString(" AS ")
		p.typeOfCast(x)
		p.WriteByte(')')
	case *ast.Did:
		p.did(x)
	case *ast.Nth:
		p.nth(x)
	case *ast.Reachable:
		p.named("REACHABLE BY ", x.Channel)
	case *ast.KnownFor:
		p.words("KNOWN FOR ", x.Duration.Text)
	case *ast.InSegment:
		p.inSegment(x)
	case *ast.Subquery, *ast.Exists, *ast.InSubquery:
		p.subquery(x)
	default:
		if !p.relation(x) {
			p.comparison(x)
		}
	}
}

func (p *printer) fullName(x *ast.Name) {
	if first := x.Parts[0]; x == p.quoted {
		p.name(quotedKeyword(first))
	} else {
		p.leading(first)
	}
	if len(x.Parts) > 1 {
		p.WriteByte('.')
		p.dotted(x.Parts[1:])
	}
}

// beforeWindow is the level that an expression needs directly before a window, which would else be that of an
// aggregate at its end.
func beforeWindow(x ast.Expr) level {
	need := levelSum
	ast.Walk(x, func(x ast.Expr) bool {
		switch x.(type) {
		case *ast.Paren, *ast.Call, *ast.Subquery, *ast.Exists:
			return false
		case *ast.Aggregate:
			need = levelBrackets
		}
		return true
	})
	return need
}

// guarded writes a value where the given words would begin something else: as the first name of the value they
// are quoted.
func (p *printer) guarded(x ast.Expr, words ...lex.Word) {
	if n := firstName(x); n != nil && slices.Contains(words, lex.Lookup(n.Parts[0].Name)) {
		p.quoted = n
	}
	p.expr(x, levelSum)
}

// operators are the contextual keywords that go on with a value: a name that is spelt so does not begin one
// where a value may be missing.
var operators = []lex.Word{lex.Within, lex.Since, lex.Before, lex.During, lex.Matches, lex.Starts, lex.Ends, lex.Contains, lex.Subset}

// firstName returns the name with which the text of a value begins, or nil.
func firstName(x ast.Expr) *ast.Name {
	for {
		switch y := x.(type) {
		case *ast.Name:
			return y
		case *ast.Binary:
			if y.Op < ast.OpAdd || levelOf(y.X) < opLevel(y.Op) { // brackets come first
				return nil
			}
			x = y.X
		default:
			return nil
		}
	}
}

func (p *printer) sums(xs []ast.Expr) {
	list(p, xs, func(x ast.Expr) { p.expr(x, levelSum) })
}

// binary writes x op y. The right side of an operator needs a higher level, since all associate to the
// left; AND and OR do not mix without brackets, and comparisons do not chain.
func (p *printer) binary(x *ast.Binary) {
	l := opLevel(x.Op)
	left, right := l, l+1
	switch l {
	case levelOr, levelAnd:
		left, right = sideLevel(x.X, x.Op), levelNot
	case levelCompare:
		left, right = levelSum, levelSum
	}
	if rank := x.OpenRank(); rank != nil {
		p.closedRanks = append(p.closedRanks, rank)
	}
	p.expr(x.X, left)
	p.WriteByte(' ')
	if x.Not {
		p.WriteString("NOT ")
	}
	p.words(x.Op.String(), " ")
	p.expr(x.Y, right)
}

// sideLevel lets a chain of one connective run on without brackets.
func sideLevel(x ast.Expr, op ast.Op) level {
	if b, ok := x.(*ast.Binary); ok && b.Op == op {
		return levelOr
	}
	return levelNot
}

func (p *printer) unary(x *ast.Unary) {
	if x.Op == ast.OpNot {
		p.WriteString("NOT ")
		p.expr(x.X, levelNot)
		return
	}
	p.WriteByte('-')
	if inner, ok := x.X.(*ast.Unary); ok && inner.Op == ast.OpNeg {
		p.WriteByte(' ') // two minus signs begin a comment
	}
	p.expr(x.X, levelFactor)
}

// comparison writes the comparisons that are no Binary.
func (p *printer) comparison(x ast.Expr) {
	switch x := x.(type) {
	case *ast.Between:
		p.expr(x.X, levelSum)
		p.not(x.Not)
		p.WriteString(" BETWEEN ")
		p.expr(x.Lo, levelSum)
		p.WriteString(" AND ")
		p.expr(x.Hi, levelSum)
	case *ast.In:
		p.in(x)
	case *ast.IsNull:
		p.expr(x.X, levelSum)
		p.WriteString(" IS")
		p.not(x.Not)
		p.WriteString(" NULL")
	case *ast.IsDistinct:
		p.expr(x.X, levelSum)
		p.WriteString(" IS")
		p.not(x.Not)
		p.WriteString(" DISTINCT FROM ")
		p.expr(x.Y, levelSum)
	case *ast.Has:
		p.has(x)
	case *ast.SubsetOf:
		p.expr(x.X, levelSum)
		p.WriteString(" SUBSET OF ")
		p.expr(x.Y, levelSum)
	case *ast.InWindow:
		p.expr(x.X, beforeWindow(x.X))
		p.WriteByte(' ')
		p.window(x.Window)
	}
}

func (p *printer) not(not bool) {
	if not {
		p.WriteString(" NOT")
	}
}

func (p *printer) in(x *ast.In) {
	p.expr(x.X, levelSum)
	p.not(x.Not)
	if x.List != nil {
		p.WriteString(" IN LIST ")
		p.name(*x.List)
		return
	}
	p.WriteString(" IN (")
	for i, v := range x.Values {
		if i == 0 {
			p.expr(v, levelOr) // may be a condition over contacts
			continue
		}
		p.WriteString(", ")
		p.expr(v, levelSum)
	}
	p.WriteByte(')')
}

var hasText = [...]string{" HAS ", " HAS ANY ", " HAS ALL ", " HAS NONE "}

func (p *printer) has(x *ast.Has) {
	p.expr(x.X, levelSum)
	p.WriteString(hasText[x.Mode])
	switch {
	case x.Mode == ast.HasOne:
		p.guarded(x.Values[0], lex.Any, lex.All_, lex.NoneOf)
		return
	case !x.Bracketed:
		p.guarded(x.Values[0], operators...)
		return
	}
	p.WriteByte('(')
	p.sums(x.Values)
	p.WriteByte(')')
}

func (p *printer) aggregate(x *ast.Aggregate) {
	p.words(x.Fn.Name, "(")
	if x.Distinct {
		p.WriteString("DISTINCT ")
	}
	switch {
	case x.Star:
		p.WriteByte('*')
	case x.Sel != nil && x.Distinct:
		p.selector(quotedEvent(x.Sel))
		p.suffix(x.Prop)
	case x.Sel != nil:
		p.selector(x.Sel)
		p.suffix(x.Prop)
	case x.Distinct && x.Fn.Name == "count" && x.Window == nil && len(x.Options)+len(x.Pick) == 0 && isRowOfNames(x.Arg):
		p.WriteByte('(')
		list(p, x.Arg.(*ast.Call).Args, func(n ast.Expr) { p.name(quotedKeyword(n.(*ast.Name).Parts[0])) })
		p.WriteByte(')')
	case x.Distinct && ast.CallOf(x.Arg, "row") != nil:
		p.WriteByte('(')
		p.sums(x.Arg.(*ast.Call).Args)
		p.WriteByte(')')
	case x.Window != nil && beforeWindow(x.Arg) == levelBrackets:
		p.expr(x.Arg, levelBrackets)
	case x.Distinct:
		p.guarded(x.Arg, operators...)
	default:
		p.guarded(x.Arg, lex.Distinct)
	}
	if x.Window != nil {
		p.WriteByte(' ')
		p.window(x.Window)
	}
	for _, o := range x.Options {
		p.WriteString(", ")
		p.expr(o, levelSum)
	}
	if x.By != nil {
		p.WriteString(" BY ")
		p.expr(x.By, levelSum)
	}
	p.WriteByte(')')
	p.suffix(x.Pick)
}

// suffix writes .name for every part.
func (p *printer) suffix(parts []ast.Ident) {
	for _, n := range parts {
		p.WriteByte('.')
		p.name(n)
	}
}

func (p *printer) caseOf(x *ast.Case) {
	p.WriteString("CASE")
	for _, w := range x.Whens {
		p.WriteString(" WHEN ")
		p.expr(w.Cond, levelOr)
		p.WriteString(" THEN ")
		p.expr(w.Then, levelSum)
	}
	if x.Else != nil {
		p.WriteString(" ELSE ")
		p.expr(x.Else, levelSum)
	}
	p.WriteString(" END")
}

func (p *printer) param(x *ast.Param) {
	p.words("$", x.Name)
	if x.Elements == nil {
		return
	}
	elements := *x.Elements
	if len(elements.Args) == 1 { // before [], as in PostgreSQL, the first argument counts digits
		elements.Args = []int{anyDigits, elements.Args[0]}
	}
	p.WriteString("::")
	p.typeName(elements)
	p.WriteString("[]")
}

func (p *printer) typeName(t ast.TypeName) {
	p.WriteString(t.Name)
	if len(t.Args) == 0 {
		return
	}
	p.WriteByte('(')
	list(p, t.Args, func(n int) { p.number(uint64(n)) })
	p.WriteByte(')')
}

package bind

import (
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// rewrites collects, while a tree is bound, the edits that make its meaning explicit. The methods that note one do nothing on nil.
//
// Nodes are told apart by identity, because all nodes of a JSON tree have the same span.
type rewrites struct {
	tree      ast.Expr
	inTree    map[ast.Expr]bool                    // false for nodes that a formula or the binder has made
	names     map[ast.Expr]ast.Expr                // the full forms of names
	casts     map[ast.Expr]func(ast.Expr) ast.Expr // each takes the operand, with the edits inside it applied
	addedDays map[ast.Expr]bool                    // numbers that move a DATE, and that no literal can replace
	listTypes map[ast.Expr]plan.Type               // for a list parameter, the type of what is looked for in it
	cells     map[ast.Expr]schema.Value            // for a parameter, its value as a cell of the column that it meets
	hasCasts  bool
}

// newRewrites copies x, so that a node which stands in two places can be edited in one.
func newRewrites(x ast.Expr) *rewrites {
	r := &rewrites{
		tree:      ast.Rewrite(x, func(ast.Expr) ast.Expr { return nil }),
		inTree:    map[ast.Expr]bool{},
		names:     map[ast.Expr]ast.Expr{},
		casts:     map[ast.Expr]func(ast.Expr) ast.Expr{},
		addedDays: map[ast.Expr]bool{},
		listTypes: map[ast.Expr]plan.Type{},
		cells:     map[ast.Expr]schema.Value{},
	}
	ast.Walk(r.tree, func(x ast.Expr) bool {
		r.inTree[x] = true
		return true
	})
	return r
}

// noteName notes what a name has stood for, such as today() for current_date.
func (r *rewrites) noteName(name *ast.Name, full ast.Expr) {
	if r != nil {
		r.names[name] = full
	}
}

func (r *rewrites) noteList(list *ast.Param, of plan.Type) {
	if r != nil {
		r.listTypes[list] = of
	}
}

func (r *rewrites) noteCell(param *ast.Param, v schema.Value) {
	if r != nil {
		r.cells[param] = v
	}
}

func (r *rewrites) noteCast(x ast.Expr, cast func(ast.Expr) ast.Expr) {
	r.casts[x] = cast
	r.hasCasts = true
}

func (r *rewrites) noteCastTo(x ast.Expr, to string) {
	if r != nil {
		r.noteCast(x, func(x ast.Expr) ast.Expr { return castSyntax(x, to) })
	}
}

// noteUnquoted notes a constant text that has become the number or BOOL o.E.
func (r *rewrites) noteUnquoted(o operand) {
	if r == nil {
		return
	}
	value := o.E.(*plan.Const).Value
	r.noteCast(o.X, func(text ast.Expr) ast.Expr {
		switch {
		case hasOnlyLiterals(text):
			return literalOf(value, text.Span())
		case value.Kind == schema.KindBool:
			return castSyntax(text, "BOOL")
		}
		return castSyntax(text, "DECIMAL")
	})
}

// noteAddedDays notes a number that is added to a DATE or subtracted from it.
func (r *rewrites) noteAddedDays(number operand) {
	if r != nil && !r.noteDaysLiteral(number) {
		r.addedDays[number.X] = true
		r.hasCasts = true
	}
}

// noteDaysLiteral notes that a number is a duration of so many days. It returns false if no literal can say that.
func (r *rewrites) noteDaysLiteral(number operand) bool {
	c, ok := plan.AsConst(number.E)
	if r == nil || !ok || c.Value.Kind != schema.KindInt || !r.inTree[number.X] || !hasOnlyLiterals(number.X) {
		return false
	}
	digits := &ast.Literal{Kind: ast.LitDuration, Text: strconv.FormatInt(c.Value.I, 10) + "d", At: number.X.Span()}
	days := signed(digits)
	if _, err := calendar.ParseDuration(digits.Text); err != nil {
		return false
	}
	r.noteCast(number.X, func(ast.Expr) ast.Expr { return days })
	return true
}

// noteInDays notes a duration that has become its number of days.
func (r *rewrites) noteInDays(duration ast.Expr) {
	if r != nil {
		r.noteCast(duration, func(x ast.Expr) ast.Expr { return withDuration(x, ast.OpDiv, "1d") })
	}
}

// noteRow notes the (a, b) of a count that was unnested. No text has a row in that place, so its formula is stored.
func (r *rewrites) noteRow(row ast.Expr, quotients []int, lacksExactText bool) {
	if r != nil {
		r.noteCast(row, func(row ast.Expr) ast.Expr { return rowFormula(row.(*ast.Call), quotients, lacksExactText) })
	}
}

// apply returns the tree with its edits, which it uses up.
func (r *rewrites) apply() ast.Expr { return ast.Rewrite(r.tree, r.edited) }

func (r *rewrites) edited(x ast.Expr) ast.Expr {
	if cast := r.casts[x]; cast != nil {
		delete(r.casts, x)
		return cast(ast.Rewrite(x, r.edited))
	}
	sum, ok := x.(*ast.Binary)
	if !ok || !r.addedDays[sum.X] && !r.addedDays[sum.Y] {
		return r.names[x]
	}
	date, days := sum.X, sum.Y
	if r.addedDays[date] {
		date, days = days, date
	}
	// This is the plan of movedDate.
	length := withDuration(ast.Rewrite(days, r.edited), ast.OpMul, "1d")
	midnight := &ast.Binary{Op: sum.Op, X: ast.Rewrite(date, r.edited), Y: length, OpAt: sum.OpAt}
	return castSyntax(withDuration(midnight, ast.OpAdd, "12h"), "DATE")
}

// sharedOperand returns the operand that a node uses several times, and may cast differently each time. It is nil if there is none.
func sharedOperand(x ast.Expr) ast.Expr {
	switch x := x.(type) {
	case *ast.Between:
		return x.X
	case *ast.In:
		return x.X
	case *ast.Call:
		if x.Fn.Name == "nullif" && len(x.Args) == 2 {
			return x.Args[0]
		}
	}
	return nil
}

func (r *rewrites) castsSharedOperand() (found bool) {
	ast.Walk(r.tree, func(x ast.Expr) bool {
		found = found || r.casts[sharedOperand(x)] != nil
		return !found
	})
	return found
}

// withSingleComparisons returns the unedited tree, in which each shared operand that is cast stands once for each use.
func (r *rewrites) withSingleComparisons() ast.Expr { return ast.Rewrite(r.tree, r.separated) }

func (r *rewrites) separated(x ast.Expr) ast.Expr {
	if r.casts[sharedOperand(x)] == nil {
		return nil
	}
	at := x.Span()
	shared := ast.Rewrite(sharedOperand(x), r.separated)
	compared := func(op ast.Op, other ast.Expr) ast.Expr {
		return &ast.Binary{Op: op, X: shared, Y: ast.Rewrite(other, r.separated), OpAt: at}
	}
	var test ast.Expr
	var not bool
	switch x := x.(type) {
	case *ast.Call:
		equal := ast.When{Cond: compared(ast.OpEq, x.Args[1]), Then: literalOf(schema.Value{}, at)}
		return &ast.Case{Whens: []ast.When{equal}, Else: shared, At: at}
	case *ast.Between:
		not = x.Not
		test = &ast.Binary{Op: ast.OpAnd, X: compared(ast.OpGe, x.Lo), Y: compared(ast.OpLe, x.Hi), OpAt: at}
	case *ast.In:
		not = x.Not
		test = compared(ast.OpEq, x.Values[0])
		for _, value := range x.Values[1:] {
			test = &ast.Binary{Op: ast.OpOr, X: test, Y: compared(ast.OpEq, value), OpAt: at}
		}
	}
	if not {
		return &ast.Unary{Op: ast.OpNot, X: test, At: at}
	}
	return test
}

// hasOnlyLiterals reports whether the value of a constant is final. That of a named value or of the clock is not.
func hasOnlyLiterals(x ast.Expr) bool {
	only := true
	ast.Walk(x, func(x ast.Expr) bool {
		switch x.(type) {
		case *ast.Literal, *ast.Paren, *ast.Unary, *ast.Binary, *ast.TryCast:
		default:
			only = false
		}
		return only
	})
	return only
}

func castSyntax(x ast.Expr, to string) ast.Expr {
	at := x.Span()
	return &ast.TryCast{Strict: true, X: x, Type: ast.TypeName{Name: to, At: at}, At: at}
}

func withDuration(x ast.Expr, op ast.Op, duration string) ast.Expr {
	at := x.Span()
	return &ast.Binary{Op: op, X: x, Y: &ast.Literal{Kind: ast.LitDuration, Text: duration, At: at}, OpAt: at}
}

package print

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

func (p *printer) call(x *ast.Call) {
	switch {
	case ast.TreeParam(x) != nil:
		p.words("JSON $", ast.TreeParam(x).Name)
		return
	case x.Fn.Name == ast.InPostgreSQL && len(x.Args) > 0:
		p.inPostgreSQL(x)
		return
	case isValueAsOf(x):
		p.expr(x.Args[0], levelSum)
		p.WriteString(" AS OF ")
		p.afterAsOf(x.Args[1].(*ast.Name))
		return
	case x.Fn.Name == "array" && p.postgres:
		p.WriteString("ARRAY[")
		p.sums(x.Args)
		p.WriteByte(']')
		return
	case x.Fn.Name == ast.ArrayElement && len(x.Args) == 2:
		array := *x
		array.Fn.Name = "array_agg"
		array.Args = x.Args[:1]
		p.WriteByte('(')
		p.call(&array)
		p.WriteString(")[")
		p.expr(x.Args[1], levelSum)
		p.WriteByte(']')
		return
	case x.Fn.Name == ast.MakeInterval && len(x.Args) == len(ast.IntervalArguments) && slices.ContainsFunc(x.Args, isNotZero):
		p.madeInterval(x)
		return
	case x.Fn.Name != ast.RowConstructor:
		p.WriteString(x.Fn.Name)
	}
	p.WriteByte('(')
	p.flag(x.Distinct, "DISTINCT ")
	args := x.Args
	switch {
	case x.Fn.Name == "extract" && len(args) == 2 && isText(args[0]):
		if part := args[0].(*ast.Literal).Text; lex.IsPlain(part) {
			p.WriteString(part)
		} else {
			p.expr(args[0], levelSum)
		}
		p.WriteString(" FROM ")
		args = args[1:]
	case x.Fn.Name == "timezone" && len(args) == 2:
		args = []ast.Expr{args[0], withInstantsNamed(args[1], ast.CastsBeforeZone(x))}
	case len(args) > 0 && slices.Contains([]string{"if", "count_if", "bool_or", "bool_and"}, x.Fn.Name) && isBracketedComparison(args[0]):
		// The tree has brackets around a condition that is an argument, written or not.
		p.expr(args[0].(*ast.Paren).X, levelOr)
		args = args[1:]
		p.flag(len(args) > 0, ", ")
	}
	p.sums(args)
	if len(x.Order) > 0 {
		if x.OrdersWithinGroup() {
			p.WriteString(") WITHIN GROUP (")
		} else {
			p.WriteByte(' ')
		}
		p.orderBy(x.Order)
	}
	p.WriteByte(')')
}

// afterAsOf writes a column, in quotes if it could be taken for the beginning of a fixed instant.
func (p *printer) afterAsOf(column *ast.Name) {
	if first := column.Parts[0].Name; ast.BeginsInstant(first) {
		p.WriteString(lex.Quote(first, '"'))
		p.suffix(column.Parts[1:])
		return
	}
	p.dotted(column.Parts)
}

// withInstantsNamed spells some casts in an expression as TIMESTAMPTZ. A mere TIMESTAMP would not say in which direction a zone converts.
func withInstantsNamed(x ast.Expr, casts []*ast.TryCast) ast.Expr {
	if len(casts) == 0 {
		return x
	}
	return ast.Rewrite(x, func(part ast.Expr) ast.Expr {
		cast, ok := part.(*ast.TryCast)
		if !ok || !slices.Contains(casts, cast) {
			return nil
		}
		named := *cast
		named.Type.Name = "TIMESTAMPTZ"
		return &named
	})
}

func (p *printer) orderBy(order []ast.OrderItem) {
	p.WriteString("ORDER BY ")
	list(p, order, func(o ast.OrderItem) {
		p.expr(o.X, levelOr)
		p.direction(o)
	})
}

func isText(x ast.Expr) bool {
	l, ok := x.(*ast.Literal)
	return ok && l.Kind == ast.LitText
}

// isBracketedComparison says whether an expression is a comparison in one pair of brackets, or several with AND or OR between them.
func isBracketedComparison(x ast.Expr) bool {
	paren, ok := x.(*ast.Paren)
	if !ok {
		return false
	}
	for first := paren.X; ; {
		switch x := first.(type) {
		case *ast.Binary:
			if x.Op != ast.OpAnd && x.Op != ast.OpOr {
				return opLevel(x.Op) == levelCompare
			}
			first = x.X
		case *ast.IsNull, *ast.In, *ast.IsDistinct:
			return true
		default:
			return false
		}
	}
}

// isRowOfNames says whether an expression is what the parser makes of the (a, b) of count(DISTINCT (a, b)).
func isRowOfNames(x ast.Expr) bool {
	row, ok := x.(*ast.Call)
	return ok && row.Fn.Name == "row" && len(row.Args) > 1 && !slices.ContainsFunc(row.Args, func(arg ast.Expr) bool {
		n, isName := arg.(*ast.Name)
		return !isName || len(n.Parts) > 1
	})
}

// madeInterval writes the arguments of make_interval by name, and leaves out the zeros.
func (p *printer) madeInterval(x *ast.Call) {
	before := x.Fn.Name + "("
	for i, n := range x.Args {
		if isNotZero(n) {
			p.WriteString(before + ast.IntervalArguments[i] + " => ")
			p.expr(n, levelSum)
			before = ", "
		}
	}
	p.WriteByte(')')
}

func isNotZero(x ast.Expr) bool {
	l, ok := x.(*ast.Literal)
	return !ok || l.Kind != ast.LitInt || l.Text != "0"
}

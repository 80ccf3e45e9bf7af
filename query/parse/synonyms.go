package parse

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/lex"
)

// How other databases spell calls: other names of a function, and words between its brackets. The tree has one spelling of each. What a
// function computes is the binder's matter.

// otherNames are functions that differ in nothing but their names.
var otherNames = map[string]string{
	"ifnull": "coalesce", "nvl": "coalesce", "len": "length", "char_length": "length", "character_length": "length", "substr": "substring",
	"ceiling": "ceil", "pow": "power", "btrim": "trim", "cardinality": "size", "getdate": "now", "curdate": "today", "lcase": "lower", "ucase": "upper",
	"var_samp": "variance", "isodow": "weekday", "dayofmonth": "day", "strpos": "instr", "list_has": "list_contains",
	"array_contains": "list_contains", "regexp_like": "regexp_matches", "current_date": "today", "current_timestamp": "now",
	"iif": "if", "iff": "if", "countif": "count_if", "weekofyear": "week", "date_diff": "datediff",
	"every": "bool_and", "transaction_timestamp": "now", "statement_timestamp": "now",
}

// FunctionAliases returns the other names of a function in Muster's dialect, sorted.
func FunctionAliases(name string) (aliases []string) {
	for alias, function := range otherNames {
		if function == name {
			aliases = append(aliases, alias)
		}
	}
	slices.Sort(aliases)
	return aliases
}

// canonical returns a call in the spelling that the tree has.
func (p *parser) canonical(c *ast.Call) (ast.Expr, error) {
	if len(c.Args) < 2 {
		return c, nil
	}
	first := literalOf(c.Args[0], ast.LitText)
	switch name := c.Fn.Name; {
	case name == "date_trunc" && first != nil:
		first.Text = strings.ToLower(first.Text)
	case p.postgres() && name != "datediff":
	case name == "date_part" && len(c.Args) == 2 && first != nil:
		return timePart(c, first)
	case name == "datediff" && len(c.Args) == 3:
		// A unit without quotes is no column.
		if unit, ok := c.Args[0].(*ast.Name); ok && len(unit.Parts) == 1 && !unit.Parts[0].Quoted {
			c.Args[0] = &ast.Literal{Kind: ast.LitText, Text: strings.ToLower(unit.Parts[0].Name), At: unit.Span()}
		}
	}
	return c, nil
}

func literalOf(x ast.Expr, kind ast.LitKind) *ast.Literal {
	if l, ok := x.(*ast.Literal); ok && l.Kind == kind {
		return l
	}
	return nil
}

// wordedCall reads the brackets of substring(x FROM 2 FOR 3) and of position('@' IN x), and as a list those of any other call.
func (p *parser) wordedCall(fn ast.Ident) (*ast.Call, error) {
	if fn.Name != "substring" && fn.Name != "position" || fn.Quoted || isPunct(p.ahead(1), ")") {
		return p.call(fn)
	}
	open := spanOf(p.advance())
	var args []ast.Expr
	for more := true; more; {
		x, err := p.sum()
		if err != nil {
			return nil, err
		}
		if args = append(args, x); fn.Name == "position" {
			more = len(args) == 1 && p.take(lex.In)
		} else {
			more = p.takePunct(",") || len(args) == 1 && p.take(lex.From) || len(args) == 2 && p.take(lex.For)
		}
	}
	if fn.Name == "position" && len(args) == 2 {
		fn.Name, args[0], args[1] = "instr", args[1], args[0]
	}
	err := p.close(")", open)
	return &ast.Call{Fn: fn, Args: args, At: p.spanSince(fn.At)}, err
}

// ofRow returns count(DISTINCT (a, b)), whose names were read as those of events, as an aggregate of a row of columns.
func ofRow(a *ast.Aggregate) ast.Expr {
	row := &ast.Call{Fn: ast.Ident{Name: formula.Row, At: a.Sel.At}, At: a.Sel.At}
	for _, name := range a.Sel.Events {
		row.Args = append(row.Args, &ast.Name{Parts: []ast.Ident{name}})
	}
	return a.WithArgument(row)
}

// extract reads "(" field FROM sum ")".
func (p *parser) extract(fn ast.Ident) (ast.Expr, error) {
	open := spanOf(p.advance())
	if p.tok.Type != tokIdent && p.tok.Type != tokText || p.wordAhead(1) != lex.From {
		return nil, p.expected("a part of a time and FROM").hint("write extract(month FROM created_at)")
	}
	field := p.advance()
	p.advance()
	x, err := p.sum()
	if err == nil {
		err = p.close(")", open)
	}
	if err != nil {
		return nil, err
	}
	part := &ast.Literal{Kind: ast.LitText, Text: unquotedIfText(field), At: spanOf(field)}
	c := &ast.Call{Fn: fn, Args: []ast.Expr{part, x}, At: p.spanSince(fn.At)}
	if p.postgres() {
		return c, nil
	}
	return timePart(c, part)
}

// timePart checks a call of extract or date_part. One that is only another name of a function, such as year, becomes that.
func timePart(c *ast.Call, part *ast.Literal) (ast.Expr, error) {
	meant := formula.Of(c)
	if meant == nil && formula.Unit(part) != "isoyear" && ast.CallOf(ast.Bare(c.Args[1]), "age") == nil {
		return nil, syntax(part.At, "a time has no part %s", shorten(part.Text, maxShown)).
			hint("the parts are year, isoyear, quarter, month, week, day, doy, dow, isodow, hour, minute, second and epoch")
	}
	if own, ok := meant.(*ast.Call); ok && own.Fn.Name == formula.OwnFunctions[formula.Unit(part)] {
		return own, nil
	}
	part.Text = strings.ToLower(part.Text)
	return c, nil
}

// withinGroup reads what follows percentile_disc(0.9): WITHIN GROUP "(" ORDER BY orders ")".
func (p *parser) withinGroup(c *ast.Call) (_ ast.Expr, err error) {
	defer func(inItem bool) { p.inItem = inItem }(p.inItem)
	p.advance()
	p.advance()
	open := spanOf(p.tok)
	if err := p.needPunct("(", " after WITHIN GROUP"); err != nil {
		return nil, err
	}
	c.Order, err = p.orderBy()
	if err == nil {
		err = p.close(")", open)
	}
	c.At = p.spanSince(c.At)
	if err == nil && !c.OrdersWithinGroup() {
		return nil, syntax(c.At, "there is no such aggregate WITHIN GROUP").
			hint("there are percentile_cont and percentile_disc; for the most frequent value write GROUP BY it, ORDER BY count(*) DESC LIMIT 1")
	}
	return c, err
}

// orderedCall reads the brackets of string_agg: "(" [ DISTINCT ] value { "," value } [ ORDER BY orders ] ")".
func (p *parser) orderedCall(fn ast.Ident) (_ ast.Expr, err error) {
	defer func(inItem bool) { p.inItem = inItem }(p.inItem)
	open := spanOf(p.advance())
	c := &ast.Call{Fn: fn, Distinct: p.take(lex.Distinct)}
	c.Args, err = listOf((*parser).argumentValue)(p)
	if err == nil && p.word == lex.Order {
		c.Order, err = p.orderBy()
	}
	if err == nil {
		err = p.close(")", open)
	}
	c.At = p.spanSince(fn.At)
	return c, err
}

// bracketed puts brackets round what has an operator, so that it may stand anywhere.
func bracketed(x ast.Expr) ast.Expr {
	switch x.(type) {
	case *ast.Name, *ast.Literal, *ast.Param, *ast.Paren, *ast.Call, *ast.Aggregate, *ast.Case, *ast.TryCast, *ast.Filtered, *ast.Over, *ast.Subquery:
		return x
	}
	return &ast.Paren{X: x, At: x.Span()}
}

// maxRepeated bounds the nodes that stand in a clause once more than they were written. Without it a tree could double with each level.
const maxRepeated = 20_000

// repeat notes that an expression stands in the tree once more.
func (p *parser) repeat(x ast.Expr) error {
	if p.repeated += ast.Size(x, maxRepeated); p.repeated >= maxRepeated {
		return fail(diag.Limit, x.Span(), "expanding aliases and functions makes the statement too large (%d nodes)", maxRepeated).
			WithHint("store the value with UPDATE, or split the statement").failure()
	}
	return nil
}

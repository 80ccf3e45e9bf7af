package bind

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the forms of PostgreSQL that are lowered to other expressions, and have no plan node of their own.

// quantifiedMatch binds x LIKE ANY (array) or ALL (array) as one match for each pattern.
func (b *binder) quantifiedMatch(x *ast.Binary, quantifier *ast.Call) (plan.Expr, error) {
	patterns, ok := b.patternsOf(quantifier)
	if !ok {
		return nil, notInDialect(quantifier.At, "patterns that are no fixed array of texts").WithHint("write LIKE ANY (ARRAY['a%%', 'b%%'])")
	}
	text, err := b.expr(x.X)
	if err == nil {
		err = b.size.countCopies(x.OpAt, 1+len(patterns), text)
	}
	if err != nil {
		return nil, err
	}
	connective := ast.OpOr
	ifEmpty := "FALSE"
	if quantifier.Fn.Name == "all" {
		connective = ast.OpAnd
		ifEmpty = "TRUE"
	}
	var all ast.Expr = &ast.Literal{Kind: ast.LitBool, Text: ifEmpty, At: x.OpAt}
	for _, pattern := range patterns {
		one := *x
		one.Y = pattern
		all = &ast.Binary{Op: connective, X: all, Y: &one, OpAt: x.OpAt}
	}
	return b.expr(all)
}

func (b *binder) patternsOf(quantifier *ast.Call) (patterns []ast.Expr, ok bool) {
	if len(quantifier.Args) != 1 {
		return nil, false
	}
	var texts []string
	switch array := ast.Bare(quantifier.Args[0]).(type) {
	case *ast.Call:
		return array.Args, array.Fn.Name == "array" || array.Fn.Name == "set"
	case *ast.Literal:
		texts, ok = parse.TextArray(array.Text)
	case *ast.Param:
		v := b.params[array.Name]
		texts = v.Set
		ok = v.Kind == schema.KindSet
		if v.Kind == schema.KindText {
			texts, ok = parse.TextArray(v.S)
		}
	}
	for _, text := range texts {
		patterns = append(patterns, &ast.Literal{Kind: ast.LitText, Text: text, At: quantifier.At})
	}
	return patterns, ok
}

// postgresDateBin binds date_bin(stride, time, origin).
func (b *binder) postgresDateBin(x *ast.Call, args []operand) (plan.Expr, error) {
	stride, err := b.asInterval(&ast.TryCast{X: x.Args[0], At: x.Args[0].Span()}, args[0])
	if err != nil {
		return nil, err
	}
	length, fixed := plan.AsConst(stride)
	if !fixed || length.Value.I <= 0 {
		return nil, diag.New(diag.Invalid, x.Args[0].Span(), "date_bin takes a fixed, positive interval").WithHint("write date_bin('15 minutes', time, '2001-01-01')")
	}
	time := args[1].E
	if time.Type().Kind != schema.KindTimestamp || b.isLocal(time) {
		return nil, notInDialect(x.At, "date_bin, except of a timestamp with time zone").WithHint("write x::timestamptz")
	}
	origin, err := b.postgresCast(&ast.TryCast{Strict: true, X: x.Args[2], Type: ast.TypeName{Name: "TIMESTAMP", At: x.At}, At: x.At}, args[2])
	if err != nil {
		return nil, err
	}
	// The first remainder is negative before the origin.
	ms := intConst(length.Value.I)
	elapsed := b.millisecondsOf(b.calculate(time, plan.Sub, origin))
	intoBin := remainder(b.calculate(remainder(elapsed, ms), plan.Add, ms), ms)
	return b.calculate(time, plan.Sub, b.durationOf(intoBin, 1)), nil
}

var formatPiece = regexp.MustCompile(`[^%]+|%%|%(?:([1-9]\d{0,2})\$)?s|%`)

// postgresFormat binds format(text, …) as concat.
func (b *binder) postgresFormat(x *ast.Call, args []operand) (plan.Expr, error) {
	const maxPieces = 200
	format, err := fixedText(x, args[0])
	if err != nil {
		return nil, err
	}
	pieces := []operand{{X: x, E: plan.TextConst("")}}
	argument := 0
	for i, match := range formatPiece.FindAllStringSubmatch(format, maxPieces+1) {
		piece := match[0]
		if piece == "%" || i == maxPieces {
			return nil, notInDialect(x.Args[0].Span(), "this format").WithHint("write at most %d of %%s, %%2$s and %%%%", maxPieces/2-1)
		}
		if piece[0] != '%' || piece == "%%" {
			pieces = append(pieces, operand{X: x, E: plan.TextConst(strings.TrimPrefix(piece, "%"))})
			continue
		}
		argument++
		if position, err := strconv.Atoi(match[1]); err == nil {
			argument = position
		}
		if argument >= len(args) {
			return nil, diag.New(diag.Invalid, x.At, "format has too few arguments").WithHint("give one for each %%s")
		}
		pieces = append(pieces, args[argument])
	}
	if err := b.size.countCopies(x.At, 1, expressionsOf(pieces)...); err != nil {
		return nil, err
	}
	return b.postgresConcat(renamed(x, "concat"), pieces)
}

// madeInterval returns make_interval(years, months, …) as a sum of multiples of intervals, and any other expression as it is.
func madeInterval(x ast.Expr) ast.Expr {
	call := ast.CallOf(x, ast.MakeInterval)
	if call == nil || len(call.Args) > len(ast.IntervalArguments) {
		return x
	}
	written := func(text string) ast.Expr {
		return &ast.TryCast{Strict: true, X: &ast.Literal{Kind: ast.LitText, Text: text, At: call.At}, Type: ast.TypeName{Name: ast.TypeInterval, At: call.At}, At: call.At}
	}
	var terms []ast.Expr
	for i, n := range call.Args {
		if zero, ok := n.(*ast.Literal); !ok || zero.Text != "0" {
			terms = append(terms, &ast.Binary{Op: ast.OpMul, X: &ast.Paren{X: n, At: n.Span()}, Y: written("1 " + ast.IntervalArguments[i]), OpAt: call.At})
		}
	}
	if len(terms) == 0 {
		return written("0 secs")
	}
	sum := terms[0]
	for _, term := range terms[1:] {
		sum = &ast.Binary{Op: ast.OpAdd, X: sum, Y: term, OpAt: call.At}
	}
	return sum
}

var numericDayFormat = regexp.MustCompile(`^(?:(?:YYYY|MM|DD)[-./ ]?){3}$`)

// parsedDay binds to_date of any text. A text that does not have exactly the format fails the statement.
func (b *binder) parsedDay(x *ast.Call, text operand, format string) (plan.Expr, error) {
	format = strings.ToUpper(format)
	if !numericDayFormat.MatchString(format) {
		return nil, notInDialect(x.At, "to_date, except with a fixed format of YYYY, MM and DD").WithHint("write to_date(x, 'DD.MM.YYYY')")
	}
	day, err := b.musterCall(renamed(x, "parse_date"), []operand{text, {X: x.Args[1], E: plan.TextConst(format)}})
	if err != nil {
		return nil, err
	}
	fail := plan.NamedFail.Call(day.Type(), plan.TextConst("to_date met a text that does not have its format"), text.E)
	return callOf(plan.FnCoalesce, day.Type(), day, fail), nil
}

// distinctSum binds sum(DISTINCT x) or avg(DISTINCT x). The shards cannot merge these, so only a Relation has them.
func (b *binder) distinctSum(x *ast.Aggregate) (plan.Expr, error) {
	rows, ok := b.relation.(OrderedResolver)
	if !ok {
		return nil, diag.New(diag.NotYet, x.At, "only a SELECT can have %s(DISTINCT …)", x.Fn.Name).Because(diag.NotOnePlan)
	}
	var value operand
	err := b.withScope(b.scope.group.row, func() (err error) {
		value, err = b.operand(rowAggregateArgument(x))
		return err
	})
	if err != nil {
		return nil, err
	}
	if !value.E.Type().Numeric() {
		return nil, notInDialect(x.At, "%s(DISTINCT …) of this value: %s", x.Fn.Name, value.Describe()).WithHint("it takes numbers")
	}
	sum := rows.OrderedTotal(plan.OrderedTotal{Fn: plan.OrderedSum, X: nullUnless(b.scope.filter, value.E), Argument: intConst(0), Distinct: true})
	if x.Fn.Name == "sum" {
		return b.typedAggregate(sum, "sum", false, value.E), nil
	}
	counted := *x
	counted.Fn.Name = "count"
	count, err := b.rowAggregate(&counted)
	if err != nil {
		return nil, err
	}
	return b.calculate(sum, plan.Div, count), nil
}

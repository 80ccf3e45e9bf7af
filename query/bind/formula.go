package bind

import (
	"errors"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Some functions are defined by a formula (package formula), and are bound by expanding it like a macro. The user did not
// write the expansion, so errors must not mention it.

// formulaOf returns the formula of an expression in the current dialect, or nil.
func (b *binder) formulaOf(x ast.Expr) ast.Expr {
	if b.postgres() {
		return formula.OfPostgreSQL(x)
	}
	if c, ok := x.(*ast.Call); ok && exceedsFormula(c) {
		return nil
	}
	return formula.Of(x)
}

// byFormula binds the expansion of x, and rewords its errors in terms of x.
func (b *binder) byFormula(x, expansion ast.Expr) (plan.Expr, error) {
	if row := ast.CallOf(x, formula.Row); row != nil {
		quotients, err := quotientsOf(b, row)
		if err != nil {
			return nil, err
		}
		expansion = rowFormula(row, quotients, HasOlderDefaults(b.tables))
		b.rewrites.noteRow(x, quotients, HasOlderDefaults(b.tables))
		outer := b.comparesRows
		defer func() { b.comparesRows = outer }()
		b.comparesRows = true
	}
	if err := b.size.countRepeats(x, expansion); err != nil {
		return nil, err
	}
	e, err := b.expr(expansion)
	if err == nil {
		return b.withoutPlaceholderAge(x, e)
	}
	bindErr, ok := errors.AsType[*diag.Error](err)
	if !ok || bindErr == b.explained || bindErr.Code == diag.Limit || bindErr.Code == diag.Name {
		return e, err
	}
	c, isCall := x.(*ast.Call)
	if isCall && bindErr.Code == diag.Type && strings.HasSuffix(c.Fn.Name, "_cont") { // the formula takes numbers only
		return b.orderedAggregate(c)
	}
	if isCall && bindErr.Code == diag.Type && isExtract(c) {
		if of, err := b.operand(c.Args[1]); err == nil && hasFields(b, of) {
			return b.postgresExtract(c)
		}
	}
	err = b.rewordFormulaError(x, bindErr)
	b.explained, _ = errors.AsType[*diag.Error](err)
	return nil, err
}

// quotientsOf returns the positions of the quotients in a row of values.
func quotientsOf(b *binder, row *ast.Call) (positions []int, err error) {
	values, err := b.operands(row.Args)
	for i, value := range values {
		if value.E.Type().IsFraction() && !roundsAddends(b) {
			positions = append(positions, i)
		}
	}
	return positions, err
}

// rowFormula returns the text by which rows are compared. While some node lacks plan.NamedExactText, a quotient stands twice: its rounded
// value tells large ones apart, and its FLOAT small ones.
func rowFormula(row *ast.Call, quotients []int, lacksExactText bool) ast.Expr {
	wider := *row
	wider.Args = slices.Clone(row.Args)
	for _, i := range quotients {
		if !lacksExactText {
			wider.Args[i] = callSyntax(ast.ExactText, row.At, row.Args[i])
			continue
		}
		wider.Args[i] = callSyntax("round", row.At, row.Args[i], intSyntax(typing.QuotientDecimals, row.At))
		wider.Args = append(wider.Args, castSyntax(row.Args[i], "FLOAT"))
	}
	return formula.Of(&wider)
}

// maxFormulaNodes limits the argument nodes that formulas duplicate. Nested calls could otherwise grow exponentially.
const maxFormulaNodes = 200_000

// countRepeats charges the arguments that occur more than once in an expansion.
func (size *planSize) countRepeats(x, expansion ast.Expr) error {
	uses := map[ast.Expr]int{}
	for _, arg := range operandsOf(x) {
		uses[arg] = 0
	}
	ast.Walk(expansion, func(part ast.Expr) bool {
		before, isArgument := uses[part]
		if isArgument {
			uses[part]++
		}
		if before > 0 {
			size.formulaNodes += ast.Size(part, maxFormulaNodes)
		}
		return !isArgument
	})
	if size.formulaNodes >= maxFormulaNodes {
		return diag.New(diag.Limit, x.Span(), "these functions compute their arguments so often that the statement is too large (%d nodes)", maxFormulaNodes).
			WithHint("store the value with UPDATE, or split the statement")
	}
	return nil
}

// operandsOf returns the direct operands of an expression that has a formula.
func operandsOf(x ast.Expr) (operands []ast.Expr) {
	ast.Walk(x, func(part ast.Expr) bool {
		if age, ok := part.(*ast.Call); part == x || ok && age.Fn.Name == "age" { // the expansion uses the arguments of age directly
			return true
		}
		if _, ok := part.(*ast.Paren); ok {
			return true
		}
		operands = append(operands, part)
		return false
	})
	return operands
}

// rewordFormulaError finds the argument that made an expansion fail, and reports it in terms of the original call.
func (b *binder) rewordFormulaError(x ast.Expr, bindErr *diag.Error) error {
	var name string
	var args []ast.Expr
	bindArgument := b.expr
	switch x := x.(type) {
	case *ast.Over:
		if b.scope.group == nil {
			return b.misplacedWindowError(x)
		}
		name = x.Fn.Name
		args = x.Args
	case *ast.Call:
		name = x.Fn.Name
		args = x.Operands()
		switch {
		case !ast.IsRowsFunction(name):
		case b.scope.group != nil:
			bindArgument = b.inRow
		case b.hasRowAggregate(x):
			return misplacedAggregateCallError(x)
		}
	default:
		return bindErr
	}
	f := typing.Formulas[name]
	var described []string
	for i, arg := range args {
		age, ok := ast.Bare(arg).(*ast.Call)
		if ok && age.Fn.Name == "age" && bindErr.Code == diag.Type {
			return diag.New(diag.Type, age.At, "age takes a DATE or a TIMESTAMP").WithHint("write extract(year FROM age(birthday))")
		}
		if isDuration(arg) && f.Takes(i) == plan.ADuration { // months do not bind on their own
			continue
		}
		e, err := bindArgument(arg)
		if err != nil {
			return err
		}
		o := operand{X: arg, E: e}
		if want, fits := argumentFits(f.Takes(i), o); !fits {
			return diag.New(diag.Type, arg.Span(), "%s takes %s; %s", name, want, o.Describe()).WithHint("write %s", f.Usage)
		}
		// An invalid pattern or time keeps its usual error.
		if typing.IsText(e) && bindErr.Span == arg.Span() && f.Takes(i) != plan.AnyValues {
			return bindErr
		}
		described = append(described, o.Describe())
	}
	if len(described) == 0 {
		return bindErr
	}
	return diag.New(diag.Type, x.Span(), "%s cannot be computed of these: %s", name, strings.Join(described, ", ")).WithHint("write %s", f.Usage)
}

// isDuration reports whether x is a duration literal, with an optional sign.
func isDuration(x ast.Expr) bool {
	if minus, ok := ast.Bare(x).(*ast.Unary); ok {
		x = minus.X
	}
	l, ok := ast.Bare(x).(*ast.Literal)
	return ok && l.Kind == ast.LitDuration
}

// argumentFits reports whether an operand has the expected kind, and describes that kind for an error.
func argumentFits(takes plan.Argument, o operand) (want string, fits bool) {
	t := o.E.Type()
	isText := typing.IsText(o.E)
	switch takes {
	case plan.AText:
		want = "TEXT"
		fits = t.Kind == schema.KindText
	case plan.AFixedText:
		return "a fixed text here", isText
	case plan.ANumber:
		want = "numbers"
		fits = t.Numeric()
	case plan.AWholeNumber:
		want = "a whole number here"
		fits = t.Kind == schema.KindInt
	case plan.ATime:
		want = "DATE or TIMESTAMP"
		fits = typing.IsTime(o.E) || isText
	case plan.AnInstant:
		want = "TIMESTAMP"
		fits = t.Kind == schema.KindTimestamp || isText
	case plan.ADuration:
		want = "a duration here"
		fits = t.Kind == schema.KindDuration
	case plan.ASet:
		want = "SET"
		fits = t.Kind == schema.KindSet
	case plan.ACondition:
		want = "a condition"
		fits = t.Kind == schema.KindBool
	default:
		return "", true
	}
	return want, fits || plan.Nothing(o.E)
}

func misplacedAggregateCallError(x *ast.Call) error {
	return diag.New(diag.Invalid, x.At, "%s is an aggregate over rows; it stands in a select list, after HAVING or in ORDER BY, and in no other aggregate", phrase.Expr(x)).
		WithHint("compute it in a subselect")
}

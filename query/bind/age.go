package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A birthday without a year is stored in calendar.PlaceholderYear. No age follows from it.

// withoutPlaceholderAge makes e, the plan of x, null if x counts the years from or to such a DATE.
func (b *binder) withoutPlaceholderAge(x ast.Expr, e plan.Expr) (plan.Expr, error) {
	own := b.sqlType(e)
	for _, end := range endsOfYears(x) {
		if dependsOnAge(end) {
			continue
		}
		date, err := b.expr(end)
		if err != nil {
			return nil, err
		}
		day, isKnown := knownTime(date)
		year, _, _ := calendar.DateOfDay(day)
		if date.Type().Kind != schema.KindDate || isKnown && year != calendar.PlaceholderYear || HasOlderDefaults(b.tables) {
			continue
		}
		if err := b.size.countCopies(x.Span(), 1, date); err != nil {
			return nil, err
		}
		e = b.typed(nullUnless(hasYear(date), e), own)
	}
	return e, nil
}

// endsOfYears returns the times of extract(year FROM age(…)) or datediff('year', …), and nil for any other expression.
func endsOfYears(x ast.Expr) []ast.Expr {
	call := ast.CallOf(x, "extract", "date_part", "datediff")
	if call == nil || len(call.Args) < 2 || formula.Unit(call.Args[0]) != "year" {
		return nil
	}
	if call.Fn.Name == "datediff" {
		return call.Args[1:]
	}
	if age := ast.CallOf(ast.Bare(call.Args[1]), "age"); age != nil {
		return age.Args
	}
	return nil
}

func hasYear(date plan.Expr) plan.Expr {
	return &plan.Cmp{Op: plan.Ne, X: callOf(plan.FnYear, intType, date), Y: intConst(calendar.PlaceholderYear)}
}

// dependsOnAge reports whether a date is computed from an age. Such a date is not tested for the placeholder year, since the plan
// would double with each level.
func dependsOnAge(date ast.Expr) (found bool) {
	ast.Walk(date, func(x ast.Expr) bool {
		found = found || ast.CallOf(x, "years_since") != nil || endsOfYears(x) != nil
		return !found
	})
	return found
}

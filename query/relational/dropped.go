package relational

import (
	"context"
	"errors"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/oneplan"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// CheckDropped returns the mistake in an expression of a SELECT or COUNT that flattening drops because nothing reads it, such as the ON
// of an unused LEFT JOIN. The binder never sees these, so this planner binds the statement as it was written. flat is as PlanStatement
// takes it.
func CheckDropped(ctx context.Context, stmt, flat ast.Stmt, sch *schema.Schema, opt bind.Options) error {
	if !oneplan.IsRewritten(stmt) {
		return nil
	}
	s := selectToCheck(stmt)
	if flat == stmt {
		flat, _ = bind.Flatten(stmt, sch, opt.Dialect) // what cannot be flattened loses nothing
	}
	if s == nil || flat == nil {
		return nil
	}
	dropped := droppedPlaces(stmt, flat)
	if len(dropped) == 0 {
		return nil
	}
	_, err := checkingPlanner(ctx, sch, opt).translateStatement(s)
	// The binder has accepted all the rest, whatever the operators make of it.
	mistake, _ := errors.AsType[*diag.Error](err)
	if oneplan.IsMistake(err) && slices.ContainsFunc(dropped, func(at ast.Span) bool { return at.Start <= mistake.Span.Start && mistake.Span.Start < at.End }) {
		return err
	}
	return nil
}

// CheckUnread returns the mistake in a name of WITH that nothing reads, which neither flattening nor the planner looks at.
func CheckUnread(ctx context.Context, stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (mistake error) {
	s := selectToCheck(stmt)
	if s == nil || !oneplan.IsRewritten(stmt) {
		return nil
	}
	readers := countTableNames(s)
	hasUnread := func(q *ast.Select) bool {
		return slices.ContainsFunc(q.With, func(named ast.NamedSelect) bool { return readers[named.Name.Name] == 0 })
	}
	if slices.ContainsFunc(ast.Selects(s), hasUnread) {
		p := checkingPlanner(ctx, sch, opt)
		p.unread = &mistake
		_, _ = p.translateStatement(s) // the rest is checked when it is planned
	}
	return mistake
}

// NoteTypes adds to opt.Types the expressions that flattening replaces, such as a name for a column of a subselect or a view.
func NoteTypes(ctx context.Context, stmt ast.Stmt, sch *schema.Schema, opt bind.Options) {
	s := selectToCheck(stmt)
	if s == nil || !oneplan.IsRewritten(stmt) && len(views.Named(stmt, sch)) == 0 {
		return
	}
	p := newPlanner(ctx, sch, opt.ForOperators())
	p.asWritten = true
	_, _ = p.translateStatement(s) // mistakes are found when it is planned
}

func (p *planner) bindIfUnread(named *namedSelect) {
	if p.unread == nil || *p.unread != nil || p.tableNames[named.Name.Name] > 0 {
		return
	}
	if _, err := p.namedTable(named); oneplan.IsMistake(err) {
		*p.unread = err
	}
}

// selectToCheck returns a SELECT with the expressions of a SELECT or a COUNT, and nil for any other statement.
func selectToCheck(stmt ast.Stmt) *ast.Select {
	if count, ok := stmt.(*ast.Count); ok {
		one := ast.Item{X: &ast.Literal{Kind: ast.LitInt, Text: "1"}}
		return &ast.Select{Items: []ast.Item{one}, From: ast.Ident{Name: bind.ContactsTable}, Where: count.Where, AsOf: count.AsOf}
	}
	s, _ := stmt.(*ast.Select)
	return s
}

// checkingPlanner returns a planner that binds a statement as it was written, and whose plan is not run.
func checkingPlanner(ctx context.Context, sch *schema.Schema, opt bind.Options) *planner {
	opt.Differs, opt.Sources, opt.Types = nil, nil, nil
	opt.Warn = nil
	p := newPlanner(ctx, sch, opt.ForOperators())
	p.asWritten = true
	return p
}

// droppedPlaces returns where a statement has expressions that may be wrong, and that its flat form lacks. Most have none, and so are
// bound only once.
func droppedPlaces(stmt, flat ast.Stmt) (dropped []ast.Span) {
	// Flattening keeps the places of operators, but makes names anew.
	kept := map[ast.Span]bool{}
	known := map[string]bool{}
	walkAll(flat, func(x ast.Expr) {
		kept[placeOfOperator(x)] = true
		known[lastName(x)] = true
	})
	for _, s := range ast.Selects(stmt) {
		for _, item := range s.Items {
			if item.Alias != nil && item.Alias.Name != lastName(item.X) {
				known[item.Alias.Name] = true
			}
		}
	}
	walkAll(stmt, func(x ast.Expr) {
		isChecked := kept[placeOfOperator(x)]
		switch x := x.(type) {
		case *ast.Literal, *ast.Param, *ast.Paren, *ast.Subquery, *ast.Exists, *ast.InSubquery:
			return
		case *ast.Name:
			isChecked = known[lastName(x)] || namesContact(x)
		case *ast.Binary:
			joinsContacts := x.Op == ast.OpEq && namesContact(x.X) && namesContact(x.Y)
			isChecked = isChecked || joinsContacts || x.Op == ast.OpAnd && isTest(x.X) && isTest(x.Y)
		}
		if !isChecked {
			dropped = append(dropped, x.Span())
		}
	})
	return dropped
}

func walkAll(stmt ast.Stmt, visit func(ast.Expr)) {
	for _, root := range ast.Expressions(stmt) {
		ast.Walk(root, func(x ast.Expr) bool {
			visit(x)
			return true
		})
	}
}

func placeOfOperator(x ast.Expr) ast.Span {
	if binary, ok := x.(*ast.Binary); ok {
		return binary.OpAt
	}
	return x.Span()
}

// lastName returns the column of a name without its table, and the empty text for any other expression.
func lastName(x ast.Expr) string {
	if n, ok := x.(*ast.Name); ok {
		return n.Parts[len(n.Parts)-1].Name
	}
	return ""
}

func namesContact(x ast.Expr) bool { return lastName(x) == "id" || lastName(x) == "contact" }

// isTest says whether an expression is a condition by its form.
func isTest(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Binary:
		return x.Op < ast.OpAdd
	case *ast.In, *ast.Between, *ast.IsNull, *ast.Exists, *ast.InSubquery:
		return true
	}
	return false
}

package relational

import (
	"fmt"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// This file translates the tables that a statement makes itself: VALUES and generate_series.

// values translates rows that are written out.
func (p *planner) values(rows []ast.ValuesRow, env environment) (relation, error) {
	sc, err := p.newScope(relation{}, env)
	if err != nil {
		return relation{}, err
	}
	byColumn := make([][]typing.Operand, len(rows[0].Values))
	for _, row := range rows {
		if len(row.Values) != len(byColumn) {
			return relation{}, diag.New(diag.Invalid, row.Values[0].Span(), "this row of VALUES has %s, and the first has %d", phrase.Counted(uint64(len(row.Values)), "value"), len(byColumn)).
				WithHint("write NULL for what is missing")
		}
		for i, x := range row.Values {
			value, err := sc.operand(x)
			if err != nil {
				return relation{}, err
			}
			byColumn[i] = append(byColumn[i], value)
		}
	}
	op := &Values{Rows: make([][]plan.Expr, len(rows))}
	r := relation{op: op}
	for i, values := range byColumn {
		name := fmt.Sprint("column", i+1)
		id, err := p.columnForAll(name, values, fmt.Sprintf("the values of column %d of VALUES", i+1))
		if err != nil {
			return r, err
		}
		for row, value := range values {
			op.Rows[row] = append(op.Rows[row], converted(value.E, p.ref(id).Type()))
		}
		op.Columns = append(op.Columns, id)
		r.fields = append(r.fields, field{name: name, column: id})
	}
	return r, nil
}

// operand binds a value of VALUES or of a series.
func (sc *scope) operand(x ast.Expr) (typing.Operand, error) {
	if err := sc.p.countNodes(&ast.Select{Where: x}); err != nil {
		return typing.Operand{}, err
	}
	return sc.binder.Operand(x)
}

// tableFunction translates generate_series(start, stop [, step]). It is a Recursion that adds the step to the value before, so a step of
// days or months means what it means after a plus.
func (p *planner) tableFunction(s *ast.Source, env environment) (relation, error) {
	const usage = "write generate_series(1, 10), or generate_series(DATE '2026-01-01', current_date, INTERVAL '1 day')"
	if s.Function.Name != "generate_series" {
		return relation{}, diag.New(diag.Name, s.Function.At, "there is no function %s in FROM", phrase.Name(s.Function.Name)).WithHint(usage)
	}
	if len(s.Args) != 2 && len(s.Args) != 3 {
		return relation{}, diag.New(diag.Invalid, s.At, "generate_series takes a start, a stop and perhaps a step").WithHint(usage)
	}
	var step ast.Expr = &ast.Literal{Kind: ast.LitInt, Text: "1", At: s.At}
	if len(s.Args) == 3 {
		step = s.Args[2]
	}
	// PostgreSQL takes '1 day' for an interval here.
	if text, ok := ast.Bare(step).(*ast.Literal); ok && text.Kind == ast.LitText {
		if _, err := strconv.ParseFloat(text.Text, 64); err != nil {
			step = &ast.TryCast{Strict: true, X: text, Type: ast.TypeName{Name: ast.TypeInterval, At: text.At}, At: text.At}
		}
	}
	after := func(x ast.Expr) ast.Expr { return &ast.Binary{Op: ast.OpAdd, X: x, Y: step, OpAt: s.At} }
	bounds, err := p.boundsOfSeries(s.Args[0], s.Args[1], after, env)
	if err != nil {
		return relation{}, err
	}
	// Unifying makes instants of all bounds if the stop is one, which must not change the steps.
	stepsByDays := p.binder.IsDay(bounds[0].E) && p.binder.IsDay(bounds[2].E)
	value, err := p.columnForAll(nameOf(s), bounds, "the bounds of generate_series")
	if err != nil {
		return relation{}, err
	}
	t := p.ref(value).Type()
	if !t.Numeric() && !typing.IsTime(p.ref(value)) || t.Kind == schema.KindFloat {
		return relation{}, diag.New(diag.Type, s.At, "generate_series takes exact numbers or times; %s", bounds[0].Describe()).WithHint(usage)
	}
	start, stop, second := converted(bounds[0].E, t), converted(bounds[1].E, t), converted(bounds[2].E, t)

	if stepsByDays && t.Kind == schema.KindTimestamp && p.opt.Dialect == ast.Muster {
		p.binder.MarkMidnights(p.ref(value))
	}
	before := p.columnFor(p.binder.Item("", p.ref(value)))
	sc, err := p.newScope(relation{}, env)
	if err != nil {
		return relation{}, err
	}
	name := &ast.Name{Parts: []ast.Ident{{Name: nameOf(s), At: s.At}}}
	sc.starred[name] = before
	next, err := sc.operand(after(name))
	if err != nil {
		return relation{}, err
	}
	if p.opt.Warn != nil && sc.binder.AddsFixedDays(next) {
		p.opt.Warn(diag.Warning{
			Span: step.Span(),
			Msg:  "a day of this series has 24 hours, so its time of day shifts when the clocks change",
			Hint: "for days of the calendar, step by make_interval(days => n); if 24 hours are meant, write the step in hours",
		})
	}
	compare := func(x plan.Expr, op plan.CmpOp, y plan.Expr) plan.Expr { return &plan.Cmp{Op: op, X: x, Y: y} }
	truth := plan.Of(schema.KindBool)
	notBeyondStop := []plan.Expr{&plan.Case{T: truth, Else: typing.Unknown(), Whens: []plan.When{
		{Cond: compare(second, plan.Gt, start), Then: compare(p.ref(value), plan.Le, stop)},
		{Cond: compare(second, plan.Lt, start), Then: compare(p.ref(value), plan.Ge, stop)},
		{Cond: compare(second, plan.Eq, start), Then: plan.NamedFail.Call(truth, plan.TextConst("the step of generate_series is zero"), stop)},
	}}}
	round := p.newColumn("", plan.Of(schema.KindInt))
	last := &LastRound{Round: p.ref(round), Columns: []ColumnID{before}}
	op := &Recursion{
		First:   filter(&Project{Input: &SingleRow{}, Assignments: []Assignment{{value, start}}}, notBeyondStop),
		Next:    filter(&Project{Input: last, Assignments: []Assignment{{value, converted(sc.binder.Held(next.E), t)}}}, notBeyondStop),
		Columns: []ColumnID{value},
		Round:   round,
	}
	return relation{op: op, fields: []field{{name: nameOf(s), column: value}}}, nil
}

// boundsOfSeries binds the start of a series, its stop, and the value after the start.
func (p *planner) boundsOfSeries(start, stop ast.Expr, after func(ast.Expr) ast.Expr, env environment) ([]typing.Operand, error) {
	sc, err := p.newScope(relation{}, env)
	if err != nil {
		return nil, err
	}
	bounds := make([]typing.Operand, 3)
	for i, x := range []ast.Expr{start, stop, after(start)} {
		bounds[i], err = sc.operand(x)
		if err != nil {
			return nil, err
		}
	}
	bounds[2].E = sc.binder.WithoutOwnType(bounds[2].E)
	// PostgreSQL has no series of days, and takes two of them for instants. Muster's dialect does so if the step has a time of day.
	if (p.opt.Dialect == ast.PostgreSQL || sc.binder.IsReading(bounds[2].E)) && bounds[0].E.Type().Kind == schema.KindDate && bounds[1].E.Type().Kind == schema.KindDate {
		instant := &ast.TryCast{Strict: true, X: start, Type: ast.TypeName{Name: "TIMESTAMP", At: start.Span()}, At: start.Span()}
		return p.boundsOfSeries(instant, stop, after, env)
	}
	return bounds, nil
}

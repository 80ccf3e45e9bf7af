package api

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// Dialect returns the dialect that the caller's token or user has as an option, if it has one.
func (s *Session) Dialect() (dialect ast.Dialect, chosen bool) {
	if s.anonymous() {
		return ast.Muster, false
	}
	return ast.DialectNamed(s.who.Limits.Dialect)
}

// warnOfDifference sends the binder's warning of a place at which PostgreSQL computes another result. One of each kind is enough, and so
// is another warning of the same place.
func (x *execution) warnOfDifference(w diag.Warning) {
	const maxWarnings = 20
	if len(x.warnings) >= maxWarnings || isInView(w) || slices.ContainsFunc(x.warnings, func(sent diag.Warning) bool { return sent.Msg == w.Msg || sent.Span == w.Span }) {
		return
	}
	// Only over PostgreSQL's protocol may a caller expect a ratio to lose its decimals.
	if x.req.DialectIsFixed && isRatio(x.tree.stmt, w.Span) {
		return
	}
	w = x.namingDialect(w)
	x.warnings = append(slices.Clip(x.warnings), w)
	x.sendWarnings([]diag.Warning{w})
}

// isRatio says whether a place of a statement divides by an aggregate, as sum(amount) / count(*) does.
func isRatio(stmt ast.Stmt, at diag.Span) bool {
	division := divisionAt(stmt, at)
	return division != nil && aggregatesRows(division.Y)
}

func aggregatesRows(x ast.Expr) (found bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Aggregate, *ast.Over:
			found = true
		case *ast.Call:
			found = found || ast.IsRowsFunction(x.Fn.Name)
		}
		return !found
	})
	return found
}

// setsDialect says whether the caller can run SET muster.dialect.
func (r *Request) setsDialect() bool { return !r.DialectIsFixed || r.Interactive }

// namingDialect adds to the warning of a difference how to get PostgreSQL's meaning, or that the statement cannot have it.
func (x *execution) namingDialect(w diag.Warning) diag.Warning {
	advice := "this statement has Muster's meaning, whatever muster.dialect is"
	switch {
	case !x.req.setsDialect() && takesDialect(x.tree.stmt):
		advice = "PostgreSQL differs here: the parameter dialect=postgresql gives its answer, and dialect=muster turns this warning off"
	case !x.req.setsDialect():
		advice = "PostgreSQL differs here, and the parameter dialect=muster turns this warning off"
	case takesDialect(x.tree.stmt):
		advice = "SET muster.dialect = 'postgresql' gives PostgreSQL's answer"
	}
	w.Hint = phrase.JoinHints(w.Hint, advice)
	return w
}

// namingAcceptingDialect adds a hint to the refusal, which may be nil, of a statement that only the dialect postgresql accepts.
func (x *execution) namingAcceptingDialect(err error) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok || x.req.Dialect == ast.PostgreSQL || len(x.req.Text) > maxCachedTextBytes {
		return err
	}
	isOfText := slices.Contains([]diag.Code{diag.Syntax, diag.Name, diag.Type, diag.Invalid, diag.NotYet}, known.Code)
	if !isOfText || !x.bindsIn(ast.PostgreSQL) || x.bindsIn(ast.Muster) {
		return err
	}
	return new(*known).WithHint("%s", phrase.JoinHints(known.Hint, "use the dialect postgresql, which accepts this form: "+diag.SettingDialect))
}

// bindsIn says whether the caller could run the statement in a dialect. It runs nothing.
func (x *execution) bindsIn(dialect ast.Dialect) bool {
	planning, memory, err := x.reserveForPlan(x.planning, x.req.Base, x.req.Text, parsedTokenBytes)
	defer memory.close()
	if err != nil {
		return false
	}
	t, err := x.parseCache.parse(x.req.Text, dialect)
	if err != nil || !takesDialect(t.stmt) {
		return false
	}
	// Outside of PostgreSQL's protocol, whoever writes COUNT does not mean its SQL.
	if _, isCount := t.stmt.(*ast.Count); isCount && (!x.req.WarnOfDifferences || x.req.Interactive) {
		return false
	}
	trial := &execution{Session: x.Session, planning: planning, tree: t, req: Request{Base: x.req.Base, Text: x.req.Text, Params: x.req.Params, Dialect: dialect}}
	if trial.admit(t.stmt) != nil {
		return false
	}
	sch, err := trial.schema()
	return err == nil && handlerOf(t.stmt).check(trial, t.stmt, sch, trial.bindOptions(sch)) == nil
}

// takesDialect says whether a statement has the dialect and the time zone of its request.
func takesDialect(stmt ast.Stmt) bool {
	if explain, ok := stmt.(*ast.Explain); ok && explain.Mode != ast.ExplainEnglish && explain.Mode != ast.ExplainJSON {
		stmt = explain.Stmt
	}
	switch stmt.(type) {
	case *ast.Select, *ast.Count, *ast.Overlap, *ast.Funnel, *ast.Affinity, *ast.Insert, *ast.Update, *ast.DeleteContacts, *ast.DeleteEvents:
		return true
	}
	return ast.ChangesViews(stmt)
}

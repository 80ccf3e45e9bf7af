package api

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/rowspool"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Events have no key, so only a scan can delete them. A test with a subquery that the scan cannot evaluate is decided by a query first.
// If it reads only columns of the event, that query finds their values that pass, and the scan deletes by those. So the test means
// exactly what it does in a SELECT. The scan refuses any other such test.

// decidedTest is a test that a query decides.
type decidedTest struct {
	column  ast.Expr    // see decidingColumn
	passing *writeQuery // the distinct values of column, among the events that are to be deleted
}

// planTests adds to tests those operands of the ANDs and ORs of a condition that need a query.
func (c *keyedChange) planTests(stmt ast.Stmt, condition ast.Expr, opt bind.Options) error {
	if both, ok := ast.Bare(condition).(*ast.Binary); ok && (both.Op == ast.OpAnd || both.Op == ast.OpOr) {
		return cmp.Or(c.planTests(stmt, both.X, opt), c.planTests(stmt, both.Y, opt))
	}
	sch, at := c.target.Schema, condition.Span()
	alone := write.WithCondition(stmt, condition).(*ast.DeleteEvents)
	if needsQuery, err := c.needsQuery(alone, opt); !needsQuery {
		return err
	}
	rows := write.ChangedRows(alone)
	column, err := c.decidingColumn(rows, opt)
	if column == nil || err != nil {
		return err
	}
	rows.Distinct = true
	rows.Items = []ast.Item{{X: column, At: at}}
	if condition != c.ofEvents {
		rows.Where = &ast.Binary{Op: ast.OpAnd, X: &ast.Paren{X: c.ofEvents, At: at}, Y: &ast.Paren{X: condition, At: at}, OpAt: at}
	}
	passing, err := c.planStoredQuery(rows, sch, opt)
	c.tests[condition] = decidedTest{column, passing}
	return err
}

// needsQuery says whether a scan cannot evaluate the condition of a statement without USING.
func (c *keyedChange) needsQuery(stmt *ast.DeleteEvents, opt bind.Options) (bool, error) {
	opt.Params = bind.UsedParameters(stmt, opt.Params)
	_, choice, err := relational.Choose(stmt, func() (*plan.Query, error) { return write.DeleteEvents(stmt, c.target.Schema, opt) })
	return choice.NeedsOperators(), err
}

// decidingColumn returns the stored column on which the condition of some rows depends, TRUE if there is none, or a text that stands
// for several. It is nil if the condition depends on more.
func (c *keyedChange) decidingColumn(rows *ast.Select, opt bind.Options) (_ ast.Expr, failed error) {
	sch, table := c.target.Schema, cmp.Or(rows.As, &rows.From).Name
	stored := bind.StoredColumns(rows.From.Name, sch)
	read := map[string]ast.Expr{}
	haveExactTexts := true
	readsMore := false
	ast.WalkOwn(rows.Where, func(x ast.Expr) bool {
		if n, ok := x.(*ast.Name); ok {
			name := strings.TrimPrefix(ast.Dotted(n.Parts), table+".")
			if i := slices.IndexFunc(stored, func(item plan.Item) bool { return item.Name == name }); i >= 0 {
				read[name] = n
				haveExactTexts = haveExactTexts && slices.Contains(kindsWithExactTexts, stored[i].X.Type().Kind)
			} else if ast.ClockFunction(n) == "" {
				readsMore = true
			}
		}
		if subquery := ast.QueryOf(x); subquery != nil {
			isCorrelated, err := relational.IsCorrelated(c.planning, subquery, rows, sch, opt)
			failed = cmp.Or(failed, err)
			readsMore = readsMore || isCorrelated
		}
		readsMore = readsMore || typing.AsksContact(x) || len(ast.Selectors(x)) > 0
		return !readsMore
	})
	if readsMore || len(read) > 1 && !haveExactTexts {
		return nil, failed
	}
	return asOneColumn(read, rows.Where.Span()), failed
}

// conditionOfEvents returns the condition of a statement as one on its own table. A scan cannot join each event to a window function or a
// LIMIT. The condition then becomes a test of the event's columns that it reads, whose passing values the join finds.
func (c *keyedChange) conditionOfEvents(stmt *ast.DeleteEvents, opt bind.Options) ast.Expr {
	semiJoin, joined, rows := write.SemiJoin(stmt), stmt.Using, write.ChangedRows(stmt)
	if joined == nil || rows.Where == nil || mayReadLeftTables(joined) {
		return semiJoin
	}
	// planTests reports the errors.
	if needsQuery, _ := c.needsQuery(write.WithCondition(stmt, semiJoin).(*ast.DeleteEvents), opt); !needsQuery {
		return semiJoin
	}
	// A name that the events alone do not know belongs to the other tables.
	ofEvents := *rows
	ofEvents.Where = ast.RewriteOwn(rows.Where, func(x ast.Expr) ast.Expr {
		if _, isName := x.(*ast.Name); !isName {
			return nil
		}
		_, err := c.planStoredQuery(&ast.Select{Items: []ast.Item{{X: x, At: x.Span()}}, From: rows.From, As: rows.As}, c.target.Schema, opt)
		if hasCode(err, diag.Name) {
			return &ast.Literal{Kind: ast.LitNull, At: x.Span()}
		}
		return nil
	})
	column, err := c.decidingColumn(&ofEvents, opt)
	if column == nil || err != nil {
		return semiJoin
	}
	at := joined.At
	passing := func(where ast.Expr) *ast.Select {
		q := &ast.Select{Items: []ast.Item{{X: column, At: at}}, From: rows.From, As: rows.As, Where: where}
		write.Join(q, joined)
		return q
	}
	and := func(x, y ast.Expr) ast.Expr {
		return &ast.Binary{Op: ast.OpAnd, X: &ast.Paren{X: x, At: at}, Y: y, OpAt: at}
	}
	isNull := &ast.IsNull{X: column, At: at}
	nullPasses := and(isNull, &ast.Exists{Query: passing(and(rows.Where, isNull)), At: at})
	return &ast.Binary{Op: ast.OpOr, X: &ast.InSubquery{X: column, Query: passing(rows.Where), At: at}, Y: nullPasses, OpAt: at}
}

// mayReadLeftTables says whether some of the tables after USING may name the event.
func mayReadLeftTables(s *ast.Source) bool {
	if s.Join != nil {
		return mayReadLeftTables(s.Join.Left) || mayReadLeftTables(s.Join.Right)
	}
	return s.Lateral || s.Function != nil
}

// kindsWithExactTexts are those whose different values are cast to different texts.
var kindsWithExactTexts = []schema.Kind{
	schema.KindText, schema.KindInt, schema.KindDecimal, schema.KindBool, schema.KindDate, schema.KindTimestamp,
}

// asOneColumn returns a value that two rows share only if they share all of some columns.
func asOneColumn(columns map[string]ast.Expr, at ast.Span) ast.Expr {
	names := slices.Sorted(maps.Keys(columns))
	switch len(names) {
	case 0:
		return &ast.Literal{Kind: ast.LitBool, Text: "TRUE", At: at}
	case 1:
		return columns[names[0]]
	}
	// Each text follows its length, so no character is special. Of a null only the colon remains.
	joined := &ast.Call{Fn: ast.Ident{Name: "concat", At: at}, At: at}
	for _, name := range names {
		text := &ast.TryCast{Strict: true, X: columns[name], Type: ast.TypeName{Name: schema.KindText.String(), At: at}, At: at}
		length := &ast.Call{Fn: ast.Ident{Name: "length", At: at}, Args: []ast.Expr{text}, At: at}
		joined.Args = append(joined.Args, length, &ast.Literal{Kind: ast.LitText, Text: ":", At: at}, text)
	}
	return joined
}

// passingValues is the result of a decidedTest.
type passingValues struct {
	condition, column ast.Expr
	values            rowspool.Rows
}

// scanDecided runs the queries of the tests, and then deletes the events.
func (c *keyedChange) scanDecided(ctx context.Context) error {
	var tests []*passingValues
	most := 0
	for condition, test := range c.tests {
		passing := &passingValues{condition: condition, column: test.column}
		defer passing.values.Close()
		err := c.scanRows(ctx, test.passing, func(row []schema.Value) error {
			passing.values.Value(row[0])
			return passing.values.EndRow()
		})
		if err != nil {
			return err
		}
		tests = append(tests, passing)
		most = max(most, passing.values.Len())
	}
	// Each scan evaluates the rest of the condition again, after the deletions of the scans before it.
	rest := ast.RewriteOwn(c.ofEvents, func(x ast.Expr) ast.Expr {
		if _, isDecided := c.tests[x]; isDecided {
			return &ast.Literal{Kind: ast.LitBool, Text: "TRUE", At: x.Span()}
		}
		return nil
	})
	if err := checkKeyedRows(most); err != nil && readsOtherRows(rest, c.target.Schema) {
		return err
	}
	given := c.req.Params
	defer func() { c.req.Params = given }()
	return inOneStep(ctx, c.node, c.target, most > maxKeyedRows, func(ctx context.Context) error {
		return c.scanPages(ctx, tests, given, map[ast.Expr]ast.Expr{})
	})
}

// scanPages deletes by each combination of the pages of some tests. Only AND and OR stand above the tests, so these scans together delete
// what one with all values would. The values become parameters, so they keep their types.
func (c *keyedChange) scanPages(ctx context.Context, tests []*passingValues, given map[string]schema.Value, decided map[ast.Expr]ast.Expr) error {
	if len(tests) == 0 {
		c.req.Params = given
		return c.scan(ctx, ast.RewriteOwn(c.ofEvents, func(x ast.Expr) ast.Expr { return decided[x] }))
	}
	test, at := tests[0], tests[0].condition.Span()
	return test.values.EachPage(maxKeyedRows, func(p rowspool.Page) (err error) {
		params := map[string]schema.Value{}
		maps.Copy(params, given)
		var passes ast.Expr = &ast.Literal{Kind: ast.LitBool, Text: "FALSE", At: at}
		among := &ast.In{X: test.column, At: at}
		var values []schema.Value
		for range p.Rows {
			v := p.Value()
			if v.Null() {
				passes = &ast.IsNull{X: test.column, At: at}
				continue
			}
			name := "passing value " + strconv.Itoa(len(params))
			params[name] = v
			values = append(values, v)
			among.Values = append(among.Values, &ast.Param{Name: name, At: at})
		}
		if len(among.Values) > 0 {
			passes = &ast.Binary{Op: ast.OpOr, X: among, Y: passes, OpAt: at}
		}
		decided[test.condition] = &ast.Paren{X: passes, At: at}
		c.planMemory.reusing(func() {
			err = c.holdValues(values)
			if err == nil {
				err = c.scanPages(ctx, tests[1:], params, decided)
			}
		})
		return err
	})
}

package describe

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// Operators plans any query, and runs a SELECT that is more than one plan of the shards, as the caller may.
type Operators struct {
	Plan func(_ context.Context, stmt, flat ast.Stmt, _ *schema.Schema, _ bind.Options) (_ relational.Statement, masked []string, _ error)
	Run  func(context.Context, *relational.Plan, *schema.Schema, map[relational.Operator]*int64, func(arrow.Record) error) error
}

// explainOperators is EXPLAIN of such a SELECT. Each line says where its step runs.
func (x *Statement) explainOperators(ctx context.Context, s *ast.Explain, tree *relational.Plan, sch *schema.Schema, opt bind.Options) error {
	x.Clock = tree.Clock
	e := operatorExplainer{tree: tree, sch: sch, sources: opt.Sources, shown: map[any]bool{}}
	last := "EXPLAIN ANALYZE runs the statement and adds the rows of each step."
	if s.Mode == ast.ExplainAnalyze {
		e.rows = map[relational.Operator]*int64{}
		begin := time.Now()
		var answered uint64
		err := x.Operators.Run(ctx, tree, sch, e.rows, func(rec arrow.Record) error {
			answered += uint64(rec.NumRows())
			return nil
		})
		if err != nil {
			return err
		}
		last = join("total: "+rows(answered), took(time.Since(begin))+" by the clock")
	} else if err := tree.Place(nil); err != nil {
		return err
	}
	top := &branch{}
	e.add(top, tree.Root, onThisNode)
	return x.planLines(append(top.lines([]string{print.Stmt(s.Stmt)}, ""), last))
}

// operatorExplainer renders a tree of operators.
type operatorExplainer struct {
	tree    *relational.Plan
	sch     *schema.Schema
	sources map[plan.Expr]ast.Expr
	rows    map[relational.Operator]*int64 // nil without ANALYZE
	shown   map[any]bool
}

// Where a step runs.
const (
	onThisNode  = "on this node: "
	inTheShards = "in the shards: "
)

func (e *operatorExplainer) add(b *branch, op relational.Operator, where string) {
	text := where + e.step(op)
	inputs := relational.Inputs(op)
	switch op := op.(type) {
	case *relational.Scan:
		text = inTheShards + e.piece(op.Query)
	case *relational.Shipped:
		where = inTheShards
	case *relational.Broadcast:
		if where == onThisNode {
			text = where + "rows that could not be broadcast"
		}
		where = onThisNode
		inputs = append(inputs, e.tree.Broadcasts[op.Number])
	case *relational.CTEScan:
		if !e.shown[op.CTE] {
			e.shown[op.CTE] = true
			inputs = append(inputs, op.CTE.Input)
		}
	}
	if n := e.rows[op]; n != nil {
		text = join(text, rows(uint64(*n)))
	}
	b = b.add(text)
	for _, input := range inputs {
		e.add(b, input, where)
	}
	for _, sub := range e.tree.Subqueries(op) {
		if e.shown[sub] {
			continue
		}
		e.shown[sub] = true
		when := "subquery, for each row"
		if len(sub.Outer) == 0 {
			when = "subquery, once"
		}
		e.add(b.add(when), sub.Input, onThisNode)
	}
}

// step says what an operator other than a piece does.
func (e *operatorExplainer) step(op relational.Operator) string {
	switch op := op.(type) {
	case *relational.Shipped:
		ranges := "all ranges of contacts"
		if op.ByKey {
			ranges = "all ranges of " + cmp.Or(relational.Leaves[*relational.Scan](op.Input)[0].Query.Items[0].Name, "its key")
		}
		if groups, ok := op.Input.(*relational.Aggregate); ok && groups.Partial {
			return "merge the groups of " + ranges
		}
		if len(op.Order) > 0 {
			return "sort the rows of " + ranges
		}
		return "gather the rows of " + ranges
	case *relational.Broadcast:
		return "rows that are broadcast to all shards"
	case *relational.CTEScan:
		return "the rows of " + print.Name(ast.Ident{Name: op.CTE.Name}) + ", computed once"
	case *relational.Enumerate:
		return "number the rows"
	case *relational.TableScan:
		return "the rows of the " + tableKind(op.Table) + " " + print.Name(ast.Ident{Name: op.Table.Name})
	case *relational.Filter:
		return "filter " + e.list(op.Conditions, " AND ")
	case *relational.Project:
		return "compute " + plural(uint64(len(op.Assignments)), "column")
	case *relational.Join:
		return e.join(op)
	case *relational.Index:
		if len(op.Keys) == 0 {
			return "keep in memory"
		}
		return "keep in memory, hashed by " + e.list(op.Keys, ", ")
	case *relational.Aggregate:
		var terms []plan.Expr
		for _, term := range op.Terms {
			terms = append(terms, term.X)
		}
		if op.KeepsFirstRow {
			return "the first row for each " + e.list(terms, ", ")
		}
		return e.groups(terms, len(op.Totals)+len(op.Ordered))
	case *relational.Window:
		return plural(uint64(len(op.Functions)), "window function")
	case *relational.Sort:
		return "sort by " + plural(uint64(len(op.Keys)), "column")
	case *relational.Limit:
		return limitText(op.Count, op.Offset)
	case *relational.LateralJoin:
		if op.KeepLeft {
			return join("lateral join, the second for each row of the first", "keeps all rows of the first")
		}
		return "lateral join, the second for each row of the first"
	case *relational.Values:
		return rows(uint64(len(op.Rows))) + " of VALUES"
	case *relational.Recursion:
		return "the first, then the second again and again until it has no row"
	case *relational.LastRound:
		return "the rows of the round before"
	case *relational.Append:
		return "the rows of both, one after the other"
	}
	return "one row"
}

func (e *operatorExplainer) join(op *relational.Join) string {
	text := "nested loop join"
	if len(op.Right.(*relational.Index).Keys) > 0 {
		text = "hash join"
	}
	if len(op.Conditions) > 0 {
		text += " on " + e.list(op.Conditions, " AND ")
	}
	if op.MaxPartners > 0 && !op.Anti {
		text = join(text, "at most "+plural(uint64(op.MaxPartners), "partner")+" for each row of the first")
	}
	switch {
	case op.Anti:
		return join(text, "keeps the rows of the first that have no partner")
	case op.KeepLeft && op.KeepRight:
		return join(text, "keeps all rows of both")
	case op.KeepLeft:
		return join(text, "keeps all rows of the first")
	case op.KeepRight:
		return join(text, "keeps all rows of the second")
	}
	return text
}

func (e *operatorExplainer) piece(q *plan.Query) string {
	table := bind.ContactsTable
	if ev, ok := e.sch.EventByID(q.From); ok {
		table = print.Name(ast.Ident{Name: ev.Name})
	}
	parts := []string{plural(uint64(q.Visible), "column") + " of " + table}
	if q.Count {
		parts[0] = "count of " + table
	}
	if q.Where != nil {
		parts = append(parts, "where "+e.list(plan.Terms(q.Where), " AND "))
	}
	if q.Grouped {
		parts = append(parts, e.groups(q.Group, len(q.Totals)))
	}
	if q.Having != nil {
		parts = append(parts, "having "+e.list(plan.Terms(q.Having), " AND "))
	}
	if len(q.Overs) > 0 {
		parts = append(parts, plural(uint64(len(q.Overs)), "window function"))
	}
	if q.Qualify != nil {
		parts = append(parts, "qualify "+e.list(plan.Terms(q.Qualify), " AND "))
	}
	if len(q.Order) > 0 {
		parts = append(parts, "sort by "+plural(uint64(len(q.Order)), "column"))
	}
	return join(append(parts, limitText(q.Limit, q.Offset))...)
}

func (e *operatorExplainer) groups(terms []plan.Expr, totals int) string {
	text := "one group of all rows"
	if len(terms) > 0 {
		text = "group by " + e.list(terms, ", ")
	}
	return text + ", with " + plural(uint64(totals), "total")
}

func limitText(count, offset int64) string {
	var parts []string
	if count >= 0 {
		parts = append(parts, "the first "+rows(uint64(count)))
	}
	if offset > 0 {
		parts = append(parts, fmt.Sprintf("less the first %s", rows(uint64(offset))))
	}
	return strings.Join(parts, ", ")
}

// list returns expressions as the statement wrote them.
func (e *operatorExplainer) list(exprs []plan.Expr, between string) string {
	texts := make([]string, len(exprs))
	for i, x := range exprs {
		texts[i] = "what the statement says"
		if source, ok := e.sources[x]; ok {
			texts[i] = print.Expr(source)
		} else if column, ok := x.(*plan.Prop); ok && column.Name != "" {
			texts[i] = column.Name
		}
	}
	return strings.Join(texts, between)
}

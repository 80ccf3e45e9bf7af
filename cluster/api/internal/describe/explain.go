package describe

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/english"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/tree"
	"github.com/musterdb/muster/storage/schema"
)

// explain runs EXPLAIN. It draws the plan as a tree, one line in each row, and with ANALYZE runs it and adds measurements. ENGLISH and
// JSON translate the statement instead.
func (x *Statement) explain(ctx context.Context, s *ast.Explain) error {
	switch s.Mode {
	case ast.ExplainEnglish:
		return x.otherForm(s, "english", x.inEnglish)
	case ast.ExplainJSON:
		return x.otherForm(s, "json", func(s ast.Stmt) (string, error) {
			text, err := tree.EncodeStmt(s)
			return string(text), err
		})
	}
	return x.explainPlan(ctx, s)
}

// inEnglish translates a statement in the form in which it runs, if that is one plan.
func (x *Statement) inEnglish(stmt ast.Stmt) (string, error) {
	if len(ast.Selects(stmt)) == 0 {
		return english.Stmt(stmt), nil
	}
	sch, err := x.Schema()
	if err != nil {
		return "", err
	}
	if flat, err := bind.Flatten(stmt, sch, ast.Muster); err == nil {
		stmt = flat
	}
	return english.Stmt(stmt), nil
}

// otherForm answers with a translation of the statement, one line in each row.
func (x *Statement) otherForm(s *ast.Explain, name string, form func(ast.Stmt) (string, error)) error {
	text, err := form(s.Stmt)
	if err != nil {
		return err
	}
	var rows [][]any
	for line := range strings.SplitSeq(text, "\n") {
		rows = append(rows, []any{line})
	}
	return x.table([]column{{name, textColumn}}, rows...)
}

// explainPlan binds the statement, has the shards describe or run its plan, and draws the tree.
func (x *Statement) explainPlan(ctx context.Context, s *ast.Explain) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	opt := x.options(sch)
	// The binder records the expression that each node of the plan came from, so the tree can quote the statement.
	opt.Sources = map[plan.Expr]ast.Expr{}
	planned, _, err := x.Operators.Plan(ctx, s.Stmt, s.Stmt, sch, opt)
	if err != nil {
		return err
	}
	if planned.Tree != nil {
		return x.explainOperators(ctx, s, planned.Tree, sch, opt)
	}
	q := planned.Query
	x.Clock = q.Clock
	facts, err := x.Node.Explain(ctx, q, sch, s.Mode == ast.ExplainAnalyze)
	if err != nil {
		return err
	}
	e := explainer{q: q, sch: sch, sources: opt.Sources, facts: facts, analyze: s.Mode == ast.ExplainAnalyze}
	return x.planLines(e.lines(print.Stmt(s.Stmt)))
}

// planLines answers with a row for each line of a plan.
func (x *Statement) planLines(lines []string) error {
	var rows [][]any
	for _, line := range lines {
		rows = append(rows, []any{line})
	}
	return x.table(planColumns, rows...)
}

// explainer renders the tree of EXPLAIN.
type explainer struct {
	q       *plan.Query
	sch     *schema.Schema
	sources map[plan.Expr]ast.Expr
	facts   *node.Explanation
	analyze bool
}

// branch is a line of the tree with its children.
type branch struct {
	text string
	subs []*branch
}

func (b *branch) add(text string) *branch {
	sub := &branch{text: text}
	b.subs = append(b.subs, sub)
	return sub
}

// lines appends the lines of a branch's descendants.
func (b *branch) lines(dst []string, indent string) []string {
	for i, sub := range b.subs {
		mark, next := "├─ ", "│  "
		if i == len(b.subs)-1 {
			mark = "└─ "
			next = "   "
		}
		dst = append(dst, indent+mark+sub.text)
		dst = sub.lines(dst, indent+next)
	}
	return dst
}

func (e *explainer) lines(statement string) []string {
	top := &branch{}
	// Data flows upwards: the answer is at the top, the condition below it, and the table at the bottom.
	e.source(e.condition(e.answer(top)))
	out := top.lines([]string{statement}, "")
	if e.analyze {
		return append(out, e.total())
	}
	return append(out, "EXPLAIN ANALYZE runs the statement and adds what each step was handed and let pass, and its time.")
}

// join joins the non-empty parts of a line.
func join(parts ...string) string {
	var out []string
	for _, p := range parts {
		if p != "" {
			out = append(out, p)
		}
	}
	return strings.Join(out, " · ")
}

// answer adds the operators above the condition, the last one first. It returns the lowest branch.
func (e *explainer) answer(b *branch) *branch {
	q := e.q
	if q.Count {
		return b.add(join("count", e.ifRun(rows(e.facts.Rows))))
	}
	text := fmt.Sprintf("answer with %s", plural(uint64(q.Visible), "column"))
	if q.Limit >= 0 && len(q.Order) == 0 {
		text += fmt.Sprintf(", the first %s", rows(uint64(q.Limit)))
	}
	if q.Offset > 0 {
		text += fmt.Sprintf(", less the first %s", rows(uint64(q.Offset)))
	}
	b = b.add(join(text, e.ifRun(rows(e.facts.Rows))))
	if len(q.Order) > 0 {
		b = b.add(join(e.order(), e.ordered()))
	}
	if q.Stacked > 0 {
		choice := "each the earliest event that fits"
		if step, ok := q.Totals[0].X.(*plan.FunnelStep); ok && step.Furthest {
			choice = "by each contact's furthest attempt"
		}
		b = b.add(fmt.Sprintf("funnel of %s, %s", plural(uint64(q.Stacked), "step"), choice))
	}
	if q.Grouped {
		b = e.groups(b)
	}
	if q.Affinity != nil {
		b = b.add(join("the best "+plural(uint64(q.Affinity.Partners), "partner")+" of each value", "one pass for the values, then as many for the pairs as memory demands"))
	}
	return b
}

func (e *explainer) order() string {
	var by []string
	for _, o := range e.q.Order {
		dir := ""
		if o.Desc {
			dir = " DESC"
		}
		by = append(by, e.q.Items[o.Item].Name+dir)
	}
	by = slices.Compact(by) // a quotient has two keys
	if e.q.Limit < 0 {
		return "sort by " + strings.Join(by, ", ")
	}
	return fmt.Sprintf("top %s by %s", number(uint64(e.q.Limit)), strings.Join(by, ", "))
}

// ordered says how many rows were sorted. For groups that is not known.
func (e *explainer) ordered() string {
	if !e.analyze || e.q.Grouped {
		return ""
	}
	in := e.inputRows()
	if e.facts.Where != nil {
		in = e.facts.Where.Out
	}
	return fmt.Sprintf("%s → %s", number(in), rows(e.facts.Rows))
}

// inputRows returns the number of contacts or events that the query reads from.
func (e *explainer) inputRows() uint64 {
	if e.q.From != 0 {
		return e.facts.Events
	}
	return e.facts.Contacts
}

// groups adds the operators of a grouped query, the last one first.
func (e *explainer) groups(b *branch) *branch {
	if e.q.Qualify != nil {
		b = b.add("qualify " + e.written(e.q.Qualify))
	}
	if n := len(e.q.Overs); n > 0 {
		b = b.add(plural(uint64(n), "window function") + " over the groups")
	}
	if e.q.Having != nil && e.q.Stacked == 0 {
		b = b.add("having " + e.written(e.q.Having))
	}
	if len(e.q.Group) == 0 {
		return b.add("one group of all rows, " + plural(uint64(len(e.q.Totals)), "total"))
	}
	var by []string
	for _, x := range e.q.Group {
		by = append(by, e.written(x))
	}
	how := "hash of the values, row by row"
	if e.facts.Dense {
		how = "small codes, counted in a table"
	}
	return b.add(join("group by "+strings.Join(by, ", "), how, plural(uint64(len(e.q.Totals)), "total")))
}

// source adds the line of the table.
func (e *explainer) source(b *branch) {
	f := e.facts
	where := fmt.Sprintf("%s of %s", plural(uint64(f.Chunks), "chunk"), plural(uint64(f.Shards), "shard"))
	if ev, ok := e.sch.EventByID(e.q.From); ok {
		b.add(join(fmt.Sprintf("from %s of %s", plural(f.Events, "event"), print.Name(ast.Ident{Name: ev.Name})),
			fmt.Sprintf("%s in the time asked for, %s outside", plural(f.Blocks, "block"), number(f.Skipped)), where))
		return
	}
	b.add(join("from "+plural(f.Contacts, "contact"), where))
}

// total returns the last line of EXPLAIN ANALYZE, with the statement's totals.
func (e *explainer) total() string {
	f := e.facts
	work := took(time.Duration(f.Work)) + " of work"
	speed := ""
	if f.Where != nil {
		work += fmt.Sprintf(", %s of it for the condition", took(time.Duration(f.Where.Nanos)))
	}
	if s := f.Wall.Seconds(); s > 0 {
		speed = number(uint64(float64(e.inputRows())/s)) + " rows a second"
	}
	return join("total: "+rows(f.Rows), bytesOf(f.Where), work, took(f.Wall)+" by the clock", speed)
}

// written returns an expression of the plan as the statement wrote it.
func (e *explainer) written(x plan.Expr) string {
	if src, ok := e.sources[x]; ok {
		return print.Expr(ast.Bare(src))
	}
	return "what the statement says"
}

func (e *explainer) ifRun(text string) string {
	if !e.analyze {
		return ""
	}
	return text
}

package relational

import (
	"cmp"
	"context"
	"maps"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

const (
	// maxRelations bounds the tables and SELECTs of a statement. A name of WITH that is no CTE of the plan counts as often as it is
	// used, so a short text may stand for very many.
	maxRelations = 250
	// maxColumns bounds the columns of all of them together.
	maxColumns = 100_000
	// maxBoundNodes bounds the expressions that are bound, each as often as a SELECT around it is offered to the shards.
	maxBoundNodes = 2 * schema.MaxStatementBytes
)

// planner plans one statement.
type planner struct {
	*Plan
	ctx        context.Context
	sch        *schema.Schema
	opt        bind.Options
	asOf       ast.Expr       // of the statement; nil: none
	binder     *bind.Relation // over no columns
	relations  int            // planned so far
	boundNodes int            // see maxBoundNodes
	countsRows bool           // the statement has a count(t.*)
	asWritten  bool           // no subselect is flattened; see CheckDropped
	resolved   *Resolution    // nil unless Resolve is running
	unread     *error         // if not nil, it gets the first mistake in a name of WITH that nothing reads

	tableNames     map[string]int         // see countTableNames
	shared         []*sharedSelect        // each after those that it reads
	distinctValues map[ColumnID]float64   // at most so many, where that is known
	shown          map[plan.Expr]ColumnID // the column for which scope.valueOf has returned another

	ties map[Operator][]plan.OverOrder // the tableKeys of each CTEScan, and of each Append that has been asked for them
}

// relation is the rows of a table, a join or a SELECT, with the names of their columns.
type relation struct {
	op     Operator
	fields []field
	tables []*baseTable // the tables of the base whose rows these still are, and to which columns can be added
}

// environment is what a SELECT sees beside its own FROM.
type environment struct {
	with  *namedSelect // the latest name of WITH; nil: none
	outer *scope       // the rows of the SELECT in whose expression it stands; nil: none
	// before is, within a FROM, the tables that stand before one. A lateral one has them as its outer rows.
	before *scope
}

// namedSelect is a name of WITH, and what its SELECT sees.
type namedSelect struct {
	ast.NamedSelect
	sees environment
	// lastRound is what the name means within its own recursive SELECT, and nil elsewhere.
	lastRound func() (relation, error)
	shared    *sharedSelect // once its first use has made a CTE of it
}

func newPlanner(ctx context.Context, sch *schema.Schema, opt bind.Options) *planner {
	p := &planner{ctx: ctx, sch: sch, opt: opt, distinctValues: map[ColumnID]float64{}, shown: map[plan.Expr]ColumnID{}}
	p.ties = map[Operator][]plan.OverOrder{}
	p.Plan = &Plan{planner: p}
	return p
}

// PlanSelect plans a SELECT as a tree of operators. Errors are *diag.Error without the statement's text, unless ctx has ended.
func PlanSelect(ctx context.Context, s *ast.Select, sch *schema.Schema, opt bind.Options) (*Plan, error) {
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	p := newPlanner(ctx, sch, opt.ForOperators())
	r, err := p.translateStatement(s)
	if err != nil {
		return nil, err
	}
	// An answer in JSON finds its columns by their names.
	if opt.Dialect != ast.PostgreSQL {
		if err := qualifyRepeatedNames(r.fields); err != nil {
			return nil, err
		}
	}
	for _, f := range r.fields {
		p.Answer = append(p.Answer, p.binder.Item(f.name, p.ref(f.column)))
	}
	if _, err := p.finish(r.op); err != nil {
		return nil, err
	}
	p.roundAnswer()
	return p.Plan, nil
}

// translateStatement binds a SELECT, and returns its operators before they are optimised.
func (p *planner) translateStatement(s *ast.Select) (relation, error) {
	s, err := views.Expand(s, p.sch, p.opt.Dialect)
	if err == nil {
		s, err = names.ResolveQualified(s, p.sch)
	}
	if err != nil {
		return relation{}, err
	}
	s, err = bind.WithDurations(unnest.Lookups(s, p.sch), p.opt.Params)
	if err != nil {
		return relation{}, err
	}
	p.asOf = s.AsOf
	p.tableNames = countTableNames(s)
	for _, x := range ast.Expressions(s) {
		ast.Walk(x, func(x ast.Expr) bool {
			p.countsRows = p.countsRows || ast.CountsWholeRows(x)
			return true
		})
	}
	if err := p.setClock(); err != nil {
		return relation{}, err
	}
	return p.translate(s, environment{})
}

// roundAnswer gives the columns of the answer, such as quotients, their printed types. It comes after listInputs, since a masked column may be printed.
func (p *planner) roundAnswer() {
	project := &Project{Input: p.Root}
	for i, item := range p.Answer {
		item = p.binder.Printed(item)
		if !item.X.Type().Quotient && item.X == p.Answer[i].X {
			p.Answer[i] = item
			continue
		}
		id := p.newColumn(item.Name, plan.Type{Type: item.X.Type().Type})
		project.Assignments = append(project.Assignments, Assignment{id, item.X})
		item.X = p.ref(id)
		p.Answer[i] = item
		p.Root = project
	}
}

// finish optimises the operators of a statement whose Answer is set.
func (p *planner) finish(root Operator) (*Plan, error) {
	answered := columnSet{}
	for _, item := range p.Answer {
		id, _ := ColumnOf(item.X)
		answered[id] = true
	}
	p.Root = p.prune(p.pushDown(root, nil), answered, true)
	p.pruneCTEs()
	return p.Plan, p.listInputs()
}

func (p *planner) setClock() error {
	zone, err := bind.Zone(p.sch)
	if err != nil {
		return err
	}
	sc, err := p.newScope(relation{}, environment{})
	if err != nil {
		return err
	}
	p.Zone = cmp.Or(p.opt.Zone, zone).Name()
	p.Clock = sc.binder.Clock()
	p.binder = sc.binder
	return nil
}

// columnForAll adds a column that takes each of some values. It brings them to its type; in says where they stand, for the error.
func (p *planner) columnForAll(name string, values []typing.Operand, in string) (ColumnID, error) {
	t, err := p.binder.Unify(values, in)
	if t.Kind == schema.KindNull {
		t = plan.Of(schema.KindText)
	}
	id := p.newColumn(name, p.subqueryType(t))
	p.binder.TypeLikeAll(p.ref(id), values)
	return id, err
}

// columnType returns the type in which a SELECT passes values on. A duration has whole milliseconds there.
func columnType(t plan.Type) plan.Type {
	t.Quotient = t.IsFraction()
	return t
}

// subqueryType is columnType as the statement around a SELECT sees it. In Muster's dialect, the average of such a column has the
// decimals that programs expect: those of an average of DECIMALs.
func (p *planner) subqueryType(t plan.Type) plan.Type {
	if p.opt.Dialect == ast.Muster {
		return typing.Aggregated(t)
	}
	return columnType(t)
}

// columnFor adds a column that holds the values of an item.
func (p *planner) columnFor(item plan.Item) ColumnID {
	id := p.newColumn(item.Name, p.subqueryType(item.X.Type()))
	p.binder.TypeLike(p.ref(id), item)
	return id
}

// count notes one more table or SELECT.
func (p *planner) count() error {
	p.relations++
	if p.relations > maxRelations || len(p.Columns) > maxColumns {
		return diag.New(diag.Limit, diag.Span{}, "the statement has more than %d tables and subselects, or these have more than %d columns", maxRelations, maxColumns).
			WithHint("a name of WITH that only filters tables counts as often as it is used; ask in several statements")
	}
	return context.Cause(p.ctx)
}

// countNodes notes that a SELECT is about to be bound.
func (p *planner) countNodes(s *ast.Select) error {
	for _, x := range ast.Expressions(s) {
		p.boundNodes += ast.Size(x, maxBoundNodes)
	}
	if p.boundNodes > maxBoundNodes {
		return diag.New(diag.Limit, diag.Span{}, "the statement is too long for so many subselects").
			WithHint("keep many values in a list and write IN LIST name, or ask in several statements")
	}
	return nil
}

// listInputs fills in Pieces and Tables, and says of each piece which items the operators compute with.
func (p *planner) listInputs() error {
	inspected := columnSet{}
	visited := map[any]bool{} // subqueries and CTEs
	var visit func(op Operator)
	visit = func(op Operator) {
		switch op := op.(type) {
		case *Scan:
			p.Pieces = append(p.Pieces, op)
		case *TableScan:
			p.Tables = append(p.Tables, op)
		case *CTEScan:
			if !visited[op.CTE] {
				visited[op.CTE] = true
				walk(op.CTE.Input, visit)
			}
		case *Recursion: // later rounds compute with them under other numbers
			maps.Copy(inspected, setOf(op.Columns...))
		}
		_, exprs, _ := op.parts()
		maps.Copy(inspected, p.reads(exprs...))
		for _, sub := range p.Subqueries(op) {
			if !visited[sub] {
				visited[sub] = true
				maps.Copy(inspected, setOf(sub.results()...))
				walk(sub.Input, visit)
			}
		}
	}
	walk(p.Root, visit)
	p.addCTEColumns(inspected)
	for _, piece := range p.Pieces {
		// A table is opened with all its columns, and a named value among them may rank all contacts.
		if len(p.sch.Values) > 0 {
			piece.Query.DropUnusedRelatives()
		}
		for i, item := range piece.Query.Items[:piece.Query.Visible] {
			if inspected[piece.Columns[i]] {
				piece.Inspected = append(piece.Inspected, item)
			}
		}
	}
	return context.Cause(p.ctx)
}

// replace is plan.Replace, and keeps for EXPLAIN what the expression was written as.
func (p *planner) replace(x plan.Expr, f func(plan.Expr) plan.Expr) plan.Expr {
	out := plan.Replace(x, f)
	if source, ok := p.opt.Sources[x]; ok && p.opt.Sources[out] == nil {
		p.opt.Sources[out] = source
	}
	return out
}

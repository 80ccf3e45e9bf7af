package relational

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// from translates what follows FROM, which may be nil.
func (p *planner) from(s *ast.Source, env environment) (r relation, err error) {
	switch {
	case s == nil:
		return relation{op: &SingleRow{}}, nil
	case s.Join != nil:
		return p.join(s.Join, env)
	case isLateral(s):
		env.outer = cmp.Or(env.before, env.outer)
	}
	env.before = nil
	if s.Table == nil && s.Query == nil {
		if err := p.count(); err != nil {
			return r, err
		}
	}
	switch {
	case s.Function != nil:
		r, err = p.tableFunction(s, env)
	case len(s.Values) > 0:
		r, err = p.values(s.Values, env)
	case s.Query != nil:
		r, err = p.subselect(s.Query, env)
	default:
		r, err = p.table(s, env)
	}
	if err != nil {
		return r, err
	}
	for i := range r.fields {
		r.fields[i].table = nameOf(s)
	}
	err = rename(r.fields, s.Columns)
	if p.countsRows {
		r = p.withRowMark(r, nameOf(s))
	}
	return r, err
}

// withRowMark adds the column that count(table.*) counts. It is null only where an outer join has found no row of the table.
func (p *planner) withRowMark(r relation, table string) relation {
	mark := p.newColumn(table, plan.Of(schema.KindBool))
	r.op = &Project{Input: r.op, Assignments: []Assignment{{mark, plan.IntConst(schema.KindBool, 1)}}}
	r.fields = append(r.fields, field{table: table, name: ast.WholeRow, column: mark, merged: true})
	return r
}

// nameOf returns the name by which a SELECT knows a table; it is empty for a subselect without an alias.
func nameOf(s *ast.Source) string {
	switch {
	case s.Alias != nil:
		return s.Alias.Name
	case s.Table != nil:
		return s.Table.Name
	case s.Function != nil:
		return s.Function.Name
	}
	return ""
}

// isLateral says whether a table, or one of a join, may name the tables before it.
func isLateral(s *ast.Source) bool {
	if s.Join != nil {
		return isLateral(s.Join.Left) || isLateral(s.Join.Right)
	}
	return s.Lateral || s.Function != nil
}

// rename gives the first fields new names.
func rename(fields []field, names []ast.Ident) error {
	if len(names) > len(fields) {
		return diag.New(diag.Invalid, names[len(fields)].At, "there are %d names for %d columns", len(names), len(fields)).WithHint("leave out the last ones")
	}
	for i, name := range names {
		fields[i].name = name.Name
	}
	return nil
}

// table translates a name: of WITH, else of a table of the base, else of a look-up, else of a list.
func (p *planner) table(s *ast.Source, env environment) (relation, error) {
	if err := p.count(); err != nil {
		return relation{}, err
	}
	name := *s.Table
	for named := env.with; named != nil && s.Schema == nil; named = named.sees.with {
		if named.Name.Name != name.Name {
			continue
		}
		return p.namedTable(named)
	}
	all := &ast.Select{From: name, As: s.Alias, AsOf: p.asOf}
	if members := s.Members(); members != nil {
		all.From.Name = bind.ContactsTable
		all.Where = members
	}
	if found, _ := names.FindRelation(p.sch, all.From.Name); found.Table != nil {
		return p.lookupOrList(found), nil
	}
	bound, err := bind.OpenTable(all, p.sch, p.opt)
	if err != nil {
		return relation{}, err
	}
	r := p.piece(bound.Query)
	for i, f := range r.fields {
		if all.From.Name == bind.ContactsTable && f.name == "id" {
			r.fields[i].keyOf = bind.ContactsTable
		}
	}
	t := &baseTable{name: nameOf(s), bound: bound, scan: r.op.(*Scan), added: map[string]ColumnID{}, unrounded: map[ColumnID]plan.Item{}}
	for i, item := range bound.Query.Items {
		if item.X.Type() != p.subqueryType(item.X.Type()) { // a named value
			t.unrounded[t.scan.Columns[i]] = item
		}
	}
	r.tables = []*baseTable{t}
	return r, nil
}

func (p *planner) lookupOrList(found names.Relation) relation {
	t := found.Table
	scan := &TableScan{Table: t, IntegerKey: bind.HasIntegerKey(t, p.sch, p.opt.Tables)}
	if found.Kind == names.LookupRelation && p.opt.Tables != nil {
		scan.Rows = p.opt.Tables.Lookup(t.ID)
	}
	r := relation{op: scan}
	for _, c := range bind.RelationColumns(found, p.sch, p.opt.Tables) {
		id := p.newColumn(c.Name, plan.Type{Type: c.Type})
		scan.Columns = append(scan.Columns, id)
		r.fields = append(r.fields, field{name: c.Name, column: id})
	}
	if found.IsComputed() {
		return r
	}
	r.fields[0].keyOf = t.Name
	if !t.List() {
		p.binder.MarkLookupKey(p.ref(scan.Columns[0]))
	}
	return r
}

func (p *planner) join(j *ast.Join, env environment) (relation, error) {
	left, err := p.from(j.Left, env)
	if err != nil {
		return left, err
	}
	if !isLateral(j.Right) {
		return p.joinTo(left, j, env, env)
	}
	ofRight := env
	ofRight.before, err = p.newScope(left, environment{with: env.with, outer: cmp.Or(env.before, env.outer)})
	if err != nil {
		return left, err
	}
	r, err := p.joinTo(left, j, ofRight, env)
	if err != nil {
		return r, err
	}
	place := &r.op
	if common, ok := r.op.(*Project); ok { // the columns of USING
		place = &common.Input
	}
	*place, err = p.lateralIfCorrelated((*place).(*Join), j.At)
	return r, err
}

// lateralIfCorrelated returns a join as a lateral one if its right side reads the row of its left side.
func (p *planner) lateralIfCorrelated(j *Join, at diag.Span) (Operator, error) {
	if !setOf(p.OuterColumns(j.Right)...).overlaps(written(j.Left)) {
		return j, nil
	}
	if j.KeepRight {
		return nil, diag.New(diag.Invalid, at, "the right side of a RIGHT or FULL JOIN reads its left side").WithHint("write JOIN or LEFT JOIN")
	}
	return &LateralJoin{Left: j.Left, Right: j.Right, Conditions: j.Conditions, KeepLeft: j.KeepLeft}, nil
}

// joinTo translates the right side of a join, which sees ofRight, and the condition.
func (p *planner) joinTo(left relation, j *ast.Join, ofRight, env environment) (relation, error) {
	right, err := p.from(j.Right, ofRight)
	if err != nil {
		return right, err
	}
	if err := checkTableNames(left, right, j.At); err != nil {
		return left, err
	}
	op := &Join{Left: left.op, Right: right.op}
	op.KeepLeft = j.Kind == ast.JoinLeft || j.Kind == ast.JoinFull
	op.KeepRight = j.Kind == ast.JoinRight || j.Kind == ast.JoinFull
	both := relation{op: op, fields: slices.Concat(left.fields, right.fields), tables: slices.Concat(left.tables, right.tables)}
	sc, err := p.newScope(both, env)
	if err != nil {
		return both, err
	}
	switch {
	case j.On != nil:
		on, err := sc.binder.Condition(j.On)
		op.Conditions = conjuncts(on)
		return both, err
	case j.Natural:
		return sc.joinUsing(commonNames(left, right, j.At), len(left.fields))
	}
	return sc.joinUsing(j.Using, len(left.fields))
}

func checkTableNames(left, right relation, at diag.Span) error {
	taken := map[string]bool{}
	for _, f := range left.fields {
		taken[f.table] = true
	}
	for _, f := range right.fields {
		if f.table != "" && taken[f.table] {
			return diag.New(diag.Invalid, at, "two tables are called %s", phrase.Name(f.table)).WithHint("give one of them another name: … AS other_name")
		}
	}
	return nil
}

// commonNames returns the names of columns that both sides of a NATURAL JOIN have.
func commonNames(left, right relation, at diag.Span) (common []ast.Ident) {
	onRight := map[string]bool{}
	for _, f := range right.fields {
		onRight[f.name] = true
	}
	for _, f := range left.fields {
		if !f.merged && onRight[f.name] {
			common = append(common, ast.Ident{Name: f.name, At: at})
		}
	}
	return common
}

// joinUsing finishes the join of a scope, whose first leftFields fields are those of its left side. The columns of each name must be
// equal, and become one, which comes before all others.
func (sc *scope) joinUsing(names []ast.Ident, leftFields int) (relation, error) {
	p, r := sc.p, sc.relation
	join := r.op.(*Join)
	project := &Project{Input: join}
	var common []field
	for _, name := range names {
		var sides []typing.Operand
		for _, fields := range [][]field{r.fields[:leftFields], r.fields[leftFields:]} {
			column, err := merge(fields, name)
			if err != nil {
				return r, err
			}
			sides = append(sides, typing.Operand{X: &ast.Name{Parts: []ast.Ident{name}}, E: p.ref(column)})
		}
		equal, err := sc.binder.Equal(sides[0], sides[1])
		if err != nil {
			return r, err
		}
		join.Conditions = append(join.Conditions, equal)
		// A look-up's key may be an INT beside a TEXT. The common column then has the type of the side from which it is read.
		if isIntAndText(sides[0].E, sides[1].E) {
			if !join.KeepRight {
				sides[1] = sides[0]
			} else if !join.KeepLeft {
				sides[0] = sides[1]
			}
		}
		t, err := sc.binder.Unify(sides, "the columns of USING")
		if err != nil {
			return r, err
		}
		// The common column is that of a side which is never filled up with nulls.
		value := converted(sides[0].E, t)
		if join.KeepLeft && join.KeepRight {
			value = &plan.Call{Fn: plan.FnCoalesce, Args: []plan.Expr{value, converted(sides[1].E, t)}, T: t}
		} else if join.KeepRight {
			value = converted(sides[1].E, t)
		}
		column, plain := ColumnOf(value)
		if !plain {
			column = p.newColumn(name.Name, t)
			p.binder.TypeLikeAll(p.ref(column), sides)
			project.Assignments = append(project.Assignments, Assignment{column, value})
		}
		common = append(common, field{name: name.Name, column: column})
	}
	if len(project.Assignments) > 0 {
		r.op = project
	}
	r.fields = append(common, r.fields...)
	return r, nil
}

// merge marks the one field of a name as merged, and returns its column.
func merge(fields []field, name ast.Ident) (ColumnID, error) {
	isMeant := func(f field) bool { return f.name == name.Name && !f.merged }
	i := slices.IndexFunc(fields, isMeant)
	if i < 0 || slices.ContainsFunc(fields[i+1:], isMeant) {
		return 0, diag.New(diag.Name, name.At, "each side of the join must have exactly one column %s", phrase.Name(name.Name)).
			WithHint("write ON with the two columns that are to be equal")
	}
	fields[i].merged = true
	return fields[i].column, nil
}

// converted returns a value under a type to which the binder has unified it.
func converted(x plan.Expr, t plan.Type) plan.Expr {
	if x.Type() == t {
		return x
	}
	if t.IsFraction() && !plan.Nothing(x) { // a cast would round
		return &plan.Call{Fn: plan.FnCoalesce, Args: []plan.Expr{x}, T: t}
	}
	return &plan.Cast{X: x, T: t, Strict: !plan.Nothing(x)}
}

// conjuncts returns the conditions that must all be true for one to be, which may be nil.
func conjuncts(x plan.Expr) []plan.Expr {
	and, ok := x.(*plan.And)
	if !ok {
		return plan.Terms(x)
	}
	var all []plan.Expr
	for _, term := range and.Terms {
		all = append(all, conjuncts(term)...)
	}
	return all
}

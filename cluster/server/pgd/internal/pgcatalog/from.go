package pgcatalog

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// from translates what follows FROM, and adds its tables and columns to a scope.
func (e *evaluation) from(f *from, sc *scope) relational.Operator {
	if f.left != nil {
		return e.joined(f, sc)
	}
	must(e.builder.Count())
	var r rowSet
	name := f.alias
	switch {
	case f.function != nil:
		name = cmp.Or(name, f.function.name)
		r = e.functionTable(f, name, sc)
	case f.query != nil && f.lateral:
		r = e.query(f.query, sc)
	case f.query != nil:
		r = e.query(f.query, sc.outer)
	default:
		name = cmp.Or(name, f.table[len(f.table)-1])
		r = e.namedTable(f, sc)
	}
	sc.tables = append(sc.tables, name)
	for _, c := range r.renamed(f.columns).columns {
		c.table = name
		sc.columns = append(sc.columns, c)
	}
	return r.op
}

func (e *evaluation) joined(f *from, sc *scope) relational.Operator {
	j := &relational.Join{KeepLeft: f.keepLeft, KeepRight: f.keepRight}
	first := len(sc.columns)
	j.Left = e.from(f.left, sc)
	firstRight := len(sc.columns)
	j.Right = e.from(f.right, sc)
	conditions := plan.Terms(e.condition(f.on, sc))
	for _, name := range f.using {
		sides := []expr{e.columnAmong(sc.columns[first:firstRight], name), e.columnAmong(sc.columns[firstRight:], name)}
		conditions = append(conditions, e.comparison(plan.Eq, sides).plan)
	}
	op, err := e.builder.Join(j, plan.Conjunction(conditions), f.right.at)
	must(err)
	return op
}

// columnAmong returns the first column of a name, or null.
func (e *evaluation) columnAmong(columns []column, name string) expr {
	e.spend(1 + len(columns))
	if i := columnNamed(columns, name); i >= 0 {
		return columns[i].expr
	}
	return e.constant(0, nil)
}

// condition compiles one, and returns nil of nil.
func (e *evaluation) condition(n *node, sc *scope) plan.Expr {
	if n == nil {
		return nil
	}
	return e.as(e.expr(n, sc), boolean).plan
}

func (e *evaluation) namedTable(f *from, sc *scope) rowSet {
	name, namespace := f.table[len(f.table)-1], ""
	if len(f.table) > 1 {
		namespace = f.table[len(f.table)-2]
	}
	if len(f.table) > 2 {
		must(names.CheckBase(&ast.Ident{Name: f.table[0], At: f.at}, e.Base))
	}
	for in := sc; in != nil && namespace == ""; in = in.outer {
		e.spend(1)
		switch {
		case in.named == nil || in.named.alias != name:
		case in.lastRound != nil:
			return in.lastRound()
		default:
			return e.namedQuery(in.named, in.outer)
		}
	}
	if !isSystem(cmp.Or(namespace, name)) {
		fail(diag.New(diag.NotYet, f.at, "a query cannot read both the catalog and %.64s", name).WithHint("ask for each in a statement of its own"))
	}
	e.tolerant = true
	if namespace == informationSchema {
		name = namespace + "." + name
	}
	return e.systemTable(f, name)
}

// functionTable returns the elements of a function's array, or the one row of any other function.
func (e *evaluation) functionTable(f *from, name string, sc *scope) rowSet {
	e.tolerant = e.tolerant || isSystem(f.function.name)
	x := e.expr(f.function, sc)
	if !givesRows(f.function) && x.typ != 0 {
		x = e.array([]expr{x})
	}
	if f.function.name == "pg_get_keywords" {
		name = "word"
	}
	r := e.unnested(x).renamed([]string{name})
	if !f.ordinal {
		r.columns = r.columns[:1]
	}
	return r
}

// unnested returns a column with the elements of each array, and a last one with their positions. The longest array decides how many
// rows there are.
func (e *evaluation) unnested(arrays ...expr) rowSet {
	var columns []column
	for _, x := range arrays {
		columns = append(columns, e.newColumn("", elementOf(x.typ)))
	}
	columns = append(columns, e.newColumn("ordinality", bigint))
	return e.scan(columns, arrays, func(args []any) (int, func(row, column int) any) {
		longest := 0
		for _, arg := range args {
			elements, _ := arg.([]any)
			longest = max(longest, len(elements))
		}
		return longest, func(row, column int) any {
			if column == len(args) {
				return int64(row + 1)
			}
			elements, _ := args[column].([]any)
			return elementAt(elements, int64(row+1))
		}
	})
}

// scan returns the rows that open finds for the values of some arguments. It returns their number, and a function for their cells.
func (e *evaluation) scan(columns []column, args []expr, open func(args []any) (int, func(row, column int) any)) rowSet {
	scan := &relational.FunctionScan{Columns: idsOf(columns)}
	var unpack func([]schema.Value) []any
	scan.Args, unpack = e.arguments(args)
	scan.Open = func(values []schema.Value) (_ relational.FunctionRows, err error) {
		defer catch(&err)
		count, cell := open(unpack(values))
		return relational.FunctionRows{Count: int64(count), Cell: func(row int64, column int) (_ schema.Value, err error) {
			defer catch(&err)
			e.spend(1)
			return e.pack(cell(int(row), column)), nil
		}}, nil
	}
	return rowSet{scan, columns}
}

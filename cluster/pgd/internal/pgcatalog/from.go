package pgcatalog

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/cluster/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/diag"
)

// table is rows that never change. A system table computes a cell when it is read: its rows may be millions, of which few are wanted.
type table struct {
	size func() int
	cell func(row, column int) any
	// The first runColumns keep their values from a row up to its runEnd, so their indexes are small.
	runColumns int
	runEnd     func(row int) int
	indexes    map[int]map[any][]rowRange
}

type rowRange struct{ from, to int }

func tableOf(rows [][]any) *table {
	return &table{size: func() int { return len(rows) }, cell: func(row, column int) any { return rows[row][column] }}
}

// lookUp returns the rows that have a value in a column.
func (e *evaluation) lookUp(t *table, column int, value any) []rowRange {
	const entryBytes = 96
	if t.indexes[column] == nil {
		index := map[any][]rowRange{}
		for row, size := 0, t.size(); row < size; {
			end := row + 1
			if column < t.runColumns {
				end = t.runEnd(row)
			}
			if v := t.cell(row, column); v != nil {
				e.allocate(entryBytes + textBytes(v))
				index[v] = append(index[v], rowRange{row, end})
			}
			e.spend(1)
			row = end
		}
		if t.indexes == nil {
			t.indexes = map[int]map[any][]rowRange{}
		}
		t.indexes[column] = index
	}
	e.spend(1 + textBytes(value)/64)
	return t.indexes[column][value]
}

func textBytes(v any) int {
	s, _ := v.(string)
	return len(s)
}

// plan is a compiled table or query.
type plan struct {
	names      []string
	types      []pgvalue.OID
	table      func() *table
	correlated bool // its rows depend on those of a query round it
}

// renamed returns the plan with other names for its first columns.
func (p plan) renamed(names []string) *plan {
	p.names = slices.Clone(p.names)
	copy(p.names, names)
	return &p
}

// cursor is a row of a table. Without a table it is the row of nulls of an outer join.
type cursor struct {
	table *table
	row   int
}

// rows is a source or a join.
type rows interface {
	// each moves the cursors of its sources to each row in turn.
	each(e *evaluation, visit func())
	// keep has it leave out the rows for which a condition does not hold, as early as that can be told.
	keep(c condition)
	sources() []*source
}

// condition is one of those that AND joins.
type condition struct {
	expr
	needs int // the position of the last source that it reads

	// An equality can choose the rows of a source by an index: key is a column, and value reads earlier sources only.
	key, value expr
}

// source is one table of a FROM. Those before it are the outer loops.
type source struct {
	*plan
	alias      string
	position   int // from 1
	at         cursor
	conditions []condition
	equalities []condition // those of them that an index can answer
}

func (s *source) column(i int) expr {
	return expr{typ: s.types[i], source: s, column: i, eval: func() any {
		if s.at.table == nil {
			return nil
		}
		return s.at.table.cell(s.at.row, i)
	}}
}

func (s *source) sources() []*source { return []*source{s} }

func (s *source) keep(c condition) {
	if c.key.source == s && !s.correlated {
		s.equalities = append(s.equalities, c)
	}
	s.conditions = append(s.conditions, c)
}

// candidates returns the rows that the most selective equality leaves. It builds no index over single rows where one over runs will do.
func (s *source) candidates(e *evaluation, t *table) []rowRange {
	ranges, narrowed := []rowRange{{0, t.size()}}, false
	byRuns := slices.ContainsFunc(s.equalities, func(c condition) bool { return c.key.column < t.runColumns })
	for _, c := range s.equalities {
		if byRuns && c.key.column >= t.runColumns {
			continue
		}
		if found := e.lookUp(t, c.key.column, c.value.eval()); !narrowed || len(found) < len(ranges) {
			ranges, narrowed = found, true
		}
	}
	return ranges
}

func (s *source) each(e *evaluation, visit func()) {
	t := s.table()
	if e.spend(1); t.size() == 0 {
		return
	}
	for _, r := range s.candidates(e, t) {
		for row := r.from; row < r.to; row++ {
			e.spend(1 + len(s.conditions))
			if s.at = (cursor{t, row}); allHold(s.conditions) {
				visit()
			}
		}
	}
}

func allHold(conditions []condition) bool {
	return !slices.ContainsFunc(conditions, func(c condition) bool { return !c.holds() })
}

// join reads its right side anew for each row of its left side, so ON is a condition that the right side keeps.
type join struct {
	left, right rows
	all         []*source
	split       int // the position of the last source on the left
	outer       bool
	conditions  []condition // that must also see the rows of nulls
}

func (j *join) sources() []*source { return j.all }

func (j *join) keep(c condition) {
	switch {
	case c.needs <= j.split:
		j.left.keep(c)
	case j.outer:
		j.conditions = append(j.conditions, c)
	default:
		j.right.keep(c)
	}
}

func (j *join) each(e *evaluation, visit func()) {
	matched := false
	pair := func() {
		if matched = true; allHold(j.conditions) {
			visit()
		}
	}
	j.left.each(e, func() {
		matched = false
		if j.right.each(e, pair); j.outer && !matched {
			for _, s := range j.right.sources() {
				s.at = cursor{}
			}
			pair()
		}
	})
}

// from adds the sources of a FROM to a scope. Without a FROM there is one row.
func (e *evaluation) from(f *from, sc *scope) rows {
	if f != nil && f.left != nil {
		first := len(sc.sources)
		j := &join{left: e.from(f.left, sc), outer: f.outer}
		j.split = len(sc.sources)
		j.right = e.from(f.right, sc)
		j.all = sc.sources[first:]
		e.filter(j.right, f.on, sc)
		for _, name := range f.using {
			e.filter(j.right, call("=", e.columnAmong(j.left.sources(), name), e.columnAmong(j.right.sources(), name)), sc)
		}
		return j
	}
	s := &source{}
	switch {
	case f == nil:
		s.plan = &plan{table: func() *table { return tableOf(make([][]any, 1)) }}
	case f.function != nil:
		s.plan, s.alias = e.functionTable(f, sc).renamed(f.columns), cmp.Or(f.alias, f.function.name)
	case f.query != nil && f.lateral:
		s.plan, s.alias = e.query(f.query, sc).renamed(f.columns), f.alias
	case f.query != nil:
		s.plan, s.alias = e.query(f.query, sc.outer).renamed(f.columns), f.alias
	default:
		s.plan, s.alias = e.namedTable(f, sc).renamed(f.columns), cmp.Or(f.alias, f.table[len(f.table)-1])
	}
	e.allocate(64 * len(s.names))
	sc.sources = append(sc.sources, s)
	s.position = len(sc.sources)
	return s
}

// columnAmong names the column of the first source that has it, or is null.
func (e *evaluation) columnAmong(sources []*source, name string) *node {
	for _, s := range sources {
		if e.spend(1 + len(s.names)); slices.Contains(s.names, name) {
			return &node{kind: nameNode, name: name, parts: []string{s.alias, name}}
		}
	}
	return &node{}
}

func (e *evaluation) namedTable(f *from, sc *scope) *plan {
	name, namespace := f.table[len(f.table)-1], ""
	if len(f.table) > 1 {
		namespace = f.table[len(f.table)-2]
	}
	for in := sc; in != nil && namespace == ""; in = in.outer {
		if p := in.named[name]; p != nil {
			for ; p.correlated && sc != in; sc = sc.outer {
				sc.correlated = true
			}
			return p
		}
	}
	if !isSystem(cmp.Or(namespace, name)) {
		fail(diag.New(diag.NotYet, f.at, "a query cannot read both the catalog and %.64s", name).WithHint("ask for each in a statement of its own"))
	}
	if e.tolerant = true; namespace == informationSchema {
		name = namespace + "." + name
	}
	return e.systemTable(f, name)
}

func (e *evaluation) functionTable(f *from, sc *scope) *plan {
	e.tolerant = e.tolerant || isSystem(f.function.name)
	x := e.expr(f.function, sc)
	if !givesRows(f.function) && x.typ != 0 {
		x = e.array([]expr{x})
	}
	p := &plan{names: []string{cmp.Or(f.alias, f.function.name)}, types: []pgvalue.OID{elementOf(x.typ)}, correlated: true}
	if f.function.name == "pg_get_keywords" {
		p.names[0] = "word"
	}
	if f.ordinal {
		p.names, p.types = append(p.names, "ordinality"), append(p.types, bigint)
	}
	p.table = func() *table {
		elements, _ := x.eval().([]any)
		return &table{size: func() int { return len(elements) }, cell: func(row, column int) any { return [2]any{elements[row], int64(row + 1)}[column] }}
	}
	return p
}

// filter has rows keep each part of a condition, which may be nil.
func (e *evaluation) filter(r rows, n *node, sc *scope) {
	if n == nil {
		return
	}
	if n.kind == callNode && n.name == "and" && len(n.args) == 2 {
		e.filter(r, n.args[0], sc)
		e.filter(r, n.args[1], sc)
		return
	}
	compile := func(n *node) (expr, int) {
		sc.lastRead = 0
		x := e.expr(n, sc)
		return x, sc.lastRead
	}
	if n.kind != callNode || n.name != "=" || len(n.args) != 2 {
		x, needs := compile(n)
		r.keep(condition{expr: e.as(x, boolean), needs: needs})
		return
	}
	x, xNeeds := compile(n.args[0])
	y, yNeeds := compile(n.args[1])
	sides := []expr{x, y}
	if yNeeds > xNeeds {
		sides = []expr{y, x}
	}
	t := e.unify(sides)
	c := condition{expr: e.apply(n, slices.Clone(sides)), needs: max(xNeeds, yNeeds)}
	if xNeeds != yNeeds && elementOf(t) == 0 {
		c.key, c.value = sides[0], sides[1]
	}
	r.keep(c)
}

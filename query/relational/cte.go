package relational

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
)

// CTE is a name of WITH that is read in several places, and computed once. Conditions of its readers do not move into it.
type CTE struct {
	Name    string
	Input   Operator
	Columns []ColumnID
	Rows    float64 // estimated
}

// CTEScan is one reading of a CTE.
type CTEScan struct {
	CTE     *CTE
	Columns []ColumnID // one for each of the CTE's
}

func (o *CTEScan) parts() ([]*Operator, []plan.Expr, []ColumnID) { return nil, nil, o.Columns }

// sharedSelect is what the planner knows of a CTE.
type sharedSelect struct {
	*CTE
	fields []field
	ties   []plan.OverOrder // by its Columns, of which those after the fields serve only for that
	// These collect what its readers need while they are pruned.
	readers []*CTEScan
	needed  columnSet
	ordered bool
}

// countTableNames returns how often each name stands as a table in a statement.
func countTableNames(s *ast.Select) map[string]int {
	counts := map[string]int{}
	var count func(*ast.Source)
	count = func(from *ast.Source) {
		switch {
		case from == nil:
		case from.Join != nil:
			count(from.Join.Left)
			count(from.Join.Right)
		case from.Table != nil:
			counts[from.Table.Name]++
		}
	}
	for _, q := range ast.Selects(s) {
		count(q.Input())
	}
	return counts
}

// maxCTETies bounds the keys that a CTE carries for ties, since each that joins two readings of another would double them.
const maxCTETies = 8

// namedTable translates one use of a name of WITH.
func (p *planner) namedTable(named *namedSelect) (relation, error) {
	if named.View != nil && named.View.Dialect != p.opt.Dialect {
		leave, err := p.enterDialect(named.View.Dialect)
		defer leave()
		if err != nil {
			return relation{}, err
		}
	}
	switch {
	case named.shared != nil:
		return p.readCTE(named.shared), nil
	case named.lastRound != nil:
		return named.lastRound()
	case named.Recursive:
		return p.recursive(named)
	}
	r, err := p.subselect(named.Query, named.sees)
	if err == nil {
		err = rename(r.fields, named.Columns)
	}
	if err != nil || p.tableNames[named.Name.Name] < 2 || !p.isWorthSharing(r.op) || !fastpath.On(fastpath.SharedCTE) {
		return r, err
	}
	ties := p.tieKeys(r.op)
	ties = ties[:min(len(ties), maxCTETies)]
	cte := &CTE{Name: named.Name.Name, Input: p.pushDown(r.op, nil)}
	cte.Rows = p.estimateRows(cte.Input)
	for _, f := range r.fields {
		cte.Columns = append(cte.Columns, f.column)
	}
	for _, tie := range ties {
		if id, _ := ColumnOf(tie.X); !slices.Contains(cte.Columns, id) {
			cte.Columns = append(cte.Columns, id)
		}
	}
	named.shared = &sharedSelect{CTE: cte, fields: r.fields, ties: ties, needed: columnSet{}}
	p.shared = append(p.shared, named.shared)
	return p.readCTE(named.shared), nil
}

// isWorthSharing is false for a SELECT that only filters and renames tables. Each reader gets its own, with its own conditions.
func (p *planner) isWorthSharing(op Operator) (worth bool) {
	mayBeEndless := false
	walk(op, func(op Operator) {
		switch op := op.(type) {
		case *Scan:
			worth = worth || op.Query.Grouped || !op.extensible()
		case *Join, *LateralJoin, *Aggregate, *Window, *Limit, *CTEScan:
			worth = true
		case *Recursion:
			mayBeEndless = true
		}
		worth = worth || len(p.Subqueries(op)) > 0
	})
	return worth && !mayBeEndless && len(p.OuterColumns(op)) == 0
}

func (p *planner) readCTE(shared *sharedSelect) relation {
	scan := &CTEScan{CTE: shared.CTE}
	r := relation{op: scan, fields: slices.Clone(shared.fields)}
	for i, f := range r.fields {
		r.fields[i].column = p.newColumn(f.name, p.ref(f.column).Type())
		p.binder.TypeLike(p.ref(r.fields[i].column), p.binder.Item(f.name, p.ref(f.column)))
		scan.Columns = append(scan.Columns, r.fields[i].column)
	}
	for _, id := range shared.Columns[len(r.fields):] {
		scan.Columns = append(scan.Columns, p.newColumn("", p.ref(id).Type()))
	}
	for _, tie := range shared.ties {
		id, _ := ColumnOf(tie.X)
		tie.X = p.ref(scan.Columns[slices.Index(shared.Columns, id)])
		p.ties[scan] = append(p.ties[scan], tie)
	}
	return r
}

func (p *planner) sharedSelectOf(scan *CTEScan) *sharedSelect {
	return p.shared[slices.IndexFunc(p.shared, func(s *sharedSelect) bool { return s.CTE == scan.CTE })]
}

// pruneCTEScan notes what a reader needs.
func (p *planner) pruneCTEScan(scan *CTEScan, needed columnSet, ordered bool) {
	shared := p.sharedSelectOf(scan)
	shared.readers = append(shared.readers, scan)
	shared.ordered = shared.ordered || ordered
	for i, id := range scan.Columns {
		if needed[id] {
			shared.needed[shared.Columns[i]] = true
		}
	}
}

// pruneCTEs prunes each after all its readers, which were planned later than itself.
func (p *planner) pruneCTEs() {
	for _, shared := range slices.Backward(p.shared) {
		shared.Input = p.prune(shared.Input, shared.needed, shared.ordered)
		for i, id := range shared.Columns {
			if !shared.needed[id] {
				shared.Columns[i] = NoColumn
			}
		}
	}
}

// addCTEColumns adds to a set the columns of CTEs that its members are read from.
func (p *planner) addCTEColumns(columns columnSet) {
	for _, shared := range slices.Backward(p.shared) {
		for _, reader := range shared.readers {
			for i, id := range reader.Columns {
				columns[shared.Columns[i]] = columns[shared.Columns[i]] || columns[id]
			}
		}
	}
}

// partitionCTE returns a reading of a CTE that is computed for each range, or nil.
func (d *partitioner) partitionCTE(scan *CTEScan, ordered bool) *partitioned {
	shared := d.sharedSelectOf(scan)
	input := d.partition(d.unplaced[&shared.Input], shared.ordered)
	// Each subtree that reads it would join the texts anew, and they would count again against what the caller may export.
	if input == nil || joinsTexts(input.op) {
		return nil
	}
	// The columns of the order are kept too, since the sorting is left to the readers.
	if d.ctes[scan.CTE] == nil {
		cte := &CTE{Name: shared.Name, Input: input.op, Columns: slices.Clone(shared.Columns)}
		for _, position := range input.positions {
			id, _ := ColumnOf(position)
			cte.Columns = append(cte.Columns, id)
		}
		for _, key := range input.order {
			id, _ := ColumnOf(key.X)
			cte.Columns = append(cte.Columns, id)
		}
		d.ctes[scan.CTE] = cte
	}
	reader := &CTEScan{CTE: d.ctes[scan.CTE], Columns: slices.Clone(scan.Columns)}
	out := &partitioned{op: reader, key: input.key, keys: map[ColumnID]bool{}}
	for _, position := range input.positions {
		id := d.newColumn("", position.Type())
		reader.Columns = append(reader.Columns, id)
		out.positions = append(out.positions, d.ref(id))
	}
	for i := 0; i < len(input.order) && ordered; i++ {
		id := d.newColumn("", input.order[i].X.Type())
		reader.Columns = append(reader.Columns, id)
		out.order = append(out.order, plan.OverOrder{X: d.ref(id), Desc: input.order[i].Desc})
	}
	for i, id := range reader.Columns {
		if neverNull, isKey := input.keys[reader.CTE.Columns[i]]; isKey {
			out.keys[id] = neverNull
		}
	}
	return out
}

// joinsTexts says whether the input of a Shipped has a string_agg or an array_agg.
func joinsTexts(op Operator) (joins bool) {
	walkShipped(op, func(op Operator) {
		if groups, ok := op.(*Aggregate); ok {
			joins = joins || slices.ContainsFunc(groups.Ordered, func(r OrderedResult) bool { return r.Fn.Joins() })
		}
	})
	return joins
}

package relational

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
)

// An expression means the same above a join as over its own table. But the columns of a piece hold some values as an answer shows
// them: a duration has whole milliseconds, and values(…) is a SET like any other. So an expression reads a further column of the same
// piece, which has the value as the table's binder has made it. Pruning drops whichever of the two nobody reads.

// valueOf returns what an expression reads for a column of the scope.
func (sc *scope) valueOf(column plan.Expr) plan.Expr {
	id, _ := ColumnOf(column)
	for _, t := range sc.tables {
		item, ok := t.unrounded[id]
		if !ok {
			continue
		}
		exact := sc.p.exactColumn(t.scan, item)
		sc.binder.TypeLike(exact, item)
		sc.p.shown[exact] = id
		return exact
	}
	return column
}

// scanOf finds the ungrouped piece that writes a column, and its item. The piece is nil if there is none.
func (sc *scope) scanOf(column plan.Expr) (*Scan, plan.Item) {
	id, isColumn := ColumnOf(column)
	for in := sc; in != nil && isColumn; in = in.outer {
		for _, scan := range rowScans(in.op) {
			if i := slices.Index(scan.Columns, id); i >= 0 {
				return scan, scan.Query.Items[i]
			}
		}
	}
	return nil, plan.Item{}
}

// Definition is part of bind.ScanResolver.
func (sc *scope) Definition(column plan.Expr) plan.Expr {
	_, item := sc.scanOf(column)
	return item.X
}

// Beside is part of bind.ScanResolver.
func (sc *scope) Beside(column, x plan.Expr) plan.Expr {
	scan, item := sc.scanOf(column)
	item.X = x
	// A term of GROUP BY is bound again to find it in the select list, and must then read the same column.
	text := plan.String(x)
	for _, other := range scan.Query.Items {
		if other.Name == item.Name && plan.String(other.X) == text {
			item = other
		}
	}
	return sc.p.exactColumn(scan, item)
}

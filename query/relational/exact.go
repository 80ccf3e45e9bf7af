package relational

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
)

// An expression means the same above a join as over its own table. But the columns of a piece hold values as an answer shows them: a
// quotient is rounded, and values(…) is a SET like any other. So an expression reads a further column of the same piece, which has the
// value as the table's binder has made it. Pruning drops whichever of the two nobody reads.

// valueOf returns what an expression reads for a column of the scope.
func (sc *scope) valueOf(column plan.Expr) plan.Expr {
	id, _ := ColumnOf(column)
	for _, t := range sc.tables {
		item, ok := t.unrounded[id]
		if !ok {
			continue
		}
		exact := sc.p.exactColumn(t.scan, item)
		if sc.p.shown[exact] == nil {
			sc.binder.TypeLike(exact, item)
			sc.p.shown[exact] = sc.p.shownColumn(t.scan, item)
		}
		return exact
	}
	return sc.binder.Value(column)
}

// shownColumn adds a column to a piece that has an item as the dialect shows it.
func (p *planner) shownColumn(scan *Scan, item plan.Item) plan.Expr {
	shown := p.binder.Item(item.Name, item.X)
	shown.Value = item.Value
	id := p.columnFor(shown)
	scan.add(id, shown)
	return p.ref(id)
}

// asShown returns the column that the shards have rounded already, if an item only shows an exact one. That is cheaper to carry, and it
// may be masked, since no operator computes with it.
func (p *planner) asShown(item plan.Expr) plan.Expr {
	exact := item
	if cast, ok := item.(*plan.Cast); ok { // the dialect postgresql shows a quotient as a FLOAT
		exact = cast.X
	}
	if shown := p.shown[exact]; shown != nil && shown.Type().Type == item.Type().Type {
		return shown
	}
	return item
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

// MayBeRounded is part of bind.ScanResolver.
func (sc *scope) MayBeRounded(column plan.Expr) bool {
	id, isColumn := ColumnOf(column)
	return isColumn && !sc.p.neverRounded[id]
}

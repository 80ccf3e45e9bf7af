package relational

import (
	"slices"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
)

// KeyScan returns the piece on the right of a finished join, if it has nothing but stored keys, and it matters only which of them occur.
// Otherwise it returns nil.
func (o *Join) KeyScan() *Scan {
	index := o.Right.(*Index)
	if o.MaxPartners != 1 || o.KeepRight || index.IsOrdered || index.Correlated || len(index.Order) > 0 {
		return nil
	}
	var piece *Scan
	var columns []plan.Expr
	for key := range index.Keys {
		scan, column := index.StoredKey(key)
		if scan == nil || plan.IsContact(column) || slices.ContainsFunc(columns, func(x plan.Expr) bool { return plan.SameColumn(x, column) }) {
			return nil
		}
		piece = scan
		columns = append(columns, column)
	}
	if piece == nil || len(piece.Query.Items) != len(columns) || len(piece.Query.Order) > 0 || !canUnfold(piece.Query) || !fastpath.On(fastpath.DistinctKeys) {
		return nil
	}
	return piece
}

// KeyRunner is a Runner that can leave out repeated rows of a KeyScan.
type KeyRunner interface {
	// ComputeKeys is ComputeBroadcast for the right side of a join that has a KeyScan. With mustBeFew it gives up, and is false, rather than
	// read all rows.
	ComputeKeys(join *Join, rows *Broadcast, mustBeFew bool) (share float64, ok bool, err error)
}

package relational

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The planner knows about how many rows each table has, and guesses the rest.
const (
	guessedEvents   = 1e8 // without bind.Options.Rows
	guessedContacts = 1e6 // likewise
	guessedGroups   = 1e4
	guessedLookup   = 1e4
	guessedShare    = 0.2 // of the rows that satisfy a condition, and of the groups that the events of a contact make
)

func (p *planner) estimateRows(op Operator) float64 {
	switch op := op.(type) {
	case *Scan:
		return p.estimatePiece(op.Query)
	case *CTEScan:
		return op.CTE.Rows
	case *TableScan:
		if op.Rows != nil {
			return float64(op.Rows.Len())
		}
		return guessedLookup
	case *FunctionScan:
		return guessedLookup
	case *Values:
		return float64(len(op.Rows))
	case *Append:
		return p.estimateRows(op.Left) + p.estimateRows(op.Right)
	case *Aggregate:
		if len(op.Terms) == 0 {
			return 1
		}
		return min(guessedGroups, p.estimateRows(op.Input))
	case *Limit:
		if op.Count >= 0 {
			return min(float64(op.Count), p.estimateRows(op.Input))
		}
	}
	rows := 1.0
	for _, input := range Inputs(op) {
		rows = max(rows, p.estimateRows(input))
	}
	return rows
}

func (p *planner) estimatePiece(q *plan.Query) float64 {
	rows := p.rowsOfTable(q.From)
	switch {
	case q.Count, q.Grouped && len(q.Group) == 0:
		return 1
	case !q.Grouped:
	case !slices.ContainsFunc(q.Group, plan.IsContact):
		rows = min(rows*guessedShare, guessedGroups)
	case len(q.Group) == 1:
		rows = min(rows*guessedShare, p.rowsOfTable(0))
	default:
		rows *= guessedShare
	}
	if q.Where != nil {
		rows *= guessedShare
	}
	if q.Limit >= 0 {
		rows = min(rows, float64(q.Limit))
	}
	return rows
}

// rowsOfTable returns about how many rows an event type has, or with 0 the contacts.
func (p *planner) rowsOfTable(table schema.EventID) float64 {
	if p.opt.Rows != nil {
		if rows, known := p.opt.Rows(table); known {
			return float64(rows)
		}
	}
	if table == 0 {
		return guessedContacts
	}
	return guessedEvents
}

// noteDistinct notes that an expression, if it is a column, has at most so many values in the rows that are joined.
func (p *planner) noteDistinct(x plan.Expr, values float64) {
	if id, ok := ColumnOf(x); ok {
		p.distinctValues[id] = max(1, min(values, cmp.Or(p.distinctValues[id], values)))
	}
}

// estimatePartners guesses how many of an input's rows satisfy an equality with one other row. Unless the values are known to be few, it
// takes them for a key.
func (p *planner) estimatePartners(input *joinInput, equality *plan.Cmp) float64 {
	partners := 1.0
	for _, x := range []plan.Expr{equality.X, equality.Y} {
		if id, ok := ColumnOf(x); ok && p.distinctValues[id] > 0 {
			partners = max(partners, input.cost/p.distinctValues[id])
		}
	}
	return partners
}

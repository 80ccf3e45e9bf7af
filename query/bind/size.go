package bind

import (
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Limits on the size of a plan, which can far exceed its text. BETWEEN and WITHIN duplicate their operand, so nesting them
// is exponential, and IN EACH OF makes a DID for each window.
const (
	maxNodes   = schema.MaxStatementBytes / 2 // unreachable without duplication
	maxWindows = 100_000                      // of all IN EACH OF of a statement
	// maxColumns bounds the select list, GROUP BY and ORDER BY, each. A base has up to 2,000 attributes.
	maxColumns = 4096
	// maxParamBytes limits repeated uses of long parameter values, since a printed or transmitted plan contains every copy.
	maxParamBytes = 16 * schema.MaxStatementBytes
)

// planSize counts how far one plan has grown towards each limit.
type planSize struct {
	budget       Budget // see Options
	windows      int    // the windows of IN EACH OF so far
	repeated     int    // duplicated plan nodes; see countCopies
	formulaNodes int    // see maxFormulaNodes
	listValues   int    // the values that list parameters have expanded to
	paramBytes   int    // the size of parameter values, counting each use
}

// checkWidth rejects a list of more than maxColumns columns or terms.
func checkWidth(n int, list string, at diag.Span) error {
	if n <= maxColumns {
		return nil
	}
	return diag.New(diag.Limit, at, "%s has more than %d columns", list, maxColumns).WithHint("ask for them in several statements")
}

// countParamBytes charges one more use of a parameter's value.
func (size *planSize) countParamBytes(v schema.Value, at diag.Span) error {
	size.paramBytes += len(v.S) + len(v.Set)
	for _, s := range v.Set {
		size.paramBytes += len(s)
	}
	if size.paramBytes > maxParamBytes {
		return diag.New(diag.Limit, at, "the values of the parameters have more than %d MiB: one that is named several times counts as often", maxParamBytes>>20).
			WithHint("name a long value once, or keep many values in a list and write IN LIST name")
	}
	return nil
}

// checkPlanSize rejects a plan of maxNodes nodes or more.
func checkPlanSize(nodes int, at diag.Span) error {
	if nodes < maxNodes {
		return nil
	}
	return diag.New(diag.Limit, at, "the statement means more than %d comparisons and values: what is asked several times counts as often", maxNodes).
		WithHint("BETWEEN, IN, and windows of a calculation ask for it more than once: do not put them into each other")
}

// grow charges new nodes to Options.Budget.
func (size *planSize) grow(nodes int) error {
	if size.budget == nil {
		return nil
	}
	return size.budget.Grow(nodes)
}

// countCopies charges n more copies of each expression. Call it before anything traverses the enlarged plan.
func (size *planSize) countCopies(at diag.Span, n int, xs ...plan.Expr) error {
	for _, x := range xs {
		if x == nil || n == 0 {
			continue
		}
		nodes := n * plan.Size(x, maxNodes/n+1)
		size.repeated += nodes
		if err := checkPlanSize(size.repeated, at); err != nil {
			return err
		}
		if err := size.grow(nodes); err != nil {
			return err
		}
	}
	return nil
}

// addWindows counts windows of IN EACH OF against their limit.
func (size *planSize) addWindows(n int, at diag.Span) error {
	size.windows += n
	if size.windows > maxWindows {
		return diag.New(diag.Limit, at, "a statement has at most %d windows of IN EACH OF together", maxWindows).
			WithHint("ask for fewer or longer periods")
	}
	return nil
}

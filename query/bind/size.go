package bind

import (
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A short text may be a large plan: x BETWEEN a AND b and x WITHIN … ask for x twice, and so 2^n times where n of them
// are within each other; IN EACH OF is a DID for each window.
const (
	maxNodes   = schema.MaxStatementBytes / 2 // no text without repetition has as many
	maxWindows = 100_000                      // of all IN EACH OF of a statement
	// maxColumns bounds the select list, GROUP BY and ORDER BY, each. A base has up to 2,000 attributes.
	maxColumns = 4096
	// maxParamBytes bounds what a statement becomes that names a long value again and again: a plan is printed, and sent to
	// other nodes, with the value in each place.
	maxParamBytes = 16 * schema.MaxStatementBytes
)

// tooWide refuses a list of n columns or terms.
func tooWide(n int, list string, at diag.Span) error {
	if n <= maxColumns {
		return nil
	}
	return diag.New(diag.Limit, at, "%s has more than %d columns", list, maxColumns).WithHint("ask for them in several statements")
}

// useValue notes that the value of a parameter stands in the plan once more.
func (b *binder) useValue(v schema.Value, at diag.Span) error {
	b.paramBytes += len(v.S) + len(v.Set)
	for _, s := range v.Set {
		b.paramBytes += len(s)
	}
	if b.paramBytes > maxParamBytes {
		return diag.New(diag.Limit, at, "the values of the parameters have more than %d MiB: one that is named several times counts as often", maxParamBytes>>20).
			WithHint("name a long value once, or keep many values in a list and write IN LIST name")
	}
	return nil
}

// tooLarge refuses a plan of so many nodes.
func tooLarge(nodes int, at diag.Span) error {
	if nodes < maxNodes {
		return nil
	}
	return diag.New(diag.Limit, at, "the statement means more than %d comparisons and values: what is asked several times counts as often", maxNodes).
		WithHint("BETWEEN, IN, and windows of a calculation ask for it more than once: do not put them into each other")
}

// grow tells Options.Budget of further nodes.
func (b *binder) grow(nodes int) error {
	if b.budget == nil {
		return nil
	}
	return b.budget.Grow(nodes)
}

// again notes that expressions stand in the plan n times more, before anything walks over it.
func (b *binder) again(at diag.Span, n int, xs ...plan.Expr) error {
	for _, x := range xs {
		if x == nil || n == 0 {
			continue
		}
		nodes := n * plan.Size(x, maxNodes/n+1)
		b.repeated += nodes
		if err := tooLarge(b.repeated, at); err != nil {
			return err
		}
		if err := b.grow(nodes); err != nil {
			return err
		}
	}
	return nil
}

// addWindows notes windows of IN EACH OF, unless they are too many.
func (b *binder) addWindows(n int, at diag.Span) error {
	if b.windows += n; b.windows > maxWindows {
		return diag.New(diag.Limit, at, "a statement has at most %d windows of IN EACH OF together", maxWindows).
			WithHint("ask for fewer or longer periods")
	}
	return nil
}

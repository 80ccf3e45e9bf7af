package describe

import (
	"context"
	"fmt"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// number returns the cell for a count of contacts. It is null if the count is below the caller's minimum.
func (x *Statement) number(sch *schema.Schema, n int64) any {
	if !x.Policy(sch).MayKnow(n) {
		return nil
	}
	return n
}

// withhold sets to null the numbers among cells that the caller may not know.
func withhold(cells []any, mayKnow func(int64) bool) []any {
	for i, cell := range cells {
		if n, ok := cell.(int64); ok && !mayKnow(n) {
			cells[i] = nil
		}
	}
	return cells
}

// enoughMatch says whether at least the caller's minimum of contacts satisfy a condition. A number of events or transitions needs this
// check, since one contact can have many. If the count fails, the answer is no.
func (x *Statement) enoughMatch(ctx context.Context, sch *schema.Schema, condition string) bool {
	p := x.Policy(sch)
	if p.Minimum == 0 {
		return true
	}
	stmt, err := parse.Statement("COUNT " + condition)
	if err != nil {
		return false
	}
	opt := x.Options(sch)
	opt.Params = nil
	q, err := x.Bind(stmt, sch, opt)
	if err != nil {
		return false
	}
	n, err := x.Node.Count(ctx, q, sch)
	return err == nil && p.MayKnow(int64(n))
}

// withholdTransitions sets the first two cells, the entries and exits of a day, to null if too few different contacts made them.
func (x *Statement) withholdTransitions(ctx context.Context, sch *schema.Schema, seg *schema.Segment, day int64, cells []any) {
	p := x.Policy(sch)
	if p.Minimum == 0 || !seg.Live() {
		return
	}
	counts := [2]int64{cells[0].(int64), cells[1].(int64)}
	for i, verb := range []string{"ENTERED", "LEFT"} {
		// Each contact adds at most 1 to the difference, so a large difference proves enough contacts without a query.
		if p.MayKnow(counts[i] - counts[1-i]) {
			continue
		}
		condition := fmt.Sprintf("%s SEGMENT %s DURING '%s'", verb, lex.Quote(seg.Name, '"'), calendar.FormatDate(day))
		if !p.MayKnow(counts[i]) || !x.enoughMatch(ctx, sch, condition) {
			cells[i] = nil
		}
	}
}

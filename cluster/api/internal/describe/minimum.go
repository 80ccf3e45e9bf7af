package describe

import (
	"context"
	"fmt"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// number returns the cell of a count, null if the caller may not know it.
func (x *Statement) number(sch *schema.Schema, n int64) any {
	if !x.Policy(sch).Tells(n) {
		return nil
	}
	return n
}

// withhold puts null in the place of the numbers among cells that the caller may not know.
func withhold(cells []any, tells func(int64) bool) []any {
	for i, cell := range cells {
		if n, ok := cell.(int64); ok && !tells(n) {
			cells[i] = nil
		}
	}
	return cells
}

// enoughMatch says whether the caller's minimum of contacts, if it has one, satisfy a condition. A number of events or transitions
// needs that, for one contact can have many. What cannot be counted is not enough.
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
	return err == nil && p.Tells(int64(n))
}

// withholdTransitions puts null in the place of the first two cells, the entries and exits of a day, where too few contacts made them.
func (x *Statement) withholdTransitions(ctx context.Context, sch *schema.Schema, seg *schema.Segment, day int64, cells []any) {
	p := x.Policy(sch)
	if p.Minimum == 0 || !seg.Live() {
		return
	}
	counts := [2]int64{cells[0].(int64), cells[1].(int64)}
	for i, verb := range []string{"ENTERED", "LEFT"} {
		if p.Tells(counts[i] - counts[1-i]) { // each contact adds at most 1 to the difference
			continue
		}
		condition := fmt.Sprintf("%s SEGMENT %s DURING '%s'", verb, lex.Quote(seg.Name, '"'), calendar.FormatDate(day))
		if !p.Tells(counts[i]) || !x.enoughMatch(ctx, sch, condition) {
			cells[i] = nil
		}
	}
}

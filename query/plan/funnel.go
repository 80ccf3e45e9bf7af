package plan

import (
	"fmt"
	"math"

	"github.com/musterdb/muster/storage/schema"
)

// FunnelStep is the DURATION between a positive step of a sequence and the previous one. It is 0 for the first step, and null if
// the contact did not reach the step. By default matching is greedy: each step takes the earliest matching event after the
// previous step's, without backtracking. The steps of one funnel share their Sequence and their value of Furthest.
type FunnelStep struct {
	Of   *Sequence // its last step is positive
	Step int       // in Of.Steps
	// Furthest considers every choice of events and takes the longest match. Ties go to the earliest events, step by step.
	Furthest bool
	// Prop, if set, selects a property of the step's event instead of the duration.
	Prop *Prop
}

// Type returns DURATION, or the type of the property.
func (x *FunnelStep) Type() Type {
	if x.Prop != nil {
		return x.Prop.T
	}
	return Of(schema.KindDuration)
}

// Affinity is a market-basket analysis: for each value of Item, it lists the values that share the most baskets with it. A basket
// holds the selected events of one contact that satisfies Query.Where, grouped further by Per if that is set. Events with a null
// Item or Per are ignored.
type Affinity struct {
	Sel      *Selector
	Window   Window
	Item     Expr // of an event: TEXT or INT
	Per      Expr // per event: neither FLOAT nor SET; nil means one basket per contact
	Partners int  // the maximum number of partners per value
	// Least is the minimum support: the number of baskets that must contain a pair. 0 lists all pairs.
	Least int64
}

// The result columns of an Affinity, in order.
const (
	AffinityItem = iota
	AffinityRank
	AffinityPartner
	AffinityTogether
	AffinityConfidence
	AffinityLift
)

// Reads returns the affinity's inputs as expressions, for plan traversals. A nil receiver has none.
func (a *Affinity) Reads() []Expr {
	if a == nil {
		return nil
	}
	reads := []Expr{&Did{Sel: a.Sel, Window: a.Window, Min: 1, Max: math.MaxUint64}, a.Item}
	if a.Per != nil {
		reads = append(reads, a.Per)
	}
	return reads
}

func (p *printer) funnelStep(x *FunnelStep) {
	fmt.Fprintf(p, "(funnel step%d ", x.Step)
	if x.Furthest {
		p.WriteString("furthest ")
	}
	if x.Prop != nil {
		p.expr(x.Prop)
		p.WriteByte(' ')
	}
	p.sequence(x.Of)
	p.WriteByte(')')
}

// reshaped prints the clauses whose result rows are neither table rows nor groups.
func (p *printer) reshaped(q *Query) {
	if q.Stacked > 0 {
		fmt.Fprintf(p, "%d rows of each group\n", q.Stacked)
	}
	if q.Affinity != nil {
		fmt.Fprintf(p, "affinity %d ", q.Affinity.Partners)
		p.call("of", q.Affinity.Reads()...)
		p.WriteByte('\n')
	}
}

package plan

import (
	"fmt"
	"math"

	"github.com/musterdb/muster/storage/schema"
)

// FunnelStep is how long a contact took from the positive step before to a positive step of a sequence: a DURATION, 0 for the
// first step, and null if the contact did not come so far. Each step takes the earliest event that fits after those taken
// before, and no other choice is tried. The steps of one funnel share their Sequence, and agree in Furthest.
type FunnelStep struct {
	Of   *Sequence // its last step is positive
	Step int       // in Of.Steps
	// Furthest has every choice of events tried. Of those that come furthest the one with the earliest events counts, step by step.
	Furthest bool
	// Prop, unless it is nil, makes the value this property of the step's event in place of the time.
	Prop *Prop
}

// Type returns DURATION, or the type of the property.
func (x *FunnelStep) Type() Type {
	if x.Prop != nil {
		return x.Prop.T
	}
	return Of(schema.KindDuration)
}

// Affinity lists for each value of Item the others that most units have with it. A unit is the selected events of a contact that
// satisfies Query.Where, or with Per those of them that have one value. Events whose Item or Per is null are left out.
type Affinity struct {
	Sel      *Selector
	Window   Window
	Item     Expr // of an event: TEXT or INT
	Per      Expr // of an event: neither FLOAT nor SET; nil: a unit is a contact
	Partners int  // the most of one value
	// Least is how many units must have a pair for it to be listed; 0 lists all.
	Least int64
}

// The columns of the answer to an Affinity, in their order.
const (
	AffinityItem = iota
	AffinityRank
	AffinityPartner
	AffinityTogether
	AffinityConfidence
	AffinityLift
)

// Reads returns what an affinity looks at, as expressions that can be walked; nothing of nil.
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

// reshaped writes what makes the rows of an answer that are neither rows of a table nor groups.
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

package plan

import (
	"fmt"

	"github.com/musterdb/muster/query/calendar"
)

// RelativeString formats a relative as String does an expression. Under one clock, equal strings mean equivalent relatives.
func RelativeString(r Relative) string {
	var p printer
	p.relative(r)
	return p.String()
}

func (p *printer) relatives(q *Query) {
	for i, r := range q.Relatives {
		fmt.Fprintf(p, "relative%d: %s\n", i, RelativeString(r))
	}
}

// relation prints the nodes that relate several events, contacts or tables.
func (p *printer) relation(x Expr) {
	switch x := x.(type) {
	case *Sequence:
		p.sequence(x)
	case *FunnelStep:
		p.funnelStep(x)
	case *LastOf:
		p.lastOf(x)
	case *Related:
		p.call("related", x.X)
	case *Leads:
		p.leads(x)
	case *StepProp:
		fmt.Fprintf(p, "step%d:", x.Step)
		p.prop(x.Prop)
	case *Look:
		fmt.Fprintf(p, "(look table%d.%d ", x.Lookup, x.Column)
		p.expr(x.Key)
		p.WriteByte(')')
	case *RelRef:
		fmt.Fprintf(p, "relative%d", x.Index)
	case *InSets:
		name := "in-sets"
		if x.First {
			name = "first-of-sets"
		}
		p.call(name, x.Conds...)
	default:
		fmt.Fprintf(p, "<%T>", x)
	}
}

func (p *printer) without(w *Without) {
	if w == nil {
		return
	}
	p.WriteString(" without (")
	p.selector(w.Sel, w.Window)
	p.WriteByte(')')
}

func zoneText(zone string) string {
	if zone == "" {
		return ""
	}
	return " in " + zone
}

func (p *printer) sequence(x *Sequence) {
	p.WriteString("(sequence")
	for _, s := range x.Steps {
		p.step(s)
	}
	if x.Spanning != nil {
		p.WriteString(" spanning " + durationText(x.Spanning))
	}
	p.window(x.Window)
	fmt.Fprintf(p, " clock %d among", x.Clock)
	for _, e := range x.Events {
		fmt.Fprintf(p, " event%d", e)
	}
	p.WriteByte(')')
}

func (p *printer) step(s Step) {
	p.WriteString(" (")
	switch {
	case s.Not:
		p.WriteString("not ")
	case s.Next:
		p.WriteString("next ")
	}
	p.eventFilter(s.Sel)
	if s.Within != nil {
		p.WriteString(" within " + durationText(s.Within))
	}
	p.WriteByte(')')
}

func durationText(d *calendar.Duration) string {
	if d.Zero() {
		return "0ms"
	}
	return d.String()
}

func (p *printer) lastOf(x *LastOf) {
	name := "last-of"
	if x.Not {
		name = "not-last-of"
	}
	fmt.Fprintf(p, "(%s %d ", name, x.N)
	p.selector(x.Of, x.Window)
	p.WriteByte(' ')
	p.prop(x.OfOn)
	p.WriteString(" = ")
	p.eventFilter(x.Sel)
	p.WriteByte(' ')
	p.prop(x.SelOn)
	if x.All {
		p.WriteString(" all)")
		return
	}
	fmt.Fprintf(p, " %d..%s)", x.Min, upper(x.Max))
}

var overallText = [...]string{"count", "sum", "avg", "min", "max", "percentile", "stddev", "sum-of-events", "avg-of-events"}
var historyText = [...]string{"entered", "left", "stayed"}
var sameText = [...]string{"any", "none", "all", "count"}

func (p *printer) relative(r Relative) {
	switch r := r.(type) {
	case *Top:
		name := "(top "
		if r.Bottom {
			name = "(bottom "
		}
		p.WriteString(name + valueText(r.N))
		if r.Percent {
			p.WriteString(" percent")
		}
		p.ranked(r.Ranked)
	case *Ntile:
		fmt.Fprintf(p, "(ntile %d", r.N)
		if r.Desc {
			p.WriteString(" desc")
		}
		p.ranked(r.Ranked)
	case *Overall:
		p.WriteString("(overall-" + overallText[r.Fn])
		if r.Fn == OverallPercentile {
			fmt.Fprintf(p, " %d", r.P)
		}
		p.ranked(r.Ranked)
	case *History:
		fmt.Fprintf(p, "(%s segment%d", historyText[r.Fn], r.Segment)
		p.window(Window{From: r.From, To: r.To})
		p.WriteByte(')')
	case *Same:
		fmt.Fprintf(p, "(same-%s attr%d ", sameText[r.Fn], r.Attr.ID)
		p.expr(r.Cond)
		p.WriteByte(')')
	}
}

func (p *printer) ranked(r Ranked) {
	p.WriteString(" by ")
	p.expr(r.By)
	if r.Among != nil {
		p.WriteString(" among ")
		p.expr(r.Among)
	}
	p.WriteByte(')')
}

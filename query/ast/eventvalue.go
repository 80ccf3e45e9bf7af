package ast

// Per is PER property [condition] behind a selector: the events that have one value count as one event.
type Per struct {
	Key    Ident
	Filter Expr `ast:"optional"` // over totals of the events that count as one; nil without brackets
	At     Span
}

// EventProp is a property behind a selector that is more than a name, in a calculation inside an aggregate:
// hour(open[NOT bot].time). Behind a bare name, as in hour(open.time), it is a Name.
type EventProp struct {
	Sel  *Selector
	Prop []Ident
	At   Span
}

func (*EventProp) expr() {}

// Span returns where the node stands.
func (x *EventProp) Span() Span { return x.At }

// Conditions returns what stands in the brackets of a selector, before PER and behind it. Those that it lacks are nil.
func (s *Selector) Conditions() []Expr {
	if s.Per == nil {
		return []Expr{s.Filter}
	}
	return []Expr{s.Filter, s.Per.Filter}
}

// Selectors returns the selectors that stand directly in an expression.
func Selectors(x Expr) []*Selector {
	switch x := x.(type) {
	case *Did:
		if x.Without != nil {
			return []*Selector{x.Sel, x.Without.Sel}
		}
		return []*Selector{x.Sel}
	case *Nth:
		return []*Selector{x.Sel}
	case *Aggregate:
		if x.Sel != nil {
			return []*Selector{x.Sel}
		}
	case *EventProp:
		return []*Selector{x.Sel}
	case *LastOf:
		return []*Selector{x.Sel, x.Of}
	case *HasObject:
		return []*Selector{x.Sel}
	case *Sequence:
		out := make([]*Selector, len(x.Steps))
		for i, s := range x.Steps {
			out[i] = s.Sel
		}
		return out
	}
	return nil
}

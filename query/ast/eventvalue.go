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

// LeavesGroupsOpen says whether a window after this selector could mean two things: that only the events in it are grouped by PER, or that
// it tests the time of groups of all events. A test of time before PER says which events are grouped.
func (s *Selector) LeavesGroupsOpen() bool {
	return s != nil && s.Per != nil && s.Per.Filter != nil && !boundsTime(s.Filter)
}

// boundsTime says whether one term of a conjunction compares an event's time, or tests it with a window.
func boundsTime(filter Expr) bool {
	isTime := func(x Expr) bool {
		name, ok := Bare(x).(*Name)
		return ok && len(name.Parts) == 1 && name.Parts[0].Name == "time"
	}
	switch x := Bare(filter).(type) {
	case *InWindow:
		return isTime(x.X)
	case *Between:
		return isTime(x.X)
	case *Binary:
		if x.Op == OpAnd {
			return boundsTime(x.Y) || boundsTime(x.X)
		}
		return OpEq <= x.Op && x.Op <= OpGe && (isTime(x.X) || isTime(x.Y))
	}
	return false
}

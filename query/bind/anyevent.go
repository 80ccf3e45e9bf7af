package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// passiveOf returns the events of a type that ANY EVENT leaves out.
func (b *binder) passiveOf(ev *schema.EventType) names.Passive {
	if names.IsOfCampaigns(ev, b.sch) {
		return names.Passive{All: !anyEventHasMails(b)}
	}
	passive := names.PassiveOf(ev)
	if passive.Some() && HasOlderDefaults(b.tables) {
		return names.Passive{}
	}
	return passive
}

// countedTypes returns those of a selector's types whose events may count. The others still lend it the names of their properties, so
// that no stored condition becomes invalid when a type becomes passive.
func countedTypes(b *binder, s *ast.Selector, events []*schema.EventType) []*schema.EventType {
	if !s.Any {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), func(ev *schema.EventType) bool { return b.passiveOf(ev).All })
}

// activeEvents returns the filter that leaves the passive events out of ANY EVENT, or nil if leaving out whole types is enough.
func activeEvents(b *binder, s *ast.Selector, events []*schema.EventType) plan.Expr {
	if !s.Any {
		return nil
	}
	var tests []plan.Expr
	for _, ev := range events {
		for _, test := range b.passiveOf(ev).Tests {
			// The property is null in the events of other types, even if they have one of this name.
			prop := &plan.Prop{Name: test.Prop.Name, ByEvent: map[schema.EventID]schema.PropID{ev.ID: test.Prop.ID}, T: plan.Type{Type: test.Prop.Type}}
			tests = append(tests, passiveTest(prop, test.Values))
		}
	}
	if tests == nil {
		return nil
	}
	return &plan.And{Terms: tests}
}

// passiveTest returns the condition that a names.PassiveTest does not hold.
func passiveTest(prop *plan.Prop, values []string) plan.Expr {
	var holds plan.Expr = prop
	if prop.T.Kind == schema.KindText {
		in := &plan.In{X: prop}
		for _, value := range slices.Compact(slices.Sorted(slices.Values(values))) {
			in.Values = append(in.Values, plan.TextConst(value).Value)
		}
		holds = in
	}
	return &plan.Or{Terms: []plan.Expr{&plan.IsNull{X: prop}, &plan.Not{X: holds}}}
}

package policy

import (
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The old and the new values in the history of a PERSONAL attribute are hidden as the attribute is. The times of its changes are not.

// Property says whether a property is hidden.
func (m *Mask) Property(id schema.PropID) bool { return m != nil && slices.Contains(m.props, id) }

// Column says whether an expression is just a hidden attribute, its past value, or a hidden property.
func (m *Mask) Column(x plan.Expr) bool {
	if m == nil {
		return false
	}
	switch x := x.(type) {
	case *plan.Attr:
		return m.Attribute(x.ID)
	case *plan.Prop:
		return m.checkProp(x) != nil
	}
	past := bind.PastAttribute(x, m.sch)
	return past != nil && m.Attribute(past.ID)
}

func (m *Mask) checkProp(p *plan.Prop) error {
	for _, id := range p.ByEvent {
		if m.Property(id) {
			return m.checkPropertyID(id)
		}
	}
	return nil
}

func (m *Mask) checkPropertyID(id schema.PropID) error {
	if !m.Property(id) {
		return nil
	}
	i := slices.IndexFunc(m.sch.Events, func(ev schema.EventType) bool {
		_, has := ev.PropByID(id)
		return has
	})
	return m.CheckHistory(m.sch.Events[i].Name)
}

// CheckHistory refuses the name of an event type whose values are hidden.
func (m *Mask) CheckHistory(event string) error {
	if m == nil {
		return nil
	}
	if ev, exists := m.sch.Event(event); !exists || !ev.IsHistory() || !m.Property(ev.Props[0].ID) {
		return nil
	}
	return diag.New(diag.Forbidden, diag.Span{}, "%s is the history of a PERSONAL attribute, and using its values needs the role personal", phrase.Name(event)).
		WithHint("leave old and new out, or ask an administrator for the role")
}

// PermitTransitions refuses a caller who may not read the transitions of some live segments.
func (p Policy) PermitTransitions(segments []schema.SegmentID) error {
	if !p.Roles.Has(auth.Read) {
		return needsRead("a SELECT from " + names.TransitionsTable)
	}
	if !slices.ContainsFunc(segments, p.Mask.Segment) {
		return nil
	}
	return diag.New(diag.Forbidden, diag.Span{}, "the transitions of a segment that depends on a PERSONAL attribute need the role personal").
		WithHint("name another segment with WHERE segment = 'name', or ask an administrator for the role")
}

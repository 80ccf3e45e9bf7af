package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// scope determines what names and aggregates mean at the binder's current position.
type scope struct {
	names.Scope
	group          *grouping      // nil unless the expression is evaluated for a group
	aggregate      *ast.Aggregate // the enclosing aggregate over rows
	aggregateGroup *grouping      // the grouping that it belongs to
	filter         plan.Expr      // the FILTER of the aggregate being bound

	argument     *argument // set inside the computed argument of a per-contact aggregate
	groupedEvent string    // inside an eventGroup: the event type that may qualify a property
}

// contactScope returns the scope of one contact, independent of the current scope.
func (b *binder) contactScope() scope {
	return scope{Scope: names.Scope{Schema: b.sch, Kind: names.OfContact, Lookups: b.tables, Needs: b.scope.Needs}}
}

// eventScope returns the scope of one event: inside […], or as the row of a table.
func (b *binder) eventScope(events []*schema.EventType, table bool) scope {
	return scope{Scope: names.Scope{
		Schema:  b.sch,
		Kind:    names.OfEvent,
		Events:  events,
		Table:   table,
		Lookups: b.tables,
		Needs:   b.scope.Needs,
	}}
}

// innerEventScope is like eventScope, but keeps the statement's row visible, for correlation.
func (b *binder) innerEventScope(events []*schema.EventType) scope {
	sc := b.eventScope(events, false)
	sc.Row = b.scope.Row
	return sc
}

// name binds a possibly dotted name.
func (b *binder) name(x *ast.Name) (plan.Expr, error) {
	switch sc := b.scope; {
	case sc.group != nil:
		return b.nameInGroup(x)
	case sc.argument != nil:
		return b.nameInArgument(x)
	case len(x.Parts) > 1 && x.Parts[0].Name == sc.groupedEvent && (sc.Row == nil || sc.Row.Name != sc.groupedEvent):
		x = &ast.Name{Parts: x.Parts[1:]}
	case b.orContact && sc.Table:
		return b.nameOfEventOrContact(x)
	}
	return b.nameOfRow(x)
}

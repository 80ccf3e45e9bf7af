package describe

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/live/contactsets"
	"github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// How many events SHOW CONTACT shows without LIMIT, and at most.
const (
	defaultTimeline = 100
	maxTimeline     = 100_000
)

// showContact runs SHOW CONTACT. It lists the attributes that are not null, its other ids, the segments that the contact is in, its
// objects, its choices, its newest events and transitions, and how many older ones there are.
func (x *Statement) showContact(ctx context.Context, stmt *ast.ShowContact) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	opt := x.options(sch)
	params := opt.Params
	// The id and LIMIT are bound separately, so the parameters are first checked against the whole statement.
	if err := bind.CheckParameters(stmt, params); err != nil {
		return err
	}
	opt.Params = bind.UsedParameters(&ast.ShowContact{ID: stmt.ID}, params)
	id, err := write.ContactID(stmt.ID, opt)
	if err != nil {
		return err
	}
	limit, err := timelineLimit(stmt.Limit, params)
	if err != nil {
		return err
	}
	c, ok, err := x.Node.Contact(ctx, sch, id, x.Clock, limit)
	if err != nil {
		return err
	}
	identities := identity.Of(x.Node, sch)
	if !ok {
		return missingContact(ctx, identities, stmt.ID, id)
	}
	// The contact was read whole. Each of the next four steps leaves out what the mask hides.
	recorded, err := x.visibleHistory(ctx, sch, id, limit)
	if err != nil {
		return err
	}
	sets := contactsets.Sets(sch)
	contacts, err := x.segmentsOf(ctx, sch, sets, []string{id}, 0)
	if err != nil {
		return err
	}
	choices, err := x.choiceRows(ctx, sch, id)
	if err != nil {
		return err
	}
	// The aliases come last: they are in another base, after which the contact's group would have to be confirmed again.
	aliases, err := identities.Aliases(ctx, id)
	if err != nil {
		return err
	}
	rows := attributeRows(sch, &c, x.Policy(sch).Mask)
	rows = append(rows, aliasRows(aliases, max(limit, defaultTimeline))...)
	rows = append(rows, formerAddressRows(&c, x.Policy(sch).Mask)...)
	for _, m := range contacts[0].In {
		rows = append(rows, []any{since(m), "segment", setName(sets[m.Set]), segmentKind(sets[m.Set].Segment)})
	}
	rows = append(rows, objectRows(sch, &c, limit)...)
	rows = append(rows, choices...)
	rows = append(rows, withTransitions(sch, eventRows(sch, &c, x.Policy(sch).Mask), &recorded)...)
	if c.More > 0 {
		rows = append(rows, []any{nil, "more", nil, fmt.Sprintf("%s; LIMIT %d shows all", phrase.Counted(uint64(c.More), "older event"), c.More+len(c.Events))})
	}
	return x.table(timelineColumns, rows...)
}

func timelineLimit(l *ast.Literal, params map[string]schema.Value) (int, error) {
	l, err := bind.Limit(l, params)
	if err != nil {
		return 0, err
	}
	if l == nil {
		return defaultTimeline, nil
	}
	n, err := strconv.ParseUint(l.Text, 10, 63)
	if err != nil || n > maxTimeline {
		return 0, diag.New(diag.Limit, l.At, "a timeline shows at most %d events", maxTimeline).WithHint("for more, run SELECT … FROM the event type WHERE contact = '…'")
	}
	return int(n), nil
}

// missingContact is noContact, and says where a merged contact has gone.
func missingContact(ctx context.Context, identities identity.Registry, x ast.Expr, id string) error {
	current, err := identities.Current(ctx, []string{id})
	if err != nil || current[0] == id {
		return noContact(x, id)
	}
	return diag.New(diag.Name, x.Span(), "there is no contact %s", phrase.Text(id)).Because(diag.NoContact).
		WithHint("it was merged into %s", phrase.Text(current[0]))
}

func noContact(x ast.Expr, id string) error {
	prefix := []rune(id)
	prefix = prefix[:max(1, min(3, len(prefix)-1))]
	return diag.New(diag.Name, x.Span(), "there is no contact %s", phrase.Text(id)).Because(diag.NoContact).
		WithHint("ids are compared byte by byte; SELECT id FROM contacts WHERE id STARTS WITH %s LIMIT 10 shows some", phrase.Text(string(prefix)))
}

// visibleHistory returns a contact's newest transitions in the segments that the caller may see.
func (x *Statement) visibleHistory(ctx context.Context, sch *schema.Schema, id string, limit int) (history.Contact, error) {
	mask := x.Policy(sch).Mask
	if mask == nil {
		return x.Node.ContactHistory(ctx, sch, id, limit)
	}
	// Filter first and limit afterwards. Otherwise the number of rows would reveal the hidden transitions.
	h, err := x.Node.ContactHistory(ctx, sch, id, maxTimeline)
	visible := slices.DeleteFunc(h.Newest, func(t history.Transition) bool { return mask.Segment(t.Segment()) })
	h.Newest = visible[:min(limit, len(visible))]
	h.More = max(0, len(visible)-limit)
	return h, err
}

func attributeRows(sch *schema.Schema, c *eval.Contact, mask *policy.Mask) [][]any {
	var rows [][]any
	for _, a := range c.Attrs {
		if mask.Attribute(a.ID) {
			continue
		}
		attr, _ := sch.AttrByID(a.ID)
		rows = append(rows, []any{nil, "attribute", attr.Name, string(scalar.AppendText(nil, a.Value))})
	}
	return rows
}

// formerAddressRows dates an address by when it was given up.
func formerAddressRows(c *eval.Contact, mask *policy.Mask) (rows [][]any) {
	for _, a := range c.FormerAddresses {
		var until any
		if a.Until != change.Forever {
			until = arrow.Timestamp(a.Until)
		}
		if !mask.Attribute(a.Attr) && !a.IsCleared() {
			rows = append(rows, []any{until, "id", "address", a.Address})
		}
	}
	return rows
}

// aliasRows lists at most limit ids, and says how many more there are.
func aliasRows(aliases []identity.Alias, limit int) (rows [][]any) {
	for i, a := range aliases {
		if left := len(aliases) - i; i == limit {
			return append(rows, []any{nil, "more", nil, fmt.Sprintf("%s; LIMIT %d shows all", phrase.Counted(uint64(left), "more id"), len(aliases))})
		}
		var merged any
		if a.Since != 0 {
			merged = arrow.Timestamp(a.Since)
		}
		rows = append(rows, []any{merged, "id", a.Kind, a.ID})
	}
	return rows
}

// objectRows lists at most limit objects, and says how many more there are.
func objectRows(sch *schema.Schema, c *eval.Contact, limit int) [][]any {
	var rows [][]any
	for i, o := range c.Objects {
		if left := len(c.Objects) - i; i == limit {
			return append(rows, []any{nil, "more", nil, fmt.Sprintf("%s; LIMIT %d shows all", phrase.Counted(uint64(left), "more object"), len(c.Objects))})
		}
		ev, _ := sch.EventByID(o.Event)
		rows = append(rows, []any{nil, "object", ev.Name, propsText(o.Props)})
	}
	return rows
}

func eventRows(sch *schema.Schema, c *eval.Contact, mask *policy.Mask) [][]any {
	var rows [][]any
	for _, e := range c.Events {
		ev, _ := sch.EventByID(e.Event)
		if mask.CheckHistory(ev.Name) != nil {
			e.Props = nil
		}
		rows = append(rows, []any{arrow.Timestamp(e.Time), "event", ev.Name, propsText(e.Props)})
	}
	return rows
}

// propsText writes the properties of an event as TRACK would: amount = 12.50, category = 'shoes'.
func propsText(props []eval.ContactProp) any {
	var text []byte
	for i, p := range props {
		if i > 0 {
			text = append(text, ", "...)
		}
		text = append(text, phrase.Name(p.Name)...)
		text = append(text, " = "...)
		value := scalar.AppendText(nil, p.Value)
		switch p.Value.Kind {
		case schema.KindText, schema.KindDate, schema.KindTimestamp:
			value = []byte(lex.Quote(string(value), '\''))
		}
		text = append(text, value...)
	}
	return orNil(string(text))
}

// runInternal binds and runs a query that was built here, under the caller's policy and the statement's clock.
func (x *Statement) runInternal(ctx context.Context, sch *schema.Schema, stmt *ast.Select, use func(arrow.Record) error) error {
	q, err := x.Bind(stmt, sch, bind.Options{Clock: x.Clock, Tables: x.Node.Tables(sch)})
	if err != nil {
		return err
	}
	return x.Node.Select(ctx, q, sch, use)
}

func nameExpr(parts ...string) *ast.Name {
	n := &ast.Name{}
	for _, p := range parts {
		n.Parts = append(n.Parts, ast.Ident{Name: p, Quoted: true})
	}
	return n
}

func inSegment(name string) ast.Expr { return inPart(name, nil) }

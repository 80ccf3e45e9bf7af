package write

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// SendPlan is TRACK … FOR contacts, bound. Rows asks for the audience: its first item is the id, the others are what RowProps store.
// The TrackPlan has all that is the same for every contact, and no Contact.
type SendPlan struct {
	TrackPlan
	ID       string // of the events
	Rows     *plan.Query
	RowProps []RowProp
	// Numbered are the properties that get row_number(): the contact's place in the order of writing, from 1. Events are stored in that
	// order, so a range of these numbers is read without looking at the rest.
	Numbered []schema.Property
}

// RowProp stores the value of an item of SendPlan.Rows in a property. The item has the property's type.
type RowProp struct {
	Prop schema.Property // ID 0: it is among NewProps
	Item int
}

// Send binds TRACK … FOR contacts.
func Send(s *ast.TrackContacts, sch *schema.Schema, opt bind.Options) (*SendPlan, error) {
	if err := twice(s.Props); err != nil {
		return nil, err
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	flat, err := bind.Flatten(s, sch, opt.Dialect)
	if err != nil {
		return nil, err
	}
	s = flat.(*ast.TrackContacts)
	b := &binder{sch: sch, clock: opt.Clock}
	if b.Values, err = bind.OverContact(sch, opt); err != nil {
		return nil, err
	}
	out := &SendPlan{TrackPlan: TrackPlan{Time: opt.Clock}}
	if err := b.trackedEvent(&out.TrackPlan, s.Event); err != nil {
		return nil, err
	}
	if !out.NewEvent && !out.Event.HasID {
		return nil, diag.New(diag.Invalid, s.EventID.Span(), "the event %s has no ID, so a send that is repeated or resumed would give contacts a second event", phrase.Name(s.Event.Name)).
			WithHint("give it one: ALTER EVENT %s ID event_id", phrase.Name(s.Event.Name))
	}
	if out.ID, err = b.idText(s.EventID, "an event's id"); err != nil {
		return nil, err
	}
	if out.Rows, err = bind.Rows(bind.ContactsTable, s.Where, sch, opt); err != nil {
		return nil, err
	}
	b.After(out.Rows)
	for _, a := range s.Props {
		if err := b.sendProp(out, a); err != nil {
			return nil, err
		}
	}
	out.Rows.Visible = len(out.Rows.Items)
	out.Rows.Relatives = b.Relatives()
	return out, b.trackID(&out.TrackPlan, s.EventID)
}

// Audience returns the query that reads what a send would store, for EXPLAIN.
func Audience(s *ast.TrackContacts) *ast.Select {
	out := &ast.Select{From: ast.Ident{Name: bind.ContactsTable}, Where: s.Where}
	out.Items = []ast.Item{{X: &ast.Name{Parts: []ast.Ident{{Name: "id"}}}}}
	for _, a := range s.Props {
		if !isRowNumber(a.X) {
			out.Items = append(out.Items, ast.Item{X: a.X, Alias: &ast.Ident{Name: ast.Dotted(a.Name.Parts)}})
		}
	}
	return out
}

// sendProp binds a property of a send. As in UPDATE, nothing is rounded or read out of a text unless the statement says so.
func (b *binder) sendProp(out *SendPlan, a ast.Assign) error {
	if eventTime, _ := schema.PseudoProp(schema.PropTime); ast.Dotted(a.Name.Parts) == eventTime.Name {
		return diag.New(diag.Invalid, a.Name.Span(), "the events of a send have the statement's clock as their time").
			WithHint("keep another instant as a property, such as due; a trigger can wait for it with AFTER due")
	}
	p, isNew, err := b.targetProp(&out.Event, a.Name)
	if err != nil {
		return err
	}
	if isRowNumber(a.X) {
		return numbered(out, p, isNew, a)
	}
	if inner := firstRowNumber(a.X); inner != nil {
		return diag.New(diag.Invalid, inner.Span(), "in a send row_number() is the whole value of a property").
			WithHint("write n = row_number(), and calculate with n where it is read")
	}
	o, err := b.Operand(a.X)
	if err != nil {
		return err
	}
	if _, constant := plan.AsConst(o.E); constant {
		return b.trackProp(&out.TrackPlan, a)
	}
	if !isNew && p.ID == out.Event.IDProp {
		return idDiffers(out, a)
	}
	if isNew {
		var known bool
		if p.Type, known = inferRow(o.E); !known {
			return nil // null of what does not exist
		}
		out.NewProps = append(out.NewProps, p)
	}
	o = b.Cell(o, p.Type, p.Inferred)
	if err := fits(schema.Attribute{Name: p.Name, Type: p.Type}, o); err != nil {
		return err
	}
	x, err := b.Assigned(p.Name, p.Type, o)
	if err != nil {
		return err
	}
	out.RowProps = append(out.RowProps, RowProp{Prop: p, Item: len(out.Rows.Items)})
	out.Rows.Items = append(out.Rows.Items, plan.Item{Name: p.Name, X: x})
	return nil
}

func idDiffers(out *SendPlan, a ast.Assign) error {
	return diag.New(diag.Invalid, a.Name.Span(), "%s is the ID of %s, which is the same for all events of a send", phrase.Expr(&a.Name), phrase.Name(out.Event.Name)).
		WithHint("leave it out: it gets the value behind ID")
}

func isRowNumber(x ast.Expr) bool {
	call, ok := ast.Bare(x).(*ast.Call)
	return ok && call.Fn.Name == "row_number" && len(call.Args) == 0
}

// firstRowNumber returns a row_number() within an expression, or nil.
func firstRowNumber(x ast.Expr) (found ast.Expr) {
	ast.Walk(x, func(x ast.Expr) bool {
		if found == nil && isRowNumber(x) {
			found = x
		}
		return found == nil
	})
	return found
}

// numbered binds property = row_number().
func numbered(out *SendPlan, p schema.Property, isNew bool, a ast.Assign) error {
	switch {
	case isNew:
		p.Type = schema.Type{Kind: schema.KindInt}
		out.NewProps = append(out.NewProps, p)
	case p.ID == out.Event.IDProp:
		return idDiffers(out, a)
	case p.Type.Kind != schema.KindInt:
		return diag.New(diag.Type, a.X.Span(), "%s is %s; row_number() is INT", phrase.Name(p.Name), p.Type)
	}
	out.Numbered = append(out.Numbered, p)
	return nil
}

// AddSendEvent is AddEvent for a send. A type that it makes has event_id as its ID.
func AddSendEvent(sch *schema.Schema, name string, props []schema.Property) (*schema.Schema, error) {
	out, err := AddEvent(sch, name, props)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(sch.Events, func(e schema.EventType) bool { return e.Name == name }) {
		out.Events[eventAt(out, name)].HasID = true
	}
	return out, nil
}

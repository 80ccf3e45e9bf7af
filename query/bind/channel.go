package bind

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Channel returns the declared channel that a statement names.
func Channel(n ast.Ident, sch *schema.Schema) (*schema.Segment, error) {
	if ch, ok := sch.Channel(n.Name); ok {
		return ch, nil
	}
	var declared []string
	for i := range sch.Channels {
		declared = append(declared, sch.Channels[i].Name)
	}
	err := phrase.Unknown(n.At, "channel", n.Name, declared)
	err.Hint = cmp.Or(err.Hint, "declare it with CREATE CHANNEL "+phrase.Name(n.Name)+" ADDRESS attribute CONSENT (condition)")
	return nil, err
}

// ChannelAddress returns a contact's address on a channel, as a TEXT. It is empty if there is none.
func ChannelAddress(ch *schema.Segment) ast.Expr {
	address := &ast.Name{Parts: []ast.Ident{{Name: ch.Address, Quoted: true}}}
	return &ast.Call{Fn: ast.Ident{Name: "concat"}, Args: []ast.Expr{address, &ast.Literal{Kind: ast.LitText}}}
}

// reachable binds REACHABLE BY: the contact has an address and has consented, and no refusal stands.
func (b *binder) reachable(x *ast.Reachable) (plan.Expr, error) {
	if b.scope.Kind == names.OfFile || b.scope.Kind == names.OfConstant {
		return nil, diag.New(diag.Invalid, x.At, "whether a contact is reachable cannot be asked here")
	}
	ch, err := Channel(x.Channel, b.sch)
	if err != nil {
		return nil, err
	}
	if needs := b.scope.Needs; needs != nil {
		needs.Uses = append(needs.Uses, ch.ID)
	}
	selectorsBefore := b.selectors
	consent, err := b.inlineSegment(definition{ch, wholeSegment}, x.At, b.clock)
	if err != nil {
		return nil, err
	}
	address, err := b.address(ch)
	switch {
	case err != nil:
		return nil, err
	case b.scope.group != nil:
		return nil, b.notGroupedError(x, consent.Type())
	case b.selectors > selectorsBefore && b.scope.Kind == names.OfEvent && !b.scope.Table:
		return nil, diag.New(diag.Invalid, x.At, "inside […] a condition is about one event, and the channel %s asks for others", phrase.Name(ch.Name)).
			WithHint("put REACHABLE BY outside the brackets and join it with AND")
	}
	column := schema.RecipientRefusedColumn
	if ch.ConsentOfContact {
		column = schema.ContactRefusedColumn
	}
	refused := recipientColumn(ch, address, column, schema.KindBool, b.sch, b.tables)
	return &plan.And{Terms: []plan.Expr{consent, &plan.IsTrue{X: &plan.Not{X: refused}}}}, nil
}

// address binds the address of the row's contact as a TEXT.
func (b *binder) address(ch *schema.Segment) (e plan.Expr, err error) {
	sc := b.contactScope()
	sc.Needs = nil // these dependencies are recorded with the channel
	err = b.withScope(sc, func() error {
		e, err = b.expr(&ast.Name{Parts: []ast.Ident{{Name: ch.Address, Quoted: true}}})
		if err != nil || e.Type().Kind == schema.KindText {
			return err
		}
		if e.Type().Kind != schema.KindInt {
			return diag.New(diag.Type, diag.Span{}, "the address of a channel is a TEXT or an INT, and %s is %s", phrase.Name(ch.Address), phrase.Type(e.Type())).
				WithHint("name an attribute with one address for each contact")
		}
		e, err = b.expr(ChannelAddress(ch))
		return err
	})
	return e, err
}

// recipientColumn returns a computed column of a channel's refusals for the row's contact. It is null if the address is blank.
func recipientColumn(ch *schema.Segment, address plan.Expr, column int, kind schema.Kind, sch *schema.Schema, tables Tables) plan.Expr {
	text := plan.Of(schema.KindText)
	key := plan.NamedRecipient.Call(text, &plan.Attr{ID: schema.AttrIDOf, T: text}, address)
	look := &plan.Look{Key: key, Lookup: sch.Refusals(ch.Name), Column: column, T: plan.Of(kind)}
	if tables != nil {
		look.Rows = tables.Lookup(look.Lookup)
	}
	return look
}

// UnsubscribedAt returns the time of the latest unsubscribe or complaint that stands against a contact on a channel, or null.
func UnsubscribedAt(ch *schema.Segment, sch *schema.Schema, opt Options) (plan.Expr, error) {
	// No node may stand in two places of a plan, so each column has an address of its own.
	var addresses [2]plan.Expr
	for i := range addresses {
		q, err := Fields([]ast.Item{{X: ChannelAddress(ch)}}, sch, opt)
		if err != nil {
			return nil, err
		}
		addresses[i] = q.Items[0].X
	}
	stands := recipientColumn(ch, addresses[0], schema.RecipientRefusedColumn, schema.KindBool, sch, opt.Tables)
	since := recipientColumn(ch, addresses[1], schema.RecipientUnsubscribedColumn, schema.KindTimestamp, sch, opt.Tables)
	return &plan.Case{Whens: []plan.When{{Cond: stands, Then: since}}, Else: &plan.Const{T: since.Type()}, T: since.Type()}, nil
}

// AddressAndConsent returns the select list that says where a channel reaches a contact, and whether they have consented.
func AddressAndConsent(ch *schema.Segment) ([]ast.Item, error) {
	consent, err := parse.Condition(ch.Text)
	return []ast.Item{{X: ChannelAddress(ch), Alias: &ast.Ident{Name: "address"}}, {X: consent, Alias: &ast.Ident{Name: "consent"}}}, err
}

// validChannel returns an error if a channel cannot be evaluated for a single contact under sch.
func validChannel(ch *schema.Segment, sch *schema.Schema, opt Options) error {
	q, err := bindQuery(&ast.Count{Where: &ast.Reachable{Channel: ast.Ident{Name: ch.Name}}}, sch, opt)
	if err == nil && slices.ContainsFunc(q.Relatives, dependsOnOthers) {
		return diag.New(diag.Invalid, diag.Span{}, "the channel %s compares with other contacts, so the whole base would be read for each mail", phrase.Name(ch.Name)).
			WithHint("store the result with UPDATE contacts SET name = … WHERE TRUE, and use that attribute")
	}
	return err
}

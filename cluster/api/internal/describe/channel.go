package describe

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

var (
	channelColumns = []column{
		{"channel", textColumn}, {"address", textColumn}, {"consent", textColumn}, {"receiver", textColumn}, {"hours", textColumn}, {"zone", textColumn},
		{"cap", textColumn}, {"triggers", setColumn}, {"refusals", intColumn}, {"rate", textColumn}, {"consent_scope", textColumn},
	}
	reachColumns = []column{
		{"channel", textColumn}, {"address", textColumn}, {"reachable", boolColumn}, {"consent", boolColumn}, {"refused", boolColumn},
		{"reason", textColumn}, {"since", timeColumn}, {"origin", textColumn}, {"topic", textColumn},
	}
	refusalColumns = []column{
		{"contact", textColumn}, {"address", textColumn}, {"reason", textColumn}, {"since", timeColumn}, {"first_reason", textColumn}, {"first_since", timeColumn},
	}
)

// ChannelText is TriggerText for a channel, with CREATE alone.
func ChannelText(definition *schema.Segment, ch *catalog.Channel, secret func(name, value string) string) string {
	receiver, options := receiverText(&ch.TriggerDefinition, secret)
	if definition.ConsentOfContact {
		options += ", " + ast.OptionConsentScope + " = " + lex.Quote(schema.ContactScope, '\'')
	}
	options = strings.TrimPrefix(ch.Guards.Written()+options, ", ")
	if options != "" {
		options = " WITH (" + options + ")"
	}
	return fmt.Sprintf("CREATE CHANNEL %s ADDRESS %s CONSENT (%s)%s%s", lex.Quote(definition.Name, '"'), lex.Quote(definition.Address, '"'), definition.Text, receiver, options)
}

// TriggersOnChannel returns the sorted names of those among some triggers that name a channel. Campaigns' own are left out.
func TriggersOnChannel(triggers []*catalog.Trigger, channel string) (names []string) {
	for _, t := range triggers {
		if t.Rules().SendsOn(channel) && t.Campaign == nil {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	return names
}

func (x *Statement) showChannels(ctx context.Context, stmt *ast.ShowChannels) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	if stmt.Contact != nil {
		return x.showReach(ctx, stmt.Contact, sch)
	}
	p := x.Policy(sch)
	visible := slices.DeleteFunc(x.Node.Catalog().Triggers(sch.Base), func(t *catalog.Trigger) bool {
		return !p.Roles.Has(auth.Export) || p.Mask.CheckTrigger(&t.TriggerDefinition) != nil
	})
	var rows [][]any
	for i := range sch.Channels {
		definition := p.Segment(&sch.Channels[i])
		ch := x.Node.Catalog().Channel(sch.Base, definition.Name)
		if ch == nil { // it was dropped just now
			continue
		}
		rules := ch.Rules()
		refusals := x.Node.Tables(sch).Table(ch.Refusals).CountRefused()
		rows = append(rows, []any{
			definition.Name, definition.Address, orNil(definition.Text), cellIf(ch.URL != "" && p.Roles&(auth.Define|auth.Read) != 0, shownReceiver(&ch.TriggerDefinition)),
			cellIf(rules.Hours.Given(), rules.Hours.String()), orNil(rules.Zone), cellIf(rules.Cap.Given(), rules.Caps()[0].String()),
			TriggersOnChannel(visible, definition.Name), cellIf(p.MayKnow(refusals), refusals), cellIf(rules.Rate.Given(), rules.Rate.String()),
			definition.ConsentScope(),
		})
	}
	return x.table(channelColumns, rows...)
}

// cellIf returns a cell, or null unless it is to be shown.
func cellIf(shown bool, cell any) any {
	if !shown {
		return nil
	}
	return cell
}

// showReach runs SHOW CHANNELS OF CONTACT.
func (x *Statement) showReach(ctx context.Context, contact ast.Expr, sch *schema.Schema) error {
	id, err := write.ContactID(contact, x.options(sch))
	if err != nil {
		return err
	}
	id, err = CurrentContact(ctx, x.Node, sch, id, contact.Span())
	if err != nil {
		return err
	}
	var rows [][]any
	for i := range sch.Channels {
		ch := &sch.Channels[i]
		// Even the refusal would let the caller test a guess of the address, by unsubscribing that.
		if x.Policy(sch).Mask.Segment(ch.ID) {
			x.Warn("a channel that depends on a PERSONAL attribute has nulls without the role personal")
			rows = append(rows, append([]any{ch.Name}, make([]any, len(reachColumns)-1)...))
			continue
		}
		address, consents, err := AddressAndConsent(ctx, x.Node, sch, ch, id)
		if err != nil {
			return err
		}
		choice := x.Node.Catalog().Standing(sch.Base, ch.Name, id, address).Deciding(consents)
		if !choice.Refuses() {
			choice = consent.Of(x.Node, sch).LatestLifter(ch.Name, scalar.RecipientOf(id, address))
		}
		rows = append(rows, []any{
			ch.Name, orNil(address), address != "" && consents && !choice.Refuses(), consents, choice.Refuses(),
			orNil(choice.Reason), instantOrNil(choice.Time), cellIf(choice.IsFromProvider(), choice.Origin), cellIf(choice.IsFromProvider(), orNil(choice.Topic)),
		})
	}
	return x.table(reachColumns, rows...)
}

// CurrentContact returns the id of the contact who has or had an id. The link in an old mail may have one from before a merge.
func CurrentContact(ctx context.Context, n *node.Node, sch *schema.Schema, id string, at diag.Span) (string, error) {
	current, err := identity.Of(n, sch).Current(ctx, []string{id})
	if err != nil {
		return "", err
	}
	known, err := n.Known(ctx, sch, current)
	if err == nil && !known[0] {
		err = diag.New(diag.Name, at, "there is no contact %s", phrase.Text(id)).WithHint("check the id; an address can refuse without a contact, by UNSUBSCRIBE ADDRESS")
	}
	return current[0], err
}

// AddressAndConsent evaluates a channel for one contact, under no mask.
func AddressAndConsent(ctx context.Context, n *node.Node, sch *schema.Schema, ch *schema.Segment, id string) (address string, consents bool, _ error) {
	items, err := bind.AddressAndConsent(ch)
	if err != nil {
		return "", false, err
	}
	found, err := n.ComputeFields(ctx, sch.Base, []string{id}, func(now *schema.Schema) (*plan.Query, error) {
		return bind.Fields(items, now, bind.Options{Clock: n.Clock(now), Tables: n.Tables(now)})
	})
	if err != nil {
		return "", false, err
	}
	return strings.TrimSpace(found[0].Values[0].S), found[0].Values[1].I != 0, nil
}

// showRefusals lists the contacts against whom a refusal stands. The table has only hashes, so it cannot list an address that no contact has.
func (x *Statement) showRefusals(ctx context.Context, stmt *ast.ShowRefusals) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	ch, err := bind.Channel(stmt.Channel, sch)
	if err != nil {
		return err
	}
	items, err := bind.AddressAndConsent(ch)
	if err != nil {
		return err
	}
	table := x.Node.Tables(sch).Table(sch.Refusals(ch.Name))
	q, err := x.Bind(&ast.Select{
		Items: append([]ast.Item{{X: &ast.Name{Parts: []ast.Ident{{Name: "id"}}}}}, items...), From: ast.Ident{Name: bind.ContactsTable},
		Where: &ast.Unary{Op: ast.OpNot, X: &ast.Reachable{Channel: stmt.Channel}},
	}, sch, x.options(sch))
	if err != nil {
		return err
	}
	if err := x.warnOfUnlisted(ctx, q, sch, table); err != nil {
		return err
	}
	columns := schemaOf(refusalColumns)
	if err := x.beginBeforeRead(ctx, sch, columns); err != nil {
		return err
	}
	return x.Node.Select(ctx, q, sch, func(rec arrow.Record) error {
		ids, addresses := rec.Column(0).(*array.String), rec.Column(1).(*array.String)
		consents := rec.Column(2).(*array.Boolean)
		var rows [][]any
		for i := range ids.Len() {
			standing := table.Standing(scalar.RecipientOf(ids.Value(i), addresses.Value(i))).InScopeOf(ch)
			hasConsent := consents.IsValid(i) && consents.Value(i)
			if choice := standing.Deciding(hasConsent); choice.Refuses() {
				first := standing.Earliest(hasConsent)
				rows = append(rows, []any{ids.Value(i), addresses.Value(i), choice.Reason, arrow.Timestamp(choice.Time), first.Reason, arrow.Timestamp(first.Time)})
			}
		}
		return x.record(columns, rows)
	})
}

// warnOfUnlisted counts the refused addresses that the query of showRefusals lacks. Some formats take warnings only before the rows.
func (x *Statement) warnOfUnlisted(ctx context.Context, q *plan.Query, sch *schema.Schema, table *tables.Table) error {
	listed := map[int64]bool{}
	err := x.Node.Select(ctx, q, sch, func(rec arrow.Record) error {
		addresses := rec.Column(1).(*array.String)
		for i := range addresses.Len() {
			address := scalar.AddressOf([]byte(addresses.Value(i)))
			for _, key := range slices.Compact([]int64{address.Key, address.Spelled}) {
				if (tables.Standing{Address: table.Choices(key)}).Deciding(false).Refuses() {
					listed[key] = true
				}
			}
		}
		return nil
	})
	if unlisted := table.CountRefused() - int64(len(listed)); err == nil && unlisted > 0 {
		x.Warn(fmt.Sprintf("the list lacks %d of the refused addresses, which no contact has; only their hashes are stored, "+
			"so take them from your suppression files or your provider", unlisted))
	}
	return err
}

package consent

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// A suppression refuses writes, and other contacts keep the value that they have. So a suppressed address is blocked too, until UNSUPPRESS.

// originOfSuppression keeps the end of a suppression from lifting a bounce.
const originOfSuppression = "SUPPRESS"

func isSuppression(c tables.Choice) bool {
	return c.Kind == tables.Block && c.Origin == originOfSuppression
}

// oneValue is a contact that has a single attribute.
type oneValue struct {
	scalar.NoRow
	attr schema.AttrID
	text string
}

func (v oneValue) Attr(id schema.AttrID) schema.Value {
	if id != v.attr {
		return schema.Value{}
	}
	return schema.Value{Kind: schema.KindText, S: v.text}
}

// suppressible returns the attributes of the channel's address that several contacts may have a suppressed value in.
func (ch *channel) suppressible() (attrs []schema.Attribute) {
	for _, read := range channelplan.Attributes(ch.address.Text) {
		if attr, exists := ch.boundTo.AttrByID(read.ID); exists && read.ID != schema.AttrIDOf && read.T.Kind == schema.KindText {
			attrs = append(attrs, attr)
		}
	}
	return attrs
}

// addressesOf returns the addresses that some values make on the channel, each by itself, as UNSUPPRESS has nothing else.
func (ch *channel) addressesOf(values []node.AttributeValue) (keys []int64, _ error) {
	reader, err := ch.newRowReader()
	if err != nil {
		return nil, err
	}
	for _, attr := range ch.suppressible() {
		for _, v := range values {
			if v.Attribute != attr.Name {
				continue
			}
			address := scalar.Text(v.Value)
			if reader.address != nil {
				address, _ = reader.address.Value(oneValue{attr: attr.ID, text: v.Value}) // what cannot be computed is blank
			}
			keys = append(keys, scalar.AddressOf([]byte(address.S)).Key)
		}
	}
	return keys, nil
}

func (e *edit) addSuppression(kind tables.ChoiceKind, reason string, key int64) {
	at := scalar.Recipient{Address: scalar.Address{Key: key, Spelled: key}}
	e.add(key, e.asLatest(tables.Choice{Kind: kind, Reason: reason, Origin: originOfSuppression}, at))
}

// Suppress blocks the addresses among some values.
func (r Record) Suppress(ctx context.Context, values []node.AttributeValue) error {
	channels, err := r.channels()
	for _, ch := range channels {
		keys, err := ch.addressesOf(values)
		if err != nil {
			return err
		}
		err = r.editKeys(ctx, ch.definition.Name, keys, func(e *edit, key int64) { e.addSuppression(tables.Block, tables.ReasonSuppressed, key) })
		if err != nil {
			return err
		}
	}
	return err
}

// Unsuppress ends the blocks of Suppress, also on channels that were dropped since.
func (r Record) Unsuppress(ctx context.Context, values []node.AttributeValue) error {
	var keys []int64
	for _, v := range values {
		if v.Attribute != "id" {
			keys = append(keys, scalar.AddressOf([]byte(v.Value)).Key)
		}
	}
	channels, err := r.channels()
	if err != nil {
		return err
	}
	for _, ch := range channels {
		computed, err := ch.addressesOf(values)
		if err != nil {
			return err
		}
		keys = append(keys, computed...)
	}
	return r.editAll(ctx, func(e *edit) error {
		for _, key := range keys {
			if slices.ContainsFunc(e.choices(key).StandingAnywhere(), isSuppression) {
				e.addSuppression(tables.Unblock, "unsuppressed", key)
			}
		}
		return nil
	})
}

// blockSuppressed is Suppress for the suppressions from before the channel had its address. Only the contacts still have their values.
func (ch *channel) blockSuppressed(ctx context.Context) error {
	suppressed := ch.node.Catalog().Suppressions(ch.base.Base)
	found := map[node.AttributeValue]bool{}
	for _, attr := range ch.suppressible() {
		if !suppressed.Covers(attr.Name) {
			continue
		}
		err := ch.selectRows(ctx, "SELECT "+phrase.WholeName(attr.Name)+" AS stored FROM contacts", func(row selectedRow) error {
			if value := strings.TrimSpace(row.text("stored")); value != "" && suppressed.Has(attr.Name, []byte(value)) {
				found[node.AttributeValue{Attribute: attr.Name, Value: strings.Clone(value)}] = true
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	keys, err := ch.addressesOf(slices.Collect(maps.Keys(found)))
	if err != nil {
		return err
	}
	return ch.editKeys(ctx, ch.definition.Name, keys, func(e *edit, key int64) {
		if !slices.ContainsFunc(e.choices(key).All, isSuppression) { // a SUBSCRIBE may have lifted it
			e.addSuppression(tables.Block, tables.ReasonSuppressed, key)
		}
	})
}

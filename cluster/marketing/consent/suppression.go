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

func isSuppression(f tables.Fact) bool {
	return f.Kind == tables.Block && f.Origin == originOfSuppression
}

func reportOfSuppression(kind tables.ChoiceKind, reason, channel string, address int64) Report {
	choice := tables.Choice{Kind: kind, Reason: reason, Origin: originOfSuppression}
	return Report{Choice: choice, IsLatest: true, Channels: []string{channel}, At: scalar.Address{Key: address, Spelled: address}}
}

// Suppress blocks the addresses among some values.
func (r Record) Suppress(ctx context.Context, values []node.AttributeValue) error {
	channels, err := r.channels()
	if err != nil {
		return err
	}
	var reports []Report
	for _, ch := range channels {
		keys, err := ch.addressesOf(values)
		if err != nil {
			return err
		}
		for _, key := range keys {
			reports = append(reports, reportOfSuppression(tables.Block, tables.ReasonSuppressed, ch.definition.Name, key))
		}
	}
	_, err = r.Store(ctx, reports)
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
	if err := r.node.SyncCatalog(ctx); err != nil {
		return err
	}
	var reports []Report
	facts := r.facts()
	for _, name := range oldTableNames(r.schema()) {
		for _, key := range keys {
			if name != commonTable && slices.ContainsFunc(facts.On(name).Closing(key, nil), isSuppression) {
				reports = append(reports, reportOfSuppression(tables.Unblock, "unsuppressed", name, key))
			}
		}
	}
	_, err = r.Store(ctx, reports)
	return err
}

// unblockedSuppressions returns the reports of Suppress for the suppressions from before the channel had its address. Only the contacts
// still have their values.
func (ch *channel) unblockedSuppressions(ctx context.Context) (reports []Report, _ error) {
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
			return nil, err
		}
	}
	keys, err := ch.addressesOf(slices.Collect(maps.Keys(found)))
	facts := ch.facts()
	for _, key := range keys {
		// A SUBSCRIBE may have lifted it.
		if !slices.ContainsFunc(facts.Record(key), func(f tables.Fact) bool { return isSuppression(f) && f.Channel == ch.definition.Name }) {
			reports = append(reports, reportOfSuppression(tables.Block, tables.ReasonSuppressed, ch.definition.Name, key))
		}
	}
	return reports, err
}

func (d *draft) blockSuppressed(v *view) error {
	reports, err := v.unblockedSuppressions(d.ctx)
	if err != nil || reports == nil {
		return err
	}
	return reportsRequest{reports}.apply(d, &reply{})
}

package source

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A source that finds contacts by an attribute does not know a deleted contact's id. So a deletion also leaves tombstones of the values by
// which sources find the contact. An erasure leaves those of its addresses even if there is no such source yet.

// Forget is identity.Registry.Forget, with the values by which sources would bring the contacts back under other ids.
func (w *Writer) Forget(ctx context.Context, sch *schema.Schema, ids []string, tombstone change.Tombstone) (identity.Forgotten, error) {
	addresses, err := w.AddressesToForget(ctx, sch, ids, tombstone)
	if err != nil {
		return identity.Forgotten{}, err
	}
	return identity.Of(w.node, sch).Forget(ctx, ids, addresses, tombstone)
}

// AddressesToForget reads those values, which is possible only while the contacts exist.
func (w *Writer) AddressesToForget(ctx context.Context, sch *schema.Schema, ids []string, tombstone change.Tombstone) (identity.Addresses, error) {
	addresses := identity.Addresses{Keys: map[string][]identity.Key{}}
	hasAddress := map[string]bool{}
	// Anybody can give any address to a visitor.
	people := slices.DeleteFunc(slices.Clone(ids), catalog.IsVisitor)
	creating := w.creatingAttributes(sch.Base)
	for _, attr := range w.identifyingAttributes(sch, tombstone == change.LastingTombstone) {
		isSought := w.isFoundBy(sch.Base, attr.Name)
		err := w.eachValue(ctx, sch, attr, people, func(id, value string) {
			isAddress := finder.IsAddress(value)
			if isAddress || isSought && value != "" {
				addresses.Keys[id] = append(addresses.Keys[id], identity.AddressOf(sch, value))
			}
			// A telephone number does not keep out the records that have only the e-mail address.
			hasAddress[id] = hasAddress[id] || isAddress && (strings.Contains(value, "@") || slices.Contains(creating, attr.Name))
		})
		if err == nil && attr.Type == textType {
			err = w.node.Scalars(ctx, sch, people, []schema.AttrID{storage.FormerAddressesColumn(attr.ID)}, func(i int, v []node.Scalar) {
				for _, former := range change.DecodeFormerAddresses([]byte(v[0].S)) {
					if !former.IsCleared() {
						addresses.Keys[people[i]] = append(addresses.Keys[people[i]], identity.AddressOf(sch, finder.Folded(former.Address)))
					}
				}
			})
		}
		if err != nil {
			return addresses, err
		}
	}
	addresses.Lacking = slices.DeleteFunc(people, func(id string) bool { return hasAddress[id] })
	return addresses, nil
}

// creatingAttributes returns the attributes that the sources of a base name in the option address, or make contacts of.
func (w *Writer) creatingAttributes(base schema.BaseID) (names []string) {
	for _, src := range w.node.Catalog().Sources(base) {
		name := src.Options[OptionAddress]
		if src.CreatesByAddress() {
			name = src.FindsBy
		}
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// isFoundBy says whether records of a source of the base wait for values of an attribute.
func (w *Writer) isFoundBy(base schema.BaseID, attribute string) bool {
	return slices.ContainsFunc(w.node.Catalog().Sources(base), func(src *catalog.Source) bool { return src.FindsBy == attribute && mayHaveWaiting(src) })
}

// identifyingAttributes returns those whose values get a tombstone.
func (w *Writer) identifyingAttributes(sch *schema.Schema, isErasure bool) (attrs []schema.Attribute) {
	wanted := w.creatingAttributes(sch.Base)
	if isErasure {
		for _, src := range w.node.Catalog().Sources(sch.Base) {
			wanted = append(wanted, src.FindsBy)
		}
		for _, ch := range sch.Channels {
			wanted = append(wanted, ch.Address)
		}
	}
	for _, a := range sch.Attrs {
		canBeSought := a.ID != schema.AttrIDOf && slices.Contains([]schema.Kind{schema.KindText, schema.KindInt, schema.KindSet}, a.Type.Kind)
		if canBeSought && (slices.Contains(wanted, a.Name) || w.isFoundBy(sch.Base, a.Name) || isErasure && fieldOfName(a.Name) != "") {
			attrs = append(attrs, a)
		}
	}
	return attrs
}

// eachValue calls visit with each folded value that some contacts have in an attribute.
func (w *Writer) eachValue(ctx context.Context, sch *schema.Schema, attr schema.Attribute, ids []string, visit func(id, value string)) error {
	if attr.Type.Kind != schema.KindSet {
		return w.node.Scalars(ctx, sch, ids, []schema.AttrID{attr.ID}, func(i int, v []node.Scalar) {
			if v[0] != (node.Scalar{}) {
				finder.Keys(schema.Value{Kind: attr.Type.Kind, S: v[0].S, I: v[0].I}, func(value string) { visit(ids[i], value) })
			}
		})
	}
	q, err := bind.Rows(bind.ContactsTable, nil, sch, bind.Options{Clock: w.node.Clock(sch)})
	if err != nil || len(ids) == 0 {
		return err
	}
	isWanted := &plan.In{X: q.Items[0].X}
	for _, id := range ids {
		isWanted.Values = append(isWanted.Values, textValue(id))
	}
	q.Where = isWanted
	q.Items = append(q.Items, plan.Item{Name: attr.Name, X: names.Attr(attr)})
	q.Visible = len(q.Items)
	return w.node.Select(ctx, q, sch, func(rec arrow.Record) error {
		for i := range int(rec.NumRows()) {
			set, err := answer.ValueAt(rec.Column(1), i, attr.Type)
			if err != nil {
				return err
			}
			id := strings.Clone(rec.Column(0).(*array.String).Value(i))
			finder.Keys(set, func(value string) { visit(id, value) })
		}
		return nil
	})
}

package identity

import (
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/storage/schema"
)

// Finding all aliases of some contacts.

// Alias is an id that a person has beside that of their contact.
type Alias struct {
	Kind  string // former, device, lead, or the name of a provider
	ID    string
	Since int64 // ms; 0 if it is not known
}

// Aliases lists the former ids, devices and customer ids of a contact.
func (r Registry) Aliases(ctx context.Context, contact string) (aliases []Alias, _ error) {
	// Most bases have no system base, and a statement that has confirmed the catalog need not ask again whether that still holds.
	if consistency.BarrierOf(ctx).HasCatalog() && r.node.Catalog().Annex(r.base.Base) == nil {
		return nil, nil
	}
	system, err := r.systemBase(ctx)
	if err != nil || system == nil {
		return nil, err
	}
	rows, err := r.rowsNaming(ctx, system, []string{contact})
	for _, a := range slices.DeleteFunc(rows, row.isRetired) {
		customer, isCustomer := strings.CutPrefix(a.id, customerPrefix)
		switch {
		case a.subject() == contact:
		case isCustomer:
			provider, id, _ := strings.Cut(customer, ":")
			aliases = append(aliases, Alias{Kind: provider, ID: id})
		case a.isFormerID():
			aliases = append(aliases, Alias{Kind: "former", ID: a.subject(), Since: mergeOf(a).At})
		case catalog.IsVisitor(a.id):
			aliases = append(aliases, Alias{Kind: "device", ID: a.id})
		case IsLead(a.id):
			aliases = append(aliases, Alias{Kind: "lead", ID: a.id})
		}
	}
	return aliases, err
}

// IDsToSuppress returns the former ids and customer ids that SUPPRESS (id) covers beside the contacts' own, even if these are deleted
// already. Devices are not among them, since other people use them too.
func (r Registry) IDsToSuppress(ctx context.Context, contacts []string) (ids []string, _ error) {
	system, err := r.systemBase(ctx)
	if err != nil || system == nil {
		return nil, err
	}
	found, err := r.search(ctx, system, contacts)
	if err != nil {
		return nil, err
	}
	for _, a := range found.rows {
		if !found.reused[a.subject()] && (a.isFormerID() || strings.HasPrefix(a.subject(), customerPrefix)) {
			ids = append(ids, suppressedAs(a.subject()))
		}
	}
	return distinct(ids), nil
}

func distinct(ids []string) []string { return slices.Compact(slices.Sorted(slices.Values(ids))) }

// aliasSet has all aliases of some contacts, retired ones too.
type aliasSet struct {
	rows   map[string]row
	reused map[string]bool // the aliases that are somebody else's by now
}

// search finds the rows that name some contacts, or name an id that was merged into them.
func (r Registry) search(ctx context.Context, system *schema.Schema, contacts []string) (aliasSet, error) {
	found := aliasSet{rows: map[string]row{}, reused: map[string]bool{}}
	searched := map[string]bool{}
	for pending := contacts; len(pending) > 0; {
		for _, id := range pending {
			searched[id] = true
		}
		rows, err := r.rowsNaming(ctx, system, pending)
		if err != nil {
			return found, err
		}
		subjects := make([]string, len(rows))
		for i, a := range rows {
			found.rows[a.id] = a
			subjects[i] = a.subject()
		}
		exists, err := r.existing(ctx, subjects)
		if err != nil {
			return found, err
		}
		owned, err := r.readRows(ctx, system, subjects)
		if err != nil {
			return found, err
		}
		pending = nil
		for _, id := range subjects {
			_, isOwned := owned[id]
			_, isOurs := found.rows[id]
			switch {
			case searched[id]:
			case isOwned && !isOurs:
				found.reused[id] = true
			case exists[id] && (!isOurs || !IsAnonymous(id)): // a linked visitor exists only until its merge is finished
				found.reused[id] = true
			case !isReserved(id) && !catalog.IsVisitor(id):
				pending = append(pending, id)
			}
		}
	}
	return found, nil
}

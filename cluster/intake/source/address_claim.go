package source

import (
	"context"
	"maps"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/identity"
)

// claimLeads finds the new addresses of a batch of which another writer is making a contact just now, and makes that their holder.
func (l *addressLinks) claimLeads(ctx context.Context, visitors []string, states []visitorState) error {
	attr, _ := l.base.Attr(l.attribute)
	if attr.Type != textType || !finder.NeedsClaims(l.node, l.base) {
		return nil
	}
	loggedIn := map[string]bool{}
	for i := range states {
		loggedIn[visitors[i]] = states[i].loggedIn()
	}
	var addresses []string
	var refs []identity.Ref
	for _, s := range l.senders {
		address := finder.Folded(s.Address)
		if h := l.holdersOf[address]; h != nil && len(h.users)+len(h.leads) == 0 && !loggedIn[s.Visitor] && l.formerHolderOf(s) == nil {
			addresses = append(addresses, address)
			refs = append(refs, identity.Ref{ID: address, Earliest: s.Earliest})
		}
	}
	erased, err := identity.Of(l.node, l.base).AddressesErased(ctx, refs)
	if err != nil {
		return err
	}
	leads := map[string]string{}
	for i, address := range addresses {
		if erased[i] {
			continue
		}
		leads[address], err = l.freeLeadID(ctx, address)
		if err != nil {
			return err
		}
	}
	winners := maps.Clone(leads)
	if err := finder.Claim(ctx, l.node, l.base, attr.ID, winners); err != nil {
		return err
	}
	for address, winner := range winners {
		if winner != leads[address] {
			l.holdersOf[address].add(winner, false)
		}
	}
	return nil
}

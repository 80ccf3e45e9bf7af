package world

import (
	"cmp"
	"slices"
	"time"
)

// Who had which address when, by the reports that Muster has got, and whom a refusal concerns for that reason.

// hasLeft says whether Muster must have known for all of some time that an address is not the person's.
func (w *world) hasLeft(p *person, address string, from, to time.Time) bool {
	return !slices.ContainsFunc(p.whereabouts, func(old *addressClaim) bool {
		return old.address == address && old.sentBy(to) && !slices.ContainsFunc(p.whereabouts, func(newer *addressClaim) bool {
			// A form may have been filled in under another account than the shop's.
			areOfShop := !old.isFromForm && !newer.isFromForm
			return newer.address != address && areOfShop && w.replaces(&newer.claim, &old.claim, from, to)
		})
	})
}

// knownAddresses returns the addresses in those reports of an account that Muster must have known for all of some time.
func (w *world) knownAddresses(a *account, from, to time.Time) (addresses []string) {
	for _, c := range w.choices {
		writesAddress := c.address != "" && (c.way == asAttribute || c.way == byShop)
		if writesAddress && c.account == a && w.knows(&c.fact, from, to) {
			addresses = append(addresses, c.address)
		}
	}
	return addresses
}

func (p *person) wasGuestAt(address string) bool {
	return p.guest.record != nil && p.guest.record.address == address
}

// mayReadAt says whether any account of a person may have had an address within some time.
func (w *world) mayReadAt(p *person, address string, from, to time.Time) bool {
	return p.wasGuestAt(address) || !w.hasLeft(p, address, from, to)
}

func (ch *channel) refusalsBy(p *person, by time.Time) []*choice {
	return where(ch.ownChoices(), func(r *choice) bool { return r.isRefusal() && r.sentBy(by) && r.person == p })
}

func (ch *channel) refusalsOfOthers(p *person, by time.Time) []*choice {
	return where(ch.ownChoices(), func(r *choice) bool { return r.isRefusal() && r.sentBy(by) && r.person != p && !ch.isOfAccountAlone(r) })
}

// isOfAccountAlone says whether the sender has declared that a no concerns no other account.
func (ch *channel) isOfAccountAlone(r *choice) bool {
	return ch.hasContactScope && (r.way == asAttribute || r.wish == answerNo)
}

// sharesRefusedAddress says whether, within some time, a person may have had an address that is refused because of somebody else.
func (ch *channel) sharesRefusedAddress(p *person, from, to time.Time) bool {
	present := where(p.addresses, func(address string) bool { return !ch.hasLeft(p, address, from, to) })
	refusals := ch.refusalsOfOthers(p, to)
	for _, address := range present {
		housemates := where(ch.people, func(other *person) bool { return other != p && ch.mayReadAt(other, address, from, to) })
		for _, r := range refusals {
			bringsIt := func(other *person) bool {
				return other == r.person && r.wish != bounce || ch.mayBeOwn(other, r, to)
			}
			if ch.wasMadeAt(r, address) || slices.ContainsFunc(housemates, bringsIt) {
				return true
			}
		}
	}
	return false
}

// wasMadeAt says whether a refusal names an address, or an account that may have had it then.
func (w *world) wasMadeAt(r *choice, address string) bool {
	return r.address == address || r.wish != bounce && r.account != nil && w.hadOnArrival(r.person, address, r)
}

// hadOnArrival says whether a person may have had an address when a refusal arrived, or while that waited for the channel.
func (w *world) hadOnArrival(p *person, address string, r *choice) bool {
	return slices.ContainsFunc(r.deliveries, func(d *period) bool {
		end := cmp.Or(d.ended, time.Now())
		if !w.declared.acknowledgedBy(end) {
			end = cmp.Or(w.declared.deliveries[0].ended, time.Now())
		}
		return w.mayReadAt(p, address, d.began, end)
	})
}

// mayBeOwn says whether an opt-out or a complaint names no contact that exists, and the person had its address when it arrived. Whoever
// gets the address later is owed their mail at the next one.
func (w *world) mayBeOwn(p *person, r *choice, by time.Time) bool {
	namesNobody := r.account == nil || r.person.main.erased.sentBy(by)
	return namesNobody && r.wish != bounce && w.hadWhenRefused(p, r)
}

func (w *world) hadWhenRefused(p *person, r *choice) bool {
	return slices.ContainsFunc(p.addresses, func(address string) bool { return w.wasMadeAt(r, address) && w.hadOnArrival(p, address, r) })
}

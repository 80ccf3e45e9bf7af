package world

import (
	"slices"
	"time"
)

// auditErasures is law 4 for erasures. Erased people do nothing more, so all data about them is older than their erasure.
func (w *world) auditErasures() {
	if !slices.ContainsFunc(w.people, (*person).isErased) {
		return
	}
	w.judgeErasures(time.Now(), w.glance(statementIn(shopBase, allContacts)))
}

const allContacts = "SELECT id FROM contacts"

// judgeErasures judges the answer to a question that began at some time.
func (w *world) judgeErasures(began time.Time, contacts []row) {
	for _, r := range contacts {
		if a := w.accounts[r["id"]]; a != nil && a.erased.acknowledgedBy(began) {
			w.violate(erasedIsBack, w.circumstancesOfErasure(a), "%s exists at %s", a.id, w.clock(began))
		}
	}
}

func (w *world) judgeMailToErased(m *mail) {
	if m.account.erased.acknowledgedBy(w.decidedAt(m)) {
		w.violate(erasedIsBack, append(w.circumstancesOfErasure(m.account), "mailed"), "%s at %s", m, w.clock(m.began))
	}
}

func (w *world) circumstancesOfErasure(a *account) circumstances {
	return slices.Concat(w.racesOf(&a.erased), w.circumstancesOfMerge(a), w.restoredOver(&a.erased, time.Now())).with("merged", a.owner.wasMerged())
}

// racesOf names the jobs that were running during an erasure or a merge.
func (w *world) racesOf(f *fact) circumstances {
	return circumstances{}.with("during-load", f.racedWith(&w.loads)).with("during-update", f.racedWith(&w.objectUpdates))
}

// splitAccounts returns those that were merged, and are contacts all the same.
func (w *world) splitAccounts() (split []*account) {
	now := time.Now()
	for _, r := range w.ask(allContacts) {
		if a := w.accounts[r["id"]]; a != nil && w.knows(&a.merged, now, now) && !a.owner.isErased() {
			split = append(split, a)
		}
	}
	return split
}

// judgeMerges is law 4 for merges.
func (w *world) judgeMerges() {
	w.Judged[lawOfIdentity] += len(where(w.people, func(p *person) bool { return p.wasMerged() || p.isErased() }))
	for _, a := range w.splitAccounts() {
		w.violate(mergedIsBack, w.circumstancesOfMerge(a), "%s exists beside %s", a.id, a.owner.main.id)
	}
}

func (w *world) circumstancesOfMerge(a *account) circumstances {
	boughtAgain := slices.ContainsFunc(w.orders, func(o *order) bool {
		return o.isOfGuest && o.account.owner.guest == a && a.merged.sentBy(o.placed)
	})
	return w.racesOf(&a.merged).with("bought-after-merge", boughtAgain).with(halfMerged, w.isHalfMerged(a.owner))
}

// totalsOf returns the latest total of an order that an event type must have, and the latest that it may have. 0 is none.
func (w *world) totalsOf(o *order, event string) (least, most int) {
	now := time.Now()
	for _, r := range o.reports {
		if r.event == event && r.wasSent() {
			most = max(most, r.total)
		}
		if r.event == event && w.knows(&r.fact, now, now) {
			least = max(least, r.total)
		}
	}
	return least, most
}

// judgeOrders is law 5: each order with a declared key is stored once, with its latest values.
func (w *world) judgeOrders() {
	for _, event := range []string{purchases, payments, checkouts, invoices} {
		columns := "order_id, total"
		if event == payments {
			columns = "charge_id AS order_id, amount AS total"
		}
		rows := w.ask("SELECT contact, " + columns + " FROM " + event)
		for _, o := range w.orders {
			if !o.account.owner.isErased() {
				w.judgeOrder(o, event, where(rows, func(r row) bool { return r["order_id"] == o.id }))
			}
		}
	}
}

func (w *world) judgeOrder(o *order, event string, stored []row) {
	least, most := w.totalsOf(o, event)
	c := circumstances{event}.with("claimed", o.wasClaimed)
	if o.isOfGuest {
		c = append(c, w.circumstancesOfMerge(o.account.owner.guest)...)
	}
	if least > 0 {
		w.Judged[lawOfOrders]++
	}
	switch {
	case len(stored) > 1:
		w.violate(doubledOrder, c, "order %s is stored as %v", o.id, stored)
	case len(stored) == 0 && least > 0:
		w.violate(missingOrder, c, "order %s of %s is not stored", o.id, o.account.id)
	case len(stored) == 1:
		total := stored[0].number("total")
		holder := w.accounts[stored[0]["contact"]]
		isWithOwner := holder != nil && w.mayHold(holder, o, event)
		if !isWithOwner || total < least || total > most {
			w.violate(wrongOrder, c, "order %s of %s is stored as %v, and not with %d to %d", o.id, o.account.id, stored, least, most)
		}
	}
}

// mayHold says whether an order may be stored with an account. That of a guest must follow the shop to the main account.
func (w *world) mayHold(holder *account, o *order, event string) bool {
	now := time.Now()
	p := o.account.owner
	isWithMain := slices.ContainsFunc(o.reports, func(r *orderReport) bool {
		return r.event == event && r.account == p.main && w.knows(&r.fact, now, now)
	})
	return holder.owner == p && (holder != p.guest || !isWithMain)
}

package world

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// person is a human being. Muster sees only their accounts, until it is told that they belong together.
type person struct {
	number int
	busy   queue
	// main is the account in the shop, guest that of a purchase without a login, and visitor the browser before its login.
	main, guest, visitor *account
	addresses            []string // all that they have had, the present one last
	// whereabouts are the reports of their address.
	whereabouts []*addressClaim

	firstMove  time.Time
	isLoggedIn bool
	signUp     *choice // for the welcome series
}

type account struct {
	id    string
	owner *person
	// record is what the shop's database has, or nil. It stays there after a merge and after an erasure in Muster.
	record *record
	merged fact // into the main account
	erased fact
}

// record is a customer in the shop's database, which hears nothing from the mail provider or the support.
type record struct {
	address          string
	agrees           bool
	movedAt, choseAt time.Time
}

func newRecord(address string) *record {
	now := time.Now()
	return &record{address: address, agrees: true, movedAt: now, choseAt: now}
}

func (r *record) consent() string {
	if r.agrees {
		return "subscribed"
	}
	return "unsubscribed"
}

type addressClaim struct {
	claim
	address    string
	isFromForm bool // and not from the shop
}

func (w *world) newPerson(number int) *person {
	p := &person{number: number, busy: make(queue, 1), addresses: []string{fmt.Sprintf("p%d@example.com", number)}}
	p.main = &account{id: fmt.Sprint(100 + number), owner: p}
	p.guest = &account{id: fmt.Sprint("guest", number), owner: p}
	p.visitor = &account{id: "anon:" + p.device(), owner: p}
	for _, a := range p.accounts() {
		w.accounts[a.id] = a
	}
	w.people = append(w.people, p)
	return p
}

func (p *person) accounts() []*account { return []*account{p.main, p.guest, p.visitor} }
func (p *person) address() string      { return p.addresses[len(p.addresses)-1] }
func (p *person) device() string       { return fmt.Sprint("device", p.number) }
func (p *person) isCustomer() bool     { return p.main.record != nil }
func (p *person) isErased() bool       { return p.main.erased.wasSent() }
func (p *person) hasMoved() bool       { return len(p.addresses) > 1 }
func (p *person) wasMerged() bool      { return p.guest.merged.wasSent() || p.visitor.merged.wasSent() }

// accountsAtShop returns those that have a record.
func (p *person) accountsAtShop() []*account {
	return where(p.accounts(), func(a *account) bool { return a.record != nil })
}

func (p *person) wasMergedDuring(f *fact) bool {
	return p.guest.merged.racedWith(f) || p.visitor.merged.racedWith(f)
}

func (p *person) hasHad(address string) bool { return slices.Contains(p.addresses, address) }

// livesWith says whether two people have ever had an address in common. Everybody lives with themselves.
func (p *person) livesWith(other *person) bool { return slices.ContainsFunc(p.addresses, other.hasHad) }

// browsesAs returns the account that the person's browser names.
func (p *person) browsesAs() *account {
	if p.isLoggedIn {
		return p.main
	}
	return p.visitor
}

func (p *person) signedUpAsVisitor() bool { return p.signUp != nil && p.signUp.account == p.visitor }

// knowsAsOne says whether Muster must have known at some time that two accounts are one person.
func (w *world) knowsAsOne(a, b *account, t time.Time) bool {
	isMain := func(a *account) bool { return a == a.owner.main || w.knows(&a.merged, t, t) }
	return a == b || a.owner == b.owner && isMain(a) && isMain(b)
}

// halfMerged is the circumstance that isHalfMerged tests.
const halfMerged = "half-merged"

// isHalfMerged says whether a restore has gone back into the middle of a person's MERGE, which nobody has repeated.
func (w *world) isHalfMerged(p *person) bool {
	merge, now := &p.guest.merged, time.Now()
	return !w.knows(merge, now, now) && slices.ContainsFunc(w.rollbacks, func(r *rollback) bool {
		return anyOverlaps(merge.deliveries, r.backup.began, r.backup.ended)
	})
}

func (p *person) reportAddress(c addressClaim) *fact {
	p.whereabouts = append(p.whereabouts, &c)
	return &c.fact
}

func (t turn) register() bool {
	p := t.person
	if p.isCustomer() {
		return false
	}
	p.main.record = newRecord(p.address())
	t.report(t.customerMessage("customers/create", p))
	return true
}

// signUp asks for the welcome series on a form, with or without a login.
func (t turn) signUp() bool {
	p := t.person
	if p.signUp != nil {
		return false
	}
	if p.isCustomer() {
		p.main.record.choose(true)
	}
	p.signUp = t.noteChoice(choice{wish: optIn, way: asAttribute, account: p.browsesAs(), address: p.address()})
	traits := fmt.Sprintf(`"type":"identify","traits":{"email":%q,%q:"subscribed","news":true}`, p.address(), t.consentColumn())
	address := p.reportAddress(addressClaim{claim: claim{at: time.Now()}, address: p.address(), isFromForm: true})
	t.report(t.fromBrowser(p, traits, &p.signUp.fact, address))
	return true
}

func (t turn) logIn() bool {
	t.register()
	t.person.isLoggedIn = true
	t.report(t.fromBrowser(t.person, `"type":"identify"`))
	return true
}

func (t turn) move() bool {
	return t.moveTo(fmt.Sprintf("p%d-%d@example.com", t.person.number, len(t.person.addresses)))
}

func (t turn) shareAddress() bool {
	return t.moveTo(pick(t.random, t.people).address())
}

func (t turn) moveTo(address string) bool {
	p := t.person
	if !p.isCustomer() || p.hasHad(address) {
		return false
	}
	p.firstMove = cmp.Or(p.firstMove, time.Now())
	p.addresses = append(p.addresses, address)
	p.main.record.address = address
	p.main.record.movedAt = time.Now()
	t.report(t.customerMessage("customers/update", p))
	return true
}

func (t turn) collectPoints() bool {
	const form = "INSERT INTO card (contact, id, points) VALUES ('%s', 'second', 1) ON CONFLICT DO NOTHING"
	t.run(fmt.Sprintf(form, t.person.main.id))
	return true
}

// merge is the support's finding that a guest is a customer.
func (t turn) merge() bool {
	p := t.person
	if !p.isCustomer() || p.guest.record == nil {
		return false
	}
	t.run(fmt.Sprintf("MERGE CONTACT '%s' INTO '%s'", p.guest.id, p.main.id), &p.guest.merged)
	return true
}

// erase names only the accounts of which Muster need not know that they are this person's.
func (t turn) erase() bool {
	p := t.person
	began := time.Now()
	t.run("DELETE CONTACT '"+p.main.id+"' NOW", &p.main.erased)
	for _, a := range []*account{p.guest, p.visitor} {
		switch {
		case t.knows(&a.merged, began, time.Now()):
			a.erased = p.main.erased
		case a.record != nil || a == p.visitor:
			t.run("DELETE CONTACT '"+a.id+"' NOW", &a.erased)
		}
	}
	return true
}

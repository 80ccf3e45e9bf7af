package world

import (
	"fmt"
	"time"
)

// The event types in which orders are stored. Each has its own way in.
const (
	purchases = "purchase"        // from the shop's webhooks
	payments  = "payment"         // from the payment provider
	checkouts = "order_completed" // from the browser
	invoices  = "invoice"         // from the nightly export
)

type order struct {
	id      string
	account *account
	address string
	placed  time.Time
	// total rises with each correction, so the greatest is the latest.
	total      int
	isOfGuest  bool // only the export has it
	wasClaimed bool // it has passed from the guest to the main account
	reports    []*orderReport
}

// orderReport is one state of an order on its way to one event type.
type orderReport struct {
	fact
	event   string
	account *account
	total   int
}

func (o *order) reportTo(event string) *fact {
	r := &orderReport{event: event, account: o.account, total: o.total}
	o.reports = append(o.reports, r)
	return &r.fact
}

func (t turn) placeOrder(a *account) *order {
	o := &order{id: fmt.Sprint(5000 + t.newID()), account: a, address: a.record.address, placed: time.Now(), total: 10 + t.random.IntN(90)}
	o.isOfGuest = a == a.owner.guest
	t.orders = append(t.orders, o)
	return o
}

func (w *world) orderMessage(topic string, o *order) *message {
	const form = `"id":%s,"created_at":%q,"customer":{"id":%s,"email":%q},"currency":"EUR","total_price":"%d.00"`
	return w.fromShopify(topic, fmt.Sprintf(form, o.id, inWholeSeconds(o.placed), o.account.id, o.address, o.total), o.reportTo(purchases))
}

// buy is reported by the shop, the payment provider and the browser, in any order. A reload of the page repeats it under a new id.
func (t turn) buy() bool {
	t.register()
	p := t.person
	o := t.placeOrder(p.main)
	const chargeForm = `"id":%q,"metadata":{"account":%q},"captured":true,"currency":"eur","amount":%d00,"amount_captured":%[3]d00`
	checkout := fmt.Sprintf(`"type":"track","event":"Order Completed","properties":{"order_id":%q,"total":%d}`, o.id, o.total)
	messages := []*message{
		t.orderMessage("orders/create", o),
		t.fromStripe("charge.succeeded", fmt.Sprintf(chargeForm, o.id, p.main.id, o.total), o.reportTo(payments)),
		t.fromBrowser(p, checkout, o.reportTo(checkouts)),
		t.fromBrowser(p, checkout, o.reportTo(checkouts)),
	}
	for _, i := range t.random.Perm(len(messages))[t.random.IntN(len(messages)):] {
		t.report(messages[i])
	}
	return true
}

func (t turn) buyAsGuest() bool {
	guest := t.person.guest
	if guest.record == nil {
		guest.record = newRecord(t.person.address())
	}
	t.placeOrder(guest)
	return true
}

func (t turn) correctOrder() bool {
	o := pick(t.random, where(t.orders, func(o *order) bool { return o.account.owner == t.person }))
	if o == nil {
		return false
	}
	o.total++
	if !o.isOfGuest {
		t.report(t.orderMessage("orders/updated", o))
	}
	return true
}

// claimOrder has the shop move a guest's order to the person's account.
func (t turn) claimOrder() bool {
	o := pick(t.random, where(t.orders, func(o *order) bool { return o.account == t.person.guest }))
	if o == nil || !t.person.isCustomer() {
		return false
	}
	o.account = t.person.main
	o.wasClaimed = true
	return true
}

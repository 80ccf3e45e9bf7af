package shop

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/musterdb/muster/bench/draw"
)

// What follows from a contact's history: clicks, unsubscribes, texts, control groups, the lines of orders, and subscriptions. All of it
// is drawn from a stream of its own after that history, and changes nothing in it.
//
// Mails and texts have their effect by that: those who are about to buy are likelier to click or to get the text, and less likely to be
// drawn into the control group, than others. In the data this cannot be told from a campaign that makes people buy.

type (
	line struct {
		cart
		order    int32
		quantity int64
		cents    int64
	}
	subscription struct {
		who     int32
		plan    uint8
		started time.Time
		ended   time.Time // zero: it runs
	}
)

// marketing is these events and objects of a chunk.
type marketing struct {
	clicks, unsubscribes, heldOut, texts []mailing
	lines                                []line
	subscriptions                        []subscription
}

// past is what one contact did, as parts of the chunk's history.
type past struct {
	sent, opened []mailing
	visits       []visit
	purchases    []purchase
}

// since returns what was added to a history after it had the lengths of an earlier copy.
func (h *history) since(before *history) past {
	return past{h.sent[len(before.sent):], h.opened[len(before.opened):], h.visits[len(before.visits):], h.purchases[len(before.purchases):]}
}

// effectLasts is how long after a mail or a text purchases are more frequent, in seconds.
const effectLasts = 7 * 24 * 3600

func (p *past) buysAfter(at int64) bool {
	return slices.ContainsFunc(p.purchases, func(b purchase) bool { return at < b.at && b.at <= at+effectLasts })
}

func (m *marketing) follow(r *rand.Rand, h *history, x *contact, who int32, p *past) {
	for _, open := range p.opened {
		m.click(r, h, open, p)
	}
	for i, mail := range h.mails {
		if !mail.at.Before(x.created) {
			m.campaign(r, h, x, mailing{mail.at.Unix(), who, int32(i)}, p)
		}
	}
	m.unsubscribe(r, h, p)
	for _, bought := range p.purchases {
		m.order(r, bought)
	}
	m.subscribe(r, h, x, who)
}

// click follows an open within ten minutes, most often where a visit follows too.
func (m *marketing) click(r *rand.Rand, h *history, open mailing, p *past) {
	percent := 12
	if slices.ContainsFunc(p.visits, func(v visit) bool { return open.at < v.at && v.at <= open.at+effectLasts }) {
		percent = 60
	}
	if open.at += 5 + int64(r.IntN(600)); r.IntN(100) < percent && open.at <= h.clock.Unix() {
		m.clicks = append(m.clicks, open)
	}
}

// campaign draws whether a contact who wants mails and does not get this one is in its control group, and whether it gets a text. Every
// fourth campaign has one.
func (m *marketing) campaign(r *rand.Rand, h *history, x *contact, c mailing, p *past) {
	heldOut, texted := 30, 100 // of a thousand
	if p.buysAfter(c.at) {
		heldOut, texted = 12, 180
	}
	if x.emailOptIn && r.IntN(1000) < heldOut && !slices.ContainsFunc(p.sent, func(s mailing) bool { return s.campaign == c.campaign }) {
		m.heldOut = append(m.heldOut, c)
	}
	if c.at += 3600; x.smsOptIn && c.campaign%4 == 0 && r.IntN(1000) < texted && c.at <= h.clock.Unix() {
		m.texts = append(m.texts, c)
	}
}

// unsubscribe follows the last mail of a contact, if that was opened and later campaigns left the contact out.
func (m *marketing) unsubscribe(r *rand.Rand, h *history, p *past) {
	if len(p.opened) == 0 {
		return
	}
	last := p.opened[len(p.opened)-1]
	if last.at += 20; last.campaign == p.sent[len(p.sent)-1].campaign && r.IntN(100) < 6 && last.at <= h.clock.Unix() {
		m.unsubscribes = append(m.unsubscribes, last)
		for n := len(m.heldOut); n > 0 && m.heldOut[n-1].who == last.who && m.heldOut[n-1].at > last.at; n-- {
			m.heldOut = m.heldOut[:n-1]
		}
	}
}

// companions are the small things that go with the products of each shelf, the likeliest first. Their prices are in that of the order.
var companions = [][]product{
	{{"Wool socks", 690}, {"Shoe wax", 490}}, {{"Scarf", 990}, {"Gloves", 890}}, {{"Plant food", 290}, {"Garden twine", 190}},
	{{"Tea towel", 390}, {"Olive oil", 490}}, {{"Gift wrap", 190}, {"Batteries", 390}}, {{"Bookmark", 190}, {"Gift wrap", 190}},
	{{"Water bottle", 490}, {"Wool socks", 690}}, {{"Light bulb", 290}, {"Batteries", 390}},
}

// order splits a purchase into lines whose amounts add up to its own: its product, and companions.
func (m *marketing) order(r *rand.Rand, p purchase) {
	main := line{p.cart, p.order, p.items, p.cents}
	own := uint8(len(shelves[p.shelf].products))
	for i, percent := range []int{45, 20} {
		k := (i + int(p.product)%3/2) % 2 // every third product has them the other way round
		if with := companions[p.shelf][k]; r.IntN(100) < percent && 2*with.cents <= main.cents {
			main.cents -= with.cents
			m.lines = append(m.lines, line{cart{p.at, p.who, p.shelf, own + uint8(k)}, p.order, 1, with.cents})
		}
	}
	m.lines = append(m.lines, main)
}

// productOf returns the product of a line: one of its shelf, or after these a companion.
func productOf(l *line) product {
	own := shelves[l.shelf].products
	if int(l.product) < len(own) {
		return own[l.product]
	}
	return companions[l.shelf][int(l.product)-len(own)]
}

var (
	plans     = []draw.Weighted{{Value: "free_delivery", Percent: 60}, {Value: "coffee_box", Percent: 28}, {Value: "book_club", Percent: 12}}
	planCents = []int64{490, 1990, 1490} // a month
)

// subscribe gives some customers a subscription, which ends when they drift away.
func (m *marketing) subscribe(r *rand.Rand, h *history, x *contact, who int32) {
	if x.orders == 0 || r.IntN(100) >= 8+4*int(min(x.orders, 8)) {
		return
	}
	until := h.clock
	s := subscription{who: who, plan: index(r, plans)}
	if x.active.Before(until) {
		until, s.ended = x.active, x.active
	}
	s.started = x.created.Add(time.Duration(r.Float64() * float64(until.Sub(x.created))))
	m.subscriptions = append(m.subscriptions, s)
}

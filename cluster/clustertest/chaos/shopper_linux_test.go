package chaos

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"
)

// The people of the shop's year, and the truth about them. Each acts alone and waits for every answer, so what Muster can know of a
// person at any moment is exactly what was delivered. The truth is written without a look at how Muster gets there.

// profile is what is true of a contact: of a user, or of a device that nobody has logged in on.
type profile struct {
	hasEmail, optIn     bool
	optInAt             time.Time
	views, opens        int
	orders, lines       int
	cents, refunded     int
	lastCart, lastOrder time.Time
}

func (p *profile) consent(optIn bool, at time.Time) {
	if at.After(p.optInAt) {
		p.optIn, p.optInAt = optIn, at
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (p *profile) absorb(visitor *profile) {
	p.hasEmail = p.hasEmail || visitor.hasEmail
	p.consent(visitor.optIn, visitor.optInAt)
	p.views += visitor.views
	p.orders += visitor.orders
	p.lines += visitor.lines
	p.cents += visitor.cents
	p.lastCart = later(p.lastCart, visitor.lastCart)
	p.lastOrder = later(p.lastOrder, visitor.lastOrder)
}

type shopDevice struct {
	id      string
	skew    time.Duration // of its clock
	linked  bool
	visitor profile
}

// delivery is a message on its way. Its effect on the truth happens once, when it is first taken.
type delivery struct {
	send   func()
	effect func()
}

type shopper struct {
	shop    *shopYear
	random  *rand.Rand
	id      string
	devices []*shopDevice
	user    profile

	known, erased, suppressed bool
	messages                  int
	delayed, delivered        []delivery

	// The mails that the truth demands, by their triggers.
	mails                 map[string]int
	subscribed, orderless bool
	loginCut              bool // a kill or the server's time limit has met one of the logins that merge
}

func newShopper(shop *shopYear, number int, seed uint64) *shopper {
	s := &shopper{shop: shop, random: rand.New(rand.NewPCG(seed, uint64(number))), id: fmt.Sprintf("u%03d", number), mails: map[string]int{}}
	for i := range 1 + s.random.IntN(3) {
		skew := []time.Duration{0, 0, 0, 8 * time.Second, time.Hour, -time.Hour}[s.random.IntN(6)]
		s.devices = append(s.devices, &shopDevice{id: fmt.Sprintf("%s-%d", s.id, i), skew: skew})
	}
	return s
}

func (s *shopper) email() string { return s.id + "@example.com" }

// now returns an instant that is later than all that the person has done, also in whole ms.
func (s *shopper) now() time.Time {
	time.Sleep(2 * time.Millisecond)
	defer time.Sleep(2 * time.Millisecond)
	return time.Now()
}

func (s *shopper) newID() string {
	s.messages++
	return fmt.Sprintf("%s-m%d", s.id, s.messages)
}

func (s *shopper) holder(d *shopDevice) *profile {
	if d.linked {
		return &s.user
	}
	return &d.visitor
}

// deliver sends a message for the first time, and notes the mails that it causes.
func (s *shopper) deliver(d delivery) {
	d.send()
	s.delivered = append(s.delivered, d)
	if s.erased {
		return
	}
	d.effect()
	if first := &s.devices[0].visitor; first.hasEmail && first.optIn || s.user.hasEmail && s.user.optIn {
		s.mails["welcome"] = 1
	}
	if s.user.optIn && !s.subscribed {
		s.mails["subscribed"]++
	}
	orderless := s.user.hasEmail && s.user.orders == 0
	if orderless && !s.orderless {
		s.mails["coupon"]++
	}
	s.subscribed, s.orderless = s.user.optIn, orderless
}

// leastMails returns how many mails of a trigger must have come. An erasure takes away those that were not yet sent. A login that
// was cut off holds its user's transitions back for a minute, which is most of this year: only the state at its end is mailed.
func (s *shopper) leastMails(trigger string) int {
	isMember := map[string]bool{"welcome": s.user.hasEmail && s.user.optIn, "subscribed": s.subscribed, "coupon": s.orderless}
	switch {
	case s.erased:
		return 0
	case !s.loginCut:
		return s.mails[trigger]
	case isMember[trigger]:
		return 1
	}
	return 0
}

// post delivers a message now, or some weeks later if it may be late. One with a corrected clock may not: the time that it spends
// on the network moves it.
func (s *shopper) post(mayBeLate bool, d delivery) {
	if mayBeLate && s.random.IntN(4) == 0 {
		s.delayed = append(s.delayed, d)
	} else {
		s.deliver(d)
	}
}

func iso(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// fromDevice returns the sending of a message of an SDK, with some further members.
func (s *shopper) fromDevice(d *shopDevice, at time.Time, members string) func() {
	who := fmt.Sprintf(`"anonymousId":%q`, d.id)
	if d.linked {
		who += fmt.Sprintf(`,"userId":%q`, s.id)
	}
	message := fmt.Sprintf(`{%s,"messageId":%q,"timestamp":%q,%s}`, who, s.newID(), iso(at.Add(d.skew)), members)
	return func() {
		s.shop.post("/v1/batch", "web", func() string {
			return fmt.Sprintf(`{"sentAt":%q,"batch":[%s]}`, iso(time.Now().Add(d.skew)), message)
		})
	}
}

// fromProvider returns the sending of a record to a webhook.
func (s *shopper) fromProvider(source string, at time.Time, members string) func() {
	record := fmt.Sprintf(`{"user":%q,"id":%q,"at":%q,%s}`, s.id, s.newID(), iso(at), members)
	return func() { s.shop.post("/v1/sources/"+source, source, func() string { return record }) }
}

// act does one thing. Old messages of an erased person keep coming.
func (s *shopper) act() {
	d, choice := s.devices[s.random.IntN(len(s.devices))], s.random.IntN(13)
	switch {
	case choice < 2 && len(s.delayed) > 0:
		s.deliverLate()
	case choice < 4 || s.erased:
		if len(s.delivered) > 0 {
			s.delivered[s.random.IntN(len(s.delivered))].send()
		}
	case choice < 6:
		s.browse(d)
	case choice < 7:
		s.order(d)
	case choice < 9:
		s.logIn(d)
	case choice < 11 || !s.known:
		s.chooseOnDevice(d)
	case choice < 12:
		s.chooseElsewhere()
	default:
		s.hearFromProviders()
	}
}

func (s *shopper) deliverLate() {
	i := s.random.IntN(len(s.delayed))
	late := s.delayed[i]
	s.delayed = append(s.delayed[:i], s.delayed[i+1:]...)
	s.deliver(late)
}

func (s *shopper) browse(d *shopDevice) {
	at := s.now()
	if s.random.IntN(2) == 0 {
		s.post(d.skew == 0, delivery{s.fromDevice(d, at, `"type":"track","event":"Product Viewed"`), func() { s.holder(d).views++ }})
		return
	}
	s.post(d.skew == 0, delivery{s.fromDevice(d, at, `"type":"track","event":"Product Added"`), func() {
		s.holder(d).lastCart = later(s.holder(d).lastCart, at)
	}})
}

// order has an amount net of VAT, and comes again under another messageId when the page is reloaded.
func (s *shopper) order(d *shopDevice) {
	at, net := s.now(), float64(100+s.random.IntN(20_000))/119
	members := fmt.Sprintf(`"type":"track","event":"Order Completed","properties":{"order_id":%q,"revenue":%v,"products":[{"sku":"a"},{"sku":"b"}]}`, s.newID(), net)
	first, reloaded := s.fromDevice(d, at, members), s.fromDevice(d, at, members)
	s.post(d.skew == 0, delivery{func() { first(); reloaded() }, func() {
		p := s.holder(d)
		p.orders++
		p.lines += 2
		p.cents += int(math.Round(net * 100))
		p.lastOrder = later(p.lastOrder, at)
	}})
}

// sourcePatience is after how long the server answers a request, and leaves its merge to the background.
const sourcePatience = 8 * time.Second

// logIn is on the first device the first time, since that may have left the address.
func (s *shopper) logIn(d *shopDevice) {
	if !s.known {
		d = s.devices[0]
	}
	wasLinked := d.linked
	d.linked, s.known = true, true
	kills, began := s.shop.kills.Load(), time.Now()
	defer func() {
		killed := kills%2 == 1 || kills != s.shop.kills.Load()
		s.loginCut = s.loginCut || !wasLinked && (killed || time.Since(began) >= sourcePatience)
	}()
	s.deliver(delivery{s.fromDevice(d, s.now(), fmt.Sprintf(`"type":"identify","traits":{"email":%q}`, s.email())), func() {
		s.user.hasEmail = true
		if !wasLinked {
			s.user.absorb(&d.visitor)
			d.visitor = profile{}
		}
	}})
}

func (s *shopper) chooseOnDevice(d *shopDevice) {
	at, optIn := s.now(), s.random.IntN(2) == 0
	traits, withEmail := fmt.Sprintf(`"opt_in":%t`, optIn), d == s.devices[0]
	if withEmail {
		traits += fmt.Sprintf(`,"email":%q`, s.email())
	}
	s.post(d.skew == 0, delivery{s.fromDevice(d, at, `"type":"identify","traits":{`+traits+`}`), func() {
		s.holder(d).hasEmail = s.holder(d).hasEmail || withEmail
		s.holder(d).consent(optIn, at)
	}})
}

// chooseElsewhere changes the consent through a page of preferences, the shop's support, or an upload. Only the first repeats itself.
func (s *shopper) chooseElsewhere() {
	at, optIn := s.now(), s.random.IntN(2) == 0
	effect := func() { s.user.consent(optIn, at) }
	switch way := s.random.IntN(3); {
	case way == 0 && s.shop.knowsOrder:
		s.post(true, delivery{s.fromProvider("preferences", at, fmt.Sprintf(`"opt_in":%t`, optIn)), effect})
		return
	case way == 1:
		s.shop.run(fmt.Sprintf("UPSERT CONTACT '%s' SET opt_in = %t", s.id, optIn))
	default:
		s.shop.upload("/contacts", fmt.Sprintf("id,opt_in\n%s,%t\n", s.id, optIn))
	}
	s.deliver(delivery{func() {}, effect})
}

func (s *shopper) hearFromProviders() {
	if cents := 1 + s.random.IntN(500); s.user.orders > 0 && cents%2 == 0 {
		s.post(true, delivery{s.fromProvider("refunds", s.now(), fmt.Sprintf(`"cents":%d`, cents)), func() { s.user.refunded += cents }})
		return
	}
	s.post(true, delivery{s.fromProvider("mails", s.now(), `"kind":"opened"`), func() { s.user.opens++ }})
}

// erase comes after a login on each device, so that all of the person's messages are of one contact.
func (s *shopper) erase() {
	s.logInEverywhere()
	statement := "DELETE CONTACT '" + s.id + "' NOW"
	s.suppressed = s.shop.knowsOrder && s.random.IntN(2) == 0
	if s.suppressed {
		statement += " SUPPRESS (id, email)"
	}
	s.now()
	s.shop.run(statement)
	s.erased = true
}

func (s *shopper) logInEverywhere() {
	for _, d := range s.devices {
		if !d.linked {
			s.logIn(d)
		}
	}
}

// finish delivers all that is still on its way.
func (s *shopper) finish() {
	s.logInEverywhere()
	for len(s.delayed) > 0 {
		s.deliverLate()
	}
}

const shopperQuestion = `SELECT id, coalesce(opt_in, FALSE), count(product_viewed), count(order_completed), count(order_completed_products),
	CAST(coalesce(sum(order_completed.revenue), 0) * 100 AS INT), coalesce(sum(refund.cents), 0), count(mail), IN SEGMENT left_cart
	FROM contacts WHERE email IS NULL OR NOT email ENDS WITH '.example'`

// row returns the person's answer to shopperQuestion.
func (s *shopper) row() string {
	p := &s.user
	return fmt.Sprintf("%s,%t,%d,%d,%d,%d,%d,%d,%t", s.id, p.optIn, p.views, p.orders, p.lines, p.cents, p.refunded, p.opens, p.lastCart.After(p.lastOrder))
}

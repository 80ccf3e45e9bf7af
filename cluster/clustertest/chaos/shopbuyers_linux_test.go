package chaos

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// The buyers are known through Shopify, Stripe and SendGrid, which post at the same time and repeat old messages. Each provider has its
// own id for a buyer, and only Shopify hears of a new address. The truth is that a buyer is one contact, whatever its id, and that an
// order counts once, for its last owner and with its last total.

var providerSources = map[string]string{
	"shopify":  "WEBHOOK INTO purchase (contact BY email = email) WITH (preset = shopify, unmatched = create)",
	"stripe":   "WEBHOOK INTO payment (contact BY email = email) WITH (preset = stripe, unmatched = create)",
	"sendgrid": "WEBHOOK INTO newsletter (contact BY email = email) WITH (preset = sendgrid)",
}

const purchaseFields = "fields = (order_id, email, total)"

var buyerTriggers = []ledgerTrigger{
	{name: "receipt", event: "purchase", clauses: "AFTER 1s", options: purchaseFields, read: readPurchase},
	{name: "review", event: "purchase", options: purchaseFields, read: readPurchase, pauses: true},
}

func readPurchase(_ string, f mailFields) (subject, content string) {
	return f.text("order_id"), f.text("email", "total")
}

type buyer struct {
	customer  int // Shopify's id
	moves     int // to another address
	phone     string
	consent   string
	paid      int // net, in euros
	opens     int
	checkouts int
}

func (b *buyer) email() string { return fmt.Sprintf("b%d-%d@buyers.example", b.customer, b.moves) }

// purchase is an order. Its amounts are whole euros, and its buyer pays in yen.
type purchase struct {
	id              int
	owner, payer    *buyer
	placed          time.Time
	total, refunded int
	charged         int
	disputed        bool
}

const yenInAEuro = 160

func (p *purchase) subject() string { return fmt.Sprint(p.id) }
func (p *purchase) content() string { return fmt.Sprintf("%s %d", p.owner.email(), p.total) }

// household is two buyers, between whom orders may pass. It waits for the answers to one act before the next.
type household struct {
	shop      *shopYear
	random    *rand.Rand
	lastID    int
	buyers    []*buyer
	purchases []*purchase
	posted    []func()
	erased    bool
}

func newHousehold(y *shopYear, number int, seed uint64) *household {
	const idsOfAHousehold = 10_000
	return &household{shop: y, random: rand.New(rand.NewPCG(seed, uint64(number))), lastID: (number + 1) * idsOfAHousehold}
}

func (h *household) newID() int {
	h.lastID++
	return h.lastID
}

// atOnce posts messages side by side.
func (h *household) atOnce(messages ...func()) {
	var posting sync.WaitGroup
	for _, i := range h.random.Perm(len(messages)) {
		posting.Go(messages[i])
	}
	posting.Wait()
	h.posted = append(h.posted, messages...)
}

func (h *household) message(source string, header http.Header, body string) func() {
	header.Set("Authorization", "Bearer "+h.shop.keys[source])
	return func() {
		h.shop.untilTaken(body, func(p *process) error {
			_, err := p.request(h.shop.t.Context(), http.MethodPost, "/v1/sources/"+source, header.Clone(), body)
			return err
		})
	}
}

func inWholeSeconds(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// fromShopify returns a message that is later than all before it. Only its header has more than whole seconds.
func (h *household) fromShopify(topic, members string) func() {
	time.Sleep(12 * time.Millisecond)
	now := time.Now()
	header := http.Header{"X-Shopify-Topic": {topic}, "X-Shopify-Triggered-At": {iso(now)}}
	return h.message("shopify", header, fmt.Sprintf(`{"updated_at":%q,%s}`, inWholeSeconds(now), members))
}

func (h *household) fromStripe(eventType, data string) func() {
	const form = `{"id":"evt_%d","type":%q,"created":%d,"api_version":"2025-06-30.basil","livemode":true,"data":{%s}}`
	return h.message("stripe", http.Header{}, fmt.Sprintf(form, h.newID(), eventType, time.Now().Unix(), data))
}

func (h *household) customerMessage(topic string, b *buyer) func() {
	return h.fromShopify(topic, fmt.Sprintf(`"id":%d,"email":%q,"phone":null,"email_marketing_consent":{"state":%q}`, b.customer, b.email(), b.consent))
}

func (h *household) orderMessage(topic string, p *purchase) func() {
	const form = `"id":%d,"created_at":%q,"customer":{"id":%d,"email":%q},"email":%[4]q,"currency":"EUR","presentment_currency":"JPY","total_price":"%d.00",` +
		`"total_price_set":{"shop_money":{"amount":"%[5]d.00","currency_code":"EUR"},"presentment_money":{"amount":"%d","currency_code":"JPY"}},` +
		`"line_items":[{"id":%[1]d,"sku":"a","quantity":%[5]d,"price":"1.00"}],"refunds":[%[7]s]`
	refund := ""
	if p.refunded > 0 {
		refund = fmt.Sprintf(`{"id":%d,"transactions":[{"id":%[1]d,"kind":"refund","status":"success","amount":"%d","currency":"JPY"}]}`, p.id, p.refunded*yenInAEuro)
	}
	return h.fromShopify(topic, fmt.Sprintf(form, p.id, inWholeSeconds(p.placed), p.owner.customer, p.owner.email(), p.total, p.total*yenInAEuro, refund))
}

// charge has no address, as that of an invoice may not.
func (p *purchase) charge() string {
	const form = `"object":{"id":"ch_%d","customer":"cus_%d","captured":true,"currency":"eur","amount":%d,"amount_captured":%[3]d,"amount_refunded":%d}`
	return fmt.Sprintf(form, p.id, p.payer.customer, 100*p.charged, 100*p.refunded)
}

// join brings a buyer through three requests at once. The shop may have known them before, under an id of its own.
func (h *household) join() {
	b := &buyer{customer: h.newID(), consent: "subscribed", checkouts: 1}
	h.buyers = append(h.buyers, b)
	if h.random.IntN(3) == 0 {
		b.phone = fmt.Sprint("tel", b.customer)
		h.shop.run(fmt.Sprintf("UPSERT CONTACT 'known%d' SET email = '%s', phone = '%s'", b.customer, b.email(), b.phone))
	}
	h.atOnce(
		h.fromShopify("checkouts/update", fmt.Sprintf(`"token":"k%d","email":%q,"created_at":%q`, b.customer, b.email(), inWholeSeconds(time.Now()))),
		h.customerMessage("customers/create", b),
		h.fromStripe("customer.created", fmt.Sprintf(`"object":{"id":"cus_%d","email":%q,"phone":null}`, b.customer, b.email())),
	)
}

// act does one thing. Old messages of an erased household keep coming.
func (h *household) act() {
	if len(h.buyers) < 2 {
		h.join()
		return
	}
	b := h.buyers[h.random.IntN(len(h.buyers))]
	switch choice := h.random.IntN(10); {
	case choice < 2 || h.erased:
		h.atOnce(h.posted[h.random.IntN(len(h.posted))], h.posted[h.random.IntN(len(h.posted))])
	case choice < 4 || len(h.purchases) == 0:
		h.buy(b)
	case choice < 6:
		h.changeAddress(b)
	default:
		h.changeOrder(h.purchases[h.random.IntN(len(h.purchases))], b)
	}
}

func (h *household) buy(b *buyer) {
	total := 10 + h.random.IntN(200)
	p := &purchase{id: h.newID(), owner: b, payer: b, placed: time.Now(), total: total, charged: total}
	h.purchases = append(h.purchases, p)
	h.shop.ledger.fire("purchase", p.subject(), p.content())
	b.paid += total
	b.opens++
	opened := fmt.Sprintf(`[{"event":"open","email":%q,"timestamp":%d,"sg_event_id":"e%d"}]`, b.email(), time.Now().Unix(), p.id)
	h.atOnce(h.orderMessage("orders/create", p), h.orderMessage("orders/paid", p), h.fromStripe("charge.succeeded", p.charge()), h.message("sendgrid", http.Header{}, opened))
}

func (h *household) changeAddress(b *buyer) {
	b.moves++
	b.consent = []string{"subscribed", "unsubscribed"}[h.random.IntN(2)]
	for _, p := range h.purchases {
		h.shop.ledger.revise("purchase", p.subject(), p.content())
	}
	h.atOnce(h.customerMessage("customers/update", b))
}

// changeOrder gives an order to a buyer, edits it twice, refunds a part of it, or loses a dispute over it.
func (h *household) changeOrder(p *purchase, b *buyer) {
	updated := func() func() {
		h.shop.ledger.revise("purchase", p.subject(), p.content())
		return h.orderMessage("orders/updated", p)
	}
	switch choice := h.random.IntN(4); {
	case p.owner != b && choice > 0:
		p.owner = b
		h.atOnce(h.posted[len(h.posted)-1], updated())
	case choice < 2 || p.refunded > 0 || p.disputed:
		p.total++
		overtaken := updated()
		p.total++
		h.atOnce(overtaken, updated())
	case choice < 3:
		p.refunded = 1 + h.random.IntN(p.charged)
		p.payer.paid -= p.refunded
		h.atOnce(updated(), h.fromStripe("charge.refunded", p.charge()+`,"previous_attributes":{"amount_refunded":0}`))
	default:
		p.disputed = true
		p.payer.paid -= p.charged
		h.atOnce(h.fromStripe("charge.dispute.closed", fmt.Sprintf(`"object":{"id":"dp_%d","charge":"ch_%[1]d","status":"lost","currency":"eur","amount":%d}`, p.id, 100*p.charged)))
	}
}

// erase erases both buyers, whom the shop finds by their addresses. All their messages then come once more.
func (h *household) erase() {
	for _, b := range h.buyers {
		for _, row := range h.shop.rows("SELECT id FROM contacts WHERE email = '" + b.email() + "'") {
			h.shop.run("DELETE CONTACT '" + row[0] + "' NOW")
		}
	}
	for _, p := range h.purchases {
		h.shop.ledger.erase("purchase", p.subject())
	}
	h.erased = true
	h.atOnce(h.posted...)
}

// openProviders creates the sources and the triggers of the buyers.
func (y *shopYear) openProviders(p *process) {
	for name, definition := range providerSources {
		y.createSource(p, name, definition)
	}
	y.ledger.define(buyerTriggers)
}

// activeHouseholds adds a household, and returns those that act in this week: the three newest, and one of the others.
func (y *shopYear) activeHouseholds() []*household {
	y.households = append(y.households, newHousehold(y, len(y.households), y.c.random.Uint64()))
	older := max(0, len(y.households)-3)
	active := slices.Clone(y.households[older:])
	if older > 0 {
		active = append(active, y.households[y.c.random.IntN(older)])
	}
	return active
}

const buyerQuestion = `SELECT email, phone, email_consent, count(purchase_checkouts), count(newsletter), count(purchase), coalesce(sum(purchase_items.quantity), 0),
	CAST(100 * (coalesce(sum(purchase.total), 0) - coalesce(sum(purchase_refunds.amount), 0)) AS INT),
	CAST(100 * (coalesce(sum(payment.amount), 0) - coalesce(sum(payment_refunds.amount), 0)) AS INT)
	FROM contacts WHERE email ENDS WITH '@buyers.example'`

// row returns a buyer's answer to buyerQuestion.
func (h *household) row(b *buyer) string {
	var orders, items, net int
	for _, p := range h.purchases {
		if p.owner == b {
			orders++
			items += p.total
			net += p.total - p.refunded
		}
	}
	return fmt.Sprintf("%s,%s,%s,%d,%d,%d,%d,%d,%d", b.email(), b.phone, b.consent, b.checkouts, b.opens, orders, items, 100*net, 100*b.paid)
}

// buyerFaults compares what is stored of the buyers with the truth. No message of a provider may be parked.
func (y *shopYear) buyerFaults() []string {
	var lastAddresses []string
	var want []string
	for _, h := range y.households {
		for _, b := range h.buyers {
			lastAddresses = append(lastAddresses, b.email())
			if !h.erased {
				want = append(want, h.row(b))
			}
		}
	}
	faults := y.differences(buyerQuestion, want)
	for source := range providerSources {
		var parked []string
		for line := range strings.Lines(y.run("SHOW PARKED OF SOURCE " + source)) {
			// An open that comes again after its buyer has moved names an address that nobody has, and so waits for a contact.
			namesBuyer := slices.ContainsFunc(lastAddresses, func(address string) bool { return strings.Contains(line, address) })
			if source == "sendgrid" && strings.Contains(line, "no contact has the email") && !namesBuyer {
				continue
			}
			parked = append(parked, fmt.Sprintf("%s has parked %.400s", source, strings.TrimSpace(line)))
		}
		faults = append(faults, firstFaults(parked)...)
	}
	return faults
}

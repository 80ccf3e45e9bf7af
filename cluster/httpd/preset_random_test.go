package httpd

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// providerModel is a shop and a payment service, with all webhooks that they have sent. Amounts are whole euros.
type providerModel struct {
	*rand.Rand
	people   []modelPerson
	orders   []*modelOrder
	charges  []*modelCharge
	webhooks []modelWebhook
}

type modelPerson struct{ email, name, consent string }

type modelOrder struct {
	id, owner       int
	prices, refunds []int // a line with the price 0 was removed
}

type modelCharge struct {
	id, owner, captured, released, lost int
	refunds                             []int
}

// modelWebhook is of Stripe unless it has a topic.
type modelWebhook struct{ topic, body string }

type members = map[string]any

func sumOf(amounts []int) (sum int) {
	for _, amount := range amounts {
		sum += amount
	}
	return sum
}

func (m *providerModel) emit(topic string, body members) {
	body["created"] = firstSecond + len(m.webhooks)
	body["updated_at"] = body["created"]
	text, _ := json.Marshal(body)
	m.webhooks = append(m.webhooks, modelWebhook{topic, string(text)})
}

func (m *providerModel) emitStripe(eventType string, object, previous members) {
	m.emit("", members{"type": eventType, "api_version": "2024-06-20", "data": members{"object": object, "previous_attributes": previous}})
}

func (m *providerModel) emitCustomer(i int) {
	p := m.people[i]
	m.emit("customers/update", members{"id": 100 + i, "email": p.email, "first_name": p.name, "email_marketing_consent": members{"state": p.consent}})
}

func (m *providerModel) changePerson() {
	i := m.IntN(len(m.people))
	m.people[i] = modelPerson{
		fmt.Sprintf("p%d.%d@example.com", i, m.IntN(3)), []string{"", "Ann", "Bo"}[m.IntN(3)], []string{"subscribed", "unsubscribed"}[m.IntN(2)],
	}
	m.emitCustomer(i)
}

func (m *providerModel) changeOrder() {
	const yenPerEuro = 160
	if m.orders == nil || m.IntN(8) == 0 {
		m.orders = append(m.orders, &modelOrder{id: len(m.orders) + 1, owner: m.IntN(len(m.people)), prices: []int{100}})
	}
	o := m.orders[m.IntN(len(m.orders))]
	switch m.IntN(4) {
	case 0:
		o.owner = m.IntN(len(m.people))
	case 1:
		o.prices = append(o.prices, 1+m.IntN(50))
	case 2:
		o.refunds = append(o.refunds, 1+m.IntN(9))
	default:
		clear(o.prices[max(1, len(o.prices)-1):])
	}
	for _, o := range []*modelOrder{o, m.orders[len(m.orders)-1]} {
		var lines, refunds []members
		for i, price := range o.prices {
			if price > 0 {
				lines = append(lines, members{"id": i, "price": price, "quantity": 1})
			}
		}
		for i, amount := range o.refunds {
			refunds = append(refunds, members{"id": i, "transactions": []members{{"kind": "refund", "status": "success", "currency": "JPY", "amount": amount * yenPerEuro}}})
		}
		total := sumOf(o.prices)
		m.emit("orders/updated", members{
			"id": o.id, "created_at": firstSecond, "customer": members{"id": 100 + o.owner, "email": m.people[o.owner].email},
			"currency": "EUR", "total_price": total, "line_items": lines, "refunds": refunds,
			"total_price_set": members{"shop_money": members{"amount": total}, "presentment_money": members{"amount": total * yenPerEuro, "currency_code": "JPY"}},
		})
	}
}

func (m *providerModel) emitCharge(eventType string, c *modelCharge, refundedNow int) {
	refunded := c.released + sumOf(c.refunds)
	m.emitStripe(eventType, members{
		"id": c.id, "customer": fmt.Sprint("cus_", c.owner), "amount": 100 * (c.captured + c.released), "amount_captured": 100 * c.captured, "amount_refunded": 100 * refunded,
	}, members{"amount_refunded": 100 * (refunded - refundedNow)})
}

func (m *providerModel) changeCharge() {
	if m.charges == nil || m.IntN(8) == 0 {
		c := &modelCharge{id: len(m.charges) + 1, owner: m.IntN(len(m.people)), captured: 200, released: 40 * m.IntN(2)}
		m.charges = append(m.charges, c)
		m.emitCharge("charge.captured", c, 0)
		c.captured += 100
		m.emitCharge("charge.captured", c, 0)
		m.emitCharge("charge.refunded", c, c.released)
	}
	c := m.charges[m.IntN(len(m.charges))]
	switch choice := m.IntN(4); {
	case choice == 0:
		c.lost = 50 - c.lost
		m.emitStripe("charge.dispute.closed", members{"id": "dp", "charge": c.id, "amount": 5000, "status": map[int]string{0: "won", 50: "lost"}[c.lost]}, nil)
	case choice == 1 && len(c.refunds) > 0:
		m.emitStripe("refund.failed", members{"id": fmt.Sprint("re_", len(m.webhooks)), "charge": c.id, "amount": 100 * c.refunds[0], "status": "failed"}, nil)
		c.refunds = c.refunds[1:]
	default:
		amount := 1 + m.IntN(2)
		c.refunds = append(c.refunds, amount)
		m.emitCharge("charge.refunded", c, amount)
	}
}

const modelQuery = `SELECT email, first_name, email_consent, count(purchase), CAST(coalesce(sum(purchase_items.price), 0) AS INT),
	CAST(coalesce(sum(purchase.total), 0) - coalesce(sum(purchase_refunds.amount), 0) AS INT),
	CAST(coalesce(sum(payment.amount), 0) - coalesce(sum(payment_refunds.amount), 0) AS INT) FROM contacts ORDER BY email`

// answer returns what modelQuery must.
func (m *providerModel) answer() string {
	var lines []string
	for i, p := range m.people {
		var orders, ordered, refunded, paid int
		for _, o := range m.orders {
			if o.owner == i {
				orders++
				ordered += sumOf(o.prices)
				refunded += sumOf(o.refunds)
			}
		}
		for _, c := range m.charges {
			if c.owner == i {
				paid += c.captured - sumOf(c.refunds) - c.lost
			}
		}
		lines = append(lines, fmt.Sprintf("%s,%s,%s,%d,%d,%d,%d", p.email, p.name, p.consent, orders, ordered, ordered-refunded, paid))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// deliverFrom posts the webhooks from an index on, and some of all again, in any order and several at once.
func (m *providerModel) deliverFrom(p *providers, first int) {
	const senders = 6
	all := slices.Clone(m.webhooks[first:])
	for range len(all) / 3 {
		all = append(all, m.webhooks[m.IntN(len(m.webhooks))])
	}
	m.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	var sending sync.WaitGroup
	for share := range slices.Chunk(all, len(all)/senders+1) {
		recordsPerRequest := 1 + 3*m.IntN(2)
		sending.Go(func() {
			for request := range slices.Chunk(share, recordsPerRequest) {
				bodies := map[string]string{}
				for _, w := range request {
					bodies[w.topic] += w.body
				}
				for topic, body := range bodies {
					p.deliver(map[bool]string{true: "pay", false: "shop"}[topic == ""], body, "X-Shopify-Topic", topic)
				}
			}
		})
	}
	sending.Wait()
}

func TestRandomHistoriesOfProviders(t *testing.T) {
	testseed.SkipIfQuick(t)
	p := withProviders(t, shopByAddress, stripeByAddress)
	m := &providerModel{Rand: rand.New(rand.NewPCG(testseed.Draw(t), 0))}
	for i, name := range []string{"a", "b", "c", "d"} {
		m.people = append(m.people, modelPerson{name + "@example.com", "", "subscribed"})
		m.emitCustomer(i)
		m.emitStripe("customer.created", members{"id": fmt.Sprint("cus_", i), "email": m.people[i].email}, nil)
	}
	rounds := 10
	if testing.Short() {
		rounds = 3
	}
	// Addresses change only after the first round. Before, nothing could tell that two of them are one person's.
	changes := []func(){m.changeOrder, m.changeCharge}
	delivered := 0
	for round := 1; round <= rounds && !t.Failed(); round++ {
		for range 40 {
			changes[m.IntN(len(changes))]()
		}
		m.deliverFrom(p, delivered)
		delivered = len(m.webhooks)
		p.is(modelQuery, m.answer())
		p.wantParked("shop", 0)
		p.wantParked("pay", 0)
		p.must("shop", fmt.Sprintf("MERGE CONTACT 'u%d' INTO 'u%d'", round, round+1))
		changes = []func(){m.changeOrder, m.changeCharge, m.changePerson}
	}
}

package shop

import (
	"hash/fnv"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/storage/testseed"
)

var clock = time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)

func TestSameArgumentsSameShop(t *testing.T) {
	testseed.SkipIfQuick(t)
	digest := func(c Config) uint64 {
		h := fnv.New64a()
		for chunk := range c.Chunks() {
			for _, table := range c.Chunk(chunk) {
				text, _ := table.Rows.MarshalJSON()
				h.Write([]byte(table.Name))
				h.Write(text)
			}
		}
		return h.Sum64()
	}
	c := Config{Seed: 1, Contacts: 9000, Clock: clock}
	other := c
	other.Seed = 2
	if a, b := digest(c), digest(c); a != b || a == digest(other) {
		t.Fatalf("digests %x, %x of one seed and %x of another", a, b, digest(other))
	}
}

// TestBelievable holds what makes the shop one: nobody acts before signing up or after now, carts follow
// visits, orders and ltv are what the purchases say, Christmas sells more than summer.
func TestBelievable(t *testing.T) {
	c := Config{Seed: 1, Contacts: ChunkContacts, Clock: clock}
	r := c.rng(0, streamContacts)
	h := newHistory(clock)
	var months [13]int
	newcomers, buyers := 0, 0
	for k := range c.Contacts {
		x := c.contact(r, k)
		v, s, p := len(h.visits), len(h.carts), len(h.purchases)
		h.live(r, x, int32(k))
		checkTimes(t, h, x, v)
		if len(h.carts)-s > len(h.visits)-v || len(h.purchases)-p > len(h.carts)-s {
			t.Fatalf("contact %d: %d visits, %d carts, %d purchases", k, len(h.visits)-v, len(h.carts)-s, len(h.purchases)-p)
		}
		bought, cents := int64(0), int64(0)
		for _, e := range h.purchases[p:] {
			bought++
			cents += e.cents
			months[time.Unix(e.at, 0).UTC().Month()]++
		}
		if x.created.After(clock.Add(-horizon)) {
			newcomers++
			if bought != x.orders || cents != x.cents {
				t.Fatalf("contact %d: %d orders of %d cents, the purchases say %d of %d", k, x.orders, x.cents, bought, cents)
			}
		}
		if bought > 0 {
			buyers++
		}
	}
	if newcomers < c.Contacts/5 || buyers < c.Contacts/10 || months[11] < 2*months[7] {
		t.Errorf("%d newcomers, %d buyers, by month %v", newcomers, buyers, months)
	}
}

func checkTimes(t *testing.T, h *history, x *contact, from int) {
	t.Helper()
	for _, e := range h.visits[from:] {
		if e.at < x.created.Unix() || e.at > clock.Unix() {
			t.Fatalf("a visit at %d of a contact made at %s", e.at, x.created)
		}
	}
}

func TestNowIsNow(t *testing.T) {
	c := Config{Seed: 1, Contacts: 1000, Clock: clock}
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	seen := 0
	for turn := range 50 {
		for _, table := range c.Now(r, clock, 5, turn) {
			times := table.Rows.Column(1).(*array.Timestamp)
			for i := range times.Len() {
				seen++
				if int64(times.Value(i)) != clock.Unix()*1000 {
					t.Fatalf("%s at %d", table.Name, times.Value(i))
				}
			}
			table.Rows.Release()
		}
	}
	if seen < 250 {
		t.Errorf("%d events in 50 turns of 5 contacts", seen)
	}
}

// TestCampaignsHaveAnEffect holds what the marketing of the shop is for: those who got a mail buy more often than its control group, and
// the lines of orders add up to the purchases.
func TestCampaignsHaveAnEffect(t *testing.T) {
	c := Config{Seed: 1, Contacts: 30_000, Clock: clock}
	r, follows, h, m := c.rng(0, streamContacts), c.rng(0, streamMarketing), newHistory(clock), &marketing{}
	var mailedBuyers, heldBuyers, cents int64
	for k := range c.Contacts {
		x, before, held := c.contact(r, k), *h, len(m.heldOut)
		h.live(r, x, int32(k))
		p := h.since(&before)
		m.follow(follows, h, x, int32(k), &p)
		for count, mailings := range map[*int64][]mailing{&mailedBuyers: p.sent, &heldBuyers: m.heldOut[held:]} {
			for _, e := range mailings {
				if p.buysAfter(e.at) {
					*count++
				}
			}
		}
	}
	if mailed, held := float64(mailedBuyers)/float64(len(h.sent)), float64(heldBuyers)/float64(len(m.heldOut)); mailed < 1.3*held || held == 0 {
		t.Errorf("%.4f of those with a mail buy, and %.4f of the control groups", mailed, held)
	}
	for _, p := range h.purchases {
		cents += p.cents
	}
	for _, l := range m.lines {
		cents -= l.cents
	}
	if cents != 0 || len(m.lines) < len(h.purchases)*5/4 || min(len(m.clicks), len(m.unsubscribes), len(m.texts), len(m.subscriptions)) == 0 {
		t.Errorf("%d lines of %d purchases differ by %d cents; %d clicks, %d unsubscribes, %d texts, %d subscriptions",
			len(m.lines), len(h.purchases), cents, len(m.clicks), len(m.unsubscribes), len(m.texts), len(m.subscriptions))
	}
}

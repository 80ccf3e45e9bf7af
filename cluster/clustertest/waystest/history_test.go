package waystest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// The rows of a shop's exports. The shop knows nothing of Muster's merges and erasures, so it keeps exporting the ids that it has.
type (
	profile struct {
		ID        string    `json:"id"`
		Email     string    `json:"email"`
		Plan      string    `json:"plan"`
		UpdatedAt time.Time `json:"updated_at"`
	}
	purchase struct {
		Contact string    `json:"contact"`
		Time    time.Time `json:"time"` // no two purchases have the same
		ID      string    `json:"event_id"`
		Amount  int       `json:"amount"`
	}
	order struct {
		Contact string    `json:"contact"`
		Time    time.Time `json:"time"`
		ID      string    `json:"event_id"`
		Items   []item    `json:"items"`
	}
	// visit is exported in one night only, when its contact is not merged yet.
	visit struct {
		Contact string    `json:"-"`
		Email   string    `json:"email"`
		Time    time.Time `json:"time"`
		ID      string    `json:"event_id"`
		Pages   int       `json:"pages"`
	}
	item struct {
		SKU   string `json:"sku"`
		Price int    `json:"price"`
	}
)

// night is one export, and what the operator does in Muster afterwards.
type night struct {
	profiles  []profile
	outdated  []profile // earlier versions, which arrive after the present ones where a way can order them
	purchases []purchase
	corrected []purchase // those of purchases whose amount an earlier night had otherwise
	orders    []order
	visits    []visit
	blocked   []string // ids that opt out by an attribute
	unblocked []string // ids that opt in again, in rows that never fit
	goodbyes  []string // ids that opt out by an event
	isRetried bool     // the sender saw no answer, and sends everything again
	afterward []string
}

// withLateVersions returns the profiles, followed by half of their earlier versions.
func (n night) withLateVersions() []profile {
	return slices.Concat(n.profiles, n.outdated[:len(n.outdated)/2])
}

// shop draws a history, and keeps its truth.
type shop struct {
	*rand.Rand
	now       time.Time
	people    []profile
	purchases []purchase
	orders    []order
	visits    []visit
	optedOut  []string          // ids
	owner     map[string]string // by the shop's id: the contact that it belongs to, or "" after an erasure
}

// overlap is how many earlier purchases and orders each export repeats at most.
const overlap = 12

func drawHistory(r *rand.Rand, nights int) (*shop, []night) {
	s := &shop{Rand: r, now: time.Now().UTC().AddDate(0, -1, 0).Truncate(time.Hour), owner: map[string]string{}}
	all := make([]night, nights)
	for i := range all {
		all[i] = s.nextNight()
	}
	return s, all
}

func (s *shop) tick() time.Time {
	s.now = s.now.Add(time.Duration(1+s.IntN(3000)) * time.Second)
	return s.now
}

func (s *shop) nextNight() (n night) {
	for i, p := range s.people {
		if s.owner[p.ID] == p.ID && s.IntN(4) == 0 {
			n.outdated = append(n.outdated, p)
			s.people[i] = s.version(p.ID)
		}
	}
	for range 3 + s.IntN(3) {
		id := fmt.Sprint("c", len(s.people))
		s.people = append(s.people, s.version(id))
		s.owner[id] = id
		n.visits = append(n.visits, s.newVisit(id))
	}
	n.profiles = slices.Clone(s.people)

	firstPurchase, firstOrder := max(0, len(s.purchases)-s.IntN(overlap)), max(0, len(s.orders)-s.IntN(overlap))
	for i := firstPurchase; i < len(s.purchases); i++ {
		if s.IntN(6) == 0 {
			s.purchases[i].Amount += 1 + s.IntN(9)
			n.corrected = append(n.corrected, s.purchases[i])
		}
	}
	for range 4 + s.IntN(6) {
		s.purchases = append(s.purchases, purchase{s.somebody(), s.tick(), fmt.Sprint("p", len(s.purchases)), 10 * s.IntN(4)})
		s.orders = append(s.orders, order{s.somebody(), s.tick(), fmt.Sprint("o", len(s.orders)), s.items()})
	}
	n.purchases = slices.Clone(s.purchases[firstPurchase:])
	n.orders = slices.Clone(s.orders[firstOrder:])
	n.isRetried = s.IntN(3) == 0
	s.drawChoices(&n)
	s.mergeAndErase(&n)
	s.visits = append(s.visits, n.visits...)
	return n
}

func (s *shop) version(id string) profile {
	return profile{id, addressOf(id), fmt.Sprint("plan", s.IntN(100)), s.tick()}
}

func addressOf(id string) string { return id + "@example.com" }

func (s *shop) newVisit(id string) visit {
	return visit{id, addressOf(id), s.tick(), fmt.Sprint("v", s.now.Unix()), 1}
}

// drawChoices leaves out erased people, whom a message without a time would bring back.
func (s *shop) drawChoices(n *night) {
	if len(s.optedOut) > 0 {
		n.unblocked = []string{s.optedOut[s.IntN(len(s.optedOut))]}
	}
	for _, ids := range []*[]string{&n.blocked, &n.goodbyes} {
		if id := s.somebody(); s.owner[id] != "" && s.IntN(3) > 0 {
			*ids = []string{id}
			s.optedOut = append(s.optedOut, id)
		}
	}
}

func (s *shop) somebody() string { return s.people[s.IntN(len(s.people))].ID }

// items are often equal, as when an order has the same product in two lines.
func (s *shop) items() []item {
	items := make([]item, 1+s.IntN(3))
	for i := range items {
		items[i] = item{fmt.Sprint("sku", s.IntN(2)), 5 * (1 + s.IntN(2))}
	}
	return items
}

func (s *shop) mergeAndErase(n *night) {
	if from, into := s.owner[s.somebody()], s.owner[s.somebody()]; from != "" && into != "" && from != into {
		// The shop has booked one visit to both, equally or not.
		first := s.newVisit(from)
		second := visit{into, addressOf(into), first.Time, first.ID, 1 + s.IntN(2)}
		n.visits = append(n.visits, first, second)
		s.reassign(from, into)
		n.afterward = append(n.afterward, fmt.Sprintf("MERGE CONTACT '%s' INTO '%s'", from, into))
	}
	if erased := s.owner[s.somebody()]; erased != "" && s.IntN(2) == 0 {
		s.reassign(erased, "")
		n.afterward = append(n.afterward, fmt.Sprintf("DELETE CONTACT '%s' NOW", erased))
	}
}

func (s *shop) reassign(from, to string) {
	for _, id := range slices.Collect(maps.Keys(s.owner)) {
		if s.owner[id] == from {
			s.owner[id] = to
		}
	}
}

// contentQueries read all that a history stores, as truth has it.
var contentQueries = []string{
	"SELECT 'contact', id, plan, REACHABLE BY mail FROM contacts",
	"SELECT 'visit', contact, time, pages FROM visit",
	"SELECT 'purchase', contact, time, amount FROM purchase",
	"SELECT 'line', contact, time, items.sku, items.price FROM line",
}

// truth returns the rows of contentQueries, sorted.
func (s *shop) truth() (rows []string) {
	for _, p := range s.people {
		if s.owner[p.ID] == p.ID {
			hasOptedOut := slices.ContainsFunc(s.optedOut, func(id string) bool { return s.owner[id] == p.ID })
			rows = append(rows, fmt.Sprintf("contact,%s,%s,%t", p.ID, p.Plan, !hasOptedOut))
		}
	}
	for _, v := range s.visits {
		row := fmt.Sprintf("visit,%s,%s,%d", s.owner[v.Contact], instant(v.Time), v.Pages)
		if s.owner[v.Contact] != "" && !slices.Contains(rows, row) { // only visits with one id have the same time
			rows = append(rows, row)
		}
	}
	for _, p := range s.purchases {
		if owner := s.owner[p.Contact]; owner != "" {
			rows = append(rows, fmt.Sprintf("purchase,%s,%s,%d", owner, instant(p.Time), p.Amount))
		}
	}
	for _, o := range s.orders {
		for _, it := range o.Items {
			if owner := s.owner[o.Contact]; owner != "" {
				rows = append(rows, fmt.Sprintf("line,%s,%s,%s,%d", owner, instant(o.Time), it.SKU, it.Price))
			}
		}
	}
	slices.Sort(rows)
	return rows
}

func instant(t time.Time) string { return t.Format(time.RFC3339) }

// table is rows for the ways that take no JSON. No value needs quoting.
type table struct {
	name    string
	columns []string
	rows    [][]any
}

func profileTable(profiles []profile) table {
	t := table{name: "contacts", columns: []string{"id", "email", "plan", "updated_at"}}
	for _, p := range profiles {
		t.rows = append(t.rows, []any{p.ID, p.Email, p.Plan, instant(p.UpdatedAt)})
	}
	return t
}

func purchaseTable(purchases []purchase) table {
	t := table{name: "purchase", columns: []string{"contact", "time", "event_id", "amount"}}
	for _, p := range purchases {
		t.rows = append(t.rows, []any{p.Contact, instant(p.Time), p.ID, p.Amount})
	}
	return t
}

func visitTable(visits []visit) table {
	t := table{name: "visit", columns: []string{"contact", "time", "event_id", "pages"}}
	for _, v := range visits {
		t.rows = append(t.rows, []any{v.Contact, instant(v.Time), v.ID, v.Pages})
	}
	return t
}

// choiceTables has the choices of a night. A way that goes on after a bad row gets them all with an age that does not fit. The others get
// the opt-outs as valid rows. Empty tables are left out.
func (n night) choiceTables(fit bool) []table {
	var age any = "unknown"
	if fit {
		age, n.unblocked = 30, nil
	}
	contacts := table{name: "contacts", columns: []string{"id", "blocked", "age"}}
	for _, id := range n.blocked {
		contacts.rows = append(contacts.rows, []any{id, true, age})
	}
	for _, id := range n.unblocked {
		contacts.rows = append(contacts.rows, []any{id, false, age})
	}
	events := table{name: "goodbye", columns: []string{"contact", "time", "event_id", "age"}}
	for _, id := range n.goodbyes {
		at := instant(n.visits[0].Time)
		events.rows = append(events.rows, []any{id, at, at, age})
	}
	return slices.DeleteFunc([]table{contacts, events}, func(t table) bool { return t.rows == nil })
}

// lineTable unnests orders as a program must that has no option each.
func lineTable(orders []order) table {
	t := table{name: "line", columns: []string{"contact", "time", "event_id", "items.sku", "items.price"}}
	for _, o := range orders {
		for i, it := range o.Items {
			t.rows = append(t.rows, []any{o.Contact, instant(o.Time), fmt.Sprint(o.ID, "-", i), it.SKU, it.Price})
		}
	}
	return t
}

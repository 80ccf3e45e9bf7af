package consent

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// Undo takes back some rows of a listing. A fact that several rows show goes with the row of its person, or else only with all of them.
type Undo struct {
	ByKind map[string]int // the chosen rows
	Shared int            // those of them that stay at their address, because another contact's row was not chosen
	Folded int            // those that stand for several statements

	// These count a contact once for each declared channel.
	Freed        int // no refusal stands any more
	StillRefused int
	RefusedAgain int

	record Record
	facts  []tables.Fact // the tombstones, and the copies for the channels that keep a choice for all
}

// PrepareUndo returns when the record can take choices back.
func (r Record) PrepareUndo(ctx context.Context) error {
	if tableNames(r.base) == nil {
		return nil
	}
	if err := r.node.NeedVersion(catalog.VersionOfSafeDefaults); err != nil {
		return err
	}
	return r.settle(ctx)
}

// PlanUndo changes nothing. The listing must have all channels and all contacts.
func (r Record) PlanUndo(l Listing, isChosen func(row []schema.Value) bool) *Undo {
	u := &Undo{ByKind: map[string]int{}, record: r}
	var general []tables.Fact // those that go for later channels too
	goesForAll := factSet{}
	for _, t := range l {
		removed, goes := u.choose(t, isChosen)
		for _, f := range removed {
			if t.name == commonTable || !goesForAll.has(f) {
				u.facts = append(u.facts, f.TakenBackOn(channelOf(t.name)))
			}
		}
		if t.name == commonTable {
			general, goesForAll = removed, goes
			continue
		}
		for _, f := range general {
			if !goes.has(f) && countsOn(t.rules, cmp.Or(f.Keys()[0], f.Keys()[1]), &f) {
				f.Channel = t.name
				u.facts = append(u.facts, f)
			}
		}
	}
	slices.SortStableFunc(u.facts, func(a, b tables.Fact) int {
		return cmp.Or(cmp.Compare(cmp.Or(a.Address, a.Person), cmp.Or(b.Address, b.Person)), cmp.Compare(a.Traits&tables.TakesBack, b.Traits&tables.TakesBack))
	})
	if len(l) > 0 {
		after := l[0].facts.With(u.facts...)
		for _, t := range l {
			u.countContacts(t, after)
		}
	}
	return u
}

// choose returns the facts that go, also as a set.
func (u *Undo) choose(t *listedTable, isChosen func([]schema.Value) bool) (removed []tables.Fact, goes factSet) {
	goes, kept := factSet{}, factSet{}
	remove := func(facts []tables.Fact) {
		for i, f := range facts {
			if !goes.has(f) {
				removed = append(removed, f)
				goes.add(facts[i : i+1])
			}
		}
	}
	var shared [][]tables.Fact
	var hidden []*listedChoice
	var derived []tables.Choice
	var values []schema.Value
	for e := range t.entries {
		values = e.appendValues(values[:0], t.name)
		switch {
		case e.isHidden:
			hidden = append(hidden, e)
		case isChosen(values):
			u.ByKind[e.Kind.String()]++
			if e.SpansRecordings() {
				u.Folded++
			}
			if len(e.own)+len(e.shared) == 0 {
				derived = append(derived, e.Choice(0))
			}
			remove(e.own)
			shared = append(shared, e.shared)
		default:
			kept.add(e.own)
			kept.add(e.shared)
		}
	}
	stays := func(f tables.Fact) bool { return kept.has(f) && !goes.has(f) }
	for _, some := range shared {
		if slices.ContainsFunc(some, stays) {
			u.Shared++
		}
		remove(slices.DeleteFunc(some, stays))
	}
	for _, e := range hidden {
		if !slices.ContainsFunc(e.shared, func(f tables.Fact) bool { return !goes.has(f) }) {
			remove(e.own)
		}
	}
	u.countDerived(derived, removed)
	return removed, goes
}

// countDerived counts those of some chosen rows that show another holder's choice, and stay because that does.
func (u *Undo) countDerived(derived []tables.Choice, removed []tables.Fact) {
	goes := map[tables.Choice]bool{}
	for i := 0; i < len(removed) && derived != nil; i++ {
		c := removed[i].Choice(0)
		c.IsRepeat = false
		goes[c] = true
	}
	for _, c := range derived {
		if !goes[c] {
			u.Shared++
		}
	}
}

func (u *Undo) countContacts(t *listedTable, after reach.Record) {
	if t.definition == nil {
		return
	}
	holders := map[int64][]reach.Holder{}
	for _, c := range t.contacts {
		if c.addresses != nil {
			holders[c.addresses[0].Key] = append(holders[c.addresses[0].Key], reach.Holder{Person: c.person, Medium: c.addresses[0].Medium})
		}
	}
	rulesAfter := after.On(t.name)
	for _, c := range t.contacts {
		r := scalar.Recipient{Person: c.person}
		if c.addresses != nil {
			r.Address = c.addresses[0].Address
		}
		isChanged := func(key int64) bool {
			return !slices.Equal(slices.Collect(valuesOf(t.rules.Facts(key))), slices.Collect(valuesOf(rulesAfter.Facts(key))))
		}
		was := t.rules.Refusals(r, holders[r.Address.Key], t.definition.ConsentOfContact)
		is := rulesAfter.Refusals(r, holders[r.Address.Key], t.definition.ConsentOfContact)
		isDeclined := slices.ContainsFunc(t.closing(r.Address.Key), tables.Choice.IsDeclined)
		switch didRefuse, refuses := len(was) > 0 || isDeclined, len(is) > 0 || isDeclined; {
		case slices.Equal(was, is) && !isChanged(r.Person) && !isChanged(r.Address.Key):
		case didRefuse && refuses:
			u.StillRefused++
		case didRefuse:
			u.Freed++
		case refuses:
			u.RefusedAgain++
		}
	}
}

func valuesOf(facts iter.Seq[*tables.Fact]) iter.Seq[tables.Fact] {
	return func(yield func(tables.Fact) bool) {
		facts(func(f *tables.Fact) bool { return yield(*f) })
	}
}

// Store takes the choices back, a page at a time. If it fails, the same condition finds the rest.
func (u *Undo) Store(ctx context.Context) error {
	for rest := u.facts; len(rest) > 0; {
		n := min(len(rest), ReportsAtOnce)
		for n < len(rest) && isOfSameRow(&rest[n-1], &rest[n]) {
			n++
		}
		if _, err := u.record.call(ctx, takeBackRequest{rest[:n]}); err != nil {
			return err
		}
		rest = rest[n:]
	}
	return nil
}

// isOfSameRow says whether two facts must be stored together, since a repeated take-back might not find the second.
func isOfSameRow(a, b *tables.Fact) bool {
	return cmp.Or(a.Address, a.Person) == cmp.Or(b.Address, b.Person)
}

type takeBackRequest struct{ Facts []tables.Fact }

func (q takeBackRequest) apply(d *draft, _ *reply) error {
	for i, f := range q.Facts {
		if i > 0 && !isOfSameRow(&q.Facts[i-1], &f) {
			if err := d.flushIfFull(); err != nil {
				return err
			}
		}
		// An erasure may have removed the person since the listing.
		if slices.ContainsFunc(d.row(cmp.Or(f.Keys()[0], f.Keys()[1])), func(old tables.Fact) bool { return old.Person == f.Person }) {
			d.add(f)
		}
	}
	return nil
}

package consent

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// The cache of a channel has a row for each refused person and each closed address, with the refusals that stand there.

// judge computes the rows of the caches that the draft may have changed.
func (d *draft) judge() error {
	shared := d.dirty
	for _, v := range d.views {
		keys := slices.Concat(shared, v.dirty)
		v.dirty = nil
		if err := d.judgeOn(v, keys); err != nil {
			return err
		}
	}
	return nil
}

func (d *draft) judgeOn(v *view, keys []int64) error {
	persons, addresses, err := d.concerned(v, keys)
	if err != nil {
		return err
	}
	if err := v.loadAddresses(d.ctx, addresses); err != nil {
		return err
	}
	rules, cache := d.on(v), d.node.Tables(v.boundTo).Table(v.table)
	for _, person := range persons {
		d.cache(v.table, cache, person, v.against(rules, person))
	}
	for _, address := range addresses {
		closing := v.closing(rules, address, v.byAddress[address])
		if v.isCrowded[address] {
			if closing, err = d.closingCrowded(v, address, cache.HasChoices(address) || d.ahead.mayCache(address)); err != nil {
				return err
			}
		}
		d.cache(v.table, cache, address, closing)
	}
	return nil
}

func (d *draft) cache(id schema.TableID, cache *tables.Table, key int64, refusals []tables.Fact) {
	if row := tables.VerdictRow(key, refusals); d.ahead.mayCache(key) || !cache.HasRow(row) {
		d.cached[id] = append(d.cached[id], row)
	}
}

// against returns the verdict on a person whom the view has read.
func (v *view) against(rules *reach.Rules, person int64) []tables.Fact {
	if h := v.byPerson[person]; h.Address.Key != 0 {
		return rules.Against(person, h.Address.Medium)
	}
	return rules.AgainstAnywhere(person)
}

// closing returns the verdict on an address. The no of its only holder is left out, since their own consent keeps mail from it.
func (v *view) closing(rules *reach.Rules, address int64, holders []holder) []tables.Fact {
	closing := rules.Closing(address, v.forRules(holders))
	if len(holders) < 2 {
		closing = slices.DeleteFunc(closing, func(f tables.Fact) bool { return f.Reason == tables.ReasonDeclined && f.Kind == tables.Withdrawal })
	}
	return closing
}

// concerned returns all persons and addresses whose verdicts depend on some others, and reads the contacts of these persons.
func (d *draft) concerned(v *view, keys []int64) (persons, addresses []int64, _ error) {
	isFound := make(map[int64]bool, 2*len(keys))
	find := func(key int64) {
		if key == 0 || key == tables.CompletionKey || isFound[key] {
			return
		}
		isFound[key] = true
		if key < 0 {
			persons = append(persons, key)
		} else {
			addresses = append(addresses, key)
		}
	}
	for _, key := range keys {
		find(key)
	}
	for p, a := 0, 0; p < len(persons) || a < len(addresses); {
		for ; a < len(addresses); a++ {
			for _, f := range d.row(addresses[a]) {
				if f.Is(tables.OfDeleted) || f.Is(tables.Guessed) && f.Other != 0 {
					find(f.Person)
				}
			}
		}
		first := p
		for ; p < len(persons); p++ {
			for _, f := range d.row(persons[p]) {
				if f.IsLink() {
					find(f.Person)
					find(f.Other)
				}
			}
		}
		if err := d.readContacts(v, persons[first:]); err != nil {
			return nil, nil, err
		}
		for _, person := range persons[first:] {
			find(v.byPerson[person].Address.Key)
			for _, f := range d.row(person) {
				find(f.Address)
			}
		}
	}
	return persons, addresses, nil
}

// readContacts also notes the deletions that the log had no reason to note, since these persons had no facts then.
func (d *draft) readContacts(v *view, persons []int64) error {
	if err := v.loadPersons(d.ctx, persons); err != nil {
		return err
	}
	var unexplained []int64
	for _, person := range persons {
		if !v.byPerson[person].exists() && d.isNewToRecord(person) && d.record().DeletedSince(person) == 0 {
			unexplained = append(unexplained, person)
		}
	}
	tombstones, err := node.DeletedRecipients(d.ctx, d.node, v.boundTo, unexplained)
	for _, t := range tombstones {
		d.add(tables.Fact{Kind: tables.Deletion, Person: t.Person, Address: t.Address, Medium: t.Medium, Time: t.Time, Serial: d.Serial})
	}
	return err
}

func (d *draft) isNewToRecord(person int64) bool {
	return d.changed[person] && len(d.rows[person]) > 0 && !d.stored.HasChoices(person)
}

// addressOn is an address on the channel of a cache.
type addressOn struct {
	table   schema.TableID
	address int64
}

// closingCrowded is closing for an address with more holders than its index has, such as a placeholder. It scans the base only if those
// at hand would open the address. These include the holders that have just changed, and those who closed it at the last scan.
func (d *draft) closingCrowded(v *view, address int64, wasClosed bool) ([]tables.Fact, error) {
	on := addressOn{v.table, address}
	if err := v.loadPersons(d.ctx, d.witnesses[on]); err != nil {
		return nil, err
	}
	var holders []holder
	for _, h := range v.byPerson {
		if h.Address.Key == address {
			holders = append(holders, h)
		}
	}
	closing := v.closing(d.on(v), address, sortedHolders(holders))
	mayBeClosedByOthers := wasClosed || d.changed[address] || d.isRebuilding
	if v.rows.Latest == nil && (len(closing) > 0 || !mayBeClosedByOthers) {
		return closing, nil
	}
	holders = holders[:0]
	err := v.findByScan(d.ctx, node.ContactSearch{Keys: []int64{address}}, func(h holder) { holders = append(holders, h) })
	closing = v.closing(d.on(v), address, sortedHolders(v.telling(d, holders)))
	d.witnesses[on] = nil
	for _, f := range closing[:min(len(closing), 4)] {
		d.witnesses[on] = append(d.witnesses[on], d.record().Kin(f.Person)...)
	}
	return closing, err
}

func sortedHolders(holders []holder) []holder {
	slices.SortFunc(holders, func(a, b holder) int { return cmp.Compare(a.Person, b.Person) })
	return holders
}

// telling leaves out the holders who cannot change the verdict on their address, so that its cost does not grow with their square.
func (v *view) telling(d *draft, holders []holder) (some []holder) {
	const enough = 2
	var latestYes, latestNo holder
	var plain, decliners int
	for _, h := range holders {
		switch {
		case d.stored.HasChoices(h.Person) || d.changed[h.Person] || d.ahead.rows[h.Person] != nil:
			some = append(some, h)
		case v.declines(h) && decliners < enough:
			some, decliners = append(some, h), decliners+1
		case h.saysNo && h.answeredAt > latestNo.answeredAt:
			latestNo = h
		case !h.saysNo && h.answeredAt > latestYes.answeredAt:
			latestYes = h
		case plain < enough:
			some, plain = append(some, h), plain+1
		}
	}
	return append(some, slices.DeleteFunc([]holder{latestYes, latestNo}, func(h holder) bool { return !h.exists() })...)
}

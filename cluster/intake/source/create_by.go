package source

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
)

// Under unmatched = create, an address that nobody has becomes a contact. The contact is made by a part of the same change that stands
// before the rows, so live segments never see it without them.
//
// Its id is the provider's id of the customer if the record has one. Of concurrent requests with one address, the first names it.

// stranger is a row whose value of BY no contact has.
type stranger struct {
	at      int // its index among the rows
	address string
	id      string // that it should get; nameStrangers sets the one that it gets, which is empty if it may create nobody
	time    int64  // of its message, ms
	erased  bool   // its message is older than the deletion of whoever had the address
}

// createContacts gives the strangers among some rows their new contacts, and returns the rows that are to be mapped.
func (m *mapping) createContacts(ctx context.Context, rows []row, strangers []stranger) ([]row, error) {
	if len(strangers) == 0 {
		return rows, nil
	}
	own := make([]row, len(strangers))
	for i, s := range strangers {
		own[i] = rows[s.at]
	}
	times, err := m.timesOf(ctx, own)
	if err != nil {
		return nil, err
	}
	for i := range strangers {
		strangers[i].time = cmp.Or(times[i], Untimed)
	}
	if err := m.nameStrangers(ctx, strangers); err != nil {
		return nil, err
	}
	dropped := map[int]bool{}
	for _, s := range strangers {
		switch {
		case s.erased:
			m.counts.Erased++
			dropped[s.at] = true
		case s.id == "":
			m.counts.Unmatched++
			m.rejectUnmatched(rows[s.at], s.address)
			dropped[s.at] = true
		default:
			rows[s.at].contact = s.id
			m.created.add(s, false)
		}
	}
	kept := rows[:0]
	for i, r := range rows {
		if !dropped[i] {
			kept = append(kept, r)
		}
	}
	return kept, nil
}

// nameStrangers sets the ids of strangers, unless they were erased.
func (m *mapping) nameStrangers(ctx context.Context, strangers []stranger) error {
	if len(strangers) == 0 {
		return nil
	}
	attr, _ := m.sch.Attr(m.src.FindsBy)
	if attr.Type != textType {
		return noLongerFits(phrase.Name(attr.Name) + " is no TEXT, so no contact can be made of an address")
	}
	// A message from before the deletion of whoever had the address would bring the person back under another id.
	registry := identity.Of(m.node, m.sch)
	refs := make([]identity.Ref, len(strangers))
	for i, s := range strangers {
		refs[i] = identity.Ref{ID: finder.Folded(s.address), Earliest: s.time}
	}
	erased, err := registry.AddressesErased(ctx, refs)
	if err != nil {
		return err
	}
	unaddressed, err := registry.LatestUnaddressedErasure(ctx)
	if err != nil {
		return err
	}
	wished := map[string]string{}
	for i := range strangers {
		s := &strangers[i]
		s.erased = erased[i]
		mayBeErased := s.erased || s.time <= unaddressed
		if !ValidID(s.id) || mayBeErased {
			s.id = ""
		}
		if address := finder.Folded(s.address); finder.IsAddress(address) && !mayBeErased {
			wished[address] = cmp.Or(wished[address], s.id)
		}
	}
	named, err := finder.NewIDs(ctx, m.node, m.sch, attr.ID, slices.Collect(maps.Keys(wished)))
	if err != nil {
		return err
	}
	maps.DeleteFunc(wished, func(_, id string) bool { return id == "" })
	maps.Copy(named, wished)
	if err := finder.Claim(ctx, m.node, m.sch, attr.ID, named); err != nil {
		return err
	}
	ids := make([]string, len(strangers))
	for i, s := range strangers {
		ids[i] = cmp.Or(named[finder.Folded(s.address)], s.id)
	}
	// An id that was merged away stands for the contact that it went into.
	ids, err = registry.Current(ctx, ids)
	for i, id := range ids {
		strangers[i].id = id
	}
	return err
}

// timesOf returns when the message of each row was made, or 0. It is no newer than its event.
func (m *mapping) timesOf(ctx context.Context, own []row) ([]int64, error) {
	times := make([]int64, len(own))
	for i := range own {
		times[i] = own[i].time
	}
	ofEvent := m.spec.assigned("time")
	if ofEvent == nil || m.spec.stmt.Target.Name == bind.ContactsTable {
		return times, nil
	}
	outcomes, err := m.evaluate(ctx, asInstant(ofEvent), own)
	for i, o := range outcomes {
		if o.instant > 0 {
			times[i] = min(cmp.Or(times[i], o.instant), o.instant)
		}
	}
	return times, err
}

// newContacts are those that a block makes.
type newContacts struct {
	byID      map[string]int // the index in rows
	rows      []row          // each with its contact, and the latest time of its messages
	addresses []string       // as they are written
}

// add notes the contact of a stranger. isGuess says that the address need not be the person's own.
func (c *newContacts) add(s stranger, isGuess bool) {
	if s.time == Untimed {
		s.time = 0
	}
	if i, ok := c.byID[s.id]; ok {
		c.rows[i].time = max(c.rows[i].time, s.time)
		return
	}
	if c.byID == nil {
		c.byID = map[string]int{}
	}
	c.byID[s.id] = len(c.rows)
	c.rows = append(c.rows, row{record: len(c.rows), time: s.time, contact: s.id, isGuess: isGuess})
	c.addresses = append(c.addresses, s.address)
}

// prependNewContacts puts the part that makes the block's new contacts before all others. One that exists keeps its address.
func (m *mapping) prependNewContacts() {
	if len(m.created.rows) == 0 {
		return
	}
	attr, _ := m.sch.Attr(m.src.FindsBy)
	part := &change.Upsert{}
	var values change.Rows
	// A contact knows a repeated record by its text. These differ from the block's, whose own attributes must still be written.
	records := make([][]byte, len(m.created.rows))
	for i, r := range m.created.rows {
		part.IDs.AppendString(r.contact)
		values.Begin()
		values.Put(uint32(attr.ID), attr.Type, change.OpFill, textValue(m.created.addresses[i]))
		records[i] = fmt.Appendf(nil, `{"new contact":%s}`, quoteJSON(m.created.addresses[i]))
	}
	part.Cols = values.Columns()
	m.parts = slices.Insert(m.parts, 0, mappedPart{part, m.created.rows, records})
}

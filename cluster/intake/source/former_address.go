package source

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A record whose address nobody has goes to the contact that had it at the record's time (ingest.HolderAt). Nobody can be asked about a
// later one, so its address counts as unknown. Such a record neither writes the address back nor gives a consent.

// formerHoldersAt returns the contact that had each of some addresses at its time in ms. A time of 0 is unknown.
func (m *mapping) formerHoldersAt(ctx context.Context, addresses []string, timesOf func() ([]int64, error)) ([]ingest.FormerHolder, error) {
	folded := make([]string, len(addresses))
	for i, address := range addresses {
		folded[i] = finder.Folded(address)
	}
	attr, _ := m.sch.Attr(m.src.FindsBy)
	holders, err := finder.FormerHolders(ctx, m.node, m.sch, attr, folded)
	if err != nil {
		return nil, unreadable(err) // no record is to blame
	}
	if len(holders) == 0 {
		return nil, nil
	}
	times, err := timesOf()
	if err != nil {
		return nil, err
	}
	found := make([]ingest.FormerHolder, len(folded))
	for i, address := range folded {
		if !m.isSuppressed(address) {
			found[i], _ = ingest.HolderAt(holders[address], min(cmp.Or(times[i], ingest.Undated), ingest.Undated))
		}
	}
	return found, nil
}

// findByFormerAddresses completes the outcomes of looking up the contacts of some rows.
func (m *mapping) findByFormerAddresses(ctx context.Context, rows []row, outcomes []outcome) error {
	var places []int
	var unknown []row
	var addresses []string
	for i, o := range outcomes {
		if o.isUnknown() {
			places, unknown, addresses = append(places, i), append(unknown, rows[i]), append(addresses, o.lookupValue)
		}
	}
	holders, err := m.formerHoldersAt(ctx, addresses, func() ([]int64, error) { return m.timesOf(ctx, unknown) })
	for k, h := range holders {
		if h.ID != "" {
			outcomes[places[k]].text = h.ID
			rows[places[k]].formerHolder = &holders[k]
		}
	}
	return err
}

// keepOwners gives a repeated event to the contact that has it, even if its address is another's by now.
func (m *mapping) keepOwners(ctx context.Context) error {
	attr, _ := m.sch.Attr(m.src.FindsBy)
	for _, p := range m.parts {
		events, isEvents := p.Part.(*change.Track)
		if !isEvents || events.EventIDs == nil || m.src.FindsBy == "" {
			continue
		}
		addresses := make([]string, len(p.rows))
		for i := range p.rows {
			addresses[i] = p.rows[i].address
		}
		if err := finder.KeepOwnersOfIDs(ctx, m.node, m.sch, attr, events, addresses); err != nil {
			return unreadable(err) // no record is to blame
		}
		for i := range p.rows {
			if p.rows[i].address != "" {
				p.rows[i].contact = string(events.Contact(i))
			}
		}
	}
	return nil
}

// restrictByFormerAddress returns the reasons of the rows that must not be stored. holderOf is nil for a row that has found its contact
// otherwise.
func (w *Writer) restrictByFormerAddress(ctx context.Context, sch *schema.Schema, attribute string, part change.Part, holderOf func(row int) *ingest.FormerHolder) (map[int]string, error) {
	attr, _ := sch.Attr(attribute)
	var addresses []consent.Cell
	mergedIDs := map[int]string{}
	for row := range change.PartRowCount(part) {
		if h := holderOf(row); h != nil {
			mergedIDs[row] = h.MergedID
			addresses = append(addresses, consent.Cell{Row: row, Attr: attr.ID})
		}
	}
	if contacts, isContacts := part.(*change.Upsert); isContacts {
		consent.SkipCells(contacts, addresses)
	}
	return consent.RestrictByFormerAddress(part, mergedIDs, func(rows change.Part) ([]consent.Cell, error) {
		return consent.Of(w.node, sch).TellFormerRows(ctx, rows)
	})
}

// restrictRows applies restrictByFormerAddress to the mapped parts.
func (m *mapping) restrictRows(ctx context.Context) error {
	var parts []mappedPart
	for _, p := range m.parts {
		reasons, err := m.restrictByFormerAddress(ctx, m.sch, m.src.FindsBy, p.Part, func(i int) *ingest.FormerHolder { return p.rows[i].formerHolder })
		if err != nil {
			return err
		}
		if len(reasons) > 0 {
			var kept []row
			for i, r := range p.rows {
				if reasons[i] == "" {
					kept = append(kept, r)
				} else {
					m.reject(r, reasons[i])
				}
			}
			p = mappedPart{change.Filter(p.Part, func(i int) bool { return reasons[i] == "" }), kept, p.records}
		}
		if p.Part != nil {
			parts = append(parts, p)
		}
	}
	m.parts = parts
	return nil
}

// lookUpFormerHolders is findByFormerAddresses for a provider's messages. The customer does not become that contact, or its next
// record would write the address and the consent after all. One with the address of a merged contact counts as a merged customer.
func (w *presetWrite) lookUpFormerHolders(ctx context.Context) error {
	unknown := w.those(func(msg *providerMessage) bool { return msg.needsContact() && msg.lookup.isUnknown() })
	addresses := make([]string, len(unknown))
	times := make([]int64, len(unknown))
	for i, msg := range unknown {
		addresses[i], times[i] = msg.lookup.lookupValue, msg.earliest()
	}
	holders, err := w.formerHoldersAt(ctx, addresses, func() ([]int64, error) { return times, nil })
	if err != nil {
		return err
	}
	var merged []identity.Key
	var entries []identity.Entry
	for i, h := range holders {
		if msg := unknown[i]; h.ID != "" {
			if h.Until == change.Forever && msg.Customer != "" && !msg.Incidental {
				merged = append(merged, w.customerKey(msg))
				entries = append(entries, identity.Entry{Owner: h.ID, Time: msg.Version, Note: mergedCustomer})
			}
			msg.Owner, msg.Customer = h.ID, ""
			rows := len(msg.Rows)
			msg.Rows = slices.DeleteFunc(msg.Rows, func(r preset.Row) bool { return w.Targets[r.Target].Kind == preset.Contacts })
			w.counts.Outdated += uint64(rows - len(msg.Rows))
			msg.Choices = slices.DeleteFunc(msg.Choices, func(c preset.Choice) bool { return !c.Refuses() })
		}
	}
	if merged != nil {
		_, err = w.registry.Update(ctx, merged, func(i int, stored identity.Entry) identity.Entry { return cmp.Or(stored, entries[i]) })
	}
	return err
}

// readFormerHolders completes holdersOf for the addresses that nobody has.
func (l *addressLinks) readFormerHolders(ctx context.Context) error {
	var unknown []string
	for address, h := range l.holdersOf {
		if len(h.users)+len(h.leads) == 0 {
			unknown = append(unknown, address)
		}
	}
	attr, _ := l.base.Attr(l.attribute)
	former, err := finder.FormerHolders(ctx, l.node, l.base, attr, unknown)
	for address := range former {
		l.holdersOf[address].former = former[address]
	}
	return err
}

// formerHolderOf returns the contact to which a former address leads an anonymous message, or nil.
func (l *addressLinks) formerHolderOf(s Sender) *ingest.FormerHolder {
	h := l.holdersOf[finder.Folded(s.Address)]
	if h == nil || s.User != "" || len(h.users)+len(h.leads) > 0 {
		return nil
	}
	holder, _ := ingest.HolderAt(h.former, s.Time)
	if holder.ID == "" {
		return nil
	}
	return &holder
}

// FormerHolderOf returns the Row.FormerHolder of a message.
func (who *Identified) FormerHolderOf(message int) *ingest.FormerHolder {
	if who.addresses == nil || who.addresses.senders[message].Address == "" {
		return nil
	}
	if holder := who.addresses.formerHolderOf(who.addresses.senders[message]); holder != nil && holder.ID == who.Contacts[message] {
		return holder
	}
	return nil
}

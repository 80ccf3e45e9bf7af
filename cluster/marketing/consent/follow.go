package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/internal/consentlog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
)

// Most changes in a shard's log become no fact. A no does if the consent was true before, and a yes if there is a withdrawal that it
// might lift. So the contacts whose consent was always false stay out of the record.

// followLogs goes as far as each log went at its first read.
func (k *keeper) followLogs(ctx context.Context) error {
	sch := k.bound.sch
	if sch.Options.Frozen || len(sch.Channels)+len(k.Built) == 0 {
		return nil
	}
	var ends []uint64
	for {
		pages, err := node.ReadConsentChanges(ctx, k.node, sch, k.Passed)
		if err != nil {
			return err
		}
		if ends == nil {
			for _, page := range pages {
				ends = append(ends, page.End)
			}
		}
		if err := k.followPages(ctx, pages); err != nil {
			return err
		}
		isBehind := false
		for place, end := range ends {
			isBehind = isBehind || k.Passed[place] < min(end, pages[place].End)
		}
		if isBehind {
			continue
		}
		if !slices.ContainsFunc(pages, func(page consentlog.Page) bool { return page.Definitions != k.bound.identity }) {
			return nil
		}
		return k.define(ctx)
	}
}

// define tells the shards of the channels.
func (k *keeper) define(ctx context.Context) error {
	define, err := consentlog.Define(k.bound.identity, k.bound.sch, k.node.Clock(k.base))
	if err != nil {
		return err
	}
	return node.DefineConsents(ctx, k.node, k.bound.sch, define)
}

// followPages stores the changes of one origin together, since a silent write must cause only silent transitions.
func (k *keeper) followPages(ctx context.Context, pages []consentlog.Page) error {
	for place, page := range pages {
		k.Passed[place] = page.First
	}
	for {
		first := slices.IndexFunc(pages, func(page consentlog.Page) bool { return len(page.Changes) > 0 })
		if first < 0 {
			return nil
		}
		origin := pages[first].Changes[0].Origin
		runs := make([][]consentlog.Change, len(pages))
		for place := range pages {
			changes := pages[place].Changes
			n := 0
			for n < len(changes) && changes[n].Origin == origin {
				n++
			}
			runs[place], pages[place].Changes = changes[:n], changes[n:]
		}
		if err := k.newDraft(ctx, origin).follow(runs); err != nil {
			return err
		}
	}
}

// follow takes the next changes of each log.
func (d *draft) follow(runs [][]consentlog.Change) error {
	total := 0
	for _, run := range runs {
		total += len(run)
	}
	isStored := d.stored.KeyTest(total)
	hasFacts := func(key int64) bool { return key != 0 && (isStored(key) || d.changed[key]) }
	for _, v := range d.views {
		if err := d.prepare(v, runs, total, hasFacts); err != nil {
			return err
		}
	}
	for place, run := range runs {
		for i := range run {
			c := &run[i]
			at := slices.IndexFunc(d.views, func(v *view) bool { return v.table == c.Channel })
			if at >= 0 && c.Person != 0 && (hasFacts(c.Person) || hasFacts(c.Is.Address) || mayRecord(c) || !d.views[at].isIndexed()) {
				d.followChange(d.views[at], *c)
			}
			d.Passed[place]++
			if len(d.changed) == 0 {
				continue
			}
			stored := d.stored
			if err := d.flushIfFull(); err != nil {
				return err
			}
			if d.stored != stored {
				isStored = d.stored.KeyTest(len(run) - i)
			}
		}
	}
	return d.flush()
}

// mayRecord says whether a change may become the first fact of its person.
func mayRecord(c *consentlog.Change) bool {
	wasYes := c.Was.OfAttributes == yes && c.Is.OfAttributes != yes
	for part, was := range c.Was.OfRows {
		wasYes = wasYes || was == yes && c.Is.OfRows[part] != yes
	}
	return wasYes && !c.Has(consentlog.Deleted) || c.Has(consentlog.HadConsented)
}

// prepare marks the verdicts that some changes concern, and reads the contacts of which the log says too little.
func (d *draft) prepare(v *view, runs [][]consentlog.Change, total int, hasFacts func(int64) bool) error {
	isCached := d.node.Tables(v.boundTo).Table(v.table).KeyTest(total)
	var maybeShared, unread []int64
	for _, run := range runs {
		for i := range run {
			c := &run[i]
			if c.Channel != v.table {
				continue
			}
			isKnown := hasFacts(c.Person)
			if isKnown {
				v.dirty = append(v.dirty, c.Person)
			}
			if !v.isIndexed() && (isKnown || mayRecord(c) || v.mayDecline()) {
				moved := d.Built[v.name()]
				moved.Lists = "moved" // only a scan finds the address that it has left
				d.Built[v.name()] = moved
			}
			if (!v.isIndexed() || v.rows.Latest != nil) && (isKnown || mayRecord(c)) || v.rows.Listed != nil && hasFacts(c.Is.Address) {
				unread = append(unread, c.Person)
			}
			for k, address := range [...]int64{c.Is.Address, c.Was.Address} {
				switch isNew := k == 0; {
				case address == 0, !isNew && address == c.Is.Address:
				case isKnown || mayRecord(c) || isCached(address) || hasFacts(address):
					v.dirty = append(v.dirty, address)
				case v.mayDecline() && (isNew || v.rows.Latest != nil):
					maybeShared = append(maybeShared, address)
				}
			}
		}
	}
	if maybeShared != nil {
		shared, err := node.MaybeShared(d.ctx, d.node, v.boundTo, v.definition, maybeShared)
		if err != nil {
			return err
		}
		v.dirty = append(v.dirty, shared...)
	}
	if err := d.readCrowded(v, runs); err != nil {
		return err
	}
	return v.loadPersons(d.ctx, unread)
}

// readCrowded reads the contacts that have changed at an address whose index may lack them.
func (d *draft) readCrowded(v *view, runs [][]consentlog.Change) error {
	if err := v.loadAddresses(d.ctx, slices.DeleteFunc(slices.Clone(v.dirty), func(key int64) bool { return key < 0 })); err != nil || len(v.isCrowded) == 0 {
		return err
	}
	var persons []int64
	for _, run := range runs {
		for i := range run {
			if c := &run[i]; c.Channel == v.table && v.isCrowded[c.Is.Address] && (c.Is.SaysNo() || v.rows.Listed != nil) {
				persons = append(persons, c.Person)
			}
		}
	}
	return v.loadPersons(d.ctx, persons)
}

func (d *draft) followChange(v *view, c consentlog.Change) {
	if h := v.byPerson[c.Person]; !v.isIndexed() {
		c.Is.Address, c.Is.Medium = h.Address.Key, h.Address.Medium
		c.Was.Address, c.Was.Medium = c.Is.Address, c.Is.Medium
	}
	if c.Has(consentlog.Deleted) {
		if d.row(c.Person) != nil {
			d.add(tables.Fact{Kind: tables.Deletion, Person: c.Person, Address: c.Was.Address, Medium: c.Was.Medium, Time: d.clock, Serial: d.nextSerial()})
		}
		return
	}
	at := scalar.Recipient{Person: c.Person, Address: scalar.Address{Key: c.Is.Address, Spelled: c.Is.Address, Medium: c.Is.Medium}}
	if c.Has(consentlog.Created) || d.record().DeletedSince(c.Person) != 0 {
		d.noteLiving(c.Person)
	}
	d.recognise(at)
	if c.Was.Address == 0 {
		d.completeAddress(v, at)
	}
	d.noteArrival(v, &c)
	d.followAttributes(v, &c, at)
	for part := range channelplan.RowParts {
		if v.rows.Parts[part].No != nil {
			d.followRows(v, &c, at, part)
		}
	}
}

// noteLiving ends the deletion and the merges of an id that a contact has.
func (d *draft) noteLiving(person int64) {
	if d.record().DeletedSince(person) != 0 {
		d.add(tables.Fact{Kind: tables.Recreation, Person: person, Time: d.clock, Serial: d.nextSerial()})
	}
	for _, target := range d.record().Targets(person) {
		d.add(tables.Fact{Kind: tables.Separation, Person: person, Other: target, Time: d.clock, Serial: d.nextSerial()})
	}
}

// timeOf returns when a change was made. One without a time of its own overrules the choices of its person and its address.
func (d *draft) timeOf(c *consentlog.Change, f *tables.Fact) int64 {
	if c.Has(consentlog.IsMessage | consentlog.IsVersion) {
		return min(c.Time, d.clock)
	}
	return d.timeAsLatest(f, []int64{c.Person, c.Is.Address})
}

// noteArrival dates a no against the opt-ins at its address, and a move against the opt-outs that others have made there.
func (d *draft) noteArrival(v *view, c *consentlog.Change) {
	hasMoved := c.Is.Address != c.Was.Address
	renews := c.Has(consentlog.IsMessage) && c.Has(consentlog.Assigned)
	beginsNo := c.Is.OfAttributes == no && (hasMoved || renews || c.Was.OfAttributes != no) ||
		v.rows.Listed != nil && v.byPerson[c.Person].rowsDecline
	for part, is := range c.Is.OfRows {
		beginsNo = beginsNo || is == no && v.rows.Declines != nil && (hasMoved || c.Was.OfRows[part] != no)
	}
	needsNote := func(f tables.Fact) bool {
		isOptOutOfOther := (f.Kind == tables.Unsubscribe || f.Kind == tables.Complaint) && f.Person != 0 && f.Person != c.Person
		return beginsNo && f.Lifts() || hasMoved && isOptOutOfOther
	}
	_, isNoted := d.on(v).DeclinedSince(c.Person, c.Is.Address)
	if c.Is.Address == 0 || !slices.ContainsFunc(d.row(c.Is.Address), needsNote) && (!isNoted || !beginsNo) {
		return
	}
	note := tables.Fact{Kind: tables.Arrival, Channel: v.name(), Person: c.Person, Address: c.Is.Address, Medium: c.Is.Medium, Serial: d.nextSerial()}
	note.Time = d.timeOf(c, &note)
	if hasMoved {
		note.Time = d.timeAsLatest(&note, []int64{c.Is.Address})
	}
	d.add(note)
}

// lastValue returns the latest withdrawal, yes or lapse under an id, or the zero Fact. part is a Fact.Part.
func (d *draft) lastValue(v *view, person int64, part tables.Traits) (last tables.Fact) {
	for f := range d.on(v).Facts(person) {
		isValue := f.Kind == tables.Withdrawal || f.Kind == tables.Consent || f.Kind == tables.Lapse
		if f.Kind == tables.Release {
			last = tables.Fact{}
		} else if isValue && f.Part() == part && f.Other == 0 {
			last = *f
		}
	}
	return last
}

func (d *draft) followAttributes(v *view, c *consentlog.Change, at scalar.Recipient) {
	was, is := c.Was.OfAttributes, c.Is.OfAttributes
	isAssigned, isDated := c.Has(consentlog.Assigned), c.Has(consentlog.IsMessage|consentlog.IsVersion)
	last := d.lastValue(v, c.Person, 0)
	f := v.withdrawal(at)
	f.Time = d.timeOf(c, &f)
	switch {
	case is == neverAsked && was == yes:
		f.Kind, f.Reason, f.Topic, f.Address = tables.Lapse, "", "", 0
	case is == yes:
		// A provider's opt-ins have dates. A restore forgets when values were written, so the shard may take a message from before the no.
		isStale := was != no && isDated && last.Kind == tables.Withdrawal && last.Time > f.Time
		isNew := was != yes && (isAssigned || !c.Has(consentlog.Created)) // a new contact may meet the consent by lacking its attributes
		isRepeated := isAssigned && c.Writer != change.ByMerge && last.Kind == tables.Withdrawal
		if c.Writer != change.ByProvider && !isStale && (isNew || isRepeated) {
			d.addYes(v, f)
		}
		return
	case is != no:
		return
	case was == yes && (!isAssigned || v.consent.IsConfirmation && c.Is.Address != c.Was.Address):
		f.Reason, f.Address = tables.ReasonUnconfirmed, 0 // nobody has said no at the new address
	case was == no:
		if !isAssigned || !c.Has(consentlog.IsMessage) || last.Kind != tables.Withdrawal || last.Time >= f.Time {
			return
		}
	case was != yes && last.Kind == 0 && !c.Has(consentlog.HadConsented):
		return
	}
	// A shop writes its opt-outs into the consent too, and they have better dates.
	isAtShop := func(old tables.Fact) bool {
		return old.Kind == tables.Unsubscribe && !old.Is(tables.Inherited) && d.isShop(old.Origin)
	}
	if f.Kind != tables.Withdrawal || !slices.ContainsFunc(d.on(v).Against(c.Person, c.Is.Medium), isAtShop) {
		f.Serial = d.nextSerial()
		d.add(f)
	}
}

func (d *draft) followRows(v *view, c *consentlog.Change, at scalar.Recipient, part channelplan.RowPart) {
	was, is, hasNewRows := c.Was.OfRows[part], c.Is.OfRows[part], c.Has(consentlog.HasNewRows)
	last := d.lastValue(v, c.Person, traitsOfPart[part])
	f := v.withdrawalInRows(at, part)
	f.Time = d.timeAsLatest(&f, []int64{c.Person, c.Is.Address})
	if h := v.byPerson[c.Person]; part == channelplan.LastEvents && h.answeredAt != 0 && h.saysNo == (is == no) {
		f.Time, f.Traits = h.answeredAt, f.Traits|tables.Dated
	}
	renews := hasNewRows && f.Is(tables.Dated) && last.Kind == tables.Withdrawal && f.Time > last.Time
	switch {
	case is == neverAsked && was == yes:
		f.Kind, f.Reason, f.Topic, f.Address = tables.Lapse, "", "", 0
	case is == yes:
		// A contact that is loaded again without its events, or with only the earlier ones, has said nothing new.
		isOutdated := was == neverAsked && f.Is(tables.Dated) && last.Kind == tables.Withdrawal && last.Is(tables.Dated) && f.Time <= last.Time
		isByLackingRows := c.Has(consentlog.Created) && (!hasNewRows || part == channelplan.OptOuts)
		if was != yes && !isOutdated && !isByLackingRows || renews {
			d.addYesInRows(v, f)
		}
		return
	case is != no, was == no && !renews, was == neverAsked && last.Kind == 0:
		return
	case was == yes && v.rows.ReadsAddress && !hasNewRows && c.Is.Address != c.Was.Address:
		f.Reason, f.Address = tables.ReasonUnconfirmed, 0
	}
	f.Serial = d.nextSerial()
	d.add(f)
}

// addYesInRows also answers the withdrawals of the parts that only an earlier definition of the consent had, since nothing else could.
func (d *draft) addYesInRows(v *view, f tables.Fact) {
	d.addYes(v, f)
	for part, conditions := range v.rows.Parts {
		if conditions.No == nil {
			f.Traits = f.Traits&^tables.PartOfConsent | traitsOfPart[part]
			d.addYes(v, f)
		}
	}
}

// addYes takes the withdrawal that the same values would be if they said no.
func (d *draft) addYes(v *view, f tables.Fact) {
	f.Kind, f.Reason, f.Topic = tables.Consent, "", ""
	if !d.isNearWithdrawal(v, &f) {
		return
	}
	f.Serial = d.nextSerial()
	if d.on(v).WouldLift(f) {
		f.Traits |= tables.Lifting
	}
	d.add(f)
}

// isNearWithdrawal also counts those that something else has lifted, since that may be taken back.
func (d *draft) isNearWithdrawal(v *view, yes *tables.Fact) bool {
	rules := d.on(v)
	keys := append(d.record().Kin(yes.Person), yes.Address)
	for f := range rules.Facts(yes.Address) {
		if f.Kind == tables.Deletion {
			keys = append(keys, d.record().Kin(f.Person)...)
		}
	}
	for _, key := range keys {
		for f := range rules.Facts(key) {
			if f.Kind == tables.Withdrawal && f.Part() == yes.Part() {
				return true
			}
		}
	}
	return false
}

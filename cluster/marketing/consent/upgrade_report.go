package consent

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
)

// addressFates collects an Outcome over the tables.
type addressFates struct {
	byKey  map[int64]addressFate
	lifted map[string]int
}

type addressFate struct {
	isOverruled bool // on some channel
	isMatched   bool // on some channel
}

func (r Record) storeOld(ctx context.Context, reports []Report) (total Outcome, _ error) {
	if len(reports) == 0 {
		return total, nil
	}
	// The stored choices decide the times of these, and a channel may just have been declared through another node.
	if err := cmp.Or(r.node.SyncCatalog(ctx), r.open(ctx)); err != nil {
		return total, err
	}
	total.Lifted = map[string]int{}
	clock := r.node.Clock(r.base)
	for i := range reports {
		reports[i].arrived = clock
	}
	for some := range slices.Chunk(reports, ReportsAtOnce) {
		if err := r.resolve(ctx, some); err != nil {
			return total, err
		}
		var concerned []string
		fates := addressFates{byKey: map[int64]addressFate{}, lifted: total.Lifted}
		err := r.editAll(ctx, func(e *edit) error {
			ids, err := r.addReports(ctx, e, some, fates)
			concerned = append(concerned, ids...)
			return err
		})
		if err != nil {
			return total, err
		}
		total.add(fates)
		if err := r.followMerges(ctx, concerned); err != nil {
			return total, err
		}
	}
	return total, nil
}

// addReports adds those of some reports that are for the table of an edit. It returns the ids of their contacts.
func (r Record) addReports(ctx context.Context, e *edit, all []Report, fates addressFates) (ids []string, _ error) {
	reports := slices.DeleteFunc(slices.Clone(all), func(report Report) bool { return !report.isFor(e.name) })
	ch, err := r.declared(e.name)
	if ch == nil && err == nil {
		reports, err = r.atPresentAddresses(ctx, reports)
	}
	if err != nil {
		return nil, err
	}
	ids = contactsOf(reports)
	named, err := ch.read(ctx, ids)
	if err != nil {
		return nil, err
	}
	var keys []int64
	rest := named
	for i := range reports {
		report := &reports[i]
		if report.Contact != "" {
			own := rest[0].Address
			if report.At.Key == 0 && report.Covers(own.Medium) {
				report.At = own
			}
			report.isForFormerAddress = own.Key != 0 && own.Key != report.At.Key
			rest = rest[1:]
		}
		if report.isForHolders() || report.IsOfErased {
			keys = append(keys, report.At.Key)
		}
	}
	holders, idsOfHolders, err := r.holdersFor(ctx, ch, keys)
	if err != nil {
		return nil, err
	}
	counted := map[int64]bool{0: true}
	for i := range reports {
		report := &reports[i]
		e.addReport(report, holders[report.At.Key])
		ids = append(ids, report.Others...)
		if !counted[report.At.Key] {
			counted[report.At.Key] = true
			fates.note(e, report, len(holders[report.At.Key]))
			fates.countLifted(e, report, holders[report.At.Key])
		}
	}
	for _, c := range named {
		e.readdress(c.Recipient)
	}
	return append(ids, idsOfHolders...), nil
}

// atPresentAddresses repeats each statement about a contact for the addresses that the contact has on the declared channels. It is for a
// table without a channel. A later channel could not find these addresses once the contact is deleted.
func (r Record) atPresentAddresses(ctx context.Context, reports []Report) ([]Report, error) {
	ofContacts := slices.DeleteFunc(slices.Clone(reports), func(report Report) bool { return !report.isOfWholeContact })
	if len(ofContacts) == 0 {
		return reports, nil
	}
	channels, err := r.channels()
	if err != nil {
		return nil, err
	}
	var addressed []Report
	hasAddress := map[string]bool{}
	isRead := map[string]bool{}
	for _, ch := range channels {
		if isRead[ch.definition.Address] {
			continue
		}
		isRead[ch.definition.Address] = true
		contacts, err := ch.read(ctx, contactsOf(ofContacts))
		if err != nil {
			return nil, err
		}
		for i, report := range ofContacts {
			report.At = contacts[i].Address
			if report.At.Key != 0 {
				addressed = append(addressed, report)
				hasAddress[report.Contact] = true
			}
		}
	}
	return append(slices.DeleteFunc(reports, func(report Report) bool { return report.isOfWholeContact && hasAddress[report.Contact] }), addressed...), nil
}

// holdersFor is readHolders for the channel of a table. Without one it asks all channels, since a later one cannot tell who had an address.
func (r Record) holdersFor(ctx context.Context, ch *channel, keys []int64) (_ map[int64][]contact, ids []string, _ error) {
	if ch != nil || len(keys) == 0 {
		return ch.readHolders(ctx, keys, 1)
	}
	channels, err := r.channels()
	all := map[int64][]contact{}
	isAsked := map[string]bool{}
	for _, other := range channels {
		if isAsked[other.definition.Address] || !other.isIndexed() {
			continue
		}
		isAsked[other.definition.Address] = true
		holders, some, err := other.readHolders(ctx, slices.Clone(keys), 1)
		if err != nil {
			return nil, nil, err
		}
		for key, contacts := range holders {
			all[key] = append(all[key], contacts...)
		}
		ids = append(ids, some...)
	}
	return all, ids, err
}

func (o *Outcome) add(fates addressFates) {
	for _, fate := range fates.byKey {
		if fate.isOverruled {
			o.Overruled++
		}
		if !fate.isMatched {
			o.Unmatched++
		}
	}
}

func (f addressFates) note(e *edit, report *Report, holders int) {
	refuses := e.standing(scalar.Recipient{Address: report.At}).Deciding(false).Refuses()
	key := report.At.Key
	if report.isOfWholeContact {
		key = personKey(report.Contact)
	}
	fate := f.byKey[key]
	fate.isOverruled = fate.isOverruled || refuses != report.Refuses()
	fate.isMatched = fate.isMatched || report.Contact != "" || holders > 0
	f.byKey[key] = fate
}

func (f addressFates) countLifted(e *edit, report *Report, holders []contact) {
	if report.Kind != tables.Subscribe {
		return
	}
	kinds := map[tables.ChoiceKind]bool{}
	for _, c := range append(slices.Clip(holders), contact{Recipient: scalar.Recipient{Address: report.At}}) {
		left := e.standing(c.Recipient).Refusals()
		for _, refusal := range e.stored.Standing(c.Recipient).Refusals() {
			if !slices.Contains(left, refusal) {
				kinds[refusal.Kind] = true
			}
		}
	}
	for kind := range kinds {
		f.lifted[kind.String()]++
	}
}

func (e *edit) addReport(report *Report, holders []contact) {
	recipients := []scalar.Recipient{{Address: report.At}}
	if report.Contact != "" {
		recipients[0].Person = personKey(report.Contact)
	}
	for _, id := range report.Others {
		recipients = append(recipients, scalar.Recipient{Person: personKey(id), Address: report.At})
	}
	for i := 0; i < len(holders) && report.isForHolders(); i++ {
		if e.wasListedBefore(report, holders[i]) {
			continue
		}
		if !e.isStoredAtAddress(report) || report.IsStatement && e.choices(holders[i].Person).Knows(report.Choice) {
			recipients = append(recipients, holders[i].Recipient)
		}
	}

	c := report.Choice
	c.Origin = shortened(c.Origin)
	c.Topic = shortened(c.Topic)
	// A choice from the future would outlast those that really come later.
	c.Time = min(c.Time, e.clock)
	switch {
	case c.Kind == tables.Subscribe, c.IsOfAddress():
	case c.IsOptIn() && report.isForHolders() && len(holders) == 1:
		c.Person = holders[0].Person
	default:
		c.Person = recipients[0].Person
	}
	if report.IsLatest {
		c = e.asLatest(c, recipients...)
		c.IsRepeat = c.IsReaction() && slices.ContainsFunc(e.standing(recipients[0]).Refusals(), tables.Choice.IsReaction)
	} else if c.Refuses() && c.Origin != "" {
		c = e.asLatestInSecond(c, recipients[0])
	}
	c = e.recordedOnce(report, c, recipients)
	// The address may have subscribed since, before anybody knew whose it is.
	lifter, lifted := e.standing(recipients[0]).Address.Lifter(c, report.At.Medium)
	if c.Refuses() && lifted && lifter.Kind == tables.Subscribe {
		if !report.isForFormerAddress {
			// The address keeps it, in case that SUBSCRIBE is taken back.
			if lifter.Person == 0 {
				c.Person = 0
				e.record(c, scalar.Recipient{Address: report.At})
			}
			return
		}
		// If the contact was still there at that time, their own row has the SUBSCRIBE too.
		recipients = recipients[:1]
	}
	for _, r := range recipients {
		if c.Refuses() && c.Person != 0 && c.Person != r.Person {
			e.shareWithHousemate(c, r)
		} else {
			e.record(c, r)
		}
	}
	// A SUBSCRIBE is for everybody at its address. A copy in the name of its contact also lifts their refusals at former addresses.
	if c.Kind == tables.Subscribe && report.Contact != "" {
		c.Person = recipients[0].Person
		c.Address = report.At.Key
		c.Medium = report.At.Medium
		e.add(c.Person, c)
	}
}

// isStoredAtAddress says whether an address has a dated refusal already. That has gone to the holders of the time, and is not about later ones.
func (e *edit) isStoredAtAddress(report *Report) bool {
	return report.Refuses() && !report.IsLatest && slices.ContainsFunc(e.storedChoices(report.At.Key).All, func(old tables.Choice) bool {
		isOriginal := old.Person == 0 && !old.IsAdopted
		return isOriginal && report.isStoredAs(old)
	})
}

// wasListedBefore says whether a list without dates only repeats a refusal that an address had before a contact got it.
func (e *edit) wasListedBefore(report *Report, holder contact) bool {
	if !report.IsUndated {
		return false
	}
	earlier := slices.DeleteFunc(e.storedChoices(report.At.Key).StandingAnywhere(), func(c tables.Choice) bool {
		return c.Kind != report.Kind || c.Person != 0 || c.IsAdopted
	})
	return len(earlier) > 0 && !slices.ContainsFunc(earlier, e.choices(holder.Person).Knows)
}

// shareWithHousemate gives a person's refusal to another contact at its address. The copy names nobody. Otherwise it would pass for
// one under a former id, and the housemate's opt-in or deletion would change the original.
func (e *edit) shareWithHousemate(refusal tables.Choice, housemate scalar.Recipient) {
	refusal.Person = 0
	refusal.Address = housemate.Address.Key
	refusal.Medium = housemate.Address.Medium
	e.add(housemate.Person, refusal)
}

// asLatestInSecond dates a provider's refusal. Most give whole seconds, so it may have followed a subscription in its second.
func (e *edit) asLatestInSecond(refusal tables.Choice, r scalar.Recipient) tables.Choice {
	second := refusal.Time
	s := e.standing(r)
	for _, old := range slices.Concat(s.Address.All, s.Person.All) {
		if !old.Refuses() && old.Kind != tables.Consent && !old.IsIntent() && old.Time-old.Time%calendar.Second == second {
			refusal.Time = max(refusal.Time, old.Time)
		}
	}
	return refusal
}

// recordedAt gives a new choice about some recipients its time of recording.
func (e *edit) recordedAt(clock int64, c tables.Choice, recipients []scalar.Recipient) tables.Choice {
	c.Recorded = clock
	// It must not pass for one that was taken back, whatever the clocks say.
	for _, r := range recipients {
		for _, tombstone := range slices.Concat(e.choices(r.Person).TakenBack, e.choices(r.Address.Key).TakenBack) {
			c.Recorded = max(c.Recorded, tombstone.Recorded+1)
		}
	}
	return c
}

// recordedOnce is recordedAt for the choice of a dated report. A message or an event that comes again is the same choice. A statement
// is a new one, since it may be the right file after a wrong one, until a folded choice stands for its repetitions.
func (e *edit) recordedOnce(report *Report, c tables.Choice, recipients []scalar.Recipient) tables.Choice {
	if c.Recorded != 0 {
		return c
	}
	for _, key := range []int64{recipients[0].Person, report.At.Key} {
		for _, stored := range e.choices(key).All {
			if c.Repeats(stored) && (!report.IsStatement || stored.SpansRecordings()) {
				c.Recorded = stored.Recorded
				c.FoldedSince = stored.FoldedSince
				return c
			}
		}
	}
	return e.recordedAt(report.arrived, c, recipients)
}

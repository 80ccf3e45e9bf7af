package consent

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
)

// Report is a choice as a statement, a provider or an event tells it.
type Report struct {
	// Choice needs no Person and no Address. Its Medium counts if it has an Origin.
	tables.Choice
	// IsLatest says that it has no time, and overrules what is stored.
	IsLatest bool
	// IsStatement says that it is no retry of a message or an event.
	IsStatement bool
	Channels    []string // nil for all, including later ones

	// At is its address. If that is blank, it is the one that Contact has on each channel.
	At scalar.Address
	// Contact is who has made it. If that is not known, it stays with all who have the address.
	Contact string
	// Others are further contacts with whom it stays.
	Others []string

	isOfWholeContact   bool  // a statement has named Contact, and no address
	isOfErased         bool  // it had a Contact, who is erased
	isForFormerAddress bool  // Contact has another one than At on the channel at hand
	arrived            int64 // ms; the same for all channels
}

// Outcome counts the addresses of some reports. Each counts once, whatever the number of its channels. For a statement
// about contacts on all channels, it counts the contacts.
type Outcome struct {
	Overruled int            // a later choice says the opposite
	Unmatched int            // no contact has them
	Lifted    map[string]int // by the kind of the refusal that a SUBSCRIBE has ended
}

// addressFates collects an Outcome over the tables.
type addressFates struct {
	byKey  map[int64]addressFate
	lifted map[string]int
}

type addressFate struct {
	isOverruled bool // on some channel
	isMatched   bool // on some channel
}

// ReportsAtOnce bounds the ids of one read, and the rows of one edit. A report takes about 2 KiB while it is stored.
const ReportsAtOnce = 1 << 14

// Store records some reports, which it may change.
func (r Record) Store(ctx context.Context, reports []Report) (total Outcome, _ error) {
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

func contactsOf(reports []Report) (ids []string) {
	for i := range reports {
		if id := reports[i].Contact; id != "" {
			ids = append(ids, id)
		}
	}
	return ids
}

// resolve gives reports the current ids of their contacts, and takes those of erased ones out.
func (r Record) resolve(ctx context.Context, reports []Report) error {
	ctx = linearizable(ctx)
	ids := contactsOf(reports)
	if len(ids) == 0 {
		return nil
	}
	current, err := identity.Of(r.node, r.schema()).Current(ctx, ids)
	if err != nil {
		return err
	}
	deletions, err := r.node.Deletions(ctx, r.schema(), current)
	for i := range reports {
		report := &reports[i]
		if report.Contact == "" {
			continue
		}
		report.Contact = current[0]
		current = current[1:]
		if d := deletions[report.Contact]; d.Lasting && !d.Returned {
			report.Contact = ""
			report.isOfErased = true
		}
		report.isOfWholeContact = report.IsStatement && report.Channels == nil && report.Contact != "" && report.At.Key == 0
	}
	return err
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
		if report.isForHolders() || report.isOfErased {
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

func (r *Report) isFor(table string) bool {
	return r.Channels == nil || slices.Contains(r.Channels, table)
}

// isForHolders says whether a report is about all contacts that have its address. An erased person's choice stays with the address
// alone, as it would if it had arrived before the erasure.
func (r *Report) isForHolders() bool {
	return r.Contact == "" && !r.isOfErased || r.Kind == tables.Subscribe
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

// isStoredAs says whether a stored choice is that of a dated report. asLatestInSecond may have moved that of a provider.
func (r *Report) isStoredAs(c tables.Choice) bool {
	isSameTime := c.Time == r.Time || r.Origin != "" && c.Time-c.Time%calendar.Second == r.Time
	return isSameTime && c.Kind == r.Kind && c.Origin == shortened(r.Origin) && c.Topic == shortened(r.Topic)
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

// shortened replaces a text that is too long for a choice by its hash.
func shortened(text string) string {
	if len(text) <= tables.MaxChoiceText {
		return text
	}
	return strconv.FormatUint(xxh3.HashString(text), 36)
}

// presetOf returns nil for a source without one.
func presetOf(src *catalog.Source) *preset.Preset { return preset.Named(src.Options["preset"]) }

// FromProvider returns the report of a choice that a source with a preset has got, as yet without a contact.
func (r Record) FromProvider(src *catalog.Source, c preset.Choice) Report {
	report := Report{At: scalar.AddressOf([]byte(c.Address))}
	report.Choice = tables.Choice{Kind: tables.KindOfRefusal(c.Reason), Reason: c.Reason, Origin: src.Name, Topic: c.Topic, Time: c.Time, Medium: scalar.Email}
	switch c.Reason {
	case preset.Subscribed:
		report.Kind = tables.OptIn
		if presetOf(src).HasAudiences {
			report.Kind = tables.SignUp
		}
	case preset.Unblocked:
		report.Kind = tables.Unblock
	}
	if c.IsPhone {
		report.Medium = scalar.Phone
	}
	report.Channels = r.channelsOf(namingOfProvider(src, report.Choice, c.Campaign))
	return report
}

package consent

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/consentlog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
)

// A report becomes one fact for each of its channels and addresses. That names its contact, or else the only holder of its address. Each
// further holder is bound to it by a fact in their own row.

// Store records some reports, which it may change.
func (r Record) Store(ctx context.Context, reports []Report) (total Outcome, err error) {
	if len(reports) == 0 {
		return total, nil
	}
	if isDone, err := r.tryOldWriter(func() error { total, err = r.storeOld(ctx, reports); return err }); isDone {
		return total, err
	}
	total = Outcome{Lifted: map[string]int{}}
	for some := range slices.Chunk(reports, ReportsAtOnce) {
		if err := r.resolve(ctx, some); err != nil {
			return total, err
		}
		a, err := r.call(ctx, reportsRequest{some})
		if err != nil {
			return total, err
		}
		total.Overruled += a.Outcome.Overruled
		total.Unmatched += a.Outcome.Unmatched
		for kind, addresses := range a.Outcome.Lifted {
			total.Lifted[kind] += addresses
		}
		ids := contactsOf(some)
		for i := range some {
			ids = append(ids, some[i].Others...)
		}
		if err := r.followMerges(ctx, ids); err != nil {
			return total, err
		}
	}
	return total, nil
}

type reportsRequest struct{ Reports []Report }

// reporting stores the reports of one request.
type reporting struct {
	*draft
	serial  int64
	deleted map[int64][]consentlog.Tombstone // by address
	outcome *Outcome
	fates   map[int64]fate // by address, or by person if a statement has named only that
}

type fate struct{ isOverruled, isMatched bool }

func (q reportsRequest) apply(d *draft, a *reply) error {
	a.Outcome.Lifted = map[string]int{}
	s := &reporting{draft: d, outcome: &a.Outcome, fates: make(map[int64]fate, len(q.Reports))}
	if err := s.read(q.Reports); err != nil {
		return err
	}
	s.serial = d.nextSerial()
	for i := range q.Reports {
		s.addReport(&q.Reports[i])
		if err := d.flushAheadIfFull(); err != nil {
			return err
		}
	}
	for _, v := range s.views {
		if err := d.closeComputedAddresses(v, maps.Keys(s.fates)); err != nil {
			return err
		}
	}
	for _, f := range s.fates {
		if f.isOverruled {
			a.Outcome.Overruled++
		}
		if !f.isMatched {
			a.Outcome.Unmatched++
		}
	}
	return d.await()
}

// read finds the contacts of some reports and the holders of their addresses, living or deleted.
func (s *reporting) read(reports []Report) error {
	for _, v := range s.views {
		var ids []string
		var addresses []int64
		for i := range reports {
			if report := &reports[i]; report.isFor(v.name()) && report.Contact != "" {
				ids = append(append(ids, report.Contact), report.Others...)
			} else if report.isFor(v.name()) {
				ids = append(ids, report.Others...)
			}
		}
		if err := v.loadIDs(s.ctx, ids); err != nil {
			return err
		}
		for i := range reports {
			if reports[i].isFor(v.name()) {
				addresses = append(addresses, v.addressOf(&reports[i]).Key)
			}
		}
		if err := v.loadAddresses(s.ctx, addresses); err != nil {
			return err
		}
	}
	var vacant []int64
	for i := range reports {
		report := &reports[i]
		isHeld := func(v *view) bool { return report.isFor(v.name()) && v.byAddress[report.At.Key] != nil }
		if report.isForHolders() && report.Refuses() && !report.IsOfAddress() && len(s.views) > 0 && !slices.ContainsFunc(s.views, isHeld) {
			vacant = append(vacant, report.At.Key)
		}
	}
	tombstones, err := node.DeletedRecipients(s.ctx, s.node, s.bound.sch, vacant)
	s.deleted = map[int64][]consentlog.Tombstone{}
	for _, t := range tombstones {
		s.deleted[t.Address] = append(s.deleted[t.Address], t)
	}
	return err
}

// addressOf returns the address that a report concerns on the channel. It may be blank.
func (v *view) addressOf(report *Report) scalar.Address {
	if report.At.Key != 0 || report.Contact == "" {
		return report.At
	}
	if own := v.byPerson[personKey(report.Contact)].Address; report.Covers(own.Medium) {
		return own
	}
	return scalar.Address{}
}

func (s *reporting) addReport(report *Report) {
	channels := report.Channels
	if channels == nil {
		channels = []string{""}
	}
	for _, channel := range channels {
		views := slices.DeleteFunc(slices.Clone(s.views), func(v *view) bool { return channel != "" && v.name() != channel })
		if channel != "" && s.schema().Refusals(channel) == 0 { // a source may name a channel that has never existed
			continue
		}
		var addresses []scalar.Address
		for _, v := range views {
			if a := v.addressOf(report); a.Key != 0 && !slices.Contains(addresses, a) {
				addresses = append(addresses, a)
			}
		}
		if addresses == nil {
			addresses = append(addresses, report.At)
		}
		f := s.factOf(report, channel, addresses, views)
		for _, at := range addresses {
			s.addAt(report, f, at, views)
		}
	}
}

// factOf returns the fact of a report, as yet without an address.
func (s *reporting) factOf(report *Report, channel string, addresses []scalar.Address, views []*view) tables.Fact {
	f := tables.Fact{
		Kind: report.Kind, Medium: report.Medium, Serial: s.serial, Channel: channel,
		Reason: report.Reason, Origin: shortened(report.Origin), Topic: shortened(report.Topic),
		Time: min(report.Time, s.clock), // a choice from the future would outlast those that really come later
	}
	if report.Contact != "" {
		f.Person = personKey(report.Contact)
	}
	if report.IsUndated {
		f.Traits |= tables.Undated
	}
	keys := []int64{f.Person}
	for _, at := range addresses {
		keys = append(keys, at.Key, at.Spelled)
		for _, v := range views {
			for _, h := range v.byAddress[at.Key] {
				keys = append(keys, h.Person)
				if f.Lifts() {
					s.dateDecline(v, h)
				}
			}
		}
	}
	switch {
	case report.IsLatest:
		f.Time, f.Traits = s.timeAsLatest(&f, keys), f.Traits|tables.MadeNow
		if report.IsReaction() && s.hasReacted(&f, addresses[0], views) {
			f.Traits |= tables.Repeat
		}
	case f.Refuses() && f.Origin != "":
		// Most providers give whole seconds, so it may have followed a subscription in its second.
		second := f.Time
		for _, key := range keys {
			for _, old := range s.row(key) {
				if old.Lifts() && old.Time-old.Time%calendar.Second == second {
					f.Time = max(f.Time, old.Time)
				}
			}
		}
	}
	return f
}

// dateDecline notes since when a holder has said no, before the first choice that could be later.
func (s *reporting) dateDecline(v *view, h holder) {
	if _, isNoted := s.on(v).DeclinedSince(h.Person, h.Address.Key); v.declines(h) && !isNoted {
		s.add(tables.Fact{
			Kind: tables.Arrival, Channel: v.name(), Person: h.Person, Address: h.Address.Key, Medium: h.Address.Medium,
			Time: min(cmp.Or(h.writtenBy, s.clock), s.clock), Serial: s.serial,
		})
	}
}

func (s *reporting) hasReacted(f *tables.Fact, at scalar.Address, views []*view) bool {
	if s.row(f.Person) == nil && s.row(at.Key) == nil {
		return false
	}
	isReaction := func(old tables.Fact) bool { return old.Choice(0).IsReaction() }
	standsOn := func(channel string) bool {
		return slices.ContainsFunc(s.record().On(channel).Refusals(scalar.Recipient{Person: f.Person, Address: at}, nil, false), isReaction)
	}
	return standsOn(f.Channel) || f.Channel == "" && slices.ContainsFunc(views, func(v *view) bool { return standsOn(v.name()) })
}

func (s *reporting) addAt(report *Report, f tables.Fact, at scalar.Address, views []*view) {
	if f.Address = at.Key; at.Key != 0 {
		f.Medium = at.Medium
	}
	key := at.Key
	if report.IsStatement && report.Channels == nil && report.Contact != "" && report.At.Key == 0 {
		key = f.Person
	}
	_, isCounted := s.fates[key]
	var before [][]tables.Fact
	if f.Kind == tables.Subscribe && !isCounted {
		before = s.refusalsAt(at, views)
	}
	s.addFacts(report, f, at, views)
	if key == 0 || isCounted && key == at.Key {
		return
	}
	fate := s.fates[key]
	fate.isMatched = fate.isMatched || report.Contact != "" || report.Others != nil || slices.ContainsFunc(views, func(v *view) bool { return v.byAddress[at.Key] != nil })
	fate.isOverruled = fate.isOverruled || (!f.Refuses() || !report.IsLatest) && at.Key != 0 && s.isOverruled(&f, at, views)
	s.fates[key] = fate
	if before != nil {
		s.countLifted(before, s.refusalsAt(at, views))
	}
}

// isOverruled says whether an address ends otherwise than a fact says, on some channel.
func (s *reporting) isOverruled(f *tables.Fact, at scalar.Address, views []*view) bool {
	differs := func(channel string, holders []reach.Holder) bool {
		closing := s.record().On(channel).Refusals(scalar.Recipient{Address: at}, holders, false)
		return f.Refuses() != slices.ContainsFunc(closing, func(r tables.Fact) bool { return !r.Choice(0).IsConsentValue() })
	}
	if len(views) == 0 {
		return differs(f.Channel, nil)
	}
	return slices.ContainsFunc(views, func(v *view) bool { return differs(v.name(), v.forRules(v.byAddress[at.Key])) })
}

// refusalsAt returns those of an address, and those of each holder.
func (s *reporting) refusalsAt(at scalar.Address, views []*view) (all [][]tables.Fact) {
	for _, v := range views {
		rules, holders := s.on(v), v.byAddress[at.Key]
		all = append(all, v.closing(rules, at.Key, holders))
		if at.Spelled != at.Key {
			all = append(all, rules.Closing(at.Spelled, nil))
		}
		for _, h := range holders {
			all = append(all, rules.Against(h.Person, at.Medium))
		}
	}
	return all
}

func (s *reporting) countLifted(before, after [][]tables.Fact) {
	kinds := map[tables.ChoiceKind]bool{}
	for i := range before {
		for _, refusal := range before[i] {
			if !slices.Contains(after[i], refusal) {
				kinds[refusal.Kind] = true
			}
		}
	}
	for kind := range kinds {
		s.outcome.Lifted[kind.String()]++
	}
}

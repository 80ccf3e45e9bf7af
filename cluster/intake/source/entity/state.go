package entity

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// state is one entity while a batch works on it.
type state struct {
	preset.Entity
	key     identity.Key
	reports []*Report

	entry       identity.Entry // its Time is the version of the newest report that has named the owner; 0 before the first
	note        note
	formerOwner string
	events      []*event
	copies      map[eventKey][]*event // of the events with an id; there are several if several contacts have one
	duplicates  uint64

	steps      map[int64][]preset.Step  // by version; see steps.go
	superseded map[*preset.Message]bool // the updates that a stored one follows
}

type eventKey struct {
	target int
	id     uint64
}

// event is an event as it is to be.
type event struct {
	eval.ContactEvent
	place   // its holder is empty if it is not stored
	stored  storedAs
	changed bool
	removed bool
}

// storedAs is what finds an event in its shard.
type storedAs struct {
	id   uint64
	time int64
	hash uint64
}

func (e *event) key() eventKey { return eventKey{e.target, e.ID} }

func (s *state) addStored(e *event) {
	s.events = append(s.events, e)
	// An event type without an ID has stored each repetition.
	e.removed = slices.ContainsFunc(s.copies[e.key()], func(other *event) bool { return other.holder == e.holder })
	if e.ID != 0 && !e.removed {
		s.index(e)
	}
}

func (s *state) index(e *event) {
	if s.copies == nil {
		s.copies = map[eventKey][]*event{}
	}
	s.copies[e.key()] = append(s.copies[e.key()], e)
}

func (s *state) applyReports(targets []preset.Target) {
	// A merge of customers moves events, and leaves the entries.
	if len(s.events) > 0 && !slices.ContainsFunc(s.events, func(e *event) bool { return e.holder == s.entry.Owner }) {
		s.entry.Owner = s.events[0].holder
	}
	slices.SortStableFunc(s.reports, func(a, b *Report) int { return compareVersion(a.Message, b.Version, b.Subversion) })
	for _, r := range s.reports {
		s.apply(r, targets)
	}
	for _, r := range s.reports {
		r.Owner = s.entry.Owner
	}
}

func (s *state) apply(r *Report, targets []preset.Target) {
	isOutdated := s.hasNewerThan(r)
	if r.Aspect != "" {
		isOutdated = r.Version < s.note.Aspects[r.Aspect]
	}
	r.Outcome = Applied
	if isOutdated {
		r.Outcome = Outdated
	}
	for i := range targets {
		rows := slices.DeleteFunc(slices.Clone(r.Events), func(e Event) bool { return e.Row.Target != i })
		// An outdated report still adds what is lacking, unless a newer one may have taken that away.
		isOverruled := isOutdated && (r.Aspect != "" || targets[i].Coverage == preset.Exactly)
		if len(rows) > 0 && !isOverruled {
			s.applyRows(r, &targets[i], rows)
		}
	}
	s.noteVersion(r)
}

func (s *state) hasNewerThan(r *Report) bool {
	return compareVersion(r.Message, s.entry.Time, s.note.Subversion) < 0 || s.superseded[r.Message]
}

func (s *state) noteVersion(r *Report) {
	if r.Aspect != "" && r.Outcome == Applied {
		if s.note.Aspects == nil {
			s.note.Aspects = map[string]int64{}
		}
		s.note.Aspects[r.Aspect] = r.Version
	}
	if s.hasNewerThan(r) || r.Aspect != "" && r.Owner == "" {
		return
	}
	s.entry.Time = r.Version
	s.note.Subversion = r.Subversion
	s.note.EarlierSteps, s.note.Step = nil, preset.Step{}
	if r.Owner != "" {
		s.entry.Owner = r.Owner
		s.note.Guest = guestOf(r.Message)
	}
}

// applyRows applies the rows that a report has for one target.
func (s *state) applyRows(r *Report, target *preset.Target, rows []Event) {
	unnamed := s.unnamedBy(rows)
	loaded := s.loadedAmong(unnamed, target, rows)
	loaded = s.adopt(loaded, target, rows)
	for _, row := range rows {
		s.applyRow(r, target, row)
	}
	if r.Outcome != Applied || r.Partial || target.Coverage < preset.Exactly {
		return
	}
	for _, e := range loaded {
		e.removed = true
	}
	// Before the first version is noted, the stored events may be of a newer message than this.
	if s.entry.Time != 0 {
		for _, e := range s.unnamedBy(rows) {
			e.removed = true
		}
	}
}

// unnamedBy returns the events in the target of some rows whose ids none of them has.
func (s *state) unnamedBy(rows []Event) []*event {
	named := make(map[uint64]bool, len(rows))
	for _, row := range rows {
		named[row.ID] = true
	}
	return slices.DeleteFunc(slices.Clone(s.events), func(e *event) bool { return e.target != rows[0].Row.Target || e.removed || named[e.ID] })
}

// loadedAmong returns those of the unnamed events that did not come from the provider's webhooks, and so lack its ids.
func (s *state) loadedAmong(unnamed []*event, target *preset.Target, rows []Event) []*event {
	isFirst := s.entry.Time == 0 && target.Coverage != preset.Some && !slices.ContainsFunc(rows, s.has)
	if isFirst || target.Coverage == preset.TheOnly {
		return unnamed
	}
	return slices.DeleteFunc(unnamed, func(e *event) bool { return e.ID != 0 })
}

func (s *state) has(row Event) bool { return s.copies[eventKey{row.Row.Target, row.ID}] != nil }

// adopt lets loaded events stand for the rows that are not stored, and returns the others. It may change the ids of rows.
func (s *state) adopt(loaded []*event, target *preset.Target, rows []Event) []*event {
	for i := range rows {
		row := &rows[i]
		if s.has(*row) || row.Row.Void {
			continue
		}
		at := slices.IndexFunc(loaded, func(e *event) bool { return standsFor(e, row, target) })
		if at < 0 {
			continue
		}
		e := loaded[at]
		loaded = slices.Delete(loaded, at, at+1)
		if e.ID != 0 && target.Coverage == preset.TheOnly { // its writer may send it again under that id
			row.ID = e.ID
			continue
		}
		e.ID = row.ID
		s.index(e)
	}
	return loaded
}

// standsFor says whether a loaded event of an entity is the one that a row reports.
func standsFor(e *event, row *Event, target *preset.Target) bool {
	if target.Coverage == preset.Some {
		return e.Time == row.Time
	}
	line := valueOf(e.ContactEvent, target.LineKey)
	return line.Null() || equal(line, valueOf(row.ContactEvent, target.LineKey))
}

func (s *state) applyRow(r *Report, target *preset.Target, row Event) {
	copies := s.copies[eventKey{row.Row.Target, row.ID}]
	if row.Row.RecursAfter != "" && copies != nil && copies[0].Time != row.Time {
		if !s.hasAspect(row.Row.RecursAfter) {
			r.Outcome = Ambiguous
			return
		}
		row.ID = scalar.HashKey(fmt.Sprint(row.ID, "/", row.Time)) // it is stored, so the formula must not change
		copies = s.copies[eventKey{row.Row.Target, row.ID}]
	}
	if copies == nil && !row.Row.Void {
		e := &event{ContactEvent: row.ContactEvent, place: place{target: row.Row.Target}, changed: true}
		s.events = append(s.events, e)
		s.index(e)
	}
	for _, e := range copies {
		if r.Outcome == Applied {
			e.correct(row, target)
		}
		if !e.removed && (!e.changed || e.holder == "") {
			s.duplicates++
		}
	}
}

func (s *state) hasAspect(prefix string) bool {
	for aspect := range s.note.Aspects {
		if strings.HasPrefix(aspect, prefix) {
			return true
		}
	}
	return false
}

// correct gives an event the values that a row names. It keeps the others, such as the further columns of a file.
func (e *event) correct(row Event, target *preset.Target) {
	e.removed = row.Row.Void
	if !target.KeepsTime && e.Time != row.Time {
		e.Time = row.Time
		e.changed = true
	}
	for _, p := range row.Props {
		if !equal(valueOf(e.ContactEvent, p.Name), p.Value) {
			others := slices.DeleteFunc(e.Props, func(old eval.ContactProp) bool { return old.Name == p.Name })
			e.Props = slices.Concat(others, []eval.ContactProp{p})
			e.changed = true
		}
	}
}

func valueOf(e eval.ContactEvent, name string) schema.Value {
	for _, p := range e.Props {
		if p.Name == name {
			return p.Value
		}
	}
	return schema.Value{}
}

// equal compares two values of one property.
func equal(a, b schema.Value) bool {
	return a.Kind == b.Kind && a.I == b.I && a.F == b.F && a.S == b.S && slices.Equal(a.Set, b.Set)
}

package catalog

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Shards record the events of a type only while the schema says so (schema.EventFeed). So a trigger on events is made in two commands:
// the schema gets the feed, and then the trigger is stored, which is refused without it. The feed is removed after the last trigger. A
// crash in between leaves a feed that nobody reads, until a trigger of the base is dropped or replaced.

// OnEvent is what a trigger on events says before its receiver.
type OnEvent struct {
	bind.EventTrigger
	Needs *SelectList `json:"needs"` // what that names. It has no Text
}

// hasEventFeed says whether a schema has all events recorded that a trigger on events wants.
func (d *TriggerDefinition) hasEventFeed(s *schema.Schema) bool {
	id, _ := d.Segment.Event()
	ev, ok := s.EventByID(id)
	return ok && ev.Feed.Given() && d.widen(ev.Feed) == ev.Feed
}

// widen returns a feed that also has the causes of a trigger on events.
func (d *TriggerDefinition) widen(feed schema.EventFeed) schema.EventFeed {
	feed.Loads = feed.Loads || d.Guards.Chooses(transition.Load)
	feed.Merges = feed.Merges || d.Guards.Chooses(transition.Merge)
	return feed
}

// ReadsEvent says whether ON EVENT, a step, record or a cap names an event type of a schema.
func (d *TriggerDefinition) ReadsEvent(s *schema.Schema, id schema.EventID) bool {
	without := s.Clone()
	without.Events = slices.DeleteFunc(without.Events, func(e schema.EventType) bool { return e.ID == id })
	return d.missingOfEvents(without) != ""
}

// Outlasts says whether the trigger's cap or waits need events of a type that has KEEP after they have expired.
func (d *TriggerDefinition) Outlasts(ev *schema.EventType) bool {
	rules, keep := d.Rules(), ev.Keep.Milliseconds()
	for _, limit := range rules.Caps() {
		if limit.Of == ev.Name && limit.Per > keep {
			return true
		}
	}
	if d.OnEvent == nil || d.OnEvent.Event != ev.Name {
		return false
	}
	waits := rules.After
	if delay, isFixed := d.OnEvent.FixedDelay(); isFixed {
		waits = max(waits, delay)
	}
	for _, wait := range rules.Steps {
		waits += wait
	}
	return waits >= keep
}

// missingOfEvents returns the kind and the name of something that ON EVENT, a step, record or a cap names and a schema lacks, or "".
func (d *TriggerDefinition) missingOfEvents(s *schema.Schema) string {
	for _, name := range []string{d.Rules().Record, d.Rules().RecordHoldout, d.Rules().CapOf} {
		if _, ok := s.Event(name); name != "" && !ok {
			return "event " + name
		}
	}
	for _, name := range []string{d.Rules().Record, d.Rules().RecordHoldout} {
		if ev, ok := s.Event(name); ok && ev.IsHistory() {
			return "event " + name + " that can record mails"
		}
	}
	for _, condition := range d.StepConditions {
		if what := condition.missing(s); what != "" {
			return what
		}
	}
	if d.OnEvent == nil {
		return ""
	}
	if _, ok := s.Event(d.OnEvent.Event); !ok {
		return "event " + d.OnEvent.Event
	}
	return d.OnEvent.Needs.missing(s)
}

// keepEvents refuses a schema that lacks what a trigger needs for ON EVENT, record or its cap.
func (t *Trigger) keepEvents(next *schema.Schema) error {
	if what := t.missingOfEvents(next); what != "" {
		return diag.New(diag.Conflict, diag.Span{}, "the %s is used by the trigger %q", what, t.Name).WithHint("change or drop the trigger first")
	}
	if t.OnEvent != nil && !t.hasEventFeed(next) { // the trigger was stored after WithoutUnusedEventFeeds had looked
		return diag.New(diag.Conflict, diag.Span{}, "the trigger %q was created just now", t.Name).WithHint("try again")
	}
	return nil
}

// CheckMailRecord refuses an event type, which may be nil, as the record of mails if its ID cannot hold a mail's key. A mail that is
// reported twice, as after a merge, would be recorded twice.
func CheckMailRecord(ev *schema.EventType) error {
	if ev != nil && ev.IsHistory() {
		return diag.New(diag.Invalid, diag.Span{}, "%q is the history of an attribute, and cannot record mails", ev.Name).WithHint("name another event type")
	}
	if ev == nil {
		return nil
	}
	if id, _ := ev.PropByID(ev.IDProp); id.Type.Kind == schema.KindInt {
		return diag.New(diag.Conflict, diag.Span{}, "mails are recorded as %s, so its ID must hold a mail's key, and %s is an INT", phrase.Name(ev.Name), phrase.Name(id.Name)).
			WithHint("give the type a TEXT as its ID, or no ID, or name another type with the option record")
	}
	return nil
}

// keepMailRecord refuses a schema that makes the record of a trigger's mails fail CheckMailRecord.
func (t *Trigger) keepMailRecord(now, next *schema.Schema) error {
	before, _ := now.Event(t.Rules().Record)
	after, _ := next.Event(t.Rules().Record)
	if CheckMailRecord(before) != nil { // the trigger is older than this rule
		return nil
	}
	return CheckMailRecord(after)
}

// WithEventFeed returns a schema under which the events of a trigger are recorded, s itself if it is one. A new feed begins at the
// clock, ms.
func (d *TriggerDefinition) WithEventFeed(s *schema.Schema, clock int64) *schema.Schema {
	return withFeeds(s, func(ev *schema.EventType) schema.EventFeed {
		if ev.ID.FeedID() != d.Segment {
			return ev.Feed
		}
		feed := d.widen(ev.Feed)
		feed.Since = cmp.Or(feed.Since, clock, 1)
		return feed
	})
}

// WithoutUnusedEventFeeds returns a schema under which only those events are recorded that its triggers want, s itself if it is one.
func (c *Catalog) WithoutUnusedEventFeeds(s *schema.Schema) *schema.Schema {
	triggers := c.Triggers(s.Base)
	return withFeeds(s, func(ev *schema.EventType) (feed schema.EventFeed) {
		for i := 0; i < len(triggers) && ev.Feed.Given(); i++ {
			if t := triggers[i]; t.Segment == ev.ID.FeedID() {
				feed = t.widen(feed)
				feed.Since = ev.Feed.Since
			}
		}
		return feed
	})
}

// withFeeds returns a schema with the feed that each event type is to have, s itself if none changes.
func withFeeds(s *schema.Schema, feedOf func(*schema.EventType) schema.EventFeed) *schema.Schema {
	next := s
	for i := range s.Events {
		feed := feedOf(&s.Events[i])
		if feed == s.Events[i].Feed {
			continue
		}
		if next == s {
			next = s.Clone()
		}
		next.Events[i].Feed = feed
	}
	return next
}

// EventTriggers returns the base's triggers on events by their names (bind.EventTriggers).
func (t Tables) EventTriggers() map[string]*bind.EventTrigger {
	if t.catalog == nil {
		return nil
	}
	all := map[string]*bind.EventTrigger{}
	for _, trigger := range t.catalog.Triggers(t.sch.Base) {
		if trigger.OnEvent != nil {
			all[trigger.Name] = &trigger.OnEvent.EventTrigger
			for name, condition := range trigger.namedStepConditions {
				all[name] = trigger.OnEvent.WithCondition(condition)
			}
		}
	}
	return all
}

// withTrigger returns some triggers with the one that a change defines in the first place, instead of one of its name.
func withTrigger(all []*Trigger, ch *TriggerChange) []*Trigger {
	others := slices.DeleteFunc(slices.Clone(all), func(t *Trigger) bool { return t.Name == ch.Name })
	return slices.Insert(others, 0, &Trigger{Name: ch.Name, TriggerDefinition: *ch.Definition})
}

package consent

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A source may park a record that cannot be mapped at all. It then reads only the values that matter for an opt-out, one by one.

// OptOutAttributes returns the attributes that StoreOptOuts reads.
func (r Record) OptOutAttributes() (attrs []schema.Attribute, _ error) {
	channels, err := r.channels()
	for _, ch := range channels {
		for _, read := range ch.attributes() {
			a, exists := r.base.AttrByID(read.ID)
			if exists && a.ID != schema.AttrIDOf && !slices.ContainsFunc(attrs, func(other schema.Attribute) bool { return other.ID == a.ID }) {
				attrs = append(attrs, a)
			}
		}
	}
	return attrs, err
}

// OptOutProperties returns the properties that decide whether an event of a type is an opt-out, and for which channels. canOptOut is false
// if none is.
func (r Record) OptOutProperties(ev *schema.EventType) (names []string, canOptOut bool) {
	c := r.choiceEventsOf(ev, sentEvents)
	if c == nil {
		return nil, false
	}
	names = []string{ev.Meaning.RoleBy, ev.Meaning.IgnoreIf, c.campaignBy(), "channel", "trigger", providerKind, "reason", "permanent", "topic"}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" }), true
}

// OptOutsOfEvent returns the reports of an event that is not stored. It has a contact, or else an address. property returns the value of one
// of OptOutProperties as a text, which is empty for null.
func (r Record) OptOutsOfEvent(ev *schema.EventType, contact, address string, time int64, property func(name string) string) []Report {
	reports := r.choiceEventsOf(ev, sentEvents).appendReport(nil, []byte(contact), time, property)
	for i := range reports {
		if contact == "" {
			reports[i].At = scalar.AddressOf([]byte(address))
		}
	}
	return slices.DeleteFunc(reports, func(report Report) bool { return !report.Refuses() })
}

// SkipOptIns takes the opt-ins out of those rows of a part that are parked, although their other cells are written. A cell stays if it is
// an opt-out on another channel.
func (r Record) SkipOptIns(part *change.Upsert, isParked func(row int) bool) error {
	channels, err := r.channels()
	if err != nil {
		return err
	}
	optIns, err := cellsThatSay(channels, part, yes)
	if err != nil {
		return err
	}
	optOuts, err := cellsThatSay(channels, part, no)
	if err != nil {
		return err
	}
	SkipCells(part, slices.DeleteFunc(slices.Collect(maps.Keys(optIns)), func(c Cell) bool { return !isParked(c.Row) || optOuts[c] }))
	return nil
}

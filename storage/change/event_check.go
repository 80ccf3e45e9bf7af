package change

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// EventCheck has a shard confirm what a load has found out about the rows of a Track: that an event which a row replaces is still
// there, and that no event has the key of a new row. Programs before data format 17 do not know it.
//
// A new row that is left out is counted as Skipped, and a replacement as Outdated.
type EventCheck struct {
	// Key and TimeInKey identify an event within its contact. Without either, only replacements are checked.
	Key       []schema.PropID
	TimeInKey bool
	// A row replaces a different event with its key if the time of either lies in this range, in ms. Otherwise the event stays.
	ReplacesFrom, ReplacesBefore int64
}

// HasKey says whether events have a key. c may be nil.
func (c *EventCheck) HasKey() bool { return c != nil && (len(c.Key) > 0 || c.TimeInKey) }

// HasKeyOf says whether two checks have the same key. Either may be nil.
func (c *EventCheck) HasKeyOf(other *EventCheck) bool {
	return c.HasKey() && other.HasKey() && c.TimeInKey == other.TimeInKey && slices.Equal(c.Key, other.Key)
}

// MayReplace says whether the check can remove an event. c may be nil.
func (c *EventCheck) MayReplace() bool { return c != nil && c.ReplacesFrom < c.ReplacesBefore }

// ReplacesAt says whether an instant lies in the range.
func (c *EventCheck) ReplacesAt(ms int64) bool { return c.ReplacesFrom <= ms && ms < c.ReplacesBefore }

// eventCheckSize is what a check takes beyond the allowances for its part and its columns. So it changes neither the longest row nor
// how a block is cut.
func eventCheckSize(t *Track) int {
	const bytesPerID = 5
	if t.Check == nil {
		return 0
	}
	return bytesPerID * max(0, len(t.Check.Key)-len(t.Props))
}

func (e *encoder) eventCheck(c *EventCheck) {
	e.byte(kindEventCheck)
	e.uint(uint64(len(c.Key)))
	for _, id := range c.Key {
		e.uint(uint64(id))
	}
	e.bool(c.TimeInKey)
	e.int(c.ReplacesFrom)
	e.int(c.ReplacesBefore)
}

// checkedTrack reads what follows kindEventCheck.
func (d *decoder) checkedTrack() Part {
	check := &EventCheck{}
	for n := d.count(schema.MaxProps, "properties of a key"); n > 0 && d.take(4); n-- {
		check.Key = append(check.Key, schema.PropID(d.uint32()))
	}
	check.TimeInKey = d.bool()
	check.ReplacesFrom = d.int()
	check.ReplacesBefore = d.int()
	if len(d.b) == 0 || d.b[0] != kindTrack && d.b[0] != kindTrackIDs && d.b[0] != kindIDCheck {
		d.fail("a check has no events")
		return &DropBase{}
	}
	p := d.part()
	if t, ok := p.(*Track); ok {
		t.Check = check
	}
	return p
}

package gen

import (
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow/array"
)

// TestWide: the wide base is a function of its configuration, has the size and the kind of texts that are documented, and its events
// come in order and before the clock.
func TestWide(t *testing.T) {
	c := Config{Seed: 3, Contacts: 2000, Clock: time.Date(2026, 11, 22, 0, 0, 0, 0, time.UTC), Wide: true}
	records, again := c.EventRecords(0), c.EventRecords(0)
	events := 0
	for i, name := range c.EventNames() {
		rec := records[i]
		if !array.RecordEqual(rec, again[i]) || !rec.Schema().Equal(c.EventSchema(i)) || rec.NumRows() == 0 {
			t.Errorf("%s has no events, other ones each time, or another schema than it declares", name)
		}
		last := c.Clock.Add(-EventDays * day).UnixMilli()
		for _, at := range rec.Column(1).(*array.Timestamp).TimestampValues() {
			if int64(at) < last || int64(at) > c.Clock.UnixMilli() {
				t.Fatalf("%s has the time %d after %d", name, at, last)
			}
			last = int64(at)
		}
		events += int(rec.NumRows())
	}
	if each := events / c.Contacts; each < 16 || each > 24 {
		t.Errorf("a contact has %d events", each)
	}
	views := records[pageView]
	for _, name := range []string{"url", "session_id"} {
		texts, different := views.Column(views.Schema().FieldIndices(name)[0]).(*array.String), map[string]bool{}
		for i := range texts.Len() {
			different[texts.Value(i)] = true
		}
		if share := 100 * len(different) / texts.Len(); share < 15 || share > 60 {
			t.Errorf("%d %% of the values of %s are different", share, name)
		}
	}
}

package live_test

import (
	"errors"
	"testing"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestSegmentWithoutBoundaries: one whose first boundaries were not found says so, and is among those that get renewed.
func TestSegmentWithoutBoundaries(t *testing.T) {
	sch := schema.New(1, "shop", schema.BaseOptions{TimeZone: "UTC", Spread: 1})
	sch.Segments = []schema.Segment{
		{ID: 1, Name: "top", Text: "IN TOP 1 BY id", LiveSince: 1, Refresh: 1000}, {ID: 2, Name: "sound", Text: "id = 'a'", LiveSince: 1, Refresh: 1000},
	}
	d, err := new(live.Cache).Draft(&live.Source{
		Schema: sch, Clock: 1000, Derivation: live.NewestDerivation,
		Find:   func(*plan.Query) ([]byte, error) { return nil, errors.New("no leader") },
		Failed: func(*schema.Segment, error) error { return nil },
	}, nil)
	must(t, err)
	if unbound := d.Unbound(1000); len(unbound) != 1 || unbound[d.Segment(1)] == nil || len(d.Relative()) != 1 {
		t.Errorf("unbound are %v, and %d segments get renewed", unbound, len(d.Relative()))
	}
}

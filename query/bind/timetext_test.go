package bind_test

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

func TestStoredSegmentsKeepTheirTimes(t *testing.T) {
	for _, text := range []string{"TRY_CAST(created_at AS TEXT) = 'x'", "epoch(CAST(created_at AS DATE)) = 0"} {
		sch := &schema.Schema{Segments: []schema.Segment{{ID: 1, Name: "older", Text: text}, {ID: 2, Name: "newer", Text: text, LocalTimes: true}}}
		planOf := func(condition string, of *schema.Segment) string {
			t.Helper()
			x, err := parse.Condition(condition)
			if err != nil {
				t.Fatal(err)
			}
			q, err := bind.Query(&ast.Count{Where: x}, sch, bind.Options{Segment: of})
			if err != nil {
				t.Fatal(err)
			}
			return plan.String(q.Where)
		}
		inUTC := planOf(text, nil)
		x, _ := parse.Condition(text)
		for zone, want := range map[string]bool{"UTC": false, "Europe/Berlin": true} {
			sch.Options.TimeZone = zone
			if needs, err := bind.Stored(x, sch, bind.Options{}); err != nil || needs.LocalTimes != want {
				t.Errorf("%s in %s: %+v, %v", text, zone, needs, err)
			}
		}
		sch.Options.TimeZone = "Europe/Berlin"
		local := planOf(text, nil)
		if local == inUTC {
			t.Errorf("%s has one plan in both zones", text)
		}
		for i, want := range []string{inUTC, local} {
			seg := &sch.Segments[i]
			if own, referred := planOf(text, seg), planOf("IN SEGMENT "+seg.Name, nil); own != want || !strings.Contains(referred, want) {
				t.Errorf("%s as the %s segment is %s and %s, want %s", text, seg.Name, own, referred, want)
			}
		}
	}
}

package live

import (
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/bench/results"
	_ "github.com/musterdb/muster/storage/testnet"
)

// smallBase returns a configuration whose data folder has the generated base's attributes and event types, its contacts, and some events.
func smallBase(t *testing.T, segments int) Config {
	if testing.Short() {
		t.Skip("SKIPPED: -short: runs a benchmark")
	}
	base := gen.Config{Seed: 1, Contacts: 3000, Clock: bench.Clock}
	cfg := Config{Base: base, Data: filepath.Join(t.TempDir(), "data"), Segments: segments, For: 300 * time.Millisecond}
	s, err := open(cfg.Data, &clock{at: base.Clock})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Run(t.Context(), append([]string{"CREATE BASE " + bench.Base}, base.Declarations()...)...); err != nil {
		t.Error(err)
	}
	contacts := []byte("id,country\n")
	for i := range base.Contacts {
		contacts = append(contacts, base.ContactID(i)+",PL\n"...)
	}
	if err := s.Send(t.Context(), "contacts", contacts); err != nil {
		t.Error(err)
	}
	for i, event := range base.EventNames() {
		at := base.Clock.AddDate(0, 0, -3*i).Add(-time.Second) // COPY would ask about events at midnight, which look like dates
		rows := bench.EventBatch(base, rand.New(rand.NewPCG(1, uint64(i))), 0, base.Contacts, at)
		if err := s.Send(t.Context(), "events/"+event, rows); err != nil {
			t.Error(err)
		}
	}
	if err := s.close(true); err != nil {
		t.Fatal(err)
	}
	return cfg
}

// TestMeasureFillsTheRecordedTable also holds that the transitions add up, because Measure fails otherwise.
func TestMeasureFillsTheRecordedTable(t *testing.T) {
	var summary, details results.Table
	if err := Measure(t.Context(), smallBase(t, 100), &summary, &details); err != nil {
		t.Fatal(err)
	}
	recorded, err := results.Load("../../results/performance.json")
	if err != nil {
		t.Fatal(err)
	}
	sameCells := func(a, b results.Row) bool { return a.Label == b.Label && len(a.Values) == len(b.Values) }
	if want := recorded.Tables["live"]; !slices.EqualFunc(summary.Rows, want.Rows, sameCells) {
		t.Fatalf("measured\n%s\nbut the manual has\n%s", summary.Markdown(), want.Markdown())
	}
	for column, transitions := range summary.Rows[0].Values {
		if transitions == 0 {
			t.Errorf("there are no transitions with %s", column)
		}
	}
}

func TestSegmentsOfFindsSegments(t *testing.T) {
	var table results.Table
	if err := SegmentsOf(t.Context(), smallBase(t, 40), &table); err != nil {
		t.Fatal(err)
	}
	if len(table.Rows) != 7 || table.Rows[2].Values[segmentsColumn] == 0 {
		t.Errorf("contacts are in no segments:\n%s", table.Markdown())
	}
}

package api

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// benchService returns a service and the name of its base: that of a data folder that `muster bench --keep` has
// left, if MUSTER_DATA names one, else a base of one contact, where a statement costs what it always costs.
func benchService(b *testing.B) (s *Session, base string) {
	b.Helper()
	dir := os.Getenv("MUSTER_DATA")
	n := fixture.Node(b, node.Config{Dir: dir})
	s = New(n, Config{}).Local()
	if dir != "" {
		return s, "bench"
	}
	for _, text := range []string{
		"CREATE BASE shop", "CREATE EVENT open", "CREATE EVENT purchase (amount DECIMAL(2))",
		"UPSERT CONTACT '10000000000' SET country = 'PL', age = 31, city = 'Łódź', email = 'a@b.example', email_opt_in = TRUE",
		"TRACK open FOR '10000000000'", "TRACK purchase FOR '10000000000' (amount = 1.50)",
	} {
		if _, err := do(s, text); err != nil {
			b.Fatal(err)
		}
	}
	return s, "shop"
}

// someContact returns the id of a contact.
func someContact(b *testing.B, s *Session, base string) string {
	b.Helper()
	to := &answers{}
	if _, err := s.Query(b.Context(), Request{Base: base, Text: "SELECT id FROM contacts LIMIT 1"}, to); err != nil || len(to.Rows) != 1 {
		b.Fatal(err, to.Rows)
	}
	return to.Rows[0]
}

// BenchmarkStatement carries out statements whose cost is that of their way, from text to answer, as far as the base
// is small. "new" texts differ from each other.
func BenchmarkStatement(b *testing.B) {
	s, base := benchService(b)
	id := someContact(b, s, base)
	const q2 = "country IN ('PL', 'DE', 'FR', 'ES', 'IT') AND age BETWEEN 25 AND %d AND email_opt_in"
	const q8 = "country IN ('PL', 'DE', 'FR') AND DID open WITHIN %dd AND DID NOT purchase WITHIN 90d"
	for _, c := range []struct {
		name string
		text func(i int) string
	}{
		{"contact/same", func(int) string { return "SELECT * FROM contacts WHERE id = '" + id + "'" }},
		{"contact/new", func(i int) string { return fmt.Sprintf("SELECT * FROM contacts WHERE id = '%s' AND age <> %d", id, i) }},
		{"country", func(int) string { return "COUNT country = 'PL'" }},
		{"attributes/same", func(int) string { return fmt.Sprintf("COUNT "+q2, 40) }},
		{"attributes/new", func(i int) string { return fmt.Sprintf("COUNT "+q2, 40+i%1_000_000) }},
		{"events/same", func(int) string { return fmt.Sprintf("COUNT "+q8, 30) }},
		{"events/new", func(i int) string { return fmt.Sprintf("COUNT "+q8, 1+i%1_000) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if _, err := s.Query(b.Context(), Request{Base: base, Text: c.text(i)}, discard{}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	b.Run("contact/prepared", func(b *testing.B) {
		p, err := s.Prepare(base, "SELECT * FROM contacts WHERE id = $id")
		if err != nil {
			b.Fatal(err)
		}
		params := map[string]schema.Value{"id": {Kind: schema.KindText, S: id}}
		b.ReportAllocs()
		for b.Loop() {
			if _, err := s.Execute(b.Context(), p.ID, Request{Params: params}, discard{}); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// BenchmarkCrowd has eight clients ask at once, each as soon as it is answered, with constants of their own.
func BenchmarkCrowd(b *testing.B) {
	s, base := benchService(b)
	for _, c := range []struct{ name, text string }{
		{"country", "COUNT country = '%[1]s'"},
		{"attributes", "COUNT country IN ('%[1]s', 'DE', 'FR', 'ES', 'IT') AND age BETWEEN %[2]d AND 50 AND email_opt_in"},
		{"events", "COUNT country IN ('%[1]s', 'DE', 'FR') AND DID open WITHIN %[2]dd AND DID NOT purchase WITHIN 90d"},
	} {
		b.Run(c.name, func(b *testing.B) {
			var client atomic.Int64
			var mu sync.Mutex
			var all []time.Duration
			b.SetParallelism(max(1, 8/runtime.GOMAXPROCS(0)))
			b.RunParallel(func(pb *testing.PB) {
				var own []time.Duration
				for i := client.Add(1); pb.Next(); i += 7 {
					text := fmt.Sprintf(c.text, [...]string{"PL", "US", "GB", "NL", "BR", "CZ"}[i%6], 20+i%25)
					begin := time.Now()
					if _, err := s.Query(b.Context(), Request{Base: base, Text: text}, discard{}); err != nil {
						b.Error(err)
						return
					}
					own = append(own, time.Since(begin))
				}
				mu.Lock()
				defer mu.Unlock()
				all = append(all, own...)
			})
			slices.Sort(all)
			b.ReportMetric(float64(all[len(all)/2].Microseconds()), "p50-µs")
			b.ReportMetric(float64(all[len(all)*99/100].Microseconds()), "p99-µs")
		})
	}
}

// discard is a sink that looks at nothing.
type discard struct{}

func (discard) Begin(*arrow.Schema) error { return nil }
func (discard) Record(arrow.Record) error { return nil }
func (discard) Message(string) error      { return nil }

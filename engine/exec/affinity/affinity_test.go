package affinity_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/exec/affinity"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

const (
	clock            = 1_800_000_000_000
	skuID, invoiceID = schema.FirstPropID, schema.FirstPropID + 1
)

// shop is a base with two types of order lines, and the same lines by contact and by invoice.
type shop struct {
	*enginetest.Base
	pool                 *engine.Pool
	contacts, byInvoices map[string][]string
}

// newShop has some products in most orders and most in few, so that tables have both kinds of rows.
func newShop(t *testing.T, contacts int) *shop {
	s := &shop{enginetest.New(4, 300), engine.NewPool(3), map[string][]string{}, map[string][]string{}}
	t.Cleanup(s.Close)
	t.Cleanup(s.pool.Close)
	sch, text := schema.New(1, "shop", schema.BaseOptions{}), schema.Type{Kind: schema.KindText}
	types := []string{"line", "gift"}
	for i, name := range types {
		more := schema.PropID(2 * i)
		props := []schema.Property{{ID: skuID + more, Name: "sku", Type: text}, {ID: invoiceID + more, Name: "invoice", Type: text}}
		sch.Events = append(sch.Events, schema.EventType{ID: schema.EventID(i + 1), Name: name, Props: props})
	}
	sch.Version, sch.NextEvent, sch.NextProp = sch.Version+1, 3, invoiceID+3
	if err := s.SetSchema(sch); err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for range 12 * contacts {
		contact, invoice, sku := fmt.Sprint("c", r.IntN(contacts)), fmt.Sprint("i", r.IntN(2)), fmt.Sprint("p", r.IntN(1+r.IntN(1+r.IntN(200))))
		kind := r.IntN(2)
		more := schema.PropID(2 * kind)
		props := map[schema.PropID]schema.Value{skuID + more: {Kind: schema.KindText, S: sku}, invoiceID + more: {Kind: schema.KindText, S: invoice}}
		if err := s.Track(oracle.Event{Type: types[kind], Contact: contact, TimeMS: clock - r.Int64N(1e10), Props: props}, clock); err != nil {
			t.Fatal(err)
		}
		s.contacts[contact], s.byInvoices[contact+invoice] = append(s.contacts[contact], sku), append(s.byInvoices[contact+invoice], sku)
	}
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	return s
}

// ask answers with so many shares, the last of which is the first, and returns item, rank, partner and together of each row.
func (s *shop) ask(ctx context.Context, t *testing.T, text string, shares int, budget int64) (rows []string, passes int, _ error) {
	stmt, err := parse.Statement(text)
	if err != nil {
		t.Fatal(err)
	}
	q, err := bind.Query(stmt, s.Schema(), bind.Options{Clock: clock})
	if err != nil {
		t.Fatal(err)
	}
	q.MaxBytes = budget
	results, errs, exchanges := make([]*affinity.Result, shares), make([]error, shares), population.Relay(shares)
	var wg sync.WaitGroup
	for i := range shares {
		snapshot, err := engine.NewSnapshot(t.Context(), s.pool, s.Shards()[4*i/shares:4*(i+1)/shares], q, s.Schema(), nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer snapshot.Release()
		wg.Go(func() {
			results[i], errs[i] = snapshot.Affinity(ctx, s.pool, q, s.Schema(), exchanges[i], i == shares-1)
		})
	}
	wg.Wait()
	for i := 0; i < shares && cmp.Or(errs...) == nil; i++ {
		passes, errs[i] = results[i].Passes, results[i].Send(func(rec arrow.Record) error {
			for i := range int(rec.NumRows()) {
				rows = append(rows, strings.Join([]string{rec.Column(0).ValueStr(i), rec.Column(1).ValueStr(i), rec.Column(2).ValueStr(i), rec.Column(3).ValueStr(i)}, " "))
			}
			return nil
		})
	}
	return rows, passes, cmp.Or(errs...)
}

// bestTwo counts in maps.
func bestTwo(units map[string][]string) (rows []string) {
	together := map[string]map[string]int{}
	for _, unit := range units {
		unit = slices.Compact(slices.Sorted(slices.Values(unit)))
		for _, item := range unit {
			if together[item] == nil {
				together[item] = map[string]int{}
			}
			for _, partner := range unit {
				together[item][partner]++
			}
			delete(together[item], item)
		}
	}
	for _, item := range slices.Sorted(maps.Keys(together)) {
		n := together[item]
		best := slices.SortedFunc(maps.Keys(n), func(a, b string) int { return cmp.Or(n[b]-n[a], cmp.Compare(a, b)) })
		for i, partner := range best[:min(2, len(best))] {
			rows = append(rows, fmt.Sprintf("%s %d %s %d", item, i+1, partner, n[partner]))
		}
	}
	return rows
}

func TestMemoryAndSharesChangeNothing(t *testing.T) {
	const little = 64 << 10
	s := newShop(t, 1200)
	for text, units := range map[string]map[string][]string{
		"AFFINITY (line, gift).sku LIMIT 2": s.contacts, "AFFINITY (line, gift).sku PER invoice LIMIT 2": s.byInvoices,
	} {
		want := bestTwo(units)
		for _, shares := range []int{1, 3} {
			for _, budget := range []int64{0, little} {
				got, passes, err := s.ask(t.Context(), t, text, shares, budget)
				if err != nil || !slices.Equal(got, want) || (passes > 1) != (budget == little) {
					t.Errorf("%s with %d shares and %d bytes, in %d passes: %v\n%.300q\nwant\n%.300q", text, shares, budget, passes, err, strings.Join(got, ";"), strings.Join(want, ";"))
				}
			}
		}
	}
}

func TestEndsWithAnError(t *testing.T) {
	s := newShop(t, 100)
	if _, _, err := s.ask(t.Context(), t, "AFFINITY line.sku LIMIT 500", 1, 64<<10); enginetest.CodeOf(err) != diag.Limit {
		t.Errorf("a result that is larger than the memory: %v", err)
	}
	ended, end := context.WithCancel(t.Context())
	end()
	if _, _, err := s.ask(ended, t, "AFFINITY line.sku", 1, 0); err == nil {
		t.Error("a statement that was ended is answered")
	}
}

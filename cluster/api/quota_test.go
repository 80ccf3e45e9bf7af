package api

import (
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

func TestKeysAreCountedForEachBase(t *testing.T) {
	s := openService(t)
	fills := map[string]float64{}
	for base, keys := range map[string]int{"one": 1, "three": 3} {
		mustDo(t, s, "CREATE BASE "+base+" WITH (spread = 1)")
		for i := range keys {
			if _, err := s.Query(t.Context(), Request{Base: base, Text: "UPSERT CONTACT 'c' SET n = 1", IdempotencyKey: strconv.Itoa(i)}, &answers{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	totals, _ := s.Totals(10)
	for _, b := range totals {
		if fills[b.Base] = b.KeysFill; b.OldestKey.Hours() > 1 {
			t.Errorf("the oldest key of %s is %v old", b.Base, b.OldestKey)
		}
	}
	if fills["shop"] != 0 || fills["one"] != 1/200_000.0 || fills["three"] != 3/200_000.0 {
		t.Errorf("the shares are filled to %v", fills)
	}
}

func TestOneCallerCannotTakeAllWatches(t *testing.T) {
	root := openService(t)
	root.cfg.MaxWatches = 6
	converse(t, root, watchable)
	for i, want := range []int{6, 2, 2} {
		s, got := withToken(t, root, "w"+strconv.Itoa(i)+" ROLES export ON shop"), 0
		for got <= want && len(holdWatch(t, s).ended) == 0 {
			got++
		}
		if got != want {
			t.Errorf("caller %d has %d watches, want %d", i, got, want)
		}
	}
}

func TestOneCallerCannotPushOutPreparedStatements(t *testing.T) {
	testseed.SkipIfQuick(t)
	root := openService(t)
	root.prepared.byID.maxEntries, root.prepared.byID.maxBytes = 10, 5<<20
	quiet, greedy := withToken(t, root, "q ROLES read ON shop"), withToken(t, root, "g ROLES read ON shop")
	kept, _ := quiet.Prepare("shop", "COUNT")
	for _, blanks := range []int{4<<20 - 100, 30_000, 0} {
		for i := range 2 + 20/(1+blanks>>20) {
			p, err := greedy.Prepare("shop", "COUNT"+strings.Repeat(" ", blanks+i+1))
			if err == nil {
				_, err = greedy.Execute(t.Context(), p.ID, Request{}, &answers{})
			}
			if err != nil {
				t.Fatalf("its own newest statement, with %d blanks: %v", blanks, err)
			}
		}
	}
	_, err := greedy.Prepare("shop", "COUNT"+strings.Repeat(" ", 100_000))
	wantCode(t, err, diag.Unavailable)
	if _, err := quiet.Execute(t.Context(), kept.ID, Request{}, &answers{}); err != nil {
		t.Error(err)
	}
}

// heapSink counts rows, and notes the live heap when the first arrive.
type heapSink struct {
	answers
	count, heap int64
}

func liveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func (h *heapSink) Record(rec arrow.Record) error {
	if h.count == 0 {
		h.heap = liveHeap()
	}
	h.count += rec.NumRows()
	return nil
}

func TestWideRowsStayWithinTheirMemory(t *testing.T) {
	testseed.SkipIfQuick(t)
	n := fixture.Node(t, node.Config{Memory: 100 << 20, Resident: func() int64 { return 20 << 20 }})
	root := New(n, Config{}).Local()
	mustDo(t, root, "CREATE BASE shop WITH (spread = 1)")
	for i := range 120 {
		mustDo(t, root, "UPSERT CONTACT '"+strconv.Itoa(i)+"' SET n = 1, city = 'x'")
	}
	mustDo(t, root, "UPSERT CONTACT '0' SET note = '"+strings.Repeat("x", 1<<20)+"'")
	s := withToken(t, root, "small ROLES read ON shop WITH (memory = 16MB)")
	for _, list := range []string{numbered(4000, "n + #", ","), numbered(100, "id || '"+strings.Repeat("x", 5000)+"' AS c#", ",")} {
		to, before := &heapSink{}, liveHeap()
		_, err := s.Query(t.Context(), Request{Base: "shop", Text: "SELECT " + list + " FROM contacts"}, to)
		if err != nil || to.count != 120 || to.heap-before > 32<<20 {
			t.Errorf("%.20s: %d rows in %d MiB: %.200v", list, to.count, (to.heap-before)>>20, err)
		}
	}
	notes := "SELECT " + numbered(40, "note AS c#", ",") + " FROM contacts"
	for _, rest := range []string{"", " ORDER BY n", " GROUP BY note", " WHERE id = '0'"} {
		if _, err := s.Query(t.Context(), Request{Base: "shop", Text: notes + rest}, &heapSink{}); !hasCode(err, diag.Limit) {
			t.Errorf("a row of 40 MiB%s: %.200v", rest, err)
		}
	}
	_, err := do(root, "SELECT "+numbered(100, "n + #", ",")+" FROM contacts")
	if !admission.IsRefusal(err) || root.ReservedMemory() != 0 {
		t.Errorf("a list that is too wide for the pool: %.200v, and %d bytes stay reserved", err, root.ReservedMemory())
	}
}

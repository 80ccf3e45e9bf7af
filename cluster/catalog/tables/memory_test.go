package tables

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

// TestFormerStatesAreFreed holds that a state keeps nothing of those before it that it does not share: rows that are
// written again and again take no more memory each time.
func TestFormerStatesAreFreed(t *testing.T) {
	const rows, rounds = 1000, 20
	tab := New(columns[:1], 0)
	round := func() {
		for i := range rows { // one by one, as UPSERT LOOKUP does
			cell := Cell{Column: 0, Value: schema.Value{Kind: schema.KindText, S: "Porto"}}
			next, _, err := tab.Apply(&Change{Rows: []Row{{Key: fmt.Sprint("s", i), Cells: []Cell{cell}}}}, tab.Version()+1)
			if err != nil {
				t.Fatal(err)
			}
			tab = next
		}
	}
	round()
	before := heap()
	for range rounds {
		round()
	}
	grown := heap() - before
	runtime.KeepAlive(tab)
	if most := tab.Bytes(); grown > most {
		t.Errorf("writing %d rows again %d times left %d bytes more; the rows take %d", rows, rounds, grown, most)
	}
}

func heap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

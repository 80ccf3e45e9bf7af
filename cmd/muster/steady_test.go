package main

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
)

// TestSteadyMemory writes the same contacts again and again, each time with values that were never there, 300 times or
// with MUSTER_SOAK=1 3,000 times: neither memory nor disk may grow after the first third.
func TestSteadyMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: measures memory")
	}
	contacts, rounds := 5_000, 300
	if os.Getenv("MUSTER_SOAK") != "" {
		contacts, rounds = 100_000, 3000
	}
	dir := t.TempDir()
	n := fixture.Node(t, node.Config{Dir: dir})
	svc := api.New(n, api.Config{})
	if _, _, err := ask(t.Context(), svc, "", "CREATE BASE shop", false); err != nil {
		t.Fatal(err)
	}
	sch, err := n.Schema("shop")
	if err != nil {
		t.Fatal(err)
	}
	var early, most [3]int64 // of the base, of the process, of the disk
	for round := range rounds {
		body := bytes.NewBufferString("id,email,city,orders,tags\n")
		for i := range contacts {
			fmt.Fprintf(body, "c%d,c%d@%d.example,city %d,%d,t%d;t%d\n", i, i, round, (i+round)%900, i*round%70_000, i%50, round%60)
		}
		if _, err := svc.Local().Ingest(t.Context(), intake.Request{Base: "shop", Target: "contacts", Body: body, Options: tabular.Options{Format: tabular.CSV}}); err != nil {
			t.Fatal(err)
		}
		stats, err := n.Stats(t.Context(), sch)
		if err != nil {
			t.Fatal(err)
		}
		now := [3]int64{usage(stats.Usage, ""), usage(n.ProcessUsage(), "resident"), size(t, dir)}
		for i := range now {
			if round < rounds/3 {
				early[i] = max(early[i], now[i])
			} else {
				most[i] = max(most[i], now[i])
			}
		}
	}
	// Each of the 16 logs grows by segments of 4 MiB, and is cut only when it would take a while to replay.
	room := [3]int64{8 << 20, 8 << 20, 2 * 16 * 4 << 20}
	for i, what := range []string{"the base", "the process", "the disk"} {
		t.Logf("%s: at most %d MiB at first, %d MiB later, in %d rounds of %d contacts", what, early[i]>>20, most[i]>>20, rounds, contacts)
		if most[i] > early[i]+early[i]/5+room[i] {
			t.Errorf("%s grows", what)
		}
	}
}

// usage adds up the bytes of the parts of a name; all if it is empty.
func usage(parts []node.Usage, name string) (n int64) {
	for _, u := range parts {
		if name == "" || u.Name == name {
			n += u.Bytes
		}
	}
	return n
}

// size returns the bytes of the files of a folder.
func size(t *testing.T, dir string) (n int64) {
	err := filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return nil // files come and go
		}
		if info, err := e.Info(); err == nil {
			n += info.Size()
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

package chaos

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

const (
	soakParts   = 6   // the run is judged in parts of equal length; the first half warms up
	soakSamples = 360 // in a run
	// soakGrowth is the share by which a figure may rise from the fourth part to the last, beside the noise of its gauge.
	soakGrowth = 0.05
)

// TestSoakLevelsOff has three nodes do everything at once, at a light pace and with as many deletes as writes. Only the third node is
// ever restarted, so that the others show what leaks.
func TestSoakLevelsOff(t *testing.T) {
	duration, err := time.ParseDuration(os.Getenv("MUSTER_SOAK_CLUSTER"))
	if err != nil {
		t.Skip("make long TEST=soak-cluster runs it")
	}
	deliveries := &activity{name: "requests of the trigger"}
	receiver := fixture.NewReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		deliveries.done.Add(1)
	})
	store := filepath.Join(t.TempDir(), "store")
	c := newCluster(t, "--trigger-hosts", receiver.Address, "--transitions", "1", "--cache", "1", "--audit-size", "1",
		"--election-timeout", "3s", "--peer-timeout", "8s", // for a busy machine
		"--backup-to", store, "--backup-every", "1m", "--backup-keep", "2", "--backup-keep-days", "0", "--backup-keep-weeks", "0", "--backup-keep-months", "0")
	c.direct = true
	start(c.add())
	c.form(3)
	t.Cleanup(c.saveStatus)
	t.Log("the nodes are at", c.nodes[0].url(), c.nodes[1].url(), c.nodes[2].url(), "and log to", c.logs)

	ctx, cancel := context.WithTimeout(t.Context(), duration)
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	activities := newShop(ctx, c, receiver.URL).activities()
	for _, a := range activities {
		clients.Go(func() { a.repeat(ctx, t) })
	}
	gauges := slices.Concat(nodeGauges(c.nodes[0]), nodeGauges(c.nodes[1]), diskGauges(c.nodes[2].name, c.nodes[2].data), diskGauges("store", store))
	for _, a := range append(activities, deliveries) {
		gauges = append(gauges, &gauge{name: a.name, counts: true, read: func() (float64, error) { return float64(a.done.Load()), nil }})
	}
	gauges = append(gauges, backupsMade(c.nodes))
	clients.Go(func() { sample(ctx, t, gauges, duration) })

	// The restarts fall into the middle of the parts, so that all parts are alike.
	for pause := duration / soakParts / 2; rest(ctx, pause); pause = duration / soakParts {
		c.nodes[2].stop()
		start(c.nodes[2])
	}
	clients.Wait()
	t.Log("\n" + soakTable(gauges))
	for _, g := range gauges {
		if err := g.judge(); err != nil {
			t.Error(err)
		}
	}
	c.settle()
}

// rest waits, and says whether ctx lasts.
func rest(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// gauge is one figure over the run.
type gauge struct {
	name    string
	noise   float64 // by how much it may differ between two parts without a leak
	counts  bool    // it counts work, and must rise in every part
	read    func() (float64, error)
	samples [soakParts][]float64
}

func sample(ctx context.Context, t *testing.T, gauges []*gauge, duration time.Duration) {
	for began, shown := time.Now(), 0; rest(ctx, duration/soakSamples); {
		part := min(int(time.Since(began)*soakParts/duration), soakParts-1)
		if part > shown {
			shown = part
			t.Log("so far:\n" + soakTable(gauges))
		}
		for _, g := range gauges {
			if value, err := g.read(); err == nil {
				g.samples[part] = append(g.samples[part], value)
			}
		}
	}
}

// in returns the median of a part, or how much was counted in it. It is NaN without samples.
func (g *gauge) in(part int) float64 {
	samples := g.samples[part]
	switch {
	case len(samples) == 0:
		return math.NaN()
	case !g.counts:
		return slices.Sorted(slices.Values(samples))[len(samples)/2]
	case part == 0 || len(g.samples[part-1]) == 0:
		return slices.Max(samples)
	}
	return slices.Max(samples) - slices.Max(g.samples[part-1])
}

func (g *gauge) judge() error {
	for part := range soakParts {
		if value := g.in(part); math.IsNaN(value) || g.counts && value == 0 {
			return fmt.Errorf("%s: none in part %d of the run", g.name, part+1)
		}
	}
	if warm, last := g.in(soakParts/2), g.in(soakParts-1); !g.counts && last > warm*(1+soakGrowth)+g.noise {
		return fmt.Errorf("%s does not level off: %.1f after half of the run, %.1f at its end", g.name, warm, last)
	}
	return nil
}

func soakTable(gauges []*gauge) string {
	var table strings.Builder
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	for _, g := range gauges {
		fmt.Fprint(w, g.name)
		for part := range soakParts {
			fmt.Fprintf(w, "\t%.5g", math.Round(g.in(part)*10)/10)
		}
		fmt.Fprintln(w)
	}
	w.Flush()
	return table.String()
}

func nodeGauges(p *process) []*gauge {
	metric := func(name string, unit float64) func() (float64, error) {
		return func() (float64, error) {
			value, err := p.metric(name)
			return value / unit, err
		}
	}
	return append([]*gauge{
		{name: p.name + " memory, MiB", noise: 8, read: func() (float64, error) { return float64(p.mebibytes("RssAnon")), nil }},
		{name: p.name + " goal of the Go heap, MiB", read: metric("go_memstats_next_gc_bytes", 1<<20)}, // follows what is live, not the garbage
		{name: p.name + " goroutines", noise: 10, read: metric("go_goroutines", 1)},
		{name: p.name + " open files", noise: 5, read: func() (float64, error) {
			open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", p.pid.Load()))
			return float64(len(open)), err
		}},
	}, diskGauges(p.name, p.data)...)
}

func diskGauges(name, dir string) []*gauge {
	return []*gauge{
		{name: name + " disk, MiB", noise: 4, read: func() (float64, error) { _, bytes := diskUse(dir); return float64(bytes) / (1 << 20), nil }},
		{name: name + " files on disk", noise: 20, read: func() (float64, error) { files, _ := diskUse(dir); return float64(files), nil }},
	}
}

// diskUse passes over the files that go while it counts.
func diskUse(dir string) (files, bytes int64) {
	filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			files, bytes = files+1, bytes+info.Sys().(*syscall.Stat_t).Blocks*512
		}
		return nil
	})
	return files, bytes
}

// backupsMade counts the moments of the last backup that it sees, whichever node made it.
func backupsMade(nodes []*process) *gauge {
	moments := map[float64]bool{}
	return &gauge{name: "backups", counts: true, read: func() (float64, error) {
		moment, err := nodes[0].metric("muster_backup_last_success_timestamp_seconds")
		if moment > 0 {
			moments[moment] = true
		}
		return float64(len(moments)), err
	}}
}

// metric returns the value of the first series of a name.
func (p *process) metric(name string) (value float64, err error) {
	all, err := p.get("/metrics")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(all) {
		if strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, name+"{") {
			_, err = fmt.Sscan(line[strings.LastIndexByte(line, ' '):], &value)
			return value, err
		}
	}
	return 0, fmt.Errorf("%s has no metric %s", p.name, name)
}

func TestSoakTellsGrowthFromNoise(t *testing.T) {
	for _, c := range []struct {
		gauge  gauge
		values [soakParts]float64
		passes bool
	}{
		{gauge{name: "warms up", noise: 2}, [...]float64{10, 60, 95, 100, 108, 106}, true},
		{gauge{name: "leaks", noise: 2}, [...]float64{85, 90, 95, 100, 105, 110}, false},
		{gauge{name: "works", counts: true}, [...]float64{1, 2, 3, 4, 5, 60}, true},
		{gauge{name: "stops working", counts: true}, [...]float64{1, 2, 3, 4, 5, 5}, false},
	} {
		for part, value := range c.values {
			c.gauge.samples[part] = []float64{value}
		}
		if err := c.gauge.judge(); (err == nil) != c.passes {
			t.Errorf("%s: %v", c.gauge.name, err)
		}
	}
}

package chaos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
)

// figures measures a cluster, without proxies, in turns with one node that has the same base.
type figures struct {
	*cluster
	alone    *process
	contacts int
}

func row(what, alone, clustered string) { fmt.Printf("| %s | %s | %s |\n", what, alone, clustered) }

func (f *figures) compare(what, format string, alone, clustered float64) {
	row(what, fmt.Sprintf(format, alone), fmt.Sprintf(format, clustered))
}

// atMost fails the test, but lets it measure on.
func (f *figures) atMost(what string, got, bound float64) {
	if got > bound {
		f.t.Errorf("%s: %.2f, and the aim is at most %v", what, got, bound)
	}
}

func TestFigures(t *testing.T) {
	contacts := int(setting("MUSTER_BENCH_CLUSTER", 0, 0))
	if contacts == 0 {
		t.Skip("make bench PART=cluster runs it")
	}
	f := &figures{cluster: newCluster(t, "--cache", "0"), alone: newCluster(t).add(), contacts: contacts}
	f.direct, f.alone.flags = true, f.flags
	fmt.Printf("%d contacts; %s\n\n| | one node | three nodes |\n|---|---:|---:|\n", contacts, bench.Machine())
	f.load()
	f.idle()
	f.questions("a node with data", f.nodes[0])
	empty := f.move()
	f.questions("a fourth node without data", empty)
	f.remove(empty)
	empty.stop()
	f.failOver()
	f.events()
}

// load fills the node that stays alone, and makes a cluster of a copy of its folder.
func (f *figures) load() {
	files := filepath.Join(f.dir, "files")
	start(f.alone)
	for _, args := range [][]string{
		{"gen", "--contacts", fmt.Sprint(f.contacts), "--out", files},
		{"query", "-c", "CREATE BASE " + bench.Base},
		{"query", "--base", bench.Base, "-f", filepath.Join(files, "load.muster")},
	} {
		_, err := f.alone.run(args...)
		must(f.t, err)
	}
	f.alone.stop()
	first := f.add()
	must(f.t, os.CopyFS(first.data, os.DirFS(f.alone.data)))
	start(f.alone, first)
	began := time.Now()
	f.form(3)
	row("one node becomes three, s", "", fmt.Sprintf("%.1f", time.Since(began).Seconds()))
}

// cpuSeconds adds up the user and system time of processes.
func cpuSeconds(nodes ...*process) (seconds float64) {
	const ticksPerSecond = 100
	for _, p := range nodes {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.pid.Load()))
		must(p.t, err)
		var user, system float64
		fmt.Sscan(strings.Join(strings.Fields(string(stat))[13:15], " "), &user, &system)
		seconds += (user + system) / ticksPerSecond
	}
	return seconds
}

// idle takes as long as the replicas need to hash their states once, which is most of what they do then.
func (f *figures) idle() {
	const samples, seconds = 15, 3
	var percents [2][]float64
	var means [2]float64
	for range samples {
		before := [2]float64{cpuSeconds(f.alone), cpuSeconds(f.nodes...) / 3}
		time.Sleep(seconds * time.Second)
		for i, after := range [2]float64{cpuSeconds(f.alone), cpuSeconds(f.nodes...) / 3} {
			percent := 100 * (after - before[i]) / seconds
			percents[i], means[i] = append(percents[i], percent), means[i]+percent/samples
		}
	}
	f.compare("idle, % of a core for each node, in the first 45 s", "%.1f", means[0], means[1])
	f.compare("the same in the quietest 3 s", "%.1f", percentile(percents[0], 0), percentile(percents[1], 0))
	alone, clustered := float64(f.alone.mebibytes("RssAnon")), 0.0
	for _, p := range f.nodes {
		clustered += float64(p.mebibytes("RssAnon")) / 3
	}
	f.compare("resident memory of a node, MiB", "%.0f", alone, clustered)
	f.compare("the same for each of its 16 replicas", "%.1f", alone/16, clustered/16)
}

func (f *figures) questions(through string, coordinator *process) {
	questions, err := bench.Named(bench.Questions(), []string{"Q2", "Q8"})
	must(f.t, err)
	for _, q := range questions {
		var millis [2][]float64
		for run := range 301 {
			constants := bench.Drawn(gen.Config{Seed: 1, Contacts: f.contacts, Clock: bench.Clock}, run)
			text := q.Text(&constants)
			var answers [2]string
			for i, p := range []*process{f.alone, coordinator} {
				began := time.Now()
				answers[i] = p.ask(text, "base="+bench.Base)
				millis[i] = append(millis[i], time.Since(began).Seconds()*1e3)
			}
			if answers[0] != answers[1] {
				f.t.Fatalf("%s: one node and the cluster answer %v", text, answers)
			}
		}
		f.atMost(q.Name+" above one node, ms", percentile(millis[1], 50)-percentile(millis[0], 50), 3)
		for _, percent := range []int{50, 99} {
			f.compare(fmt.Sprintf("%s through %s, p%d ms", q.Name, through, percent), "%.2f", percentile(millis[0], percent), percentile(millis[1], percent))
		}
	}
}

// move adds a node and drains it, and returns it without data.
func (f *figures) move() *process {
	p, began := f.add(), time.Now()
	start(p)
	replicas := f.settle().Nodes[3].Replicas
	took := time.Since(began).Seconds()
	row(fmt.Sprintf("a fourth node joins and gets %d replicas, s", replicas), "", fmt.Sprintf("%.1f", took))
	row("that in contacts a second, with their events", "", fmt.Sprintf("%.0f", float64(f.contacts*replicas/16)/took))
	began = time.Now()
	p.admin("drain", p.name)
	if left := f.settle().Nodes[3].Replicas; left > 0 {
		f.t.Fatalf("the drained node has %d replicas", left)
	}
	row("it is drained, s", "", fmt.Sprintf("%.1f", time.Since(began).Seconds()))
	return p
}

func (f *figures) failOver() {
	w := f.newWorkload().startClients()
	var seconds []float64
	for range 5 {
		victim := w.catalogLeader()
		survivor := w.others(victim)[0]
		w.interrupt(survivor, victim.kill)
		killed := time.Now()
		w.awaitWrites(survivor)
		seconds = append(seconds, time.Since(killed).Seconds())
		start(victim)
	}
	w.check()
	w.settle()
	f.atMost("a fail-over, s", percentile(seconds, 100), 5)
	row("kill -9 of a leader under load until all groups write, median and longest of 5, s", "", fmt.Sprintf("%.1f, %.1f", percentile(seconds, 50), percentile(seconds, 100)))
}

func (f *figures) events() {
	const batchRows = 500
	ids := strings.Fields(f.alone.ask("SELECT id FROM contacts ORDER BY id LIMIT 100000", "base="+bench.Base))
	bodies := make([]string, 200)
	for i := range bodies {
		rows := []byte("contact,time,category\n")
		for range batchRows {
			rows = fmt.Appendf(rows, "%s,%s,shoes\n", ids[f.random.IntN(len(ids))], bench.Clock.Format(time.RFC3339))
		}
		bodies[i] = string(rows)
	}
	var sent atomic.Int64
	send := func(ctx context.Context, p *process) error {
		return p.send(ctx, bench.Base+"/events/visit", "", bodies[int(sent.Add(1))%len(bodies)])
	}
	sides := [2][]*process{{f.alone}, f.serving()}
	var rates, cpu [2][]float64
	for range 3 {
		for i, nodes := range sides {
			cpuBefore, sentBefore := cpuSeconds(nodes...), sent.Load()
			rates[i] = append(rates[i], batchRows*closedLoop(f.t, nodes, 32, 3*time.Second, send))
			cpu[i] = append(cpu[i], 1e6*(cpuSeconds(nodes...)-cpuBefore)/float64((sent.Load()-sentBefore)*batchRows)/float64(len(nodes)))
		}
	}
	alone, clustered := percentile(rates[0], 50), percentile(rates[1], 50)
	f.compare("events a second, 32 clients, 500 a batch, median of 3", "%.0f", alone, clustered)
	f.compare("that as a share of one node's", "%.2f", 1, clustered/alone)
	f.atMost("events of one node for each of the cluster", alone/clustered, 4)
	f.compare("CPU for an event on each node, µs", "%.1f", percentile(cpu[0], 50), percentile(cpu[1], 50))
	f.compare("a batch of one client, mean ms", "%.1f", 1e3/closedLoop(f.t, sides[0], 1, time.Second, send), 1e3/closedLoop(f.t, sides[1], 1, time.Second, send))
	one, three := f.stalls(sides[0], send), f.stalls(sides[1], send)
	f.compare("an image beside these 32 clients stalls Apply, median ms", "%.2f", percentile(one, 50), percentile(three, 50))
	f.atMost("a stall, ms", percentile(three, 100), 5)
	f.compare("the longest stall, ms", "%.2f", percentile(one, 100), percentile(three, 100))
}

// stalls has images written under load, by erasing contacts, and returns what the nodes log of them, in ms.
func (f *figures) stalls(nodes []*process, send request) (millis []float64) {
	for _, p := range nodes {
		must(f.t, os.Truncate(p.log, 0))
	}
	var load sync.WaitGroup
	defer load.Wait()
	load.Go(func() { closedLoop(f.t, nodes, 32, 6*time.Second, send) })
	for i, began := 0, time.Now(); time.Since(began) < 4*time.Second; i++ {
		nodes[0].ask(fmt.Sprintf("UPSERT CONTACT 'erased%d' SET age = 1", i), "base="+bench.Base)
		nodes[0].ask(fmt.Sprintf("DELETE CONTACT 'erased%d' NOW", i), "base="+bench.Base)
	}
	for _, p := range nodes {
		log, _ := os.ReadFile(p.log)
		for _, match := range regexp.MustCompile(`"group":"d.*"stall":"([^"]+)"`).FindAllSubmatch(log, -1) {
			stall, err := time.ParseDuration(string(match[1]))
			must(f.t, err)
			millis = append(millis, stall.Seconds()*1e3)
		}
	}
	if len(millis) == 0 {
		f.t.Fatal("no image was written")
	}
	return millis
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/dustin/go-humanize"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/bench/performance/live"
	"github.com/musterdb/muster/bench/results"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/server"
	"github.com/musterdb/muster/cmd/internal/render"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

// benchCmd measures a node of its own: load from Parquet, memory, questions, restart.
type benchCmd struct {
	Contacts int              `help:"Number of contacts." default:"1000000"`
	Events   eventsPerContact `help:"Events for each contact, on average, up to 500. The default is 10, or about 20 with --wide." placeholder:"N"`
	Plain    bool             `help:"Only the 12 attributes of the benchmark, instead of 20."`
	Wide     bool             `help:"The base of muster gen --wide, whose events have URLs and ids, and its queries."`
	NoEvents bool             `help:"Only contacts, for bases that are larger than their events allow."`
	Dir      string           `help:"Folder for files and data; existing files are reused." default:"./bench-data" placeholder:"DIR"`
	Leaves   int              `name:"cache" help:"MiB of result cache for a second round of all queries; the first runs without it. 0 leaves that round out." default:"${leaves}" placeholder:"MIB"`
	Repeat   bool             `help:"Use the same constants in every run; only the clock advances."`
	Keep     bool             `help:"Skip the load, and query the data of an earlier run."`

	Only    []string      `help:"Only these queries, such as Q2,Q8." placeholder:"NAME"`
	Runs    int           `help:"Runs of each query by one client; 0 leaves them out." default:"21"`
	Clients time.Duration `help:"How long each measurement with many clients takes; 0s leaves them out." default:"0s"`
	Profile string        `help:"File for a CPU profile of the queries by one client, or with --runs 0 by many, for go tool pprof." placeholder:"FILE"`
	Loading string        `name:"profile-load" help:"File for a CPU profile of the load." placeholder:"FILE"`
	Living  int           `help:"Measure the overhead of this many live segments on writes, restarts and a load. The writes run for --clients, or a minute." placeholder:"SEGMENTS"`
	Contact int           `name:"segments-of" help:"Measure SHOW SEGMENTS OF CONTACT with this many segments." placeholder:"SEGMENTS"`
	Page    string        `help:"Also write the results and a chart to this Markdown page." placeholder:"FILE"`
	Explain bool          `help:"Show first how each query is run, and how much of the columns and events it reads."`
}

// Help is the example that --help shows.
func (benchCmd) Help() string {
	return "Examples:\n  muster bench --contacts 10000000 --dir /var/tmp/bench --clients 10s\n" +
		"  muster bench --contacts 10000000 --dir /var/tmp/bench --keep --only Q2,Q8\n\nPrints Markdown: load, memory, restart and queries."
}

// Run measures and prints.
func (c *benchCmd) Run(ctx context.Context, to streams) error {
	var said strings.Builder
	to.out = io.MultiWriter(to.out, &said)
	chart := &bench.Chart{Title: "Median time from text to answer, " + humanize.Comma(int64(c.Contacts)) + " contacts"}
	if err := c.measure(ctx, to, chart); err != nil || c.Page == "" {
		return err
	}
	return bench.Publish(c.Page, "muster bench", said.String(), chart)
}

func (c *benchCmd) measure(ctx context.Context, io streams, chart *bench.Chart) error {
	if c.Contacts < 1 {
		return usagef("--contacts must be at least 1")
	}
	if (c.Living > 0 || c.Contact > 0) && (c.Plain || c.NoEvents || c.Wide || c.Page != "") {
		return usagef("--living and --segments-of need the whole base and print their figures: leave --plain, --no-events, --wide and --page out")
	}
	if c.Wide && (c.NoEvents || c.Clients > 0) {
		return usagef("--wide measures the load, the restart and single queries, and prints them: leave --no-events and --clients out")
	}
	if c.NoEvents && c.Events > 0 {
		return usagef("--events and --no-events contradict each other: leave one out")
	}
	name := fmt.Sprintf("%d-%d", c.Contacts, map[bool]int{true: 12, false: 20}[c.Plain])
	if c.NoEvents {
		name += "-contacts"
	}
	if c.Wide {
		name += "-wide"
	}
	if c.Events > 0 {
		name += fmt.Sprintf("-%d-events", c.Events)
	}
	files, data := filepath.Join(c.Dir, "files-"+name), filepath.Join(c.Dir, "data-"+name)
	cfg := gen.Config{Seed: 1, Contacts: c.Contacts, Clock: bench.Clock, Plain: c.Plain, NoEvents: c.NoEvents, Wide: c.Wide, EventsPerContact: int(c.Events)}
	if err := c.files(ctx, io, cfg, files); err != nil {
		return err
	}
	fmt.Fprintf(io.out, "%s contacts; %s\n\n", humanize.Comma(int64(c.Contacts)), bench.Machine())
	if !c.Keep {
		if err := os.RemoveAll(data); err != nil {
			return err
		}
		if err := c.load(ctx, io, cfg, files, data); err != nil {
			return err
		}
	}
	if c.Living > 0 || c.Contact > 0 {
		return c.living(ctx, io.out, live.Config{Base: cfg, Data: data, Profile: c.Profile})
	}
	return c.ask(ctx, io, cfg, data, chart)
}

// living measures live segments, or the segments of single contacts, on copies of the data.
func (c *benchCmd) living(ctx context.Context, out io.Writer, cfg live.Config) error {
	if c.Contact > 0 {
		cfg.Segments, cfg.For = c.Contact, cmp.Or(c.Clients, 10*time.Second)
		table := &results.Table{Title: "SHOW SEGMENTS OF"}
		if err := live.SegmentsOf(ctx, cfg, table); err != nil {
			return err
		}
		fmt.Fprint(out, "\n", table.Markdown())
		return nil
	}
	cfg.Segments, cfg.For = c.Living, cmp.Or(c.Clients, time.Minute)
	summary, details := &results.Table{Title: "10,000 events and 500 updates a second"}, &results.Table{Title: "other work"}
	if err := live.Measure(ctx, cfg, summary, details); err != nil {
		return err
	}
	fmt.Fprint(out, "\n", summary.Markdown(), "\n", details.Markdown())
	return nil
}

// files makes the files unless they are there.
func (c *benchCmd) files(ctx context.Context, io streams, cfg gen.Config, dir string) error {
	if _, err := os.Stat(filepath.Join(dir, loadScript)); err == nil {
		return nil
	}
	progress := render.NewProgress(io.err, io.terminal)
	defer progress.Done()
	_, err := generate(ctx, cfg, dir, ".parquet", progress)
	return err
}

// load brings the files in through the HTTP frontend, as a user would, and stops the node.
func (c *benchCmd) load(ctx context.Context, io streams, cfg gen.Config, files, data string) (err error) {
	srv, err := startBench(node.Config{Dir: data})
	if err != nil {
		return err
	}
	defer func() {
		begin := time.Now()
		err = errors.Join(err, srv.Stop(0, server.Unlimited))
		fmt.Fprintf(io.out, "\nstop, with snapshots: %s\n", time.Since(begin).Round(time.Millisecond))
	}()
	svc := srv.Service()
	cl, err := client.New(srv.URL())
	if err != nil {
		return err
	}
	if _, _, err := ask(ctx, svc, bench.Base, "CREATE BASE "+bench.Base, false); err != nil {
		return err
	}
	fmt.Fprintf(io.out, "| load | rows | seconds | rows/s | durable after, p50 ms | p99 ms |\n|---|---:|---:|---:|---:|---:|\n")
	err = bench.Profiled(c.Loading, func() error {
		for part := range parse.Script(script(cfg, files, ".parquet")) {
			if part.Err != nil {
				return part.Err
			}
			if err := c.loadOne(ctx, io, svc, cl, part); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return memoryTable(ctx, io.out, svc)
}

// startBench starts a server for a benchmark, on a free port.
func startBench(cfg node.Config) (*server.Server, error) {
	socket, err := listen("127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s, err := server.Start(server.Config{Node: cfg, HTTP: socket, NoFlight: true, Version: version})
	if err == nil {
		s.Open()
	}
	return s, err
}

func (c *benchCmd) loadOne(ctx context.Context, io streams, svc *api.Service, cl *client.Client, part parse.Part) error {
	stmt, ok := part.Stmt.(*ast.CopyFrom)
	if !ok {
		_, _, err := ask(ctx, svc, bench.Base, part.Text, false)
		return err
	}
	report, err := load.Copy(ctx, load.Config{Client: cl, Base: bench.Base, Text: part.Text, Stmt: stmt, Progress: render.NewProgress(io.err, io.terminal)})
	if err != nil {
		return err
	}
	took := report.Elapsed()
	half, most := report.Acknowledged()
	fmt.Fprintf(io.out, "| %s | %d | %.1f | %.0f | %.0f | %.0f |\n", stmt.Target.Name, report.Rows(), took.Seconds(), float64(report.Rows())/took.Seconds(),
		half.Seconds()*1e3, most.Seconds()*1e3)
	return nil
}

// memoryTable prints what SHOW STORAGE says, each part in all, in mebibytes.
func memoryTable(ctx context.Context, out io.Writer, svc *api.Service) error {
	s, _, err := ask(ctx, svc, bench.Base, "SHOW STORAGE", true)
	if err != nil {
		return err
	}
	defer s.table.Release()
	var parts []string
	bytes := map[string]int64{}
	for _, r := range s.table.Records() {
		part, name, size := r.Column(1).(*array.String), r.Column(2).(*array.String), r.Column(3).(*array.Int64)
		for i := range int(r.NumRows()) {
			of := part.Value(i)
			if of == "process" {
				of = "the process: " + name.Value(i)
			}
			if _, known := bytes[of]; !known {
				parts = append(parts, of)
			}
			bytes[of] += size.Value(i)
		}
	}
	fmt.Fprint(out, "\n| memory | MiB |\n|---|---:|\n")
	for _, p := range parts {
		fmt.Fprintf(out, "| %s | %.0f |\n", p, float64(bytes[p])/(1<<20))
	}
	return nil
}

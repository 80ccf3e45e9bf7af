// Command performance is the harness of the benchmarks for contributors. It starts Muster's servers on loopback, and measures the parts
// that -parts names. By default these are the figures of docs/explanation/performance.md, for which it also starts DuckDB and ClickHouse
// in Python, over the same generated files. An answer that differs between them stops the run. It needs Linux.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/bench/results"
)

// part is a measurement that is independent of the others: it loads its own servers.
type part struct {
	measure func(*session, context.Context) error
	once    bool // it takes too long for several passes
}

var parts = map[string]part{
	"serving":  {measure: (*session).measureServing},
	"large":    {measure: func(s *session, ctx context.Context) error { return s.measureLarge(ctx, "large", 0) }},
	"billion":  {measure: func(s *session, ctx context.Context) error { return s.measureLarge(ctx, "billion", 100) }, once: true},
	"queries":  {measure: (*session).measureQueries},
	"sql":      {measure: (*session).measurePlainSQL},
	"writes":   {measure: (*session).measureWrites},
	"overload": {measure: (*session).measureOverload},
	"live":     {measure: (*session).measureLive},
	"tenants":  {measure: (*session).measureTenants},

	// The manual has no figures of these.
	"contact":   {measure: (*session).measureContact},
	"batches":   {measure: (*session).measureBatches},
	"sends":     {measure: (*session).measureSends},
	"frontends": {measure: (*session).measureFrontends},
}

// minContacts makes a base in which every value that the questions name occurs.
const minContacts = 10_000

// session is what the flags say, and what has been measured.
type session struct {
	contacts, runs, threads   int
	passes, liveSegments      int
	overloadFor, liveFor      time.Duration
	rounds                    int // of a comparison
	turn                      time.Duration
	batchClients, batchEvents int
	program, beside, python   string
	dir, record, profile      string
	parts, only               string

	result *results.Run
	pass   *pass // the current one
}

func main() {
	var s session
	flag.StringVar(&s.program, "muster", "./muster", "the program to measure")
	flag.StringVar(&s.python, "python", "python3", "a Python with the packages of requirements.txt")
	flag.StringVar(&s.parts, "parts", "serving,large,queries,sql,writes,overload,live,tenants",
		"what to measure, of "+strings.Join(slices.Sorted(maps.Keys(parts)), ", ")+"; docs/contributing/benchmarks.md explains them")
	flag.IntVar(&s.passes, "passes", 3, "passes of each part but billion, of which the median counts")
	flag.IntVar(&s.contacts, "contacts", 1_000_000, "contacts of the base; large and sends take ten times as many, the wide base half, frontends a quarter, and writes a fifth")
	flag.StringVar(&s.dir, "dir", "/tmp/muster-bench", "folder for the servers' data, and for generated files, which are kept")
	flag.IntVar(&s.runs, "runs", 3, "runs of each query and export in a pass, of which the quickest counts")
	flag.IntVar(&s.threads, "threads", 1, "threads of each peer; with one they need the least processor time")
	flag.StringVar(&s.only, "only", "",
		"in the part queries, only these, such as Q2,Q8; in frontends, some of ingest, counts, export, postgres, stalls, connections, tracking")
	flag.DurationVar(&s.overloadFor, "overload-for", 10*time.Second, "in the part overload, how long too many requests arrive")
	flag.DurationVar(&s.liveFor, "live-for", time.Minute, "in the part live, how long each measurement of writes takes")
	flag.IntVar(&s.liveSegments, "live-segments", 1000, "in the parts live and contact, how many segments there are")
	flag.IntVar(&s.rounds, "rounds", 5, "in the parts batches and frontends, turns of each side; counts and exports take seven times as many, of a third of the length")
	flag.DurationVar(&s.turn, "turn", 600*time.Millisecond, "the length of such a turn")
	flag.IntVar(&s.batchClients, "batch-clients", 16, "in the part batches, clients, each with one request at a time")
	flag.IntVar(&s.batchEvents, "batch-events", 10, "in the part batches, events of a batch")
	flag.StringVar(&s.beside, "beside", "", "in the part batches, another program, which is measured in turns with -muster")
	flag.StringVar(&s.profile, "profile", "", "in the parts live and contact, a file for the CPU profile of the steady state, or of single contacts")
	flag.StringVar(&s.record, "record", "", "JSON file that gets the result after each part; other parts of the same program stay in it")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := s.run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "performance:", err)
		os.Exit(1)
	}
}

func (s *session) run(ctx context.Context) (err error) {
	if s.runs < 1 || s.runs > maxRuns {
		return fmt.Errorf("-runs must be from 1 to %d", maxRuns)
	}
	if min(s.passes, s.rounds, s.liveSegments, s.batchClients, s.batchEvents) < 1 || min(s.overloadFor, s.liveFor, s.turn) <= 0 {
		return errors.New("-passes, -rounds, -turn, -batch-clients, -batch-events, -live-segments, -live-for and -overload-for must be positive")
	}
	if s.contacts < minContacts {
		return fmt.Errorf("-contacts must be at least %d", minContacts)
	}
	names := strings.Split(s.parts, ",")
	for _, name := range names {
		if parts[name].measure == nil {
			return fmt.Errorf("-parts: there is no part %q; -help lists them", name)
		}
	}
	if s.dir, err = filepath.Abs(s.dir); err != nil {
		return err
	}
	if err := os.MkdirAll(s.dir, 0o755); err != nil {
		return err
	}
	if s.result, err = s.openResult(ctx); err != nil {
		return err
	}
	fmt.Printf("%s; %s\n\n", s.result.Program, s.result.Machine)
	for _, name := range names {
		median, err := s.measurePart(ctx, name, parts[name])
		if err != nil {
			return err
		}
		if err := s.report(median); err != nil {
			return err
		}
	}
	return nil
}

// openResult continues the recorded run if that measured the same program, so that a record never mixes versions.
func (s *session) openResult(ctx context.Context) (*results.Run, error) {
	version, err := exec.CommandContext(ctx, s.program, "version").Output()
	if err != nil {
		return nil, fmt.Errorf("-muster: %w; make build creates the program", err)
	}
	program, _, _ := strings.Cut(string(version), ", go") // the machine's line names Go and the system
	program = strings.Replace(program, " (", ", ", 1)
	recorded, err := results.Load(s.record)
	if err == nil && recorded.Program == program {
		return recorded, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("-record: %w", err)
	}
	return &results.Run{
		Date:        time.Now().UTC().Format(time.DateOnly),
		Program:     program,
		Machine:     bench.Machine(),
		PeerThreads: s.threads,
		Tables:      map[string]*results.Table{},
	}, nil
}

// report prints and records what a part has measured.
func (s *session) report(median pass) error {
	median.print(os.Stdout)
	median.addTo(s.result)
	if s.record == "" {
		return nil
	}
	return s.result.Save(s.record)
}

// loadScript is the file that `muster gen` writes last.
const loadScript = "load.muster"

// files returns the folder of a base's Parquet files, which it generates unless they are there. `muster bench` uses the same folders.
func (s *session) files(ctx context.Context, base gen.Config) (string, error) {
	folder := filepath.Join(s.dir, fmt.Sprintf("files-%d-20", base.Contacts))
	args := []string{"gen", "--contacts", strconv.Itoa(base.Contacts)}
	if base.Wide {
		folder += "-wide"
		args = append(args, "--wide")
	}
	if base.EventsPerContact > 0 {
		folder += fmt.Sprintf("-%d-events", base.EventsPerContact)
		args = append(args, "--events", strconv.Itoa(base.EventsPerContact))
	}
	if _, err := os.Stat(filepath.Join(folder, loadScript)); err == nil {
		return folder, nil
	}
	progress("generating " + folder)
	_, err := execute(ctx, s.program, append(args, "--out", folder)...)
	return folder, err
}

func progress(step string) { fmt.Fprintln(os.Stderr, time.Now().Format(time.TimeOnly), step) }

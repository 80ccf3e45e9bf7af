// Command peers asks Muster and other databases the same questions over the same data, side by side, and prints how
// much processor time each took. It compares their answers first: who answers otherwise than Muster stops the run. It is a module of
// its own, so that Muster depends on none of them.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
	"github.com/musterdb/muster/cluster/node"
)

// command is what makes the published table.
const command = "make bench-peers"

// config is what the flags say.
type config struct {
	contacts, wide     int
	runs, threads      int
	dir, page, record  string
	only, also, python string
}

func main() {
	var c config
	flag.IntVar(&c.contacts, "contacts", 1_000_000, "contacts of the base; events come to about ten times as many")
	flag.IntVar(&c.wide, "wide", -1, "contacts of the wide base, whose events come to about twenty times as many; 0 leaves it out, and -1 is half of -contacts")
	flag.StringVar(&c.dir, "dir", "/tmp/muster-bench", "folder of `muster bench`; the bases are made there if they are not")
	flag.IntVar(&c.runs, "runs", 5, "runs of each question; a peer stops earlier once they have taken it 1.5 s")
	flag.IntVar(&c.threads, "threads", 1, "threads of each peer; with one they need the least processor time")
	flag.StringVar(&c.only, "only", "", "only these questions, such as Q2,Q8")
	flag.StringVar(&c.also, "also", "clickhouse", "peers beside DuckDB: some of "+strings.Join(known, ", ")+", or none")
	flag.StringVar(&c.python, "python", "python3", "the Python that has the packages of peers: chdb for ClickHouse, polars, duckdb")
	flag.StringVar(&c.page, "page", "", "Markdown page into which the table is put as well")
	flag.StringVar(&c.record, "record", "", "JSON file to which the times are written as well")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := c.run(ctx, os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
}

func (c *config) run(ctx context.Context, out, says io.Writer) error {
	if c.runs < 1 || c.runs > maxRuns {
		return fmt.Errorf("-runs must be from 1 to %d", maxRuns)
	}
	for _, name := range c.others() {
		if !slices.Contains(known, name) {
			return fmt.Errorf("-also: there is no peer %q; there are %s", name, strings.Join(known, ", "))
		}
	}
	bases, err := keepOnly(c.bases(), c.only)
	if err != nil {
		return err
	}
	run := &results.Run{Date: time.Now().UTC().Format(time.DateOnly), Commit: commit(ctx), Machine: bench.Machine(), PeerThreads: c.threads}
	var page bytes.Buffer
	both := io.MultiWriter(out, &page)
	fmt.Fprintf(both, "%s; commit %s\n\n", run.Machine, run.Commit)
	fmt.Fprintf(both, "Processor time, the least of up to %d runs. Threads of each peer: %d. The ratio is the better peer's time divided by Muster's.\n", c.runs, c.threads)
	for _, b := range bases {
		if err := c.compare(ctx, b, run, both, says); err != nil {
			return err
		}
		debug.FreeOSMemory()
	}
	if c.record != "" {
		if err := run.Save(c.record); err != nil {
			return err
		}
	}
	if c.page == "" {
		return nil
	}
	return bench.Publish(c.page, command, page.String(), nil)
}

// bases returns the bases that the flags ask for.
func (c *config) bases() []*base {
	switch {
	case c.wide < 0:
		return []*base{narrowBase(c.contacts), wideBase(max(c.contacts/2, 1))}
	case c.wide == 0:
		return []*base{narrowBase(c.contacts)}
	}
	return []*base{narrowBase(c.contacts), wideBase(c.wide)}
}

// compare measures one base, writes its table and adds it to the run. The peers hold it only meanwhile.
func (c *config) compare(ctx context.Context, b *base, run *results.Run, out, says io.Writer) (err error) {
	if err := c.makeBase(ctx, b, says); err != nil {
		return err
	}
	peers, missing, err := c.open(ctx, b, says)
	defer func() {
		for _, p := range peers {
			err = errors.Join(err, p.close())
		}
	}()
	if err != nil {
		return err
	}
	figures, err := measure(ctx, b.gen, b.questions, peers, c.runs, says)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "\n**%s.**%s\n\n", b.title, missing)
	writeTable(out, new(bench.Fixed(b.gen)), b.questions, peers, figures)
	run.Datasets = append(run.Datasets, datasetOf(b, peers, figures))
	return nil
}

// paths returns the folders of a base's Parquet files and of Muster's data.
func (c *config) paths(b *base) (files, data string) {
	return filepath.Join(c.dir, "files-"+b.folder), filepath.Join(c.dir, "data-"+b.folder)
}

// makeBase has `muster bench` make the files and load them, unless they are there. It runs in Muster's own module.
func (c *config) makeBase(ctx context.Context, b *base, says io.Writer) error {
	files, data := c.paths(b)
	for _, made := range []string{filepath.Join(files, "load.muster"), data} {
		if _, err := os.Stat(made); err == nil {
			continue
		}
		fmt.Fprintf(says, "%s is not there: `muster bench` makes it\n", made)
		dir, err := filepath.Abs(c.dir)
		if err != nil {
			return err
		}
		args := []string{"run", "./cmd/muster", "bench", "--contacts", strconv.Itoa(b.gen.Contacts), "--dir", dir, "--runs", "0", "--leaves", "0"}
		cmd := exec.CommandContext(ctx, "go", append(args, b.flags...)...)
		cmd.Dir, cmd.Stdout, cmd.Stderr = filepath.Join("..", ".."), says, says
		if err := cmd.Run(); err != nil {
			return errors.Join(err, os.RemoveAll(data)) // half a base would be taken for a whole one next time
		}
		return nil
	}
	return nil
}

// open opens all peers that can hold a base, Muster first. missing has a sentence about each that is not installed.
func (c *config) open(ctx context.Context, b *base, says io.Writer) (peers []peer, missing string, err error) {
	files, data := c.paths(b)
	others := slices.DeleteFunc(c.others(), func(name string) bool { return !slices.Contains(b.peers, name) })
	node.TuneCollector()
	m, err := openMuster(ctx, b, data)
	if err != nil {
		return nil, "", err
	}
	peers = append(peers, m)
	d, err := openDuck(ctx, b.duckLoad(files), c.threads, slices.Contains(others, "prepared"), says)
	if err != nil {
		return peers, "", err
	}
	peers = append(peers, duckRaw{d})
	for _, name := range others {
		var p peer
		began := time.Now()
		switch name {
		case "prepared":
			p = duckPrepared{d}
		case "sqlite":
			p, err = openLite(ctx, d)
		default:
			p, err = openPython(c.python, name, b, files, c.threads, says)
		}
		if errors.Is(err, errAbsent) {
			absent := fmt.Sprintf("**The peer %s is missing**, so the ratios are without it: %v.", name, err)
			fmt.Fprintln(says, absent, "`pip install chdb polars duckdb` installs the peers of", c.python)
			missing += " " + absent
			continue
		}
		if err != nil {
			return peers, "", fmt.Errorf("%s: %w", name, err)
		}
		fmt.Fprintf(says, "%s is loaded: %.1f s\n", p.name(), time.Since(began).Seconds())
		peers = append(peers, p)
	}
	return peers, missing, nil
}

// known are the peers that can be asked beside DuckDB. prepared is DuckDB over aggregates that were computed before.
var known = []string{"clickhouse", "prepared", "sqlite", "polars", "duckdb-python"}

// others are the peers beside DuckDB.
func (c *config) others() []string {
	if c.also == "none" || c.also == "" {
		return nil
	}
	return strings.Split(c.also, ",")
}

// commit names the state of the tree.
func commit(ctx context.Context) string {
	out, err := exec.CommandContext(ctx, "git", "describe", "--always", "--dirty").Output()
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(out))
}

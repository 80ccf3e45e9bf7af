package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/google/renameio/v2"

	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/cmd/internal/render"
	"github.com/musterdb/muster/engine/tabular"
)

// genCmd writes a synthetic base.
type genCmd struct {
	Contacts int              `help:"Number of contacts." default:"100000"`
	Events   eventsPerContact `help:"Events for each contact, on average, up to 500. The default is 10, or about 20 with --wide." placeholder:"N"`
	Out      string           `help:"Folder for the files, made if it does not exist." default:"." placeholder:"DIR"`
	Format   string           `help:"File format: ${enum}." enum:"parquet,csv,ndjson,arrow" default:"parquet"`
	Compress string           `help:"Compression: ${enum}." enum:"none,gz,zst" default:"none"`
	Seed     uint64           `help:"The same seed, size and clock give the same rows." default:"1"`
	Clock    string           `help:"The instant at which the base is made, such as 2026-11-22T00:00:00Z." default:"2026-11-22T00:00:00Z"`
	Plain    bool             `help:"Only the 12 attributes of the benchmark, instead of 20."`
	Wide     bool             `help:"Events with URLs, titles and the ids of sessions, messages and orders. Adds a catalogue of 100,000 products."`
}

// eventsPerContact is the value of --events, and 0 without it.
type eventsPerContact int

// UnmarshalText implements encoding.TextUnmarshaler.
func (e *eventsPerContact) UnmarshalText(text []byte) error {
	n, err := strconv.Atoi(string(text))
	if err != nil || n < 1 || n > gen.MaxEventsPerContact {
		return fmt.Errorf("%q is no whole number from 1 to %d; it counts the events of one contact, not of all", text, gen.MaxEventsPerContact)
	}
	*e = eventsPerContact(n)
	return nil
}

// Help is the example that --help shows.
func (genCmd) Help() string {
	return `Example:
  muster gen --contacts 1000000 --out ./base
  muster query -c "CREATE BASE big" && muster query --base big -f ./base/load.muster

load.muster holds the statements that declare and load what was written.`
}

// Run writes contacts, a file for each event type, and the script that loads them.
func (c *genCmd) Run(ctx context.Context, io streams) error {
	clock, err := time.Parse(time.RFC3339, c.Clock)
	if err != nil {
		return usagef("--clock %q is not an instant; write it like 2026-11-22T00:00:00Z", c.Clock)
	}
	if c.Contacts < 1 {
		return usagef("--contacts must be at least 1")
	}
	cfg := gen.Config{Seed: c.Seed, Contacts: c.Contacts, Clock: clock, Plain: c.Plain, Wide: c.Wide, EventsPerContact: int(c.Events)}
	ext := "." + c.Format
	if c.Compress != "none" {
		ext += "." + c.Compress
	}
	progress := render.NewProgress(io.err, io.terminal)
	rows, err := generate(ctx, cfg, c.Out, ext, progress)
	progress.Done()
	if err != nil {
		return err
	}
	fmt.Fprintf(io.err, "%s rows written to %s; load them with: muster query --base BASE -f %s\n",
		humanize.Comma(rows), c.Out, filepath.Join(c.Out, loadScript))
	return nil
}

// loadScript is the name of the script beside the files.
const loadScript = "load.muster"

// generate writes the files of a base and returns how many rows they have.
func generate(ctx context.Context, cfg gen.Config, dir, ext string, progress *render.Progress) (rows int64, err error) {
	files, err := createFiles(cfg, dir, ext)
	if err != nil {
		return 0, err
	}
	defer files.abort()
	if rows, err = writeChunks(ctx, cfg, files, progress); err != nil {
		return 0, err
	}
	if cfg.Wide {
		if err := writeCatalogue(filepath.Join(dir, gen.CatalogueName+ext)); err != nil {
			return 0, err
		}
	}
	return rows, files.commit(filepath.Join(dir, loadScript), script(cfg, dir, ext))
}

func writeCatalogue(path string) error {
	products := gen.Catalogue()
	defer products.Release()
	f, err := tabular.Create(path, tabular.Auto, products.Schema())
	if err != nil {
		return err
	}
	defer f.Abort()
	if err := f.Write(products); err != nil {
		return err
	}
	return f.Commit()
}

// script returns the statements that declare and load a base's files.
func script(cfg gen.Config, dir, ext string) string {
	var b strings.Builder
	for _, s := range cfg.Declarations() {
		b.WriteString(s + ";\n")
	}
	loaded := targets(cfg)
	if cfg.Wide {
		loaded = append(loaded, gen.CatalogueName)
	}
	for _, target := range loaded {
		fmt.Fprintf(&b, "COPY %s FROM '%s';\n", target, strings.ReplaceAll(filepath.Join(dir, target+ext), "'", "''"))
	}
	return b.String()
}

// targets returns what the files hold, contacts first.
func targets(cfg gen.Config) []string { return append([]string{"contacts"}, cfg.EventNames()...) }

// outputs are the files under way, in the order of targets.
type outputs []*tabular.File

func createFiles(cfg gen.Config, dir, ext string) (outputs, error) {
	if err := makeDir(dir); err != nil {
		return nil, err
	}
	var files outputs
	for i, target := range targets(cfg) {
		sch := cfg.ContactSchema()
		if i > 0 {
			sch = cfg.EventSchema(i - 1)
		}
		f, err := tabular.Create(filepath.Join(dir, target+ext), tabular.Auto, sch)
		if err != nil {
			files.abort()
			return nil, err
		}
		files = append(files, f)
	}
	return files, nil
}

func (o outputs) abort() {
	for _, f := range o {
		f.Abort()
	}
}

// commit gives the files their names, the script last: where it is, the files are whole.
func (o outputs) commit(path, text string) error {
	for _, f := range o {
		if err := f.Commit(); err != nil {
			return err
		}
	}
	return renameio.WriteFile(path, []byte(text), 0o644, renameio.WithTempDir(filepath.Dir(path)))
}

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

// erasures is how many contacts are erased, from the first on.
const erasures = 3

// measureLarge takes one server with default settings through the routine jobs of a base with ten times the contacts.
// The names of its tables begin with the part's.
func (s *session) measureLarge(ctx context.Context, part string, eventsPerContact int) error {
	base := generated(10 * s.contacts)
	base.EventsPerContact = eventsPerContact
	files, err := s.files(ctx, base)
	if err != nil {
		return err
	}
	duck, err := s.openPython("duckdb", files, duckSays, duckViews(files))
	if err != nil {
		return err
	}
	defer duck.close()
	// DuckDB is not timed here, so it may use all cores.
	if _, err := duck.tell(asked{SQL: fmt.Sprint("SET threads = ", runtime.NumCPU())}); err != nil {
		return err
	}
	m, err := s.start(ctx, setup{})
	if err != nil {
		return err
	}
	defer m.close()

	size := results.Number(float64(base.Contacts)) + " contacts"
	t := traffic{m, base, newExportChecker(duck, m.dir), s.table(part+"-throughput", size)}
	j := jobs{t, s.table(part+"-jobs", "job")}
	memory := s.table(part+"-memory", size)
	backUp := func() error { return m.command(ctx, "admin", "backup", "--to", filepath.Join(m.dir, "backups")) }
	settle := func() error { return m.settle(ctx) }
	return inOrder(
		func() error { return j.measureLoad(ctx, files) },
		settle,
		func() error { return m.measureMemory(ctx, memory, "after the load") },
		func() error { return checkCounts(ctx, m, duck) },
		func() error { return t.measureLatencies(ctx, s.table(part+"-latency", "query")) },
		func() error { return t.measure(ctx) },
		func() error { return j.measureBesideWriter(ctx, "first backup", backUp) },
		func() error { return t.writeEvents(ctx, 1000) },
		func() error { return j.measureBesideWriter(ctx, "backup after 1,000 more events", backUp) },
		func() error { return j.measureErasures(ctx) },
		func() error { return j.measureStart(ctx, "start after `kill -9`", syscall.SIGKILL) },
		func() error { return j.measureStart(ctx, "start after a stop", syscall.SIGTERM) },
		settle,
		func() error { return m.measureMemory(ctx, memory, "after a restart") },
	)
}

// checkCounts compares one segment of each length.
func checkCounts(ctx context.Context, peers ...peer) error {
	progress("comparing counts")
	counts := comparedCounts{questions: drawCounts(1, maxRules)}
	for _, by := range peers {
		if _, err := counts.ask(ctx, by, 0, maxRules); err != nil {
			return err
		}
	}
	return nil
}

// measureLatencies times a few queries, from the cheapest kind to the dearest.
func (t traffic) measureLatencies(ctx context.Context, table *results.Table) error {
	const runs = 9
	questions, err := bench.Named(bench.Questions(), []string{"Q14", "Q1", "Q2", "Q8", "Q7", "Q15", "Q16", "ntile"})
	if err != nil {
		return err
	}
	timings, err := bench.Measure(ctx, t.generated, questions, runs, bench.Drawn, t.Client)
	for _, timing := range timings {
		statement := shown(&question{Question: timing.Question}, new(bench.Fixed(t.generated)))
		table.Set("`"+statement+"`", "median ms", bench.Milliseconds(timing.Runs.Median()))
	}
	return err
}

// jobs measures an operator's work, with a row for each job.
type jobs struct {
	traffic
	costs *results.Table
}

func (j jobs) setCost(job string, took cost) {
	j.costs.Set(job, "seconds", took.elapsed.Seconds())
	j.costs.Set(job, "CPU seconds", took.processor.Seconds())
}

func (j jobs) measureLoad(ctx context.Context, files string) error {
	took, err := j.costOf(func() error { return j.load(ctx, files) })
	j.setCost("durable load from Parquet", took)
	return err
}

func (j jobs) measureErasures(ctx context.Context) error {
	var statements []string
	for i := range erasures {
		statements = append(statements, "DELETE CONTACT "+quoted(j.generated.ContactID(i))+" NOW")
	}
	return j.measureBesideWriter(ctx, fmt.Sprint(erasures, " erasures"), func() error { return j.Run(ctx, statements...) })
}

func (j jobs) measureStart(ctx context.Context, job string, after syscall.Signal) error {
	progress(job)
	took, err := j.startAfter(ctx, after)
	if err != nil {
		return err
	}
	j.setCost(job, took)
	return j.checkWritten(ctx)
}

// measureBesideWriter runs a job while a client writes 50 events five times a second.
func (j jobs) measureBesideWriter(ctx context.Context, job string, work func() error) error {
	progress(job)
	var took cost
	done := make(chan error)
	go func() {
		var err error
		took, err = j.costOf(work)
		done <- err
	}()
	var longest time.Duration
	for {
		sent := time.Now()
		if err := j.writeEvents(ctx, 50); err != nil {
			return errors.Join(err, <-done)
		}
		longest = max(longest, time.Since(sent))
		select {
		case <-time.After(200*time.Millisecond - time.Since(sent)):
		case err := <-done:
			j.setCost(job, took)
			j.costs.Set(job, "slowest concurrent write, ms", bench.Milliseconds(longest))
			return err
		}
	}
}

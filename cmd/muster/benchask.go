package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/server"
)

// ask asks a node over the data: first one that keeps no answers, then one that keeps them.
func (c *benchCmd) ask(ctx context.Context, io streams, cfg gen.Config, data string, chart *bench.Chart) error {
	all := bench.Questions()
	switch {
	case c.Wide:
		all = bench.Wide()
	case c.Plain:
		all = bench.ForPlain(all)
	}
	questions, err := bench.Named(all, c.Only)
	if err != nil {
		return usagef("%v", err)
	}
	err = c.over(ctx, io, cfg, data, 0, func(srv *server.Server) error {
		if c.Explain {
			if err := explain(ctx, io, srv.Service(), questions, bench.Fixed(cfg)); err != nil {
				return err
			}
		}
		timings, err := c.round(ctx, io, cfg, questions, srv)
		chart.Add("without the cache", timings)
		return err
	})
	if err != nil || c.Leaves == 0 {
		return err
	}
	fmt.Fprintf(io.out, "\nThe same with %d MiB of result cache, as `muster serve` has.\n", c.Leaves)
	return c.over(ctx, io, cfg, data, c.Leaves, func(srv *server.Server) error {
		timings, err := c.round(ctx, io, cfg, questions, srv)
		chart.Add("with the cache", timings)
		s := srv.Service().CacheStats()
		fmt.Fprintf(io.out, "\n%.1f %% of the chunks of cached conditions were answered from the result cache.\n",
			100*float64(s.Kept+s.Updated)/float64(max(s.Kept+s.Updated+s.Made+s.Missed, 1)))
		return err
	})
}

// over starts a node over the data, which is the restart that is timed, with so many MiB for answers that are kept, and
// stops it when f has asked.
func (c *benchCmd) over(ctx context.Context, io streams, cfg gen.Config, data string, leaves int, f func(*server.Server) error) (err error) {
	begin := time.Now()
	srv, err := startBench(node.Config{Dir: data, Leaves: int64(leaves) << 20})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, srv.Stop(0, server.Unlimited)) }()
	fmt.Fprintf(io.out, "\nrestart: %s\n\n", time.Since(begin).Round(time.Millisecond))
	if c.Wide { // the segments ask for events of the other base
		return f(srv)
	}
	for _, text := range bench.Segments(bench.Fixed(cfg)) {
		if _, _, err := ask(ctx, srv.Service(), bench.Base, text, false); err != nil {
			return err
		}
	}
	return f(srv)
}

// round asks by one client, then by many, and shows what memory it took.
func (c *benchCmd) round(ctx context.Context, io streams, cfg gen.Config, questions []bench.Question, srv *server.Server) (timings []bench.Timing, err error) {
	if c.Runs > 0 {
		if timings, err = c.one(ctx, io, cfg, questions, srv); err != nil {
			return nil, err
		}
	}
	if c.Clients > 0 {
		if err := c.many(ctx, io, cfg, srv.URL()); err != nil {
			return nil, err
		}
	}
	return timings, memoryTable(ctx, io.out, srv.Service())
}

// explain prints EXPLAIN ANALYZE of the questions that are one statement without parameters.
func explain(ctx context.Context, io streams, svc *api.Service, questions []bench.Question, with bench.Constants) error {
	for i := range questions {
		q := &questions[i]
		if q.Prepared || q.Times > 0 {
			continue
		}
		s, _, err := ask(ctx, svc, bench.Base, "EXPLAIN ANALYZE "+q.Text(&with), true)
		if err != nil {
			return fmt.Errorf("%s: %w", q.Name, err)
		}
		fmt.Fprintf(io.out, "%s\n", q.Name)
		for _, r := range s.table.Records() {
			lines := r.Column(0).(*array.String)
			for i := range lines.Len() {
				fmt.Fprintln(io.out, lines.Value(i))
			}
		}
		s.table.Release()
		fmt.Fprintln(io.out)
	}
	return nil
}

// one asks by one client in this process.
func (c *benchCmd) one(ctx context.Context, io streams, cfg gen.Config, questions []bench.Question, srv *server.Server) ([]bench.Timing, error) {
	process, err := bench.NewProcess(srv.Service(), srv.Handler(), bench.Base, questions)
	if err != nil {
		return nil, err
	}
	draw := bench.Drawn
	if c.Repeat {
		draw = bench.Repeated
	}
	var timings []bench.Timing
	err = bench.Profiled(c.Profile, func() (err error) {
		if timings, err = bench.Measure(ctx, cfg, questions, c.Runs, draw, process); err != nil {
			return err
		}
		return bench.MeasureAlone(ctx, cfg, timings, draw, process)
	})
	if err != nil {
		return nil, err
	}
	bench.WriteTable(io.out, timings)
	bench.GiveUp(ctx, io.out, cfg, timings, process)
	return timings, nil
}

// many asks by many clients over HTTP, with the server in the same process on the same cores.
func (c *benchCmd) many(ctx context.Context, io streams, cfg gen.Config, url string) error {
	remote := bench.NewClient(url)
	defer remote.Close()
	fmt.Fprintln(io.out)
	profile := c.Profile
	if c.Runs > 0 {
		profile = "" // it holds what one client asked
	}
	return bench.Profiled(profile, func() error { return bench.Crowd(ctx, io.out, cfg, c.Only, c.Clients, remote) })
}

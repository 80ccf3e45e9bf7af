package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

// The counts are asked in several turns, so that a slow minute of the machine affects all databases alike.
const (
	countTurns    = 5
	countsPerTurn = 5 * maxRules
)

// serving compares the processor time of counts and exports. Each database has a column of the table.
type serving struct {
	table     *results.Table
	databases []peer
	checker   *exportChecker
	runs      int
}

// measureServing has one node, three nodes and the peers answer the same counts and exports. Muster has its default settings.
func (s *session) measureServing(ctx context.Context) error {
	b := narrowBase(s.contacts)
	files, err := s.files(ctx, b.gen)
	if err != nil {
		return err
	}
	cluster, err := s.startLoaded(ctx, files, setup{})
	if err != nil {
		return err
	}
	defer cluster.close()
	if err := cluster.settle(ctx); err != nil {
		return err
	}
	growth, err := cluster.costOf(func() error { return cluster.growToThree(ctx) })
	if err != nil {
		return err
	}
	single, err := s.startLoaded(ctx, files, setup{})
	if err != nil {
		return err
	}
	defer single.close()
	duck, house, err := s.openPeers(b, files)
	if err != nil {
		return err
	}
	defer duck.close()
	defer house.close()

	size := results.Number(float64(s.contacts)) + " contacts"
	checker := newExportChecker(duck, single.dir)
	compared := serving{s.table("serving", "per CPU second, on "+size), []peer{single, cluster, duck, house}, checker, s.runs}
	elapsed := s.table("cluster", size)
	elapsed.Columns = []string{single.name(), cluster.name()}
	toCluster := traffic{cluster, b.gen, checker, elapsed}
	err = inOrder(
		func() error { return settleAll(ctx, cluster, single) },
		func() error { return compared.measureCounts(ctx) },
		func() error { return compared.measureExports(ctx) },
		func() error { return toCluster.measure(ctx) },
		func() error { return toCluster.measureFailover(ctx) },
	)
	if err != nil {
		return err
	}
	toCluster.set("growing from one node to three, seconds", growth.elapsed.Seconds())
	// Even idle, three nodes would take a noticeable share of the cores from the single one.
	cluster.close()
	return traffic{single, b.gen, checker, elapsed}.measure(ctx)
}

// inOrder runs steps up to the first that fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (s *serving) measureCounts(ctx context.Context) error {
	progress("counts in turns")
	counts := comparedCounts{questions: drawCounts(1, countTurns*countsPerTurn)}
	totals := make([]time.Duration, len(s.databases))
	for turn := range countTurns {
		for i, by := range s.databases {
			took, err := counts.ask(ctx, by, turn*countsPerTurn, (turn+1)*countsPerTurn)
			if err != nil {
				return err
			}
			totals[i] += took
		}
	}
	for i, by := range s.databases {
		s.table.Set("segment counts", by.name(), float64(len(counts.questions))/totals[i].Seconds())
	}
	return nil
}

func (s *serving) measureExports(ctx context.Context) error {
	progress("exports in turns")
	for _, q := range exports {
		if err := s.measureExport(ctx, &q); err != nil {
			return err
		}
	}
	return nil
}

func (s *serving) measureExport(ctx context.Context, q *question) (err error) {
	var rows float64
	for _, by := range s.databases {
		rows, err = s.checker.check(ctx, by, q)
		if err != nil {
			return err
		}
	}
	runs := make([]bench.Spread, len(s.databases))
	for range s.runs {
		for i, by := range s.databases {
			_, took, _, err := by.ask(ctx, q, atClock)
			if err != nil {
				return fmt.Errorf("%s of %s: %w", q.Name, by.name(), err)
			}
			runs[i] = append(runs[i], took)
		}
	}
	for i, by := range s.databases {
		s.table.Set("million rows exported as "+q.Name, by.name(), millionsPerSecond(rows, slices.Min(runs[i])))
	}
	return nil
}

func millionsPerSecond(n float64, took time.Duration) float64 { return n / 1e6 / took.Seconds() }

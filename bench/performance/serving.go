package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

// serving compares the processor time of counts and exports.
type serving struct {
	table   *results.Table
	counts  comparedCounts
	checker *exportChecker
	runs    int
}

// measureServing has one node, three nodes and the peers answer the same counts and exports. Muster has its default settings.
func (s *session) measureServing(ctx context.Context) error {
	b := narrowBase(s.contacts)
	files, err := s.files(ctx, b.gen)
	if err != nil {
		return err
	}
	m, err := s.startMuster(ctx)
	if err != nil {
		return err
	}
	defer m.close()
	if err := m.load(ctx, files); err != nil {
		return err
	}
	duck, house, err := s.openPeers(b, files)
	if err != nil {
		return err
	}
	defer duck.close()
	defer house.close()

	size := results.Number(float64(s.contacts)) + " contacts"
	compared := serving{
		table:   s.table("serving", "per CPU second, on "+size),
		counts:  comparedCounts{questions: drawCounts(1, 25*maxRules)},
		checker: newExportChecker(duck, m.dir),
		runs:    s.runs,
	}
	t := traffic{m, b.gen, compared.checker, s.table("cluster", size)}
	measureMuster := func() error { return compared.measure(ctx, m) }
	return inOrder(
		m.settle,
		measureMuster,
		func() error { return t.measure(ctx) },
		// The restart empties the result cache, which has seen the counts that the cluster will get.
		func() error { return m.restart(ctx) },
		func() error { return t.measureGrowth(ctx) },
		m.settle,
		measureMuster,
		func() error { return t.measure(ctx) },
		func() error { return t.measureFailover(ctx) },
		func() error { return compared.measure(ctx, duck) },
		func() error { return compared.measure(ctx, house) },
	)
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

// measure fills a database's column.
func (s *serving) measure(ctx context.Context, by peer) error {
	progress("counts and exports of " + by.name())
	took, err := s.counts.ask(ctx, by)
	if err != nil {
		return err
	}
	s.table.Set("segment counts", by.name(), float64(len(s.counts.questions))/took.Seconds())
	for _, q := range exports {
		rows, err := s.checker.check(ctx, by, &q)
		if err != nil {
			return err
		}
		runs := make(bench.Spread, s.runs)
		for i := range runs {
			if _, runs[i], _, err = by.ask(ctx, &q, atClock); err != nil {
				return fmt.Errorf("%s of %s: %w", q.Name, by.name(), err)
			}
		}
		s.table.Set("million rows exported as "+q.Name, by.name(), millionsPerSecond(rows, slices.Min(runs)))
	}
	return nil
}

func millionsPerSecond(n float64, took time.Duration) float64 { return n / 1e6 / took.Seconds() }

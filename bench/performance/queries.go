package main

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

// measureQueries times every kind of query on both bases, beside the peers. The chart shows the result.
func (s *session) measureQueries(ctx context.Context) error {
	bases, err := keepOnly([]*base{narrowBase(s.contacts), wideBase(s.contacts / 2)}, s.only)
	if err != nil {
		return err
	}
	for _, b := range bases {
		if err := s.compareQueries(ctx, b); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) compareQueries(ctx context.Context, b *base) error {
	files, err := s.files(ctx, b.gen)
	if err != nil {
		return err
	}
	m, err := s.startLoaded(ctx, files, uncached)
	if err != nil {
		return err
	}
	defer m.close()
	if err := m.Run(ctx, b.create...); err != nil {
		return err
	}
	if err := m.restart(ctx); err != nil {
		return err
	}
	duck, house, err := s.openPeers(b, files)
	if err != nil {
		return err
	}
	defer duck.close()
	defer house.close()
	if err := m.settle(ctx); err != nil {
		return err
	}
	peers := []peer{m, duck, house}
	figures, err := measure(ctx, b.gen, b.questions, peers, s.runs, os.Stderr)
	if err != nil {
		return err
	}
	s.pass.datasets = append(s.pass.datasets, datasetOf(b, peers, figures))
	if !b.gen.Wide {
		return nil
	}
	return m.measureMemory(ctx, s.table("wide-memory", b.title), "after a restart and the queries")
}

// datasetOf returns the least times of a base for the record. Any query in this repository counts as used for tuning.
func datasetOf(b *base, peers []peer, figures []figure) results.Dataset {
	dataset := results.Dataset{Title: b.title, Generated: true, UsedForTuning: true}
	for _, p := range peers {
		dataset.Databases = append(dataset.Databases, p.name())
	}
	constants := bench.Fixed(b.gen)
	for i := range b.questions {
		q := &b.questions[i]
		times := make([]float64, len(peers))
		for k, runs := range figures[i].runs {
			if len(runs) > 0 {
				times[k] = float64(max(slices.Min(runs).Microseconds(), 1)) / 1000
			}
		}
		dataset.Queries = append(dataset.Queries, results.Query{Name: q.Name, Statement: shown(q, &constants), Milliseconds: times})
	}
	return dataset
}

var (
	clockClause = regexp.MustCompile(` AS OF '[^']*'$`)
	longList    = regexp.MustCompile(`\('\d+', .{200,}'\)`)
)

// shown returns a question's text on one line, without the clock that all have, and without a long list of ids.
func shown(q *question, c *bench.Constants) string {
	text := clockClause.ReplaceAllString(strings.Join(strings.Fields(q.Text(c)), " "), "")
	text = longList.ReplaceAllStringFunc(text, func(ids string) string { return fmt.Sprintf("(… %d ids …)", strings.Count(ids, ",")+1) })
	if q.Format != "" {
		text += " -- as " + q.Format
	}
	return text
}

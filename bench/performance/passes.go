package main

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/musterdb/muster/bench/results"
)

// pass is what one run of a part has measured. All passes of a part make the same tables, rows and datasets, in the same order.
type pass struct {
	names    []string // of the tables, as pages use them
	tables   []*results.Table
	datasets []results.Dataset
}

// table adds an empty table to the current pass.
func (s *session) table(name, title string) *results.Table {
	table := &results.Table{Title: title}
	s.pass.names = append(s.pass.names, name)
	s.pass.tables = append(s.pass.tables, table)
	return table
}

// measurePart runs a part several times, and returns the medians. Each pass starts new servers, so that none finds the result cache
// filled, or the base changed, by the pass before.
func (s *session) measurePart(ctx context.Context, name string, p part) (pass, error) {
	passes := make([]pass, s.passes)
	if p.once {
		passes = passes[:1]
	}
	for i := range passes {
		progress(fmt.Sprintf("part %s, pass %d of %d", name, i+1, len(passes)))
		s.pass = &passes[i]
		if err := p.measure(s, ctx); err != nil {
			return pass{}, fmt.Errorf("%s: %w", name, err)
		}
		if len(passes) > 1 {
			s.pass.print(os.Stderr)
		}
	}
	return medianOf(passes), nil
}

func medianOf(passes []pass) pass {
	median := pass{names: passes[0].names}
	for i := range passes[0].tables {
		var tables []*results.Table
		for _, p := range passes {
			tables = append(tables, p.tables[i])
		}
		median.tables = append(median.tables, results.MedianTable(tables))
	}
	for i := range passes[0].datasets {
		var datasets []results.Dataset
		for _, p := range passes {
			datasets = append(datasets, p.datasets[i])
		}
		median.datasets = append(median.datasets, results.MedianDataset(datasets))
	}
	return median
}

func (p *pass) print(to io.Writer) {
	for _, dataset := range p.datasets {
		fmt.Fprintln(to, dataset.Table().Markdown())
	}
	for _, table := range p.tables {
		fmt.Fprintln(to, table.Markdown())
	}
}

// addTo replaces the figures of this part in a run, and leaves those of other parts.
func (p *pass) addTo(run *results.Run) {
	for i, name := range p.names {
		run.Tables[name] = p.tables[i]
	}
	if len(p.datasets) > 0 {
		run.Datasets = p.datasets
	}
}

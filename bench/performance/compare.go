package main

import (
	"fmt"

	"github.com/musterdb/muster/bench/results"
)

// side is one way to do something. A turn of it returns a value for each figure of the comparison.
type side struct {
	name string
	turn func() ([]float64, error)
}

// compare gives the sides some rounds of turns, and adds a table with a row of medians for each side. Its last column divides the first
// figure by that of the first side. It does so within each round, because the speed of a shared machine drifts.
func (s *session) compare(title string, rounds int, figures []string, sides ...side) error {
	progress(title)
	tables := make([]*results.Table, rounds)
	for round := range tables {
		values := make([][]float64, len(sides))
		for k := range sides {
			i := (k + round) % len(sides) // no side is always the first
			var err error
			if values[i], err = sides[i].turn(); err != nil {
				return fmt.Errorf("%s: %s: %w", title, sides[i].name, err)
			}
		}
		tables[round] = &results.Table{}
		for i, by := range sides {
			for k, figure := range figures {
				tables[round].Set(by.name, figure, values[i][k])
			}
			tables[round].Set(by.name, "ratio to the first row", values[i][0]/values[0][0])
		}
	}
	median, table := results.MedianTable(tables), s.table(title, title)
	table.Columns, table.Rows = median.Columns, median.Rows
	return nil
}

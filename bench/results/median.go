package results

import (
	"fmt"
	"slices"
)

// MedianTable returns a table with each cell's median over passes of the same measurement, of which there is at least one.
func MedianTable(passes []*Table) *Table {
	table := &Table{Title: medianTitle(passes[0].Title, len(passes)), Columns: passes[0].Columns}
	for i, row := range passes[0].Rows {
		for column := range row.Values {
			var values []float64
			for _, pass := range passes {
				values = append(values, pass.Rows[i].Values[column])
			}
			table.Set(row.Label, column, median(values))
		}
	}
	return table
}

// MedianDataset is MedianTable for the times of queries.
func MedianDataset(passes []Dataset) Dataset {
	dataset := passes[0]
	dataset.Title = medianTitle(dataset.Title, len(passes))
	dataset.Queries = slices.Clone(dataset.Queries)
	for i := range dataset.Queries {
		medians := make([]float64, len(dataset.Databases))
		for database := range medians {
			var times []float64
			for _, pass := range passes {
				times = append(times, pass.Queries[i].Milliseconds[database])
			}
			medians[database] = median(times)
		}
		dataset.Queries[i].Milliseconds = medians
	}
	return dataset
}

// medianTitle puts the number of passes beside the figures, because the parts of one record may differ in it.
func medianTitle(title string, passes int) string {
	if passes == 1 {
		return title
	}
	return fmt.Sprintf("%s (median of %d passes)", title, passes)
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}

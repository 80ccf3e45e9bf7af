package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"github.com/musterdb/muster/bench/results"
)

// liveFigures are the figures that are kept of the report of `muster bench --living` (bench/livebench).
var liveFigures = []struct {
	label    string
	reported string // the label of the report's row
	position int    // in a cell such as "p50 / p99 / slowest"
}{
	{"transitions per second", "transitions a second", 0},
	{"CPU ms per second", "processor time, ms a second", 0},
	{"a batch of events, median ms", "answer to a batch of events, ms: p50 / p99 / slowest", 0},
	{"the same, p99 ms", "answer to a batch of events, ms: p50 / p99 / slowest", 1},
	{"from a write to its watcher, median ms", "from write to watcher, ms: p50 / p99 / slowest", 0},
	{"resident memory, MB", "resident memory, MB", 0},
}

// measureLive runs the program's own benchmark of live segments, which fails unless the transitions add up to the members.
func (s *session) measureLive(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, s.program, "bench", "--dir", s.dir, "--contacts", strconv.Itoa(s.contacts),
		"--living", strconv.Itoa(s.liveSegments), "--clients", s.liveFor.String())
	cmd.Stderr = os.Stderr
	report, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("%s: %w", cmd, err)
	}
	title := "10,000 events and 500 updates a second, on " + results.Number(float64(s.contacts)) + " contacts"
	return readLiveReport(string(report), s.liveSegments, s.table("live", title))
}

// readLiveReport fills a table. A cell stays empty where the benchmark has not measured it.
func readLiveReport(report string, segments int, table *results.Table) error {
	columns := []struct{ name, reported string }{
		{"no live segments", "without"},
		{results.Number(float64(segments)) + " live segments", fmt.Sprintf("with %d live segments", segments)},
		{"the same in the steady state", "steady state"},
	}
	for _, column := range columns {
		table.Columns = append(table.Columns, column.name)
	}
	cells := markdownCells(report)
	for _, figure := range liveFigures {
		if _, found := cells[cellName{figure.reported, columns[1].reported}]; !found {
			return fmt.Errorf("the report has no row %q; liveFigures must follow bench/livebench:\n%s", figure.reported, report)
		}
		for _, column := range columns {
			cell := cells[cellName{figure.reported, column.reported}]
			if cell == "" {
				continue
			}
			value, err := strconv.ParseFloat(strings.Split(cell, " / ")[figure.position], 64)
			if err != nil {
				return fmt.Errorf("the row %q of the report: %w", figure.reported, err)
			}
			table.Set(figure.label, column.name, value)
		}
	}
	return nil
}

type cellName struct{ row, column string }

// markdownCells returns the cells of all tables in a text.
func markdownCells(text string) map[cellName]string {
	cells := map[cellName]string{}
	var header []string
	for line := range strings.Lines(text) {
		row := strings.Split(strings.Trim(line, "|\n"), "|")
		for i := range row {
			row[i] = strings.TrimSpace(row[i])
		}
		switch {
		case !strings.HasPrefix(line, "|"):
			header = nil
		case header == nil:
			header = row
		default:
			for i := 1; i < min(len(row), len(header)); i++ {
				cells[cellName{row[0], header[i]}] = row[i]
			}
		}
	}
	return cells
}

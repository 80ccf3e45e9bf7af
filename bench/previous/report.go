package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
)

// shownLines is how many lines of each program a difference shows.
const shownLines = 4

// report lists all differences, and returns how many of them are not listed.
func report(w io.Writer, results []result, intents []intent, verbose bool) (unintended int) {
	var steps, intended, open, refused, skipped int
	used := make([]bool, len(intents))
	for _, r := range results {
		if r.err != nil {
			fmt.Fprintf(w, "NOT COMPARED %v\n", r.err)
			continue
		}
		steps += len(r.steps)
		refused += len(r.refused)
		skipped += len(r.skipped)
		for _, d := range r.differences {
			i := slices.IndexFunc(intents, func(in intent) bool { return in.covers(d) })
			switch {
			case i < 0:
				unintended++
				fmt.Fprintf(w, "DIFFERS %s %s\n", d.step, d.aspect)
			case strings.HasPrefix(intents[i].reason, kindOpen):
				open++
			default:
				intended++
			}
			if i >= 0 {
				used[i] = true
				fmt.Fprintf(w, "listed %s %s. %s\n", d.step, d.aspect, intents[i].reason)
			}
			if i < 0 || verbose {
				fmt.Fprintf(w, "  %.300s\n", strings.Join(strings.Fields(d.text), " "))
				printLines(w, "  old:", d.released, shownLines)
				printLines(w, "  new:", d.candidate, shownLines)
			}
		}
		if verbose {
			printLines(w, "both refuse", r.refused, len(r.refused))
			printLines(w, "skipped", r.skipped, len(r.skipped))
		}
	}
	for i, in := range intents {
		if !used[i] {
			fmt.Fprintf(w, "listed, but not seen: %s\n", in.pattern)
		}
	}
	fmt.Fprintf(w, "%d scenarios with %d steps, of which both programs refuse %d; %d examples skipped\n", len(results), steps, refused, skipped)
	fmt.Fprintf(w, "differences: %d intended, %d open, %d not listed\n", intended, open, unintended)
	return unintended
}

func printLines(w io.Writer, prefix string, lines []string, most int) {
	for _, line := range lines[:min(len(lines), most)] {
		fmt.Fprintf(w, "%s %.600s\n", prefix, strings.TrimSpace(line))
	}
	if len(lines) > most {
		fmt.Fprintf(w, "%s … %d lines in all\n", prefix, len(lines))
	}
}

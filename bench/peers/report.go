package main

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

// writeTable writes a line for each question, and then the minimum and the median of the ratios.
func writeTable(w io.Writer, c *bench.Constants, questions []question, peers []peer, figures []figure) {
	head, rule := "| | query |", "|---|---|"
	for _, p := range peers {
		head, rule = head+" "+p.name()+", ms |", rule+"---:|"
	}
	fmt.Fprintf(w, "%s ratio |\n%s---:|\n", head, rule)
	var ratios []float64
	for i := range questions {
		q, f := &questions[i], &figures[i]
		fmt.Fprintf(w, "| %s | `%s` |", q.Name, strings.ReplaceAll(shown(q, c), "|", `\|`))
		for _, runs := range f.runs {
			if len(runs) > 0 {
				fmt.Fprint(w, " ", number(float64(slices.Min(runs))/float64(time.Millisecond)))
			}
			fmt.Fprint(w, " |")
		}
		if ratio := f.ratio(); ratio > 0 {
			ratios = append(ratios, ratio)
			fmt.Fprint(w, " ", number(ratio))
		}
		fmt.Fprintln(w, " |")
	}
	if n := len(ratios); n > 0 {
		slices.Sort(ratios)
		slower, _ := slices.BinarySearch(ratios, 1)
		fmt.Fprintf(w, "\nOver all %d queries the **minimum is %s** and the **median is %s**. Muster is slower than the better peer in %d of them.\n",
			n, number(ratios[0]), number((ratios[(n-1)/2]+ratios[n/2])/2), slower)
	}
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

// number has two significant digits or more, and no exponent.
func number(x float64) string {
	decimals := 0
	for limit := 10.0; x < limit && decimals < 3; limit /= 10 {
		decimals++
	}
	return fmt.Sprintf("%.*f", decimals, x)
}

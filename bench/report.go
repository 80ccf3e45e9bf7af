package bench

import (
	"fmt"
	"io"
	"time"
)

// WriteTable writes the timings as a Markdown table. The spread is what four of five runs lie in; alone is the median of
// runs without other questions between them.
func WriteTable(w io.Writer, timings []Timing) {
	fmt.Fprintln(w, "| | query | answer | median ms | p10–p90 | p99 ms | alone |")
	fmt.Fprintln(w, "|---|---|---:|---:|---:|---:|---:|")
	for i := range timings {
		t, alone := &timings[i], ""
		if t.Alone != nil {
			alone = Millis(t.Alone.Median())
		}
		fmt.Fprintf(w, "| %s | %s | %d | %s | %s–%s | %s | %s |\n", t.Name, t.What, t.Answer,
			Millis(t.Runs.Median()), Millis(t.Runs.At(0.1)), Millis(t.Runs.At(0.9)), Millis(t.Runs.P99()), alone)
	}
}

// Milliseconds returns a time in milliseconds.
func Milliseconds(d time.Duration) float64 { return d.Seconds() * 1000 }

// Millis writes a time in milliseconds.
func Millis(d time.Duration) string { return fmt.Sprintf("%.3f", float64(d.Microseconds())/1000) }

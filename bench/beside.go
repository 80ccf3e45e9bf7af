package bench

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/musterdb/muster/bench/gen"
)

// Counter answers a question with its counts in any order: one, or one for each group or region, and of an export how
// many rows it has. Groups of nobody may be left out or zero.
type Counter interface {
	Counts(ctx context.Context, q *Question, c *Constants) ([]int64, error)
}

// Beside is how long Muster and a program written by hand took for the same question.
type Beside struct {
	Question
	Muster, ByHand Spread
}

// MeasureBeside asks both every question so many times, one right after the other and with the same constants, drawn for
// each round. It fails if they count differently. The first round has the fixed constants and is not timed.
func MeasureBeside(ctx context.Context, base gen.Config, questions []Question, runs int, muster, byHand Counter) ([]Beside, error) {
	out := make([]Beside, len(questions))
	for i := range out {
		out[i].Question = questions[i]
	}
	for round := range runs + 1 {
		c := Fixed(base)
		if round > 0 {
			c = Drawn(base, round)
		}
		for i := range out {
			q := &out[i]
			begin := time.Now()
			got, err := muster.Counts(ctx, &q.Question, &c)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", q.Name, err)
			}
			middle := time.Now()
			want, err := byHand.Counts(ctx, &q.Question, &c)
			if err != nil {
				return nil, fmt.Errorf("%s by hand: %w", q.Name, err)
			}
			end := time.Now()
			if got, want = largestFirst(got), largestFirst(want); !slices.Equal(got, want) {
				return nil, fmt.Errorf("%s: Muster counts %d, the program written by hand %d\n%s", q.Name, got, want, q.Text(&c))
			}
			if round > 0 {
				q.Muster, q.ByHand = append(q.Muster, middle.Sub(begin)), append(q.ByHand, end.Sub(middle))
			}
		}
	}
	return out, nil
}

// largestFirst puts counts in order and leaves zeros out.
func largestFirst(counts []int64) []int64 {
	counts = slices.DeleteFunc(counts, func(n int64) bool { return n == 0 })
	slices.Sort(counts)
	slices.Reverse(counts)
	return counts
}

// WriteBeside writes the medians of both as a Markdown table, and how many times as long Muster takes.
func WriteBeside(w io.Writer, all []Beside) {
	fmt.Fprint(w, "| | query | by hand, ms | Muster, ms | times |\n|---|---|---:|---:|---:|\n")
	for i := range all {
		q := &all[i]
		byHand, muster := q.ByHand.Median(), q.Muster.Median()
		fmt.Fprintf(w, "| %s | %s | %s | %s | %.1f |\n", q.Name, q.What, Millis(byHand), Millis(muster), muster.Seconds()/byHand.Seconds())
	}
}

// ChartBeside shows the medians of both.
func ChartBeside(all []Beside) *Chart {
	c := &Chart{Series: []string{"by hand", "Muster"}}
	for i := range all {
		c.Bars = append(c.Bars, Bar{all[i].Name, []float64{all[i].ByHand.Median().Seconds() * 1000, all[i].Muster.Median().Seconds() * 1000}})
	}
	return c
}

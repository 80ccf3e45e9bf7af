package bench

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/musterdb/muster/bench/gen"
)

const (
	longQuestion = 20 * time.Millisecond // who asks less has the answer before they would give up
	giveUps      = 40
)

// GiveUp asks the questions that took long again, and gives each up at moments spread over its time. It writes how long
// the server went on with them.
func GiveUp(ctx context.Context, w io.Writer, base gen.Config, timings []Timing, by Asker) {
	began := false
	for i := range timings {
		t := &timings[i]
		if t.Runs.Median() < longQuestion {
			continue
		}
		if !began {
			fmt.Fprintf(w, "\n| cancelled | goes on for, median ms | at most |\n|---|---:|---:|\n")
			began = true
		}
		var after Spread
		for n := range giveUps {
			if d, ok := giveUp(ctx, t, Drawn(base, n), t.Runs.Median()*time.Duration(2*n+1)/(2*giveUps), by); ok {
				after = append(after, d)
			}
		}
		fmt.Fprintf(w, "| %s | %s | %s |\n", t.Name, Millis(after.Median()), Millis(after.At(1)))
	}
}

// giveUp returns how long a question went on after it was given up; false if it had its answer before.
func giveUp(ctx context.Context, t *Timing, c Constants, when time.Duration, by Asker) (time.Duration, bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	given := make(chan time.Time, 1)
	timer := time.AfterFunc(when, func() {
		given <- time.Now()
		cancel()
	})
	_, _, err := Time(ctx, &t.Question, c, by)
	if timer.Stop() || err == nil {
		return 0, false
	}
	return time.Since(<-given), true
}

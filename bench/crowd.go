package bench

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"slices"
	"time"

	"github.com/musterdb/muster/bench/gen"
)

// ManyClients is how many clients ask at once where many do.
const ManyClients = 8

// steady is the part of the highest rate at which the server is asked on a plan.
const steady = 0.5

// Crowd asks Q2, Q8 and a mix of Q1–Q13 over HTTP: by one client and by many as fast as they are answered, then on
// a plan at half that rate; at last the mix (Q20) and Q8 while events arrive. Each measurement takes as long as said.
// Where some questions are named, only these are asked, each by itself, and no events arrive.
func Crowd(ctx context.Context, w io.Writer, base gen.Config, only []string, each time.Duration, by *Client) error {
	runtime.GC()
	begin := readCollector()
	mixes := [][]string{{"Q2"}, {"Q8"}, mixed}
	if len(only) > 0 {
		mixes = slices.Collect(slices.Chunk(only, 1))
	}
	fmt.Fprintln(w, "| over HTTP | clients | asked | answers/s | median ms | p99 ms |")
	fmt.Fprintln(w, "|---|---:|---|---:|---:|---:|")
	for _, mix := range mixes {
		questions, err := Named(Questions(), mix)
		if err != nil {
			return err
		}
		rate := 0.0
		for _, loop := range []Loop{{Clients: 1}, {Clients: ManyClients}, {Clients: ManyClients, Rate: steady}} {
			how := "closed loop"
			if loop.Rate > 0 {
				loop.Rate *= rate
				how = "open loop"
			}
			loop.For = each
			rush, err := loop.Run(ctx, Asking(base, questions, by))
			if err != nil {
				return err
			}
			rate = rush.PerSecond()
			writeRush(w, nameOf(mix), how, rush)
		}
	}
	if len(only) == 0 {
		if err := arriving(ctx, w, base, each, by); err != nil {
			return err
		}
	}
	// The runtime counts the collector's time when a collection ends.
	runtime.GC()
	fmt.Fprintf(w, "\nThe garbage collector took %.1f %% of the time in which cores were busy.\n", 100*readCollector().shareSince(begin))
	return nil
}

// mixed are the questions of a mixed load.
var mixed = []string{"Q1", "Q2", "Q3", "Q4", "Q5", "Q6", "Q7", "Q8", "Q9", "Q10", "Q11", "Q12", "Q13"}

func nameOf(mix []string) string {
	if len(mix) == 1 {
		return mix[0]
	}
	return "a mix of " + mix[0] + "–" + mix[len(mix)-1]
}

func writeRush(w io.Writer, name, how string, r *Rush) {
	fmt.Fprintf(w, "| %s | %d | %s | %.0f | %s | %s |\n", name, r.Clients, how, r.PerSecond(), Millis(r.Runs.Median()), Millis(r.Runs.P99()))
}

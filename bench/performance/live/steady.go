package live

import (
	"context"
	"errors"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
)

// In the steady state as many events pass the end of each window as arrive. A base reaches it after its longest window, half a year
// here. So the benchmark writes those events alone which will leave a window while it measures.

// steadyState measures both phases. They begin at the same second of a minute, so that each has as many refreshes.
func (r *run) steadyState(ctx context.Context) (err error) {
	if r.Segments == 0 {
		return nil
	}
	r.clock.stop()
	first := r.clock.now().Truncate(time.Minute).Add(time.Minute + time.Second)
	second := first.Add(r.For.Truncate(time.Minute) + 2*time.Minute)
	for _, from := range windowStarts(conditions(r.Segments), second) {
		if err := r.writePast(ctx, from); err != nil {
			return err
		}
	}
	if r.arriving, err = r.phaseAt(ctx, first, ""); err != nil {
		return err
	}
	r.steady, err = r.phaseAt(ctx, second, r.Profile)
	return err
}

var windowLength = regexp.MustCompile(`(signup_date WITHIN )?\b(\d+)(h|d|mo)\b`)

// windowStarts returns the instants at which the windows over events begin under a clock, ascending.
func windowStarts(conditions []string, clock time.Time) (starts []time.Time) {
	for _, cond := range conditions {
		for _, m := range windowLength.FindAllStringSubmatch(cond, -1) {
			n, _ := strconv.Atoi(m[2]) // they are digits
			back := map[string]time.Time{"h": clock.Add(-time.Duration(n) * time.Hour), "d": clock.AddDate(0, 0, -n), "mo": clock.AddDate(0, -n, 0)}
			if m[1] == "" {
				starts = append(starts, back[m[3]])
			}
		}
	}
	slices.SortFunc(starts, time.Time.Compare)
	return slices.CompactFunc(starts, time.Time.Equal)
}

// writePast writes the events that the benchmark would have written from an instant on.
func (r *run) writePast(ctx context.Context, from time.Time) error {
	bodies := make([][]byte, len(gen.EventTypes))
	for t := range bodies {
		bodies[t] = eventHeader(t)
	}
	for after := time.Duration(0); after < r.For; after += 2 * batchEvery {
		t := r.rows.eventType()
		bodies[t] = r.rows.appendEvents(bodies[t], t, batchEvents, from.Add(after))
	}
	for t, body := range bodies {
		if err := r.server.Send(ctx, "events/"+gen.EventTypes[t].Name, body); err != nil {
			return err
		}
	}
	return nil
}

// phaseAt sets the clock, lets the server come to rest, and measures the writes beside one watcher.
func (r *run) phaseAt(ctx context.Context, begin time.Time, profile string) (p phase, err error) {
	sch, err := r.server.node.Schema(bench.Base)
	if err != nil {
		return p, err
	}
	r.clock.set(begin)
	if err := errors.Join(r.server.node.RefreshLive(ctx, sch), r.server.node.CatchUpLive(ctx, sch)); err != nil {
		return p, err
	}
	r.server.node.WarmLive(ctx)
	r.server.node.WriteImages(ctx)
	defer func(entries, exits bench.Spread) { r.entries, r.exits = entries, exits }(r.entries, r.exits) // those are of the first phase
	stop, err := r.watch(ctx)
	if err != nil {
		return p, err
	}
	defer stop()
	r.rows.Rand = rand.New(rand.NewPCG(r.Base.Seed, uint64(begin.Unix())))
	recorded, _ := r.server.node.Transitions(sch)
	err = bench.Profiled(profile, func() (err error) {
		before := bench.ProcessorTime()
		r.clock.start()
		p.answers, err = r.traffic(ctx, r.For)
		p.processor = bench.ProcessorTime() - before
		return err
	})
	p.transitions, _ = r.server.node.Transitions(sch)
	p.transitions -= recorded
	return p, err
}

package livebench

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/musterdb/muster/bench"
)

// widening is a CREATE that has the caches of events take more, beside the full rate of writes.
type widening struct {
	name, condition string
	filling         time.Duration
	beside, after   bench.Spread // answers to batches until the caches are full, and for as long again
}

// widenFew begins without live segments, and ends so.
func (r *run) widenFew(ctx context.Context) error {
	return r.widen(ctx,
		widening{name: "the first segment", condition: "DID visit WITHIN 30d"},
		widening{name: "another type", condition: "DID click WITHIN 90d"},
		widening{name: "a longer time", condition: "DID visit WITHIN 90d"},
		widening{name: "a property", condition: "DID visit[category = 'cat_01'] WITHIN 30d"},
		widening{name: "half of all events", condition: "DID open AT LEAST 3 TIMES"},
	)
}

// widenMany needs a new property, for the segments of the benchmark read all that the base has.
func (r *run) widenMany(ctx context.Context) error {
	if _, _, err := r.server.ask(ctx, "ALTER EVENT open ADD (device TEXT)"); err != nil {
		return err
	}
	r.alterStalls = r.server.stalls.taken()
	return r.widen(ctx, widening{name: "a property of half of all events, beside all segments", condition: "DID open[device = 'phone'] WITHIN 30d"})
}

// widen creates segments one after the other, and then drops them.
func (r *run) widen(ctx context.Context, all ...widening) (err error) {
	for i, w := range all {
		began, done := time.Now(), make(chan error, 1)
		go func() { done <- r.createAndWarm(ctx, fmt.Sprintf("wider%d AS %s", i, w.condition)) }()
		w.beside, err = r.trafficWhile(ctx, func(batch int) bool { return batch == 0 || len(done) == 0 })
		if err = cmp.Or(<-done, err); err != nil {
			return err
		}
		w.filling = time.Since(began)
		if w.after, err = r.traffic(ctx, w.filling); err != nil {
			return err
		}
		r.widenings = append(r.widenings, w)
	}
	r.stalls = append(r.stalls, r.server.stalls.taken()...)
	for i := range all {
		if _, _, err := r.server.ask(ctx, "DROP SEGMENT wider%d", i); err != nil {
			return err
		}
	}
	r.server.node.WarmLive(ctx)
	r.server.stalls.taken()
	return nil
}

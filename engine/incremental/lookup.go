package incremental

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Lookup finds the segments of single contacts under one clock, in any shard of the base. Unlike a Tracker it answers as a
// statement would, or not at all: where a term fails, or a condition has no template, the answer is unknown. It is immutable.
type Lookup struct {
	program *program
	clock   int64
}

// Lookup returns that of a clock, which may take binding and linking all segments. They must all have the Refresh Exact.
func (r *Rules) Lookup(clock int64) Lookup { return Lookup{r.at(clock), clock} }

const (
	// A contact's events are decoded whole, and each selector may list all of them, in 16 bytes for each.
	maxLookupEvents = 50_000
	maxListedEvents = 4 << 20
	// ShortHistory is up to how many events a contact is evaluated about as quickly as without any.
	ShortHistory = 512
)

// Events returns how many events of a row the conditions may have to read.
func (l Lookup) Events(view *storage.View, row uint32) int { return l.program.layout.Events(view, row) }

// Ask calls answer for each segment that the contact in a row is in (true) or may be in (unknown). A segment may be answered a
// second time, as unknown, which then counts. The error is that of the context.
func (l Lookup) Ask(ctx context.Context, view *storage.View, row uint32, answer func(schema.SegmentID, scalar.Tri)) error {
	p, events := l.program, l.Events(view, row)
	undecided := p.formulas
	if events <= maxLookupEvents && events*len(p.termsBySelector) <= maxListedEvents {
		site := newSite(p.network, view, nil, nil)
		b := site.batch()
		b.moveTo([]uint32{row}, l.clock)
		b.histories[0].Search(view, p.layout, row, l.clock)
		b.decoded, b.erred = 1, false
		for i := 0; i < len(p.formulas) && !b.erred && (events <= ShortHistory || ctx.Err() == nil); i++ {
			if b.members(&p.formulas[i], 1).is != 0 {
				answer(p.formulas[i].id, scalar.True)
			}
		}
		if !b.erred {
			undecided = p.open
		}
		if events <= ShortHistory { // the lists of a long history are left to the collector
			b.release()
		}
	}
	for i := range undecided {
		answer(undecided[i].id, scalar.Unknown)
	}
	return ctx.Err()
}

// restless is how long a template of a Lookup must hold, ms. Each new one has all segments linked again.
const restless = 10_000

// exactTemplate returns the template of a segment whose Refresh is Exact, or an open one if it has none that is worth linking.
func (s *Segment) exactTemplate(clock int64) *template {
	t := s.search(clock)
	short := func(t *template) bool { return t.to-t.from < restless }
	if isUnbound(t.cond) || listsMoving(t.cond) || short(t) && short(s.search(t.to+1)) { // the first may just be about to end
		return &template{cond: unbindable, key: "open", from: clock, to: clock + lookAhead}
	}
	return t
}

// listsMoving says whether an IN has an instant that follows the clock, which readClock cannot replace.
func listsMoving(cond plan.Expr) (found bool) {
	plan.Walk(cond, func(x plan.Expr) {
		if in, ok := x.(*plan.In); ok && in.List == 0 {
			found = found || slices.ContainsFunc(in.Values, func(v schema.Value) bool { return isTime(v.Kind) && moving(v.I) })
		}
	})
	return found
}

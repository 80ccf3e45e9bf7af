package incremental

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Lookup finds the segments of single contacts at one clock, in any shard of the base. Unlike a Tracker it gives a
// statement's result or none: if a term fails or a condition has no template, the result is unknown. It is immutable.
type Lookup struct {
	program *program
	clock   int64
}

// Lookup returns the Lookup for a clock, which may bind and link all segments. Their Refresh must be Exact.
func (r *Rules) Lookup(clock int64) Lookup { return Lookup{r.at(clock), clock} }

const (
	// These limit memory: a contact's events are all decoded, and each selector may list all of them at 16 bytes each.
	maxLookupEvents = 50_000
	maxListedEvents = 4 << 20
	// ShortHistory is the number of events up to which their cost is negligible.
	ShortHistory = 512
)

// Events returns how many events of a row the conditions may have to read.
func (l Lookup) Events(view *storage.View, row uint32) int { return l.program.layout.Events(view, row) }

// Ask calls answer for each segment that the contact is in (true) or may be in (unknown). A later unknown for the same
// segment overrides a true. It returns the context's error.
func (l Lookup) Ask(ctx context.Context, view *storage.View, row uint32, answer func(schema.SegmentID, scalar.Tri)) error {
	p := l.program
	events := l.Events(view, row)
	undecided := p.formulas
	if events <= maxLookupEvents && events*len(p.termsBySelector) <= maxListedEvents {
		site := newShardContext(p.network, view, nil, nil)
		b := site.batch()
		b.moveTo([]uint32{row}, l.clock)
		b.histories[0].Search(view, p.layout, row, l.clock)
		b.decoded = 1
		b.sawError = false
		for i := 0; i < len(p.formulas) && !b.sawError && (events <= ShortHistory || ctx.Err() == nil); i++ {
			if b.members(&p.formulas[i], 1).is != 0 {
				answer(p.formulas[i].id, scalar.True)
			}
		}
		if !b.sawError {
			undecided = p.unbound
		}
		if events <= ShortHistory { // large buffers are not worth pooling
			b.release()
		}
	}
	for i := range undecided {
		answer(undecided[i].id, scalar.Unknown)
	}
	return ctx.Err()
}

// minTemplateLifetime is how long a Lookup's template must stay valid, in ms. Each new template relinks all segments.
const minTemplateLifetime = 10_000

// exactTemplate returns the template of a segment whose Refresh is Exact. If none is worth linking, it returns one that is
// always unknown.
func (s *Segment) exactTemplate(clock int64) *template {
	t := s.search(clock)
	short := func(t *template) bool { return t.to-t.from < minTemplateLifetime }
	if isUnbound(t.cond) || listsMoving(t.cond) || short(t) && short(s.search(t.to+1)) { // the first may just be about to end
		return &template{cond: unbindable, key: "open", from: clock, to: clock + lookAhead}
	}
	return t
}

// listsMoving reports whether an IN has an instant that follows the clock, which readClock cannot replace.
func listsMoving(cond plan.Expr) (found bool) {
	plan.Walk(cond, func(x plan.Expr) {
		if in, ok := x.(*plan.In); ok && in.List == 0 {
			found = found || slices.ContainsFunc(in.Values, func(v schema.Value) bool { return isTime(v.Kind) && followsClock(v.I) })
		}
	})
	return found
}

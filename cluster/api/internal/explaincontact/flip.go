package explaincontact

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// Bounds of the search for the next flip, which is the next change of a truth by time alone.
const (
	maxEvents  = 10_000 // of the contact's newest events
	maxTried   = 4_000  // instants
	daysAhead  = 400    // midnights that are tried for a leaf that depends on the date
	hoursAhead = 48     // hours that are tried for one that depends on the hour, in quarters, since zones differ by as little
	maxTime    = math.MaxInt64 / 4
)

// anchor is an instant from which a leaf's durations count.
type anchor struct {
	at   int64
	what string
}

// flips finds for every node the first instant after the clock at which its truth differs from now.
func (a *prober) flips(ctx context.Context, root *node, leaves []*node, c *eval.Contact) error {
	// A truth can change only when the distance between the clock and an anchor passes a duration that the leaf names, or when a day or an
	// hour begins. So only those instants are candidates.
	tried := map[int64]string{}
	for _, l := range leaves {
		if !l.relative {
			a.candidates(l, c, tried)
		}
	}
	// They are tried in order, so the first difference of each node is its earliest.
	for i, at := range slices.Sorted(maps.Keys(tried)) {
		if i == maxTried || settled(root) {
			return nil
		}
		if err := a.truths(ctx, leaves, at); err != nil {
			return err
		}
		root.each(func(n *node) {
			if then := n.truth(func(l *node) scalar.Tri { return l.then }); n.flip == nil && then != n.now {
				n.flip = &Flip{At: at, To: then, Why: tried[at]}
			}
		})
	}
	return nil
}

// settled says whether every node has its flip.
func settled(root *node) bool {
	done := true
	root.each(func(n *node) { done = done && n.flip != nil })
	return done
}

// candidates adds the instants at which a leaf may flip, each with the text of its reason.
func (a *prober) candidates(l *node, c *eval.Contact, to map[int64]string) {
	t := timesOf(l.expr, a.sch)
	note := func(at int64, format string, args ...any) {
		// The end of a window may be inclusive or exclusive, so the next millisecond is tried too.
		for _, at := range [2]int64{at, at + 1} {
			if _, ok := to[at]; !ok && at > a.clock && at < maxTime {
				to[at] = fmt.Sprintf(format, args...)
			}
		}
	}
	for _, b := range a.anchors(&t, c) {
		note(b.at, "the time of %s", b.what)
		for _, d := range t.durations {
			note(a.zone.Add(b.at, d), "%s after %s", d, b.what)
			note(a.zone.Sub(b.at, d), "%s before %s", d, b.what)
		}
	}
	a.calendar(&t, note)
}

// anchors returns the instants from which a leaf's durations count: transitions, events of the types that it names, and attributes.
func (a *prober) anchors(t *times, c *eval.Contact) []anchor {
	out := a.historyAnchors(t)
	for _, e := range c.Events {
		if ev, ok := a.sch.EventByID(e.Event); ok && !ev.Object && (t.anyEvent || t.events[ev.Name]) {
			out = append(out, anchor{e.Time, ev.Name + " of " + a.shown(e.Time)})
		}
	}
	for _, v := range c.Attrs {
		attr, ok := a.sch.AttrByID(v.ID)
		if !ok || !t.attrs[attr.Name] {
			continue
		}
		switch v.Value.Kind {
		case schema.KindTimestamp:
			out = append(out, anchor{v.Value.I, attr.Name})
		case schema.KindDate:
			out = append(out, anchor{a.zone.Midnight(v.Value.I), attr.Name})
		}
	}
	return out
}

// shown formats an instant in the base's zone, in which the table shows the flip beside it.
func (a *prober) shown(ms int64) string {
	zone := time.FixedZone("", int(a.zone.Offset(ms)/1000))
	return time.UnixMilli(ms).In(zone).Format("2006-01-02T15:04:05.000Z07:00")
}

// calendar adds the beginnings of days and of quarter hours, for a leaf that depends on them.
func (a *prober) calendar(t *times, note func(int64, string, ...any)) {
	if t.days {
		zones := []*calendar.Zone{a.zone}
		for _, name := range t.zones {
			if z, err := calendar.Load(name); err == nil {
				zones = append(zones, z)
			}
		}
		for _, z := range zones {
			for i := range int64(daysAhead) {
				note(z.Midnight(z.DayOf(a.clock)+1+i), "a day begins in %s", z.Name())
			}
		}
	}
	if t.hours {
		const quarter = calendar.Hour / 4
		for i := range int64(4 * hoursAhead) {
			note((a.clock/quarter+1+i)*quarter, "the hour changes")
		}
	}
}

// times is how a leaf depends on time.
type times struct {
	durations []calendar.Duration
	events    map[string]bool
	anyEvent  bool
	attrs     map[string]bool
	days      bool // it depends on the date
	hours     bool // it depends on the hour
	zones     []string
	segments  []*schema.Segment // the live segments that it refers to
}

// timesOf collects how a leaf depends on time.
func timesOf(x ast.Expr, sch *schema.Schema) times {
	t := times{events: map[string]bool{}, attrs: map[string]bool{}}
	t.collect(x, sch)
	return t
}

func (t *times) collect(x ast.Expr, sch *schema.Schema) {
	ast.Walk(x, func(x ast.Expr) bool {
		t.expr(x, sch)
		return true
	})
}

// expr notes how one node of an expression depends on time.
func (t *times) expr(x ast.Expr, sch *schema.Schema) {
	switch x := x.(type) {
	case *ast.Literal:
		t.duration(x)
	case *ast.Name:
		name := ast.Dotted(x.Parts)
		if len(x.Parts) > 1 && x.Parts[0].Name == "contact" {
			name = ast.Dotted(x.Parts[1:])
		}
		t.attr(name, sch)
		t.days = t.days || ast.ClockFunction(x) == "today"
		if _, ok := sch.Event(x.Parts[0].Name); ok && len(x.Parts) > 1 { // in a calculation inside an aggregate
			t.events[x.Parts[0].Name] = true
		}
	case *ast.Call:
		t.call(x)
		formula.Walk(x, func(part ast.Expr) { t.expr(part, sch) })
	case *ast.InWindow:
		t.window(x.Window)
	case *ast.Reachable:
		t.consent(x, sch)
	case *ast.KnownFor:
		t.duration(x.Duration)
		t.attr("created_at", sch)
	case *ast.InSegment:
		t.duration(x.For)
		t.days = t.days || x.AsOf != nil || x.For != nil && liveSegment(x, sch) == nil
		t.recorded(x, sch)
	case *ast.Transition:
		t.window(x.Window)
		t.recorded(x, sch)
	default:
		t.behaviour(x)
	}
}

// behaviour is expr for the conditions and aggregates over events.
func (t *times) behaviour(x ast.Expr) {
	switch x := x.(type) {
	case *ast.Did:
		t.selector(x.Sel)
		t.window(x.Window)
		if x.Without != nil {
			t.selector(x.Without.Sel)
			t.window(x.Without.Window)
		}
		t.days = t.days || x.Freq != nil && x.Freq.Days
	case *ast.Nth:
		t.selector(x.Sel)
		t.window(x.Window)
	case *ast.Aggregate:
		t.selector(x.Sel)
		t.window(x.Window)
	case *ast.EventProp:
		t.selector(x.Sel)
	case *ast.LastOf:
		t.selector(x.Sel)
		t.selector(x.Of)
	case *ast.Sequence:
		t.duration(x.Spanning)
		t.window(x.Window)
		for _, s := range x.Steps {
			t.selector(s.Sel)
			t.window(s.Window)
		}
	}
}

func (t *times) duration(l *ast.Literal) {
	if l == nil || l.Kind != ast.LitDuration {
		return
	}
	if d, err := calendar.ParseDuration(l.Text); err == nil && !slices.Contains(t.durations, d) {
		t.durations = append(t.durations, d)
	}
}

func (t *times) attr(name string, sch *schema.Schema) {
	if a, ok := sch.Attr(name); ok {
		t.attrs[name] = true
		t.days = t.days || a.Type.Kind == schema.KindDate
	}
}

// call notes the functions whose result changes with the day or the hour.
func (t *times) call(x *ast.Call) {
	switch x.Fn.Name {
	case "today", "years_since", "age", "anniversary", "ANNIVERSARY", "date_trunc", "day", "month", "year", "weekday":
		t.days = true
	case "hour", "local_hour":
		t.days = true
		t.hours = true
	}
}

func (t *times) selector(s *ast.Selector) {
	if s == nil {
		return
	}
	t.anyEvent = t.anyEvent || s.Any
	for _, e := range s.Events {
		t.events[e.Name] = true
	}
}

func (t *times) window(w *ast.Window) {
	if w == nil {
		return
	}
	t.duration(w.D)
	t.duration(w.D2)
	if w.Each != nil {
		t.periods(w.Each)
	}
	t.days = t.days || w.Period != nil
	if w.Zone != nil {
		t.zones = append(t.zones, w.Zone.Text)
	}
}

// periods notes the boundaries of the periods of IN EACH OF LAST n, as durations from now.
func (t *times) periods(e *ast.EachOf) {
	if e.D == nil {
		t.days = true
		return
	}
	d, err := calendar.ParseDuration(e.D.Text)
	if err != nil {
		return
	}
	const maxPeriods = 100
	for i := 1; i <= int(min(e.N, maxPeriods)); i++ {
		t.durations = append(t.durations, calendar.Duration{Months: d.Months * i, MS: d.MS * int64(i)})
	}
}

// consent notes what the condition of a channel depends on.
func (t *times) consent(x *ast.Reachable, sch *schema.Schema) {
	ch, declared := sch.Channel(x.Channel.Name)
	if !declared {
		return
	}
	if condition, err := parse.Condition(ch.Text); err == nil {
		ast.Walk(condition, func(part ast.Expr) bool {
			t.expr(part, sch)
			return true
		})
	}
}

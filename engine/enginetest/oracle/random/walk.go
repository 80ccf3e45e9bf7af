package random

import (
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// Walk makes the writes and conditions of a Whole base without an end, under a clock that its caller moves. Most windows have one of
// a few lengths, and most events lie within those, so that time alone changes many answers.
type Walk struct{ run *Run }

// scales are the lengths of windows that go together, ms.
var scales = [][]int64{
	{1, 2, 5, 20}, {999, 1000, 3000, 10_000}, {60_000, 65_536, 900_000, 7200_000}, {3600_000, 1000 << 16, dayMS, 2 * dayMS},
	{dayMS, 3 * dayMS, 7 * dayMS, 30 * dayMS}, {7, 60_000, 7200_000, 1 << 32},
}

// NewWalk returns a walk and its first write, which has the schema and the clock to begin with.
func NewWalk(seed uint64, contacts int) (*Walk, Op) {
	run := begin(seed)
	run.whole, run.spans = true, pick(run, scales)
	run.now = run.end - run.r.Int64N(10*slices.Max(run.spans))
	run.makeSchema()
	run.makeIDs(contacts)
	if s := run.Ops[0].Schema; run.chance(0.7) { // so that the events of a contact meet
		s.Events = slices.Delete(s.Events, 2, len(run.types()))
		s.Events[1].Keep = time.Duration(run.r.Int64N(3)*slices.Max(run.spans)) * time.Millisecond
	}
	return &Walk{run}, run.Ops[0]
}

// KeepMostlyEmpty makes the further writes those of Size.MostlyEmpty.
func (w *Walk) KeepMostlyEmpty() { w.run.mostlyEmpty = true }

// Follow tells the walk the schema and the clock of now.
func (w *Walk) Follow(s *schema.Schema, nowMS int64) {
	w.run.schema, w.run.now, w.run.end = s, nowMS, nowMS
}

// Span returns the length of some window, ms.
func (w *Walk) Span() int64 { return pick(w.run, w.run.spans) }

// Writes returns the next few writes, all of the same stamp.
func (w *Walk) Writes() []Op {
	run := w.run
	run.Ops = nil
	switch p := run.r.Float64(); {
	case p < 0.006 && len(run.schema.Attrs) > len(kinds):
		run.changeSchema()
	case p < 0.014:
		run.changeTypes()
	case p < 0.022:
		run.changeKeep()
	case p < 0.026:
		run.addEventType()
	case p < 0.028:
		run.addWaterfalls()
	case p < 0.12:
		run.batch()
	case p < 0.18:
		for range 5 {
			run.write(0)
		}
	case p < 0.45:
		run.track(pick(run, run.ids))
	default:
		run.write(0)
	}
	return run.Ops
}

// batch makes writes that can travel as one change.
func (run *Run) batch() {
	et, upserts := pick(run, run.types()), run.chance(0.3)
	for range 2 + run.r.IntN(len(run.ids)) {
		if id := pick(run, run.ids); upserts {
			run.upsert(id)
		} else {
			run.trackOf(et, id)
		}
	}
}

func (run *Run) changeKeep() {
	s := run.schema.Clone()
	s.Version++
	if et := &s.Events[run.r.IntN(len(s.Events))]; !et.Object {
		et.Keep = time.Duration(run.r.Int64N(4)*pick(run, run.spans)) * time.Millisecond
		run.publish(s)
	}
}

// addEventType changes what ANY EVENT means.
func (run *Run) addEventType() {
	s := run.schema.Clone()
	s.Version++
	et := schema.EventType{ID: s.NextEvent, Name: "event" + strconv.Itoa(int(s.NextEvent))}
	s.NextEvent++
	for j, prop := range propNames[:3] {
		addProp(s, &et, prop, run.propType(j))
	}
	s.Events = append(s.Events, et)
	run.publish(s)
}

// brief says whether the next length or instant goes by the spans of a Walk.
func (run *Run) brief() bool { return run.spans != nil && run.chance(0.85) }

func (run *Run) span() string { return strconv.FormatInt(pick(run, run.spans), 10) + "ms" }

// recent is an instant of now, at the end of a window, at or a window away from another event, ahead of the clock, or late.
func (run *Run) recent() int64 {
	span, near := pick(run, run.spans), run.r.Int64N(3)-1
	switch p := run.r.Float64(); {
	case p < 0.3:
		return run.now
	case p < 0.45:
		return run.now - span + near
	case p < 0.65 && len(run.times) > 0:
		return pick(run, run.times[max(0, len(run.times)-12):]) + pick(run, []int64{0, 0, near, span + near, -span + near})
	case p < 0.75:
		return run.now + 1 + run.r.Int64N(min(span, dayMS))
	}
	return run.now - run.r.Int64N(2*span)
}

// moving are forms of conditions that time changes often. $E selects events, $P a number of them, $W is a window, $D a length without
// and $L one with a calendar, $T a stored instant, $Y a stored day, $O an operator, $N a small number, $C any condition,
// $V a type of events, $F an instant that comes soon, $S a segment.
var moving = []string{
	"DID $E $W", "DID NOT $E $W", "DID $E AT LEAST $N TIMES $W", "DID $E EXACTLY $N TIMES $W", "DID $E ON AT LEAST $N DAYS $W",
	"count($E $W) $O count($E $W)", "count($E $W) / count($E) $O 0.5", "sum($P $W) $O $N", "avg($P $W) $O $N", "min($P $W) $O $N",
	"max($P $W) $O $N", "distinct($P $W) $O $N", "median($P $W) $O $N", "gap($E $W) $O $D", "FIRST $E $W", "LAST $E $W", "2ND $E $W",
	"recency($E) $O $D", "$D $O recency($E $W)", "recency($E) BETWEEN $D AND $D", "$T $W", "$T WITHIN NEXT $L", "$Y $W", "$Y WITHIN NEXT $L",
	"$T $O now()", "now() $O $T + $D", "$T - $D $O now()", "$T $O now() - $L", "$Y $O today()", "KNOWN FOR $L", "IN SEGMENT newsletter FOR $L",
	"DID SEQUENCE ($E THEN NOT $E WITHIN $L)", "DID SEQUENCE ($E THEN NOT $E WITHIN $L) $W", "DID SEQUENCE ($E THEN $E WITHIN $L) $W",
	"DID SEQUENCE ($E THEN NOT $E WITHIN $D THEN NOT $E WITHIN $D) $W", "DID SEQUENCE ($E THEN $E THEN NOT $E) SPANNING $L $W",
	"DID $E $W WITHOUT $E $W", "DID $E IN EACH OF LAST 2 PERIODS OF $L", "DID $E WITHIN $L AFTER $T", "DID $E SINCE last($E $W).time",
	"DID $E WITHIN $L BEFORE now() - $L", "DID ANY EVENT[time $W]", "DID ANY EVENT[contact.created_at $W] $W", "HAS pet[seen $W]",
	"count(Car[seen + $D > now()]) $O $N", "hour(now()) $O hour($T)", "weekday(now()) $O $N", "date_trunc('day', now()) $O $T",
	"CASE WHEN DID $E $W THEN count($E $W) ELSE $N END $O $N", "count($E $W) IN (1, 3)", "max($P $W) IS NULL",
	"$T = now() - $D", "$T + $L $O now()", "$T + 1mo $O now() + 1mo", "now() - $T $O $D", "COALESCE($T, $T) $W", "greatest($T, $T) $O now() - $D",
	"DID $E DURING $T TO now() - $D", "DID $E DURING now() - $D TO $T", "$T DURING $T TO now()", "now() WITHIN $D AFTER $T",
	"now() WITHIN $D AFTER $F AND DID $E", "now() BETWEEN $F AND $F", "now() $O $F", "DID $E WITHIN $D AFTER $F", "$T WITHIN $D BEFORE $F",
	"median($V.time $W) $W", "min($V.time $W) $W", "DID $V[at $W]", "years_since($Y) $O $N", "local_hour(tz) $O 12", "DID $E", "DID $V[category $O 'b']",
	"account $O 'y'", "DID $V[category = contact.account] $W", "DID $V[store.size $O $N] $W", "distinct(ANY EVENT.category $W) $O $N",
	"DID SEQUENCE ($V AS a THEN $V[category = a.category]) $W", "DID SEQUENCE ($V AS a THEN NOT $V[ok = a.ok] WITHIN $D) $W",
	"DID SEQUENCE ($V AS a THEN $V[a.time $W])", "DID $V AS a $W WITHOUT $V[category = a.category] $W", "DID $V FOR ANY OF LAST 2 $V ON category",
	"CASE WHEN LAST $E $W THEN 1 WHEN DID SEQUENCE ($E THEN $E) $W THEN 2 WHEN DID $V FOR ALL OF LAST 1 $V ON ok THEN 3 END = $N",
	"IN SEGMENT $S AS OF now() - $L", "IN SEGMENT $S AS OF now() + $D", "IN SEGMENT $S AS OF $F", "DID $V[n * n * n > 0] $W",
	"DID $V[store.at $W]", "date_trunc('day', $T) $W", "CASE WHEN $C THEN $T ELSE $T END $W", "($Y + $D) $W", "now() = $F",
	"now() < date_trunc('day', now()) + $D",
}

// stepped are forms whose clock moves in steps of REFRESH in a live segment.
var stepped = []string{
	"recency($E) > 2 * gap($E)", "(now() - $T) / $D $O $N", "$Y $O now()", "recency($E) $O recency($E) * 2", "now() - $T $O gap($E $W)",
	"DID ANY EVENT[(now() - time) / $D < $N]", "recency($E) IN ($D, $D)", "CASE WHEN recency($E) IN ($D, $D) THEN $T ELSE $T END $W",
}

var placeholder = regexp.MustCompile(`\$[A-Z]`)

// Condition returns a condition, which may be refused. inSteps says that a live segment with it is exact only at multiples of REFRESH.
func (w *Walk) Condition() (text string, inSteps bool) {
	run := w.run
	form := pick(run, moving)
	switch p := run.r.Float64(); {
	case p < 0.4:
		return run.Condition(1 + run.r.IntN(4)), false
	case p < 0.45:
		return run.segment(), false
	case p < 0.5:
		form, inSteps = pick(run, stepped), true
	}
	if run.chance(0.4) {
		form = "(" + form + pick(run, []string{") AND (", ") OR (", ") AND NOT ("}) + pick(run, []string{"$C", pick(run, moving)}) + ")"
	}
	if run.chance(0.15) {
		form = "NOT (" + form + ")"
	}
	return placeholder.ReplaceAllStringFunc(form, run.fillIn), inSteps
}

// Forms returns how many forms of conditions there are that time changes often.
func (w *Walk) Forms() int { return len(moving) + len(stepped) }

// OfForm is Condition for one of the Forms.
func (w *Walk) OfForm(i int) (text string, inSteps bool) {
	return placeholder.ReplaceAllStringFunc(slices.Concat(moving, stepped)[i], w.run.fillIn), i >= len(moving)
}

func (run *Run) fillIn(placeholder string) string {
	switch placeholder {
	case "$E":
		_, selector := run.seeing(2, nil)
		return selector
	case "$V":
		return name(run.oneType(0).Name)
	case "$F":
		return run.literal(schema.Value{Kind: schema.KindTimestamp, I: run.now + pick(run, run.spans)})
	case "$S":
		return name(pick(run, run.schema.Segments).Name)
	case "$P":
		return run.numbersOf()
	case "$W":
		return pick(run, []string{"WITHIN " + run.span(), run.window(false)})
	case "$D":
		return run.fixed()
	case "$L":
		return run.duration()
	case "$T":
		f, _ := run.field(place{}, schema.KindTimestamp)
		return pick(run, []string{f.text, f.text, "last(" + run.selector(1, true) + ").time"})
	case "$Y":
		f, _ := run.field(place{}, schema.KindDate)
		return f.text
	case "$O":
		return run.op()
	case "$N":
		return strconv.Itoa(1 + run.r.IntN(3))
	}
	return run.Condition(2)
}

package random

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// relation is a condition that only a whole run makes.
func (run *Run) relation(depth int) string {
	if !run.flat && run.chance(0.25) {
		return run.relative(depth)
	}
	switch run.r.IntN(12) {
	case 0, 1, 2:
		return run.sequence(depth)
	case 3, 4:
		return run.without(depth)
	case 5:
		if text, ok := run.lastOf(depth); ok {
			return text
		}
	case 6:
		return run.each(depth)
	case 7:
		return run.hasObject(depth)
	case 8, 9:
		return run.statistic(depth)
	case 10:
		return run.same(depth)
	}
	return run.calendarTest()
}

// oneType is a type of events, or at times of objects if the run has them.
func (run *Run) oneType(objects float64) *schema.EventType {
	from := run.types()
	if o := run.objects(); len(o) > 0 && run.chance(objects) {
		from = o
	}
	return &from[run.r.IntN(len(from))]
}

// isObject says whether a selector that was made names objects.
func (run *Run) isObject(sel string) bool {
	for _, et := range run.objects() {
		if strings.HasPrefix(sel, name(et.Name)) {
			return true
		}
	}
	return false
}

// seenAs are the fields that later steps have of an event chosen for one of these types under a name.
func (run *Run) seenAs(as string, events []*schema.EventType) []field {
	var out []field
	for _, f := range run.fields(place{events: events})[1:] {
		if f.own() {
			out = append(out, field{text: as + "." + f.text, typ: f.typ, id: f.id})
		}
	}
	return out
}

// correlated compares a field of the event with one of an event chosen before.
func (run *Run) correlated(pl place) string {
	for range 20 {
		if len(pl.seen) == 0 {
			break
		}
		old := pick(run, pl.seen)
		if f, ok := run.field(place{events: pl.events}, old.typ.Kind); ok && old.typ.Kind != schema.KindSet && f.typ == old.typ {
			if old.typ.Kind == schema.KindKey {
				return f.text + pick(run, []string{" = ", " = ", " <> "}) + old.text
			}
			return f.text + pick(run, []string{" = ", " = ", " = ", " <> ", " < ", " >= "}) + old.text
		}
	}
	return run.cond(place{events: pl.events}, 1)
}

// seeing is a selector whose brackets look at what was chosen before.
func (run *Run) seeing(depth int, seen []field) ([]*schema.EventType, string) {
	events, text := run.events()
	pl := place{events: events, seen: seen}
	switch {
	case len(seen) > 0 && run.chance(0.5):
		text += "[" + run.correlated(pl) + "]"
	case run.chance(0.3):
		text += "[" + run.cond(pl, min(depth-1, 2)) + "]"
	}
	return events, text
}

// sequence has up to four steps.
func (run *Run) sequence(depth int) string {
	var seen []field
	text := pick(run, []string{"DID SEQUENCE (", "DID SEQUENCE (", "DID NOT SEQUENCE (", "NEVER DID SEQUENCE ("})
	for i := range 1 + run.r.IntN(4) {
		not := false
		if i > 0 {
			form := pick(run, []string{" THEN ", " THEN ", " THEN NOT ", " THEN NEXT "})
			not = form == " THEN NOT "
			text += form
		}
		events, sel := run.seeing(depth, seen)
		text += sel
		if !not && run.chance(0.6) {
			as := "s" + strconv.Itoa(i)
			text += " AS " + as
			seen = append(seen, run.seenAs(as, events)...)
		}
		if i > 0 && run.brief() && run.chance(0.5) {
			text += " WITHIN " + run.span()
		} else if i > 0 && run.chance(0.5) {
			text += " WITHIN " + pick(run, []string{"1h", "7d", "30d", "0d", "1ms", "90d", "1mo", "1y", "40d"})
		}
	}
	text += ")"
	if run.chance(0.3) {
		text += " SPANNING " + run.duration()
	}
	if run.chance(0.4) {
		text += " " + run.window(false)
	}
	return text
}

func (run *Run) without(depth int) string {
	events, sel := run.seeing(depth, nil)
	text := pick(run, []string{"DID ", "DID ", "DID NOT "}) + sel
	if strings.HasPrefix(text, "DID ") && !strings.HasPrefix(text, "DID NOT ") && run.chance(0.4) {
		text += " " + run.frequency()
	}
	var seen []field
	if run.chance(0.7) {
		text += " AS a"
		seen = run.seenAs("a", events)
	}
	if run.chance(0.4) {
		text += " " + run.window(false)
	}
	_, other := run.seeing(depth, seen)
	text += " WITHOUT " + other
	if run.chance(0.3) {
		text += " " + run.window(false)
	}
	return text
}

// lastOf wants two types that have a property in common; ok is false if those drawn have none.
func (run *Run) lastOf(depth int) (string, bool) {
	a, b := run.oneType(0), run.oneType(0)
	var on []string
	for _, p := range a.Props {
		if q, ok := b.Prop(p.Name); ok && q.Type == p.Type {
			on = append(on, p.Name)
		}
	}
	if len(on) == 0 {
		return "", false
	}
	bracket := func(et *schema.EventType) string {
		if run.chance(0.3) {
			return name(et.Name) + "[" + run.cond(place{events: []*schema.EventType{et}}, min(depth-1, 2)) + "]"
		}
		return name(et.Name)
	}
	n := 1 + run.r.IntN(5)
	mode := pick(run, []string{"ANY", "NONE", "ALL", "AT LEAST " + strconv.Itoa(1+run.r.IntN(n))})
	return pick(run, []string{"DID ", "DID ", "DID NOT "}) + bracket(a) + " FOR " + mode + " OF LAST " + strconv.Itoa(n) + " " + bracket(b) + " ON " + name(pick(run, on)), true
}

func (run *Run) each(depth int) string {
	text := "DID NOT " + run.selector(depth, false)
	if run.chance(0.7) {
		text = "DID " + run.selector(depth, false)
		if run.chance(0.4) {
			text += " " + pick(run, []string{"AT MOST 2 TIMES", "ONCE", "FEWER THAN 3 TIMES", "ON AT MOST 1 DAYS", "AT LEAST 1 TIMES"})
		}
	}
	text += " IN EACH OF LAST " + strconv.Itoa(1+run.r.IntN(4))
	if run.chance(0.5) {
		return text + " PERIODS OF " + run.duration() + run.inZone()
	}
	return text + " CALENDAR " + pick(run, []string{"DAYS", "WEEKS", "MONTHS", "QUARTERS", "YEARS"}) + run.inZone()
}

func (run *Run) inZone() string {
	if run.chance(0.7) {
		return ""
	}
	return " IN TIME ZONE " + quote(pick(run, windowZones))
}

// ownWindow is a window of the contact's own, or in a zone of its own.
func (run *Run) ownWindow(value bool) string {
	if value || run.chance(0.4) {
		switch run.r.IntN(3) {
		case 0:
			return "WITHIN " + run.duration() + " AFTER " + run.instantText()
		case 1:
			return "WITHIN " + run.duration() + " BEFORE " + run.instantText()
		}
		return pick(run, []string{"DURING " + run.period(), "WITHIN 1mo", "SINCE " + run.instantText()}) + run.inZone()
	}
	x := run.anchor()
	return pick(run, []string{
		"WITHIN " + run.duration() + " AFTER " + x, "WITHIN " + run.duration() + " BEFORE " + x, "SINCE " + x, "BEFORE " + x,
		"DURING " + x + " TO " + run.anchor(), "DURING " + x + " TO now()",
	}) + run.inZone()
}

// valueWindow is a window for a value, whose ends are the row's own.
func (run *Run) valueWindow(pl place) string {
	end := func() string {
		if len(pl.events) == 0 {
			return run.anchor()
		}
		f, ok := run.field(pl, schema.KindTimestamp, schema.KindDate)
		if a, found := run.field(place{stored: true}, schema.KindTimestamp, schema.KindDate); found && run.chance(0.5) || !ok {
			return "contact." + a.text
		}
		return f.text
	}
	return pick(run, []string{
		"WITHIN " + run.duration() + " AFTER " + end(), "WITHIN " + run.duration() + " BEFORE " + end(), "SINCE " + end(), "BEFORE " + end(), "DURING " + end() + " TO " + end(),
	}) + run.inZone()
}

// anchor is an instant or a day of the contact's own.
func (run *Run) anchor() string {
	f, _ := run.field(place{}, schema.KindTimestamp, schema.KindDate)
	et := name(run.oneType(0).Name)
	return pick(run, []string{f.text, f.text, "first(" + et + ").time", "last(" + et + ").time", f.text + " + " + run.duration(), "now() - " + run.duration(), "today()"})
}

func (run *Run) objectSelector(depth int) string {
	et := run.oneType(1)
	text := name(et.Name)
	if run.chance(0.6) {
		text += "[" + run.cond(place{events: []*schema.EventType{et}}, min(depth-1, 3)) + "]"
	}
	return text
}

func (run *Run) hasObject(depth int) string {
	switch run.r.IntN(4) {
	case 0:
		return "HAS NO " + run.objectSelector(depth)
	case 1:
		return "count(" + run.objectSelector(depth) + ")" + run.op() + strconv.Itoa(run.r.IntN(4))
	case 2:
		return "share(" + run.bracketed(run.objectSelector, depth) + ")" + run.op() + pick(run, []string{"0.5", "0", "1", "1 / 3"})
	}
	return "HAS " + run.objectSelector(depth)
}

// bracketed is a selector with brackets.
func (run *Run) bracketed(selector func(depth int) string, depth int) string {
	for {
		if s := selector(depth); strings.Contains(s, "[") {
			return s
		}
	}
}

func (run *Run) bare(depth int) string { return run.selector(depth, true) }

// statistic compares what goes by the order of values.
func (run *Run) statistic(depth int) string {
	switch run.r.IntN(4) {
	case 0:
		return "share(" + run.bracketed(run.bare, depth) + ")" + run.op() + pick(run, []string{"0.5", "0", "1", "1 / 3", "50 PERCENT"})
	case 1:
		return "gap(" + run.selector(depth, true) + ")" + run.op() + run.fixed()
	}
	et := run.oneType(0.2)
	pl := place{events: []*schema.EventType{et}}
	var fit []field
	for _, f := range run.fields(pl)[1:] {
		if f.typ.Kind != schema.KindSet && f.typ.Kind != schema.KindKey && f.own() {
			fit = append(fit, f)
		}
	}
	if len(fit) == 0 {
		return "HAS NO " + run.objectSelector(1)
	}
	f := pick(run, fit)
	sel := name(et.Name)
	if run.chance(0.3) {
		sel += "[" + run.cond(pl, min(depth-1, 2)) + "]"
	}
	n := strconv.Itoa(1 + run.r.IntN(3))
	x := sel + "." + f.text
	if run.chance(0.4) && !et.Object {
		x += " " + run.window(false)
	}
	f.text = pick(run, []string{"median(" + x + ")", "mode(" + x + ")", "mode(" + x + ", STRICT)", "largest(" + x + ", " + n + ")", "smallest(" + x + ", " + n + ")"})
	if f.typ.Kind == schema.KindBool {
		return f.text + " = TRUE"
	}
	return f.text + run.op() + run.constant(f)
}

// ranked is what a population is ordered by.
func (run *Run) ranked() string {
	run.flat = true
	defer func() { run.flat = false }()
	f, ok := run.field(place{}, schema.KindInt, schema.KindDecimal, schema.KindFloat, schema.KindText, schema.KindDate, schema.KindTimestamp, schema.KindBool)
	if ok && run.chance(0.5) {
		return f.text
	}
	return pick(run, []string{run.aggregate(2), run.aggregate(1), "recency(" + run.selector(1, true) + ")", run.numberField() + " + " + run.number(place{}, 2), "bucket('s')", "count(" + run.objectSelector(1) + ")"})
}

// among limits a population half the time.
func (run *Run) among(depth int) string {
	if run.chance(0.5) {
		return ""
	}
	run.flat = true
	defer func() { run.flat = false }()
	return " AMONG (" + run.cond(place{}, min(depth-1, 3)) + ")"
}

func (run *Run) relative(depth int) string {
	switch run.r.IntN(5) {
	case 0, 1:
		return pick(run, []string{"", "NOT "}) + "IN " + pick(run, []string{"TOP ", "BOTTOM "}) + strconv.Itoa(1+run.r.IntN(12)) + " BY " + run.ranked() + run.among(depth)
	case 2:
		return "IN " + pick(run, []string{"TOP ", "BOTTOM "}) + pick(run, []string{"5", "10", "0.1", "33.3", "50", "100"}) + " PERCENT BY " + run.ranked() + run.among(depth)
	case 3:
		return run.ntile(depth) + run.op() + strconv.Itoa(1+run.r.IntN(4))
	}
	f, ok := run.field(place{}, schema.KindInt, schema.KindDecimal, schema.KindFloat)
	if !ok || run.chance(0.3) {
		f.text = run.aggregate(1)
	}
	if run.chance(0.15) {
		length := pick(run, []string{"recency(", "gap("}) + run.selector(1, true) + ")"
		return length + run.op() + "POPULATION(" + pick(run, []string{"median", "p75", "max", "min"}) + ", " + length + run.among(depth) + ")"
	}
	if run.chance(0.1) { // a rank that no contact reads
		return "CASE WHEN id IS NULL THEN (IN TOP 1 BY length(id) * 9223372036854775807 * 9223372036854775807 * 9) ELSE TRUE END"
	}
	et, sel, _ := run.chosen(1)
	if floats := run.ownFields(et, sel+".", schema.KindFloat); len(floats) > 0 && run.chance(0.5) {
		each := "sum(" + pick(run, floats).text + ")"
		return each + run.op() + "POPULATION(" + pick(run, []string{"sum_of_events", "avg_of_events"}) + ", " + each + run.among(depth) + ")"
	}
	fn := pick(run, []string{"avg", "sum", "median", "p75", "p1", "p99", "stddev", "count", "min", "max"})
	return f.text + run.op() + "POPULATION(" + fn + ", " + f.text + run.among(depth) + ")"
}

func (run *Run) ntile(depth int) string {
	return "ntile(" + strconv.Itoa(1+run.r.IntN(5)) + ", " + run.ranked() + pick(run, []string{"", " ASC", " DESC"}) + run.among(depth) + ")"
}

func (run *Run) same(depth int) string {
	f, ok := run.field(place{stored: true}, schema.KindText, schema.KindInt, schema.KindKey, schema.KindBool, schema.KindDate, schema.KindFloat, schema.KindDecimal)
	if run.chance(0.6) || !ok {
		f.text = account
	}
	cond := " OF SAME " + f.text + " (" + run.cond(place{}, min(depth-1, 3)) + ")"
	if run.chance(0.3) {
		return pick(run, []string{"", "NOT "}) + "COUNT" + cond + run.op() + strconv.Itoa(run.r.IntN(6))
	}
	return pick(run, []string{"ANY", "NONE", "ALL", "NOT ANY"}) + cond
}

// calendarTest is about anniversaries and local hours.
func (run *Run) calendarTest() string {
	f, _ := run.field(place{}, schema.KindDate, schema.KindTimestamp)
	if run.chance(0.5) && run.has(birthday) {
		f.text = birthday
	}
	switch run.r.IntN(4) {
	case 0:
		if run.has(tz) {
			return "local_hour(" + tz + ")" + run.op() + strconv.Itoa(run.r.IntN(24))
		}
	case 1:
		return "ANNIVERSARY(" + f.text + ") = " + pick(run, []string{"today()", "today() - 1d", "today() - 1mo", "'" + run.dayText()[:7] + "-01'", "'2027-03-01'"})
	case 2:
		return "ANNIVERSARY(" + f.text + ") DURING " + run.period()
	}
	return "ANNIVERSARY(" + f.text + ") " + pick(run, []string{"WITHIN NEXT ", "WITHIN "}) + pick(run, []string{"7d", "30d", "1d", "1mo", "1y", "400d"})
}

// has says whether an attribute is still there.
func (run *Run) has(attr string) bool {
	a, ok := run.schema.Attr(attr)
	return ok && (a.Type.Kind == schema.KindText || a.Type.Kind == schema.KindDate)
}

// wholeNumber is a number that only a whole run makes.
func (run *Run) wholeNumber() string {
	if run.flat || run.chance(0.5) {
		return pick(run, []string{
			"share(" + run.bracketed(run.bare, 1) + ")", "count(" + run.objectSelector(1) + ")", "largest(" + run.numbersOf() + ", 2)", "median(" + run.numbersOf() + ")", "mode(" + run.numbersOf() + ")",
		})
	}
	return pick(run, []string{run.ntile(1), "POPULATION(count, " + run.ranked() + ")", "POPULATION(median, " + run.numberField() + ")"})
}

func (run *Run) numberField() string {
	if f, ok := run.field(place{}, schema.KindInt, schema.KindDecimal, schema.KindFloat); ok {
		return f.text
	}
	return "bucket('s')"
}

// numbersOf is a property of a number, of events or of objects.
func (run *Run) numbersOf() string {
	sel, prop, ok := run.property(1, schema.KindInt, schema.KindDecimal, schema.KindFloat)
	if !ok {
		return "Car.n"
	}
	return sel + "." + prop
}

// lookedUp are the columns of the look-ups whose key is a property of the events.
func (run *Run) lookedUp(events []*schema.EventType) []field {
	var out []field
	for _, t := range run.schema.Tables {
		ok, agreed := false, true
		var typ schema.Type
		for _, et := range events {
			if p, has := et.Prop(t.Key); has {
				agreed = agreed && (!ok || typ == p.Type)
				ok, typ = true, p.Type
			}
		}
		if t.List() || !ok || !agreed || typ.Kind != schema.KindText && typ.Kind != schema.KindInt && typ.Kind != schema.KindKey {
			continue
		}
		for _, c := range t.Columns {
			out = append(out, field{text: name(t.Name) + "." + name(c.Name), typ: c.Type, look: true})
		}
	}
	return out
}

// listTest asks a list; ok is false where the type is in none.
func (run *Run) listTest(f field) (string, bool) {
	switch f.typ.Kind {
	case schema.KindBool, schema.KindSet:
		return "", false
	}
	if len(run.schema.Tables) == 0 {
		return "", false
	}
	return f.text + pick(run, []string{" IN LIST ", " IN LIST ", " NOT IN LIST "}) + name(pick(run, listNames)), true
}

// sets are segments or parts, each once.
func (run *Run) sets(least int) []string {
	var out []string
	for _, s := range run.schema.Segments {
		for _, p := range s.Parts {
			out = append(out, name(s.Name)+"."+name(p.Name))
		}
		if !s.Waterfall() {
			out = append(out, name(s.Name))
		}
	}
	run.r.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out[:least+run.r.IntN(len(out)-least+1)]
}

func (run *Run) overlap() string { return "OVERLAP " + strings.Join(run.sets(2), ", ") + run.asOf() }

// setGroups is a statement grouped by segments or by the parts of a waterfall.
func (run *Run) setGroups() string {
	by, shown := "SEGMENT ("+strings.Join(run.sets(1), ", ")+")", "segment"
	for _, s := range run.schema.Segments {
		if s.Waterfall() && run.chance(0.4) {
			by, shown = "WATERFALL "+name(s.Name), pick(run, []string{"segment", name(s.Name)})
		}
	}
	items, group := []string{shown, "count(*)"}, by
	if run.chance(0.4) {
		t := run.term(place{})
		group = pick(run, []string{t + ", " + by, by + ", " + t})
		if run.chance(0.7) {
			items = append(items, t+" AS other")
		}
	}
	for i := range run.r.IntN(3) {
		items = append(items, run.total(place{})+" AS t"+strconv.Itoa(i))
	}
	text := "SELECT " + strings.Join(items, ", ") + " FROM contacts" + run.where(place{}) + " GROUP BY " + group
	if run.chance(0.3) {
		text += " HAVING " + pick(run, []string{"count(*) > 0", fmt.Sprintf("count(*) > %d", run.r.IntN(9)), shown + " >= 'n'", "count(*) = 0"})
	}
	if run.chance(0.4) {
		text += " ORDER BY " + pick(run, []string{"1", "2", "2 DESC", shown + " DESC", shown})
	}
	return text + run.limited() + run.asOf()
}

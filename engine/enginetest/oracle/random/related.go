package random

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// ownFields are the properties of a type, and the columns of its look-ups, that are of some kinds, each behind a prefix.
func (run *Run) ownFields(et *schema.EventType, prefix string, of ...schema.Kind) (out []field) {
	for _, f := range run.fields(place{events: []*schema.EventType{et}})[1:] {
		if (f.own() || f.look) && slices.Contains(of, f.typ.Kind) {
			f.text = prefix + f.text
			out = append(out, f)
		}
	}
	return out
}

// ownField is one of ownFields, or else the time.
func (run *Run) ownField(et *schema.EventType, prefix string, of ...schema.Kind) field {
	if fit := run.ownFields(et, prefix, of...); len(fit) > 0 {
		return pick(run, fit)
	}
	return field{text: prefix + "time", typ: schema.Type{Kind: schema.KindTimestamp}}
}

var (
	numberKinds  = []schema.Kind{schema.KindInt, schema.KindDecimal, schema.KindFloat}
	orderedKinds = append([]schema.Kind{schema.KindBool, schema.KindText, schema.KindDate, schema.KindTimestamp}, numberKinds...)
	singleKinds  = append([]schema.Kind{schema.KindKey}, orderedKinds...)
)

// ownNumber is a number of one event. first stands before the property that is named first, and rest before the others.
func (run *Run) ownNumber(et *schema.EventType, first, rest string) string {
	x, y := run.ownField(et, first, numberKinds...), run.ownField(et, rest, numberKinds...)
	if !x.typ.Numeric() {
		return "hour(" + x.text + ")"
	}
	return pick(run, []string{
		x.text, x.text, x.text + pick(run, []string{" + ", " * ", " - ", " / "}) + y.text, x.text + " / 3", "round(" + x.text + ")", "COALESCE(" + x.text + ", 1)",
		"CASE WHEN " + x.text + " > 1 THEN " + y.text + " END", pick(run, []string{"hour(", "weekday("}) + first + "time)",
	})
}

// ofValues is an aggregate of the values of a type's events that is a number. sel is their selector, and win their window.
func (run *Run) ofValues(et *schema.EventType, sel, win string) string {
	if run.chance(0.2) {
		x := run.ownField(et, sel+".", singleKinds...)
		if x.typ.Kind == schema.KindText && run.chance(0.5) {
			x.text = "lower(" + x.text + ")"
		}
		return pick(run, []string{"distinct(", "count(DISTINCT "}) + x.text + win + ")"
	}
	x := run.ownNumber(et, sel+".", name(et.Name)+".") + win
	return pick(run, []string{"sum(" + x, "sum(" + x, "avg(" + x, "min(" + x, "max(" + x, "median(" + x, "mode(" + x, "mode(" + x + ", STRICT",
		"largest(" + x + ", 2", "smallest(" + x + ", 2"}) + ")"
}

// chosen is a type of events, its selector with brackets or without, and a window or none.
func (run *Run) chosen(depth int) (et *schema.EventType, sel, win string) {
	et = run.oneType(0)
	if sel = name(et.Name); run.chance(0.3) {
		sel += "[" + run.cond(place{events: []*schema.EventType{et}}, min(depth-1, 2)) + "]"
	}
	if run.chance(0.4) {
		win = " " + run.window(false)
	}
	return et, sel, win
}

// calculation is a condition on calculations inside aggregates, on the n-th value, on sets of values, or on events with PER.
func (run *Run) calculation(depth int) string {
	et, sel, win := run.chosen(depth)
	small := strconv.Itoa(run.r.IntN(5))
	switch run.r.IntN(8) {
	case 0, 1:
		return run.ofValues(et, sel, win) + run.op() + small
	case 2:
		since := sel + ".time - " + run.ownField(et, name(et.Name)+".", schema.KindTimestamp).text
		return pick(run, []string{"sum(", "avg(", "max("}) + since + win + ")" + run.op() + run.fixed()
	case 3:
		return run.compareField(run.nthMode(et, sel, win))
	case 4:
		return run.holds(et, sel, win)
	}
	per := run.per(et, sel)
	return pick(run, []string{
		"DID " + per + win, "DID NOT " + per + win, "DID " + per + " " + run.frequency() + win, "count(" + per + win + ")" + run.op() + small,
		pick(run, []string{"gap(", "recency("}) + per + win + ")" + run.op() + run.fixed(), pick(run, []string{"LAST ", "2ND "}) + per + " " + run.window(false),
		"DID SEQUENCE (" + per + " THEN " + run.per(et, name(et.Name)) + ")",
	})
}

// bundleTotal is a number of the events of a type that have one value.
func (run *Run) bundleTotal(et *schema.EventType) string {
	switch run.r.IntN(4) {
	case 0:
		return "count(*)"
	case 1:
		return pick(run, []string{"count(", "count(DISTINCT "}) + run.ownField(et, "", singleKinds...).totalled() + ")"
	}
	return pick(run, []string{"sum(", "sum(", "avg(", "min(", "max(", "median("}) + "(" + run.ownNumber(et, "", "") + ") * 1)"
}

// nthMode is the n-th value of a property.
func (run *Run) nthMode(et *schema.EventType, sel, win string) field {
	f := run.ownField(et, sel+".", singleKinds...)
	by := pick(run, []string{"", " BY " + run.bundleTotal(et), " BY " + run.bundleTotal(et), " BY max(" + run.ownField(et, "", orderedKinds...).totalled() + ")"})
	f.text = fmt.Sprintf("(mode(%s%s, %d%s))", f.text, win, pick(run, []int{1, 1, 2, 3, 9}), by)
	return f
}

// per is a selector with PER.
func (run *Run) per(et *schema.EventType, sel string) string {
	keys := slices.DeleteFunc(run.ownFields(et, "", singleKinds...), func(f field) bool { return f.look })
	// A window after the filter of PER needs a test of time before it.
	test := pick(run, []string{"time <= now()", "time <= now()", "time WITHIN 60d"})
	if events, filter, isFiltered := strings.Cut(sel, "["); isFiltered {
		sel = events + "[(" + strings.TrimSuffix(filter, "]") + ") AND " + test + "]"
	} else {
		sel += "[" + test + "]"
	}
	key, sel := pick(run, keys), sel+" PER "
	switch run.r.IntN(6) {
	case 0, 1:
		return sel + key.text
	case 2:
		return sel + key.text + " [max(time) - time" + run.op() + run.fixed() + "]"
	case 3:
		return sel + key.text + " [(" + run.compareField(key) + ") OR count(*) > 1]"
	}
	return sel + key.text + " [" + run.bundleTotal(et) + run.op() + strconv.Itoa(run.r.IntN(4)) + "]"
}

// holds tests a set for texts of the contact.
func (run *Run) holds(et *schema.EventType, sel, win string) string {
	set, ok := run.field(place{stored: true}, schema.KindSet)
	f := run.ownField(et, sel+".", schema.KindText, schema.KindInt)
	if f.typ.Kind != schema.KindTimestamp && run.chance(0.6) {
		set.text, ok = "(values("+f.text+win+"))", true
	}
	if !ok {
		return "TRUE"
	}
	text := func() string {
		if f.typ.Kind == schema.KindText && run.chance(0.4) {
			return "(" + pick(run, []string{"mode(", "max("}) + f.text + "))"
		}
		return run.anyText(place{}, 2)
	}
	return set.text + pick(run, []string{" HAS " + text(), " HAS " + text(), pick(run, []string{" HAS ANY (", " HAS ALL (", " HAS NONE ("}) + text() + ", " + text() + ")"})
}

// calculatedColumn is a column of contacts with the forms of calculation.
func (run *Run) calculatedColumn() string {
	et, sel, win := run.chosen(2)
	switch run.r.IntN(4) {
	case 0:
		return run.nthMode(et, sel, win).text
	case 1:
		if f := run.ownField(et, sel+".", schema.KindText, schema.KindInt); f.typ.Kind != schema.KindTimestamp {
			return "values(" + f.text + win + ")"
		}
	case 2:
		return pick(run, []string{"count(", "gap(", "days("}) + run.per(et, sel) + win + ")"
	}
	return run.ofValues(et, sel, win)
}

// related is a statement over events, called r, that asks for other events of their contacts.
func (run *Run) related() string {
	row := run.oneType(0)
	from, where := " FROM "+name(row.Name)+" AS r", ""
	if run.chance(0.5) {
		where = " WHERE " + pick(run, []string{"", "NOT "}) + run.relatedDid(row)
	}
	x, _ := run.relatedValue(row)
	if run.chance(0.5) {
		return "SELECT contact, time, (" + x + ") AS c0, (" + run.relatedDid(row) + ") AS c1" + from + where + run.asOf()
	}
	y, grouped := run.relatedValue(row)
	if !grouped {
		y = run.relatedDid(row)
	}
	return "SELECT (" + y + ") AS c0, count(*), count(CASE WHEN (" + x + ") IS NULL THEN 1 END) AS c1" + from + where + " GROUP BY 1" + run.asOf()
}

// relatedEvents is a selector and a window, of which one mostly names the row.
func (run *Run) relatedEvents(row *schema.EventType) (et *schema.EventType, sel, win string) {
	if et = row; run.chance(0.5) {
		et = run.oneType(0)
	}
	filter := ""
	for range run.r.IntN(3) {
		filter += "(" + run.link(et, row) + ") AND "
	}
	switch sel = name(et.Name); {
	case filter != "" || run.chance(0.3):
		sel += "[" + filter + "(" + pick(run, []string{"TRUE", "TRUE", run.cond(place{events: []*schema.EventType{et}}, 1)}) + ")]"
	case run.chance(0.1):
		sel = "(" + sel + ", " + name(row.Name) + ")"
	}
	at := pick(run, []string{"r.time", "r.time", "time", run.ownField(row, "r.", schema.KindTimestamp, schema.KindDate).text, "(first(" + name(et.Name) + ").time)",
		"(last(" + name(row.Name) + " BEFORE r.time).time)"})
	return et, sel, pick(run, []string{"", "", " WITHIN " + run.duration() + " AFTER " + at, " WITHIN " + run.duration() + " BEFORE " + at, " BEFORE " + at, " SINCE " + at,
		" WITHIN " + run.duration()})
}

// link compares a property of an event with one of the row.
func (run *Run) link(et, row *schema.EventType) string {
	own := run.ownField(et, "", singleKinds...)
	like := []schema.Kind{own.typ.Kind}
	if own.typ.Numeric() && run.chance(0.3) {
		like = numberKinds
	}
	others := run.ownFields(row, "r.", like...)
	switch {
	case len(others) == 0 || run.chance(0.2):
		return "time" + run.op() + "r.time" + pick(run, []string{"", " - " + run.duration()})
	case own.typ.Kind == schema.KindKey || run.chance(0.7):
		other := pick(run, others).text
		return pick(run, []string{own.text + " = " + other, other + " = " + own.text})
	}
	return own.text + run.op() + pick(run, others).text
}

func (run *Run) relatedDid(row *schema.EventType) string {
	_, sel, win := run.relatedEvents(row)
	if win != "" && run.chance(0.1) {
		return pick(run, []string{"FIRST ", "LAST ", "2ND "}) + sel + win
	}
	return pick(run, []string{"DID " + sel, "DID NOT " + sel, "DID " + sel + " " + run.frequency()}) + win
}

// relatedValue is an aggregate of the row's other events, and whether rows can be grouped by it.
func (run *Run) relatedValue(row *schema.EventType) (x string, grouped bool) {
	et, sel, win := run.relatedEvents(row)
	if sel[0] == '(' || run.chance(0.2) {
		return pick(run, []string{"count(", "days(", "recency(", "gap("}) + sel + win + ")", false
	}
	f := run.ownField(et, "", orderedKinds...)
	switch run.r.IntN(7) {
	case 0, 1:
		return pick(run, []string{"first(", "last("}) + sel + win + ")." + f.text, true
	case 2:
		return pick(run, []string{"min(", "max(", "median(", "mode("}) + sel + "." + f.text + win + ")", true
	case 3:
		if f.typ.Kind == schema.KindText {
			return "values(" + sel + "." + f.text + win + ")", false
		}
		return "min(" + sel + ".time - r.time" + win + ")", true
	case 4:
		if sel[len(sel)-1] == ']' {
			return "share(" + sel + win + ")", false
		}
	}
	return run.ofValues(et, sel, win), false
}

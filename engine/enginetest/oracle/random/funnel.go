package random

import (
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// Funnel returns a random FUNNEL. Half of them have only steps that look at nothing but their own event. The run must be whole.
func (run *Run) Funnel() string {
	var seen []field
	var properties []field // of the positive steps
	plain := run.chance(0.5)
	steps := 1 + run.r.IntN(4)
	text := pick(run, []string{"FUNNEL (", "FUNNEL FIRST ("})
	for i := range steps {
		form := ""
		switch {
		case i > 0 && (plain || run.chance(0.6)):
			form = " THEN "
		case i > 0 && i < steps-1 && run.chance(0.6):
			form = " THEN NOT "
		case i > 0:
			form = " THEN NEXT "
		}
		events, sel := run.seeing(2, seen)
		text += form + sel
		if form != " THEN NOT " {
			as := "s" + strconv.Itoa(i)
			text += " AS " + as
			properties = append(properties, run.seenAs(as, events)...)
		}
		if !plain {
			seen = properties
		}
		if i > 0 && run.chance(0.3) {
			text += " WITHIN " + pick(run, []string{"0d", "1h", "7d", "30d", "1mo", "1y"})
		}
	}
	if text += ")"; run.chance(0.2) {
		text += " SPANNING " + run.duration()
	}
	text += run.windowAndAmong()
	switch {
	case run.chance(0.3):
		text += " GROUP BY " + run.funnelTerm()
	case run.chance(0.4) && len(properties) > 0:
		text += " GROUP BY " + pick(run, properties).text
	}
	return text + run.asOf()
}

func (run *Run) funnelTerm() string {
	if w, ok := run.waterfall(); ok && run.chance(0.3) {
		return pick(run, []string{"WATERFALL " + w, w, "SEGMENT (" + strings.Join(run.sets(1), ", ") + ")"})
	}
	if f, ok := run.field(place{}, pick(run, []schema.Kind{schema.KindText, schema.KindInt, schema.KindBool})); ok {
		return f.text
	}
	return "created_at"
}

func (run *Run) windowAndAmong() (text string) {
	if run.chance(0.3) {
		text = " " + run.window(false)
	}
	if run.chance(0.3) {
		text += " AMONG (" + run.Condition(1+run.r.IntN(2)) + ")"
	}
	return text
}

// Affinity returns a random AFFINITY. The run must be whole.
func (run *Run) Affinity() string {
	events, text := run.seeing(2, nil)
	fields := slices.DeleteFunc(run.fields(place{events: events}), func(f field) bool { return strings.HasPrefix(f.text, "contact") })
	items := slices.DeleteFunc(slices.Clone(fields), func(f field) bool { return f.typ.Kind != schema.KindText && f.typ.Kind != schema.KindInt })
	if len(items) == 0 {
		items = fields
	}
	if text = "AFFINITY " + text + "." + pick(run, items).text; run.chance(0.5) {
		text += " PER " + pick(run, fields).text
	}
	if text += run.windowAndAmong(); run.chance(0.5) {
		text += " LIMIT " + strconv.Itoa(run.r.IntN(6))
	}
	return text + run.asOf()
}

// waterfall returns the name of a waterfall, if there is one.
func (run *Run) waterfall() (string, bool) {
	all := slices.DeleteFunc(slices.Clone(run.schema.Segments), func(s schema.Segment) bool { return !s.Waterfall() })
	if len(all) == 0 {
		return "", false
	}
	return name(pick(run, all).Name), true
}

// WaterfallValue returns a random statement in which a waterfall is a value of a contact. The run must be whole.
func (run *Run) WaterfallValue() string {
	w, ok := run.waterfall()
	if !ok {
		return run.Funnel()
	}
	value := pick(run, []string{w, w, "waterfall(" + w + ")"})
	switch run.r.IntN(4) {
	case 0:
		return "SELECT id, " + value + " FROM contacts" + run.where(place{}) + " ORDER BY 2, 1" + run.asOf()
	case 1:
		return "SELECT " + value + ", count(*), count(" + w + ") FROM contacts" + run.where(place{}) + " GROUP BY 1" + run.asOf()
	case 2:
		return "SELECT contact." + w + ", count(*) FROM " + name(run.oneType(0).Name) + " GROUP BY 1" + run.asOf()
	}
	return "COUNT " + value + pick(run, []string{" IS NULL", " >= 'n'", " < 'p1'"}) + run.asOf()
}

package dump

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// This file writes what a schema has.

func (s *script) base() {
	base := s.Schema.Options
	var with options
	with.add("timezone", text(s.Schema.ZoneName()))
	with.add("schema", base.Mode.String())
	with.add("spread", strconv.Itoa(base.Spread))
	if base.KeepKinds {
		with.add("widen_to_text", "false")
	}
	if base.Changes.Given() {
		with.add("changes", calendar.FormatDuration(base.Changes.Keep.Milliseconds()))
	}
	if base.Quota != 0 {
		with.add("quota", fmt.Sprintf("%dMB", base.Quota>>20))
	}
	s.comment("Definitions only: no contacts, events, objects or suppressions, and no tokens or users.")
	s.statement("CREATE BASE ", name(s.Schema.Name), with.clause())
	s.statement("USE ", name(s.Schema.Name))
}

// freePersonalNames writes the names that PERSONAL attributes have left behind. A stand-in takes each and gives it up again. So the
// statements drop nothing of a base that has such an attribute by now, even if a client goes on after their errors.
func (s *script) freePersonalNames() {
	free := slices.DeleteFunc(slices.Clone(s.Schema.PersonalNames), func(name string) bool {
		_, isTaken := s.Schema.Attr(name)
		return isTaken
	})
	if len(free) == 0 {
		return
	}
	const standIn = "former_personal_attribute"
	s.comment("PERSONAL attributes had these names, so the next attributes with them are PERSONAL too.")
	s.statement("CREATE ATTRIBUTE ", standIn, " TEXT PERSONAL")
	for _, former := range free {
		s.statement("RENAME ATTRIBUTE ", standIn, " TO ", name(former))
		s.statement("RENAME ATTRIBUTE ", name(former), " TO ", standIn)
	}
	s.statement("ALTER ATTRIBUTE ", standIn, " NOT PERSONAL")
	s.statement("DROP ATTRIBUTE ", standIn)
}

func (s *script) attributes() {
	for _, a := range s.Schema.Attrs {
		with := fieldOptions(a.DisplayName, a.Inferred)
		s.statement("CREATE ATTRIBUTE ", name(a.Name), " ", a.Type.String(), when(a.Personal, " PERSONAL"), with.clause())
		if a.Published {
			s.statement("ALTER ATTRIBUTE ", name(a.Name), " NOT PERSONAL")
		}
	}
}

func fieldOptions(displayName string, inferred bool) (with options) {
	with.addText(ast.OptionDisplayName, displayName)
	if inferred {
		with = append(with, ast.OptionInferred)
	}
	return with
}

// eventTypes writes the types of events and of objects. Their order is that of events at equal times, so it must stay.
func (s *script) eventTypes() {
	for i := range s.Schema.Events {
		ev := &s.Schema.Events[i]
		kind := ast.KindEvent
		declared := ev.Props
		if ev.Object {
			kind = ast.KindObject
			declared = ev.Props[1:] // every object has the first
		}
		properties := list(declared, func(p schema.Property) string { return name(p.Name) + " " + p.Type.String() })
		idProperty, _ := ev.PropByID(ev.IDProp)
		with := fieldOptions(ev.DisplayName, false)
		with.addText(ast.OptionRows, ev.Copy.Rows)
		if len(ev.Copy.Key) > 0 {
			with.add(ast.OptionKey, list(ev.Copy.Key, name))
		}
		if len(ev.Copy.BatchLabels) > 0 {
			with.add(ast.OptionBatchLabels, list(ev.Copy.BatchLabels, name))
		}
		if len(ev.Copy.Sources) > 0 {
			with.add(ast.OptionSources, list(ev.Copy.Sources, name))
		}
		with.addMeaning(ev.Meaning)
		if ev.IsHistory() {
			s.history(ev, with)
		} else {
			s.statement("CREATE ", kind.String(), " ", name(ev.Name), when(len(declared) > 0, " "+properties),
				when(ev.HasID && !ev.Object, " ID "+name(cmp.Or(idProperty.Name, "event_id"))),
				when(ev.Keep != 0, " KEEP "+calendar.FormatDuration(ev.Keep.Milliseconds())), with.clause())
		}
		if !ev.HasID && ev.Repeats == schema.RepeatsKept {
			s.statement("ALTER EVENT ", name(ev.Name), " DROP ID event_id")
		}
		for _, p := range ev.Props {
			if with := fieldOptions(p.DisplayName, p.Inferred); len(with) > 0 {
				altered := &ast.AlterOptions{Kind: kind, Name: ast.Ident{Name: ev.Name, Quoted: true}, Property: &ast.Ident{Name: p.Name, Quoted: true}}
				s.statement(print.Stmt(altered), with.clause())
			}
		}
	}
}

// history writes the statement that makes the event type of a history, and gives that its options.
func (s *script) history(ev *schema.EventType, ofEvent options) {
	a, _ := s.Schema.AttrOfHistory(ev.ID)
	var with options
	with.add(ast.OptionHistory, calendar.FormatDuration(ev.Keep.Milliseconds()))
	s.statement("ALTER ATTRIBUTE ", name(a.Name), with.clause())
	if len(ofEvent) > 0 {
		s.statement("ALTER EVENT ", name(ev.Name), ofEvent.clause())
	}
}

func (s *script) tables() {
	for i := range s.Schema.Tables {
		switch t := &s.Schema.Tables[i]; {
		case !t.Nameable():
		case t.List():
			s.valueList(t)
		default:
			s.comment("Its rows are data, and are not here.")
			columns := list(s.declaredColumns(t), func(c schema.Column) string { return name(c.Name) + " " + c.Type.String() })
			with := fieldOptions("", t.Inferred)
			s.statement("CREATE LOOKUP ", name(t.Name), " ", columns, " KEY ", name(t.Key), with.clause())
			for _, c := range t.Columns {
				if c.Inferred {
					altered := &ast.AlterOptions{Kind: ast.KindLookup, Name: ast.Ident{Name: t.Name, Quoted: true}, Property: &ast.Ident{Name: c.Name, Quoted: true}}
					marks := fieldOptions("", true)
					s.statement(print.Stmt(altered), marks.clause())
				}
			}
		}
	}
}

// declaredColumns returns the columns of a look-up, after its key if that was declared a TEXT, or the properties would give it another type.
func (s *script) declaredColumns(t *schema.Table) []schema.Column {
	implied := cmp.Or(s.Schema.KeyKindFor(t.Key), schema.KindText)
	if t.KeyKind == schema.KindNull || t.KeyKind == implied && !t.ExactKeys {
		return t.Columns
	}
	return append([]schema.Column{{Name: t.Key, Type: schema.Type{Kind: t.KeyKind}}}, t.Columns...)
}

// listBytesAtOnce is about how much of a list one statement has. With the shortest values that is below schema.MaxListValues.
const listBytesAtOnce = 256 << 10

// valueList writes a list with its values, which are as much a part of a condition as those of IN (…).
func (s *script) valueList(t *schema.Table) {
	rows := s.Tables.Table(t.ID)
	values := rows.Keys(rows.Len())
	slices.Sort(values)
	next := func() string {
		var written []string
		for size := 0; len(values) > 0 && size < listBytesAtOnce; values = values[1:] {
			written = append(written, text(values[0]))
			size += len(values[0]) + len("'', ")
		}
		return strings.Join(written, ", ")
	}
	s.statement("CREATE LIST ", name(t.Name), " (", next(), ")")
	for len(values) > 0 {
		s.statement("ALTER LIST ", name(t.Name), " ADD ", next())
	}
}

// segments writes each segment and named value after those that it uses, and otherwise in the order of their creation. A replacement
// may use later ones.
func (s *script) segments() {
	unwritten := map[schema.SegmentID]*schema.Segment{}
	for seg := range s.Schema.Definitions() {
		if !seg.Building {
			unwritten[seg.ID] = seg
		}
	}
	// The recursion is no deeper than a base has segments.
	var write func(id schema.SegmentID)
	write = func(id schema.SegmentID) {
		seg := unwritten[id]
		if seg == nil {
			return
		}
		delete(unwritten, id)
		for _, used := range slices.Concat(seg.Uses, s.guardValues(seg)) {
			write(used)
		}
		s.segment(seg)
	}
	for _, id := range slices.Sorted(maps.Keys(unwritten)) {
		write(id)
	}
}

func (s *script) segment(seg *schema.Segment) {
	s.noteRefusal("definition of "+name(seg.Name), s.segmentRefusal(seg))
	s.noteOlderTimes(seg)
	switch {
	case seg.IsChannel():
		s.channel(seg)
	case seg.Refreshes(): // readersOfViews fills it
		s.statement("CREATE ", definition(seg, "()"))
	case seg.Static():
		s.comment("Its members are data, and are not here. Fill it before anything relies on NOT IN SEGMENT.")
		s.statement("CREATE ", definition(seg, "()"))
	default:
		s.statement("CREATE ", definition(seg, ""))
	}
}

// Replacement returns the statement that defines a segment, a named value or the consent of a channel again. A static segment that does not
// refresh keeps its members, and forgets where they came from.
func Replacement(seg *schema.Segment) string {
	if seg.IsChannel() {
		return "ALTER CHANNEL " + name(seg.Name) + " CONSENT (" + seg.Text + ")"
	}
	if seg.Refreshes() {
		return "CREATE OR REPLACE " + definition(seg, "AS "+seg.Text+refreshClause(seg))
	}
	return "CREATE OR REPLACE " + definition(seg.AsWritten(), "AS IN SEGMENT "+name(seg.Name))
}

func refreshClause(seg *schema.Segment) string {
	return " REFRESH EVERY " + calendar.FormatDuration(seg.Refresh)
}

// definition returns what follows CREATE. members is for a static segment.
func definition(seg *schema.Segment, members string) string {
	var with options
	with.addText(ast.OptionDescription, seg.Description)
	if len(seg.Labels) > 0 {
		with.add(ast.OptionLabels, list(seg.Labels, text))
	}
	with.addText(ast.OptionDisplayName, seg.DisplayName)
	kind, body := "SEGMENT", "AS "+Condition(seg)
	switch {
	case seg.Value:
		kind = "ATTRIBUTE"
	case seg.Static():
		kind, body = "STATIC SEGMENT", members
	case seg.Waterfall():
		kind = "WATERFALL"
	case seg.Live():
		kind = "LIVE SEGMENT"
		body += refreshClause(seg)
	}
	return kind + " " + name(seg.Name) + " " + body + with.clause()
}

// Condition returns what stands after AS in the definition of a segment or a waterfall.
func Condition(seg *schema.Segment) string {
	if !seg.Waterfall() {
		return seg.Text
	}
	parts := make([]string, len(seg.Parts))
	for i, p := range seg.Parts {
		parts[i] = name(p.Name) + when(p.Text != "", ": "+p.Text)
	}
	return strings.Join(parts, ", ")
}

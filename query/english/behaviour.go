package english

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// behaviour writes what asks for a contact's events, segments or neighbours.
func (w *writer) behaviour(x ast.Expr) (string, bool) {
	switch x := x.(type) {
	case *ast.Did:
		return w.did(x), true
	case *ast.Nth:
		return fmt.Sprintf("their %s was %s", w.nth(x), w.window(x.Window)), true
	case *ast.Reachable:
		return "they can be reached by the channel " + x.Channel.Name, true
	case *ast.KnownFor:
		return "they have been known for " + duration(x.Duration), true
	case *ast.Sequence:
		return w.sequence(x), true
	case *ast.LastOf:
		return w.lastOf(x), true
	case *ast.HasObject:
		return map[bool]string{true: "they have no ", false: "they have a "}[x.No] + w.selector(x.Sel), true
	case *ast.InSegment:
		return w.inSegment(x, false), true
	case *ast.Transition:
		verb := "they entered the segment "
		if x.Left {
			verb = "they left the segment "
		}
		return verb + segmentName(x.Segment) + " " + w.window(x.Window), true
	case *ast.InTop:
		return "they are " + w.inTop(x), true
	case *ast.Same:
		return w.same(x)
	}
	return "", false
}

func did(not, never bool) string {
	switch {
	case never:
		return "they never did "
	case not:
		return "they did not do "
	}
	return "they did "
}

func (w *writer) did(x *ast.Did) string {
	out := did(x.Not, x.Never) + w.selector(x.Sel)
	if x.Freq != nil {
		out += " " + frequency(x.Freq)
	}
	if x.Window != nil {
		out += " " + w.window(x.Window)
	}
	if x.Without != nil {
		out += " without " + w.selector(x.Without.Sel)
		if x.Without.Window != nil {
			out += " " + w.window(x.Without.Window)
		}
	}
	return out
}

// selector writes event names with their condition.
func (w *writer) selector(s *ast.Selector) string {
	what := "any event"
	if !s.Any {
		names := make([]string, len(s.Events))
		for i, e := range s.Events {
			names[i] = w.named(Phrase{Text: e.Name, Names: "event"})
		}
		what = list(names, "or")
	}
	outer := w.within
	w.within = s
	defer func() { w.within = outer }()
	if s.Filter != nil {
		what += " (where " + w.clause(s.Filter) + ")"
	}
	if s.Per != nil {
		what += ", counted once for each " + w.property(s, s.Per.Key.Name)
		if s.Per.Filter != nil {
			what += " (where " + w.clause(s.Per.Filter) + ")"
		}
		what = "(" + what + ")"
	}
	return what
}

var bounds = map[ast.Bound]string{
	ast.BoundAtLeast: "at least %d", ast.BoundAtMost: "at most %d", ast.BoundExactly: "exactly %d",
	ast.BoundMoreThan: "more than %d", ast.BoundFewerThan: "fewer than %d",
}

func frequency(f *ast.Frequency) string {
	out := fmt.Sprintf("between %d and %d", f.N, f.M)
	if form, ok := bounds[f.Bound]; ok {
		out = fmt.Sprintf(form, f.N)
	}
	one := f.N == 1 && f.Bound != ast.BoundBetween
	switch {
	case f.Days && one:
		return "on " + out + " day"
	case f.Days:
		return "on " + out + " days"
	case one:
		return strings.TrimSuffix(out, "1") + "once"
	}
	return out + " times"
}

func (w *writer) nth(x *ast.Nth) string {
	return map[uint64]string{0: "last", 1: "first"}[x.N] + ordinal(x.N) + " " + w.selector(x.Sel)
}

func ordinal(n uint64) string {
	switch {
	case n < 2:
		return ""
	case n%10 == 1 && n%100 != 11:
		return fmt.Sprintf("%dst", n)
	case n%10 == 2 && n%100 != 12:
		return fmt.Sprintf("%dnd", n)
	case n%10 == 3 && n%100 != 13:
		return fmt.Sprintf("%drd", n)
	}
	return fmt.Sprintf("%dth", n)
}

func (w *writer) sequence(x *ast.Sequence) string {
	var b strings.Builder
	// "They did not do a, then b" would be read as if they had not done a.
	switch {
	case x.Never:
		b.WriteString("they never completed the steps ")
	case x.Not:
		b.WriteString("they did not complete the steps ")
	default:
		b.WriteString(did(false, false))
	}
	for i, s := range x.Steps {
		b.WriteString(stepWord(i, &s))
		b.WriteString(w.selector(s.Sel))
		if s.As != nil {
			b.WriteString(" (called " + s.As.Name + ")")
		}
		if s.Window != nil && s.Window.D != nil {
			b.WriteString(" within " + duration(s.Window.D))
		}
	}
	if x.Spanning != nil {
		b.WriteString(", all within " + duration(x.Spanning))
	}
	if x.Window != nil {
		b.WriteString(", " + w.window(x.Window))
	}
	return b.String()
}

func stepWord(i int, s *ast.Step) string {
	switch {
	case i == 0:
		return ""
	case s.Not:
		return ", then no "
	case s.Next:
		return ", then as the very next event "
	}
	return ", then "
}

func (w *writer) lastOf(x *ast.LastOf) string {
	how := map[ast.LastMode]string{ast.LastAny: "any", ast.LastNone: "none", ast.LastAll: "all"}[x.Mode]
	if x.Mode == ast.LastAtLeast {
		how = fmt.Sprintf("at least %d", x.N)
	}
	return fmt.Sprintf("%s%s for %s of their last %d %s, matched by %s",
		did(x.Not, x.Never), w.selector(x.Sel), how, x.Last, w.selector(x.Of), w.property(x.Of, x.On.Name))
}

func (w *writer) inSegment(x *ast.InSegment, not bool) string {
	out := "they are " + notIf(not) + "in the segment " + segmentName(x.Names[0])
	if x.Any {
		out = "they are " + notIf(not) + "in any of the segments " + list(segmentNames(x.Names), "or")
	}
	if x.For != nil {
		out += " and have been for " + duration(x.For)
	}
	if x.AsOf != nil {
		out += " (as of " + w.value(x.AsOf) + ")"
	}
	return out
}

func (w *writer) inTop(x *ast.InTop) string {
	which := "top"
	if x.Bottom {
		which = "bottom"
	}
	percent := ""
	if x.Percent {
		percent = " percent"
	}
	return fmt.Sprintf("in the %s %s%s by %s%s", which, x.N.Text, percent, w.value(x.By), w.among(x.Among))
}

// same writes ANY, NONE and ALL OF SAME; the count is a value.
func (w *writer) same(x *ast.Same) (string, bool) {
	form := map[ast.SameMode]string{
		ast.SameAny:  "some contact with the same %s is one for whom %s",
		ast.SameNone: "no contact with the same %s is one for whom %s",
		ast.SameAll:  "every contact with the same %s is one for whom %s",
	}[x.Mode]
	if form == "" {
		return "", false
	}
	return fmt.Sprintf(form, w.attribute(ast.Dotted(x.Attr.Parts)), w.inner(x.Cond)), true
}

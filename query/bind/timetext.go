package bind

import (
	"slices"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Up to data format 11, a TIMESTAMP was converted to text in UTC, and epoch of a DATE counted to midnight in the base's
// zone. The old rules still apply in two places:
//   - Segments stored then, because nodes of both releases derive their transitions from the log.
//   - Mappings of files and sources, because their results are compared with what they stored earlier.

// localTimes reports whether the current rules apply here. If so, it records that a condition being stored relies on them.
func (b *binder) localTimes() bool {
	segment := b.segment
	if path := b.refs.path; len(path) > 0 {
		segment = path[len(path)-1].seg
	}
	switch {
	case b.scope.Kind == names.OfFile, b.zone.Fixed() && b.zone.Offset(0) == 0:
		return false
	case segment != nil:
		return segment.LocalTimes
	case b.scope.Needs != nil:
		b.scope.Needs.LocalTimes = true
	}
	return true
}

// asText returns the TEXT that TRY_CAST makes of a value.
func (b *binder) asText(e plan.Expr) plan.Expr {
	text := plan.Of(schema.KindText)
	if e.Type().Kind == schema.KindTimestamp && b.localTimes() {
		return plan.NamedISOText.Call(text, e)
	}
	if e.Type().IsFraction() { // it is written as it is shown, and not as a fraction
		e = withAllDecimals(typing.Rounded(e))
	} else if e.Type().Kind == schema.KindDecimal {
		e = plan.Replace(e, func(x plan.Expr) plan.Expr {
			if call, ok := x.(*plan.Call); ok && call.Fn == plan.FnRound && call.Args[0].Type().IsFraction() && !roundsAddends(b) {
				return withAllDecimals(x)
			}
			return nil
		})
	}
	return &plan.Cast{X: e, T: text}
}

// withAllDecimals adds a zero that has the decimals of a number's type. Rounding alone leaves a quotient without decimals if its
// denominator is 1, and only some ways to compute it reduce it to that.
func withAllDecimals(number plan.Expr) plan.Expr {
	t := number.Type()
	if t.Scale > schema.MaxScale {
		return number
	}
	zero := &plan.Const{Value: schema.Value{Kind: schema.KindDecimal, Scale: t.Scale}, T: t}
	return &plan.Arith{Op: plan.Add, X: number, Y: zero, T: t}
}

// OlderTimes explains to the user how a definition differs if HasOlderTimes is true.
const OlderTimes = "an earlier release stored it, so it writes a time as a text in UTC and counts epoch of a DATE to midnight in the base's zone"

// HasOlderTimes reports whether the text of a segment or a waterfall would mean something else if it were written today.
func HasOlderTimes(seg *schema.Segment, sch *schema.Schema) bool {
	if seg.LocalTimes || seg.Static() {
		return false
	}
	reliesOnLocalTimes := func(text string) bool {
		cond, err := parse.Condition(text)
		if err != nil { // a waterfall and its last part have no text
			return false
		}
		needs, err := Stored(cond, sch, Options{Clock: seg.Created, Tables: emptyTables{}, PastRetention: true})
		return err == nil && needs.LocalTimes
	}
	return reliesOnLocalTimes(seg.Text) || slices.ContainsFunc(seg.Parts, func(p schema.Part) bool { return reliesOnLocalTimes(p.Text) })
}

// refuseRepeatedTime fails for a text whose time the clocks show twice. An assignment or a file means the first, and other databases
// the second.
func (b *binder) refuseRepeatedTime(o operand, text string) error {
	if !b.refusesAmbiguity() {
		return nil
	}
	first, precision, err := b.zone.ParseInstant(text)
	second, _ := b.zone.ParseLaterInstant(text)
	if err == nil && precision > calendar.ToDay && first != second {
		return diag.New(diag.Invalid, o.X.Span(), "the clocks show %s twice, as they are put back", phrase.Text(text)).
			WithHint("write '%s' for the first time, or '%s' for the second", b.zone.AppendSQL(nil, first, true), b.zone.AppendSQL(nil, second, true))
	}
	return nil
}

// mayRepeatTimes reports whether the cast of a text must look out for a time that the clocks show twice.
func (b *binder) mayRepeatTimes() bool {
	return (b.postgres() || b.refusesAmbiguity()) && !b.zone.Fixed() && !HasOlderDefaults(b.tables)
}

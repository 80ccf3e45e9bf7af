package bind

import (
	"math"
	"time"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/period"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// eventWindow resolves a window over events, ends it at the clock, and checks it against their retention.
func (b *binder) eventWindow(w *ast.Window, events []*schema.EventType) (plan.Window, error) {
	if w == nil {
		return plan.Window{From: plan.MinTime, To: b.clock}, nil
	}
	if w.Kind == ast.WinWithinNext {
		return plan.Window{}, diag.New(diag.Invalid, w.At, "events lie in the past; WITHIN NEXT is for dates of the contact").
			WithHint("write WITHIN %s", w.D.Text)
	}
	r, err := b.time().Reach(w, b.momentAt)
	if err != nil {
		return plan.Window{}, err
	}
	return b.checkedWindow(w, r, events)
}

// checkedWindow converts a resolved range to a plan.Window, and checks it against retention.
func (b *binder) checkedWindow(w *ast.Window, r period.Reach, events []*schema.EventType) (plan.Window, error) {
	for _, ev := range events {
		from := b.keptFrom(ev)
		if from != 0 && r.From < from && r.OwnFrom == nil && !b.pastRetention {
			return plan.Window{}, beyondRetention(w, ev)
		}
	}
	return plan.Window{From: r.From, To: min(r.To, b.clock), Own: r.Ends()}, b.size.countCopies(w.At, 1, r.Twice()...)
}

// objectWindow returns the window that contains all objects, at any clock.
func (b *binder) objectWindow() plan.Window {
	return plan.Window{From: plan.MinTime, To: max(b.clock, 0)}
}

// daysIn returns the zone in which a window counts days, or "" for the current one.
func (b *binder) daysIn(w *ast.Window) (string, error) {
	c, err := b.time().In(w)
	if err != nil || c.Zone.Name() == b.zone.Name() {
		return "", err
	}
	return c.Zone.Name(), nil
}

// eachOfError reports IN EACH OF outside a DID.
func eachOfError(w *ast.Window, why string) *diag.Error {
	return diag.New(diag.Invalid, w.At, "IN EACH OF LAST … asks a DID clause of each of several windows; %s", why)
}

// time returns the current clock with its zone.
func (b *binder) time() period.Clock { return period.Clock{Zone: b.zone, MS: b.clock} }

// moment binds a constant that names an instant or a day.
func (b *binder) moment(x ast.Expr, after string) (period.Moment, error) {
	m, err := b.momentAt(b.time(), x, after)
	if err == nil && m.Own != nil {
		err = diag.New(diag.Invalid, x.Span(), "%s needs a fixed instant", after).WithHint("write %s '2026-04-01' or now() - 7d", after)
	}
	return m, err
}

// momentAt binds an instant or day in the zone of c. It may be constant or depend on the contact.
func (b *binder) momentAt(c period.Clock, x ast.Expr, after string) (period.Moment, error) {
	e, err := b.expr(x)
	if err != nil {
		return period.Moment{}, err
	}
	if v, ok := plan.AsConst(e); ok {
		return c.Of(x, v, after)
	}
	return period.Varying(x, e, after)
}

// keptFrom returns the retention cutoff of an event type, or 0 if it has none. AS OF does not move it.
func (b *binder) keptFrom(ev *schema.EventType) int64 {
	if ev.Keep == 0 {
		return 0
	}
	return max(0, b.now-ev.Keep.Milliseconds()+1)
}

func beyondRetention(w *ast.Window, ev *schema.EventType) error {
	keep := calendar.FormatDuration(int64(ev.Keep / time.Millisecond))
	e := diag.New(diag.Invalid, w.At, "the window reaches back further than events of %s are kept (KEEP %s)", phrase.Name(ev.Name), keep)
	if w.Kind == ast.WinBeforeAgo {
		return e.WithHint("write BETWEEN %s AND %s AGO", keep, w.D.Text)
	}
	return e.WithHint("write WITHIN %s at most", keep)
}

// inWindow binds x WITHIN … of a date or an instant as comparisons with the window's ends.
func (b *binder) inWindow(x *ast.InWindow) (plan.Expr, error) {
	if isAnniversary(x.X) {
		return b.anniversaryInWindow(x)
	}
	e, err := b.expr(x.X)
	if err != nil {
		return nil, err
	}
	o := operand{X: x.X, E: e}
	if typing.IsText(e) || isFileText(b, e) {
		if err := b.coerce(&o, plan.Of(schema.KindTimestamp)); err != nil {
			return nil, err
		}
	}
	typeCells(b, &o, isTimeType)
	e = o.E
	kind := e.Type().Kind
	if kind != schema.KindDate && kind != schema.KindTimestamp {
		return nil, b.windowTypeError(x, e.Type())
	}
	if x.Window.Kind == ast.WinEachOf {
		return nil, eachOfError(x.Window, "a date lies in one of them at most").WithHint("one window is enough, as in %s DURING LAST 3 MONTHS", phrase.Expr(x.X))
	}
	r, err := b.time().Reach(x.Window, b.momentAt)
	if err != nil {
		return nil, err
	}
	if err := b.size.countCopies(x.Window.At, 1, append([]plan.Expr{e}, r.Twice()...)...); err != nil {
		return nil, err
	}
	if kind == schema.KindDate {
		return conjunction(append(rangeTerms(e, kind, r.First, r.Last), r.Test(e)...)), b.daysInBaseZone(x.Window, r)
	}
	return conjunction(append(rangeTerms(e, kind, r.From, r.To), r.Test(e)...)), nil
}

// daysInBaseZone rejects a window on a DATE that has both its own zone and bounds that depend on the contact.
func (b *binder) daysInBaseZone(w *ast.Window, r period.Reach) error {
	zone, err := b.daysIn(w)
	if err != nil || zone == "" || r.OwnFrom == nil && r.OwnTo == nil {
		return err
	}
	return diag.New(diag.Invalid, w.Zone.At, "a DATE is compared by days of the base's zone with a date of the contact").WithHint("leave IN TIME ZONE out")
}

func (b *binder) windowTypeError(x *ast.InWindow, t plan.Type) error {
	e := diag.New(diag.Type, x.X.Span(), "a window tests a DATE or a TIMESTAMP; %s", phrase.Typed(x.X, t))
	if n, ok := ast.Bare(x.X).(*ast.Name); ok && t.Kind == schema.KindText {
		return e.WithHint("if it holds dates, write TRY_CAST(%s AS DATE)", phrase.Expr(n))
	}
	return e
}

// rangeTerms returns from <= e and e <= to, omitting open ends.
func rangeTerms(e plan.Expr, kind schema.Kind, from, to int64) (out []plan.Expr) {
	if from != plan.MinTime {
		out = append(out, &plan.Cmp{Op: plan.Ge, X: e, Y: plan.IntConst(kind, from)})
	}
	if to != math.MaxInt64 {
		out = append(out, &plan.Cmp{Op: plan.Le, X: e, Y: plan.IntConst(kind, to)})
	}
	return out
}

// conjunction returns the AND of one or more terms.
func conjunction(terms []plan.Expr) plan.Expr {
	if len(terms) == 1 {
		return terms[0]
	}
	return &plan.And{Terms: terms}
}

// Package period owns what windows mean: WITHIN 30d, DURING LAST MONTH and the like become instants and days,
// seen from a clock in the base's zone. It binds no expressions: the caller does that for the ends that are.
package period

import (
	"errors"
	"math"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Clock is the instant under which a statement is asked, in ms, and the zone in which its days and months are
// counted.
type Clock struct {
	Zone *calendar.Zone
	MS   int64
}

// Reach is a resolved window: the closed range of instants and, for a DATE, of days. A DATE lies in a
// window that covers some of its day: WITHIN NEXT 30d is today to today + 30, WITHIN 30d is today − 30 to
// today. Open ends are plan.MinTime and math.MaxInt64; so is an end that has an OwnFrom or OwnTo, which
// differs from contact to contact.
type Reach struct {
	From, To       int64
	First, Last    int64
	OwnFrom, OwnTo *End
}

// maxUnits bounds the periods of LAST n.
const maxUnits = 10_000

// Moments binds what stands at the end of a window, after a word such as SINCE, to what it means at a clock.
type Moments func(c Clock, x ast.Expr, after string) (Moment, error)

// In returns the clock in the zone that a window names with IN TIME ZONE.
func (c Clock) In(w *ast.Window) (Clock, error) {
	if w == nil || w.Zone == nil {
		return c, nil
	}
	zone, err := calendar.Load(w.Zone.Text)
	if err != nil {
		return c, diag.New(diag.Invalid, w.Zone.At, "%v", err)
	}
	c.Zone = zone
	return c, nil
}

// Reach resolves a window at the clock; IN EACH OF is for EachOf.
func (c Clock) Reach(w *ast.Window, bind Moments) (Reach, error) {
	base := c.Zone
	c, err := c.In(w)
	if err != nil {
		return Reach{}, err
	}
	r, err := c.reach(w, bind)
	if err == nil && c.Zone.Name() != base.Name() {
		err = r.inBaseZone(w)
	}
	return r, err
}

func (c Clock) reach(w *ast.Window, bind Moments) (Reach, error) {
	switch w.Kind {
	case ast.WinWithin, ast.WinWithinNext, ast.WinBetweenAgo, ast.WinBeforeAgo:
		return c.rolling(w)
	case ast.WinSince, ast.WinBefore:
		return c.sinceBefore(w, bind)
	case ast.WinDuring:
		return c.during(w, bind)
	case ast.WinWithinAfter:
		return c.after(w, bind)
	case ast.WinWithinBefore:
		return c.before(w, bind)
	}
	return Reach{}, diag.New(diag.Invalid, w.At, "IN EACH OF LAST … asks a DID clause of each of several windows").
		WithHint("it stands behind DID and what it asks, as in DID purchase TWICE IN EACH OF LAST 6 PERIODS OF 30d")
}

// EachOf resolves IN EACH OF LAST …: the windows from the latest to the earliest.
func (c Clock) EachOf(w *ast.Window) ([]Reach, error) {
	c, err := c.In(w)
	if err != nil {
		return nil, err
	}
	if w.Each == nil || w.Each.N == 0 || w.Each.N > schema.MaxEachOf {
		return nil, diag.New(diag.Limit, w.At, "IN EACH OF LAST takes 1 to %d periods", schema.MaxEachOf)
	}
	out := make([]Reach, w.Each.N)
	if w.Each.D == nil {
		unit, today := calendarUnit(w.Each.Unit), c.Today()
		for i := range out {
			out[i] = c.days(calendar.StepDay(unit, today, -i-1), calendar.StepDay(unit, today, -i))
		}
		return out, nil
	}
	d, err := typing.Positive(w.Each.D)
	if err != nil {
		return nil, err
	}
	to, last := c.MS, c.Today()
	for i := range out {
		from, first := c.Ago(calendar.Duration{Months: d.Months * (i + 1), MS: d.MS * int64(i+1)})
		out[i] = Reach{From: from + 1, To: to, First: first, Last: last}
		to, last = from, first
	}
	return out, nil
}

// Ago returns the instant and the day a duration before the clock.
func (c Clock) Ago(d calendar.Duration) (ms, day int64) {
	ms, today := c.Zone.Sub(c.MS, d), c.Today()
	if d.MS%calendar.Day == 0 {
		return ms, calendar.AddMonthsToDay(today, -d.Months) - d.MS/calendar.Day
	}
	return ms, c.Zone.DayOf(ms)
}

// Today returns the day on which the clock stands.
func (c Clock) Today() int64 { return c.Zone.DayOf(c.MS) }

func (c Clock) rolling(w *ast.Window) (Reach, error) {
	d, err := typing.Positive(w.D)
	if err != nil {
		return Reach{}, err
	}
	ms, day := c.Ago(d)
	switch w.Kind {
	case ast.WinWithinNext:
		ms, day = c.Ago(calendar.Duration{Months: -d.Months, MS: -d.MS})
		return Reach{From: c.MS + 1, To: ms, First: c.Today(), Last: day}, nil
	case ast.WinBeforeAgo:
		return Reach{From: plan.MinTime, To: ms, First: plan.MinTime, Last: day}, nil
	case ast.WinBetweenAgo:
		return c.betweenAgo(w, d, ms, day)
	}
	return Reach{From: ms + 1, To: c.MS, First: day, Last: c.Today()}, nil
}

// betweenAgo refuses lengths in the wrong order where they are so on every day: of 1mo and 30d it depends.
func (c Clock) betweenAgo(w *ast.Window, long calendar.Duration, ms, day int64) (Reach, error) {
	d, err := typing.Duration(w.D2)
	if err != nil {
		return Reach{}, err
	}
	to, last := c.Ago(d)
	if sameSort := (d.Months == 0) == (long.Months == 0); sameSort && d.Months >= long.Months && d.MS >= long.MS {
		return Reach{}, diag.New(diag.Invalid, w.At, "the window ends before it begins").
			WithHint("the longer time comes first: BETWEEN %s AND %s AGO", w.D2.Text, w.D.Text)
	}
	return Reach{From: ms + 1, To: to, First: day, Last: last}, nil
}

func (c Clock) sinceBefore(w *ast.Window, bind Moments) (Reach, error) {
	name := "SINCE"
	if w.Kind == ast.WinBefore {
		name = "BEFORE"
	}
	m, err := bind(c, w.X, name)
	r := open()
	switch {
	case err != nil:
		return Reach{}, err
	case w.Kind == ast.WinSince && m.Own != nil:
		r.OwnFrom = &End{X: m.Own}
	case m.Own != nil:
		r.OwnTo = &End{X: m.Own, Out: true}
	case w.Kind == ast.WinSince:
		r.From, r.First = m.MS, m.Day
	default:
		r.To, r.Last = m.MS-1, m.Day-1
	}
	return r, nil
}

// after is WITHIN d AFTER x: (x, x + d], in days from the one after x's.
func (c Clock) after(w *ast.Window, bind Moments) (Reach, error) {
	d, m, err := c.anchor(w, "AFTER", bind)
	if err != nil {
		return Reach{}, err
	}
	if m.Own != nil {
		r := open()
		r.OwnFrom, r.OwnTo = &End{X: m.Own, Out: true}, &End{X: m.Own, By: d}
		return r, nil
	}
	to, last := Clock{c.Zone, m.MS}.Ago(calendar.Duration{Months: -d.Months, MS: -d.MS})
	return Reach{From: m.MS + 1, To: to, First: m.Day + 1, Last: last}, nil
}

// before is WITHIN d BEFORE x: [x − d, x), in days up to the one before x's.
func (c Clock) before(w *ast.Window, bind Moments) (Reach, error) {
	d, m, err := c.anchor(w, "BEFORE", bind)
	if err != nil {
		return Reach{}, err
	}
	if m.Own != nil {
		r := open()
		r.OwnFrom, r.OwnTo = &End{X: m.Own, By: calendar.Duration{Months: -d.Months, MS: -d.MS}}, &End{X: m.Own, Out: true}
		return r, nil
	}
	from, first := Clock{c.Zone, m.MS}.Ago(d)
	return Reach{From: from, To: m.MS - 1, First: first, Last: m.Day - 1}, nil
}

func (c Clock) anchor(w *ast.Window, word string, bind Moments) (calendar.Duration, Moment, error) {
	d, err := typing.Positive(w.D)
	if err != nil {
		return d, Moment{}, err
	}
	m, err := bind(c, w.X, word)
	return d, m, err
}

func open() Reach {
	return Reach{From: plan.MinTime, To: math.MaxInt64, First: plan.MinTime, Last: math.MaxInt64}
}

// Moment is a constant instant, or whole days; or where Own is set what differs from contact to contact.
type Moment struct {
	MS, Day int64 // the instant and its day; of whole days the first
	Whole   bool
	Next    int64     // of whole days: the day after
	Own     plan.Expr // a DATE or a TIMESTAMP; the rest is not set
}

// Of returns the instant or the day that a constant is; x is what was written and after the word before it,
// for errors.
func (c Clock) Of(x ast.Expr, v *plan.Const, after string) (Moment, error) {
	switch v.Value.Kind {
	case schema.KindText:
		return c.parse(v.Value.S, x.Span())
	case schema.KindDate:
		return c.daysOf(v.Value.I, v.Value.I+1), nil
	case schema.KindTimestamp:
		return Moment{MS: v.Value.I, Day: c.Zone.DayOf(v.Value.I)}, nil
	}
	return Moment{}, noMoment(x, v.T, after)
}

// Varying returns the instant or the day that an expression is which differs from contact to contact.
func Varying(x ast.Expr, e plan.Expr, after string) (Moment, error) {
	if !typing.IsTime(e) {
		return Moment{}, noMoment(x, e.Type(), after)
	}
	return Moment{Own: e}, nil
}

// noMoment is the error of what is no date after a word such as SINCE.
func noMoment(x ast.Expr, t plan.Type, after string) error {
	if t.Kind == schema.KindDuration {
		e := diag.New(diag.Type, x.Span(), "%s takes an instant, not a length of time", after)
		if !phrase.IsLiteral(x) {
			return e.WithHint("write %s now() - %s", after, phrase.Expr(x))
		}
		return e.WithHint("write %s now() - %s, or WITHIN %[2]s", after, phrase.Expr(x))
	}
	e := diag.New(diag.Type, x.Span(), "%s takes a date; %s", after, phrase.Typed(x, t))
	if _, ok := ast.Bare(x).(*ast.Name); ok && t.Kind == schema.KindText {
		return e.WithHint("if it holds dates, write %s TRY_CAST(%s AS DATE)", after, phrase.Expr(x))
	}
	return e.WithHint("write %s '2026-04-01'", after)
}

func (c Clock) daysOf(from, to int64) Moment {
	return Moment{MS: c.Zone.Midnight(from), Day: from, Whole: true, Next: to}
}

func (c Clock) parse(s string, at diag.Span) (Moment, error) {
	ms, p, err := c.Zone.ParseInstant(s)
	if err != nil {
		return Moment{}, NoDate(at, s, err)
	}
	if p > calendar.ToDay {
		return Moment{MS: ms, Day: c.Zone.DayOf(ms)}, nil
	}
	day, _, _ := calendar.ParseDate(s)
	next := day + 1
	if p == calendar.ToMonth {
		next = calendar.AddMonthsToDay(day, 1)
	}
	return c.daysOf(day, next), nil
}

// NoDate is the error of a text that is no date.
func NoDate(at diag.Span, s string, err error) error {
	e := diag.New(diag.Type, at, "%s is not a date", phrase.Text(s)).WithSQLState(diag.InvalidDatetimeFormat)
	if err != nil && !errors.Is(err, calendar.ErrForm) {
		e.Msg += ": " + err.Error()
		e.SQLState = diag.DatetimeFieldOverflow
	}
	if year, err := strconv.Atoi(s); err == nil && len(s) == len("2026") {
		return e.WithHint("the first day of the year is '%d-01-01', the whole of it DURING '%[1]d-01' TO '%[1]d-12'", year)
	}
	return e.WithHint("write %s", calendar.Forms)
}

func calendarUnit(u ast.Unit) calendar.Unit { return calendar.UnitDay + calendar.Unit(u) }

func (c Clock) during(w *ast.Window, bind Moments) (Reach, error) {
	p, today := w.Period, c.Today()
	unit := calendarUnit(p.Unit)
	start := calendar.TruncDay(unit, today)
	switch p.Kind {
	case ast.PeriodToday:
		return c.days(today, today+1), nil
	case ast.PeriodYesterday:
		return c.days(today-1, today), nil
	case ast.PeriodThis:
		return c.days(start, calendar.StepDay(unit, today, 1)), nil
	case ast.PeriodRange:
		return c.between(p, bind)
	}
	if p.N == 0 || p.N > maxUnits {
		return Reach{}, diag.New(diag.Limit, p.At, "LAST takes 1 to %d units", maxUnits)
	}
	return c.days(calendar.StepDay(unit, today, -int(p.N)), start), nil
}

// days is the window of the local days from first to the one before end.
func (c Clock) days(first, end int64) Reach {
	return Reach{From: c.Zone.Midnight(first), To: c.Zone.Midnight(end) - 1, First: first, Last: end - 1}
}

// between is DURING x and DURING x TO y.
func (c Clock) between(p *ast.Period, bind Moments) (Reach, error) {
	from, err := bind(c, p.X, "DURING")
	if err != nil {
		return Reach{}, err
	}
	to := from
	if p.Y != nil {
		if to, err = bind(c, p.Y, "TO"); err != nil {
			return Reach{}, err
		}
	} else if !from.wholeDays() {
		return Reach{}, diag.New(diag.Invalid, p.X.Span(), "DURING an instant holds nothing").
			WithHint("write DURING '2026-04-01' for a day, or DURING x TO y")
	}
	r := open()
	if from.Own != nil {
		r.OwnFrom = &End{X: from.Own}
	} else {
		r.From, r.First = from.MS, from.Day
	}
	if to.Own != nil {
		r.OwnTo = upTo(to)
		return r, nil
	}
	end := to.MS
	if to.Whole {
		end = c.Zone.Midnight(to.Next)
	}
	if from.Own == nil && end <= from.MS && phrase.IsLiteral(p.X) && (p.Y == nil || phrase.IsLiteral(p.Y)) {
		if p.Y == nil {
			return Reach{}, diag.New(diag.Invalid, p.At, "there was no such day in the time zone %s, which passed over it", c.Zone.Name())
		}
		return Reach{}, diag.New(diag.Invalid, p.At, "the window ends before it begins").WithHint("write the earlier end first")
	}
	r.To, r.Last = end-1, c.Zone.DayOf(end-1)
	return r, nil
}

// wholeDays says whether the moment is days and no instant.
func (m Moment) wholeDays() bool {
	return m.Whole || m.Own != nil && m.Own.Type().Kind == schema.KindDate
}

package calendar

import (
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

func TestDatesAsWritten(t *testing.T) {
	warsaw, err := Load("Europe/Warsaw")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		text    string
		allowed Order
		want    string // in UTC, or the beginning of the error
	}{
		{"19.07.2026 12:05", AnyOrder, "2026-07-19T10:05:00Z"},
		{"19.07.2026", AnyOrder, "2026-07-18T22:00:00Z"},
		{"01.02.2024", AnyOrder, "2024-01-31T23:00:00Z"}, // points: the day is first
		{"7/19/2026", AnyOrder, "2026-07-18T22:00:00Z"},
		{"7/19/26 2:00 PM", AnyOrder, "2026-07-19T12:00:00Z"},
		{"7/19/26 12:00 am", AnyOrder, "2026-07-18T22:00:00Z"},
		{"7/19/26 2:00\u202fPM", AnyOrder, "2026-07-19T12:00:00Z"},
		{"01/02/2024", AnyOrder, "the day and the month cannot"},
		{"01/02/2024", DayFirst, "2024-01-31T23:00:00Z"},
		{"01/02/2024", MonthFirst, "2024-01-01T23:00:00Z"},
		{"02/02/2024", AnyOrder, "2024-02-01T23:00:00Z"},
		{"2026-01-15 14:00:11 -0500", AnyOrder, "2026-01-15T19:00:11Z"},
		{"2025-07-10 15:00:00.000 UTC", AnyOrder, "2025-07-10T15:00:00Z"},
		{"2026-01-15 9:05", AnyOrder, "2026-01-15T08:05:00Z"},
		{"2026-1-5", AnyOrder, "2026-01-04T23:00:00Z"},
		{"2026/1/5 9:05:07.5", AnyOrder, "2026-01-05T08:05:07.500Z"},
		{"20260115", AnyOrder, "2026-01-14T23:00:00Z"},
		{"20260115140011", AnyOrder, "2026-01-15T13:00:11Z"},
		{"15 Jan 2026", AnyOrder, "2026-01-14T23:00:00Z"},
		{"15-Jan-99", AnyOrder, "1999-01-14T23:00:00Z"},
		{"January 15, 2026 10:00 GMT", AnyOrder, "2026-01-15T10:00:00Z"},
		{"Thu, 15 Jan 2026 10:00:00 +0000", AnyOrder, "2026-01-15T10:00:00Z"},
		{"Thursday, January 15, 2026", AnyOrder, "2026-01-14T23:00:00Z"},
		{"30/02/2026", AnyOrder, "2026-02 has 28 days"},
		{"15.13.2026", AnyOrder, "there is no month 13"},
		{"15.01.2026 25:00", AnyOrder, "there is no such time"},
		{"15.01.2026 13:00 PM", AnyOrder, "there is no such time"},
		{"7/19/2026 10:00 XYZ", AnyOrder, "not a date"},
		{"1 2 2026", AnyOrder, "not a date"},
		{"2026-01", AnyOrder, "not a date"},
		{"10.5", AnyOrder, "not a date"},
		{"1.2.3.4", AnyOrder, "not a date"},
		{"192.168.2026", AnyOrder, "not a date"},
		{"", AnyOrder, "not a date"},
	} {
		ms, _, err := warsaw.ReadInstant(c.text, c.allowed)
		got := FormatTimestamp(ms)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%q by %03b: %s, want %s", c.text, c.allowed, got, c.want)
		}
	}
}

func TestPatterns(t *testing.T) {
	for _, c := range []struct{ pattern, text, want string }{
		{"DD.MM.YYYY", "01.02.2024", "2024-02-01T00:00:00Z"},
		{"DD.MM.YYYY", "1/2/2024 9:05", "2024-02-01T09:05:00Z"},
		{"dd.mm.yyyy hh:mm", "1.2.2024 9:05", "2024-02-01T09:05:00Z"},
		{"MM/DD/YYYY", "01.02.2024", "2024-01-02T00:00:00Z"},
		{"M/D/YY", "1/2/24", "2024-01-02T00:00:00Z"},
		{"M/D/YY h:mm A", "1/2/24 2:05 PM", "2024-01-02T14:05:00Z"},
		{"YYYY-DD-MM", "2024-01-02", "2024-02-01T00:00:00Z"},
		{"DDMMYYYY", "01022024", "2024-02-01T00:00:00Z"},
		{"YYMMDD", "240102", "2024-01-02T00:00:00Z"},
		{"YYYYMMDDHHMMSS", "20240102030405", "2024-01-02T03:04:05Z"},
		{"D MMM YYYY", "1 Feb 2024", "2024-02-01T00:00:00Z"},
		{"ddd, D MMM YYYY HH:mm:ss Z", "Thu, 1 Feb 2024 10:00:00 +0200", "2024-02-01T08:00:00Z"},
		{"YYYY-MM-DDTHH:mm:ss.SSSZ", "2024-01-02T03:04:05.678Z", "2024-01-02T03:04:05.678Z"},
		{"DD.MM.YYYY", "13.13.2024", "there is no month 13"},
		{"DD.MM.YYYY", "2024-01-02", "it is not written like DD.MM.YYYY"},
		{"DD.MM.YYYY HH:mm", "01.02.2024", "it is not written like"},
		{"DD.MM.YYYY HH:mm", "01.02.2024 24:00", "there is no such time"},
		{"DD.MM", "29.02", "1604-02-29T00:00:00Z"},
		{"DD.MM", "01.02 10:00", "it is not written like DD.MM"},
		{"DD.MM HH", "01.02 10", "the pattern of dates \"DD.MM HH\" must name"},
		{"MM.YYYY", "01.2026", "the pattern of dates \"MM.YYYY\" must name"},
		{"DD.MM.YYYY QQ", "", "\"QQ\" in the pattern"},
		{"DD.MM.YYYY DD", "", "the pattern of dates \"DD.MM.YYYY DD\" names a part twice"},
		{"DD.MM.YYYY ss", "", "the pattern of dates \"DD.MM.YYYY ss\" names a time of day without"},
		{"%d.%m.%Y", "", "\"Y\" in"},
	} {
		got := ""
		p, err := ParsePattern(c.pattern)
		if err == nil {
			var ms int64
			ms, _, err = p.Parse(c.text, UTC)
			got = FormatTimestamp(ms)
		}
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s of %q: %s, want %s", c.pattern, c.text, got, c.want)
		}
	}
}

// TestOrdersAgainstTime compares what is read with what package time wrote, for random days in many layouts.
func TestOrdersAgainstTime(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	layouts := []struct {
		layout, pattern string
		order           Order
	}{
		{"02.01.2006", "DD.MM.YYYY", DayFirst}, {"2/1/2006 15:04", "D/M/YYYY HH:mm", DayFirst}, {"1/2/2006 3:04 PM", "M/D/YYYY h:mm A", MonthFirst},
		{"2006-1-2 15:04:05", "YYYY-M-D HH:mm:ss", YearFirst}, {"Jan 2, 2006", "MMM D, YYYY", AnyOrder}, {"2-Jan-2006 15:04", "D-MMM-YYYY HH:mm", AnyOrder},
		{"20060102150405", "YYYYMMDDHHmmss", YearFirst}, {"2006-01-02 15:04:05 -0700", "YYYY-MM-DD HH:mm:ss Z", YearFirst},
	}
	for range 20000 {
		l := layouts[r.IntN(len(layouts))]
		at := time.Unix(r.Int64N(4e9), 0).UTC()
		text := at.Format(l.layout)
		want, err := time.Parse(l.layout, text)
		if err != nil {
			t.Fatal(err)
		}
		if got, _, err := UTC.ReadInstant(text, l.order); err != nil || got != want.UnixMilli() {
			t.Fatalf("%q: %s, %v", text, FormatTimestamp(got), err)
		}
		p, err := ParsePattern(l.pattern)
		if err != nil {
			t.Fatal(err)
		}
		if got, _, err := p.Parse(text, UTC); err != nil || got != want.UnixMilli() {
			t.Fatalf("%q by %s: %s, %v", text, l.pattern, FormatTimestamp(got), err)
		}
		if how, ok := Spell(text); !ok || how.Orders&l.order == 0 {
			t.Fatalf("%q does not fit the order it was written in", text)
		}
		if got, _, err := UTC.ReadInstant(text, AnyOrder); err == nil && got != want.UnixMilli() && l.order != AnyOrder {
			t.Fatalf("%q was guessed: %s", text, FormatTimestamp(got))
		} else if err != nil && !errors.Is(err, ErrOrder) {
			t.Fatalf("%q: %v", text, err)
		}
	}
}

func FuzzWritten(f *testing.F) {
	for _, s := range []string{"19.07.2026 12:05", "7/19/26 2:00 PM", "20260115140011", "Thu, 15 Jan 2026 10:00:00 +0000", "2026-01-15 14:00:11 -0500",
		"Tue Mar 10 14:00:00 PST 2026", "20260310T140000+01[Europe/Paris]", "2026-03-10 14:00:00 +0300 +03 m=+0.1", "-1767225600.5"} {
		f.Add(s, Seconds)
		f.Add(s, "DD.MM.YYYY")
		f.Add(s, "ddd, D MMM YYYY HH:mm:ss Z")
	}
	f.Fuzz(func(t *testing.T, text, pattern string) {
		day, err := ReadDay(text, AnyOrder)
		if err == nil {
			if y, _, _ := DateOfDay(day); y < 1 || y > 9999 {
				t.Fatalf("%q is in the year %s", text, strconv.FormatInt(y, 10))
			}
		}
		// What both readers take must be the same day.
		if strict, p, err2 := ParseDate(text); err == nil && err2 == nil && p == ToDay && strict != day {
			t.Fatalf("%q is %s and %s", text, FormatDate(strict), FormatDate(day))
		}
		if p, err := ParsePattern(pattern); err == nil {
			_, _, _ = p.Parse(text, UTC)
		}
	})
}

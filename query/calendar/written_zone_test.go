package calendar

import (
	"strings"
	"testing"
	"time"
)

func TestZonesAsWritten(t *testing.T) {
	tokyo := Find("Asia/Tokyo")
	for want, texts := range map[string][]string{
		"2026-03-10T14:00:00Z": {
			"20260310T140000Z", "20260310T1400Z", "20260310140000Z", "20260310T150000+0100", "20260310T230000", "2026-03-10T140000Z",
			"2026-03-10 15:00 Europe/Paris", "2026-03-10T15:00:00[Europe/Paris]", "2026-03-10T15:00+01:00[Europe/Paris]", "2026-03-10T14:00Z[UTC]",
			"2026-03-10 10:00 America/New_York", "3/10/2026 10:00 AM America/Port-au-Prince", "2026-03-10 15:00 +01:00 Europe/Paris",
			"2026-03-10 06:00 PST", "2026-03-10 07:00:00 PDT", "March 10, 2026 at 9:00 AM EST", "10.03.2026 16:00 CEST",
			"2026/03/10 3:00:00 PM GMT+1", "2026-03-10 15:00 GMT+01:00", "2026-03-10 9:00 UTC-5", "2026-03-10 19:30 GMT+5:30", "2026-03-10 9:00 UTC \u221205:00",
			"Tue Mar 10 2026 15:00:00 GMT+0100 (Central European Standard Time)", "Tue Mar 10 2026 15:00:00 GMT+0100 (Mitteleuropäische Normalzeit)",
			"2026-03-10 15:00:00 +0100 CET", "2026-03-10 22:00:00 +0800 CST", "2026-03-10 17:00:00 +0300 +03", "2026-03-10 14:00:00 +0000 UTC m=+0.001",
			"Tue Mar 10 14:00:00 UTC 2026", "Tue Mar 10 15:00:00 +0100 2026", "Tue Mar 10 23:00:00 2026", "Tue Mar 10 02:00:00 PM UTC 2026",
			"Tue, 10 Mar 2026 15:00:00 +0100 (CET)", "10 Mar 2026 14:00 UT", "Tue, 10 Mar 26 10:00:00 EDT",
		},
		"2026-07-10T12:00:00Z":     {"2026-07-10 14:00 Europe/Paris", "2026-07-10 13:00 CET"},
		"2026-03-03T14:00:00.250Z": {"Tue Mar  3 14:00:00.25 UTC 2026", "20260303T140000.250Z"},
		"IST stands for different": {"2026-03-10 14:00 IST", "Tue Mar 10 14:00:00 IST 2026"},
		"CST stands for different": {"Tue, 10 Mar 2026 14:00:00 CST"},
		"AMT stands for different": {"2026-03-10 11:00 AMT"},
		"there is no such time":    {"20260310T250000Z"},
		"not a date": {
			"2026-03-10 14:00 Europe/Pariss", "2026-03-10 14:00 [Europe/Paris", "2026-03-10 14:00+01:00[Nowhere]", "2026-03-10 14:00 GMT+19", "2026-03-10 14:00-5",
			"2026-03-10 14:00 GMT+", "2026-03-10 14:00 +0100 +02", "2026-03-10 14:00 PST+1", "2026-03-10 14:00 (late)", "2026-03-10 14:00 UTC or later",
			"Tue Mar 10 14:00:00", "Tue Mar 10 14:00:00 UTC 26", "20260310T14000Z", "20260310140000 10:00", "2026-03-10 PST", "2026-03-10 14:00 UTC PST",
		},
	} {
		for _, text := range texts {
			order := AnyOrder &^ DayFirst
			if strings.HasPrefix(text, "10.") {
				order = DayFirst
			}
			ms, _, err := tokyo.ReadInstant(text, order)
			got := FormatTimestamp(ms)
			if err != nil {
				got = err.Error()
			}
			if !strings.HasPrefix(got, want) {
				t.Errorf("%q: %s, want %s", text, got, want)
			}
			if how, ok := Spell(text); ok != (err == nil) || how.Compact {
				t.Errorf("%q is spelled %+v, %v, and read with %v", text, how, ok, err)
			}
		}
	}
}

func TestInstantsAsGoWritesThem(t *testing.T) {
	for _, name := range []string{"UTC", "Europe/London", "America/Chicago", "Asia/Kolkata", "Asia/Kathmandu", "America/Sao_Paulo", "Pacific/Auckland"} {
		for ms := int64(1e12); ms < 2e12; ms += 9_876_543_211 {
			text := time.UnixMilli(ms).In(Find(name).loc).String()
			if got, _, err := UTC.ReadInstant(text, AnyOrder); err != nil || got != ms {
				t.Fatalf("%q: %s, %v", text, FormatTimestamp(got), err)
			}
		}
	}
}

func TestTimesSince1970(t *testing.T) {
	for _, c := range []struct{ pattern, text, want string }{
		{"seconds", "1767225600", "2026-01-01T00:00:00Z"},
		{"Seconds", " 1767225600.1239 ", "2026-01-01T00:00:00.123Z"},
		{"seconds", "0", "1970-01-01T00:00:00Z"},
		{"seconds", "-1.5", "1969-12-31T23:59:58.500Z"},
		{"seconds", "-0.0001", "1969-12-31T23:59:59.999Z"},
		{"seconds", "253402300799.999", "9999-12-31T23:59:59.999Z"},
		{"seconds", "-62135596800", "0001-01-01T00:00:00Z"},
		{"seconds", "253402300800", "so many seconds"},
		{"seconds", "-62135596800.001", "so many seconds"},
		{"seconds", strings.Repeat("9", 40), "so many seconds"},
		{"seconds", "1.", "it is not a number"},
		{"seconds", "-", "it is not a number"},
		{"seconds", "2026-01-01", "it is not a number"},
		{"milliseconds", "1767225600123.0", "2026-01-01T00:00:00.123Z"},
		{"microseconds", "1767225600123999", "2026-01-01T00:00:00.123Z"},
		{"microseconds", "-7", "1969-12-31T23:59:59.999Z"},
		{"", "1767225600", "2026-01-01T00:00:00Z"},
		{"", "1767225600.5", "2026-01-01T00:00:00.500Z"},
		{"", "1767225600123", "2026-01-01T00:00:00.123Z"},
		{"", "1767225600123456", "2026-01-01T00:00:00.123Z"},
		{"", "9999999999123456789", "2286-11-20T17:46:39.123Z"},
		{"", "176722560", "none"},
		{"", "17672256001", "none"},
		{"", "0767225600", "none"},
		{"", "-1767225600", "none"},
		{"", "1767225600123456789000", "none"},
		{"", "", "none"},
	} {
		got := "none"
		if c.pattern == "" {
			if ms, ok := ReadEpoch(c.text); ok {
				got = FormatTimestamp(ms)
			}
		} else {
			p, err := ParsePattern(c.pattern)
			if err != nil || !p.Counts() || !p.Timed() {
				t.Fatalf("%s: %+v, %v", c.pattern, p, err)
			}
			ms, precision, err := p.Parse(c.text, Find("Asia/Tokyo"))
			if got = FormatTimestamp(ms); err != nil {
				got = err.Error()
			} else if precision <= ToDay {
				t.Errorf("%s of %q has no time of day", c.pattern, c.text)
			}
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%q by %q: %s, want %s", c.text, c.pattern, got, c.want)
		}
	}
}

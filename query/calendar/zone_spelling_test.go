package calendar

import (
	"strings"
	"testing"
	"time"
)

func TestFindSpelled(t *testing.T) {
	for want, spellings := range map[string][]string{
		"America/New_York": {
			"America/New_York", "america/new_york", "America/New York", " America/New_York\u00a0", "america_slash_new_york", "New York",
			"Eastern Standard Time", "Eastern Time (US & Canada)", "(GMT-05:00) Eastern Time (US & Canada)",
		},
		"America/Port-au-Prince": {"america_slash_port_hyphen_au_hyphen_prince"},
		"Europe/Amsterdam":       {"(UTC+01:00) Amsterdam, Berlin, Bern, Rome, Stockholm, Vienna"},
		"Etc/GMT+5":              {"etc/gmt+5", "etc_slash_gmt_plus_5"},
		"-05:00":                 {"-05:00", "GMT-5", "UTC-05:00", "-0500", "utc -5"},
		"+05:30":                 {"+0530", "GMT+5:30"},
		"-08:00":                 {"PST"},
		"":                       {"", "Mars", "IST", "CST", "Central", "5", "+25:00", "GMT+", "(", "n/a", "Europe", "Londonü"},
	} {
		for _, text := range spellings {
			got := ""
			if zone := FindSpelled(text); zone != nil {
				got = zone.Name()
			}
			if got != want {
				t.Errorf("%q is %q, want %q", text, got, want)
			}
		}
	}
}

func TestEverySpellingHasItsOwnZone(t *testing.T) {
	for spelling, name := range zonesBySpelling() {
		if Find(name) == nil {
			t.Errorf("%s stands for %s, which is no zone", spelling, name)
		}
	}
	winter, summer := time.Date(2026, 1, 15, 0, 0, 0, 0, time.UTC).UnixMilli(), time.Date(2026, 7, 15, 0, 0, 0, 0, time.UTC).UnixMilli()
	for name := range archive() {
		area, _, hasCity := strings.Cut(name, "/")
		if !hasCity || area == "Etc" {
			continue
		}
		for _, text := range []string{strings.ToLower(name), name[strings.LastIndexByte(name, '/')+1:]} {
			got, want := FindSpelled(text), Find(name)
			if got != nil && (got.Offset(winter) != want.Offset(winter) || got.Offset(summer) != want.Offset(summer)) {
				t.Errorf("%s is taken for %s, whose clock differs from that of %s", text, got.Name(), name)
			}
		}
	}
}

package tabular

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/musterdb/muster/query/calendar"
)

// What the name of a column says of its cells, where these do not say enough.

var (
	dayWords = []string{
		"date", "day", "time", "timestamp", "ts", "datetime", "at", "on", "since", "until", "created", "updated", "joined", "expires", "expiry",
		"datum", "fecha",
	}
	birthWords = []string{"born", "birth", "birthday", "birthdate", "dateofbirth", "bday", "dob", "geburtsdatum", "geburtstag", "naissance", "nacimiento"}
	laterWords = []string{"next", "expected", "due"}
	moneyWords = []string{
		"amount", "balance", "cost", "discount", "fee", "paid", "price", "revenue", "shipping", "spend", "spent", "subtotal", "sum", "tax", "taxes",
		"total", "value", "betrag", "preis", "umsatz",
	}
	setWords     = []string{"tags", "labels", "groups", "interests", "categories"}
	instantWords = []string{"at", "time", "timestamp", "ts", "datetime", "created", "updated"}
)

// namesDays says whether a column is called like one of days or times: signup_date, "Created At", birthday.
func namesDays(name string) bool { return hasWord(name, dayWords) || hasWord(name, birthWords) }

// namesBirth says whether a column is called like one of days of birth, which are past.
func namesBirth(name string) bool { return hasWord(name, birthWords) && !hasWord(name, laterWords) }

// namesPercent says whether a column is called like one of percentages. It only leads to a question.
func namesPercent(name string) bool {
	name = strings.ToLower(name)
	return strings.Contains(name, "percent") || strings.Contains(name, "%") || strings.HasSuffix(name, "pct")
}

func hasWord(name string, some []string) bool {
	var buf [64]byte // each request has the names of its columns searched several times
	for rest := appendWords(buf[:0], name); len(rest) > 0; {
		end := bytes.IndexFunc(rest, unicode.IsSpace)
		if end < 0 {
			end = len(rest)
		}
		for _, wanted := range some {
			if string(rest[:end]) == wanted {
				return true
			}
		}
		rest = bytes.TrimLeftFunc(rest[end:], unicode.IsSpace)
	}
	return false
}

// appendWords appends the words of a name in lower case, with blanks between them: order_date, "Order Date", orderDate and
// UTCTime have two.
func appendWords(out []byte, name string) []byte {
	small := func(i int) bool { return i >= 0 && i < len(name) && name[i]-'a' < 26 }
	for i := range len(name) {
		c := name[i]
		switch {
		case c-'A' < 26 && (small(i-1) || small(i+1)):
			out = append(out, ' ', c|0x20)
		case c-'A' < 26:
			out = append(out, c|0x20)
		case c < 0x80 && !small(i):
			out = append(out, ' ')
		default:
			out = append(out, c)
		}
	}
	return out
}

var offsetInName = regexp.MustCompile(`(?i)(?:utc|gmt) ?([+-])(\d\d?)(?::?(\d\d))?`)

// ZoneInName returns the zone that a name such as "Date (JST)", createdUtc or "Time (Europe/Paris)" gives all its times, or nil.
func ZoneInName(name string) *calendar.Zone {
	zone, _, _ := zoneInName(name)
	return zone
}

// regions are what Americans call their zones in any season.
var regions = map[string]string{
	"pt": "America/Los_Angeles", "mt": "America/Denver", "ct": "America/Chicago", "et": "America/New_York",
	"pacific": "America/Los_Angeles", "mountain": "America/Denver", "central": "America/Chicago", "eastern": "America/New_York",
}

// wordsAndZones are the abbreviations of zones that are words too, as in delivery_est.
var wordsAndZones = []string{"EST", "CAT", "EAT", "WET", "WEST", "WAT", "IST"}

// seasonalZones are the abbreviations that hold for half a year, each with a zone that uses it. A header stays the same all year, so it
// may mean that zone as well as the offset.
var seasonalZones = map[string]string{
	"AKST": "America/Anchorage", "AKDT": "America/Anchorage", "PST": "America/Los_Angeles", "PDT": "America/Los_Angeles",
	"MST": "America/Denver", "MDT": "America/Denver", "EST": "America/New_York", "EDT": "America/New_York",
	"NST": "America/St_Johns", "NDT": "America/St_Johns", "WET": "Europe/Lisbon", "WEST": "Europe/Lisbon",
	"CET": "Europe/Berlin", "CEST": "Europe/Berlin", "MEZ": "Europe/Berlin", "MESZ": "Europe/Berlin", "EET": "Europe/Athens", "EEST": "Europe/Athens",
	"ACST": "Australia/Adelaide", "ACDT": "Australia/Adelaide", "AEST": "Australia/Sydney", "AEDT": "Australia/Sydney",
	"NZST": "Pacific/Auckland", "NZDT": "Pacific/Auckland",
}

// zoneInName returns the zone at the end of a name. If the name is ambiguous, it returns the zones that may be meant instead.
// isSeasonal says that it surely means one of two: a zone with summer time, and one of its offsets.
func zoneInName(name string) (_ *calendar.Zone, candidates []string, isSeasonal bool) {
	if hasWord(name, []string{"utc", "gmt"}) {
		return offsetIn(name), nil, false
	}
	label := strings.TrimRight(name, ")] ")
	open := strings.LastIndexAny(label, "([")
	label = strings.TrimSpace(label[max(open, strings.LastIndexByte(label, ' '))+1:])
	if strings.Contains(label, "/") || open >= 0 && strings.Contains(label, ":") {
		return calendar.FindSpelled(label), nil, false
	}
	if open >= 0 {
		first, _, _ := strings.Cut(strings.ToLower(strings.Trim(name[open+1:], ")] ")), " ")
		if zone := regions[first]; zone != "" {
			return nil, []string{zone}, false
		}
	}
	var buf [64]byte
	words := bytes.TrimRight(appendWords(buf[:0], name), " ")
	last := words[bytes.LastIndexByte(words, ' ')+1:]
	if len(last) < 3 || len(last) > 4 || len(last) == len(name) {
		return nil, nil, false
	}
	for i := range last {
		last[i] &^= 'a' - 'A'
	}
	abbreviation := string(last)
	standsOut := strings.HasSuffix(label, abbreviation) && (open >= 0 || name != strings.ToUpper(name))
	mayBeWord := !standsOut && slices.Contains(wordsAndZones, abbreviation)
	if mayBeWord && (abbreviation != "EST" || !hasWord(name, instantWords)) { // only that one is as common as its word, as in created_at_est
		return nil, nil, false
	}
	zone, candidates := calendar.ZoneAbbreviated(abbreviation)
	if region := seasonalZones[abbreviation]; region != "" {
		return nil, []string{region, zone.Name()}, !mayBeWord
	}
	return zone, candidates, false
}

// offsetIn returns the zone of a name that has the word UTC or GMT, with the offset that may follow it.
func offsetIn(name string) *calendar.Zone {
	m := offsetInName.FindStringSubmatch(name)
	if m == nil {
		return calendar.UTC
	}
	twoDigits := func(s string) string { return ("00" + s)[len(s):] }
	zone, _ := calendar.Load(m[1] + twoDigits(m[2]) + ":" + twoDigits(m[3]))
	return zone
}

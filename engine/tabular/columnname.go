package tabular

import (
	"bytes"
	"regexp"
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
	setWords = []string{"tags", "labels", "groups", "interests", "categories"}
)

// namesDays says whether a column is called like one of days or times: signup_date, "Created At", birthday.
func namesDays(name string) bool { return hasWord(name, dayWords) || hasWord(name, birthWords) }

// namesBirth says whether a column is called like one of days of birth, which are past.
func namesBirth(name string) bool { return hasWord(name, birthWords) && !hasWord(name, laterWords) }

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

// ZoneInName returns the zone that a name such as "Created date (UTC)", createdUtc or "Time (GMT+2)" gives its times, or nil.
func ZoneInName(name string) *calendar.Zone {
	if !hasWord(name, []string{"utc", "gmt"}) {
		return nil
	}
	m := offsetInName.FindStringSubmatch(name)
	if m == nil {
		return calendar.UTC
	}
	twoDigits := func(s string) string { return ("00" + s)[len(s):] }
	zone, _ := calendar.Load(m[1] + twoDigits(m[2]) + ":" + twoDigits(m[3]))
	return zone
}

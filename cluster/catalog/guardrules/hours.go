package guardrules

import (
	"fmt"
	"regexp"
	"strconv"

	"github.com/musterdb/muster/query/calendar"
)

const minutesPerDay = 24 * 60

// Hours are the minutes of the local day from From up to before To, over midnight if To is the smaller.
type Hours struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// Given says whether the hours limit anything.
func (h Hours) Given() bool { return h.From != h.To }

// String returns the hours as the option writes them, without quotes.
func (h Hours) String() string {
	return fmt.Sprintf("%02d:%02d-%02d:%02d", h.From/60, h.From%60, h.To/60, h.To%60)
}

var hoursText = regexp.MustCompile(`^\s*(\d\d?):([0-5]\d)\s*[-–]\s*(\d\d?):([0-5]\d)\s*$`)

// ParseHours reads 09:00-20:00. The end may be 24:00.
func ParseHours(text string) (h Hours, ok bool) {
	parts := hoursText.FindStringSubmatch(text)
	if parts == nil {
		return h, false
	}
	var n [4]int64
	for i := range n {
		n[i], _ = strconv.ParseInt(parts[i+1], 10, 64) // they are digits
	}
	h = Hours{n[0]*60 + n[1], n[2]*60 + n[3]}
	return h, h.From < minutesPerDay && h.To <= minutesPerDay
}

// Next returns the first instant from now on at which the local time of a zone lies within the hours.
func (h Hours) Next(now int64, zone *calendar.Zone) int64 {
	from := h.From * calendar.Minute
	length := (h.To - h.From) * calendar.Minute
	if length < 0 {
		length += calendar.Day
	}
	for {
		sinceOpening := ((zone.Local(now)-from)%calendar.Day + calendar.Day) % calendar.Day
		if sinceOpening < length {
			return now
		}
		// Go to the next opening, but stop at a change of the zone's offset, which moves that opening.
		now = min(now+calendar.Day-sinceOpening, zone.NextOffset(now))
	}
}

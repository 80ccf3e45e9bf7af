package guardrules

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/calendar"
)

const minutesPerDay = 24 * 60

// Hours are the minutes of the local day from From up to before To, over midnight if To is the smaller.
type Hours struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Days has a bit for each weekday on which the hours begin, Monday's the lowest. 0 stands for every day.
	Days uint8 `json:"days,omitempty"`
	// Or are further hours, such as those of other days.
	Or *Hours `json:"or,omitempty"`
}

var weekdays = []string{"monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"}

// Given says whether the hours limit anything.
func (h Hours) Given() bool { return h.From != h.To }

// String returns the hours as the option writes them, without quotes.
func (h Hours) String() string {
	text := fmt.Sprintf("%02d:%02d-%02d:%02d", h.From/60, h.From%60, h.To/60, h.To%60)
	if h.Days != 0 {
		text = h.daysText() + " " + text
	}
	if h.Or != nil {
		text += ", " + h.Or.String()
	}
	return text
}

// daysText writes each run of days as its first and last, as in Mon-Wed,Fri.
func (h Hours) daysText() string {
	short := func(day int) string { return strings.ToUpper(weekdays[day][:1]) + weekdays[day][1:3] }
	var runs []string
	for first := 0; first < len(weekdays); first++ {
		if !h.beginsOn(first) {
			continue
		}
		last := first
		for last+1 < len(weekdays) && h.beginsOn(last+1) {
			last++
		}
		run := short(first)
		if last > first {
			run += "-" + short(last)
		}
		runs = append(runs, run)
		first = last
	}
	return strings.Join(runs, ",")
}

// beginsOn takes a weekday from 0, which is Monday.
func (h Hours) beginsOn(weekday int) bool { return h.Days == 0 || h.Days&(1<<weekday) != 0 }

// maxStretches allows two on each day of the week.
const maxStretches = 14

var (
	// stretchText matches the days, if there are any, and the times, and then a comma or the end.
	stretchText = regexp.MustCompile(`^\s*([A-Za-z][A-Za-z\s,–-]*?)?\s*(?:(\d\d?):([0-5]\d)\s*[-–]\s*(\d\d?):([0-5]\d)\s*(?:,\s*|$)|$)`)
	daysText    = regexp.MustCompile(`^\s*([a-z]+)\s*(?:[-–]\s*([a-z]+)\s*)?$`)
)

// ParseHours reads 09:00-20:00, whose end may be 24:00. Weekdays may stand before it or alone, and further hours after a comma:
// Mon-Fri 09:00-20:00, Sat,Sun 10:00-14:00.
func ParseHours(text string) (h Hours, ok bool) { return parseStretches(text, maxStretches) }

func parseStretches(text string, atMost int) (h Hours, ok bool) {
	parts := stretchText.FindStringSubmatch(text)
	if parts == nil || parts[1] == "" && parts[2] == "" || atMost == 0 {
		return h, false
	}
	h.To = minutesPerDay
	if parts[2] != "" {
		var n [4]int64
		for i := range n {
			n[i], _ = strconv.ParseInt(parts[i+2], 10, 64) // they are digits
		}
		h.From = n[0]*60 + n[1]
		h.To = n[2]*60 + n[3]
	}
	if parts[1] != "" {
		if h.Days = parseDays(parts[1]); h.Days == 0 {
			return h, false
		}
	}
	if rest := text[len(parts[0]):]; rest != "" {
		more, ok := parseStretches(rest, atMost-1)
		if !ok || !more.Given() {
			return h, false
		}
		h.Or = &more
	}
	return h, h.From < minutesPerDay && h.To <= minutesPerDay
}

// parseDays reads days and ranges of them, such as Fri-Mon,Wed. It returns 0 for anything else.
func parseDays(text string) (days uint8) {
	for run := range strings.SplitSeq(strings.ToLower(text), ",") {
		ends := daysText.FindStringSubmatch(run)
		if ends == nil {
			return 0
		}
		day := weekdayNamed(ends[1])
		last := day
		if ends[2] != "" {
			last = weekdayNamed(ends[2])
		}
		if day < 0 || last < 0 {
			return 0
		}
		for ; day != last; day = (day + 1) % len(weekdays) {
			days |= 1 << day
		}
		days |= 1 << last
	}
	return days
}

// weekdayNamed takes three or more of a name's first letters. It returns -1 for other words.
func weekdayNamed(word string) int {
	return slices.IndexFunc(weekdays, func(name string) bool { return len(word) >= 3 && strings.HasPrefix(name, word) })
}

// Next returns the first instant from now on at which the local time of a zone lies within the hours.
func (h Hours) Next(now int64, zone *calendar.Zone) int64 {
	next := int64(math.MaxInt64)
	for stretch := &h; stretch != nil; stretch = stretch.Or {
		next = min(next, stretch.nextOfStretch(now, zone))
	}
	return next
}

// nextOfStretch is Next without Or.
func (h Hours) nextOfStretch(now int64, zone *calendar.Zone) int64 {
	from := h.From * calendar.Minute
	length := (h.To - h.From) * calendar.Minute
	if length < 0 {
		length += calendar.Day
	}
	for {
		// The day is that of the latest opening, so the hours after midnight belong to the day before.
		day := calendar.FloorDiv(zone.Local(now)-from, calendar.Day)
		sinceOpening := zone.Local(now) - from - day*calendar.Day
		if sinceOpening < length && h.beginsOn(calendar.Weekday(day)-1) {
			return now
		}
		// Go to the next opening, but stop at a change of the zone's offset, which moves that opening.
		now = min(now+calendar.Day-sinceOpening, zone.NextOffset(now))
	}
}

package pgvalue

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// The binary forms count from 2000-01-01.
const (
	epochDay = 10_957
	epochMS  = epochDay * calendar.Day
)

func withinYears(ms int64) bool { return ms >= calendar.FirstInstant && ms <= calendar.LastInstant }

// AppendInstant appends an instant as 2026-01-02 03:04:05.25+01.
func AppendInstant(dst []byte, ms int64, zone *calendar.Zone) []byte {
	return zone.AppendSQL(dst, ms, true)
}

func appendInterval(dst []byte, ms int64) []byte {
	days, rest := ms/calendar.Day, ms%calendar.Day
	if days != 0 {
		if dst = append(strconv.AppendInt(dst, days, 10), pick(days == 1, " day", " days")...); rest == 0 {
			return dst
		}
		dst = append(dst, ' ')
	}
	if rest < 0 {
		dst = append(dst, '-')
	}
	return calendar.AppendClock(dst, max(rest, -rest))
}

// appendISOInterval appends an interval as P1DT2H3M4.5S. Each part of a negative one has a sign.
func appendISOInterval(dst []byte, ms int64) []byte {
	if ms == 0 {
		return append(dst, "PT0S"...)
	}
	part := func(n int64, unit byte) {
		if n != 0 {
			dst = append(strconv.AppendInt(dst, n, 10), unit)
		}
	}
	dst = append(dst, 'P')
	part(ms/calendar.Day, 'D')
	if ms%calendar.Day != 0 {
		dst = append(dst, 'T')
	}
	part(ms%calendar.Day/calendar.Hour, 'H')
	part(ms%calendar.Hour/calendar.Minute, 'M')
	if rest := ms % calendar.Minute; rest != 0 {
		dst = append(strconv.AppendFloat(dst, float64(rest)/calendar.Second, 'f', -1, 64), 'S')
	}
	return dst
}

// appendBinaryInterval appends microseconds, days and months.
func appendBinaryInterval(dst []byte, ms int64) []byte {
	return be.AppendUint32(be.AppendUint32(be.AppendUint64(dst, uint64(ms%calendar.Day*1000)), uint32(ms/calendar.Day)), 0)
}

var errYears = errors.New("lies outside the years 1 to 9999")

func dateOf(day int64) (schema.Value, error) {
	if !withinYears(day * calendar.Day) {
		return schema.Value{}, errYears
	}
	return schema.Value{Kind: schema.KindDate, I: day}, nil
}

// textDate cuts off what drivers send behind the day: a zone, or a time.
func textDate(text string) (schema.Value, error) {
	if i := strings.IndexAny(text, " T"); i >= 0 && !strings.HasSuffix(text, " BC") {
		text = text[:i]
	}
	day, _, err := calendar.ParseDate(text)
	if err != nil {
		return schema.Value{}, errors.New("is not a date such as 2026-04-01")
	}
	return dateOf(day)
}

func (f Format) binaryInstant(microseconds int64) (schema.Value, error) {
	ms := calendar.FloorDiv(microseconds, 1000) + epochMS
	if withinYears(ms) && f.Type == Timestamp {
		ms = f.Zone.Instant(ms)
	}
	return instantOf(ms)
}

func instantOf(ms int64) (schema.Value, error) {
	if !withinYears(ms) {
		return schema.Value{}, errYears
	}
	return schema.Value{Kind: schema.KindTimestamp, I: ms}, nil
}

func (f Format) textInstant(text string) (schema.Value, error) {
	ms, _, err := f.Zone.ParseInstant(calendar.TrimOffsetOfDay(text))
	if err != nil {
		return schema.Value{}, errors.New("is not an instant such as 2026-04-01 10:00:00+02")
	}
	return instantOf(ms)
}

// intervalOf returns months as the text that stands for them in a parameter: a value has milliseconds only.
func intervalOf(months, ms float64) (schema.Value, error) {
	switch {
	case math.Abs(ms) > calendar.MaxMS || math.Abs(months) > calendar.MaxMonths:
		return schema.Value{}, errors.New("is longer than 10,000 years")
	case months == 0:
		return schema.Value{Kind: schema.KindDuration, I: int64(math.Round(ms))}, nil
	case ms != 0 || months < 0 || months != math.Trunc(months):
		return schema.Value{}, errors.New("has months that are negative, not whole, or beside days or a time")
	}
	return schema.Value{Kind: schema.KindText, S: fmt.Sprintf("%.0fmo", months)}, nil
}

type span struct{ months, ms float64 }

var intervalUnits = map[string]span{
	"year": {12, 0}, "month": {1, 0}, "mon": {1, 0}, "week": {0, 7 * calendar.Day}, "day": {0, calendar.Day}, "hour": {0, calendar.Hour},
	"minute": {0, calendar.Minute}, "min": {0, calendar.Minute}, "second": {0, calendar.Second}, "sec": {0, calendar.Second},
	"millisecond": {0, 1}, "microsecond": {0, 0.001},
}

var intervalPart = regexp.MustCompile(`^(?:([+-]?)(\d{1,9}):(\d\d)(?::(\d\d(?:\.\d+)?))?|([+-]?\d{1,18}(?:\.\d+)?) *([a-z]+)),? *`)

var isoInterval = regexp.MustCompile(strings.ReplaceAll(`^P(?:#Y)?(?:#M)?(?:#W)?(?:#D)?(?:T(?:#H)?(?:#M)?(?:#S)?)?$`, "#", `(-?\d{1,18}(?:\.\d+)?)`))

// inWords returns P1DT2H as 1 day 2 hour, and any other text as it is.
func inWords(text string) string {
	parts := isoInterval.FindStringSubmatch(text)
	if parts == nil {
		return text
	}
	var words []string
	for i, unit := range []string{"year", "month", "week", "day", "hour", "minute", "second"} {
		if parts[i+1] != "" {
			words = append(words, parts[i+1], unit)
		}
	}
	return strings.Join(words, " ")
}

// textInterval reads '1 day 02:03:04', '2 mons', 'P1DT2H', and Muster's own '30d'.
func textInterval(text string) (schema.Value, error) {
	if d, err := calendar.ParseDuration(text); err == nil {
		return intervalOf(float64(d.Months), float64(d.MS))
	}
	number := func(digits string) float64 {
		f, _ := strconv.ParseFloat(digits, 64) // what is left out is 0
		return f
	}
	var sum span
	wrong := errors.New("is not an interval such as '30 days' or '1 day 12:00:00'")
	text = inWords(text)
	if text == "" || len(text) > maxDigits {
		return schema.Value{}, wrong
	}
	for text = strings.ToLower(text); text != ""; {
		m := intervalPart.FindStringSubmatch(text)
		if m == nil {
			return schema.Value{}, wrong
		}
		unit, known := intervalUnits[strings.TrimSuffix(m[6], "s")]
		if !known && m[6] != "" {
			return schema.Value{}, wrong
		}
		clock := number(m[2])*calendar.Hour + number(m[3])*calendar.Minute + number(m[4])*calendar.Second
		sum = span{sum.months + number(m[5])*unit.months, sum.ms + number(m[5])*unit.ms + pick(m[1] == "-", -clock, clock)}
		text = text[len(m[0]):]
	}
	return intervalOf(sum.months, sum.ms)
}

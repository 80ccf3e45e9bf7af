package pgvalue

import (
	"errors"
	"fmt"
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

// DecodeInterval reads a value of the type interval that is not null. Its text may also be one of Muster's durations, such as 3mo.
func (f Format) DecodeInterval(data []byte) (calendar.Interval, error) {
	if f.Binary {
		return binaryInterval(data)
	}
	text := strings.TrimSpace(string(data))
	if length, _, ok := calendar.ParseInterval(text); ok {
		return length, nil
	}
	d, err := calendar.ParseDuration(text)
	if err != nil {
		return calendar.Interval{}, errors.New("is not an interval such as '30 days' or '1 day 12:00:00', with whole months and at most 10,000 years")
	}
	return calendar.Interval{Months: int64(d.Months), Days: d.MS / calendar.Day, MS: d.MS % calendar.Day}, nil
}

func binaryInterval(data []byte) (calendar.Interval, error) {
	if len(data) != int(Interval.Type().Size) {
		return calendar.Interval{}, errLength
	}
	length := calendar.Interval{MS: int64(be.Uint64(data)) / 1000, Days: int64(int32(be.Uint32(data[8:]))), Months: int64(int32(be.Uint32(data[12:])))}
	longest := func(n int64) int64 { return max(n, -n) }
	if longest(length.MS) > calendar.MaxMS || longest(length.Days) > calendar.MaxMS/calendar.Day || longest(length.Months) > calendar.MaxMonths {
		return calendar.Interval{}, errors.New("is longer than 10,000 years")
	}
	return length, nil
}

// ValueOfInterval returns a duration, in which a day has 24 hours. It has no months, so these alone become the text that stands for them
// in a parameter. ok is false if they are negative, or not alone.
func ValueOfInterval(length calendar.Interval) (_ schema.Value, ok bool) {
	if length.Months == 0 {
		return schema.Value{Kind: schema.KindDuration, I: length.Days*calendar.Day + length.MS}, true
	}
	return schema.Value{Kind: schema.KindText, S: fmt.Sprint(length.Months, "mo")}, length.Months > 0 && length.Days == 0 && length.MS == 0
}

func (f Format) interval(data []byte) (schema.Value, error) {
	length, err := f.DecodeInterval(data)
	v, ok := ValueOfInterval(length)
	if err == nil && !ok {
		return schema.Value{}, errors.New("has months that are negative, or beside days or a time")
	}
	return v, err
}

package calendar

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/chars"
)

// The patterns of instants that are counted from 1970-01-01 00:00 UTC.
const (
	Seconds      = "seconds"
	Milliseconds = "milliseconds"
	Microseconds = "microseconds"
)

// epochDecimals has the decimals of a second that each of these patterns counts.
var epochDecimals = map[string]int{Seconds: 0, Milliseconds: 3, Microseconds: 6}

// The first and the last instant of the years 1 to 9999, which are those that a statement can write.
const (
	FirstInstant = -62_135_596_800_000
	LastInstant  = 253_402_300_799_999
)

// ReadEpoch reads a time since 1970 whose unit nobody has named, by its number of digits: 10 are seconds, 13 milliseconds,
// 16 microseconds and 19 nanoseconds. A fraction may follow. These are the times from September 2001 to 2286, in which
// no number is a time by two units.
func ReadEpoch(text string) (ms int64, ok bool) {
	const digitsOfSeconds = 10
	whole, part, negative, ok := cutCount(text)
	decimals := len(whole) - digitsOfSeconds
	if !ok || negative || whole[0] == '0' || decimals < 0 || decimals > 9 || decimals%3 != 0 {
		return 0, false
	}
	return millisOf(whole, part, decimals, false)
}

// EpochOfCount is ReadEpoch for an integer.
func EpochOfCount(count int64) (ms int64, ok bool) {
	switch {
	case count >= 1e18:
		return count / 1e6, true
	case count >= 1e15 && count < 1e16:
		return count / 1e3, true
	case count >= 1e12 && count < 1e13:
		return count, true
	}
	return count * Second, count >= 1e9 && count < 1e10
}

// readCount reads a number of a unit of Seconds, Milliseconds or Microseconds.
func readCount(text, unit string) (w written, err error) {
	whole, part, negative, ok := cutCount(text)
	if !ok {
		return w, fmt.Errorf("it is not a number of %s since 1970", unit)
	}
	ms, ok := millisOf(whole, part, epochDecimals[unit], negative)
	if !ok {
		return w, fmt.Errorf("so many %s since 1970 are not in the years 1 to 9999; the unit may be a smaller one", unit)
	}
	w.day, w.ofDay, w.zoned, w.precision = FloorDiv(ms, Day), floorMod(ms, Day), true, ToSecond
	if ms%Second != 0 {
		w.precision = ToMilli
	}
	return w, nil
}

// cutCount returns the digits of a number before and behind its decimal mark.
func cutCount(text string) (whole, part string, negative, ok bool) {
	whole, negative = strings.CutPrefix(chars.Trim(text, margins), "-")
	if n := chars.LeadingDigits(whole); n+1 < len(whole) && (whole[n] == '.' || whole[n] == ',') {
		whole, part = whole[:n], whole[n+1:]
	}
	return whole, part, negative, whole != "" && chars.LeadingDigits(whole) == len(whole) && chars.LeadingDigits(part) == len(part)
}

// millisOf returns the millisecond in which a count falls, whose unit has so many decimals of a second.
func millisOf(whole, part string, decimals int, negative bool) (ms int64, ok bool) {
	kept, cut := len(whole)+3-decimals, false
	for i := range max(kept, len(whole)+len(part)) {
		digit := byte('0')
		if i < len(whole) {
			digit = whole[i]
		} else if i-len(whole) < len(part) {
			digit = part[i-len(whole)]
		}
		if i >= kept {
			cut = cut || digit != '0'
		} else if ms = ms*10 + int64(digit-'0'); ms > LastInstant {
			return 0, false
		}
	}
	if negative {
		if ms = -ms; cut {
			ms--
		}
	}
	return ms, ms >= FirstInstant
}

package tabular

import (
	"unsafe"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Most cells of a text file are a number, a time or a truth value and nothing else. Runs of them are converted in one loop. Any other
// cell ends the run and is left to converter.row, which would give the same for all of them.

// addUsual converts the usual cells from a row on, and returns the first row that is left.
func (cv *converter) addUsual(row int) int {
	in, t := cv.in, cv.out.Type
	if in.Unsupported != "" || familyOf(t) == 0 || t.Kind == schema.KindSet {
		return row
	}
	if !in.Untyped && in.Type.Kind != schema.KindText {
		return cv.addUsualNumbers(row)
	}
	hasWords := cv.form.nulls != "" || in.Form.hasTextNulls()
	isPlainTime := t.Kind == schema.KindTimestamp && cv.form.zone == nil && cv.form.Dates == nil
	cv.clock.zone = cv.form.zoneOr(cv.zone)
	for ; row < cv.rows; row++ {
		raw := in.Texts.At(row)
		if len(raw) == 0 || raw[0] == ' ' || raw[len(raw)-1] == ' ' || in.Null(row) {
			break
		}
		text := unsafe.String(&raw[0], len(raw))
		if in.Kinds != nil && in.Kinds[row] > CellNumber && (in.Kinds[row] != CellBool || t.Kind != schema.KindBool) {
			break
		}
		if hasWords && (in.isAlwaysNull(row) || cv.form.isNullIn(text, t)) {
			break
		}
		if !cv.putUsual(text, row, isPlainTime) {
			break
		}
		if cv.out.Ops != nil {
			cv.out.Ops = append(cv.out.Ops, change.OpSet)
		}
	}
	return row
}

func (cv *converter) putUsual(text string, row int, isPlainTime bool) bool {
	if isPlainTime {
		if ms, isPlain := cv.clock.read(text); isPlain {
			cv.out.Ints = append(cv.out.Ints, ms)
			return true
		}
	}
	if t := cv.out.Type; t.Kind == schema.KindInt || t.Kind == schema.KindDecimal {
		v, err := cv.form.fixed(text, cv.in.IsNumber(row), t.Scale)
		if err == nil {
			cv.out.Ints = append(cv.out.Ints, v)
		}
		return err == nil
	}
	return cv.read(text, cv.in.IsNumber(row)) == nil
}

// clockReader reads the times that programs write, such as 2026-07-19 09:05:00.123+02. Neighbouring ones often share their day and
// their zone's offset.
type clockReader struct {
	zone     *calendar.Zone
	day      [len("2026-07-19")]byte
	midnight int64 // of day in UTC, ms
	offsets  localOffsets
}

func (r *clockReader) read(s string) (ms int64, ok bool) {
	const length = len("2026-07-19T09:05:00")
	if len(s) < length || s[10] != 'T' && s[10] != ' ' || s[13] != ':' || s[16] != ':' {
		return 0, false
	}
	if s[:len(r.day)] != string(r.day[:]) || r.day[0] == 0 {
		day, isDay := plainDay(s[:len(r.day)])
		if !isDay {
			return 0, false
		}
		copy(r.day[:], s)
		r.midnight = day * calendar.Day
	}
	hour, minute, second := twoDigits(s[11:]), twoDigits(s[14:]), twoDigits(s[17:])
	if hour > 23 || minute > 59 || second > 59 {
		return 0, false
	}
	ms, s = r.midnight+int64(hour*3600+minute*60+second)*calendar.Second, s[length:]
	if len(s) > 1 && s[0] == '.' && s[1]-'0' <= 9 {
		const mostDecimals = 9
		n := 1
		for unit := int64(100); n < len(s) && n <= mostDecimals && s[n]-'0' <= 9; n++ {
			ms, unit = ms+int64(s[n]-'0')*unit, unit/10
		}
		s = s[n:]
	}
	if s == "" {
		return r.offsets.instant(ms, r.zone), true
	}
	offset, ok := plainOffset(s)
	return ms - offset, ok
}

// plainInstant is clockReader.read for a single time.
func plainInstant(s string, zone *calendar.Zone) (ms int64, ok bool) {
	r := clockReader{zone: zone}
	return r.read(s)
}

// plainDay reads 2026-07-19.
func plainDay(s string) (int64, bool) {
	if len(s) != len("2026-07-19") || !yearFirst(s) {
		return 0, false
	}
	year, month, day := twoDigits(s[0:])*100+twoDigits(s[2:]), twoDigits(s[5:]), twoDigits(s[8:])
	isNear := year >= 1000 && year < 9000 // so no offset takes it beyond the instants that there are
	if !isNear || month < 1 || month > 12 || day < 1 || day > 28 && day > calendar.DaysIn(int64(year), month) {
		return 0, false
	}
	return calendar.DayOfDate(int64(year), month, day), true
}

// plainOffset reads Z, +02 or -03:30, in ms.
func plainOffset(s string) (ms int64, ok bool) {
	if len(s) != len("+02") && (len(s) != len("+02:00") || s[3] != ':') || s[0] != '+' && s[0] != '-' {
		return 0, s == "Z"
	}
	hours, minutes := twoDigits(s[1:]), 0
	if len(s) > len("+02") {
		minutes = twoDigits(s[4:])
	}
	ms = int64(hours*3600+minutes*60) * calendar.Second
	if s[0] == '-' {
		ms = -ms
	}
	return ms, hours <= 14 && minutes <= 59
}

// twoDigits returns their value, or a number that is too large for any part of a time.
func twoDigits(s string) int {
	const tooLarge = 1 << 14
	tens, units := s[0]-'0', s[1]-'0'
	if tens > 9 || units > 9 {
		return tooLarge
	}
	return int(tens*10 + units)
}

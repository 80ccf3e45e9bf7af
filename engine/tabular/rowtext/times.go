package rowtext

import (
	"encoding/binary"
	"slices"
	"sync"

	"github.com/musterdb/muster/query/calendar"
)

// Dates and times of day are looked up, since the rows of an export come in any order and computing a date takes several divisions.

const (
	dayMS      = 24 * 60 * 60 * 1000
	dateBytes  = len("2026-04-01")
	tabledDays = 1 << 15 // from 1970 to 2059
)

// timeTables has what is printed of each day and of each minute of a day.
type timeTables struct {
	dates   [tabledDays][dateBytes]byte
	minutes [24 * 60]uint64 // T23:59:
	pairs   [100]uint16     // 00 to 99
}

var tablesOfTimes = sync.OnceValue(func() *timeTables {
	t := new(timeTables)
	for day := range t.dates {
		calendar.AppendDate(t.dates[day][:0], int64(day))
	}
	for i := range t.pairs {
		t.pairs[i] = uint16('0'+i/10) | uint16('0'+i%10)<<8
	}
	for i := range t.minutes {
		t.minutes[i] = 'T' | uint64(t.pairs[i/60])<<8 | ':'<<24 | uint64(t.pairs[i%60])<<32 | ':'<<48
	}
	return t
})

// appendDate appends a day as calendar.AppendDate does.
func appendDate(dst []byte, day int64) []byte {
	if uint64(day) < tabledDays {
		return append(dst, tablesOfTimes().dates[day][:]...)
	}
	return calendar.AppendDate(dst, day)
}

// timeRoom is memory for any timestamp.
type timeRoom [40]byte

// appendTimestamp appends an instant as calendar.AppendTimestamp does.
func appendTimestamp(dst []byte, ms int64) []byte {
	n := len(dst)
	dst = slices.Grow(dst, len(timeRoom{}))
	return dst[:n+tablesOfTimes().putTimestamp((*timeRoom)(dst[n:n+len(timeRoom{})]), ms)]
}

// putTimestamp writes an instant, and returns how many bytes it takes.
func (t *timeTables) putTimestamp(out *timeRoom, ms int64) int {
	if uint64(ms) >= tabledDays*dayMS {
		return len(calendar.AppendTimestamp(out[:0], ms))
	}
	day, ofDay := uint64(ms)/dayMS, uint32(uint64(ms)%dayMS)
	minute, second, milli := ofDay/60_000, ofDay/1000%60, ofDay%1000
	date, clock, seconds := t.dates[day], t.minutes[minute], t.pairs[second]
	*(*[dateBytes]byte)(out[:]) = date
	binary.LittleEndian.PutUint64(out[dateBytes:], clock)
	const atSeconds = len("2026-04-01T23:59:")
	binary.LittleEndian.PutUint16(out[atSeconds:], seconds)
	if milli == 0 {
		out[atSeconds+2] = 'Z'
		return atSeconds + 3
	}
	out[atSeconds+2] = '.'
	out[atSeconds+3] = byte('0' + milli/100)
	binary.LittleEndian.PutUint16(out[atSeconds+4:], t.pairs[milli%100])
	out[atSeconds+6] = 'Z'
	return atSeconds + 7
}

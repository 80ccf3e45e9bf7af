package rowtext

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/musterdb/muster/engine/internal/digits"
	"github.com/musterdb/muster/query/calendar"
)

// The printers of this package, for a protocol that lays out its rows itself. All may write to the spare capacity of dst.

// AppendInt appends an integer.
func AppendInt(dst []byte, v int64) []byte { return digits.AppendInt(dst, v) }

// AppendDecimal appends a number with all its decimals.
func AppendDecimal(dst []byte, v decimal128.Num, scale uint8) []byte {
	return appendDecimal(dst, v, scale)
}

// AppendDate appends a day as calendar.AppendDate does.
func AppendDate(dst []byte, day int64) []byte { return appendDate(dst, day) }

// Joiner makes rows of columns whose cells are printed. It belongs to one goroutine.
type Joiner struct {
	strips []strip
	after  []byte
}

// NewJoiner returns a joiner of so many columns, at least one, with the texts that stand before, between and after the cells of a row.
func NewJoiner(columns int, before, between, after string) *Joiner {
	j := &Joiner{strips: slices.Repeat([]strip{{joint: newJoint(between)}}, columns), after: newJoint(after)}
	j.strips[0].joint = newJoint(before)
	return j
}

// Set gives a column its cells: cell i lies in text between offsets i and i+1.
func (j *Joiner) Set(column int, offsets []int32, text []byte) {
	j.strips[column].ends, j.strips[column].text = offsets, text
}

// Append appends a row for each of sizes, and sets these to the bytes of the rows.
func (j *Joiner) Append(dst []byte, sizes []int32) []byte {
	total := len(sizes) * len(j.after)
	for i := range sizes {
		sizes[i] = int32(len(j.after))
	}
	for _, s := range j.strips {
		joint, starts, ends := int32(len(s.joint)), s.ends[:len(sizes)], s.ends[1:][:len(sizes)]
		for i := range sizes {
			sizes[i] += joint + ends[i] - starts[i]
		}
		total += len(sizes)*len(s.joint) + int(s.ends[len(sizes)]-s.ends[0])
	}
	return joinRows(slices.Grow(dst, total+short), j.strips, j.after, len(sizes))
}

// SQLInstants prints instants as calendar.Zone.AppendSQL does.
type SQLInstants struct {
	zone       *calendar.Zone
	withOffset bool
	tables     *timeTables

	from, until, offset int64 // the zone has this offset between these instants
}

// NewSQLInstants returns a printer for one goroutine.
func NewSQLInstants(zone *calendar.Zone, withOffset bool) *SQLInstants {
	return &SQLInstants{zone: zone, withOffset: withOffset, tables: tablesOfTimes()}
}

// Append appends an instant.
func (p *SQLInstants) Append(dst []byte, ms int64) []byte {
	if ms < dayMS || ms >= (tabledDays-1)*dayMS {
		return p.zone.AppendSQL(dst, ms, p.withOffset)
	}
	if ms < p.from || ms >= p.until {
		p.from, p.until, p.offset = ms, p.zone.NextOffset(ms), p.zone.Offset(ms)
	}
	if p.offset%calendar.Hour != 0 {
		return p.zone.AppendSQL(dst, ms, p.withOffset)
	}
	at := len(dst)
	dst = slices.Grow(dst, len(timeRoom{}))
	out := (*timeRoom)(dst[at : at+len(timeRoom{})])
	n := p.tables.putTimestamp(out, ms+p.offset) - len("Z")
	out[dateBytes] = ' '
	for n > len("2026-04-01 23:59:59") && out[n-1] == '0' {
		n--
	}
	if !p.withOffset {
		return dst[:at+n]
	}
	sign, hours := byte('+'), p.offset/calendar.Hour
	if hours < 0 {
		sign, hours = '-', -hours
	}
	pair := p.tables.pairs[hours]
	return append(dst[:at+n], sign, byte(pair), byte(pair>>8))
}

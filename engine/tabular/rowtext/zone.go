package rowtext

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
)

// The engine answers every TIMESTAMP as an instant in UTC. A Zoning gives a column a zone, or takes it away, and every writer obeys
// the column. Only columns with Muster's metadata are obeyed, so the other records of a Go program are still written in UTC.

// zoneKey is the field metadata that names the zone in which a column is written.
const zoneKey = "muster.timezone"

// ZoneOf returns the zone that a Zoning has given a column, or nil.
func ZoneOf(f arrow.Field) *calendar.Zone {
	name, ok := f.Metadata.GetValue(zoneKey)
	if !ok {
		return nil
	}
	return calendar.Find(name)
}

// IsWallClock says whether a Zoning has taken a column's zone away. Its values then read in UTC what the clock shows.
func IsWallClock(f arrow.Field) bool {
	t, ok := f.Type.(*arrow.TimestampType)
	return ok && t.TimeZone == "" && lacksZone(f)
}

// lacksZone says whether a column has the SQL type timestamp without time zone.
func lacksZone(f arrow.Field) bool {
	sqlType, _ := f.Metadata.GetValue(plan.SQLTypeKey)
	return sqlType == string(plan.SQLTimestamp)
}

// Zoning converts the timestamps of an answer for an export. Any number of goroutines may use it at once.
type Zoning struct {
	schema  *arrow.Schema
	base    *calendar.Zone
	changed []int // columns
}

// NewZoning writes instants in zone, and timestamps without time zone as their clocks read. The engine holds the latter as the
// instants at which the clocks of base read so. If zone is nil, all stay in UTC but those for which isShifted is true.
func NewZoning(s *arrow.Schema, base, zone *calendar.Zone, isShifted func(column int) bool) *Zoning {
	z := &Zoning{schema: s, base: base}
	var fields []arrow.Field
	for i := range s.NumFields() {
		f := s.Field(i)
		switch {
		case f.Type.ID() != arrow.TIMESTAMP || IsWallClock(f):
			continue
		case lacksZone(f) && (zone != nil || isShifted(i)):
			f.Type = &arrow.TimestampType{Unit: arrow.Millisecond}
		case zone != nil && zone.Name() != calendar.UTC.Name():
			f.Type = &arrow.TimestampType{Unit: arrow.Millisecond, TimeZone: zone.Name()}
			f.Metadata = arrow.NewMetadata([]string{zoneKey}, []string{zone.Name()})
		default:
			continue
		}
		if fields == nil {
			fields = s.Fields()
		}
		fields[i] = f
		z.changed = append(z.changed, i)
	}
	if fields != nil {
		z.schema = arrow.NewSchema(fields, new(s.Metadata()))
	}
	return z
}

// Schema returns the schema of the converted records.
func (z *Zoning) Schema() *arrow.Schema { return z.schema }

// Convert returns a record with the Schema, which the caller releases.
func (z *Zoning) Convert(rec arrow.Record) arrow.Record {
	if len(z.changed) == 0 {
		rec.Retain()
		return rec
	}
	cols := slices.Clone(rec.Columns())
	for _, i := range z.changed {
		cols[i] = z.converted(cols[i].(*array.Timestamp), z.schema.Field(i))
	}
	out := array.NewRecord(z.schema, cols, rec.NumRows())
	for _, i := range z.changed {
		cols[i].Release()
	}
	return out
}

func (z *Zoning) converted(col *array.Timestamp, to arrow.Field) arrow.Array {
	if !IsWallClock(to) {
		data := array.NewData(to.Type, col.Len(), col.Data().Buffers(), nil, col.NullN(), col.Data().Offset())
		defer data.Release()
		return array.NewTimestampData(data)
	}
	clocks := array.NewTimestampBuilder(memory.DefaultAllocator, to.Type.(*arrow.TimestampType))
	defer clocks.Release()
	clocks.Reserve(col.Len())
	for i := range col.Len() {
		if col.IsNull(i) {
			clocks.AppendNull()
		} else {
			clocks.Append(arrow.Timestamp(z.base.Local(int64(col.Value(i)))))
		}
	}
	return clocks.NewArray()
}

// appendTime appends a cell of a TIMESTAMP column as RFC 3339 has it, or without an offset if the column has no zone.
func (c *column) appendTime(dst []byte, ms int64) []byte {
	if c.isWallClock {
		return appendClock(dst, ms)
	}
	if c.zone == nil {
		return appendTimestamp(dst, ms)
	}
	offset := c.zone.Offset(ms)
	// An offset cannot have seconds, which zones had before they were agreed on.
	if offset%calendar.Minute != 0 {
		return appendTimestamp(dst, ms)
	}
	dst = appendClock(dst, c.zone.Local(ms))
	sign, minutes := byte('+'), offset/calendar.Minute
	if minutes < 0 {
		sign, minutes = '-', -minutes
	}
	hours, minutes := minutes/60, minutes%60
	return append(dst, sign, byte('0'+hours/10), byte('0'+hours%10), ':', byte('0'+minutes/10), byte('0'+minutes%10))
}

func appendClock(dst []byte, ms int64) []byte {
	dst = appendTimestamp(dst, ms)
	return dst[:len(dst)-len("Z")]
}

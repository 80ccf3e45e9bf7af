package rowtext

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
)

// The engine answers every TIMESTAMP in UTC. A Zoning gives a column a zone, or takes it away, and every writer obeys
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
	changed []int // columns
}

// NewZoning writes instants in zone, or in UTC if that is nil. Timestamps without time zone get Arrow's type for them.
func NewZoning(s *arrow.Schema, zone *calendar.Zone) *Zoning {
	z := &Zoning{schema: s}
	var fields []arrow.Field
	for i := range s.NumFields() {
		f := s.Field(i)
		switch {
		case f.Type.ID() != arrow.TIMESTAMP || IsWallClock(f):
			continue
		case lacksZone(f):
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
		data := array.NewData(z.schema.Field(i).Type, cols[i].Len(), cols[i].Data().Buffers(), nil, cols[i].NullN(), cols[i].Data().Offset())
		cols[i] = array.NewTimestampData(data)
		data.Release()
	}
	out := array.NewRecord(z.schema, cols, rec.NumRows())
	for _, i := range z.changed {
		cols[i].Release()
	}
	return out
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

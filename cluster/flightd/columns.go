package flightd

import (
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"

	"github.com/musterdb/muster/engine/tabular/rowtext"
	"github.com/musterdb/muster/query/calendar"
)

// zones keeps the timestamps of an answer in UTC, except those of AT TIME ZONE. These are sent as their clocks read, without a zone.
type zones struct {
	base      *calendar.Zone
	isShifted func(column int) bool
	zoning    *rowtext.Zoning // nil for an answer without timestamps
}

// SetZone takes what the timestamps of the answer mean.
func (z *zones) SetZone(base *calendar.Zone, isShifted func(column int) bool) {
	z.base = base
	z.isShifted = isShifted
}

// columns returns those that are sent for the columns of a statement.
func (z *zones) columns(answer *arrow.Schema) *arrow.Schema {
	if z.base == nil {
		return answer
	}
	z.zoning = rowtext.NewZoning(answer, z.base, nil, z.isShifted)
	return z.zoning.Schema()
}

// forDrivers returns columns in which each DECIMAL has its precision and scale as metadata too. JDBC reads them only there.
func forDrivers(columns *arrow.Schema) *arrow.Schema {
	if columns == nil {
		return nil
	}
	fields, changed := columns.Fields(), false
	for i, f := range fields {
		if t, ok := f.Type.(*arrow.Decimal128Type); ok && f.Metadata.FindKey(flightsql.ScaleKey) < 0 {
			keys := slices.Concat(f.Metadata.Keys(), []string{flightsql.PrecisionKey, flightsql.ScaleKey})
			values := slices.Concat(f.Metadata.Values(), []string{strconv.Itoa(int(t.Precision)), strconv.Itoa(int(t.Scale))})
			fields[i].Metadata, changed = arrow.NewMetadata(keys, values), true
		}
	}
	if !changed {
		return columns
	}
	return arrow.NewSchema(fields, new(columns.Metadata()))
}

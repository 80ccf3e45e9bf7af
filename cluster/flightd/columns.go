package flightd

import (
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
)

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

package parquetout

import (
	"fmt"
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/parquet"
	pqschema "github.com/apache/arrow/go/v17/parquet/schema"
)

// Schema returns how the columns are declared in a file.
func Schema(s *arrow.Schema) (*pqschema.Schema, error) {
	var nodes pqschema.FieldList
	for _, f := range s.Fields() {
		node, err := nodeOf(f)
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", f.Name, err)
		}
		nodes = append(nodes, node)
	}
	// The root is REQUIRED, as the format says: Snowflake and Impala take a REPEATED one for a list.
	root, err := pqschema.NewGroupNode(parquet.DefaultRootName, parquet.Repetitions.Required, nodes, noFieldID)
	if err != nil {
		return nil, err
	}
	return pqschema.NewSchema(root), nil
}

const noFieldID = -1

// nodeOf returns how a field is declared in a Parquet file. DURATION is its milliseconds.
func nodeOf(f arrow.Field) (pqschema.Node, error) {
	repetition := parquet.Repetitions.Required
	if f.Nullable {
		repetition = parquet.Repetitions.Optional
	}
	var logical pqschema.LogicalType = pqschema.NoLogicalType{}
	physical, length := parquet.Types.Int64, -1
	switch t := f.Type.(type) {
	case *arrow.NullType:
		physical, logical = parquet.Types.Int32, pqschema.NullLogicalType{}
	case *arrow.BooleanType:
		physical = parquet.Types.Boolean
	case *arrow.Int32Type:
		physical, logical = parquet.Types.Int32, pqschema.NewIntLogicalType(32, true)
	case *arrow.Int64Type, *arrow.DurationType:
		logical = pqschema.NewIntLogicalType(64, true)
	case *arrow.Uint64Type:
		logical = pqschema.NewIntLogicalType(64, false)
	case *arrow.Float64Type:
		physical = parquet.Types.Double
	case *arrow.Decimal128Type:
		physical, logical = parquet.Types.FixedLenByteArray, pqschema.NewDecimalLogicalType(t.Precision, t.Scale)
		length = int(math.Ceil((float64(t.Precision)*math.Log2(10) + 1) / 8)) // the digits and a sign
	case *arrow.StringType:
		physical, logical = parquet.Types.ByteArray, pqschema.StringLogicalType{}
	case *arrow.Date32Type:
		physical, logical = parquet.Types.Int32, pqschema.DateLogicalType{}
	case *arrow.TimestampType:
		logical = pqschema.NewTimestampLogicalTypeForce(t.TimeZone != "", timeUnits[t.Unit])
	case *arrow.ListType:
		if _, nested := t.Elem().(*arrow.ListType); nested {
			return nil, fmt.Errorf("columns of type %s cannot be written", t)
		}
		element, err := nodeOf(arrow.Field{Name: f.Name, Type: t.Elem(), Nullable: true})
		if err != nil {
			return nil, err
		}
		return pqschema.ListOf(element, repetition, noFieldID)
	default:
		return nil, fmt.Errorf("columns of type %s cannot be written", t)
	}
	return pqschema.NewPrimitiveNodeLogical(f.Name, repetition, logical, physical, length, noFieldID)
}

// timeUnits has no unit for seconds, which are written as milliseconds.
var timeUnits = map[arrow.TimeUnit]pqschema.TimeUnitType{
	arrow.Second: pqschema.TimeUnitMillis, arrow.Millisecond: pqschema.TimeUnitMillis,
	arrow.Microsecond: pqschema.TimeUnitMicros, arrow.Nanosecond: pqschema.TimeUnitNanos,
}

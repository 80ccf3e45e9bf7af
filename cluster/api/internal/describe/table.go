package describe

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

var (
	textColumn  = arrow.BinaryTypes.String
	boolColumn  = arrow.FixedWidthTypes.Boolean
	intColumn   = arrow.PrimitiveTypes.Int64
	floatColumn = arrow.PrimitiveTypes.Float64
	dateColumn  = answer.ArrowType(plan.Of(schema.KindDate))
	setColumn   = answer.ArrowType(plan.Of(schema.KindSet))
	timeColumn  = answer.ArrowType(plan.Of(schema.KindTimestamp))
)

// column is one column of an answer.
type column struct {
	name string
	typ  arrow.DataType
}

// table sends a whole answer. Cells are string, []string, int64, float64, decimal128.Num, arrow.Date32, arrow.Timestamp or nil.
func (x *Statement) table(cols []column, rows ...[]any) error {
	sch := schemaOf(cols)
	if err := x.To.Begin(sch); err != nil {
		return err
	}
	return x.record(sch, rows)
}

// record sends some rows of an answer that has begun.
func (x *Statement) record(sch *arrow.Schema, rows [][]any) error {
	b := array.NewRecordBuilder(memory.DefaultAllocator, sch)
	defer b.Release()
	b.Reserve(len(rows))
	for _, row := range rows {
		for i, cell := range row {
			appendCell(b.Field(i), cell)
		}
	}
	rec := b.NewRecord()
	defer rec.Release()
	return x.To.Record(rec)
}

func appendCell(to array.Builder, cell any) {
	switch v := cell.(type) {
	case bool:
		to.(*array.BooleanBuilder).Append(v)
	case int64:
		to.(*array.Int64Builder).Append(v)
	case decimal128.Num:
		to.(*array.Decimal128Builder).Append(v)
	case float64:
		to.(*array.Float64Builder).Append(v)
	case arrow.Timestamp:
		to.(*array.TimestampBuilder).Append(v)
	case arrow.Date32:
		to.(*array.Date32Builder).Append(v)
	case string:
		to.(*array.StringBuilder).Append(v)
	case []string:
		list := to.(*array.ListBuilder)
		list.Append(true)
		list.ValueBuilder().(*array.StringBuilder).AppendValues(v, nil)
	default:
		to.AppendNull()
	}
}

// orNil returns nil for an empty text, which is shown as null.
func orNil(s string) any {
	if s == "" {
		return nil
	}
	return s
}

// beginBeforeRead begins an answer whose rows are still to be read. A statement whose clock is behind a group's is run again, which is
// possible only until its answer has begun, so the clocks are compared first.
func (x *Statement) beginBeforeRead(ctx context.Context, sch *schema.Schema, columns *arrow.Schema) error {
	if err := x.Node.SyncClock(ctx, sch); err != nil {
		return err
	}
	return x.To.Begin(columns)
}

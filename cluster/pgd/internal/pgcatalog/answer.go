package pgcatalog

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/cluster/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/diag"
)

var arrowTypes = map[pgvalue.OID]arrow.DataType{
	boolean: arrow.FixedWidthTypes.Boolean, integer: arrow.PrimitiveTypes.Int32, bigint: arrow.PrimitiveTypes.Int64, oid: arrow.PrimitiveTypes.Uint32,
	float: arrow.PrimitiveTypes.Float64, date: arrow.FixedWidthTypes.Date32, instant: arrow.FixedWidthTypes.Timestamp_ms, text: arrow.BinaryTypes.String,
}

// forClients returns the type in which values travel.
func forClients(t pgvalue.OID) pgvalue.OID {
	if element := elementOf(t); element != 0 {
		return arrayOf(forClients(element))
	}
	if arrowTypes[t] == nil {
		return text
	}
	return t
}

func answerSchema(p *plan) *arrow.Schema {
	fields := make([]arrow.Field, len(p.names))
	for i, name := range p.names {
		t := forClients(p.types[i])
		if fields[i] = (arrow.Field{Name: name, Type: arrowTypes[t], Nullable: true}); elementOf(t) != 0 {
			fields[i].Type = arrow.ListOf(arrowTypes[elementOf(t)])
		}
	}
	return arrow.NewSchema(fields, nil)
}

// record runs a plan.
func (e *evaluation) record(p *plan) arrow.Record {
	b := array.NewRecordBuilder(memory.DefaultAllocator, answerSchema(p))
	defer b.Release()
	s := &source{plan: p}
	for i, to := range b.Fields() {
		column := e.as(s.column(i), forClients(p.types[i]))
		s.each(e, func() { e.appendValue(to, column.eval()) })
	}
	return b.NewRecord()
}

func (e *evaluation) appendValue(to array.Builder, v any) {
	if e.allocate(8 + 2*textBytes(v)); v == nil {
		to.AppendNull()
		return
	}
	within := func(least, most int64) int64 {
		if n := v.(int64); n < least || n > most {
			fail(diag.New(diag.Overflow, diag.Span{}, "%d does not fit into 32 bits", n).WithHint("cast it to bigint"))
		}
		return v.(int64)
	}
	switch to := to.(type) {
	case *array.BooleanBuilder:
		to.Append(v.(bool))
	case *array.Int32Builder:
		to.Append(int32(within(math.MinInt32, math.MaxInt32)))
	case *array.Uint32Builder:
		to.Append(uint32(within(0, math.MaxUint32)))
	case *array.Int64Builder:
		to.Append(v.(int64))
	case *array.Float64Builder:
		to.Append(v.(float64))
	case *array.Date32Builder:
		to.Append(arrow.Date32(v.(int64)))
	case *array.TimestampBuilder:
		to.Append(arrow.Timestamp(v.(int64)))
	case *array.StringBuilder:
		to.Append(v.(string))
	case *array.ListBuilder:
		to.Append(true)
		for _, element := range v.([]any) {
			e.appendValue(to.ValueBuilder(), element)
		}
	}
}

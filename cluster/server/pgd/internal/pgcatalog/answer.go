package pgcatalog

import (
	"context"
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/operator"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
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

func (e *evaluation) answerSchema(r rowSet) *arrow.Schema {
	fields := make([]arrow.Field, len(r.columns))
	for i, c := range r.columns {
		t := forClients(c.typ)
		fields[i] = arrow.Field{Name: c.name, Type: arrowTypes[t], Nullable: true}
		if elementOf(t) != 0 {
			fields[i].Type = arrow.ListOf(arrowTypes[elementOf(t)])
		}
		// Programs that have not chosen the dialect keep the type text, which they know.
		if t == text && c.declared != 0 && e.dialect == ast.PostgreSQL {
			fields[i].Metadata = arrow.NewMetadata([]string{plan.SQLTypeKey}, []string{c.declared.Type().Name})
		}
	}
	return arrow.NewSchema(fields, nil)
}

// record plans and runs a query.
func (e *evaluation) record(r rowSet) arrow.Record {
	var sent []column
	for _, c := range r.columns {
		sent = append(sent, e.newColumn(c.name, forClients(c.typ)))
	}
	tree, err := e.builder.Plan(e.copied(r, sent), idsOf(sent))
	must(err)
	b := array.NewRecordBuilder(memory.DefaultAllocator, e.answerSchema(r))
	defer b.Release()
	e.run(tree, func(rec arrow.Record) {
		for i, values := range rec.Columns() {
			t, isArray := planType(sent[i].typ).Type, elementOf(sent[i].typ) != 0
			for row := range values.Len() {
				v, err := answer.ValueAt(values, row, t)
				must(err)
				e.appendValue(b.Field(i), e.unpack(v, isArray))
			}
		}
	})
	return b.NewRecord()
}

// run hands the answer of a plan to use. Its operators count against the limits of the query.
func (e *evaluation) run(tree *relational.Plan, use func(arrow.Record)) {
	// The account refuses before the budget is used up, and has the better advice.
	cfg := operator.Config{Budget: 2 * maxMemory, Account: e, Spend: e.trySpend}
	err := operator.Run(e.ctx, tree, cfg, func(rec arrow.Record) (err error) {
		defer catch(&err)
		use(rec)
		return nil
	})
	must(context.Cause(e.ctx))
	must(err)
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

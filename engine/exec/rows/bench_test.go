package rows

import (
	"context"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// BenchmarkSelect copies out 140,000 rows of three columns, and ranks them for the first hundred.
func BenchmarkSelect(b *testing.B) {
	s := evaltest.BenchShard(b)
	defer s.Free()
	q := &plan.Query{
		Clock: evaltest.Clock, Where: &plan.Cmp{Op: plan.Lt, X: evaltest.BenchAttr(evaltest.BenchAge, schema.KindInt), Y: evaltest.Const(evaltest.IntValue(schema.KindInt, 29))},
		Items: []plan.Item{
			{Name: "id", X: evaltest.Attr(schema.AttrIDOf)}, {Name: "country", X: evaltest.BenchAttr(evaltest.BenchCountry, schema.KindText)},
			{Name: "age", X: evaltest.BenchAttr(evaltest.BenchAge, schema.KindInt)},
		},
		Visible: 3, Limit: -1,
	}
	top := *q
	top.Order, top.Limit = []plan.Order{{Item: 2, Desc: true}}, 100
	for name, q := range map[string]*plan.Query{"plain": q, "top": &top} {
		b.Run(name, func(b *testing.B) {
			p, err := Compile(q, s.Schema(), &s.View, nil, nil)
			if err != nil {
				b.Fatal(err)
			}
			rows := int64(0)
			for b.Loop() {
				rows = 0
				err := p.Select(context.Background(), func(rec arrow.Record) error {
					rows += rec.NumRows()
					return nil
				})
				if err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(rows), "rows")
		})
	}
}

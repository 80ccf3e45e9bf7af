package operator

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// sort gives an order.Sorter rows whose first column is the encoded row, and whose other columns are the keys.
func (e *execution) sort(op *relational.Sort) producer {
	input := e.compile(op.Input)
	fields := []arrow.Field{{Type: arrow.BinaryTypes.Binary}}
	var keys []evaluator
	var types []plan.Type
	var terms []order.Term
	for i, key := range op.Keys {
		t := key.X.Type()
		if t.Kind == schema.KindInt {
			t.Kind = schema.KindDecimal // whose column has 128 bits: only the numbers of the answer must fit into 64
		}
		keys = append(keys, e.evaluator(key.X))
		types = append(types, t)
		fields = append(fields, arrow.Field{Type: answer.ArrowType(t), Nullable: true})
		terms = append(terms, order.Term{Column: 1 + i, Desc: key.Desc})
	}
	sorted, rowsAlone := arrow.NewSchema(fields, nil), arrow.NewSchema(fields[:1], nil)
	var encoded []byte
	add := func(sorter *order.Sorter) error {
		encoded = e.encode(encoded[:0], op.Columns)
		row := scalar.Text(text.String(encoded))
		if _, err := sorter.Rows().Cell(0, &row); err != nil {
			return err
		}
		for i, key := range keys {
			v, err := key()
			if err != nil {
				return err
			}
			v, err = answer.CellOf(v, types[i])
			if err == nil {
				_, err = sorter.Rows().Cell(1+i, &v)
			}
			if err != nil {
				return answer.Failure(err)
			}
		}
		sorter.Rows().End(1)
		return sorter.Trim(e.ctx)
	}
	return func(next func() error) error {
		sorter := order.NewSorter(sorted, terms, op.Limit, nil)
		defer sorter.Close()
		lease := reserve.Lease{Account: e.memory}
		defer lease.Release()
		err := input(func() error {
			if err := add(sorter); err != nil {
				return err
			}
			return lease.Cover(sorter.Bytes())
		})
		if err != nil {
			return err
		}
		return sorter.Send(e.ctx, answer.OutputOf(rowsAlone, func(rec arrow.Record) error {
			rows := rec.Column(0).(*array.Binary)
			for i := range rows.Len() {
				if err := e.decode(rows.Value(i), op.Columns); err != nil {
					return err
				}
				if err := next(); err != nil {
					return err
				}
			}
			return nil
		}))
	}
}

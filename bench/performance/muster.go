package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"

	"github.com/musterdb/muster/bench"
)

func (m *muster) rows(ctx context.Context, statement string) (answer, error) {
	var stream bytes.Buffer
	if _, err := m.Query(ctx, statement, "arrow", bench.Into(&stream)); err != nil {
		return nil, err
	}
	return readArrow(&stream)
}

func (m *muster) name() string {
	if len(m.nodes) > 1 {
		return fmt.Sprintf("Muster, %d nodes", len(m.nodes))
	}
	return "Muster"
}

func (m *muster) ask(ctx context.Context, q *question, c *bench.Constants) (answer, time.Duration, bool, error) {
	var stream bytes.Buffer
	var out io.Writer = &stream
	if q.Format != "" {
		out = io.Discard
	}
	var rows string
	took, err := m.costOf(func() (err error) {
		rows, err = m.Query(ctx, q.Text(c), cmp.Or(q.Format, "arrow"), bench.Into(out))
		return err
	})
	if err != nil || q.Format != "" || q.Writes {
		return answer{rows}, took.processor, true, err
	}
	got, err := readArrow(&stream)
	return got, took.processor, true, err
}

func (m *muster) export(ctx context.Context, q *question, c *bench.Constants, file string) error {
	out, err := os.Create(file)
	if err != nil {
		return err
	}
	_, err = m.Query(ctx, q.Text(c), q.Format, bench.Into(out))
	return errors.Join(err, out.Close())
}

func readArrow(stream io.Reader) (answer, error) {
	reader, err := ipc.NewReader(stream)
	if err != nil {
		return nil, err
	}
	defer reader.Release()
	var out answer
	for reader.Next() {
		rec := reader.Record()
		for i := range int(rec.NumRows()) {
			var values []string
			for k, col := range rec.Columns() {
				if name := rec.ColumnName(k); name != "created_at" && name != "score" { // the files lack them
					values = append(values, text(arrowValue(col, i)))
				}
			}
			out = append(out, strings.Join(values, between))
		}
	}
	return out, reader.Err()
}

// arrowValue returns a value as the drivers of other databases do.
func arrowValue(from arrow.Array, i int) any {
	if from.IsNull(i) {
		return nil
	}
	switch a := from.(type) {
	case *array.Dictionary:
		return arrowValue(a.Dictionary(), a.GetValueIndex(i))
	case *array.Timestamp:
		return a.Value(i).ToTime(a.DataType().(*arrow.TimestampType).Unit)
	case *array.Date32:
		return a.Value(i).ToTime()
	case *array.Boolean:
		return a.Value(i)
	case *array.Float64:
		return a.Value(i)
	case *array.Decimal128:
		return a.Value(i).ToFloat64(a.DataType().(*arrow.Decimal128Type).Scale)
	case *array.List:
		begin, end := a.ValueOffsets(i)
		var out []any
		for k := begin; k < end; k++ {
			out = append(out, arrowValue(a.ListValues(), int(k)))
		}
		return out
	}
	return from.ValueStr(i)
}

// instant is how a time is written in SQL and in answers.
const instant = "2006-01-02 15:04:05.000"

// text writes a value the same way whichever database it came from. A set has no order.
func text(v any) string {
	switch v := v.(type) {
	case nil:
		return "null"
	case bool: // some databases have only numbers
		if v {
			return "1"
		}
		return "0"
	case time.Time:
		return v.UTC().Format(instant)
	case float64:
		return strconv.FormatFloat(v, 'g', 12, 64)
	case []any:
		var of []string
		for _, e := range v {
			of = append(of, text(e))
		}
		slices.Sort(of)
		return "{" + strings.Join(of, " ") + "}"
	}
	return fmt.Sprint(v)
}

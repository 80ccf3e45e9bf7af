package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
)

// muster answers in this process, from the data folder of `muster bench`.
type muster struct {
	node    *node.Node
	svc     *api.Service
	exports *bench.Process
	drop    []string // undoes what was created for the questions
}

func openMuster(ctx context.Context, b *base, data string) (*muster, error) {
	n, err := node.Open(node.Config{Dir: data})
	if err != nil {
		return nil, err
	}
	m := &muster{node: n, svc: api.New(n, api.Config{}), drop: b.drop}
	if err := m.run(ctx, b.create); err != nil {
		return nil, errors.Join(err, n.Close(ctx))
	}
	m.exports, err = bench.NewProcess(m.svc, httpd.New(m.svc, httpd.Config{Version: "peers"}), bench.Base, nil)
	return m, err
}

func (m *muster) name() string { return "Muster" }

func (m *muster) run(ctx context.Context, statements []string) error {
	for _, text := range statements {
		if _, err := m.svc.Local().Query(ctx, api.Request{Base: bench.Base, Text: text}, &rows{}); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
	}
	return nil
}

// close leaves the base as `muster bench` has made it.
func (m *muster) close() error {
	return errors.Join(m.run(context.Background(), m.drop), m.node.Close(context.Background()))
}

func (m *muster) ask(ctx context.Context, q *question, c *bench.Constants) (answer, time.Duration, bool, error) {
	text, begin := q.Text(c), bench.ProcessorTime()
	if q.Format != "" {
		n, err := m.exports.Ask(ctx, &q.Question, c)
		return answer{strconv.FormatInt(n, 10)}, bench.ProcessorTime() - begin, true, err
	}
	var got rows
	defer got.release()
	_, err := m.svc.Local().Query(ctx, api.Request{Base: bench.Base, Text: text}, &got)
	took := bench.ProcessorTime() - begin
	return got.answer(), took, true, err
}

// rows is a sink that keeps the records.
type rows struct {
	records []arrow.Record
}

// Begin has nothing to do.
func (r *rows) Begin(*arrow.Schema) error { return nil }

// Record keeps a record.
func (r *rows) Record(rec arrow.Record) error {
	rec.Retain()
	r.records = append(r.records, rec)
	return nil
}

// Message passes over what is said: questions ask for rows.
func (r *rows) Message(string) error { return nil }

func (r *rows) release() {
	for _, rec := range r.records {
		rec.Release()
	}
}

func (r *rows) answer() answer {
	var out []string
	for _, rec := range r.records {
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
	return out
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

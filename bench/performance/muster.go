package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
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

// errRefused is the answer of an overloaded server, which has stored nothing of the request.
var errRefused = errors.New("429 Too Many Requests")

// post sends a request to the first node, and returns how many rows its answer says that it has.
func (m *muster) post(ctx context.Context, path, contentType, body string, out io.Writer) (rows string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, m.nodes[0].URL+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", contentType)
	response, err := m.client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		reason, _ := io.ReadAll(response.Body) // the status says enough without it
		status := errors.New(response.Status)
		if response.StatusCode == http.StatusTooManyRequests {
			status = errRefused
		}
		return "", fmt.Errorf("%s with %.300q: %w: %s", path, body, status, reason)
	}
	_, err = io.Copy(out, response.Body)
	return cmp.Or(response.Header.Get("Muster-Rows"), response.Trailer.Get("Muster-Rows")), err
}

func (m *muster) query(ctx context.Context, statement, format string, out io.Writer) (rows string, err error) {
	return m.post(ctx, "/v1/query?base="+m.base+"&format="+format, "text/plain", statement, out)
}

// run runs statements, and discards their answers.
func (m *muster) run(ctx context.Context, statements ...string) error {
	for _, statement := range statements {
		if _, err := m.query(ctx, statement, "csv", io.Discard); err != nil {
			return err
		}
	}
	return nil
}

func (m *muster) rows(ctx context.Context, statement string) (answer, error) {
	var stream bytes.Buffer
	if _, err := m.query(ctx, statement, "arrow", &stream); err != nil {
		return nil, err
	}
	return readArrow(&stream)
}

// count returns the answer of a statement that has a single number.
func (m *muster) count(ctx context.Context, statement string) (int, error) {
	rows, err := m.rows(ctx, statement)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(strings.Join(rows, between))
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
		rows, err = m.query(ctx, q.Text(c), cmp.Or(q.Format, "arrow"), out)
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
	_, err = m.query(ctx, q.Text(c), q.Format, out)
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

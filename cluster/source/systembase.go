package source

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

var (
	textType    = schema.Type{Kind: schema.KindText}
	intType     = schema.Type{Kind: schema.KindInt}
	instantType = schema.Type{Kind: schema.KindTimestamp}
)

func textValue(s string) schema.Value    { return schema.Value{Kind: schema.KindText, S: s} }
func intValue(n uint64) schema.Value     { return schema.Value{Kind: schema.KindInt, I: int64(n)} }
func instantValue(ms int64) schema.Value { return schema.Value{Kind: schema.KindTimestamp, I: ms} }

// options returns what a statement about an annex is bound with. The values are its parameters $1, $2 and so on.
func (w *Writer) systemBindOptions(systemBase *schema.Schema, values ...schema.Value) bind.Options {
	opt := bind.Options{Clock: w.node.Clock(systemBase), Params: make(map[string]schema.Value, len(values))}
	for i, v := range values {
		opt.Params[strconv.Itoa(i+1)] = v
	}
	return opt
}

// listOf returns the list ($1, $2, …) that names so many parameters, behind some others.
func placeholders(after, count int) string {
	names := make([]string, count)
	for i := range names {
		names[i] = "$" + strconv.Itoa(after+i+1)
	}
	return "(" + strings.Join(names, ", ") + ")"
}

// ask returns the rows of a SELECT about an annex. Their values have only S or I, and a null is the zero value.
func (w *Writer) query(ctx context.Context, systemBase *schema.Schema, text string, values ...schema.Value) (rows [][]schema.Value, err error) {
	err = w.queryEach(ctx, systemBase, text, values, func(row []schema.Value) error {
		rows = append(rows, row)
		return nil
	})
	return rows, err
}

// eachRow is ask for an answer that may be long.
func (w *Writer) queryEach(ctx context.Context, systemBase *schema.Schema, text string, values []schema.Value, each func([]schema.Value) error) error {
	stmt, err := parse.Statement(text)
	if err != nil {
		return err
	}
	q, err := w.cfg.Bind(stmt, systemBase, w.systemBindOptions(systemBase, values...))
	if err != nil {
		return err
	}
	return w.node.Select(ctx, q, systemBase, func(rec arrow.Record) error {
		for i := range int(rec.NumRows()) {
			row := make([]schema.Value, rec.NumCols())
			for k, column := range rec.Columns() {
				if row[k], err = valueAt(column, i); err != nil {
					return err
				}
			}
			if err := each(row); err != nil {
				return err
			}
		}
		return nil
	})
}

func valueAt(column arrow.Array, i int) (schema.Value, error) {
	if column.IsNull(i) {
		return schema.Value{}, nil
	}
	switch c := column.(type) {
	case *array.String:
		return schema.Value{S: strings.Clone(c.Value(i))}, nil
	case *array.Int64:
		return schema.Value{I: c.Value(i)}, nil
	case *array.Uint64:
		return schema.Value{I: int64(c.Value(i))}, nil
	case *array.Timestamp:
		return schema.Value{I: int64(c.Value(i))}, nil
	}
	return schema.Value{}, fmt.Errorf("an annex has answered a column of type %s", column.DataType())
}

// upserts builds a change of contacts of an annex.
type upsertBuilder struct {
	ids  change.Strings
	rows change.Rows
}

func (u *upsertBuilder) begin(id string) {
	u.ids.AppendString(id)
	u.rows.Begin()
}

func (u *upsertBuilder) set(attr schema.AttrID, v schema.Value) {
	u.rows.Put(uint32(attr), v.Type(), change.OpSet, v)
}

// write creates nobody if only existing contacts are meant.
func (w *Writer) applyUpserts(ctx context.Context, systemBase *schema.Schema, u *upsertBuilder, existing bool) error {
	if u.ids.Len() == 0 {
		return nil
	}
	_, err := w.apply(ctx, systemBase, &change.Upsert{Existing: existing, IDs: u.ids, Cols: u.rows.Columns()})
	return err
}

func (w *Writer) apply(ctx context.Context, sch *schema.Schema, parts ...change.Part) (node.Written, error) {
	return w.node.Write(ctx, sch, &change.Change{Parts: parts}, node.Batch{})
}

func deletion(ids ...string) *change.Delete {
	part := &change.Delete{}
	for _, id := range ids {
		part.IDs.AppendString(id)
	}
	return part
}

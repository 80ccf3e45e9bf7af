// Package systembase queries system bases. A system base is a hidden base beside a user's, with the same contact ids. It holds the
// record of identities (cluster/marketing/identity) and the parked messages of sources, which are thereby replicated, backed up and erased like any
// other data. cluster/catalog has its schema, and calls it the annex.
package systembase

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// BindOptions returns the options for binding an internal statement. The values are its parameters $1, $2 and so on.
func BindOptions(n *node.Node, systemBase *schema.Schema, values ...schema.Value) bind.Options {
	opt := bind.Options{Clock: n.Clock(systemBase), Params: make(map[string]schema.Value, len(values))}
	for i, v := range values {
		opt.Params[strconv.Itoa(i+1)] = v
	}
	return opt
}

// Placeholders returns a list of count parameters whose numbers begin after a given one: ($3, $4) for after = 2 and count = 2.
func Placeholders(after, count int) string {
	names := make([]string, count)
	for i := range names {
		names[i] = "$" + strconv.Itoa(after+i+1)
	}
	return "(" + strings.Join(names, ", ") + ")"
}

// Query runs a SELECT and returns all its rows. Only the fields S and I of the values are set, and a null is the zero value.
func Query(ctx context.Context, n *node.Node, systemBase *schema.Schema, text string, values ...schema.Value) (rows [][]schema.Value, err error) {
	err = QueryEach(ctx, n, systemBase, text, values, func(row []schema.Value) error {
		rows = append(rows, row)
		return nil
	})
	return rows, err
}

// QueryEach is like Query, but streams the rows to a callback.
func QueryEach(ctx context.Context, n *node.Node, systemBase *schema.Schema, text string, values []schema.Value, each func([]schema.Value) error) error {
	// No rules of access apply here, so a user's base must never be read this way.
	if !catalog.IsAnnex(systemBase.Name) {
		return fmt.Errorf("an internal query is about %q, which is no system base", systemBase.Name)
	}
	stmt, err := parse.Statement(text)
	if err != nil {
		return err
	}
	q, err := bind.Query(stmt, systemBase, BindOptions(n, systemBase, values...))
	if err != nil {
		return err
	}
	return EachRow(ctx, n, q, systemBase, each)
}

// EachRow runs a plan, and streams its rows as Query returns them.
func EachRow(ctx context.Context, n *node.Node, q *plan.Query, sch *schema.Schema, each func([]schema.Value) error) error {
	return n.Select(ctx, q, sch, func(rec arrow.Record) (err error) {
		for i := range int(rec.NumRows()) {
			row := make([]schema.Value, rec.NumCols())
			for k, column := range rec.Columns() {
				row[k], err = valueAt(column, i)
				if err != nil {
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
	return schema.Value{}, fmt.Errorf("an internal query returned a column of the unexpected type %s", column.DataType())
}

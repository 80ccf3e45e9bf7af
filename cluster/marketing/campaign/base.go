package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Base is one version of a base, as one caller may read it at one clock.
type Base struct {
	Node    *node.Node
	Schema  *schema.Schema
	Options bind.Options
	Bind    func(ast.Stmt, *schema.Schema, bind.Options) (*plan.Query, error)
}

// Query binds a generated statement.
func (b Base) Query(text string) (*plan.Query, error) {
	stmt, err := parse.Statement(text)
	if err != nil {
		return nil, Unplaced(err)
	}
	q, err := b.Bind(stmt, b.Schema, b.WithoutParameters())
	return q, Unplaced(err)
}

// WithoutParameters returns the options under which generated statements are bound.
func (b Base) WithoutParameters() bind.Options {
	return bind.Options{Clock: b.Options.Clock, Tables: b.Options.Tables, PastRetention: true, ReadsPast: b.Options.ReadsPast}
}

// Rows returns the answer to a generated statement, which must be short.
func (b Base) Rows(ctx context.Context, text string) (rows [][]schema.Value, _ error) {
	q, err := b.Query(text)
	if err != nil {
		return nil, err
	}
	if q.Count {
		n, err := b.Node.Count(ctx, q, b.Schema)
		return [][]schema.Value{{{Kind: schema.KindInt, I: int64(n)}}}, err
	}
	err = b.each(ctx, q, func(row []schema.Value) error {
		kept := make([]schema.Value, len(row))
		for i := range row {
			kept[i] = row[i].Clone()
		}
		rows = append(rows, kept)
		return nil
	})
	return rows, err
}

// Row is Rows for a statement that answers one row.
func (b Base) Row(ctx context.Context, text string) ([]schema.Value, error) {
	rows, err := b.Rows(ctx, text)
	if err == nil && len(rows) != 1 {
		err = fmt.Errorf("a statement of totals has answered %d rows", len(rows))
	}
	if err != nil {
		return nil, err
	}
	return rows[0], nil
}

// each calls use with every row of a plan. The row is valid during the call, and its texts for ever.
func (b Base) each(ctx context.Context, q *plan.Query, use func([]schema.Value) error) error {
	row := make([]schema.Value, q.Visible)
	return b.Node.Select(ctx, q, b.Schema, func(rec arrow.Record) (err error) {
		for at := 0; at < int(rec.NumRows()) && err == nil; at++ {
			for i := 0; i < len(row) && err == nil; i++ {
				row[i], err = answer.ValueAt(rec.Column(i), at, q.Items[i].X.Type().Type)
			}
			if err == nil {
				err = use(row)
			}
		}
		return err
	})
}

// Unplaced takes from an error its place in a text that the user has not written.
func Unplaced(err error) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok {
		return err
	}
	moved := *known
	moved.Span = diag.Span{}
	return &moved
}

// Name writes a name for a generated statement.
func Name(name string) string { return phrase.WholeName(name) }

// Text writes a text literal.
func Text(value string) string { return lex.Quote(value, '\'') }

// Instant writes an instant, ms.
func Instant(ms int64) string { return Text(calendar.FormatTimestamp(ms)) }

func timestamp(ms int64) string { return "CAST(" + Instant(ms) + " AS TIMESTAMP)" }

// AnyOf joins conditions with OR.
func AnyOf(conditions ...string) string {
	return "(" + cmp.Or(strings.Join(conditions, " OR "), "FALSE") + ")"
}

// AllOf joins those conditions with AND that are not empty.
func AllOf(conditions ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(conditions), func(c string) bool { return c == "" }), " AND ")
}

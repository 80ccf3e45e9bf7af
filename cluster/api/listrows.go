package api

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/policy"
	"github.com/musterdb/muster/cluster/things"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// ListRequest is a list whose values come as rows, in the column called value, else in the first.
type ListRequest struct {
	Base    string
	List    string
	Replace bool
	Body    io.Reader
	Options tabular.Options
	// Interrupt, if there is one, is called when the request has been killed: it ends a wait for Body.
	Interrupt func()
}

// FillList makes a list of rows: all of them or, after an error, no list, which a row that cannot be read, or whose value
// is too long, is too. Rows without a value are counted and left out.
func (s *Session) FillList(ctx context.Context, req ListRequest) (things.ListResult, error) {
	return guarded(ctx, s, policy.Base("CREATE LIST", auth.Define), req.Base, func(ctx context.Context) (things.ListResult, error) {
		return s.fillList(ctx, req)
	})
}

func (s *Session) fillList(ctx context.Context, req ListRequest) (things.ListResult, error) {
	stmt := &ast.CreateList{Name: ast.Ident{Name: req.List}, Replace: req.Replace}
	ask := Request{Base: req.Base, Text: "CREATE LIST " + req.List + " FROM rows"}
	ctx, q := s.running.enter(ctx, s, ask)
	defer s.running.leave(q)
	defer interrupted(ctx, req.Interrupt)()
	req.Options.Only, req.Options.OnlyAndFirst = []string{"value"}, true
	r, done, err := s.intake.ReadRows(req.Body, req.Options)
	if err != nil {
		return things.ListResult{}, s.explain(ctx, ask, unreadIn(ctx, err))
	}
	defer done()
	read, rejected := int64(0), int64(0)
	res, err := s.things.FillList(ctx, things.Base{Name: req.Base}, stmt, func(put func([]string) error) error {
		for {
			b, err := r.Next()
			if errors.Is(err, io.EOF) {
				return someUsed(read, rejected, "a value")
			}
			if err != nil {
				return unreadIn(ctx, err)
			}
			values, without, err := valuesOf(b)
			if err != nil {
				return err
			}
			read, rejected = read+int64(b.Rows), rejected+without
			q.done.Add(int64(len(values)))
			if err := put(values); err != nil {
				return err
			}
		}
	})
	res.Rejected = rejected
	return res, s.explain(ctx, ask, err)
}

// valuesOf returns the values of a batch and how many rows have none.
func valuesOf(b *tabular.Batch) (values []string, without int64, err error) {
	col, ok := b.Column("value")
	if !ok && len(b.Columns) > 0 {
		col = &b.Columns[0]
	}
	cells, err := textsOf(b, col)
	if err != nil {
		return nil, 0, err
	}
	for i := range b.Rows {
		if cells.Op(i) != change.OpSet || len(cells.Text(i)) == 0 {
			without++
			continue
		}
		if n := len(cells.Text(i)); n > schema.MaxSetValueBytes {
			reason := fmt.Sprintf("the value has %d bytes; one of a list has at most %d", n, schema.MaxSetValueBytes)
			return nil, 0, unreadRow(tabular.RowError{Row: b.Row[i], Line: b.Line[i], Reason: reason})
		}
		values = append(values, string(cells.Text(i)))
	}
	return values, without, nil
}

package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/intake/valuelist"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// ListRequest is a list whose values come as rows, in the column called value, else in the first.
type ListRequest struct {
	Base    string
	List    string
	Replace bool
	// AllowEmpty lets a body without rows replace a list that has values.
	AllowEmpty bool
	Effects    write.Effects
	Body       io.Reader
	Options    tabular.Options
	// Interrupt, if there is one, is called when the request has been killed: it ends a wait for Body.
	Interrupt func()
}

// ListResult says what became of the rows of a list.
type ListResult = objects.ListResult

// FillList makes a list of rows: all of them or, after an error, no list, which a row that cannot be read, or whose value
// is too long, is too. Rows without a value are counted and left out.
func (s *Session) FillList(ctx context.Context, req ListRequest) (objects.ListResult, error) {
	return guarded(ctx, s, policy.OfDefinition(policy.Base("CREATE LIST", auth.Define), req.Effects).Into(req.List), req.Base, func(ctx context.Context) (objects.ListResult, error) {
		return s.fillList(ctx, req)
	})
}

func (s *Session) fillList(ctx context.Context, req ListRequest) (objects.ListResult, error) {
	stmt := &ast.CreateList{Name: ast.Ident{Name: req.List}, Replace: req.Replace}
	ask := Request{Base: req.Base, Text: "CREATE LIST " + req.List + " FROM rows"}
	ctx, q := s.running.enter(ctx, s, ask)
	defer s.running.leave(q)
	defer interrupted(ctx, req.Interrupt)()
	r, done, err := s.readValues(req.Body, "value", req.Options)
	if err != nil {
		return objects.ListResult{}, s.explain(ctx, ask, unreadIn(ctx, err))
	}
	defer done()
	rows := &listRows{Session: s, req: req, query: q}
	op, err := s.beginFilling(req.Base, req.Effects)
	if err != nil {
		return objects.ListResult{}, s.explain(ctx, ask, err)
	}
	res, err := op.makeList(ctx, req.List, func(ctx context.Context, k *objects.Keeper) (ListResult, error) {
		return k.FillList(ctx, objects.Base{Name: req.Base}, stmt, func(put func([]string) error) error { return rows.all(ctx, r, put) })
	})
	res.Rejected = rows.rejected
	res.Header = rows.header
	return res, s.explain(ctx, ask, err)
}

// beginFilling begins the operation of a request that makes a list or a static segment of rows.
func (s *Session) beginFilling(base string, effects write.Effects) (*operation, error) {
	sch, err := s.node.Schema(base)
	if err != nil {
		return nil, err
	}
	return s.beginOperation(sch, 0, transition.Definition, effects)
}

// makeList has a keeper make a list, and ends the operation.
func (o *operation) makeList(ctx context.Context, name string, fill func(context.Context, *objects.Keeper) (ListResult, error)) (ListResult, error) {
	keeper := o.session.things
	filling := o.step.Context(ctx)
	if o.effects.DryRun {
		keeper = objects.New(o.store)
	}
	if _, replaces := o.sch.Table(name, true); replaces {
		filling = o.counted(ctx)
	}
	res, err := fill(filling, keeper)
	res.DryRun = o.effects.DryRun
	res.Triggers, err = o.end(ctx, err)
	return res, err
}

// listRows turns rows into the values of a list.
type listRows struct {
	*Session
	req      ListRequest
	query    *query
	read     int64  // rows
	rejected int64  // of them, those without a value
	header   string // what of the first line was taken for the column's name, unless that is value
}

func (l *listRows) all(ctx context.Context, r *tabular.Reader, put func([]string) error) error {
	for {
		b, err := r.Next()
		if err != nil && !errors.Is(err, io.EOF) {
			return unreadIn(ctx, err)
		}
		if names := r.Columns(); l.read == 0 && len(names) > 0 && !slices.Contains(names, "value") {
			if valuelist.FromHeader(r, b, l.req.Options) {
				l.header = names[0]
			} else if b != nil {
				if err := valuelist.CheckRows(b); err != nil {
					return unreadIn(ctx, err)
				}
			}
		}
		if b == nil {
			return cmp.Or(someUsed(l.read, l.rejected, "a value"), l.keepValues())
		}
		values, without, err := valuesOf(b)
		if err != nil {
			return err
		}
		l.read = l.read + int64(b.Rows)
		l.rejected = l.rejected + without
		l.query.done.Add(int64(len(values)))
		if err := put(values); err != nil {
			return err
		}
	}
}

// keepValues refuses to put no rows in the place of a list that has values.
func (l *listRows) keepValues() error {
	sch, err := l.node.Schema(l.req.Base)
	if err != nil || l.read > 0 || l.req.AllowEmpty {
		return err
	}
	if old, ok := sch.Table(l.req.List, true); ok {
		if n := l.node.Tables(sch).Table(old.ID).Len(); n > 0 {
			return noRows("list", l.req.List, phrase.Counted(uint64(n), "value"))
		}
	}
	return nil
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

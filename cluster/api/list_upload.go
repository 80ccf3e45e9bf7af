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
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// ListRequest is an upload of a list's values. They are in the column called value, or else in the first.
type ListRequest struct {
	Base    string
	List    string
	Replace bool
	// AllowEmpty lets a body without rows replace a list that has values.
	AllowEmpty bool
	// Effects says whether it is a dry run, and whether triggers fire.
	Effects write.Effects
	Body    io.Reader
	Options tabular.Options
	// Interrupt, if not nil, is called when the request is killed. It must end a blocked read of Body.
	Interrupt func()
}

// ListResult says what became of the rows of a list.
type ListResult = objects.ListResult

// FillList creates a list from rows, atomically: after an error there is no new list. A row that cannot be read, or whose value is too
// long, is an error. Rows without a value are counted and left out.
func (s *Session) FillList(ctx context.Context, req ListRequest) (objects.ListResult, error) {
	rule := policy.OfDefinition(policy.Base("CREATE LIST", auth.Define), req.Effects).Into(req.List)
	upload := columnUpload{req.Base, "CREATE LIST " + req.List, "value", req.Body, req.Options, req.Interrupt}
	return guarded(ctx, s, rule, req.Base, func(ctx context.Context) (ListResult, error) { return runUpload(ctx, s, upload, req, s.fillList) })
}

func (s *Session) fillList(ctx context.Context, req ListRequest, r *tabular.Reader, q *runningStatement) (ListResult, error) {
	stmt := &ast.CreateList{Name: ast.Ident{Name: req.List}, Replace: req.Replace}
	rows := &listRows{Session: s, req: req, status: q}
	op, err := s.beginFilling(req.Base, req.List, req.Effects)
	if err != nil {
		return ListResult{}, err
	}
	res, err := op.makeList(ctx, req.List, func(ctx context.Context, k *objects.Keeper) (ListResult, error) {
		return k.FillList(ctx, objects.Base{Name: req.Base}, stmt, func(put func([]string) error) error { return rows.readAll(ctx, r, put) })
	})
	res.Rejected = rows.rejected
	res.Header = rows.header
	return res, err
}

// makeList calls fill with the keeper and the context of the operation, and then ends the operation.
func (o *operation) makeList(ctx context.Context, name string, fill func(context.Context, *objects.Keeper) (ListResult, error)) (ListResult, error) {
	keeper := o.session.objects
	filling := o.step.Context(ctx)
	if o.effects.DryRun {
		keeper = objects.New(o.store)
	}
	// Only a list that replaces another can move contacts in live segments.
	if _, replaces := o.sch.Table(name, true); replaces {
		filling = o.countingContext(ctx)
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
	status   *runningStatement
	read     int64  // the number of rows so far
	rejected int64  // those among them without a value
	header   string // the first line, if it was taken for a header other than value
}

// readAll passes the values of all rows to put, a batch at a time.
func (l *listRows) readAll(ctx context.Context, r *tabular.Reader, put func([]string) error) error {
	for {
		b, err := r.Next()
		if err != nil && !errors.Is(err, io.EOF) {
			return readError(ctx, err)
		}
		// A file without a header would lose its first value.
		if names := r.Columns(); l.read == 0 && len(names) > 0 && !slices.Contains(names, "value") {
			if valuelist.FromHeader(r, b, l.req.Options) {
				l.header = names[0]
				if err := valuelist.CheckHeader(l.header, b, l.req.Options); err != nil {
					return readError(ctx, err)
				}
			} else if b != nil {
				if err := valuelist.CheckRows(b); err != nil {
					return readError(ctx, err)
				}
			}
		}
		// At the end, refuse an upload that would empty the list by mistake. It is not published yet.
		if b == nil {
			return cmp.Or(checkSomeAccepted(l.read, l.rejected, "a value"), l.refuseEmptyReplacement())
		}
		values, without, err := valuesOf(b)
		if err != nil {
			return err
		}
		l.read += int64(b.Rows)
		l.rejected += without
		l.status.rowsChanged.Add(int64(len(values)))
		if err := put(values); err != nil {
			return err
		}
	}
}

// refuseEmptyReplacement refuses an upload without rows if it would replace a list that has values.
func (l *listRows) refuseEmptyReplacement() error {
	sch, err := l.node.Schema(l.req.Base)
	if err != nil || l.read > 0 || l.req.AllowEmpty {
		return err
	}
	if old, ok := sch.Table(l.req.List, true); ok {
		if n := l.node.Tables(sch).Table(old.ID).Len(); n > 0 {
			return noRowsError("list", l.req.List, phrase.Counted(uint64(n), "value"))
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
			return nil, 0, badRowError(tabular.RowError{Row: b.Row[i], Line: b.Line[i], Reason: reason})
		}
		values = append(values, string(cells.Text(i)))
	}
	return values, without, nil
}

package api

import (
	"context"
	"io"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/valuelist"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// columnUpload is the rows of a list or a static segment, of which one column is read.
type columnUpload struct {
	base, statement, column string
	body                    io.Reader
	options                 tabular.Options
	interrupt               func()
}

// runUpload hands the rows to fill. The upload is registered as a statement, so that SHOW QUERIES lists it and KILL can end it.
func runUpload[Req, Result any](ctx context.Context, s *Session, u columnUpload, req Req,
	fill func(context.Context, Req, *tabular.Reader, *runningStatement) (Result, error),
) (none Result, err error) {
	described := Request{Base: u.base, Text: u.statement + " FROM rows"}
	ctx, q := s.running.register(ctx, s, described)
	defer s.running.unregister(q)
	defer interruptOnCancel(ctx, u.interrupt)()
	defer func() { err = s.userError(ctx, described, err) }()

	const unknownSize = 0
	admitted, err := enterWithRows(ctx, s, u.base, fillKind, u.body, unknownSize)
	if err != nil {
		return none, err
	}
	defer admitted.Close()
	body, err := valuelist.CheckStart(admitted)
	if err != nil {
		return none, readError(ctx, err)
	}
	u.options.Only = []string{u.column}
	u.options.OnlyAndFirst = true
	r, done, err := s.intake.ReadRows(body, u.options)
	if err != nil {
		return none, readError(ctx, err)
	}
	defer done()
	return fill(ctx, req, r, q)
}

// beginFilling begins the operation of a request that makes a list or a static segment of rows. An operation counts the transitions that
// its writes cause; see operation.go.
func (s *Session) beginFilling(base, name string, effects write.Effects) (*operation, error) {
	sch, err := s.node.Schema(base)
	if err != nil {
		return nil, err
	}
	if err := s.checkSilence(sch, effects.Silent, name); err != nil {
		return nil, err
	}
	const newID = 0 // the operation draws its own
	return s.beginOperation(sch, newID, transition.Definition, effects)
}

// noRowsError refuses to empty a segment or a list. A download that failed has no rows either.
func noRowsError(kind, name, has string) error {
	return diag.New(diag.Invalid, diag.Span{}, "there are no rows, so the %s %s keeps its %s", kind, phrase.Name(name), has).
		WithHint("a first line is the name of the column unless header = false; to empty the %s write WITH (allow_empty), or ?allow_empty=true in a request", kind)
}

// readError returns the error for rows that cannot be read. If ctx has ended, that is the real cause.
func readError(ctx context.Context, err error) error {
	if ended := ctx.Err(); ended != nil {
		return ended
	}
	return intake.Unreadable(err)
}

// textsOf returns the cells of a column as texts. A row that cannot be read is an error: an atomic upload must not silently lose some of
// its rows.
func textsOf(b *tabular.Batch, col *tabular.Column) (*change.Column, error) {
	if len(b.RowErrors) > 0 {
		return nil, badRowError(b.RowErrors[0])
	}
	if col == nil { // rows without any column
		return &change.Column{Ops: make([]change.Op, b.Rows)}, nil
	}
	cells, bad := tabular.Convert(col, b.Rows, 0, schema.Type{Kind: schema.KindText}, calendar.UTC)
	if len(bad) > 0 {
		return nil, badRowError(tabular.RowError{Row: b.Row[bad[0].Row], Line: b.Line[bad[0].Row], Reason: bad[0].Reason})
	}
	for i := 0; b.HasHalvedTexts() && col.Untyped && i < b.Rows; i++ {
		if err := b.CheckWhole(col.Texts.At(i)); err != nil {
			return nil, badRowError(tabular.RowError{Row: b.Row[i], Line: b.Line[i], Reason: err.Error()})
		}
	}
	return &cells, nil
}

// badRowError refuses a whole upload because of one row.
func badRowError(bad tabular.RowError) error {
	return diag.New(diag.Invalid, diag.Span{}, "%s cannot be read: %s; nothing was made or replaced", bad.Where(), bad.Reason).
		WithHint("fix the row and send all of them again")
}

// checkSomeAccepted refuses an upload whose rows were all rejected. It is probably the wrong file.
func checkSomeAccepted(read, rejected int64, what string) error {
	if read == 0 || rejected < read {
		return nil
	}
	return diag.New(diag.Invalid, diag.Span{}, "none of the %d rows has %s; nothing was made or replaced", read, what).
		WithHint("send rows that have one")
}

package intake

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/change"
)

// Copy makes a request a COPY, whose rows are compared with what is stored, as those of a file are.
type Copy struct {
	// Options are those of the statement that say what becomes of stored rows, such as replace_by_id.
	Options []ast.Option
	Again   bool     // all rows are stored, without a comparison
	Ask     diff.Ask // api.Session sets it, with the caller's roles

	Where ast.Expr    // over the columns of the rows; may be nil
	Parts *diff.Parts // makes one load of several COPYs; may be nil
	// Reworded returns the statement with some options more, for an error that names the choices. It may be nil.
	Reworded func([]ast.Option) string
}

// beginCopy prepares the comparison if the request is a COPY. On success the caller must call done.
func (in *upload) beginCopy(ctx context.Context, req *Request) (done func(), _ error) {
	c := req.Copy
	if c == nil {
		return func() {}, nil
	}
	sch, err := in.store.Schema(in.base)
	if err != nil {
		return nil, err
	}
	options, err := diff.OptionsOf(in.stmt, sch, in.dialect.Zone, in.options(sch))
	in.storesAll = c.Again || options.AllNew()
	if err == nil && in.turn == nil && diff.HasEvents(sch, req.Target) && !in.storesAll && !req.Effects.DryRun {
		in.turn, err = diff.TakeTurn(ctx, c.Ask, req.Target, 0, func() error { return in.drainBody(req) })
		if err != nil {
			return nil, err
		}
		return in.beginCopy(ctx, req) // the load before may have changed the schema
	}
	if err == nil {
		in.oldIDs, err = diff.BeginOldIDs(ctx, in.stmt, sch, &options, c.Ask, req.Effects.DryRun)
	}
	// Later parts must know the rows of one that is not compared.
	isRemembered := c.Parts != nil && req.Event
	if err != nil || in.storesAll && !isRemembered {
		return func() {}, err
	}
	memory := in.node.NewUpload()
	done = func() {
		in.compared.Close()
		memory.Close()
	}
	cfg := diff.Config{Stmt: in.stmt, Options: options, Ask: in.oldIDs.Asking(c.Ask), DryRun: req.Effects.DryRun, Memory: memory, Parts: c.Parts, Reworded: c.Reworded}
	if cfg.Reworded == nil {
		cfg.Reworded = print.Options
	}
	in.compared, err = diff.Begin(ctx, cfg, sch)
	if err != nil {
		done()
	}
	return done, err
}

// drainBody moves the body into a temporary file without a name.
func (in *upload) drainBody(req *Request) (err error) {
	in.drained, err = os.CreateTemp("", "muster-")
	if err == nil {
		err = os.Remove(in.drained.Name())
	}
	var size int64
	if err == nil {
		size, err = io.Copy(in.drained, req.Body)
	}
	if ofDisk, ok := errors.AsType[*fs.PathError](err); ok {
		return diag.New(diag.Unavailable, diag.Span{}, "the COPY must wait for another, and the server cannot keep its rows: %v; no row is in", ofDisk.Err).
			WithHint("give the server a folder with room in TMPDIR, or run one COPY after the other")
	}
	if err != nil {
		return Unreadable(err)
	}
	// Hiding ReadAt makes the rows be read as if they had not waited.
	req.Body = struct{ io.Reader }{io.NewSectionReader(in.drained, 0, size)}
	return nil
}

// endTurn must follow the last write.
func (in *upload) endTurn(ctx context.Context) {
	if in.drained != nil {
		_ = in.drained.Close()
	}
	if in.torn {
		in.turn.Abandon()
	} else {
		in.turn.Release(ctx)
	}
	in.total.Notes = append(in.total.Notes, in.turn.Notes(in.total.Events > 0)...)
}

// finishCopy writes what the comparison has held back, once all other rows are written.
func (in *upload) finishCopy(ctx context.Context) error {
	in.total.Notes = append(in.total.Notes, in.oldIDs.Notes()...)
	if in.compared == nil || in.storesAll {
		return nil
	}
	sch, err := in.store.Schema(in.base)
	if err != nil {
		return err
	}
	in.sch = sch
	tally, err := in.compared.Finish(ctx, func(ch *change.Change, _ int) error {
		in.step.Hold(sch)
		return in.writeChange(ctx, ch, node.Batch{})
	}, nil)
	if err != nil {
		return err
	}
	tally.Dropped(in.total.Duplicates)
	in.total.Duplicates = 0
	if summary := tally.Summary(); summary != "" {
		in.total.Notes = append(in.total.Notes, summary)
	}
	in.total.Notes = append(in.total.Notes, tally.Notes()...)
	return nil
}

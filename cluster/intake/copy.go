package intake

import (
	"context"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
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
	if err == nil {
		in.oldIDs, err = diff.BeginOldIDs(ctx, in.stmt, sch, &options, c.Ask, req.Effects.DryRun)
	}
	// Later parts must know the rows of one that is not compared.
	isRemembered := c.Parts != nil && req.Event
	in.storesAll = c.Again || options.AllNew()
	if err != nil || in.storesAll && !isRemembered {
		return func() {}, err
	}
	memory := in.node.NewUpload()
	done = func() {
		in.compared.Close()
		memory.Close()
	}
	cfg := diff.Config{Stmt: in.stmt, Options: options, Ask: in.oldIDs.Asking(c.Ask), DryRun: req.Effects.DryRun, Memory: memory, Parts: c.Parts}
	cfg.ExactIDs = in.spellings == nil
	cfg.SkipsBadRows = true
	cfg.Flush = func(context.Context) (diff.Overtaken, error) {
		return diff.Overtaken{New: in.total.Skipped, Replacements: in.total.Outdated, Unknown: in.total.Repeated}, nil
	}
	in.compared, err = diff.Begin(ctx, cfg, sch)
	if err != nil {
		done()
	}
	return done, err
}

// finishCopy writes what the comparison has held back, once all other rows are written.
func (in *upload) finishCopy(ctx context.Context) error {
	in.total.Notes = append(in.total.Notes, in.oldIDs.Notes()...)
	in.total.Notes = append(in.total.Notes, in.spellings.Notes()...)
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
	for i := range tally.Rejected { // the lines of a request are its rows
		tally.Rejected[i].Row = tally.Rejected[i].Line
	}
	in.count(0, tally.Rejected)
	if tally.Answered != "" && in.rows != nil {
		if _, err := in.fit(ctx, in.rows.FieldsOfAnswers(tally.Answered)); err != nil {
			in.total.Notes = append(in.total.Notes, "the answer of accept could not be stored: "+err.Error())
		}
	}
	tally.Dropped(in.total.Duplicates)
	in.total.Duplicates = 0
	if diff.HasEvents(sch, in.stmt.Target.Name) { // the tally has these
		in.total.Skipped = 0
		in.total.Outdated = 0
	}
	if summary := tally.Summary(); summary != "" {
		in.total.Notes = append(in.total.Notes, summary)
	}
	in.total.Notes = append(in.total.Notes, tally.Notes()...)
	return nil
}

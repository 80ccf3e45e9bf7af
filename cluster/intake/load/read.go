package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"

	"github.com/musterdb/muster/cluster/admission/yield"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

// readAll emits the uncommitted blocks. If the run fails, the last block carries the error.
func (l *loader) readAll(ctx context.Context, out chan<- block) {
	defer close(out)
	defer func() { // an upload must not crash the server
		if cause := recover(); cause != nil {
			send(ctx, out, block{err: diag.New(diag.Internal, diag.Span{}, "reading the file ended in a bug of Muster: %v", cause)})
		}
	}()
	emit := func(b block) error {
		b.number = l.mapped
		b.read, b.total = l.progress()
		if !l.reserveBuffer(ctx, &b) || !send(ctx, out, b) {
			return ctx.Err()
		}
		l.mapped++
		return nil
	}
	err := l.readFile(ctx, emit)

	// Rows before a bad one must be stored, including buffered ones. But a partial file must not replace anything.
	stoppedByFile := errors.As(err, new(*diag.Error)) && !l.replace.Replaces() && !errors.Is(err, diff.ErrUnclear)
	if l.comparison != nil && (err == nil || stoppedByFile) {
		err = cmp.Or(l.finishComparison(ctx, emit), err)
	}
	if err != nil {
		send(ctx, out, block{err: err})
	}
}

// nextBatch reads a batch for a load or a dry run, and notes what the warnings need to know of it.
func (l *loader) nextBatch() (*tabular.Batch, error) {
	batch, err := l.readBatch()
	if errors.Is(err, io.EOF) {
		l.file.wasRead = true
	}
	if err != nil {
		return nil, err
	}
	l.report.noteColumns(batch)
	l.watchPresence(batch)
	l.noteFileOf(batch)
	return batch, nil
}

func (l *loader) readFile(ctx context.Context, emit func(block) error) error {
	var pacer yield.Pacer
	for first := int64(1); ; {
		batch, err := l.nextBatch()
		switch {
		case l.strict.hasChanged(l.mapped, batch):
			return l.withRowsIn(errChangedSinceCheck, first)
		case errors.Is(err, io.EOF) && l.mapped < uint64(len(l.session.Hashes)):
			return errFileChanged
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return l.withRowsIn(l.file.unreadable(err), first)
		}
		pacer.Yield() // reading runs seconds ahead, and the answers of the senders must not wait for it
		first += int64(batch.Source)
		l.content = rowhash.Pair(l.content, batch.Hash)
		next, isCommitted, err := l.prepare(ctx, batch)
		switch {
		case err != nil:
			return err
		case isCommitted:
			l.mapped++
		default:
			if err := emit(next); err != nil {
				return err
			}
		}
	}
}

// prepare builds the next block, unless an earlier run committed it. A block that was announced must still have the same hash.
func (l *loader) prepare(ctx context.Context, batch *tabular.Batch) (next block, isCommitted bool, _ error) {
	next = block{hash: batch.Hash, source: int64(batch.Source), first: batch.First}
	if l.mapped < uint64(len(l.session.Hashes)) && l.session.Hashes[l.mapped] != next.hash {
		return next, false, errFileChanged
	}
	if l.mapped < l.session.In {
		return next, true, nil
	}

	mapped, err := l.mapping.batch(ctx, batch)
	if err != nil {
		return next, false, l.withRowsIn(err, batch.First)
	}
	if len(mapped.Rejected) > 0 && !l.Stmt.SkipBad {
		return next, false, l.badRow(mapped.Rejected[0], batch.First)
	}
	staged, err := l.stage(ctx, batch, &mapped, &next)
	if err != nil {
		return next, false, err
	}
	part := staged.Write
	if l.isPositional() { // its blocks must be the same in every run, whatever is stored or suppressed by then
		part = staged.Resolved.Part
		next.suppressedSent = staged.Suppressed
	}
	if track, isTrack := part.(*change.Track); isTrack && l.comparedBy != nil {
		track.Check = l.comparedBy.comparison.KeyCheck()
	}
	if err := l.addIDCheck(ctx, part); err != nil {
		return next, false, err
	}
	if staged.Held > 0 { // the block lacks the buffered rows, so spoil its hash to prevent a positional resume
		next.hash = ^next.hash
	}
	if mapped.Rows == 0 {
		return next, false, nil
	}
	next.target = targetOf(l.mapping.rows.Plan())
	next.schema = l.mapping.rows.Schema().Version
	switch {
	case mapped.Lookup != nil:
		next.parts = [][]byte{tables.EncodeFile(mapped.Lookup)}
	case part != nil:
		next.parts = l.mapping.partition(&change.Change{Parts: []change.Part{part}})
	}
	return next, false, nil
}

// addIDCheck has the shards look up the event ids of rows that are not compared, so that each is stored once or rejected.
func (l *loader) addIDCheck(ctx context.Context, part change.Part) error {
	track, isTrack := part.(*change.Track)
	if !isTrack || track.EventIDs == nil || l.comparison != nil {
		return nil
	}
	if l.checksIDs == nil {
		answer, err := l.ask(ctx, &diff.Question{Kind: match.AskExtent, Target: l.Stmt.Target.Name, AsksOfIDs: true})
		if err != nil {
			return err
		}
		l.checksIDs = &answer.ChecksIDs
	}
	if *l.checksIDs {
		track.IDCheck = l.mapping.rows.Plan().IDCheck
	}
	return nil
}

// stage takes a mapped batch of a load or a dry run through diff.Stages, and counts its rows in a block.
func (l *loader) stage(ctx context.Context, batch *tabular.Batch, mapped *ingest.Result, counts *block) (diff.Staged, error) {
	l.missing.clearAbsentKeys(mapped, l.mapping.rows)
	unread := len(mapped.Rejected)
	stages := diff.Stages{OldIDs: l.oldIDs, Spellings: l.spellings, Suppressed: l.findSuppressed, Comparison: l.comparison}
	if !l.dryRun {
		stages.OptOuts = l.ask
		stages.Target = l.Stmt.Target.Name
		stages.Flush = func(ctx context.Context) error {
			if len(l.mapping.rows.Schema().Channels) == 0 { // no row is an opt-out, so the blocks may stay in flight
				return nil
			}
			return l.awaitCommitted(ctx)
		}
	}
	staged, err := stages.Run(ctx, batch, mapped, l.mapping.rows.Plan())
	l.missing.note(&staged.Resolved, unread, l.oldIDs)
	l.repeated.add(batch, mapped)
	l.widening.add(mapped.Lookup)
	counts.good = int64(mapped.Rows)
	counts.stored = counts.good - staged.Held
	counts.filtered = int64(len(mapped.Filtered))
	counts.rejected = mapped.Rejected
	return staged, err
}

// finishComparison emits the changes that result from the buffered rows.
func (l *loader) finishComparison(ctx context.Context, emit func(block) error) error {
	target := "events/" + url.PathEscape(l.Stmt.Target.Name)
	var leftOut diff.LeftOut
	if l.rejects != nil {
		leftOut = func(rows []tabular.RowError) error {
			// These blocks are barely charged to the memory limit, so waiting keeps them from piling up.
			return cmp.Or(emit(block{leftOut: rows}), l.awaitCommitted(ctx))
		}
	}
	tally, err := l.comparison.Finish(ctx, func(ch *change.Change, rows int) error {
		return emit(block{stored: int64(rows), target: target, schema: l.mapping.rows.Schema().Version, parts: l.mapping.partition(ch)})
	}, leftOut)
	if errors.Is(err, diff.ErrAllNew) {
		l.allNewNotes = tally.Notices()
	}
	if err == nil && len(tally.Rejected) > 0 {
		err = emit(rejectionsOf(&tally))
	}
	if err == nil {
		l.tally = &tally
	}
	return err
}

// rejectionsOf returns the block of the rows that a comparison has rejected. Their own blocks have counted them as good.
func rejectionsOf(tally *diff.Tally) block {
	return block{rejected: tally.Rejected, good: -int64(len(tally.Rejected))}
}

// withRowsIn extends an input error with whether the rows before first were stored.
func (l *loader) withRowsIn(err error, first int64) error {
	known, ofFile := errors.AsType[*diag.Error](err)
	if !ofFile || first == 1 || errors.Is(err, diff.ErrUnclear) {
		return err
	}
	said := *known
	if l.replace.Replaces() {
		said.Msg += "; no row is in"
	} else {
		said.Msg += fmt.Sprintf("; the first %d rows are in", first-1)
	}
	return &said
}

func (l *loader) badRow(bad tabular.RowError, first int64) error {
	in := "no row is in"
	if first > 1 && !l.replace.Replaces() {
		in = fmt.Sprintf("the %d rows before row %d are in", first-1, first)
	}
	if bad.Cause != nil {
		l.file.proposed = bad.Cause.Choices
	}
	where := l.where(bad)
	if l.file.parts == nil {
		where += " of " + l.Stmt.File.Text
	}
	e := diag.New(diag.Invalid, l.Stmt.File.At, "%s does not fit: %s; %s", where, reason(bad), in).Asking(bad.Question)
	if how, ok := optionHint(bad.Reason); ok {
		return e.WithHint("%s", how)
	}
	const mend = "fix the row and run the statement again, which goes on there, or write ON ERROR SKIP"
	if file, isOne := l.reader.(*tabular.Reader); isOne && file.Separator() != "" && strings.HasPrefix(bad.Reason, "the row has ") {
		return e.WithHint("the fields were separated by %s, and one that holds it stands in quotes; if others separate them write WITH (delimiter = '…'), else %s", file.Separator(), mend)
	}
	return e.WithHint(mend)
}

// where names the place of a row, and its file if there are several.
func (l *loader) where(bad tabular.RowError) string {
	if name := fileOf(l.reader); name != nil {
		return fmt.Sprintf("line %d of %s", bad.Line, name(bad.Row))
	}
	return bad.Where()
}

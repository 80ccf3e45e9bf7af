package load

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Rows of contacts, objects, look-ups and of events with an ID may be written again. Other events would count twice, so their
// load has a trace, by which a later COPY of that name tells what is new (decision 2).

// find asks the server what it knows of the file.
func (l *loader) find(ctx context.Context) error {
	sch, err := l.Client.Schema(ctx, l.Base)
	if err != nil {
		return err
	}
	if l.doubles = doubles(sch, l.Stmt.Target.Name); !l.doubles {
		l.session, err = l.openLoad(ctx, l.key(l.Stmt.Star, l.Stmt.Map, l.Stmt.Options), l.Stmt.Again)
		return err
	}
	l.event = eventID(sch, l.Stmt.Target.Name)
	l.session, err = l.findLoad(ctx, l.fileKey(), l.formerKeys())
	return err
}

// doubles says whether a row that is written to a target twice counts twice.
func doubles(sch *schema.Schema, target string) bool {
	if ev, ok := sch.Event(target); ok {
		return !ev.HasID && !ev.Object
	}
	_, isLookup := sch.Table(target, false)
	return !isLookup && target != bind.ContactsTable
}

// eventID returns 0 for a type that is not made yet.
func eventID(sch *schema.Schema, name string) schema.EventID {
	if ev, ok := sch.Event(name); ok {
		return ev.ID
	}
	return 0
}

// key names a load by the file's place and what its rows become. Whether bad rows are skipped and where
// their list goes may differ from run to run.
func (l *loader) key(star bool, list []ast.Assign, options []ast.Option) string {
	options = slices.DeleteFunc(slices.Clone(options), isOfOneRun)
	plain := &ast.CopyFrom{Target: l.Stmt.Target, File: &ast.Literal{Kind: ast.LitText, Text: l.file.place()}, Star: star, Map: list, By: l.Stmt.By, Options: options}
	h := xxh3.HashString128(print.Stmt(plain)).Bytes()
	return l.keyPrefix() + hex.EncodeToString(h[:])
}

// keyPrefix begins the keys of all loads into the target.
func (l *loader) keyPrefix() string { return l.Stmt.Target.Name + "-" }

// isOfOneRun says whether an option leaves a load the same one. dry_run = false is a part of the keys of earlier releases.
func isOfOneRun(o ast.Option) bool {
	effects, _ := write.EffectsOf([]ast.Option{o})
	return o.Key.Name == ast.OptionTriggers || effects.DryRun
}

// fileKey names a load of events, whatever its options and properties. The same rows are other events only if their contact
// or their time is taken from other columns, or if the statement itself gives another time.
func (l *loader) fileKey() string { return l.keyOfSources(l.sources("contact"), l.sources("time")) }

func (l *loader) keyOfSources(contact, time []string) string {
	text := fmt.Sprintf("%q %q", contact, time)
	return l.key(false, []ast.Assign{{Name: ast.Name{Parts: []ast.Ident{l.Stmt.Target}}, X: &ast.Literal{Kind: ast.LitText, Text: text}}}, nil) + "-file"
}

// sources returns the columns that a name is taken from, in small letters and sorted; without any, what the list says of it.
func (l *loader) sources(name string) []string {
	said := assigned(name, l.Stmt)
	if len(said) == 0 {
		return []string{name}
	}
	columns := columnsIn(said)
	if len(columns) == 0 {
		return []string{print.Expr(said[0].X)}
	}
	for i := range columns {
		columns[i] = strings.ToLower(columns[i])
	}
	slices.Sort(columns)
	return slices.Compact(columns)
}

// formerKeys are those under which the file may have been loaded: by a release without traces, also before an error asked for
// one more option, or before the list took a further column for a contact or a time that was missing.
func (l *loader) formerKeys() []string {
	s := l.Stmt
	keys := []string{l.key(s.Star, s.Map, s.Options), l.key(s.Star, s.Map, nil)}
	for i := range s.Options {
		keys = append(keys, l.key(s.Star, s.Map, slices.Delete(slices.Clone(s.Options), i, i+1)))
	}
	contact, time := l.sources("contact"), l.sources("time")
	for i := range contact {
		keys = append(keys, l.keyOfSources(slices.Delete(slices.Clone(contact), i, i+1), time))
	}
	for i := range time {
		keys = append(keys, l.keyOfSources(contact, slices.Delete(slices.Clone(time), i, i+1)))
	}
	return keys
}

// isBlank says whether nothing was ever announced of the load.
func (l *loader) isBlank() bool {
	return !l.session.Done && len(l.session.Hashes) == 0 && len(l.session.Trace) == 0
}

// begin decides which rows of the file are to be sent, or refuses it.
func (l *loader) begin(ctx context.Context) error {
	if !l.doubles || !l.session.Traceable || len(l.session.Trace) == 0 && !l.isBlank() {
		return l.beginUntraced(ctx)
	}
	if l.isBlank() {
		l.follow(trace{})
		return nil
	}
	was, err := decodeTrace(l.session.Trace)
	switch {
	case l.Stmt.Again, err == nil && was.Event != 0 && was.Event != l.event: // the type was dropped with its events
		l.follow(trace{})
		return nil
	case err != nil:
		return l.conflict("what is known of the last load of this file cannot be read: %v", err).WithHint("write AGAIN to load it from its first row")
	case l.trial == nil && slices.ContainsFunc(l.session.Hashes[min(l.session.In, uint64(len(l.session.Hashes))):], func(hash uint64) bool { return hash != 0 }):
		return l.finishCutOff(was)
	}
	return l.goOn(ctx, was)
}

// finishCutOff has the run send the blocks again that may be in, and no others. The groups know them by their numbers, so they
// must hold the same events.
func (l *loader) finishCutOff(was trace) error {
	if l.second {
		return l.conflict("another COPY loads this file at the same time").WithHint("let it finish: every row counts once, whichever of the two brought it")
	}
	if was.Statement != l.statement() {
		return l.conflict("a load of this file with other columns or options was cut off after %d rows", was.Count).
			WithHint("run that statement once more to finish it, or write AGAIN to load the file from its first row, which stores these events twice")
	}
	l.follow(was)
	l.tracer.finishes, l.tracer.announced = true, was.Announced
	return nil
}

// goOn compares the file with the last one of its name.
func (l *loader) goOn(ctx context.Context, was trace) error {
	if was.Count == 0 && len(was.Earlier) == 0 {
		l.follow(trace{})
		return nil
	}
	now, err := l.compare(ctx, &was, l.Stmt.Options)
	if err != nil {
		return err
	}
	then := now
	if !now.begins(&was) && !slices.Equal(was.Spelling, spellingOf(l.Stmt.Options)) {
		if c, err := l.compare(ctx, &was, withSpelling(l.Stmt.Options, was.Spelling)); err == nil && c.rows == now.rows {
			then = c
		}
	}
	switch {
	case was.Count > 0 && then.begins(&was):
		unchanged := then.whole == was.Whole
		was.Sum = now.sum
		return l.goOnBehind(was, unchanged)
	case now.shares(&was) || then.shares(&was):
		return l.conflict("this file shares events with the last one of its name, of which %d rows are in, but does not begin with those rows; nothing was loaded", was.Count).WithHint(sharedHint)
	case now.earlierRow:
		return l.conflict("this file shares rows with an earlier one of its name that was loaded; nothing was loaded").WithHint(sharedHint)
	case now.timed && now.sameMoments > 0:
		l.report.note("a few rows have the contact and the time of a row of the last file of this name; they were stored as other events")
	}
	l.follow(was.successor())
	return nil
}

const sharedHint = "load a file of the new rows alone, or one that has them at its end; for exports that overlap create the event type with an ID; " +
	"AGAIN at the end of the statement loads all rows, and those that are in count twice"

// goOnBehind has the run send the rows that are not in.
func (l *loader) goOnBehind(was trace, unchanged bool) error {
	same := was.Statement == l.statement()
	var refusal error
	if unchanged && !l.second {
		refusal = l.loadedBefore(same, was.Rows, was.rejected())
		if len(was.Gaps) == 0 {
			return refusal
		}
	}
	if !l.second {
		l.report.behind = true
	}
	if !same {
		l.report.note("the rows that were in stay as they were read, with other columns or options")
	}
	if was.Unlisted > 0 {
		l.report.note(fmt.Sprintf("%d rows that were rejected before were not tried again, for there were too many to remember; load them from a file of their own", was.Unlisted))
	}
	l.follow(was)
	l.tracer.refusal, l.tracer.sameStatement = refusal, same // rejected rows are tried even so: the schema may take them by now
	return nil
}

// statement returns a hash of what decides what the rows become.
func (l *loader) statement() uint64 {
	return xxh3.HashString(l.key(l.Stmt.Star, l.Stmt.Map, l.Stmt.Options))
}

func (l *loader) loadedBefore(same bool, rows, rejected int64) error {
	how := "the same columns"
	if !same {
		how = "other columns or options"
	}
	return l.conflict("this file was loaded before, with %s: %d rows were read, %d of them rejected", how, rows, rejected).
		WithHint("write AGAIN at the end of the statement to load it once more, as it is now")
}

func (l *loader) conflict(format string, args ...any) *diag.Error {
	return diag.New(diag.Conflict, l.Stmt.File.At, format, args...)
}

// optionsOf returns how the file is read under some options.
func (l *loader) optionsOf(list []ast.Option) (options, error) {
	opt, err := readOptions(list)
	if opt.Keys = columnsIn(l.Stmt.Map); !l.Stmt.Star {
		opt.Only = opt.Keys
	} else {
		opt.Except = replacedColumns(l.Stmt)
	}
	opt.IDs = columnsIn(slices.Concat(assigned("id", l.Stmt), assigned("contact", l.Stmt)))
	return opt, err
}

// readThrough reads the file once more, under the statement's options.
func (l *loader) readThrough(ctx context.Context, take func(*tabular.Batch)) error {
	opt, err := l.optionsOf(l.Stmt.Options)
	if err != nil {
		return err
	}
	return l.file.each(opt.Options, func(b *tabular.Batch) error {
		take(b)
		return ctx.Err()
	})
}

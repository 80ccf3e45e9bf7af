package load

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// An interrupted load resumes in one of two ways (docs/decisions/0002-a-load-is-a-session-of-blocks.md).
//
// Most loads are compared: each run reads the whole file and sends what the base lacks. The catalog's record only keeps two runs
// of one file apart.
//
// Some rows cannot be found again by value: events with AGAIN or at now(), and contacts that are looked up by an attribute which
// the file may change. Such a load is positional. It sends all rows, and a later run skips the committed blocks, provided that
// they still have their announced hashes and the base has not changed underneath.
//
// Events that look up their contacts by attribute are positional too, because the lookup may give other contacts in the next run. After
// a comparison finds all their rows new, a second run stores them by position. Their first load buffers no rows and can resume by
// position directly: its record keeps the extent that it saw, as its trace.

// isPositional says whether the statement begins a positional load.
func (l *loader) isPositional() bool {
	s := l.Stmt
	return l.storesAll() || s.By != nil && s.Target.Name == bind.ContactsTable
}

// storesAll says whether the rows are events that are not compared.
func (l *loader) storesAll() bool { return l.replace.AllNew() || l.happensNow() || l.comparedBy != nil }

// takeOver ends the record of the run that compared, once this one has announced blocks. Until then that record keeps two runs of
// the file apart: if another has begun meanwhile, this fails before a row is sent.
func (l *loader) takeOver(ctx context.Context) error {
	if l.comparedBy == nil || l.comparedBy.session.Key == l.session.Key {
		return nil
	}
	return l.comparedBy.advance(ctx, nil, true)
}

func (l *loader) findsContactsOfEvents() bool { return l.hasEvents && l.Stmt.By != nil }

// happensNow says whether event times derive from now(), and so differ in every run.
func (l *loader) happensNow() bool {
	said := assigned("time", l.Stmt)
	return l.hasEvents && len(said) > 0 && isNow(said[0].X) && !l.replace.Replaces() && !l.replace.HasKey()
}

// isNow says whether an expression is now(), perhaps moved by a duration.
func isNow(x ast.Expr) bool {
	for {
		switch inner := x.(type) {
		case *ast.Call:
			x = formula.Of(inner)
			if x == nil {
				return inner.Fn.Name == "now"
			}
		case *ast.Paren:
			x = inner.X
		case *ast.Binary:
			if _, isConstant := inner.Y.(*ast.Literal); !isConstant {
				return false
			}
			x = inner.X
		default:
			return false
		}
	}
}

// findInterrupted looks for an interrupted load of this file that can resume by position. It records nothing. A load that began with
// AGAIN is resumed by the same statement without it.
func (l *loader) findInterrupted(ctx context.Context) error {
	if l.Stmt.Again || l.comparedBy != nil || !l.hasEvents && !l.isPositional() {
		return nil
	}
	was, err := l.Client.PeekLoad(ctx, l.Base, l.statementKey(), []string{l.keyByName()})
	if err != nil {
		return err
	}
	if !isCutOff(was) {
		if !l.hasEvents {
			return nil
		}
		l.lastContent = was.Content
		return l.refuseTraced(ctx)
	}
	l.cutOff = was
	if l.hasEvents && !l.restarts {
		l.restarts, err = l.isCheckpointStale(ctx)
	}
	return err
}

// isCheckpointStale says whether an interrupted load's checkpoint is stale: its events were deleted, or a later load may have stored its
// remaining rows. The latter cannot apply to events at now() or declared new.
func (l *loader) isCheckpointStale(ctx context.Context) (bool, error) {
	count := func(span match.Span) (*diff.Answer, error) {
		return l.ask(ctx, &diff.Question{Kind: match.AskCount, Target: l.Stmt.Target.Name, Span: span})
	}
	all, err := count(match.Always)
	if err != nil {
		return false, err
	}
	if extent := l.extentOfCutOff(); extent != nil { // its own events lie outside
		others, err := count(*extent)
		if err != nil {
			return false, err
		}
		all.Count -= others.Count
	}
	stored := l.cutOff.Rows - l.cutOff.Rejected
	if l.Stmt.Where != nil { // the record does not say how many rows that has left out
		stored = min(stored, 1)
	}
	return uint64(max(all.Count, 0)) < stored || !all.CutOff && !l.storesAll(), nil
}

// extentOfCutOff returns the extent that the first run of the load saw, nil if it compared nothing.
func (l *loader) extentOfCutOff() *match.Span {
	var extent match.Span
	if json.Unmarshal(l.cutOff.Trace, &extent) != nil {
		return nil
	}
	return &extent
}

func isCutOff(load *client.Load) bool { return !load.Done && len(load.Hashes) > 0 }

// begin opens the run's catalog record, and starts its comparison if it needs one.
func (l *loader) begin(ctx context.Context, sch *schema.Schema) (err error) {
	if l.cutOff != nil && !l.restarts {
		l.session = l.cutOff
		l.oldIDs.Pin(node.ProducerTime(l.session.Producer))
		if extent := l.extentOfCutOff(); extent != nil {
			return l.beginComparison(ctx, sch, extent)
		}
		return nil
	}
	if err := l.forgetTraced(ctx); err != nil {
		return err
	}
	if l.cutOff != nil { // its checkpoint is stale
		if err := l.resetRecord(ctx, l.cutOff); err != nil {
			return err
		}
		l.afterCutOff = true
	}
	if l.comparedBy != nil { // this fails if another run of the file has begun
		if err := l.comparedBy.advance(ctx, nil, false); err != nil {
			return err
		}
	}
	if l.isPositional() {
		l.oldIDs.Pin(0)
		l.session, err = l.openFromStart(ctx, l.statementKey())
	} else {
		l.session, err = l.openCompared(ctx)
	}
	if err != nil {
		return err
	}
	return l.beginComparison(ctx, sch, nil)
}

// resetRecord keeps later runs from resuming an interrupted load.
func (l *loader) resetRecord(ctx context.Context, load *client.Load) error {
	_, key, _ := strings.Cut(load.Key, "/") // the server puts the base's id before a key
	_, err := l.openFromStart(ctx, key)
	return err
}

// openFromStart begins a load from its first block, whatever is recorded under its key. A dry run records nothing.
func (l *loader) openFromStart(ctx context.Context, key string) (*client.Load, error) {
	if l.dryRun {
		return &client.Load{}, nil
	}
	return l.Client.OpenLoad(ctx, l.Base, key, true)
}

// openCompared supersedes the previous run. The server fences that run, so none of its blocks can arrive after the comparison
// begins. Of two concurrent runs, one is refused here or at its first announcement.
func (l *loader) openCompared(ctx context.Context) (*client.Load, error) {
	if l.dryRun {
		return &client.Load{}, nil
	}
	key := l.fileKey()
	if l.findsContactsOfEvents() {
		key = l.statementKey()
	}
	seen, err := l.Client.OpenLoad(ctx, l.Base, key, false)
	if err != nil {
		return nil, err
	}
	l.afterCutOff = l.afterCutOff || isCutOff(seen)
	if !seen.Done && len(seen.Hashes) == 0 {
		return seen, nil
	}
	return l.Client.NextRun(ctx, l.Base, seen)
}

// beginComparison starts the run's comparison. extent, if not nil, is the one that an earlier run saw. Contacts that are looked up
// by attribute are compared only for the counts.
func (l *loader) beginComparison(ctx context.Context, sch *schema.Schema, extent *match.Span) (err error) {
	if l.Stmt.Again || l.storesAll() || l.newLookup != nil || l.seeksKeys {
		return nil
	}
	l.comparison, err = diff.Begin(ctx, diff.Config{
		Stmt: l.Stmt, Options: l.replace, Ask: l.oldIDs.Asking(l.ask), DryRun: l.dryRun, AfterCutOff: l.afterCutOff, Extent: extent, Memory: l.file.limits.Account,
		CanRestart: !l.dryRun && !l.file.isStream() && extent == nil, FileOf: l.fileOf(),
		Flush: l.flush, SkipsBadRows: l.Stmt.SkipBad, ExactIDs: l.spellings == nil,
		InsideRun: l.isPreflight, Partitions: l.partitions, StartsLoosely: l.startsLoosely(), SharesBounds: l.file.database.HasBounds,
		Lost: l.lostFields, LeftOutFolders: l.leftOutFolders,
	}, sch)
	l.mapping.repeats = newRepeatFinder(l.comparison, l.file.limits.Account)
	if err == nil && l.findsContactsOfEvents() && !l.dryRun {
		l.trace, err = json.Marshal(l.comparison.Extent())
	}
	return err
}

// ask is the diff.Ask of a client.
func (l *loader) ask(ctx context.Context, q *diff.Question) (answer *diff.Answer, _ error) {
	err := l.Client.CompareRows(ctx, l.Base, q.Encode(), func(body io.Reader) (err error) {
		answer, err = diff.DecodeAnswer(body)
		return err
	})
	// A server of 0.3.0 does not know that question, and records no opt-outs of rejected rows.
	if refusal, ok := errors.AsType[*client.ServerError](err); ok && q.Kind == diff.AskOptOuts && strings.HasPrefix(refusal.Message, diff.BadQuestion) {
		return &diff.Answer{}, nil
	}
	return answer, err
}

// checkSameBase refuses a run whose record belongs to another base than the schema and the horizon that it has read before. From the
// record on, the server checks that for each block.
func (l *loader) checkSameBase(sch *schema.Schema) error {
	if l.dryRun || strings.HasPrefix(l.session.Key, fmt.Sprintf("%d/", sch.Base)) {
		return nil
	}
	return diag.New(diag.Conflict, diag.Span{}, "the base %q was restored or created again while the COPY began; nothing was loaded", l.Base).
		WithHint("run the COPY once more")
}

// statementKey identifies a positional load by its file's location and its mapping. ON ERROR SKIP and REJECTS TO may differ
// between runs.
func (l *loader) statementKey() string { return l.keyByName() + l.file.firstBlock }

// keyByName is statementKey as releases before data format 17 had it for all inputs.
func (l *loader) keyByName() string {
	key := l.key(l.Stmt.Star, l.Stmt.Map, l.Stmt.Options)
	if l.Stmt.Where == nil && len(l.Params) == 0 {
		return key
	}
	rest, _ := json.Marshal(l.Params) // sorted by name
	if l.Stmt.Where != nil {
		rest = append(rest, print.Expr(l.Stmt.Where)...)
	}
	return fmt.Sprintf("%s-%016x", key, xxh3.Hash(rest))
}

// fileKey identifies a compared load by its file's location.
func (l *loader) fileKey() string { return l.key(false, nil, nil) + "-compared" + l.file.firstBlock }

// key must stay stable across releases, so that loads interrupted before an upgrade are found after it.
func (l *loader) key(star bool, list []ast.Assign, options []ast.Option) string {
	options = slices.DeleteFunc(slices.Clone(options), isPerRunOption)
	plain := &ast.CopyFrom{Target: l.Stmt.Target, File: &ast.Literal{Kind: ast.LitText, Text: l.file.location()}, Star: star, Map: list, By: l.Stmt.By, Options: options}
	plain.MoreFiles = l.Stmt.MoreFiles
	h := xxh3.HashString128(print.Stmt(plain)).Bytes()
	return diff.KeyPrefix(l.Stmt.Target.Name) + hex.EncodeToString(h[:])
}

// isPerRunOption says whether an option is excluded from the load's key. dry_run = false stays in the key, as in earlier releases.
func isPerRunOption(o ast.Option) bool {
	effects, _ := write.EffectsOf([]ast.Option{o})
	return o.Key.Name == ast.OptionTriggers || o.Key.Name == ast.OptionStrict || o.Key.Name == ast.OptionAccept || effects.DryRun
}

// assigned returns the mapping's assignment to name, as a slice of length 0 or 1.
func assigned(name string, stmt *ast.CopyFrom) []ast.Assign {
	for i, a := range stmt.Map {
		if strings.EqualFold(ast.Dotted(a.Name.Parts), name) {
			return stmt.Map[i : i+1]
		}
	}
	return nil
}

// optionsOf returns how the file is read under some options.
func (l *loader) optionsOf(list []ast.Option) (options, error) {
	opt, err := readOptions(list)
	opt.Keys = slices.DeleteFunc(columnsRead(l.Stmt), namesClock) // an empty column of that name would hide the clock
	opt.KeysMayLack = opt.isSnapshot || slices.Contains(opt.accepted, tabular.TopicEmptyColumns)
	if l.Stmt.Star {
		opt.Except = replacedColumns(l.Stmt)
	} else if len(l.Stmt.Map) > 0 {
		opt.Only = columnsRead(l.Stmt)
	}
	opt.IDs = columnsIn(slices.Concat(assigned("id", l.Stmt), assigned("contact", l.Stmt)))
	return opt, err
}

func namesClock(column string) bool {
	n := &ast.Name{Parts: []ast.Ident{{Name: column}}}
	return ast.ClockFunction(n) != ""
}

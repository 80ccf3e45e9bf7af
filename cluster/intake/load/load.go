// Package load is the client side of COPY: a resumable bulk loader for files, buckets and databases. A server runs it only for
// uploaded files. It draws no progress and knows no command line.
//
// # Steps
//
// A load is a record in the catalog, and a run is one attempt to complete it.
//
//  1. Fetch the input. Remote sources are spooled completely first (remote.go).
//  2. Open the record, and resume an interrupted run if possible (begin.go).
//  3. Read and map the rows in blocks. cluster/intake/diff drops those that are already stored (read.go).
//  4. Announce each block's hash to the catalog, with a checkpoint of the committed blocks (pipeline.go).
//  5. Send the blocks on parallel senders, partitioned by contact (senders.go).
//  6. End the operation, which releases the transitions of live segments (operation.go).
//
// Steps 3 to 5 run as a pipeline.
//
// # Invariants
//
//   - A block is announced before it is sent, so a later run can detect that the file has changed.
//   - Sending a block is idempotent.
//   - Each Raft group receives its blocks in order, so the last row for a contact wins.
//   - The checkpoint covers only a prefix of committed blocks.
//   - A run changes the schema only while none of its blocks is in flight.
package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Progress receives a load's progress.
type Progress interface {
	Update(rows, done, total int64)
	Done()
}

// silent is the Progress that shows nothing.
type silent struct{}

func (silent) Update(_, _, _ int64) {}
func (silent) Done()                {}

// Config is one COPY … FROM.
type Config struct {
	Client   *client.Client
	Base     string
	Text     string // the statement, for error positions
	Stmt     *ast.CopyFrom
	Params   map[string]schema.Value
	Progress Progress
	// Draw, if not nil, writes the tables in the report of a dry run.
	Draw func(w io.Writer, names []string, cells [][]string) error

	missing *missingRows // nil without delete_missing
	strict  *strictLoad  // nil without the option strict
	began   int64        // start time in ms; 0 for an upload
	step    *step        // nil unless the load is one of several that are one change
}

// Copy runs COPY … FROM. The report counts the committed rows even if the load fails.
func Copy(ctx context.Context, cfg Config) (*Report, error) {
	job := &copyJob{Config: cfg}
	defer job.close()
	if err := job.fetch(ctx); err != nil {
		return nil, err
	}
	return job.store(ctx)
}

// copyJob is a COPY with its input.
type copyJob struct {
	Config
	file *input // nil until it is fetched
}

// fetch finds the files or reads the source, unless that is done. It changes nothing.
func (j *copyJob) fetch(ctx context.Context) (err error) {
	if j.file != nil {
		return nil
	}
	j.began = time.Now().UnixMilli()
	j.missing, err = beginMissingRows(ctx, j.Config)
	if err != nil {
		return j.withStatementText(err)
	}
	j.file, err = inputOf(ctx, j.Config)
	if err != nil {
		j.Progress.Done()
		return j.withStatementText(err)
	}
	// From here on nothing knows the password.
	j.Stmt = new(*j.Stmt)
	j.Stmt.File = j.file.name
	return nil
}

func (j *copyJob) store(ctx context.Context) (*Report, error) {
	report := newReport()
	report.files = len(j.file.parts)
	err := copyInput(ctx, j.Config, j.file, report)
	if err == nil && j.missing != nil {
		err = j.withStatementText(j.missing.finish(ctx, report))
	}
	err = j.withEmptyFiles(err)
	if err != nil && report.empty() {
		return nil, err
	}
	return report, err
}

func (j *copyJob) close() {
	j.missing.close()
	if j.file != nil {
		j.file.close()
	}
}

func copyInput(ctx context.Context, cfg Config, file *input, report *Report) error {
	defer cfg.Progress.Done()
	op := &operation{client: cfg.Client, base: cfg.Base}
	defer op.close()
	var err error
	cfg.strict, err = checkStrictly(ctx, cfg, file)
	if err != nil {
		return cfg.withStatementText(err)
	}
	l := newLoader(cfg, file, report, op)
	err = l.load(ctx)
	// A changed file invalidates the checkpoint, so the load starts over.
	if errors.Is(err, errFileChanged) {
		err = cmp.Or(l.checkChangedFile(), err)
	}
	if errors.Is(err, errFileChanged) {
		report.restart()
		report.streamedTo = 0
		if l.isPositional() { // otherwise the comparison reports what was stored
			report.note(fmt.Sprintf("the file has changed since a load of it was cut off after %s, which stay; it was read from its first row", counted(int64(l.committed.rows), "row")))
		}
		l = newLoader(cfg, file, report, op)
		l.restarts = true
		err = l.load(ctx)
	}
	// Nothing is written yet. A comparison could not resume these rows after a crash, so they are stored by position.
	if errors.Is(err, diff.ErrAllNew) {
		report.restart()
		compared := l
		l = newLoader(cfg, file, report, op)
		l.comparedBy = compared
		err = l.load(ctx)
	}
	if err != nil {
		op.endAfter(ctx, err, report)
		return l.withStatementText(err)
	}
	return nil
}

// errFileChanged stops a positional resume at the first block whose hash differs from the announced one.
var errFileChanged = diag.New(diag.Conflict, diag.Span{}, "a load of this file was cut off, and the file has changed since; it would be read from its first row")

func newLoader(cfg Config, file *input, report *Report, op *operation) *loader {
	return &loader{
		Config: cfg, file: file, report: report, operation: op, bufferSlots: make(chan struct{}, maxBufferedBytes/bufferSlotBytes),
		commitSignal: make(chan struct{}, 1), awaitSignal: make(chan struct{}, 1),
	}
}

// load performs one run.
func (l *loader) load(ctx context.Context) error {
	defer l.close()
	if err := l.open(ctx); err != nil {
		l.report.notes = nil
		return err
	}
	if l.dryRun {
		if err := l.preview(ctx); err != nil {
			return err
		}
		return l.previewTriggers(ctx)
	}
	err := l.run(ctx)
	if l.comparedBy != nil { // that run has made the columns
		l.report.made = slices.Concat(l.comparedBy.allNewNotes, l.comparedBy.mapping.schemaNotes())
	} else {
		l.report.made = l.mapping.schemaNotes()
	}
	return err
}

// loader holds the state of one run.
type loader struct {
	Config
	reader rowReader
	// kept has the batches after a survey that could keep them all. Its reader has then taken the place of firstReader.
	kept        *keptFile
	firstReader rowReader

	session *client.Load
	mapping *mapping
	rejects *rejectFile
	report  *Report

	operation   *operation
	dryRun      bool
	isPreflight bool         // this is a dry run within a real load
	seeksKeys   bool         // this preflight only looks for repeated keys, so it compares no rows
	counts      bool         // the dry run should count trigger deliveries
	uncounted   string       // a note on why it cannot, if any
	dryRunSpool *dryRunSpool // set only in the run that counts them

	file           *input
	partitions     []diff.Partition // the names that * fills from the paths
	leftOutFolders []string         // see diff.Config
	hasEvents      bool             // the rows are events
	replace        diff.Options     // what the statement says of stored events
	hasSought      bool             // the run has looked up contacts at least once

	// These say how the run relates to earlier ones (begin.go).
	cutOff      *client.Load // an interrupted positional load of this file, if any
	restarts    bool         // its file or the base has changed, so this run begins at the first row
	afterCutOff bool         // it supersedes an interrupted run
	trace       []byte       // state to keep in the record for a later run; may be nil
	comparedBy  *loader      // the run that has found all rows new, which this one stores by position; may be nil
	lastContent uint64       // the file's hash at this statement's last positional load, or 0

	// The reader goroutine owns these until it exits.
	oldIDs        *diff.OldIDs
	spellings     *diff.Spellings  // nil with ids = 'exact'
	comparison    *diff.Load       // nil if the rows are not compared
	tally         *diff.Tally      // once the comparison has handed out its last block
	allNewNotes   []tabular.Notice // of a comparison that has ended in diff.ErrAllNew
	checksIDs     *bool            // see diff.Answer; nil until it is asked
	preflightDone bool             // see preflight
	content       uint64           // a hash of the batches so far
	presence      columnPresence

	keptOptOuts string // see client.Block.KeepOptOuts

	suppressions *protocol.SuppressionAnswer // says which attributes have any; nil until it is asked

	newLookup *schema.Table // the target without its columns, if the run is to create it
	repeated  repeatedKeys  // belongs to the goroutine that reads
	widening  keyWidening   // likewise

	bufferSlots chan struct{} // a semaphore with one slot per bufferSlotBytes bytes of uncommitted blocks

	mu           sync.Mutex
	announced    uint64         // blocks of which the server has the hash
	committed    checkpoint     // the committed prefix; guarded by mu
	commitSignal chan struct{}  // signals that the committed prefix has grown
	awaitSignal  chan struct{}  // signals that no block follows until the earlier ones are committed
	overtaken    diff.Overtaken // of the committed blocks; guarded by mu
	mapped       uint64         // blocks emitted by this run or committed by earlier ones
}

// checkpoint is the committed prefix of the file, including earlier runs of a positional load.
type checkpoint struct{ blocks, rows, rejected uint64 }

func (cfg Config) bindOptions() bind.Options {
	return bind.Options{Clock: time.Now().UnixMilli(), Params: cfg.Params, ReadCell: tabular.ReadCell}
}

// optionsAtStart gives a range the same bounds in the source and in each run, even across midnight.
func (cfg Config) optionsAtStart() bind.Options {
	opt := cfg.bindOptions()
	opt.Clock = cmp.Or(cfg.began, opt.Clock)
	return opt
}

func (cfg Config) withStatementText(err error) error {
	var known *diag.Error
	if errors.As(err, &known) && known.Text == "" && known.Span != (diag.Span{}) {
		return known.In(cfg.Text)
	}
	return err
}

func (l *loader) open(ctx context.Context) (err error) {
	if l.Base == "" {
		return diag.New(diag.Name, l.Stmt.Target.At, "COPY needs a base and none was named").WithHint("name it with --base or USE")
	}
	opt, err := l.optionsOf(l.Stmt.Options)
	if err != nil {
		return err
	}
	sch, err := l.Client.Schema(ctx, l.Base)
	if err != nil {
		return err
	}
	sch, err = l.withLookup(sch, opt.lookupKey)
	if err != nil {
		return err
	}
	l.hasEvents = diff.HasEvents(sch, l.Stmt.Target.Name)
	event, exists := sch.Event(l.Stmt.Target.Name)
	l.addNamedFolders(sch)
	opt.Needs, opt.CanAsk = l.neededColumns(sch), true
	opt.Options = ingest.ReadInto(opt.Options, sch, l.Stmt)
	l.replace, err = diff.OptionsOf(l.Stmt, sch, opt.Dialect.Zone, l.optionsAtStart())
	if err != nil {
		return err
	}
	l.replace.Accepted.SettleAccents(&opt.Dialect)
	// This fixes the merge horizon, so it must precede every request about contacts.
	l.oldIDs, err = diff.BeginOldIDs(ctx, l.Stmt, sch, &l.replace, l.ask, opt.DryRun || l.isPreflight)
	if err != nil {
		return err
	}
	if !opt.Dialect.ExactIDs {
		l.spellings = &diff.Spellings{Ask: l.ask, SeeksDecimals: true}
	}
	if err := l.prepareEffects(ctx, opt); err != nil {
		return err
	}
	if err := l.file.identify(opt.Options); err != nil {
		return err
	}
	if err := l.findInterrupted(ctx); err != nil {
		return err
	}
	// The file is read once more if it has changed since an interrupted run, and by the preflight of a load that may be refused.
	// A snapshot must know the keys of its last row before it writes the first.
	if l.cutOff != nil || opt.isSnapshot || exists && l.replace.MayAskForMeaning(event) {
		if err := l.file.makeRereadable(); err != nil {
			return err
		}
	}
	if err := l.spoolIfRefusable(ctx, event, exists); err != nil {
		return err
	}
	opt.OptionalKeys = l.optionalKeys(sch)
	opt.acceptance, opt.identifiers = l.replace.Accepted, l.eventIdentifiers(sch)
	if err := l.checkSameFile(ctx, sch, opt.Options); err != nil {
		return err
	}
	if l.mayAskAboutKeys(sch) && !l.dryRun && l.strict == nil {
		if err := l.file.makeRereadable(); err != nil {
			return err
		}
		if err := l.seekRepeatedKeys(ctx); err != nil {
			return err
		}
	}
	l.reader, err = l.file.openAll(opt.Options)
	if err != nil {
		return err
	}
	with, err := l.mappingOptions(ctx, sch)
	if err != nil {
		return err
	}
	l.mapping = newMapping(sch, l.Stmt, opt, l.file, l.reader, with)
	l.mapping.awaitCommitted = l.awaitCommitted
	if isUpload := l.began == 0; !isUpload { // a server's memory belongs to its data
		l.mapping.useKept = l.useKept
	}
	l.mapping.find = l.findContacts
	l.mapping.peek = l.peekContacts
	if !opt.Dialect.ExactIDs {
		l.mapping.findIDs = diff.FindIDs(l.ask, l.Stmt.Target.Name, false)
	}
	l.mapping.fit = l.fit
	if l.newLookup != nil {
		l.mapping.fit = l.createLookup
	}
	l.placePartitions(ctx, sch)
	if l.dryRun && l.dryRunSpool == nil {
		return l.beginComparison(ctx, sch, nil)
	}
	return l.start(ctx, sch)
}

// prepareEffects asks the server what triggers = false and dry_run need to know before the file is read.
func (l *loader) prepareEffects(ctx context.Context, opt options) error {
	l.dryRun = opt.DryRun || l.isPreflight
	if l.restarts || l.dryRunSpool != nil || l.isPreflight {
		return nil
	}
	l.keptOptOuts = keptOptOutsOf(l.Stmt)
	l.operation.running.Silent = opt.Silent
	if opt.Silent {
		if err := checkSilence(ctx, l.Client, l.Base); err != nil {
			return err
		}
	}
	if l.dryRun && l.newLookup == nil { // no segment reads a new look-up
		return l.askForCounts(ctx)
	}
	return nil
}

// start opens the load's record and restores its checkpoint.
func (l *loader) start(ctx context.Context, sch *schema.Schema) (err error) {
	err = l.begin(ctx, sch)
	if err != nil {
		return err
	}
	if err := l.checkSameBase(sch); err != nil {
		return err
	}
	l.report.before = int64(l.session.Rows)
	l.announced = uint64(len(l.session.Hashes))
	l.committed.blocks = l.session.In
	l.committed.rows = l.session.Rows
	l.committed.rejected = l.session.Rejected
	if l.dryRunSpool != nil {
		return nil
	}
	l.operation.begin(ctx, l.session.Key)
	l.rejects, err = openRejects(l.Stmt.RejectsTo, l.file.paths(), l.fileOf(), l.session.Rejected)
	return err
}

func (l *loader) close() {
	l.comparison.Close()
	if l.mapping != nil {
		l.mapping.repeats.close()
	}
	for _, r := range []rowReader{l.reader, l.firstReader} {
		if r != nil {
			_ = r.Close()
		}
	}
	if err := l.rejects.close(); err != nil {
		l.report.note(fmt.Sprintf("the list of rejected rows is not whole: %v", err))
	}
}

// columnsIn returns the columns that a list of COPY reads.
func columnsIn(list []ast.Assign) (out []string) {
	for _, n := range namesIn(list) {
		out = append(out, ast.Dotted(n.Parts))
	}
	return out
}

func namesIn(list []ast.Assign) (out []*ast.Name) {
	for _, a := range list {
		ast.Walk(a.X, func(x ast.Expr) bool {
			if n, ok := x.(*ast.Name); ok {
				out = append(out, n)
			}
			return true
		})
	}
	return out
}

// run drives the pipeline: one goroutine reads and maps, one announces, and several send. Each sender owns a subset of contacts
// and keeps file order, because the last row for an id must win and events with equal times must keep their order.
func (l *loader) run(ctx context.Context) error {
	failed := l.sendAll(ctx)
	if failed == nil {
		failed = ctx.Err()
	}
	if l.tally != nil && l.committed.blocks == l.mapped { // the tally holds only if all blocks committed
		l.report.compared(l.tally)
	}
	if failed == nil {
		_ = l.checkRepeatedKeys() // the dry run has asked already
		l.addWarnings()
		l.storeAnswers(ctx)
		l.rememberFolders(ctx)
		l.notePaddedKeys(ctx)
		if l.step != nil {
			l.step.hold(ctx, l.operation)
			return l.advance(ctx, nil, true)
		}
		var unended error
		l.report.triggers, unended = l.operation.end(ctx) // before advance, which would end it without returning the counts
		return cmp.Or(l.advance(ctx, nil, true), unended)
	}
	if errors.Is(failed, diff.ErrAllNew) {
		return failed
	}
	if l.announced == 0 || errors.Is(failed, errFileChanged) {
		return l.interrupted(failed)
	}
	// A run that was refused before its first write does not count as interrupted. But it must not hide an earlier interrupted run.
	isDone := l.comparison.Held() > 0 && !l.operation.wrote.Load() && !l.comparison.FollowsCutOff()
	// The checkpoint must be saved even after cancellation, because the next run resumes from it.
	last, stop := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer stop()
	if err := l.advance(last, nil, isDone); err != nil && !isUnreachable(err) {
		l.report.note(fmt.Sprintf("how far the load came could not be recorded: %v", err))
	}
	return l.interrupted(failed)
}

// storeAnswers keeps what the option accept has settled, so that the next load is not asked again.
func (l *loader) storeAnswers(ctx context.Context) {
	answers := l.replace.Accepted.Given()
	if l.comparedBy != nil {
		answers = l.comparedBy.replace.Accepted.Given()
	}
	fields := l.mapping.rows.FieldsOfAnswers(answers)
	if len(fields) == 0 {
		return
	}
	if _, err := l.Client.Fit(ctx, l.Base, l.Stmt.Target.Name, fields); err != nil {
		l.report.note("the answer of accept could not be stored: " + messageOf(err))
	}
}

// addWarnings adds warnings about input that may have been misinterpreted.
func (l *loader) addWarnings() {
	l.widening.tell(l.report)
	l.noteZones()
	l.noteNamedFolders()
	l.noteUnfilled()
	l.noteLackingParts()
	l.noteEmptyFiles()
	l.noteSameFile()
	if file, isOne := l.reader.(*tabular.Reader); isOne && file.OnlyHeader() {
		l.report.notes = append(l.report.notes, withOrRow(file.HeaderNotice(onlyLine)))
	} else if isOne && file.HeaderIsRow() {
		l.report.notes = append(l.report.notes, withOrRow(l.mapping.options.Dialect.HeaderNotice(topTaken)))
	}
	l.report.notes = slices.Concat(l.report.notes, tabular.NoticesOf(l.oldIDs.Notes()...), l.spellings.Notices(), l.reader.Notices())
}

func isUnreachable(err error) bool {
	var unreachable *client.ConnectError
	return errors.As(err, &unreachable)
}

// isRefusal says whether err is a client error (4xx) that a retry would not fix.
func isRefusal(err error) bool {
	var server *client.ServerError
	return errors.As(err, &server) && server.Status/100 == 4 && server.RetryAfter == 0
}

// interrupted adds advice on how to resume. Diagnostics and refusals carry their own advice.
func (l *loader) interrupted(err error) error {
	var known *diag.Error
	if errors.As(err, &known) || isRefusal(err) {
		return err
	}
	how := "run the statement once more to go on"
	if l.Stmt.Again {
		how += ", without AGAIN, which would begin from the first row"
	}
	if errors.Is(err, context.Canceled) {
		return diag.New(diag.Canceled, diag.Span{}, "the load was interrupted; at least %d rows of the file are in", l.report.before+l.report.stored).WithHint("%s", how)
	}
	l.report.note(how + ": no row counts twice")
	return err
}

func reason(bad tabular.RowError) string {
	if bad.Column != "" {
		return "column " + bad.Column + ": " + bad.Reason
	}
	return bad.Reason
}

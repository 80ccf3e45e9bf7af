// Package load owns COPY on the client's side: it reads a file, maps its rows and sends them block by
// block as a session that can be cut off and gone on with. A server runs it only for a file that
// was uploaded. It draws no progress itself and knows no command line.
package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/admission/yield"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Progress is told how far a load has come.
type Progress interface {
	Update(rows, done, total int64)
	Done()
}

// Config is one COPY … FROM.
type Config struct {
	Client   *client.Client
	Base     string
	Text     string // the statement, for places in errors
	Stmt     *ast.CopyFrom
	Progress Progress
	// Draw, if not nil, writes the tables in the report of a dry run.
	Draw func(w io.Writer, names []string, cells [][]string) error
}

// Copy carries out COPY … FROM. The report says what is in even if an error ended the load.
func Copy(ctx context.Context, cfg Config) (*Report, error) {
	file, report := &input{name: cfg.Stmt.File}, newReport()
	defer file.close()
	err := copyInput(ctx, cfg, file, report)
	if err != nil && report.empty() {
		return nil, err
	}
	return report, err
}

func copyInput(ctx context.Context, cfg Config, file *input, report *Report) error {
	defer cfg.Progress.Done()
	op := &operation{client: cfg.Client, base: cfg.Base}
	defer op.close()
	for second := false; ; second = true {
		l := newLoader(cfg, file, report, op)
		l.second = second
		err := l.load(ctx)
		if err != nil {
			op.endAfter(ctx, err, report)
		}
		if err != nil || l.tracer == nil || !l.tracer.finishes {
			return l.placed(err)
		}
		report.forgetRejected() // the second run tries them again
	}
}

func newLoader(cfg Config, file *input, report *Report, op *operation) *loader {
	return &loader{Config: cfg, file: file, report: report, operation: op, room: make(chan struct{}, roomMost/roomUnit), moved: make(chan struct{}, 1)}
}

// load is one run. After one that only finishes the blocks of a load that was cut off, a second one sends the rest.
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
		return l.foresee(ctx)
	}
	err := l.run(ctx)
	l.report.made = append(l.report.made, l.mapping.said()...)
	if t := l.tracer; t != nil && t.refusal != nil && l.report.good == 0 && (err == nil || l.stoppedAtRow && t.sameStatement) {
		l.report.forgetRejected()
		l.report.notes = nil
		return t.refusal
	}
	return err
}

// loader is one COPY under way.
type loader struct {
	Config
	reader  *tabular.Reader
	session *client.Load
	mapping *mapping
	rejects *rejectFile
	report  *Report

	operation *operation
	dryRun    bool
	counts    bool   // the dry run is to count what triggers would get
	uncounted string // why it does not, if that is to be said
	trial     *trial // nil unless this is the run that counts

	file         *input
	second       bool           // the run before has finished the blocks of a load that was cut off
	doubles      bool           // a row that is written twice counts twice
	event        schema.EventID // of the target when the run began; 0 if it is none
	tracer       *tracer        // nil for a load without a trace
	stoppedAtRow bool           // a row did not fit
	hasSought    bool           // the run has asked for the contacts of a block

	room chan struct{} // holds a place for each roomUnit of the blocks between reading and their end

	mu        sync.Mutex
	announced uint64        // blocks of which the server has the hash
	in        progress      // what is in for certain
	moved     chan struct{} // has room for one word that more is in
	content   content       // of the blocks that were read
	mapped    uint64        // blocks that were handed out, or are in from before
}

// settled waits until every block that was handed out is in.
func (l *loader) settled(ctx context.Context) error {
	for {
		l.mu.Lock()
		all := l.in.blocks >= l.mapped
		l.mu.Unlock()
		if all {
			return nil
		}
		select {
		case <-l.moved:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// progress is how much of the file is in, earlier runs included.
type progress struct {
	blocks, rows, rejected uint64
	trace                  trace // if the load has one
}

// stored returns how many rows of the file are in, or were read if the load has no trace.
func (l *loader) stored() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tracer != nil {
		return l.in.trace.Count
	}
	return int64(l.in.rows)
}

func (l *loader) placed(err error) error {
	var known *diag.Error
	if errors.As(err, &known) && known.Text == "" && known.Span != (diag.Span{}) {
		return known.In(l.Text)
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
	if opt.allowEmpty {
		return diag.New(diag.Invalid, l.Stmt.File.At, "allow_empty is for a segment or a list; COPY removes nothing").WithHint("leave it out")
	}
	if err := l.prepareEffects(ctx, opt); err != nil {
		return err
	}
	if l.file.isStream() && !l.dryRun { // whether it must be read twice is to be known before it is read
		if err = l.find(ctx); err == nil && l.doubles && !l.isBlank() && !l.Stmt.Again {
			err = l.file.keep()
		}
		if err != nil {
			return err
		}
	}
	if l.reader, err = l.file.open(opt.Options); err != nil {
		return err
	}
	if l.mapping, err = newMapping(ctx, l.Client, l.Base, l.Stmt, opt, l.file, l.reader); err != nil {
		return err
	}
	l.mapping.settled, l.mapping.find, l.mapping.fit = l.settled, l.findContacts, l.fit
	if l.dryRun && l.trial == nil {
		return nil
	}
	return l.start(ctx)
}

// prepareEffects asks the server what triggers = false and dry_run need to know before the file is read.
func (l *loader) prepareEffects(ctx context.Context, opt options) error {
	if l.dryRun = opt.DryRun; l.second || l.trial != nil {
		return nil
	}
	if l.operation.running.Silent = opt.Silent; opt.Silent {
		if err := checkSilence(ctx, l.Client, l.Base); err != nil {
			return err
		}
	}
	if l.dryRun {
		return l.askForCounts(ctx)
	}
	return nil
}

// start finds out where the run begins.
func (l *loader) start(ctx context.Context) (err error) {
	if l.session == nil {
		if err = l.find(ctx); err != nil {
			return err
		}
	}
	if err = l.begin(ctx); err != nil {
		return err
	}
	if err = l.checkOtherLoads(ctx); err != nil {
		return err
	}
	listed := l.session.Rejected
	if l.tracer != nil {
		listed = l.startTraced()
	} else {
		l.report.before = int64(l.session.Rows)
	}
	l.announced = uint64(len(l.session.Hashes))
	l.in.blocks, l.in.rows, l.in.rejected = l.session.In, l.session.Rows, l.session.Rejected
	if l.trial != nil {
		return nil
	}
	l.operation.begin(ctx, l.session.Key)
	l.rejects, err = openRejects(l.Stmt.RejectsTo, l.Stmt.File, listed)
	return err
}

func (l *loader) close() {
	if l.reader != nil {
		_ = l.reader.Close()
	}
	if err := l.rejects.close(); err != nil {
		l.report.notes = append(l.report.notes, fmt.Sprintf("the list of rejected rows is not whole: %v", err))
	}
}

// columnsIn returns the columns that a list of COPY reads.
func columnsIn(list []ast.Assign) (out []string) {
	for _, a := range list {
		ast.Walk(a.X, func(x ast.Expr) bool {
			if n, ok := x.(*ast.Name); ok {
				out = append(out, ast.Dotted(n.Parts))
			}
			return true
		})
	}
	return out
}

// openFile opens the file that COPY names, relative to the folder the client runs in.
func openFile(name *ast.Literal, opt tabular.Options) (*tabular.Reader, error) {
	r, err := tabular.Open(name.Text, opt)
	if err == nil {
		return r, nil
	}
	if errors.Is(err, os.ErrNotExist) {
		dir, _ := os.Getwd()
		e := diag.New(diag.Invalid, name.At, "there is no file %s", name.Text)
		if near, ok := nearFile(name.Text); ok {
			return nil, e.WithHint("did you mean '%s'?", near)
		}
		return nil, e.WithHint("paths are relative to %s, where this client runs", dir)
	}
	return nil, unreadable(name, err)
}

// unreadable is the error of a file that is not what it should be.
func unreadable(name *ast.Literal, err error) *diag.Error {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return diag.New(diag.Invalid, name.At, "the file %s is cut off: it ends in the middle", name.Text).
			WithHint("fetch or write it once more; a copy that was still under way looks like this")
	}
	var known *tabular.Problem
	if errors.As(err, &known) {
		return diag.New(diag.Invalid, name.At, "%s cannot be read: %v", name.Text, known).WithHint("%s", known.Do)
	}
	e := diag.New(diag.Invalid, name.At, "the file cannot be read: %v", err)
	if how, ok := wayOut(err.Error()); ok {
		return e.WithHint("%s", how)
	}
	return e.WithHint("COPY reads CSV, .tsv, .xlsx, JSON, NDJSON, Parquet and Arrow, each also as .gz or .zst")
}

// nearFile returns a file of the same folder whose name is nearly the one that was written.
func nearFile(path string) (string, bool) {
	entries, err := os.ReadDir(filepath.Dir(path))
	if err != nil {
		return "", false
	}
	var names []string
	for _, e := range entries {
		if !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	near, ok := diag.Suggest(filepath.Base(path), names)
	return filepath.Join(filepath.Dir(path), near), ok
}

// block is one block of the file, mapped and ready to be sent.
type block struct {
	number   uint64
	hash     uint64
	source   int64 // rows of the file
	tried    int64 // those of them that were not in before
	good     int64
	first    int64    // number of the first source row
	target   string   // where it goes (client.Block)
	parts    [][]byte // the change that each sender sends, empty for one that has none of its rows; of a look-up its rows
	schema   uint64
	rejected []tabular.RowError
	read     int64
	total    int64
	trace    trace // of the load once the block is in, if it has one
	err      error // the file cannot be read on, or a row stops the load
}

// run reads and maps on one goroutine, announces on a second and sends on several, each in the file's order and each
// its own contacts: the last row of an id must win, and events of equal time keep their order.
func (l *loader) run(ctx context.Context) error {
	failed := l.sendAll(ctx)
	if failed == nil {
		failed = ctx.Err()
	}
	if failed == nil && l.tracer != nil && l.tracer.finishes {
		return l.advance(ctx, nil, false)
	}
	if failed == nil {
		l.notice()
		var unended error
		l.report.triggers, unended = l.operation.end(ctx) // first, for only then are they counted
		return cmp.Or(l.advance(ctx, nil, true), unended)
	}
	if l.announced == 0 {
		return l.interrupted(failed)
	}
	// What is in is recorded even if the load was interrupted: the next run goes on behind it.
	last, stop := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer stop()
	if err := l.advance(last, nil, false); err != nil && !isUnreachable(err) {
		l.report.notes = append(l.report.notes, fmt.Sprintf("how far the load came could not be recorded: %v", err))
	}
	return l.interrupted(failed)
}

// notice tells what the file may have been meant to say otherwise.
func (l *loader) notice() {
	for _, name := range l.reader.Unfilled(l.mapping.options.Keys) {
		l.report.notes = append(l.report.notes, "no row of the file has a value for "+phrase.Name(name))
	}
	if l.reader.OnlyHeader() {
		l.report.notes = append(l.report.notes, onlyTop)
	} else if l.reader.HeaderIsRow() {
		l.report.notes = append(l.report.notes, topTaken)
	}
	l.report.notes = append(l.report.notes, l.reader.Notes()...)
}

// sendAll sends the blocks that are not in yet. Nothing of the load runs when it returns.
func (l *loader) sendAll(ctx context.Context) error {
	var others sync.WaitGroup
	defer others.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	read, ready := make(chan block, announceMost), make(chan block, announceMost)
	others.Go(func() { l.readAll(ctx, read) })
	others.Go(func() { l.announceAll(ctx, read, ready) })
	return l.takeAll(ctx, ready)
}

func isUnreachable(err error) bool {
	var unreachable *client.ConnectError
	return errors.As(err, &unreachable)
}

// isRefusal says whether the server would refuse the same again.
func isRefusal(err error) bool {
	var server *client.ServerError
	return errors.As(err, &server) && server.Status/100 == 4 && server.RetryAfter == 0
}

// interrupted says of a load that was cut off how it goes on. A load that stopped for its file's sake
// says that itself.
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
		return diag.New(diag.Canceled, diag.Span{}, "the load was interrupted; %d rows of the file are in", l.stored()).WithHint("%s", how)
	}
	l.report.notes = append(l.report.notes, how+": no row counts twice")
	return err
}

// announceMost is how many blocks are announced at most at once; announceFirst at the beginning, doubled each time.
const (
	announceMost  = 64
	announceFirst = 4
)

// announceAll tells the server which blocks come next before they are sent, as many at once as have been
// read: while one is sent the next is announced, so it costs no time.
func (l *loader) announceAll(ctx context.Context, read <-chan block, ready chan<- block) {
	defer close(ready)
	most := announceFirst
	for b := range read {
		waiting := []block{b}
		for more := true; more && len(waiting) < most && b.err == nil; {
			select {
			case next, ok := <-read:
				if more = ok; ok {
					waiting, b = append(waiting, next), next
				}
			default:
				more = false
			}
		}
		most = min(2*most, announceMost)
		err := l.announce(ctx, waiting)
		for _, b := range waiting {
			if err != nil {
				b = block{err: err}
			}
			if !send(ctx, ready, b) || err != nil {
				return
			}
		}
	}
}

// announce announces the blocks that were not announced before.
func (l *loader) announce(ctx context.Context, blocks []block) error {
	var hashes []uint64
	for _, b := range blocks {
		if b.err == nil && b.number >= l.announced {
			hashes = append(hashes, b.hash)
			if l.tracer != nil {
				l.tracer.announce(&b)
			}
		}
	}
	if len(hashes) == 0 {
		return nil
	}
	// An announcement is not given up half-way: what is recorded after an interruption builds on it.
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), announceWithin)
	defer stop()
	return l.advance(ctx, hashes, false)
}

// announceWithin is how long an announcement may take.
const announceWithin = 30 * time.Second

// advance announces blocks and records what is in.
func (l *loader) advance(ctx context.Context, hashes []uint64, done bool) (err error) {
	l.mu.Lock()
	in := l.in
	l.mu.Unlock()
	whole := uint64(0)
	if done {
		whole = l.content.sum()
	}
	var trace []byte
	if l.tracer != nil {
		if trace, err = l.traceOf(ctx, in.trace, done); err != nil {
			return err
		}
	}
	err = l.Client.AdvanceLoad(ctx, l.Base, &client.Advance{
		Key: l.session.Key, Producer: l.session.Producer, From: l.announced, Hashes: hashes,
		In: in.blocks, Rows: in.rows, Rejected: in.rejected, Done: done, Content: whole, Trace: trace,
	})
	if err == nil {
		l.announced += uint64(len(hashes))
	}
	return err
}

// readAll hands out the blocks that are not in yet.
func (l *loader) readAll(ctx context.Context, out chan<- block) {
	defer close(out)
	defer func() { // in a server, no upload may end the program
		if cause := recover(); cause != nil {
			send(ctx, out, block{err: diag.New(diag.Internal, diag.Span{}, "reading the file ended in a bug of Muster: %v", cause)})
		}
	}()
	var pacer yield.Pacer
	for number := uint64(0); ; number++ {
		l.mapped = number
		if l.tracer != nil && l.tracer.finishes && number == uint64(len(l.session.Hashes)) {
			return
		}
		b, err := l.reader.Next()
		if errors.Is(err, io.EOF) {
			if number < uint64(len(l.session.Hashes)) {
				send(ctx, out, block{err: l.changed(int64(number)*tabular.BatchRows+1, "ends before row")})
			}
			return
		}
		if err != nil {
			known := unreadable(l.Stmt.File, err)
			if number > 0 {
				known.Msg += fmt.Sprintf("; the first %d rows are in", int64(number)*tabular.BatchRows)
			}
			send(ctx, out, block{err: known})
			return
		}
		pacer.Yield() // reading runs seconds ahead, and the answers of the senders must not wait for it
		l.content.add(b.Hash)
		l.report.see(b)
		next, skip := l.prepare(ctx, number, b)
		if skip {
			continue
		}
		if !l.enter(ctx, &next) || !send(ctx, out, next) || next.err != nil {
			return
		}
	}
}

// The memory that blocks take between reading and their end is bounded: with a slow server many wait.
const (
	roomMost = 96 << 20
	roomUnit = 256 << 10
)

// places returns how many places of the loader's room a block takes.
func (b *block) places() int {
	size := 0
	for _, part := range b.parts {
		size += len(part)
	}
	return min(size, roomMost-1)/roomUnit + 1
}

// enter waits until there is room for a block, which take gives back.
func (l *loader) enter(ctx context.Context, b *block) bool {
	for range b.places() {
		select {
		case l.room <- struct{}{}:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

func send(ctx context.Context, out chan<- block, b block) bool {
	select {
	case out <- b:
		return true
	case <-ctx.Done():
		return false
	}
}

// prepare maps a block. One that was announced before must be the same still; one that is in is skipped.
func (l *loader) prepare(ctx context.Context, number uint64, b *tabular.Batch) (next block, skip bool) {
	if l.tracer == nil && number < uint64(len(l.session.Hashes)) && l.session.Hashes[number] != b.Hash {
		return block{err: l.changed(b.First, "has other rows from row")}, false
	}
	if number < l.session.In {
		return block{}, true
	}
	next = block{number: number, hash: b.Hash, source: int64(b.Source), tried: int64(b.Source), first: b.First}
	next.read, next.total = l.reader.Progress()
	if l.tracer != nil {
		l.prepareTraced(ctx, b, &next)
	} else {
		l.mapBlock(ctx, b, &next)
	}
	return next, false
}

// mapBlock fills a block with rows. Rows that were rejected when the block was announced do not stop it now.
func (l *loader) mapBlock(ctx context.Context, b *tabular.Batch, next *block) {
	next.err = l.mapping.block(ctx, b, next)
	if next.err == nil && len(next.rejected) > 0 && !l.Stmt.SkipBad && (l.tracer == nil || !l.tracer.finishes) {
		next.err, l.stoppedAtRow = l.badRow(next.rejected[0], b.First), true
	}
}

func (l *loader) changed(row int64, how string) error {
	return diag.New(diag.Conflict, l.Stmt.File.At, "a load of this file was cut off after %d rows, and the file has changed since: it %s %d on", l.stored(), how, row).
		WithHint("give back the file as it was to go on, or write AGAIN to load this one from its first row")
}

func (l *loader) badRow(bad tabular.RowError, first int64) error {
	in := "no row is in"
	if l.tracer != nil && l.tracer.read.Rows >= first {
		in = fmt.Sprintf("%d rows of the file are in", l.tracer.read.Count)
	} else if first > 1 {
		in = fmt.Sprintf("the %d rows before row %d are in", first-1, first)
	}
	e := diag.New(diag.Invalid, l.Stmt.File.At, "%s of %s does not fit: %s; %s", bad.Where(), l.Stmt.File.Text, reason(bad), in)
	if how, ok := wayOut(bad.Reason); ok {
		return e.WithHint("%s", how)
	}
	const mend = "fix the row and run the statement again, which goes on there, or write ON ERROR SKIP"
	if by := l.reader.Separator(); by != "" && strings.HasPrefix(bad.Reason, "the row has ") {
		return e.WithHint("the fields were separated by %s, and one that holds it stands in quotes; if others separate them write WITH (delimiter = '…'), else %s", by, mend)
	}
	return e.WithHint(mend)
}

// wayOut says where to write what the reason of an error names. Where it names an option no row has to be mended.
func wayOut(reason string) (string, bool) {
	for _, name := range tabular.DialectOptions() {
		if strings.Contains(reason, " "+name+" = '") {
			return fmt.Sprintf("write it behind the file's name: WITH (%s = '…')", name), true
		}
	}
	return "", false
}

func reason(bad tabular.RowError) string {
	if bad.Column != "" {
		return "column " + bad.Column + ": " + bad.Reason
	}
	return bad.Reason
}

// take counts a block that is in; w is what it did, nil if none of its rows was sent.
func (l *loader) take(b block, w *client.Written) error {
	rejected := uint64(len(b.rejected))
	if w != nil {
		l.report.created = b.creates()
		l.report.add(w)
		rejected += w.Rejected
	}
	if err := l.rejects.write(l.tracer.unlisted(b.rejected)); err != nil {
		return fmt.Errorf("the file for rejected rows cannot be written: %w", err)
	}
	l.report.count(b)
	l.mu.Lock()
	l.in.blocks++
	l.in.rows += uint64(b.source)
	l.in.rejected += rejected
	l.in.trace = b.trace
	l.mu.Unlock()
	select {
	case l.moved <- struct{}{}:
	default:
	}
	for range b.places() {
		<-l.room
	}
	l.Progress.Update(l.report.read, b.read, b.total)
	return nil
}

// wire returns a block that is about to be sent.
func (l *loader) wire(b block, change []byte) client.Block {
	l.operation.wrote.Store(true)
	return client.Block{Target: b.target, Producer: l.session.Producer, Number: b.number, Schema: b.schema, Change: change, Silent: l.operation.running.Silent}
}

// inOrder says whether a block has to be in before the next one is sent: rows of look-ups are all in one place.
func (b *block) inOrder() bool { return strings.HasPrefix(b.target, "lookups/") }

// creates names what a block creates.
func (b *block) creates() string {
	if b.inOrder() {
		return "row"
	}
	return "contact"
}

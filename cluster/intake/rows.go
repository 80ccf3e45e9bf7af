package intake

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/internal/usererror"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// maxReported is how many rejected rows an answer lists; all are counted.
const maxReported = 1000

// Request is a batch of rows of contacts, of one event type, of one type of objects or of a look-up. Each
// column goes to the attribute, property or column of its name; contacts need id, events contact and time, objects
// contact and id, look-ups their key.
type Request struct {
	Base      string
	Target    string // contacts, an event type, a type of objects, or a look-up
	Event     bool   // Target is an event type
	Object    bool   // Target is a type of objects
	Lookup    bool   // Target is a look-up
	Body      io.Reader
	Size      int64 // of Body in bytes; at most 0 if that is not known
	Options   tabular.Options
	BatchKey  string // an optional idempotency key
	KeyOfBody bool   // BatchKey is a hash of the body, so it cannot be reused with other rows
	// Bulk overlaps writing with reading. Errors then say less precisely which rows were stored. It is ignored with a BatchKey.
	Bulk bool
	// FindsPlainIDs has exact ids that are not stored find their plain forms, as those of statements do. New ones stay as they are.
	FindsPlainIDs bool

	By           string        // the attribute by which rows find their contacts; empty: they have ids
	Permit       finder.Permit // of the plans that find them
	OnlyEmpty    bool          // a row of contacts sets only the attributes that are null
	OnlyExisting bool          // a row of contacts creates none
	OnlyNew      bool          // a row of contacts changes none that exists

	// ReusesIDs has a row create its contact again, even if that was merged away or erased. A COPY has an option for it.
	ReusesIDs bool
	// ConfirmsFollowing asks for Result.ReuseIDs. The manual of release 0.3.0 tells programs to look for that, and its client libraries
	// warn of every batch without it.
	ConfirmsFollowing bool
	// Time is the column that says when a row of contacts or objects was made, so that an older one overwrites nothing. It may be empty.
	Time string
	// RejectsUndeclared rejects the rows with a key of JSON that the table lacks and cannot get. Otherwise such a key fails the batch.
	RejectsUndeclared bool

	Copy *Copy // nil unless the rows are those of a COPY, which has no BatchKey

	Effects write.Effects
	Counted bool       // report trigger deliveries even for a batch that needs only one write
	Step    *node.Step // is held where the rows take several writes, and ended by the caller; may be nil
}

// RowError is a row that was rejected.
type RowError struct {
	Row    int64  `json:"row"`            // from 1
	Line   int64  `json:"line,omitempty"` // in formats with lines
	Column string `json:"column,omitempty"`
	Reason string `json:"reason"`
	// Question is set if the row has several readings. It is shared by the rows that one answer lets in.
	Question *diag.Question `json:"question,omitempty"`
}

// Result is the outcome of a batch.
type Result struct {
	Rows       int64  `json:"rows"`    // received, including rejected ones
	Created    uint64 `json:"created"` // contacts; of a look-up, as Updated, its rows
	Updated    uint64 `json:"updated"`
	Events     uint64 `json:"events"`
	Duplicates uint64 `json:"duplicates"`
	Objects    uint64 `json:"objects,omitempty"`  // created or changed
	Repeated   uint64 `json:"repeated,omitempty"` // rows that an earlier attempt already stored
	Missing    uint64 `json:"missing,omitempty"`  // rows of contacts that do not exist and were not to be created
	Skipped    uint64 `json:"skipped,omitempty"`  // rows of contacts that exist and were only to be created
	Outdated   uint64 `json:"outdated,omitempty"` // rows that a later write has overtaken, in whole or in part
	Removed    uint64 `json:"removed,omitempty"`  // events that a COPY has replaced or removed
	Filtered   int64  `json:"filtered,omitempty"` // rows that the WHERE of a COPY has left out
	Erased     int64  `json:"erased,omitempty"`   // rows of erased contacts that were left out
	Lifted     uint64 `json:"lifted,omitempty"`   // contacts whose withdrawn consent the rows have made true again
	// KeptOptOuts counts the cells of a COPY that its option keep_opt_outs has left out.
	KeptOptOuts uint64     `json:"kept_opt_outs,omitempty"`
	Rejected    int64      `json:"rejected"`
	Errors      []RowError `json:"errors,omitempty"` // of the first rejected rows
	// Questions has an entry for each kind of ambiguity for which rows were rejected.
	Questions []*diag.Question `json:"questions,omitempty"`

	New     []Typed           `json:"new,omitempty"`
	Widened []Typed           `json:"widened,omitempty"`
	Renamed map[string]string `json:"renamed,omitempty"`  // columns matched ignoring case: COUNTRY to country
	LeftOut []string          `json:"left_out,omitempty"` // columns that nothing is stored for
	Notes   []string          `json:"notes,omitempty"`    // why, and how cells were read that could be read otherwise

	// ReuseIDs is false if the rows were asked to follow merges and erasures, and did. Otherwise it is absent.
	ReuseIDs *bool `json:"reuse_ids,omitempty"`

	DryRun   bool               `json:"dry_run,omitempty"` // nothing was stored
	Triggers *protocol.Triggers `json:"triggers,omitempty"`

	// Table is the table that a load's block writes to, for the audit log.
	Table string `json:"-"`
}

// Ingest writes a batch. Bad rows are rejected individually; the others are durable and applied when it returns. On error, a
// non-nil result counts what is known to be stored.
func (w *Writer) Ingest(ctx context.Context, req Request) (*Result, error) {
	stmt := req.statement()
	if err := w.checkTarget(&req); err != nil {
		return nil, err
	}
	in := &upload{Writer: w, base: req.Base, step: req.Step, stmt: stmt, key: req.BatchKey, ownKey: req.KeyOfBody, dialect: req.Options.Dialect, total: &Result{}}
	in.rejectsUndeclared = req.RejectsUndeclared
	in.dryRun = req.Effects.DryRun
	if !in.dialect.ExactIDs || req.FindsPlainIDs {
		in.findIDs = diff.FindIDs(in.ask, req.Target, in.dialect.ExactIDs)
		in.spellings = &diff.Spellings{Ask: in.ask, SeeksDecimals: req.Copy != nil || req.Bulk, MayHaveDecimals: in.mayHaveDecimals}
	}
	endCopy, err := in.beginCopy(ctx, &req) // first, so that a wrong option is refused before the client sends rows
	if err != nil {
		return nil, err
	}
	defer endCopy()
	if err := in.beginFollowing(ctx, &req); err != nil {
		return nil, err
	}
	ctx, err = in.resolving(ctx, &req)
	if err != nil {
		return nil, err
	}
	if err := in.examineForElements(ctx, &req); err != nil {
		return nil, err
	}
	ctx, lifts := consent.CountLifts(ctx)
	if sch, err := w.store.Schema(req.Base); err == nil && req.Options.Format == tabular.CSV { // else the first batch reports the error
		req.Options = ingest.ReadInto(req.Options, sch, stmt)
	}
	r, done, err := w.ReadRows(req.Body, req.Options)
	if err != nil {
		return nil, Unreadable(err)
	}
	defer r.Recycle() // after done; nothing here outlives the request
	defer done()
	in.reader = r
	f := finder.New(w.node)
	defer f.Close()
	in.find = req.findWith(f)
	in.findsFormerHolders = !req.ReusesIDs
	if req.Bulk {
		in.backlog = &backlog{}
		in.backlog.changed.L = &in.backlog.mu
	}
	err = in.readAll(ctx)
	// Queued writes must finish even after a read error, so that the counts are right. A write error wins because it concerns earlier
	// rows.
	err = cmp.Or(in.drain(), err)
	if err == nil {
		err = in.finishCopy(ctx)
	}
	in.countUnplacedIDConflicts()
	in.total.Lifted = lifts.Contacts()
	if err != nil {
		return in.total, in.partialWriteError(err)
	}
	in.report()
	if in.total.Erased > 0 {
		in.total.Notes = append(in.total.Notes, phrase.Counted(uint64(in.total.Erased), "row")+" left out: "+diff.ReasonErased)
	}
	if in.total.Lifted > 0 {
		in.total.Notes = append(in.total.Notes, protocol.LiftedConsents(in.total.Lifted, req.Effects.DryRun))
	}
	return in.total, nil
}

// ReadRows returns a reader whose memory is charged to the node. On success the caller must call done.
func (w *Writer) ReadRows(body io.Reader, opt tabular.Options) (r *tabular.Reader, done func(), err error) {
	memory := w.node.NewUpload()
	opt.Account = memory
	opt.Unhashed = true // only a load compares the hashes of batches
	r, err = tabular.NewReader(body, opt)
	if err != nil {
		memory.Close()
		return nil, nil, err
	}
	return r, func() {
		_ = r.Close()
		memory.Close()
	}, nil
}

func (in *upload) readAll(ctx context.Context) error {
	for number := uint64(0); ; number++ {
		b, err := in.reader.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return Unreadable(err)
		}
		if err := cmp.Or(in.batch(ctx, b, number), in.checkRejectionRate()); err != nil {
			return err
		}
	}
}

// maxRefused is the number of rejected rows after which a mostly invalid body is abandoned. Rejecting a row costs more than
// storing it, and a few compressed bytes can expand to millions of rows.
const maxRefused = 100_000

// checkRejectionRate returns an error if more than maxRefused rows, and at least nine in ten, were rejected.
func (in *upload) checkRejectionRate() error {
	if t := in.total; t.Rejected <= maxRefused || t.Rejected < t.Rows/10*9 {
		return nil
	}
	first := in.total.Errors[0]
	return diag.New(diag.Invalid, diag.Span{}, "nearly no row fits, so the others were not read; of row %d: %s", first.Row, first.Reason).
		WithHint("fix them and send all of them again")
}

// partialWriteError extends an error with how many rows were stored before it.
func (in *upload) partialWriteError(err error) error {
	if in.total.Rows == 0 && !in.begun {
		return err
	}
	if in.compared.Held() > 0 { // rows were buffered, so the stored ones are not a prefix
		in.total.Rows = 0
		in.total.Rejected = 0
		in.torn = in.torn || in.total.Events+in.total.Removed > 0
	}
	if errors.Is(err, diff.ErrUnclear) { // its message already says that nothing was stored
		return err
	}
	known := usererror.Of(err, "request")
	said := *known
	switch {
	case in.total.Rows == 0 && !in.torn:
		said.Msg += "; no row is in"
		return errors.Join(&said, err)
	case in.total.Rows == 0:
		said.Msg += "; some of the rows are in"
	default:
		said.Msg += fmt.Sprintf("; the first %d rows are in", in.total.Rows)
		if in.total.Rejected > 0 {
			said.Msg += fmt.Sprintf(", but for %d that do not fit", in.total.Rejected)
		}
		if in.torn {
			said.Msg += ", and some of those behind them"
		}
	}
	if in.key == "" && (in.torn || in.total.Rejected < in.total.Rows) {
		return errors.Join(said.AfterChanges(in.retryHint(known)), err)
	}
	said.Hint = in.retryHint(known)
	return errors.Join(&said, err)
}

// retryHint returns advice on retrying after a partial write without storing any row twice.
func (in *upload) retryHint(cause *diag.Error) string {
	const withKey = "a batch that has a Muster-Batch header from the start can be sent again without counting twice"
	behind := fmt.Sprintf("send only the rows behind the first %d", in.total.Rows)
	hint := cause.Hint + "; "
	if cause.Hint == "" || strings.Contains(cause.Hint, "again") { // that hint assumes that nothing was stored
		hint = ""
	}
	switch {
	case in.compared != nil && !in.storesAll && (in.torn || in.total.Rows > 0) && cause.Code != diag.Limit:
		return hint + "run the COPY again: it stores only what is not in yet"
	case cause.Code == diag.Limit && !in.torn && in.compared.Held() == 0:
		return behind + ", in several batches, each with a key of its own if it has one"
	case in.key != "" || in.total.Rejected == in.total.Rows && !in.torn:
		return cause.Hint
	case in.torn:
		return hint + "events that are in count twice if they are sent once more; " + withKey
	}
	return hint + behind + ", or events count twice; " + withKey
}

// Unreadable wraps err as the diagnostic for a malformed body.
func Unreadable(err error) error {
	var known *diag.Error
	var problem *tabular.Problem
	switch {
	case errors.As(err, &known):
		return err
	case errors.As(err, &problem):
		known = diag.New(diag.Invalid, diag.Span{}, "the rows cannot be read: %v", problem).WithHint("%s", problem.Do)
	case errors.Is(err, tabular.ErrTooLarge):
		known = diag.New(diag.Limit, diag.Span{}, "%v", err).WithHint("send the rows in several batches")
	default:
		known = diag.New(diag.Invalid, diag.Span{}, "the rows cannot be read: %v", err).WithHint("fix them and send all of them again")
	}
	return errors.Join(known, err)
}

// upload holds the state of one request, which may span several tabular batches.
type upload struct {
	*Writer
	base  string
	step  *node.Step
	stmt  *ast.CopyFrom
	key   string
	total *Result // of what is written
	begun bool    // a batch was about to be written
	torn  bool    // the failed batch may be partly stored

	rejectsUndeclared bool // as in Request
	dryRun            bool

	ownKey bool     // Request.KeyOfBody
	hashes []uint64 // scratch space for row hashes

	oldIDs    *diff.OldIDs    // nil unless the rows follow earlier merges and erasures
	spellings *diff.Spellings // nil if ids are matched only as they are written
	compared  *diff.Load      // nil unless the rows are compared with the stored ones
	storesAll bool            // compared only remembers them for later parts

	idConflicts []change.Rejection // of writes, until they are counted

	backlog *backlog // for a bulk upload; until it is drained, total includes queued rows

	find               ingest.Find
	findsFormerHolders bool
	findIDs            ingest.FindIDs
	reader             *tabular.Reader
	dialect            tabular.Dialect
	rows               *ingest.Import // nil before the first batch
	sch                *schema.Schema // under which the last batch was mapped
}

func (in *upload) batch(ctx context.Context, b *tabular.Batch, number uint64) error {
	res, err := in.mapBatch(ctx, b)
	if err != nil {
		return err
	}
	stages := diff.Stages{OldIDs: in.oldIDs, Spellings: in.spellings, Suppressed: in.findSuppressed, Comparison: in.compared}
	if !in.dryRun {
		if err := in.keepOrder(ctx, in.sch, res.Part); err != nil {
			return err
		}
		stages.OptOuts = in.ask
		stages.Target = in.stmt.Target.Name
		stages.Flush = func(context.Context) error { return in.drain() }
	}
	staged, err := stages.Run(ctx, b, &res, in.rows.Plan())
	if err != nil {
		return err
	}
	res.Part = staged.Write
	if track, isTrack := res.Part.(*change.Track); isTrack && in.compared == nil {
		track.IDCheck = in.rows.Plan().IDCheck
		if in.findsFormerHolders && in.stmt.By != nil && track.EventIDs != nil {
			attr, _ := in.sch.Attr(ast.Dotted(in.stmt.By.Parts))
			if err := finder.KeepOwnersOfIDs(ctx, in.node, in.sch, attr, track, res.SoughtValues(b)); err != nil {
				return err
			}
		}
	}
	if err := in.write(ctx, b, &res, number); err != nil {
		return err
	}
	in.rejectIDConflicts(b, &res)
	// A rejected row fails a COPY over PostgreSQL's protocol. Erased contacts are counted separately, so that one erasure does not
	// break every later load.
	withErased := len(res.Rejected)
	res.Rejected = slices.DeleteFunc(res.Rejected, func(row tabular.RowError) bool { return row.Reason == diff.ReasonErased })
	in.total.Erased += int64(withErased - len(res.Rejected))
	in.count(int64(b.Source), res.Rejected)
	in.total.Filtered += int64(len(res.Filtered))
	return nil
}

// ask is for the questions that need no other role than writing.
func (in *upload) ask(ctx context.Context, q *diff.Question) (*diff.Answer, error) {
	return in.Compare(ctx, in.base, q)
}

// write stores a batch's valid rows.
func (in *upload) write(ctx context.Context, b *tabular.Batch, res *ingest.Result, number uint64) error {
	in.begun = true
	switch {
	case res.Lookup != nil:
		return in.writeLookup(in.step.Context(ctx), res.Lookup)
	case res.Part == nil:
		return nil
	case in.key == "" && in.backlog != nil && (number > 0 || b.Full): // the only batch is one write, and so one step
		return in.enqueue(in.step.Context(ctx), res.Part, placesOfCheckedEvents(b, res))
	case in.key == "":
		return in.writePart(ctx, res.Part, node.Batch{})
	}
	again, err := in.splitByRound(ctx, b, res, number)
	formerIDs := in.oldIDs.FormerIDs(b, res)
	if len(again) > 1 || formerIDs != nil {
		in.step.Hold(in.sch)
	}
	for _, s := range again {
		if err == nil {
			err = in.writeRound(ctx, s, formerIDs)
		}
		if err == nil && in.stmt.By != nil { // the value that has found a contact may move to another
			err = node.NoteBatchElsewhere(ctx, in.node, in.sch, s.part, s.as)
		}
	}
	return err
}

// writePart writes rows, deduplicated by as unless that is zero.
func (in *upload) writePart(ctx context.Context, part change.Part, as node.Batch) error {
	return in.writeChange(ctx, &change.Change{Parts: []change.Part{part}}, as)
}

// writeChange is writePart for a whole change.
func (in *upload) writeChange(ctx context.Context, ch *change.Change, as node.Batch) error {
	return in.noteWrite(in.store.Write(in.step.Context(ctx), in.sch, ch, as))
}

// noteWrite records the outcome of a write, and returns its error.
func (in *upload) noteWrite(done node.Written, err error) error {
	if err != nil {
		var known *diag.Error
		unknown := !errors.As(err, &known) || known.Code == diag.Canceled || known.Reason == diag.OutcomeUnknown // the write may have committed
		in.torn = in.torn || unknown || done.Created+done.Updated+done.Events+done.Objects+done.Removed+done.Repeated > 0
		in.countWritten(node.Written{Result: change.Result{Created: done.Created, Updated: done.Updated, Events: done.Events, Objects: done.Objects}})
		return err
	}
	in.countWritten(done)
	return nil
}

// countWritten adds a write's result to the totals and metrics.
func (in *upload) countWritten(done node.Written) {
	done.Rejected = in.takeIDConflicts(done.Rejected)
	in.wrote(done.Result, len(done.Rejected))
	in.countRefused(done.Rejected)
	in.total.Objects += done.Objects
	in.total.Created += done.Created
	in.total.Updated += done.Updated
	in.total.Events += done.Events
	in.total.Duplicates += done.Duplicates
	in.total.Repeated += done.Repeated
	in.total.Missing += done.Missing
	in.total.Skipped += done.Skipped
	in.total.Outdated += done.Outdated
	in.total.Removed += done.Removed
	in.total.Erased += int64(done.Erased)
}

func (in *upload) count(rows int64, rejected []tabular.RowError) {
	in.total.Rows += rows
	in.total.Rejected += int64(len(rejected))
	in.wrote(change.Result{}, len(rejected))
	for _, r := range rejected {
		if len(in.total.Errors) < maxReported {
			in.total.Errors = append(in.total.Errors, RowError{r.Row, r.Line, r.Column, r.Reason, r.Question})
		}
	}
}

// producerOf derives a producer id from a key. With 128 bits, collisions are negligible.
func producerOf(kind string, sch *schema.Schema, key string) command.ProducerID {
	text := fmt.Sprintf("%s\x00%d\x00%s", kind, sch.OriginID(), key)
	h := xxh3.HashString128(text)
	var id command.ProducerID
	binary.LittleEndian.PutUint64(id[:8], h.Lo)
	binary.LittleEndian.PutUint64(id[8:], h.Hi|1) // never the zero id, which is none
	return sch.Scoped(id)
}

// countRefused counts rows that a shard rejected.
func (in *upload) countRefused(rows []change.Rejection) {
	in.total.Rejected += int64(len(rows))
	for _, r := range rows {
		if len(in.total.Errors) < maxReported {
			in.total.Errors = append(in.total.Errors, RowError{Reason: r.Reason})
		}
	}
}

// writeLookup stores the rows of a look-up that a batch has.
func (in *upload) writeLookup(ctx context.Context, rows *ingest.LookupRows) error {
	t, ok := in.sch.Table(in.stmt.Target.Name, false)
	if !ok {
		return wrongTargetKind(&Request{Base: in.base, Target: in.stmt.Target.Name}, "no look-up")
	}
	pieces, err := tables.Split(tables.EncodeFile(rows))
	if err != nil {
		return err
	}
	done, err := in.store.ChangeEncodedRows(ctx, in.sch.Base, t.ID, pieces)
	in.total.Created += done.Created
	in.total.Updated += done.Updated
	return err
}

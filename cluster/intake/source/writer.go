package source

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/source/entity"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/marketing/systembase"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Config holds the dependencies of a Writer other than its node.
type Config struct {
	Intake *intake.Writer
	// Bind plans an internal query of a user's base, without a user's access rules.
	Bind func(ast.Stmt, *schema.Schema, bind.Options) (*plan.Query, error)
	// Merge merges one contact into another. It is idempotent, also under concurrent calls.
	Merge func(ctx context.Context, sch *schema.Schema, from, into string) error
	// Merging says whether a merge of a contact has begun and not finished. The contact itself may be gone already.
	Merging func(sch *schema.Schema, from string) bool
	// Resend decodes the parked records of webhook and Kafka sources.
	Resend Resender
	// Wrote is told what each write did to a base, for the metrics.
	Wrote  func(done change.Result, rejected int)
	Logger *slog.Logger
	// Memory is how many bytes the process may use; 0 is no limit.
	Memory int64
}

// Writer writes what sources receive into the bases of a node. Its methods are safe for concurrent use.
type Writer struct {
	node            *node.Node
	cfg             Config
	meters          sync.Map // of *Meter, by catalog.SourceRef
	unknownKeys     atomic.Uint64
	lastPurgePeriod atomic.Int64 // the time of the last Tend, divided by purgeTextsEvery
	keepingOrder    sync.Map     // the ids of the bases for which KeepOrder has succeeded on this node
	addressNames    sync.Map     // of addressNames, by the id of the base
	entityLocks     entity.Locks
	unfinished      unfinishedRequests
	memory          requestMemory
	writes          openWrites
}

// New returns the writer of a node. The caller must run its Upkeep.
func New(n *node.Node, cfg Config) *Writer {
	w := &Writer{node: n, cfg: cfg, memory: newRequestMemory(cfg.Memory)}
	w.lastPurgePeriod.Store(w.Now() / purgeTextsEvery.Milliseconds())
	countsBroadcast.Serve(n, func(_ context.Context, base schema.BaseID) (map[uint64]Counts, error) { return w.ownCounts(base), nil })
	resendClaimBroadcast.Serve(n, w.claimsResend)
	replacedBroadcast.Serve(n, w.awaitReplacedHere)
	return w
}

// Logger returns where sources log.
func (w *Writer) Logger() *slog.Logger { return w.cfg.Logger }

// Now returns the time of the node in ms.
func (w *Writer) Now() int64 { return w.node.Wall() }

// schemasOf returns the newest schemas of a source's base and of its system base.
func (w *Writer) schemasOf(src *catalog.Source) (base, systemBase *schema.Schema, err error) {
	base = w.node.Catalog().BaseByID(src.Base)
	systemBase = w.systemBaseOf(src.Base)
	if base == nil || systemBase == nil {
		return nil, nil, diag.New(diag.Unavailable, diag.Span{}, "the base of the source %q was dropped", src.Name)
	}
	return base, systemBase, nil
}

// queryBase runs a SELECT on a user's base. Its rows are as those of systembase.Query.
func (w *Writer) queryBase(ctx context.Context, sch *schema.Schema, text string, values ...schema.Value) (rows [][]schema.Value, _ error) {
	stmt, err := parse.Statement(text)
	if err != nil {
		return nil, err
	}
	q, err := w.cfg.Bind(stmt, sch, systembase.BindOptions(w.node, sch, values...))
	if err != nil {
		return nil, err
	}
	err = systembase.EachRow(ctx, w.node, q, sch, func(row []schema.Value) error {
		rows = append(rows, row)
		return nil
	})
	return rows, err
}

// delivery is the result of converting a batch of messages: the rows to write, and the messages to park.
type delivery struct {
	sch       *schema.Schema // that the parts were built for
	parts     []change.Part
	parked    []Parked
	batch     node.Batch // the idempotency key; zero if there is none
	resending *Resending // nil unless these are parked messages that are sent again
	// needsContacts has the batch repeated if the contact of a row has gone since it was found.
	needsContacts bool
	// parkedAt returns the message of a row of a part, as it is parked for a reason. It is needed if a part has an IDCheck.
	parkedAt func(part, row int, why rejection) Parked
}

// deliver parks and writes a batch. Both write paths end here.
func (w *Writer) deliver(ctx context.Context, src *catalog.Source, d delivery) error {
	// Park before the write. A Raft group that has applied a batch drops its retry, even if the schema has meanwhile become wide enough for
	// the rows that did not fit. Those rows would then be neither stored nor parked.
	if err := d.park(ctx, w, src, d.parked); err != nil || len(d.parts) == 0 {
		return err
	}
	if d.resending != nil {
		backdate(d.parts)
	}
	done, err := w.node.Write(ctx, d.sch, &change.Change{Parts: d.parts}, d.batch)
	// Count before looking at the error: some groups may have stored their part.
	w.cfg.Wrote(done.Result, len(done.Rejected))
	w.Meter(src).wrote(d.parts, done, err == nil)
	if err != nil {
		return err
	}
	if d.needsContacts && done.Missing > 0 {
		return diag.New(diag.Conflict, diag.Span{}, "a contact of the request was merged or deleted just now").WithHint("send it again")
	}
	// Some rows are rejected only by the shard. Except for a repeated id, it does not say which message they came from, so only the reason
	// can be parked, as for one object too many. A suppressed row is dropped on purpose, and is not parked.
	refused, others := d.idConflicts(done.Rejected)
	for _, r := range others {
		if !r.Suppressed {
			refused = append(refused, Parked{Reason: r.Reason})
		}
	}
	return d.park(ctx, w, src, refused)
}

// idConflicts returns the messages whose events repeat an id with other values, and the other rejections.
func (d *delivery) idConflicts(rejected []change.Rejection) (conflicts []Parked, others []change.Rejection) {
	for i, part := range d.parts {
		events, isEvents := part.(*change.Track)
		if !isEvents || events.IDCheck == nil {
			continue
		}
		var reasons map[int]string
		reasons, rejected = events.IDConflicts(rejected)
		for _, row := range slices.Sorted(maps.Keys(reasons)) {
			ev, _ := d.sch.EventByID(events.Event)
			why := write.IDConflict(ev)
			conflicts = append(conflicts, d.parkedAt(i, row, rejection{reason: dataErrorReason(why), question: why.Question}))
		}
	}
	return conflicts, rejected
}

// park parks messages. During a resend most are parked already.
func (d *delivery) park(ctx context.Context, w *Writer, src *catalog.Source, parked []Parked) error {
	if d.resending != nil {
		parked = d.resending.noteFailures(src, parked)
	}
	return w.park(ctx, src, parked)
}

// Patience is how long a request to a source retries before it fails.
const Patience = 8 * time.Second

var backOff = wait.BackOff{First: 5 * time.Millisecond, Longest: 500 * time.Millisecond}

// permanentError marks a failure that Patiently must not retry, because it lasts until an operator acts.
type permanentError struct{ error }

// Unwrap returns the failure.
func (e permanentError) Unwrap() error { return e.error }

// Patiently retries an attempt with back-off until ctx ends, as long as its error is transient, such as an election or a concurrent schema
// change.
func Patiently(ctx context.Context, attempt func() error) error {
	for failures := 0; ; failures++ {
		err := attempt()
		known, _ := errors.AsType[*diag.Error](err)
		transient := known != nil && (known.Code == diag.Conflict || known.Code == diag.Unavailable)
		if !transient || errors.As(err, new(permanentError)) {
			return err
		}
		// A request that waited for memory would keep holding its own. A freeze outlasts its patience.
		if known.Reason == diag.MemoryFull || known.Reason == diag.QuotaExceeded || known.Reason == diag.Frozen {
			return err
		}
		if wait.For(ctx, backOff.After(failures)) != nil {
			return err
		}
	}
}

// dataErrorReason classifies an error. If the data is at fault, it returns the text to park the data with. For nil and for a failure of the
// server, which a retry may overcome, it returns "".
func dataErrorReason(err error) string {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok {
		return ""
	}
	switch known.Code {
	case diag.Syntax, diag.Name, diag.Type, diag.Invalid, diag.Limit, diag.Overflow, diag.Exists:
		if known.Hint != "" {
			return known.Msg + "; " + known.Hint
		}
		return known.Msg
	}
	return ""
}

// questionOf returns the question that an error asks, or nil.
func questionOf(err error) *diag.Question {
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return known.Question
	}
	return nil
}

package source

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Config is what a Writer needs beside its node.
type Config struct {
	Intake *intake.Writer
	// Bind makes the plan of a query that the server itself asks.
	Bind func(ast.Stmt, *schema.Schema, bind.Options) (*plan.Query, error)
	// Merge moves one contact into another. It can be repeated, also by several callers at once.
	Merge func(ctx context.Context, sch *schema.Schema, from, into string) error
	// Merging says whether a merge of a contact was begun and has not ended, though the contact may be gone.
	Merging func(sch *schema.Schema, from string) bool
	// Wrote is told what each write did to a base, for the metrics.
	Wrote  func(done change.Result, rejected int)
	Logger *slog.Logger
	// Memory is how many bytes the process may use; 0 is no limit.
	Memory int64
}

// Writer takes the rows of sources into the bases of a node. Its methods are safe for concurrent use.
type Writer struct {
	node            *node.Node
	cfg             Config
	meters          sync.Map // of *Meter, by the id of the source
	unknownKeys     atomic.Uint64
	lastPurgePeriod atomic.Int64 // the period of forgetEvery in which Tend last ran
	keepingOrder    sync.Map     // the ids of the bases whose shards this node has told to keep order
	unfinished      unfinishedRequests
	memory          requestMemory
}

// New returns the writer of a node. Somebody must run its Upkeep.
func New(n *node.Node, cfg Config) *Writer {
	w := &Writer{node: n, cfg: cfg, memory: newRequestMemory(cfg.Memory)}
	w.lastPurgePeriod.Store(w.Now() / purgeTextsEvery.Milliseconds())
	countsBroadcast.Serve(n, func(_ context.Context, base schema.BaseID) (map[uint64]Counts, error) { return w.ownCounts(base), nil })
	return w
}

// Logger returns where sources log.
func (w *Writer) Logger() *slog.Logger { return w.cfg.Logger }

// Now returns the time of the node in ms.
func (w *Writer) Now() int64 { return w.node.Wall() }

// bases returns the newest schemas of a source's base and of its annex.
func (w *Writer) schemasOf(src *catalog.Source) (base, systemBase *schema.Schema, err error) {
	cat := w.node.Catalog()
	if base, systemBase = cat.BaseByID(src.Base), cat.Annex(src.Base); base == nil || systemBase == nil {
		return nil, nil, diag.New(diag.Unavailable, diag.Span{}, "the base of the source %q was dropped", src.Name)
	}
	return base, systemBase, nil
}

// delivery is what some messages or records of a source have become.
type delivery struct {
	sch       *schema.Schema
	parts     []change.Part
	parked    []Parked
	batch     node.Batch
	resending *Resending // nil unless they were parked
}

// deliver is the one way by which a source writes. It parks first: a batch that is repeated under a wider schema is dropped by the
// groups that have it, also with the rows that did not fit the first time.
func (w *Writer) deliver(ctx context.Context, src *catalog.Source, d delivery) error {
	if err := w.node.AdmitRows(); err != nil {
		return err
	}
	if err := d.park(ctx, w, src, d.parked); err != nil || len(d.parts) == 0 {
		return err
	}
	if d.resending != nil {
		backdate(d.parts)
	}
	done, err := w.node.Write(ctx, d.sch, &change.Change{Parts: d.parts}, d.batch)
	w.cfg.Wrote(done.Result, len(done.Rejected))
	w.Meter(src).wrote(d.parts, done, err == nil)
	if err != nil {
		return err
	}
	// Only a shard knows these, such as one object too many, and it does not say whose they are.
	var refused []Parked
	for _, r := range done.Rejected {
		if !r.Suppressed {
			refused = append(refused, Parked{Reason: r.Reason})
		}
	}
	return d.park(ctx, w, src, refused)
}

// park parks messages, unless they are parked already and were sent again.
func (d *delivery) park(ctx context.Context, w *Writer, src *catalog.Source, parked []Parked) error {
	if d.resending == nil {
		return w.park(ctx, src, parked)
	}
	for _, p := range parked {
		d.resending.failed[p.Message] = true
	}
	return nil
}

// Patience is how long a request to a source waits for the server.
const Patience = 8 * time.Second

var backOff = wait.BackOff{First: 5 * time.Millisecond, Longest: 500 * time.Millisecond}

// lastingError is a failure that only a person ends.
type permanentError struct{ error }

// Unwrap returns the failure.
func (e permanentError) Unwrap() error { return e.error }

// Patiently repeats an attempt while it fails for a reason that passes soon, such as an election or a change of the schema, until ctx ends.
func Patiently(ctx context.Context, attempt func() error) error {
	for failures := 0; ; failures++ {
		err := attempt()
		known, _ := errors.AsType[*diag.Error](err)
		passes := known != nil && (known.Code == diag.Conflict || known.Code == diag.Unavailable) && !errors.As(err, new(permanentError))
		passes = passes && known.Reason != diag.MemoryFull // the requests that wait would hold what is lacking
		if !passes || wait.For(ctx, backOff.After(failures)) != nil {
			return err
		}
	}
}

// misfit returns the words of an error that says what is wrong with rows, or "" if the error is the server's.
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

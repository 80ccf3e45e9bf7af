package api

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/audit"
	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/source"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lint"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Config are the limits of a service.
type Config struct {
	// StatementTime is how long a statement other than WATCH may take; default 10 minutes.
	StatementTime time.Duration
	// MaxWatches is how many WATCH statements may run at once; default 1,000. As many again are kept for callers who have few.
	MaxWatches int
	// ProgressEvery is the time between the progress marks of a WATCH; default 5 seconds.
	ProgressEvery time.Duration
	// Logger gets a line for each statement that fails for a reason that is not the user's.
	Logger *slog.Logger
	// LogLevel, if not nil, is the level of the process's loggers, which an administrator may change.
	LogLevel *slog.LevelVar
	// RequireLogin makes Login refuse a request without credentials.
	RequireLogin bool
	// AuditDir is the folder of the audit log; empty keeps its newest entries in memory.
	AuditDir string
	// AuditRetention bounds the files in AuditDir; by default all are kept.
	AuditRetention audit.Retention
}

// Service is what all callers of a node share: limits, counters, caches and the statements under way. Whatever reads or
// changes data is asked of a Session. Its methods are safe for concurrent use.
type Service struct {
	node     *node.Node
	cfg      Config
	metrics  *Metrics
	traffic  telemetry.Traffic
	running  running
	watches  watchShares
	kept     keptBytes
	prepared *prepared
	texts    *texts
	singles  *singles
	filling  filling
	frequent frequent
	things   *objects.Keeper
	intake   *intake.Writer
	sources  *source.Writer
	logins   *auth.Authenticator
	masks    masks
	audit    *audit.Log

	watching   context.Context // ends with EndWatches
	endWatches context.CancelFunc
}

// New returns the service of a node.
func New(n *node.Node, cfg Config) *Service {
	if cfg.StatementTime <= 0 {
		cfg.StatementTime = 10 * time.Minute
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	cfg.MaxWatches, cfg.ProgressEvery = cmp.Or(cfg.MaxWatches, defaultMaxWatches), cmp.Or(cfg.ProgressEvery, defaultProgressEvery)
	watching, endWatches := context.WithCancel(context.Background())
	metrics := newMetrics()
	s := &Service{
		node: n, cfg: cfg, metrics: metrics, things: objects.New(n), intake: intake.New(n, metrics.wrote),
		prepared: newPrepared(), texts: newTexts(), singles: newSingles(), watching: watching, endWatches: endWatches,
		logins: auth.NewAuthenticator(n.Catalog()), audit: audit.NewBounded(cfg.AuditDir, cfg.AuditRetention, cfg.Logger),
	}
	s.sources = s.newSources()
	s.traffic.ListServerFailures()
	s.serveOtherNodes()
	return s
}

// Ready says why the service does not serve, or nil.
func (s *Service) Ready() error { return s.node.Ready() }

// Notes says what an operator should know though the service serves.
func (s *Service) Notes() []string { return s.node.Notes() }

// Metrics returns the service's counters.
func (s *Service) Metrics() *Metrics { return s.metrics }

// CacheStats returns the hits, misses and bytes of the node's result cache.
func (s *Service) CacheStats() cache.Stats { return s.node.CacheStats() }

// Leaves is CacheStats.
//
// Deprecated: use CacheStats.
func (s *Service) Leaves() cache.Stats { return s.CacheStats() }

// ReservedMemory returns the bytes that statements have reserved on this node.
func (s *Service) ReservedMemory() int64 { return s.node.ReservedMemory() }

// Sink takes an answer. Begin comes once before the records; a statement that answers no rows calls
// Message instead. A record is valid during the call only.
type Sink interface {
	Begin(*arrow.Schema) error
	Record(arrow.Record) error
	Message(text string) error
}

// Request is a statement with what belongs to it.
type Request struct {
	Base   string // empty: statements over a base are refused
	Text   string
	Params map[string]schema.Value // by name, without $
	// IdempotencyKey, if not empty, has a write of one contact take effect once, however often and to whichever node it is sent.
	IdempotencyKey string
	// Resume, if not empty, is a position that takes the place of the FROM of a WATCH.
	Resume string
	// Series, if there is one, makes a write one step with those of other requests.
	Series *Series
	// Interrupt, if there is one, is called when the statement has been killed or has taken too long, from
	// another goroutine: it ends what the sink waits for.
	Interrupt func()
	// WarnOfDifferences is for a caller who may expect what PostgreSQL computes. It asks for a warning where an INT is divided by an INT,
	// and where a FLOAT is compared with decimals that no FLOAT has.
	WarnOfDifferences bool
}

// Stats are what is said about a statement beside its answer.
type Stats struct {
	Rows    int64         // answered
	Elapsed time.Duration // from text to the last record
	Clock   int64         // the statement's clock in ms; 0 if it has none
	Kind    Kind
	// Warnings are of what is legal but rarely meant; their places are in the statement's text.
	Warnings []diag.Warning
	// Changed is what a write did to contacts, events, objects and rows of look-ups, as its message says it.
	Changed change.Result
	// Widened has a notice for each type that a write has widened, as its message says it.
	Widened []string
}

// Query carries out one statement and hands its answer to the sink. Errors of the user are *diag.Error
// with their place in the text.
func (s *Session) Query(ctx context.Context, req Request, to Sink) (Stats, error) {
	if one, id := s.singles.find(&req); one != nil {
		if stats, done, err := s.single(ctx, &req, one, id, to); done {
			return stats, err
		}
	}
	return s.run(ctx, req, nil, to)
}

// run carries out a statement, which it parses if that was not done before.
func (s *Session) run(ctx context.Context, req Request, p *parsed, to Sink) (Stats, error) {
	ctx, q := s.running.enter(ctx, s, req)
	defer s.running.leave(q)
	defer interrupted(ctx, req.Interrupt)()
	x := &execution{Session: s, req: req, query: q}
	x.to = watched{to, x}
	allowed := s.statementTime()
	x.timeLimit = time.AfterFunc(allowed, func() {
		q.cancel(diag.New(diag.Limit, diag.Span{}, "the statement took longer than the %s allowed", allowed))
	})
	defer x.timeLimit.Stop()
	err := x.carryOut(ctx, p)
	if len(x.equals) > 0 && err == nil && x.nothing() {
		x.unknown(ctx)
	}
	stats := Stats{Rows: q.rows.Load(), Elapsed: time.Since(q.begin), Clock: x.clock, Warnings: x.warnings, Changed: x.written, Widened: x.widened}
	if x.tree != nil {
		stats.Kind = Kind(ast.TraitsOf(x.tree.stmt).Kind)
	}
	err = x.afterChanges(s.explain(ctx, req, err))
	s.metrics.statement(stats, err)
	x.recordEnd(err)
	return stats, err
}

// carryOut carries out a statement, nil if its text is yet to be parsed.
func (x *execution) carryOut(ctx context.Context, t *parsed) (err error) {
	if t == nil {
		t, err = x.texts.parse(x.req.Text)
		if err != nil {
			return err
		}
	}
	x.tree = t
	defer x.clockCheck.Close()
	if err := x.syncCatalog(ctx, t.stmt); err != nil {
		return err
	}
	err = x.admit(t.stmt)
	if err == nil && x.rule.Announced {
		err = x.announce()
	}
	if err != nil {
		return err
	}
	if !changesPrincipal(t.stmt) { // which may be the caller's own
		defer x.whileValid(x.query.cancel, x.statementTime())()
	}
	x.warn(ctx, t)
	x.warnOfDifferences(t)
	if err := x.checkKey(t.stmt); err != nil {
		return err
	}
	ctx = x.inSeries(ctx, t.stmt)
	for {
		err = x.statement(x.checkingClock(ctx, t.stmt), t.stmt)
		if !x.overtaken(ctx, err) {
			break
		}
	}
	if to, ok := x.to.Sink.(Ender); ok && err == nil {
		return to.End(ctx)
	}
	return err
}

// overtaken says whether a statement failed because the schema or the clock moved on since it was bound, and has neither answered nor
// changed anything: carried out anew it may well have an answer, as where an attribute got another type or a segment was
// replaced.
func (x *execution) overtaken(ctx context.Context, err error) bool {
	if err == nil || x.query.answered || x.query.done.Load() > 0 || ctx.Err() != nil {
		return false
	}
	if known, ok := errors.AsType[*diag.Error](err); !ok || known.Code != diag.Conflict || x.under == nil {
		return errors.Is(err, node.ErrClockBehind)
	}
	x.node.TrySyncCatalog(ctx) // a shard may know of the change before this node's catalog does
	return x.changed(x.under)
}

// changed says whether a schema of the statement's base is not its newest.
func (x *execution) changed(sch *schema.Schema) bool {
	now, err := x.node.Schema(x.req.Base)
	return err == nil && (now.Base != sch.Base || now.Version != sch.Version)
}

// execution is one statement under way.
type execution struct {
	*Session
	req   Request
	to    watched
	query *query
	tree  *parsed
	clock int64
	under *schema.Schema // that the statement was bound under last

	admitted  ast.Stmt // whose rule the execution has
	rule      policy.Rule
	announced bool  // its start is in the audit log
	resent    int64 // contacts that it has a trigger send

	clockCheck node.ClockCheck
	timeLimit  *time.Timer // ends the statement

	written  change.Result // what the statement did to contacts, events and objects
	widened  []string      // notices about widened column types
	warnings []diag.Warning
	zero     bool         // the answer is a COUNT of 0
	equals   []lint.Equal // texts that the statement asks for, looked up if it finds nothing
}

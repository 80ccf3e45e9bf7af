package api

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/api/audit"
	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/merge"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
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
	// TrustForwarded lets a request that a proxy has passed on do what a direct one may. Without it, such a request must log in.
	TrustForwarded bool
	// AuditDir is the folder of the audit log; empty keeps its newest entries in memory.
	AuditDir string
	// AuditRetention bounds the files in AuditDir; by default all are kept.
	AuditRetention audit.Retention
}

// Service is the state that all callers of a node share: limits, counters, caches and the running statements. Everything that reads or
// changes data is a method of Session. Its methods are safe for concurrent use.
type Service struct {
	node             *node.Node
	cfg              Config
	metrics          *Metrics
	traffic          telemetry.Traffic
	running          statementRegistry
	tableLocks       tableLocks
	watches          watchQuota
	connectionMemory connectionMemory
	prepared         *preparedCache
	parseCache       *parseCache
	planCache        *planCache
	builds           objects.Builds[segmentKey]
	frequent         frequentValueCache
	objects          *objects.Keeper
	intake           *intake.Writer
	sources          *source.Writer
	campaigns        *campaign.Keeper
	logins           *auth.Authenticator
	masks            maskCache
	audit            *audit.Log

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
	cfg.MaxWatches = cmp.Or(cfg.MaxWatches, defaultMaxWatches)
	cfg.ProgressEvery = cmp.Or(cfg.ProgressEvery, defaultProgressEvery)
	watching, endWatches := context.WithCancel(context.Background())
	metrics := newMetrics()
	s := &Service{
		node: n, cfg: cfg, metrics: metrics, objects: objects.New(n), intake: intake.New(n, metrics.wrote),
		prepared: newPreparedCache(), parseCache: newParseCache(), planCache: newPlanCache(), watching: watching, endWatches: endWatches,
		logins: auth.NewAuthenticator(n.Catalog()), audit: audit.NewBounded(cfg.AuditDir, cfg.AuditRetention, cfg.Logger),
	}
	s.sources = s.newSources()
	s.traffic.ListServerFailures()
	s.campaigns = &campaign.Keeper{Node: n, Host: campaignHost{s}, Logger: cfg.Logger}
	node.ObserveWrites(n, consent.Observer{Node: n})
	n.GoWhileLeadingCatalog(s.campaigns.Run)
	n.GoWhileLeadingCatalog(func(ctx context.Context) { refreshSegments(ctx, s) })
	n.GoWhileLeadingCatalog(s.campaigns.UpgradeEventTypes)
	n.GoWhileLeadingCatalog(func(ctx context.Context) { merge.FinishAbandoned(ctx, n, cfg.Logger) })
	n.GoWhileLeadingCatalog(func(ctx context.Context) { consent.KeepAll(ctx, n, cfg.Logger) })
	// This comes last, since calls of other nodes may arrive at once.
	s.serveOtherNodes()
	return s
}

// Ready returns nil if the service can serve, and else the reason why not.
func (s *Service) Ready() error { return s.node.Ready() }

// Notes returns what an operator should know although the service is ready.
func (s *Service) Notes() []string { return s.node.Notes() }

// Metrics returns the service's counters.
func (s *Service) Metrics() *Metrics { return s.metrics }

// CacheStats returns the hits, misses and bytes of the node's result cache.
func (s *Service) CacheStats() cache.Stats { return s.node.CacheStats() }

// ReservedMemory returns the bytes that statements have reserved on this node.
func (s *Service) ReservedMemory() int64 { return s.node.ReservedMemory() }

// Sink takes an answer. Begin comes once before the records; a statement that answers no rows calls
// Message instead. A record is valid during the call only.
type Sink interface {
	Begin(*arrow.Schema) error
	Record(arrow.Record) error
	Message(text string) error
}

// Request is a statement with its parameters and options.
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
	// Literals has the text of a literal for those of Params whose values do not say it all, such as an interval with months. The
	// statement runs as if it stood in the place of the parameter.
	Literals map[string]string
	// Interrupt, if not nil, is called from another goroutine when the statement is killed or times out. It must end a blocked call of the
	// sink.
	Interrupt func()
	// Dialect says whose meaning a query, an UPDATE or a DELETE FROM has. All others have Muster's, and a prepared statement
	// keeps its own.
	Dialect ast.Dialect
	// DialectIsDefault says that Dialect is postgresql although nobody chose it. Where the caller may as well mean Muster's, a division of
	// integers is then refused.
	DialectIsDefault bool
	// Zone is the time zone in which those same statements are asked; nil: the base's.
	Zone *calendar.Zone
	// WarnOfDifferences is for a caller who may expect what PostgreSQL computes. It turns on a warning wherever Muster's dialect computes
	// something else.
	WarnOfDifferences bool
	// DialectIsFixed says that the caller's protocol has no SET muster.dialect, which hints then take into account.
	DialectIsFixed bool
	// Interactive says that the caller is a shell or a console that carries out SET muster.dialect itself, although DialectIsFixed.
	Interactive bool
	// OmitsNamedValues has SELECT * FROM contacts return only the stored attributes.
	OmitsNamedValues bool
	// EarlierViews take effect in one step with the statement, which changes views too. OnlyTriesViews has none of them take effect.
	EarlierViews   []ViewStatement
	OnlyTriesViews bool

	refreshes *refresh // that the statement is, or nil
}

// Stats describe a statement that has ended.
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
	// Effects is what the statement did to triggers, or would do.
	Effects protocol.Effects
}

// Query runs one statement and hands its answer to the sink. Errors of the user are *diag.Error with their place in the text.
func (s *Session) Query(ctx context.Context, req Request, to Sink) (Stats, error) {
	// A point query with a cached plan takes the fast path. Whatever that cannot answer falls through to the general one.
	if cached, id := s.planCache.find(&req); cached != nil {
		if stats, done, err := s.runPointQuery(ctx, &req, cached, id, to); done {
			return stats, err
		}
	}
	return s.run(ctx, req, nil, to)
}

// run is the general path of a statement. p is its syntax tree, or nil if the text is yet to be parsed.
func (s *Session) run(ctx context.Context, req Request, p *parsed, to Sink) (Stats, error) {
	// Register first, so that SHOW QUERIES and KILL reach every later step.
	ctx, q := s.running.register(ctx, s, req)
	defer s.running.unregister(q)
	defer interruptOnCancel(ctx, req.Interrupt)()
	x := &execution{Session: s, planning: ctx, req: req, status: q}
	x.to = checkedSink{to, x}
	// The limit is a timer and not a deadline of the context, so that WATCH can stop it.
	allowed := s.statementTime()
	x.timeLimit = time.AfterFunc(allowed, func() {
		q.cancel(diag.New(diag.Limit, diag.Span{}, "the statement took longer than the %s allowed", allowed))
	})
	defer x.timeLimit.Stop()
	err := x.execute(ctx, p)
	// A statement that has failed before its round trip has not confirmed its login, and the hints below may tell what the schema has.
	// One that is shed tells nothing, and must not cost a round trip.
	if err != nil && x.provisional != "" && !admission.IsRefusal(err) {
		var refusal error
		x.Session, refusal = confirmLogin(ctx, x.Session, false)
		err = cmp.Or(refusal, err)
	}
	// An empty result may come of a misspelt value. Looking for that costs something, so it is done only now.
	if len(x.equals) > 0 && err == nil && x.foundNothing() {
		x.warnOfUnknownValues(x.reading)
	}
	stats := Stats{Rows: q.rowsAnswered.Load(), Elapsed: time.Since(q.begin), Clock: x.clock, Warnings: x.warnings, Changed: x.written, Widened: x.widened, Effects: x.told}
	if x.tree != nil {
		stats.Kind = Kind(ast.TraitsOf(x.tree.stmt).Kind)
	}
	// The error gets its final code before the metrics and the audit log see it.
	err = x.namingAcceptingDialect(x.afterChanges(s.userError(ctx, req, err)))
	s.metrics.statement(stats, err)
	x.auditEnd(err)
	return stats, err
}

// execute takes a statement through the steps of the package comment. t is nil if its text is yet to be parsed.
func (x *execution) execute(ctx context.Context, t *parsed) (err error) {
	x.place, err = enterStatement(ctx, x.Session, &x.req)
	if err != nil {
		return err
	}
	defer leavePlaces(x)
	planning, memory, err := x.reserveForPlan(ctx, x.req.Base, x.req.Text, parsedTokenBytes)
	defer memory.close()
	if err != nil {
		return err
	}
	x.planning = planning
	x.planMemory = memory
	if t == nil {
		t, err = x.parseCache.parse(x.req.Text, x.req.Dialect)
		if err != nil {
			return err
		}
	}
	x.tree = t
	if err := insertTrees(x, memory); err != nil {
		return err
	}
	if err := insertLiterals(x); err != nil {
		return err
	}
	t = x.tree
	// Parsing cannot be interrupted, and may have taken seconds.
	if err := context.Cause(ctx); err != nil && len(x.req.Text) > maxCachedTextBytes {
		return err
	}
	ctx, err = enterRead(withBarrier(ctx, x, t.stmt), x, t.stmt)
	if err != nil {
		return err
	}
	if x.leaveExport != nil {
		defer x.leaveExport()
	}
	x.reading = ctx
	// The catalog comes before the access check, which must see a role that was just revoked through another node.
	if err := x.syncCatalog(ctx, t.stmt); err != nil {
		return err
	}
	err = x.admit(t.stmt)
	// A statement that opens a way to the data is in the audit log before it runs, so a crash cannot hide it.
	if err == nil && x.rule.AuditFirst {
		err = x.auditStart()
	}
	if err != nil {
		return err
	}
	// A statement that changes the caller's own token or user would cancel itself, and lose its answer.
	if !changesPrincipal(t.stmt) {
		defer x.cancelOnRevocation(x.status.cancel, x.statementTime())()
	}
	// Warnings may name what the schema has, so they come after the access check.
	if err := x.settleMeaning(); err != nil {
		return err
	}
	if err := x.refuseAmbiguous(); err != nil {
		return err
	}
	if err := x.checkUnstoredParts(); err != nil {
		return err
	}
	t = x.tree
	x.lintAndWarn(ctx, t)
	if err := x.checkIdempotencyKey(t.stmt); err != nil {
		return err
	}
	t, err = withStoredIDs(ctx, x, t)
	if err != nil {
		return err
	}
	ctx = x.inSeries(ctx, t.stmt)
	err = x.untilCurrent(ctx, t.stmt, func(ctx context.Context) error {
		err := x.dispatch(ctx, t.stmt)
		if rowsChanged(&x.written) > 0 { // its error says what is written
			return err
		}
		return memory.cause(err)
	})
	// What was written may be in the restored base, so such a statement must not be told to repeat itself.
	if err != nil && rowsChanged(&x.written) == 0 {
		return node.ExplainDropped(ctx, x.node, x.boundSchema, err)
	}
	// A sink that has buffered the answer writes it now, while the time limit and KILL still apply.
	if to, ok := x.to.Sink.(Ender); ok && err == nil {
		return to.End(ctx)
	}
	return err
}

// execution is the state of one statement. It is used by the statement's own goroutine.
type execution struct {
	*Session
	planning    context.Context // the request's, for the checks and signatures that plan a SELECT and run nothing
	reading     context.Context // the request's with the statement's barrier, for the reads that follow its answer
	req         Request
	to          checkedSink
	status      *runningStatement
	tree        *parsed
	planMemory  *planMemory
	clock       int64          // the statement's now(), ms
	boundSchema *schema.Schema // the schema under which the statement was last bound
	change      *rowChange     // of an UPDATE or a DELETE FROM that is running

	admitted     ast.Stmt // the statement that admit has checked against rule
	rule         policy.Rule
	startAudited bool  // its start is in the audit log
	resent       int64 // the contacts that it makes a trigger send again, for the audit log

	place            *admission.Place // among the writes; nil for other statements
	leaveExport      func()           // nil unless it is an export
	leaveInspections func()           // nil unless it reads single contacts
	clockCheck       node.ClockCheck  // also keeps its place among the queries
	timeLimit        *time.Timer      // cancels the statement

	written  change.Result    // what the statement did to contacts, events and objects
	widened  []string         // notices about widened column types
	told     protocol.Effects // the numbers in the message
	warnings []diag.Warning
	foreseen []diag.Warning // those that a statement would get, found while it is only checked
	zero     bool           // the answer is a COUNT of 0
	equals   []lint.Equal   // the texts that the statement compares with, which are looked up if it finds nothing
}

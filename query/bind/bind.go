package bind

import (
	"cmp"
	"math"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Options holds the context of a statement, apart from its text and schema.
type Options struct {
	Clock int64 // ms; the statement's clock
	// Params are by name, without $. A FLOAT or a list may have the JSON as which it was sent in S.
	Params map[string]schema.Value
	// ReadCell is tabular.ReadCell. Without it, a parameter of another type is not read as a BOOL, a number or a time.
	ReadCell func(text string, isNumber bool, t schema.Type, inferred bool, zone *calendar.Zone) (schema.Value, bool)
	// Sources is optional. It receives the syntax of each bound expression, including its outermost parentheses. For an
	// inlined segment that is the syntax of the segment's own text.
	Sources map[plan.Expr]ast.Expr
	// Types is optional. It receives the type of each expression of the statement, by source span.
	Types  map[ast.Span]plan.Type
	Tables Tables // nil means no look-ups or lists, whatever the schema says
	// PastRetention allows a window that starts before the oldest retained events. A live segment with a fixed window
	// eventually needs that.
	PastRetention bool
	// Dialect is the one that parse.StatementIn has returned with the statement.
	Dialect ast.Dialect
	// ArrayTexts reads '{a,b}' as two values where it is assigned to a SET, as the dialect postgresql always does.
	ArrayTexts bool
	// Zone is the statement's time zone, or nil for the base's. Conditions of segments always use the base's.
	Zone *calendar.Zone
	// Differs is optional. It is called where PostgreSQL would compute a different result than Muster's dialect. It may be
	// called repeatedly for one place.
	Differs func(diag.Warning)
	// OnIntegerDivision is optional. It is called where the statement itself divides two integers in the dialect postgresql, which drops
	// the fraction. Its error ends the binding.
	OnIntegerDivision func(*ast.Binary) error
	// Warn is optional. It gets the warnings that also concern a caller who means Muster's dialect, perhaps repeatedly.
	Warn func(diag.Warning)
	// Segment is the stored segment whose condition is bound from its own text, if there is one.
	Segment *schema.Segment
	// StoredKeysOnly rejects probing a look-up or list with a value that the statement chooses.
	StoredKeysOnly bool
	// Unnamed is optional. It reports whether a named value was included by * rather than by name. If such a value has
	// become invalid, it fails only when it is computed.
	Unnamed func(value string) bool
	// OmitsNamedValues leaves them out of *.
	OmitsNamedValues bool
	// Rows, if it is not nil, estimates the rows of an event type, or with 0 the contacts. It only decides the order of joins.
	Rows func(schema.EventID) (rows int64, known bool)
	// Distinct, if it is not nil, estimates the different values of a stored column. It lets operators run for ranges of a key other than
	// the contact, so it must be nil unless one node can read all shards.
	Distinct func(column plan.Expr) (values int64, known bool)
	// ChangedTable, unless it is empty, is the name of the rows that a write selects. A subquery must put it before their columns. By the
	// rules of SQL a mistaken name, as in id IN (SELECT id FROM purchase), would silently select all rows.
	ChangedTable string
	// WholeUpdate is optional. It is the UPDATE as it was written, if the one that is bound has a list of ids in place of its condition.
	WholeUpdate *ast.Update
	// IsSQL says that the statement is a caller's query, INSERT, UPDATE or DELETE. Muster's dialect then refuses what PostgreSQL and
	// DuckDB would read otherwise. A stored text is never refused so.
	IsSQL bool
	// Stores says that the columns of the query are stored, or used as times. A timestamp without time zone is then an instant, and
	// one DATE minus another a duration.
	Stores bool
	// FollowsViews lets Inline take a condition that reads views. Its caller does not store the result, or derives it again when they
	// change.
	FollowsViews bool
	// ReadsPast has an AS OF in the past read the histories of attributes and the transitions of live segments. It must not be set for
	// a text that is stored, or is to be.
	ReadsPast bool
	// Budget is optional. It is charged as the plan grows.
	Budget Budget

	orContact bool                       // lets a name in a statement over events fall back to the contact
	sqlTypes  map[plan.Expr]plan.SQLType // see SharingTypes
	clocks    map[plan.Expr]plan.Expr    // see SharingTypes
	keys      keyExprs                   // see SharingTypes
	days      map[plan.Expr]bool         // see SharingTypes and noteDays
	midnights map[plan.Expr]bool         // see SharingTypes and trackDay

	forOperators bool // see Options.ForOperators
	sendsFields  bool // the columns are fields, which have a timestamp without time zone as a text, and days as a duration
}

// Budget bounds the memory and the time of binding.
type Budget interface {
	// Grow counts further nodes of a plan. Its error ends the binding.
	Grow(nodes int) error
}

// Tables finds the rows of the look-ups and lists of a base, as they are at the moment of the statement. It returns
// nil for what it does not hold.
type Tables interface {
	Lookup(id schema.TableID) plan.LookupRows
	List(id schema.TableID) ListRows
}

// ListRows are the values of a list at one moment; they never change.
type ListRows interface {
	// Version differs from that of every other state of the same list.
	Version() uint64
	Len() int
	// Values returns the list's texts converted to TEXT, KEY, INT, DECIMAL, FLOAT, DATE or TIMESTAMP (in the base's zone).
	// It converts as TRY_CAST does, but omits values that do not fit or would need rounding. The slice is shared and must
	// not be changed.
	Values(t schema.Type) []schema.Value
}

// maxDepth bounds the recursion over a tree that did not come from the parser, which has a lower limit.
const maxDepth = 12_000

// binder binds one statement.
type binder struct {
	sch            *schema.Schema
	zone           *calendar.Zone // the statement's zone, or baseZone inside a segment
	now            int64          // the real clock, from which retention counts
	statementClock int64          // now, or the statement's AS OF
	clock          int64          // the clock of the current expression: statementClock, or a segment's AS OF
	params         map[string]schema.Value
	readCell       func(string, bool, schema.Type, bool, *calendar.Zone) (schema.Value, bool) // see Options
	scope          scope

	unnamed        func(string) bool // see Options
	omitsValues    bool              // see Options.OmitsNamedValues
	storedKeysOnly bool              // see Options

	readsPast bool // see Options
	past      past

	relation Resolver // resolves the columns of joins and subqueries; nil for a single table

	sources map[plan.Expr]ast.Expr // see Options
	types   map[ast.Span]plan.Type
	depth   int
	steps   int // calls of expr so far

	orContact bool      // see Options
	rewrites  *rewrites // nil unless the stored form is wanted

	explained *diag.Error // the last error that byFormula has already reworded

	selecting bool      // an ungrouped select list is being bound; used for hints
	unnesting *ast.Call // the call that is a whole GROUP BY term, and so may be unnest(…)

	tables        Tables
	keys          keyExprs
	days          map[plan.Expr]bool // see noteDays; may be nil
	midnights     map[plan.Expr]bool // the TIMESTAMPs that stand for days; see trackDay
	pastRetention bool
	segment       *schema.Segment

	baseZone     *calendar.Zone
	segmentZones segmentZones

	dialect ast.Dialect
	dialectScope
	sqlTypes   map[plan.Expr]plan.SQLType     // see sqlType
	floatDays  map[plan.Expr]func() plan.Expr // see noteFloatDays
	clocks     map[plan.Expr]plan.Expr        // by the instants that stand for them; see hideClock
	arrayTexts bool                           // see Options
	isSQL      bool                           // see Options
	stores     bool                           // see Options
	differs    func(diag.Warning)

	onIntegerDivision func(*ast.Binary) error
	lent              map[ast.Expr]bool       // see lentFormula
	writtenClocks     map[plan.Expr]plan.Expr // see castToTimestamp
	lastCast          castReading             // see castToTimestamp
	sendsFields       bool                    // see Options

	comparesRows bool     // the formula of a row is being bound, whose texts nobody sees
	floored      ast.Expr // the argument of the last floor; an integer division there needs no warning

	refs      references
	rels      relatives
	selectors int // the selectors and relatives bound so far
	size      planSize

	wholeColumn ast.Expr // the select list item that is being bound, or nil

	forOperators bool // see Options.ForOperators
}

func newBinder(sch *schema.Schema, opt Options, sc names.Scope) (*binder, error) {
	zone, err := Zone(sch)
	if err != nil {
		return nil, err
	}
	sc.Schema = sch
	return &binder{
		sch:            sch,
		zone:           cmp.Or(opt.Zone, zone),
		baseZone:       zone,
		now:            opt.Clock,
		statementClock: opt.Clock,
		clock:          opt.Clock,
		params:         opt.Params,
		readCell:       opt.ReadCell,
		scope:          scope{Scope: sc},
		sources:        opt.Sources,
		types:          opt.Types,
		orContact:      opt.orContact,
		tables:         opt.Tables,
		pastRetention:  opt.PastRetention,
		segment:        opt.Segment,
		dialect:        opt.Dialect,
		arrayTexts:     opt.ArrayTexts,
		sqlTypes:       opt.sqlTypes,
		clocks:         opt.clocks,
		isSQL:          opt.IsSQL,
		readsPast:      opt.ReadsPast,
		stores:         opt.Stores,
		sendsFields:    opt.sendsFields,
		forOperators:   opt.forOperators,
		keys:           opt.keys,
		days:           opt.days,
		midnights:      opt.midnights,
		differs:        opt.Differs,
		storedKeysOnly: opt.StoredKeysOnly,
		unnamed:        opt.Unnamed,
		omitsValues:    opt.OmitsNamedValues,
		size:           planSize{budget: opt.Budget},

		onIntegerDivision: opt.OnIntegerDivision,
	}, nil
}

// withScope calls f with sc as the current scope.
func (b *binder) withScope(sc scope, f func() error) error {
	outer := b.scope
	b.scope = sc
	defer func() { b.scope = outer }()
	return f()
}

// Query binds a statement whose traits say Query. Errors are *diag.Error without the statement's text.
func Query(stmt ast.Stmt, sch *schema.Schema, opt Options) (*plan.Query, error) {
	if err := CheckParameters(stmt, opt.Params); err != nil {
		return nil, err
	}
	return bindQuery(stmt, sch, opt)
}

// bindQuery is Query without the check of parameters, for a statement that may be nested in another.
func bindQuery(stmt ast.Stmt, sch *schema.Schema, opt Options) (*plan.Query, error) {
	b, err := newBinder(sch, opt, names.Scope{})
	if err != nil {
		return nil, err
	}

	// Rewrite the syntax first, so that the steps below meet fewer forms.
	stmt, err = Flatten(stmt, sch, opt.Dialect)
	if err != nil {
		return nil, err
	}
	stmt, err = queryDurations(stmt, opt.Params)
	if err != nil {
		return nil, err
	}
	q := b.newQuery()
	b.segmentZones.deferred = true
	switch s := stmt.(type) {
	case *ast.Count:
		q.Count = true
		b.rels.asWritten = true
		err = b.asOfAndWhere(q, s.Where, s.AsOf)
	case *ast.Select:
		err = b.selectQuery(q, s)
	case *ast.Overlap:
		err = b.overlap(q, s)
	case *ast.Funnel:
		err = b.funnel(q, s)
	case *ast.Affinity:
		err = b.affinity(q, s)
	default:
		err = diag.New(diag.Invalid, diag.Span{}, "this statement is not a query")
	}
	if err != nil {
		return nil, err
	}

	for i := 0; i < len(q.Items) && !b.forOperators; i++ {
		q.Items[i] = shownDays(b, q.Items[i])
	}
	if !b.forOperators { // these do it when they send a piece to the shards
		q.KeepDigitsOfTerms()
	}

	// The relatives, the size and the zones in use are known only when all definitions are inlined.
	q.Relatives = b.rels.list
	if err := checkPlanSize(q.Size(maxNodes), diag.Span{}); err != nil {
		return q, err
	}
	return q, b.resolveZone(q)
}

func (b *binder) newQuery() *plan.Query {
	return &plan.Query{Base: b.sch.Base, Schema: b.sch.Version, Zone: b.zone.Name(), Limit: -1}
}

// asOfAndWhere binds AS OF, which sets the clock, and then WHERE.
func (b *binder) asOfAndWhere(q *plan.Query, where, asOf ast.Expr) (err error) {
	if asOf != nil {
		b.clock, err = b.asOf(asOf)
		if err != nil {
			return err
		}
		b.past = b.pastAt(b.clock)
	}
	b.statementClock = b.clock
	q.Clock = b.clock
	if where != nil {
		q.Where, err = b.condition(where)
	}
	return err
}

// asOf returns the instant to which AS OF moves the clock.
func (b *binder) asOf(x ast.Expr) (int64, error) {
	m, err := b.moment(x, "AS OF")
	return m.MS, err
}

// condition binds an expression that must be true or false.
func (b *binder) condition(x ast.Expr) (plan.Expr, error) {
	e, err := b.expr(x)
	if err != nil {
		return nil, err
	}
	if plan.Nothing(e) {
		return typing.Unknown(), nil
	}
	o := operand{X: x, E: e}
	typeCellsAs(b, &o, schema.KindBool)
	if o.E.Type().Kind != schema.KindBool {
		return nil, b.notAConditionError(x, e)
	}
	return o.E, nil
}

// negated returns NOT e if not is set, and otherwise e.
func negated(not bool, e plan.Expr) plan.Expr {
	if not {
		return &plan.Not{X: e}
	}
	return e
}

const unbounded = math.MaxUint64

// Zone returns the zone of a base, for evaluating what was bound.
func Zone(sch *schema.Schema) (*calendar.Zone, error) {
	zone, err := calendar.OfBase(sch.Options.TimeZone)
	if err != nil {
		return nil, diag.New(diag.Internal, diag.Span{}, "the base's time zone is not known to this node: %v", err)
	}
	return zone, nil
}

// Package bind owns the meaning of statements: it takes a syntax tree, a schema and a clock and returns a
// plan in which names are ids, literals have types and windows are instants, or the one error that says
// what is wrong and what to write instead. What names mean is package names', what windows mean package
// period's, which types there are package typing's. It binds the values of writes for package write, which knows
// what they are assigned to. It does not read rows, clocks or zone files, and does not make plans fast.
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

// Options are what a statement means besides its text and schema.
type Options struct {
	Clock  int64                   // ms; the statement's clock
	Params map[string]schema.Value // by name, without $
	// Sources, if it is not nil, gets what each bound expression was written as: the outermost of brackets, and
	// for a plain segment's condition that of its text.
	Sources map[plan.Expr]ast.Expr
	// Types, if it is not nil, gets the type of each expression of the statement that was bound, by its place.
	Types  map[ast.Span]plan.Type
	Tables Tables // nil: there are none, whatever the schema says
	// PastRetention lets a window reach back further than events are kept. Time brings a live segment with a fixed window there.
	PastRetention bool
	// Dialect is the one that parse.StatementIn has returned with the statement.
	Dialect ast.Dialect
	// Zone is the time zone in which the statement is asked; nil: the base's. The conditions of segments always have the base's.
	Zone *calendar.Zone
	// Differs, if it is not nil, is told where PostgreSQL would compute another result than Muster's dialect, maybe several times of one.
	Differs func(diag.Warning)
	// Segment is the stored segment whose condition is bound from its own text, if there is one.
	Segment *schema.Segment
	// StoredKeysOnly refuses to ask a look-up or a list with a value that the statement itself chooses.
	StoredKeysOnly bool
	// Budget, if it is not nil, is told as the plan grows.
	Budget Budget

	calls map[*ast.Name]*ast.Call // if it is not nil, it gets the names that stand for a call
	// ofContact, if it is not nil, lets the names of a statement over events mean the contact's where they mean nothing of the event.
	// It gets these names, each with its full form.
	ofContact map[*ast.Name]*ast.Name
	sqlTypes  map[plan.Expr]plan.SQLType // see SharingTypes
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
	// Values returns the values that the list's texts have when they are read as a type, which is TEXT, KEY, INT,
	// DECIMAL, FLOAT, DATE or TIMESTAMP (of the base's zone): as TRY_CAST reads them, but rounding none. What does
	// not fit the type is left out. They are the same slice each time, which is not to be changed.
	Values(t schema.Type) []schema.Value
}

// maxDepth bounds the recursion over a tree that did not come from the parser, which has a lower limit.
const maxDepth = 12_000

// binder binds one statement.
type binder struct {
	sch    *schema.Schema
	zone   *calendar.Zone // of what is being bound: that of the statement, or in a segment baseZone
	now    int64          // the clock that the statement was given: retention counts from it
	asked  int64          // the clock under which the statement is asked: now, or its AS OF
	clock  int64          // the clock under which what is being bound is asked: asked, or AS OF of a segment
	params map[string]schema.Value
	scope  scope

	storedKeysOnly bool   // see Options
	budget         Budget // see Options

	relation Resolver // the columns of rows that come of joins and subselects; nil for those of a table

	sources map[plan.Expr]ast.Expr // see Options
	types   map[ast.Span]plan.Type
	calls   map[*ast.Name]*ast.Call
	depth   int
	steps   int // expressions bound so far, each as often as it was

	ofContact map[*ast.Name]*ast.Name // see Options

	explained *diag.Error // the last error that is about what was written of a formula; see byFormula

	selecting bool      // the columns are being bound as those of rows, for hints
	unnesting *ast.Call // that may be unnest(…), since it is a whole term of GROUP BY

	tables        Tables
	pastRetention bool
	segment       *schema.Segment

	baseZone     *calendar.Zone
	segmentZones segmentZones

	dialect  ast.Dialect
	sqlTypes map[plan.Expr]plan.SQLType // see sqlType
	differs  func(diag.Warning)
	floored  ast.Expr // the argument of the last floor, whose division is no difference

	refs         references
	rels         relatives
	selectors    int // and relatives, bound so far
	windows      int // of IN EACH OF, bound so far
	repeated     int // nodes that stand in the plan once more, see again
	formulaNodes int // see maxFormulaNodes
	listValues   int // that list parameters have given so far
	paramBytes   int // of the values of parameters, each as often as it was named

	wholeColumn ast.Expr // the item of a select list that is being bound; nil: none
}

func newBinder(sch *schema.Schema, opt Options, sc names.Scope) (*binder, error) {
	zone, err := Zone(sch)
	if err != nil {
		return nil, err
	}
	sc.Schema = sch
	return &binder{sch: sch, zone: cmp.Or(opt.Zone, zone), baseZone: zone, now: opt.Clock, asked: opt.Clock, clock: opt.Clock, params: opt.Params, scope: scope{Scope: sc},
		sources: opt.Sources, types: opt.Types, calls: opt.calls, ofContact: opt.ofContact, tables: opt.Tables, pastRetention: opt.PastRetention, segment: opt.Segment,
		dialect: opt.Dialect, sqlTypes: opt.sqlTypes, differs: opt.Differs, storedKeysOnly: opt.StoredKeysOnly, budget: opt.Budget}, nil
}

// within binds under another scope.
func (b *binder) within(sc scope, f func() error) error {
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

// bindQuery is Query of a statement that may be a part of another, which has the parameters.
func bindQuery(stmt ast.Stmt, sch *schema.Schema, opt Options) (*plan.Query, error) {
	b, err := newBinder(sch, opt, names.Scope{})
	if err != nil {
		return nil, err
	}
	if stmt, err = Flatten(stmt, sch); err != nil {
		return nil, err
	}
	if stmt, err = queryDurations(stmt, opt.Params); err != nil {
		return nil, err
	}
	q := b.newQuery()
	b.segmentZones.deferred = true
	switch s := stmt.(type) {
	case *ast.Count:
		q.Count, b.rels.asWritten = true, true
		err = b.head(q, s.Where, s.AsOf)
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
	q.Relatives = b.rels.list
	if err := tooLarge(q.Size(maxNodes), diag.Span{}); err != nil {
		return q, err
	}
	return q, b.settleZone(q)
}

func (b *binder) newQuery() *plan.Query {
	return &plan.Query{Base: b.sch.Base, Schema: b.sch.Version, Zone: b.zone.Name(), Limit: -1}
}

// head binds AS OF and WHERE.
func (b *binder) head(q *plan.Query, where, asOf ast.Expr) (err error) {
	if asOf != nil {
		if b.clock, err = b.asOf(asOf); err != nil {
			return err
		}
	}
	b.asked, q.Clock = b.clock, b.clock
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
	if e.Type().Kind != schema.KindBool {
		return nil, b.noCondition(x, e)
	}
	return e, nil
}

// boolean returns the negation where not is set.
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

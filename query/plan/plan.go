// Package plan defines the bound form of a query. Names are resolved to ids, literals are typed values, and time windows are
// ranges of instants. The package does not know how rows are stored or scanned.
//
// # The life of a plan
//
//  1. The binder builds a [Query] from a syntax tree, and reports name and type errors.
//  2. The coordinator sends it to the shards.
//  3. Each [Relative] is computed over all contacts. Then the clauses apply in SQL's order.
//
// # Terms
//
//   - A [Total] is an SQL aggregate over the rows of a group. An [Agg] aggregates the events of one contact.
//   - An [Over] is an SQL window function. A [Window] is a time range.
//   - A [Selector] picks events of one contact by type and filter.
//   - A [Relative] is a subplan that runs first, over many contacts, such as a ranking.
//
// # Invariants
//
//   - A plan carries its schema version, clock and time zone, so all shards evaluate it alike.
//   - Expressions form a DAG: a node may have several parents. [Replace] copies, whereas [Rewrite] changes nodes in place.
//   - A Relative refers only to earlier ones.
//   - [Visit] reports every column that an expression reads. Access control depends on this.
package plan

import (
	"math"

	"github.com/musterdb/muster/storage/schema"
)

// Type is the type of an expression. Quotient marks the result of a division (and of avg): a rational
// number that compares exactly and prints with Scale decimals.
type Type struct {
	schema.Type
	Quotient bool
	// Aggregated marks a Quotient that is one only because a sum, or a contact's aggregate, passes quotients on. Where another type
	// follows from it, such as that of its average or of a new attribute, it counts as a plain DECIMAL.
	Aggregated bool
}

// IsFraction says whether the type is a quotient of numbers, and not a duration.
func (t Type) IsFraction() bool { return t.Quotient && t.Kind == schema.KindDecimal }

// Divides says whether the type is a Quotient that is not Aggregated.
func (t Type) Divides() bool { return t.Quotient && !t.Aggregated }

// Of returns the plain type of a kind.
func Of(kind schema.Kind) Type { return Type{Type: schema.Type{Kind: kind}} }

// Expr is a bound expression. A condition is an Expr of kind BOOL under three-valued logic.
//
// Its position determines its input row. In the WHERE clause or select list of a query over contacts, it is evaluated per contact.
// In a selector's Filter, or in a query over an event type, it is evaluated per event, and Attr reads the event's contact.
type Expr interface{ Type() Type }

// Const is a constant. A number literal keeps its exact value; NULL has KindNull.
type Const struct {
	Value schema.Value
	T     Type
}

// Attr is an attribute of the contact.
type Attr struct {
	ID schema.AttrID
	T  Type
}

// Prop is a property of the current event. In a union of event types its id differs by type. A type without the property has no
// entry in ByEvent, and gives null.
type Prop struct {
	Name    string
	ByEvent map[schema.EventID]schema.PropID
	T       Type
}

// ArithOp is + - * /.
type ArithOp uint8

// The arithmetic operators.
const (
	Add ArithOp = iota
	Sub
	Mul
	Div
)

// Arith is x op y over numbers (exact), or over instants, days and durations:
// TIMESTAMP ± DURATION, DATE ± DURATION (whole days, else a TIMESTAMP), TIMESTAMP − TIMESTAMP,
// DATE − DATE, DURATION ± DURATION, DURATION * number, DURATION / number, DURATION / DURATION.
// A division by zero is null.
type Arith struct {
	Op   ArithOp
	X, Y Expr
	T    Type
	// MayRound says that a quotient whose terms exceed 128 bits is approximated. Otherwise it overflows.
	MayRound bool
}

// AddCalendar is x + N months in the base's zone, clamped to the month's end; N may be negative. x is a
// DATE or a TIMESTAMP.
type AddCalendar struct {
	X      Expr
	Months int
	T      Type
}

// Neg is −x.
type Neg struct {
	X Expr
	T Type
}

// Call applies a function.
type Call struct {
	Fn   Fn
	Args []Expr
	T    Type
}

// When is one arm of a Case.
type When struct{ Cond, Then Expr }

// Case is the first arm whose condition is true, else Else (a null Const if absent).
type Case struct {
	Whens []When
	Else  Expr
	T     Type
}

// AnyScale is the scale of a Cast to a number that keeps as many decimals as the text has.
const AnyScale = 255

// Cast is TRY_CAST(x AS type): a failed conversion gives null. The loader sets Must to convert text columns. A failed conversion
// is then a row error, and an empty text is null.
type Cast struct {
	X    Expr
	T    Type
	Must bool
	// Strict selects CAST: a failed conversion fails the statement.
	Strict bool
}

// And is the three-valued conjunction; it has at least two terms.
type And struct{ Terms []Expr }

// Or is the three-valued disjunction; it has at least two terms.
type Or struct{ Terms []Expr }

// Not is the three-valued negation.
type Not struct{ X Expr }

// CmpOp is a comparison.
type CmpOp uint8

// The comparisons.
const (
	Eq CmpOp = iota
	Ne
	Lt
	Le
	Gt
	Ge
)

// Cmp compares two expressions of comparable types: number with number by exact value, text with text
// bytewise, and each other kind with its own. Version compares version(x) with version(y) or a text.
type Cmp struct {
	Op      CmpOp
	X, Y    Expr
	Version bool
}

// In is x IN (values). NULL among the written values sets HasNull: a miss is then unknown.
type In struct {
	X       Expr
	Values  []schema.Value // without nulls, of types comparable with X, in no order; not to be changed
	HasNull bool
	// List and Version identify the stored list that supplied Values. List is 0 for literals. Nodes with the same list, version and
	// type of X have the same Values.
	List    schema.TableID
	Version uint64
	// Rows optionally hints at the row of each contact id in Values. A hint saves a search and never affects the result.
	Rows []uint32
}

// IsNull is never unknown.
type IsNull struct{ X Expr }

// IsDistinct is x IS DISTINCT FROM y: never unknown, null equals null.
type IsDistinct struct{ X, Y Expr }

// MatchOp is a text test.
type MatchOp uint8

// The text tests.
const (
	Like    MatchOp = iota // % any run, _ any one code point; no escape character
	ILike                  // the same under Unicode simple case folding
	Matches                // RE2, unanchored
	StartsWith
	EndsWith
	Contains
)

// Match tests a text against a constant pattern.
type Match struct {
	Op      MatchOp
	X       Expr
	Pattern string
}

// SetMode says how a set is tested.
type SetMode uint8

// The set tests.
const (
	SetAny SetMode = iota
	SetAll
	SetNone
)

// SetHas tests a set against constant texts; a null set is unknown.
type SetHas struct {
	X      Expr
	Mode   SetMode
	Values []string
}

// SetCmp tests a set against another set of the same row: HAS ANY|ALL|NONE set, SUBSET OF.
type SetCmp struct {
	Mode   SetMode
	Subset bool // x SUBSET OF y; Mode is not used
	X, Y   Expr
}

// Selector selects events of one contact.
type Selector struct {
	Events []schema.EventID // in creation order, at least one
	Filter Expr             // over the event; nil takes all. Unknown does not match
	// Keep is the retention cutoff in ms for each event type that has one, or nil if none has. Earlier events have expired, even if
	// they are still stored. The cutoff narrows every window, and the history in which Nth counts.
	Keep map[schema.EventID]int64
}

// Window is a closed time range in ms: From ≤ time ≤ To. To never exceeds the clock. Inside a referenced segment that is the
// reference's clock, which may be later than the statement's. From = MinTime covers the whole history. Own, if set, narrows the
// window per contact.
type Window struct {
	From, To int64
	Own      *Ends
}

// MinTime is the From of a window without a beginning.
const MinTime = math.MinInt64

// Whole says whether the window is the whole history up to To.
func (w Window) Whole() bool { return w.From == MinTime && w.Own == nil }

// Empty says whether no instant lies in the window.
func (w Window) Empty() bool { return w.From > w.To }

// Did is true where the number of matching events (or of distinct days with one) in the window lies in
// [Min, Max]. DID NOT is Max = 0. Never unknown.
type Did struct {
	Sel      *Selector
	Window   Window
	Min, Max uint64 // Max = math.MaxUint64 without an upper bound
	Days     bool
	Zone     string   // of Days; "" is the base's
	Without  *Without // nil: every event counts
}

// Nth is true where the N-th matching event in total order over all history up to the clock exists and
// lies in the window; N = 0 is the last. Never unknown.
type Nth struct {
	Sel    *Selector
	N      uint64
	Window Window
}

// AggFn is an aggregate over one contact's events.
type AggFn uint8

// The aggregates.
const (
	AggCount AggFn = iota
	AggSum
	AggAvg
	AggMin
	AggMax
	AggDistinct // distinct non-null values of the property
	AggDays     // distinct days of the base's zone
	AggFirst    // the property of the first event in total order
	AggLast     // the property of the last event in total order
	AggRecency  // clock − time of the last matching event, a DURATION
	AggMedian   // of the property, by nearest rank
	AggMode     // the property's most frequent value, the lowest of those that tie; with Strict null if some tie
	AggLargest  // the property's N-th largest value, counting duplicates
	AggSmallest // the property's N-th smallest value, counting duplicates
	AggShare    // matching events ÷ events of Sel without its Filter, a Quotient; null over none of the latter
	AggGap      // mean time between neighbours, a DURATION and Quotient; null under two events
	AggValues   // the different values of a TEXT or INT property as a SET; null if there is none
)

// Agg aggregates the events of one contact. Over no events, count, distinct and days are 0, and the others are null. sum, avg,
// min, max and distinct ignore nulls; first and last do not.
type Agg struct {
	Fn   AggFn
	Sel  *Selector
	Prop *Prop // nil for count, days, recency, share and gap, and where there is an Arg
	// Arg is a per-event expression to aggregate instead of Prop. first and last do not support it. It is no quotient of durations, and a
	// value outside the range of a property of its type is an overflow.
	Arg    Expr
	Rank   *Rank // of AggMode; nil: the most frequent value
	Window Window
	N      uint64 // of AggLargest and AggSmallest, from 1 on
	Strict bool   // of AggMode
	Zone   string // of AggDays; "" is the base's
	T      Type
}

// LastTime returns last(…).time of the aggregate's events, from which their recency is counted.
func (x *Agg) LastTime() *Agg {
	at := &Prop{Name: "time", ByEvent: map[schema.EventID]schema.PropID{}, T: Of(schema.KindTimestamp)}
	for _, event := range x.Sel.Events {
		at.ByEvent[event] = schema.PropTime
	}
	return &Agg{Fn: AggLast, Sel: x.Sel, Prop: at, Window: x.Window, T: at.T}
}

// IsTrue is X IS TRUE, which is never unknown. A reference to a plain segment binds to it. X is evaluated per contact, even inside
// a condition on events.
type IsTrue struct{ X Expr }

// Member tests membership in a static segment. The hidden attribute Attr holds the time at which each member was added. Member is
// never unknown, and is always evaluated per contact.
type Member struct {
	Attr  schema.AttrID
	Until int64 // ms: those who were added later do not count; 0: all do
}

// TotalFn is an aggregate over the rows of a group: contacts, or events in a statement over an event type.
type TotalFn uint8

// The group aggregates. All but TotalRows ignore rows whose X is null.
const (
	TotalRows     TotalFn = iota // count(*); X is nil
	TotalCount                   // count(x)
	TotalDistinct                // count(DISTINCT x), distinct(x): by value, as = compares
	TotalSum                     // exact; null over nothing
	TotalAvg                     // a Quotient, or FLOAT; null over nothing
	TotalMin                     // any type with an order; null over nothing
	TotalMax
	TotalMedian   // nearest rank by Total.Percent, ascending; any type with an order; null over nothing
	TotalQuantile // the value at Total.Quantile; like TotalMedian otherwise
)

// KeepsValues says whether the state of an aggregate counts each different value.
func (fn TotalFn) KeepsValues() bool { return fn == TotalMedian || fn == TotalQuantile }

// Total is one aggregate over the rows of a group.
type Total struct {
	Fn TotalFn
	X  Expr // of a row
	T  Type // of the result
	// Percent makes TotalMedian return the value of rank ceil(n·Percent/100). As a special case, 0 selects the standard deviation, a
	// FLOAT.
	Percent uint8
	// MayRound says that a sum or an average of quotients follows rule 4.9. Otherwise its state grows with their denominators.
	MayRound bool
	Quantile Quantile // of TotalQuantile
}

// Quantile is a place among sorted values, as percentile_cont and percentile_disc define it.
type Quantile struct {
	Fraction float64 // from 0 to 1
	Desc     bool
	// Interpolates says that the place may lie between two values, which are numbers or durations. A result of numbers is then a FLOAT.
	Interpolates bool
}

// GroupRef is the value of the grouping key Query.Group[Index] for the current group. Items and Having of a grouped query use it
// because they cannot read input rows.
type GroupRef struct {
	Index int
	T     Type
}

// TotalRef is the value of the aggregate Query.Totals[Index] for the current group.
type TotalRef struct {
	Index int
	T     Type
}

// Item is one result column.
type Item struct {
	Name    string
	X       Expr
	SQLType SQLType // the type in which the column is sent, if that is not the one of its kind
	// Value identifies the named value that the column selects, or is 0. Masking uses it; shards ignore it.
	Value schema.SegmentID
}

// Order is a sort key, given as an index into Items. Nulls sort last in both directions. Ties between contacts are broken by id,
// and ties between events by contact id, time and arrival. Items from Query.Visible on exist only for sorting and are not
// returned.
type Order struct {
	Item int
	Desc bool
}

// Query is a bound COUNT or SELECT.
type Query struct {
	Base   schema.BaseID
	Schema uint64         // version it was bound to
	Clock  int64          // ms; the statement's clock
	Zone   string         // for calendar functions; the base's time zone unless overridden
	From   schema.EventID // 0: contacts
	// KeepFrom is the retention cutoff of From in ms, or 0 if it has none. See Selector.Keep.
	KeepFrom int64
	// WithFuture says that the rows include the events later than the clock. Only a deletion has it.
	WithFuture bool
	Where      Expr // nil: all
	// Relatives are evaluated in order over all contacts, on the same snapshot as the rest of the query.
	Relatives []Relative
	Count     bool // answer with the number of rows; Items is empty
	// Affinity, if set, produces the result from the contacts that satisfy Where. Items then only gives column names and types.
	Affinity *Affinity
	// Stacked, if not 0, unpivots each group into this many rows. Items holds Visible columns for each of them.
	Stacked int
	// Grouped aggregates the rows that satisfy Where by the keys in Group. Keys compare as with =, except that nulls form a group.
	// Without keys there is exactly one group, even over no rows. Items, Having and Order are evaluated per group. Groups are sorted
	// by Order and then by their keys, nulls last.
	Grouped bool
	Group   []Expr  // the grouping keys, evaluated per row
	Totals  []Total // the aggregates, without duplicates
	Having  Expr    // nil keeps all groups
	Overs   []Over  // computed after Having
	Qualify Expr    // filters groups after Overs; nil keeps all
	Items   []Item
	// Visible is the number of leading Items that are returned.
	Visible int
	Order   []Order
	Limit   int64 // −1: none
	// Offset is the number of leading rows to skip. Limit includes them, so shards can ignore Offset.
	Offset int64
	// MaxBytes lowers the memory limits for grouping and sorting. 0 keeps the defaults.
	MaxBytes int64
	// Input, if set, produces the rows or groups. Items, Group and Totals then only give their types.
	Input Input
	// InAnyOrder says that nobody sees the order of the groups, so they are not sorted. The query has no limit then.
	InAnyOrder bool
}

// SortsGroupsFirst says whether all groups that satisfy Having are sorted before anything else is done with them. Otherwise nobody sees
// their order, or only that of the few which pass Qualify.
func (q *Query) SortsGroupsFirst() bool { return !q.InAnyOrder && q.Qualify == nil }

// Input is a tree of operators that the shards run (relational.Subtree).
type Input interface {
	// Tables returns the plans by which it reads contacts and events.
	Tables() []*Query
}

// Type returns BOOL.
func (x *IsTrue) Type() Type { return boolType }

// Type returns BOOL.
func (x *Member) Type() Type { return boolType }

// Type returns the type of the grouping key.
func (x *GroupRef) Type() Type { return x.T }

// Type returns the type of the aggregate.
func (x *TotalRef) Type() Type { return x.T }

var boolType = Of(schema.KindBool)

// Type returns the expression's type.
func (x *Const) Type() Type { return x.T }

// Type returns the expression's type.
func (x *Attr) Type() Type { return x.T }

// Type returns the expression's type.
func (x *Prop) Type() Type { return x.T }

// Type returns the expression's type.
func (x *Arith) Type() Type { return x.T }

// Type returns the expression's type.
func (x *AddCalendar) Type() Type { return x.T }

// Type returns the expression's type.
func (x *Neg) Type() Type { return x.T }

// Type returns the expression's type.
func (x *Call) Type() Type { return x.T }

// Type returns the expression's type.
func (x *Case) Type() Type { return x.T }

// Type returns the expression's type.
func (x *Cast) Type() Type { return x.T }

// Type returns the expression's type.
func (x *Agg) Type() Type { return x.T }

// Type returns BOOL.
func (x *And) Type() Type { return boolType }

// Type returns BOOL.
func (x *Or) Type() Type { return boolType }

// Type returns BOOL.
func (x *Not) Type() Type { return boolType }

// Type returns BOOL.
func (x *Cmp) Type() Type { return boolType }

// Type returns BOOL.
func (x *In) Type() Type { return boolType }

// Type returns BOOL.
func (x *IsNull) Type() Type { return boolType }

// Type returns BOOL.
func (x *IsDistinct) Type() Type { return boolType }

// Type returns BOOL.
func (x *Match) Type() Type { return boolType }

// Type returns BOOL.
func (x *SetHas) Type() Type { return boolType }

// Type returns BOOL.
func (x *SetCmp) Type() Type { return boolType }

// Type returns BOOL.
func (x *Did) Type() Type { return boolType }

// Type returns BOOL.
func (x *Nth) Type() Type { return boolType }

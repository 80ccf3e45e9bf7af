package plan

import (
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// Ends are per-contact bounds that narrow a Window. Each is an inclusive TIMESTAMP, or nil if absent. If one evaluates to null,
// the window is empty: DID is false, DID NOT is true, and every aggregate is null, even count.
type Ends struct{ From, To Expr }

// Step is one step of a Sequence. A positive step, one without Not, matches one event.
type Step struct {
	Not  bool      // no such event after the previous positive step, and before the next one if there is one
	Next bool      // the event directly after the previous positive step's, among the sequence's types
	Sel  *Selector // its Filter may have a StepProp of the positive steps before it
	// Within is an inclusive limit on the time since the previous positive step, or nil. If the last step is negated, the sequence
	// matches only once Within has elapsed.
	Within *calendar.Duration
}

// Sequence matches a pattern against a contact's events. It is true if the positive steps match distinct events in non-decreasing
// time order, and no negated step matches another event between its neighbours, inclusive of their times. It is never unknown.
type Sequence struct {
	Steps    []Step             // the first is neither Not nor Next
	Spanning *calendar.Duration // bounds the time from the first positive step to the last, itself included
	Window   Window             // holds every positive step
	Clock    int64              // ms: events of steps with Not count up to here
	Events   []schema.EventID   // all types that the sequence names, in creation order
}

// StepProp is a property of the event that an earlier positive step matched. Step indexes Sequence.Steps. Inside Without, step 0
// is the event of Did.Sel.
type StepProp struct {
	Step int
	Prop *Prop
}

// Without is an anti-join: an event counts only if no other event of Sel in Window matches it.
type Without struct {
	Sel    *Selector // its Filter may have a StepProp of step 0, the event that is counted
	Window Window
}

// LastOf is a counted semi-join. It takes up to N of the latest events of Of, in total order up to the clock, and counts those
// whose OfOn equals the SelOn of some event of Sel. Null matches nothing. It is true if the count is in [Min, Max]. If Of has no
// events it is false, regardless of Not. It is never unknown.
type LastOf struct {
	Sel, Of     *Selector
	SelOn, OfOn *Prop
	N           uint64
	Min, Max    uint64 // Max = math.MaxUint64 for any number
	All         bool   // all of those that exist; Min and Max are not used
	Not         bool
	Window      Window // all history up to the clock
}

// Look fetches a column of a look-up table by key. It is null if no row has the key.
type Look struct {
	Key    Expr // TEXT, INT or KEY; a SET of keys gives the SET of their values, null if there is none
	Lookup schema.TableID
	Column int
	Rows   LookupRows
	T      Type
}

// LookupRows is an immutable snapshot of a look-up table. Snapshots of one table with the same Version are equal.
type LookupRows interface {
	Version() uint64
	Len() int
	// Value returns the value of a column in the row with a key, which is null where there is no row.
	Value(key string, column int) schema.Value
	// ValueByHash is Value by the key's xxh3_64 hash, the form in which KEY columns hold it.
	ValueByHash(hash uint64, column int) schema.Value
}

// IntegerKey returns the INT whose canonical digits a look-up key is. 007 is none.
func IntegerKey(key string) (int64, bool) {
	digits := strings.TrimPrefix(key, "-")
	if digits == "" || digits[0] < '1' || digits[0] > '9' {
		return 0, key == "0"
	}
	for i := range len(digits) {
		if digits[i]-'0' > 9 { // ParseInt would allocate an error
			return 0, false
		}
	}
	n, err := strconv.ParseInt(key, 10, 64)
	return n, err == nil
}

// Relative is a subplan that runs over many contacts before the query can be evaluated for any one: *Top, *Ntile, *Overall, *Same
// or *History. A RelRef reads its result. It may refer only to relatives with a lower index.
type Relative interface{ relative() }

// Ranked is a sorted population: the contacts for which Among is true and By is not null, sorted by By and then bytewise by id.
type Ranked struct {
	Among Expr // nil: everybody
	By    Expr // of a type with an order
}

// Top is IN TOP|BOTTOM N [PERCENT] BY: BOOL, never unknown. Ties go by the lower id, at both ends.
type Top struct {
	Ranked
	Bottom  bool
	N       schema.Value // INT, or with Percent any exact number
	Percent bool         // N percent of the population, rounded up
}

// Ntile divides the population into N buckets of nearly equal size, larger ones first. It is the contact's bucket as an INT from
// 1, or null outside the population.
type Ntile struct {
	Ranked
	N    uint64
	Desc bool // the largest values are in part 1; ties still go by the lower id
}

// OverallFn is an aggregate over a population.
type OverallFn uint8

// The aggregates over a population. Over none OverallCount is 0 and the rest null.
const (
	OverallCount OverallFn = iota
	OverallSum
	OverallAvg
	OverallMin
	OverallMax
	OverallPercentile // nearest rank; Overall.P
	OverallStddev     // of the population, a FLOAT rounded once
	// For these, By is an Agg that adds up FLOATs. They are the sum and the mean of its terms for all contacts, rounded once.
	OverallSumOfEvents
	OverallAvgOfEvents
)

// Overall is POPULATION(fn, x AMONG …): one value for the statement.
type Overall struct {
	Ranked
	Fn OverallFn
	P  uint8 // 1 … 100; the median is 50
	T  Type
}

// SameFn is the quantifier of Same.
type SameFn uint8

// The quantifiers. Each ranges over all contacts that share the value, including the current one.
const (
	SameAny   SameFn = iota // BOOL, false where Attr is null
	SameNone                // BOOL, false where Attr is null
	SameAll                 // BOOL, false where Attr is null
	SameCount               // INT, null where Attr is null
)

// Same is ANY|NONE|ALL|COUNT OF SAME attribute (condition). It partitions contacts by Attr and aggregates Cond over each
// partition.
type Same struct {
	Fn   SameFn
	Attr *Attr // TEXT, INT, KEY and the like: what = compares
	Cond Expr
}

// RelRef is the value of Query.Relatives[Index] for the current contact, or for the current event's contact.
type RelRef struct {
	Index int
	T     Type
}

// InSets is a grouping key that puts a row into one group for each true condition, numbered from 1, or with First only into the
// first. A row that satisfies none is in no group. If InSets is the only key, empty groups are returned too. It occurs only in
// Query.Group.
type InSets struct {
	Conds []Expr
	First bool
}

func (*Top) relative()     {}
func (*Ntile) relative()   {}
func (*Overall) relative() {}
func (*Same) relative()    {}

// Type returns BOOL.
func (x *Sequence) Type() Type { return boolType }

// Type returns BOOL.
func (x *LastOf) Type() Type { return boolType }

// Type returns the type of the property.
func (x *StepProp) Type() Type { return x.Prop.T }

// Type returns the type of the look-up's column.
func (x *Look) Type() Type { return x.T }

// Type returns the type of the value.
func (x *RelRef) Type() Type { return x.T }

// Type returns INT.
func (x *InSets) Type() Type { return Of(schema.KindInt) }

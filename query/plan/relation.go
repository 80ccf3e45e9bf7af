package plan

import (
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// Ends are the ends of a window that differ from contact to contact, beside those that its Window has for all.
// Each is a TIMESTAMP of the contact, in the window itself, and nil where there is none. Where one is null no
// event lies in the window: DID is false, DID NOT true, and every aggregate null, count too.
type Ends struct{ From, To Expr }

// Step is one step of a Sequence. Positive steps are chosen events.
type Step struct {
	Not  bool      // no such event after the previous positive step, and before the next one if there is one
	Next bool      // the event directly after the previous positive step's, among the sequence's types
	Sel  *Selector // its Filter may have a StepProp of the positive steps before it
	// Within bounds the time since the previous positive step, itself included; nil: no bound. In a last step
	// with Not the sequence fits from the end of Within on only.
	Within *calendar.Duration
}

// Sequence is true where distinct events of the contact can be chosen for the positive steps so that each is at
// the same time as the one before or later, and no step with Not has an event between its neighbours: at the
// same time as they are or between them, and none of those chosen. Never unknown.
type Sequence struct {
	Steps    []Step             // the first is neither Not nor Next
	Spanning *calendar.Duration // bounds the time from the first positive step to the last, itself included
	Window   Window             // holds every positive step
	Clock    int64              // ms: events of steps with Not count up to here
	Events   []schema.EventID   // all types that the sequence names, in creation order
}

// StepProp is a property of the event that was chosen for an earlier positive step of a Sequence, by its index in
// Steps, or for Did.Sel in the condition of its Without, which is step 0.
type StepProp struct {
	Step int
	Prop *Prop
}

// Without makes an event count only if no other event of Sel, in Window, fits it.
type Without struct {
	Sel    *Selector // its Filter may have a StepProp of step 0, the event that is counted
	Window Window
}

// LastOf is true where at least Min and at most Max of the last N events of Of, by total order up to the clock,
// have an event of Sel with the same value of the property, null being the same as nothing. It looks at those that
// exist; where there are none, it is false, whatever Not says. Never unknown.
type LastOf struct {
	Sel, Of     *Selector
	SelOn, OfOn *Prop
	N           uint64
	Min, Max    uint64 // Max = math.MaxUint64 for any number
	All         bool   // all of those that exist; Min and Max are not used
	Not         bool
	Window      Window // all history up to the clock
}

// Look is a column of the row of a look-up that the key points to; null where there is no such row.
type Look struct {
	Key    Expr // TEXT, INT or KEY; a SET of keys gives the SET of their values, null if there is none
	Lookup schema.TableID
	Column int
	Rows   LookupRows
	T      Type
}

// LookupRows are the rows of a look-up at one moment; they never change. Two with the same Version and table hold
// the same.
type LookupRows interface {
	Version() uint64
	Len() int
	// Value returns the value of a column in the row with a key, which is null where there is no row.
	Value(key string, column int) schema.Value
	// ValueByHash is Value by the key's xxh3_64 hash, the form in which KEY columns hold it.
	ValueByHash(hash uint64, column int) schema.Value
}

// IntegerKey returns the INT that points to the row of a look-up with a key. An INT stands for its digits, so none points to 007.
func IntegerKey(key string) (int64, bool) {
	digits := strings.TrimPrefix(key, "-")
	if digits == "" || digits[0] < '1' || digits[0] > '9' {
		return 0, key == "0"
	}
	n, err := strconv.ParseInt(key, 10, 64)
	return n, err == nil
}

// Relative is what has to be known of many contacts before a statement can be asked of one: *Top, *Ntile,
// *Overall, *Same or *History. A RelRef stands for it. None holds a RelRef of an index that is not below its own.
type Relative interface{ relative() }

// Ranked is a population in order: the contacts for which Among is true and By is not null, by By and then by the
// bytes of their ids.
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

// Ntile is the number, from 1 to N, of the contact's part where the population is cut in N parts as even as they
// can be, the larger ones first: INT, null outside of the population.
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
)

// Overall is POPULATION(fn, x AMONG …): one value for the statement.
type Overall struct {
	Ranked
	Fn OverallFn
	P  uint8 // 1 … 100; the median is 50
	T  Type
}

// SameFn says what Same asks of the contacts with an equal value.
type SameFn uint8

// The questions of Same. All are asked of all contacts with the value, the contact at hand included.
const (
	SameAny   SameFn = iota // BOOL, false where Attr is null
	SameNone                // BOOL, false where Attr is null
	SameAll                 // BOOL, false where Attr is null
	SameCount               // INT, null where Attr is null
)

// Same is ANY|NONE|ALL|COUNT OF SAME attribute (condition): of how many contacts with an equal value of Attr the
// condition is true.
type Same struct {
	Fn   SameFn
	Attr *Attr // TEXT, INT, KEY and the like: what = compares
	Cond Expr
}

// RelRef is the value of Query.Relatives[Index] for the contact at hand, also where the row is an event.
type RelRef struct {
	Index int
	T     Type
}

// InSets is a term of Query.Group only: the 1-based numbers of the conditions that are true of the row, in each of
// which it counts; with First only the first of them. A row for which none is true is in no group. If it is the
// only term, each condition has a group, also where no row counts in it.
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

// Package wire owns the bytes in which a plan travels between nodes. It does not send them.
//
// A struct is the names and values of its fields that are not zero. A name that the receiver does not know is refused,
// never skipped. Two releases therefore work together on every plan that uses only what both have, provided that the zero
// value of a new field means what the plan meant without it. The names are those of the Go types: testdata/fields.txt lists
// them, and a released line of it must not change.
//
// A node that stands in several places of a plan is sent once and is shared again on the other side. The rows of look-ups
// and the values of long lists are sent as their versions.
package wire

import (
	"errors"
	"reflect"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

var (
	// ErrUnknown says that a plan has a node, field or constant of a newer release.
	ErrUnknown = errors.New("the plan uses what this release does not know")
	// ErrOtherTable says that the receiver does not have a look-up or list in the version that the plan was bound to.
	ErrOtherTable = errors.New("the plan was bound to another version of a look-up or list")
)

// Nodes are the pointers of a plan, in the order in which they were sent. An answer that refers to parts of the plan, as
// that of EXPLAIN does, is encoded and decoded with them, and then points into the plan of the node that asked.
type Nodes []any

const (
	// shortList is the most values of a list that are always sent.
	shortList = 64
	// maxDepth bounds the nesting of pointers. It is above what the binder makes.
	maxDepth = 50_000
)

// A pointer begins with one of these, or with firstShared plus the number of a node that was sent before.
const (
	nilPointer = iota
	newPointer
	firstShared
)

// nodeTypes are the pointers that may stand in an interface, by the name of what they point to.
var nodeTypes = byName(
	&plan.Const{}, &plan.Attr{}, &plan.Prop{}, &plan.Arith{}, &plan.AddCalendar{}, &plan.Neg{}, &plan.Call{}, &plan.Case{}, &plan.Cast{},
	&plan.And{}, &plan.Or{}, &plan.Not{}, &plan.Cmp{}, &plan.In{}, &plan.IsNull{}, &plan.IsDistinct{}, &plan.Match{}, &plan.SetHas{},
	&plan.SetCmp{}, &plan.Did{}, &plan.Nth{}, &plan.Agg{}, &plan.IsTrue{}, &plan.Member{}, &plan.GroupRef{}, &plan.TotalRef{},
	&plan.Sequence{}, &plan.StepProp{}, &plan.LastOf{}, &plan.Look{}, &plan.RelRef{}, &plan.InSets{},
	&plan.Related{}, &plan.Leads{}, &plan.SetHolds{},
	&plan.Top{}, &plan.Ntile{}, &plan.Overall{}, &plan.Same{}, &plan.History{},
	&plan.OverRef{}, &plan.Statistic{}, &plan.Unnest{}, &plan.FunnelStep{},
	&relational.Subtree{}, &relational.Scan{}, &relational.Broadcast{}, &relational.Filter{}, &relational.Project{}, &relational.Join{},
	&relational.Index{}, &relational.Aggregate{}, &relational.Window{}, &relational.Sort{}, &relational.Limit{}, &relational.Append{},
	&relational.Enumerate{}, &relational.CTEScan{},
)

// lastConstants has the last constant of each enumeration. An evaluator might take a later one for its default case.
var lastConstants = byType(
	plan.Div, plan.FnMD5, plan.Ge, plan.Contains, plan.SetNone, plan.AggValues, plan.TotalQuantile, plan.OverallAvgOfEvents, plan.SameCount,
	plan.Stayed, schema.KindDuration,
	plan.OverDeviation, plan.WelchZ, plan.OrderedSum,
)

func byName(nodes ...any) map[string]reflect.Type {
	types := map[string]reflect.Type{}
	for _, node := range nodes {
		t := reflect.TypeOf(node)
		types[t.Elem().Name()] = t
	}
	return types
}

func byType(constants ...any) map[reflect.Type]uint64 {
	values := map[reflect.Type]uint64{}
	for _, c := range constants {
		values[reflect.TypeOf(c)] = reflect.ValueOf(c).Uint()
	}
	return values
}

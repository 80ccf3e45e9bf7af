// Package fastpath owns the list of optimisations that have a general path behind them, and lets tests switch them off. A statement must
// have the same answer either way. Users have no switch, and the names may change in any release.
//
// A fast path calls [On] where it is chosen, never for each row, and after its other conditions. So a test learns which paths a statement
// would take, and repeats it only without those.
package fastpath

import "sync/atomic"

// Path names a fast path.
type Path string

// The fast paths of the planner.
const (
	Unnest         Path = "unnest"           // joins and subqueries become a statement over one table
	Decorrelation  Path = "decorrelation"    // a correlated subquery becomes a join
	Shipping       Path = "shipping"         // operators run in the shards
	PartitionByKey Path = "partition by key" // operators run for ranges of a key other than the contact
	Broadcast      Path = "broadcast"        // a small input of a join is sent to the shards
	SharedCTE      Path = "shared CTE"       // a CTE is computed once for all its references
	LookupJoin     Path = "look-up join"     // a join by a look-up's key uses the look-up's own index
	PointQuery     Path = "point query"      // a SELECT of one contact runs from a cached plan
)

// The fast paths of conditions and expressions.
const (
	Vectors              Path = "vectors"               // an expression is computed for many rows at once
	StoredComparison     Path = "stored comparison"     // a column is compared with a constant in its stored form
	AggregateComparison  Path = "aggregate comparison"  // a contact's aggregate is compared with a constant without being computed
	SumComparison        Path = "sum comparison"        // a contact's sum is compared in machine integers
	CommonSubexpressions Path = "common subexpressions" // a repeated condition on events is evaluated once
	SharedProgram        Path = "shared program"        // a plan is compiled once for all shards
	NodeCodes            Path = "node codes"            // a text that several shards have is tested, computed and interned once
	ResultCache          Path = "result cache"          // the matches of a frequent condition are kept
	WindowPruning        Path = "window pruning"        // events outside the windows of all contacts are skipped
	KeyRange             Path = "key range"             // events outside the range of the probing keys are skipped
	AntiJoin             Path = "anti-join"             // WITHOUT takes two passes
	ForwardMatcher       Path = "forward matcher"       // a sequence merges the events of its steps in time order
	LastNBitmask         Path = "last n bitmask"        // OF LAST keeps its keys as bits
	DirectPer            Path = "direct PER"            // PER aggregates without sorting
	FunnelByBlocks       Path = "funnel by blocks"      // a funnel takes one pass for each step
)

// The fast paths of grouping, sorting and joining.
const (
	DenseGroups      Path = "dense groups"       // arrays replace the hash table
	Lanes            Path = "lanes"              // dense groups add all rows, and subtract the unselected ones
	FilteredCount    Path = "filtered count"     // count(*) FILTER scans the stored form
	GroupsPerContact Path = "groups per contact" // GROUP BY contact becomes a SELECT over contacts
	GroupsByChunk    Path = "groups by chunk"    // groups that include the contact are finished with their chunk
	TopGroups        Path = "top groups"         // only the keys that may pass LIMIT or HAVING are grouped
	LocalDistinct    Path = "local distinct"     // each shard counts its own distinct codes
	TopRows          Path = "top rows"           // rows beyond the LIMIT are dropped before they are copied
	IDOrder          Path = "order of ids"       // a page by id reads only the contacts between its ends
	DirectIndex      Path = "direct index"       // hash tables find small keys in an array
	Repeats          Path = "repeats"            // distinct counts, extremes and modes take a run of equal events once
	RangeJoin        Path = "range join"         // a join searches its bounds instead of testing each pair
	TopRanks         Path = "top ranks"          // a window sorts only the rows whose rank may pass the filter above it
	ArrivalOrder     Path = "arrival order"      // a window neither clusters nor sorts the partitions whose rows arrive in order
	Selection        Path = "selection"          // the shards count the values of percentile_cont and percentile_disc, instead of sorting them
	UnsortedGroups   Path = "unsorted groups"    // groups are not sorted if nobody sees their order
	DistinctKeys     Path = "distinct keys"      // the shards group the keys of IN and EXISTS
	Reduction        Path = "reduction"          // the keys of few outer rows filter the rows of a subquery
)

// All lists every fast path.
var All = []Path{
	Unnest, Decorrelation, Shipping, PartitionByKey, Broadcast, SharedCTE, LookupJoin, PointQuery,
	Vectors, StoredComparison, AggregateComparison, SumComparison, CommonSubexpressions, SharedProgram, NodeCodes, ResultCache,
	WindowPruning, KeyRange, AntiJoin, ForwardMatcher, LastNBitmask, DirectPer, FunnelByBlocks,
	DenseGroups, Lanes, FilteredCount, GroupsPerContact, GroupsByChunk, TopGroups, LocalDistinct, TopRows, DirectIndex, RangeJoin, Reduction,
	Repeats, TopRanks, Selection, DistinctKeys, IDOrder, UnsortedGroups, ArrivalOrder,
}

// pathSwitch is the state of one path during a call of Without.
type pathSwitch struct {
	off   bool
	asked atomic.Bool
}

// switches is nil outside of Without. The map does not change once it is stored.
var switches atomic.Pointer[map[Path]*pathSwitch]

// On reports whether a fast path may be taken.
func On(p Path) bool {
	current := switches.Load()
	if current == nil {
		return true
	}
	s := (*current)[p]
	s.asked.Store(true)
	return !s.off
}

// Without calls run with some paths switched off, and returns the paths for which On was called meanwhile, in the order of All. The
// switches apply to the whole process, so a test that calls it must not run in parallel with others.
func Without(off []Path, run func()) (asked []Path) {
	current := make(map[Path]*pathSwitch, len(All))
	for _, p := range All {
		current[p] = &pathSwitch{}
	}
	for _, p := range off {
		current[p].off = true
	}
	previous := switches.Swap(&current)
	defer switches.Store(previous)
	run()
	for _, p := range All {
		if current[p].asked.Load() {
			asked = append(asked, p)
		}
	}
	return asked
}

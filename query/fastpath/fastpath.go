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
	Unnest        Path = "unnest"        // joins and subqueries become a statement over one table
	Decorrelation Path = "decorrelation" // a correlated subquery becomes a join
	Shipping      Path = "shipping"      // operators run in the shards
	Broadcast     Path = "broadcast"     // a small input of a join is sent to the shards
	SharedCTE     Path = "shared CTE"    // a CTE is computed once for all its references
)

// All lists every fast path.
var All = []Path{
	Unnest, Decorrelation, Shipping, Broadcast, SharedCTE,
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

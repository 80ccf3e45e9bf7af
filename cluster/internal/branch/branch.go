// Package branch tells the copies of a database apart. A copied folder or a disk snapshot has every id that its original has, and may
// have its path. Only a number that is drawn after the copy can differ. So each process begins a [Run] before it writes to a store of
// backups, and the catalog keeps the [History] of all runs.
//
// A server that is restarted or moved extends its history. Once both a copy and its original have run, neither history contains the
// other: they are two branches. Nothing says which of them is production.
package branch

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Mark is a point in a history. The zero value precedes all runs.
type Mark struct {
	ID string `json:"id"` // of a run; random
	// These count the run's changes of the ledger and its attempts at backups, since a snapshot may end in the middle of a run.
	Entries int64 `json:"entries,omitempty"`
	Backups int64 `json:"backups,omitempty"`
}

// Run is a stretch of a history.
type Run struct {
	Mark           // its end so far
	Began   int64  `json:"began"`             // ms
	Place   string `json:"place"`             // the host and folder, or the addresses of a cluster
	Forgets string `json:"forgets,omitempty"` // a branch that an operator has declared a copy
}

// History has the oldest run first. It is never changed, only replaced.
type History []Run

// Head returns the last run, whose ID names the branch.
func (h History) Head() Run {
	if len(h) == 0 {
		return Run{}
	}
	return h[len(h)-1]
}

// Index returns the position of a run, or -1.
func (h History) Index(id string) int {
	return slices.IndexFunc(h, func(r Run) bool { return r.ID == id })
}

// HasRun is also true for the empty id, under which all was written that precedes the first run.
func (h History) HasRun(id string) bool { return id == "" || h.Index(id) >= 0 }

// Has says whether the history has passed through a mark.
func (h History) Has(m Mark) bool {
	i := h.Index(m.ID)
	return m.ID == "" || i >= 0 && h[i].Entries >= m.Entries && h[i].Backups >= m.Backups
}

// Contains says whether the history is another one, or continues it.
func (h History) Contains(other History) bool { return h.Has(other.Head().Mark) }

// Join returns a history that contains both.
func (h History) Join(other History) History {
	joined := slices.Clone(h)
	for _, r := range other {
		if i := h.Index(r.ID); i >= 0 {
			joined[i].Entries = max(h[i].Entries, r.Entries)
			joined[i].Backups = max(h[i].Backups, r.Backups)
		} else {
			joined = append(joined, r)
		}
	}
	return joined
}

// Beyond returns the runs that another history lacks, or has only in part.
func (h History) Beyond(other History) History {
	return slices.DeleteFunc(slices.Clone(h), func(r Run) bool { return other.Has(r.Mark) })
}

// HasWritten says whether any run has entries or backups.
func (h History) HasWritten() bool {
	return slices.ContainsFunc(h, func(r Run) bool { return r.Entries+r.Backups > 0 })
}

// Forgets says whether an operator of this history has declared another one a copy.
func (h History) Forgets(other History) bool {
	return slices.ContainsFunc(h, func(r Run) bool { return r.Forgets != "" && other.Beyond(h).HasRun(r.Forgets) })
}

// IsIdleBeside says that a branch has written nothing since it split from another, and that its place does not speak for it either.
func (h History) IsIdleBeside(other History) bool {
	return !h.Contains(other) && !h.Beyond(other).HasWritten() && !h.WasLeftBy(other)
}

// WasLeftBy says that a branch has stayed at the place where another split from it, and that the other has not.
func (h History) WasLeftBy(other History) bool {
	return other.hasMovedFrom(h) && !h.hasMovedFrom(other)
}

func (h History) hasMovedFrom(other History) bool {
	for i, r := range slices.Backward(h) {
		if other.HasRun(r.ID) {
			return r.Place != h.Head().Place && h.LastMoveAfter(i) > 0
		}
	}
	return false
}

// LastMoveAfter returns the position of the last run after h[i] that began at another place than the run before it, or 0.
func (h History) LastMoveAfter(i int) int {
	for k := len(h) - 1; k > i; k-- {
		if !isSamePlace(h[k-1].Place, h[k].Place) {
			return k
		}
	}
	return 0
}

const clusterPrefix = "the cluster "

// ClusterPlace returns the Place of a cluster whose members have some addresses.
func ClusterPlace(addresses []string) string {
	return clusterPrefix + strings.Join(slices.Sorted(slices.Values(addresses)), " ")
}

// isSamePlace is also true of a cluster that has gained or lost members. A copy cannot share an address with its original.
func isSamePlace(a, b string) bool {
	before, wasCluster := strings.CutPrefix(a, clusterPrefix)
	after, isCluster := strings.CutPrefix(b, clusterPrefix)
	hasStayed := func(address string) bool { return slices.Contains(strings.Fields(after), address) }
	return a == b || wasCluster && isCluster && slices.ContainsFunc(strings.Fields(before), hasStayed)
}

// String describes the branch for an operator.
func (h History) String() string {
	head := h.Head()
	return fmt.Sprintf("%s (%s, since %s)", head.ID, head.Place, time.UnixMilli(head.Began).UTC().Format(time.RFC3339))
}

// Unforgotten leaves out the branches that another has forgotten. Two that have forgotten each other both stay.
func Unforgotten(all []History) []History {
	left := slices.DeleteFunc(slices.Clone(all), func(h History) bool {
		return slices.ContainsFunc(all, func(other History) bool { return other.Forgets(h) && !h.Forgets(other) })
	})
	if len(left) == 0 {
		return all
	}
	return left
}

// Through returns the branches that have passed through a mark.
func Through(all []History, m Mark) []History {
	return slices.DeleteFunc(slices.Clone(all), func(h History) bool { return !h.Has(m) })
}

// Find returns the history that ends with a run, or nil.
func Find(all []History, id string) (found History) {
	for _, h := range all {
		if upTo := h[:h.Index(id)+1]; !found.Contains(upTo) {
			found = upTo
		}
	}
	return found
}

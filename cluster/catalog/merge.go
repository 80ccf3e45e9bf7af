package catalog

import (
	"cmp"
	"maps"
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The operations on the journal of a merge of two contacts.
const (
	OpBeginMerge  Op = "begin_merge" // returns the journal that the source has, or a new one
	OpExtendMerge Op = "extend_merge"
	OpEndMerge    Op = "end_merge"
	// OpNoteMergeCopies adds to Merge.Copies.
	OpNoteMergeCopies Op = "note_merge_copies"
)

// maxMerges is how many unfinished merges are remembered; the oldest goes first.
const maxMerges = 10_000

// Merge is the journal of an unfinished merge (cluster/marketing/merge). It names contacts and events by hashes only.
type Merge struct {
	ID     uint64        `json:"id"`    // random, since a restored catalog may count its indexes anew
	Index  uint64        `json:"index"` // of the command that began it
	Base   schema.BaseID `json:"base"`
	Target string        `json:"target"`
	// Rounds are the events that were copied together. The last round may not have arrived.
	Rounds [][]uint64 `json:"rounds,omitempty"`
	// Copies are the values and objects that the target has from the source, or is about to get, and notes about entries of Rounds.
	Copies []uint64 `json:"copies,omitempty"`
	// Resumable says that the server finishes the merge if its caller does not.
	Resumable bool `json:"resumable,omitempty"`
}

// MergeChange changes the journal of a source. To extend or end it, ID and Rounds must be those that it has.
type MergeChange struct {
	Source string   `json:"source"`
	Target string   `json:"target,omitempty"`
	ID     uint64   `json:"id,omitempty"` // OpBeginMerge: that of a new journal
	Rounds int      `json:"rounds,omitempty"`
	Events []uint64 `json:"events,omitempty"` // OpExtendMerge: of the next round. OpNoteMergeCopies: the copies

	Resumable bool `json:"resumable,omitempty"` // OpBeginMerge
}

// Merging says whether a source has a journal.
func (c *Catalog) Merging(source string) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	_, ok := c.st.Merges[source]
	return ok
}

func (c *Catalog) changeMerge(index uint64, in *Command) (Result, error) {
	ch := in.Merge
	if ch == nil {
		return Result{}, diag.New(diag.Internal, diag.Span{}, "a merge needs its contacts")
	}
	m, known := c.st.Merges[ch.Source]
	switch {
	case in.Op == OpBeginMerge && known:
		return Result{Merge: m}, nil
	case in.Op == OpBeginMerge:
		return c.beginMerge(ch.Source, Merge{ID: ch.ID, Index: index, Base: in.Base, Target: ch.Target, Resumable: ch.Resumable})
	case !known || m.ID != ch.ID || len(m.Rounds) != ch.Rounds:
		return Result{}, diag.New(diag.Conflict, diag.Span{}, "another request merges the contact at the same time")
	case in.Op == OpEndMerge:
		delete(c.st.Merges, ch.Source)
		c.endedMerges.Add(1)
	case in.Op == OpNoteMergeCopies:
		m.Copies = slices.Concat(m.Copies, ch.Events)
		c.st.Merges[ch.Source] = m
	default:
		m.Rounds = append(slices.Clip(m.Rounds), ch.Events)
		c.st.Merges[ch.Source] = m
	}
	return Result{}, nil
}

func (c *Catalog) beginMerge(source string, m Merge) (Result, error) {
	for next := m.Target; next != ""; next = c.st.Merges[next].Target {
		if next == source { // each merge would copy the other's copies
			return Result{}, diag.New(diag.Conflict, diag.Span{}, "a merge in the opposite direction is not finished").
				WithHint("send that merge again to finish it")
		}
	}
	if c.st.Merges == nil {
		c.st.Merges = map[string]Merge{}
	}
	if all := c.st.Merges; len(all) >= maxMerges {
		delete(all, slices.MinFunc(slices.Sorted(maps.Keys(all)), func(a, b string) int { return cmp.Compare(all[a].Index, all[b].Index) }))
	}
	c.st.Merges[source] = m
	return Result{Merge: m}, nil
}

// Merges returns the journals of all bases, by source.
func (c *Catalog) Merges() map[string]Merge {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return maps.Clone(c.st.Merges)
}

// EndedMerges counts the merges whose ends this process has applied.
func (c *Catalog) EndedMerges() uint64 { return c.endedMerges.Load() }

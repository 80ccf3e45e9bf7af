package nodecodes

import (
	"slices"
	"sync/atomic"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/column"
)

const (
	// fewTexts is the size of a dictionary below which reading it in each shard costs less than sharing results.
	fewTexts = 64
	// textsPerRead is how many texts may be matched for each that statements have read.
	textsPerRead = 16
	// Codes are stale once the dictionary has gained one text for every staleShare that they cover.
	staleShare = 16
	// readsAfterEviction is how often each text must be read before codes that found no room are made again.
	readsAfterEviction = 64
)

// dictState is what is attached to a dictionary.
type dictState struct {
	reads     atomic.Int64 // texts that statements have read since the last update
	kept      atomic.Pointer[Map]
	isDropped atomic.Bool
	updating  chan struct{} // a lock that a cancelled statement stops waiting for; that of the first dictionary guards a Space
}

// stateOf returns the state of a dictionary. A freed one gets a state of its own, with which nothing is kept.
func stateOf(d *column.Dict) *dictState {
	if s, ok := d.Derived().(*dictState); ok {
		return s
	}
	fresh := &dictState{updating: make(chan struct{}, 1)}
	d.Attach(fresh)
	if s, ok := d.Derived().(*dictState); ok {
		return s
	}
	fresh.isDropped.Store(true)
	return fresh
}

// Drop implements column.Derived.
func (s *dictState) Drop(swept *column.Dict) {
	// Store.keep takes these two steps in the other order, so one of the two sees the other.
	s.isDropped.Store(true)
	m := s.kept.Load()
	if m == nil {
		return
	}
	if swept != nil {
		m.space.store.followSweep(m.space, s, swept)
	}
	m.space.store.drop(m.space)
}

// NoteReads records that a statement has read so many texts of a dictionary, and would have shared the results. d may be nil.
func NoteReads(d *column.Dict, texts int) {
	if d != nil && d.Len() >= fewTexts {
		stateOf(d).reads.Add(int64(texts))
	}
}

// ClaimUpdate reports whether a dictionary's codes are missing or stale, and its reads have paid for an update. It uses the reads up,
// so that one statement makes the attempt. d may be nil.
func ClaimUpdate(d *column.Dict) bool {
	if d == nil || d.Derived() == nil {
		return false
	}
	s := stateOf(d)
	reads := s.reads.Load()
	missing := uncovered(d)
	isStale := missing*staleShare > d.Len()
	return isStale && Pays(missing, int(reads)) && fastpath.On(fastpath.NodeCodes) && s.reads.CompareAndSwap(reads, 0)
}

func uncovered(d *column.Dict) int {
	if m := keptMap(d); m != nil {
		return d.Len() - m.covered
	}
	return d.Len()
}

// Missing returns how many texts an update of one or more dictionaries would match. That is all, unless exactly these have a Space.
func Missing(dicts []*column.Dict) (texts int) {
	first := keptMap(dicts[0])
	isKept := first != nil && slices.EqualFunc(dicts, first.space.states, func(d *column.Dict, s *dictState) bool { return d.Derived() == s })
	for _, d := range dicts {
		if isKept {
			texts += uncovered(d)
		} else {
			texts += d.Len()
		}
	}
	return texts
}

// Pays reports whether so many reads justify matching the missing texts.
func Pays(missing, reads int) bool { return missing <= reads*textsPerRead }

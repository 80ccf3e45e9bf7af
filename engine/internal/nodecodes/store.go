package nodecodes

import (
	"context"
	"slices"
	"sync"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Store bounds the memory of a node's codes. The zero value is ready.
type Store struct {
	// Budget returns the bytes that may be kept. It is set before use; nil stands for DefaultBudget.
	Budget func() int64

	mu     sync.Mutex
	spaces []*Space // the most recently updated comes last
	bytes  int64
}

// DefaultBudget is the budget of a Store without one, in bytes.
const DefaultBudget = 4 << 20

// Space is one numbering of the texts that some dictionaries share.
type Space struct {
	store  *Store
	base   schema.BaseID
	states []*dictState // by dictionary

	// These are guarded by Store.mu.
	maps  []*Map // by dictionary; nil unless the space is kept
	bytes int64
}

// Update returns a Map for each of the dictionaries of one base, which the caller must have pinned. Their texts so far are equal
// exactly if they have the same node code other than None. The maps are kept if the budget allows.
//
// It may wait for another update, so the caller must hold no worker and no latch. run carries out the work, if there is any.
func (s *Store) Update(ctx context.Context, base schema.BaseID, dicts []*column.Dict, run func(work func(context.Context) error) error) ([]*Map, error) {
	if len(dicts) < 2 {
		return make([]*Map, len(dicts)), nil
	}
	states := make([]*dictState, len(dicts))
	for i, d := range dicts {
		states[i] = stateOf(d)
	}
	select {
	case states[0].updating <- struct{}{}:
		defer func() { <-states[0].updating }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	m := s.matcherFor(base, dicts, states)
	defer m.lease.Release()
	var err error
	if m.missing() > 0 {
		err = run(m.matchAll)
	}
	// What was matched before an error holds, and the next update goes on from there.
	result := m.result()
	s.keep(m.space, result, m.bytes())
	if err != nil {
		return nil, err
	}
	return result, nil
}

// matcherFor continues the kept space of exactly these dictionaries, or else begins a new one.
func (s *Store) matcherFor(base schema.BaseID, dicts []*column.Dict, states []*dictState) *matcher {
	m := &matcher{space: &Space{store: s, base: base, states: states}, dicts: dicts, maps: make([]Map, len(states)), next: None + 1}
	s.mu.Lock()
	defer s.mu.Unlock()
	first := states[0].kept.Load()
	if first == nil || first.space.store != s || !slices.Equal(first.space.states, states) {
		return m
	}
	m.space = first.space
	m.next = first.limit
	for i, kept := range m.space.maps {
		m.maps[i] = *kept
	}
	return m
}

func (s *Store) budget() int64 {
	if s.Budget == nil {
		return DefaultBudget
	}
	return s.Budget()
}

// keep publishes the maps of a space. It drops the spaces that had one of its dictionaries, and the oldest ones beyond the budget.
func (s *Store) keep(space *Space, maps []*Map, bytes int64) {
	budget := s.budget()
	s.mu.Lock()
	defer s.mu.Unlock()
	if bytes > budget {
		s.evict(space, maps)
		return
	}
	if space.hasDroppedDict() { // it must not displace its successor
		s.remove(space)
		return
	}
	s.unlist(space)
	for i, state := range space.states {
		if old := state.kept.Swap(maps[i]); old != nil && old.space != space {
			s.evict(old.space, old.space.maps)
		}
	}
	space.maps = maps
	space.bytes = bytes
	s.spaces = append(s.spaces, space)
	s.bytes += bytes
	if space.hasDroppedDict() { // dictState.Drop may not have seen the maps
		s.remove(space)
	}
	for s.bytes > budget {
		s.evict(s.spaces[0], s.spaces[0].maps)
	}
}

func (space *Space) hasDroppedDict() bool {
	return slices.ContainsFunc(space.states, func(state *dictState) bool { return state.isDropped.Load() })
}

// evict removes a space, and keeps two that displace each other from being made in turns.
func (s *Store) evict(space *Space, maps []*Map) {
	s.remove(space)
	for i, m := range maps {
		space.states[i].reads.Store(-readsAfterEviction * int64(m.covered))
	}
}

// followSweep replaces a space by one with a swept dictionary in the place of its original. A sweep keeps the other texts' codes, so
// nothing has to be matched again. It does nothing during an update, which writes to the same arrays.
func (s *Store) followSweep(space *Space, original *dictState, swept *column.Dict) {
	select {
	case space.states[0].updating <- struct{}{}:
		defer func() { <-space.states[0].updating }()
	default:
		return
	}
	m := s.matcherFor(space.base, nil, space.states)
	if m.space != space {
		return
	}
	s.drop(space)
	i := slices.Index(space.states, original)
	m.space = &Space{store: s, base: space.base, states: slices.Clone(space.states)}
	m.space.states[i] = stateOf(swept)
	m.forget(i, swept.Gone())
	s.keep(m.space, m.result(), m.bytes())
}

func (s *Store) drop(space *Space) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remove(space)
}

// remove takes a space from its dictionaries. They must be read again before they get another.
func (s *Store) remove(space *Space) {
	if !s.unlist(space) {
		return
	}
	for i, state := range space.states {
		state.kept.CompareAndSwap(space.maps[i], nil)
		state.reads.Store(0)
	}
	space.maps = nil
}

// unlist stops counting a space, and reports whether it was counted.
func (s *Store) unlist(space *Space) bool {
	at := slices.Index(s.spaces, space)
	if at < 0 {
		return false
	}
	s.spaces = slices.Delete(s.spaces, at, at+1)
	s.bytes -= space.bytes
	return true
}

// Bytes returns the memory of the codes of a base, which is on the Go heap.
func (s *Store) Bytes(base schema.BaseID) (total int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, space := range s.spaces {
		if space.base == base {
			total += space.bytes
		}
	}
	return total
}

// Package nodecodes owns the codes that hold across the shards of one base on a node.
//
// Each shard has its own dictionary for a column, with much the same texts. A text that two or more of them have gets a node code,
// from 1 on. A statement can then test, compute or intern it once, and keep the result in an array by node code. A text of one shard
// alone, as most ids are, gets none and takes no memory.
//
// A reader of one shard calls [Of] for the codes that exist, and [NoteReads] so that they come to exist. Before a later statement,
// the engine pins all shards and calls [Store.Update].
//
// # Invariants
//
//   - Within a [Space], equal node codes are equal texts. Nothing is decided by a hash.
//   - Only the maps that one Update returns also promise the converse, and only for the views that were pinned before it.
//   - A [Map] never changes for its reader, and stays valid after it is dropped.
//   - No text or hash is kept. A sweep takes the codes of its texts out, and a Space is dropped when one of its
//     dictionaries forgets a text or is freed.
package nodecodes

import (
	"sync/atomic"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// None is the node code of a text that no other shard is known to have.
const None = 0

// Map translates the codes of one dictionary. The nil Map has no node codes.
type Map struct {
	space   *Space
	limit   uint32 // later node codes were given out after the Map was made
	covered int    // the dictionary's codes below it have been looked for in the other shards
	// codes is indexed by the dictionary's code, and may lack trailing Nones. An entry changes once at most.
	codes []atomic.Uint32
	// shared makes the result of Shared once. Later Maps with the same entries take it over.
	shared func() []uint64
}

// Of returns the Map of a dictionary, or nil if it has no node codes. d may be nil.
func Of(d *column.Dict) *Map {
	if m := keptMap(d); m.End() > 0 && fastpath.On(fastpath.NodeCodes) {
		return m
	}
	return nil
}

func keptMap(d *column.Dict) *Map {
	if d == nil {
		return nil
	}
	if s, ok := d.Derived().(*dictState); ok {
		return s.kept.Load()
	}
	return nil
}

// Space identifies the numbering. Node codes of different spaces are unrelated.
func (m *Map) Space() *Space { return m.space }

// Len returns a number above each node code. A later Map of the same Space may have more.
func (m *Map) Len() int {
	if m == nil {
		return None + 1
	}
	return int(m.limit)
}

// End returns the dictionary's code from which on none has a node code.
func (m *Map) End() int {
	if m == nil {
		return 0
	}
	return len(m.codes)
}

// Code returns the node code for any code of the dictionary, or None.
func (m *Map) Code(code uint32) uint32 {
	if int(code) >= m.End() {
		return None
	}
	shared := m.codes[code].Load()
	if shared >= m.limit {
		return None
	}
	return shared
}

// Shared returns a bit for each code below End that has a node code. Where few have, it is much quicker to test than Code is to call.
// It is read only.
func (m *Map) Shared() []uint64 {
	if m.End() == 0 {
		return nil
	}
	return m.shared()
}

func (m *Map) findShared() []uint64 {
	set := make([]uint64, kernel.Words(m.End()))
	for code := range uint32(m.End()) {
		set[code>>6] |= kernel.Bit(m.Code(code) != None) << (code & 63)
	}
	return set
}

// Codes sets dst[i] to the Code of codes[i]. dst may be codes.
func (m *Map) Codes(dst, codes []uint32) {
	dst = dst[:len(codes)]
	if m.End() == 0 {
		clear(dst)
		return
	}
	entries, limit := m.codes, m.limit
	for i, code := range codes {
		shared := uint32(None)
		if int(code) < len(entries) {
			shared = entries[code].Load()
		}
		if shared >= limit {
			shared = None
		}
		dst[i] = shared
	}
}

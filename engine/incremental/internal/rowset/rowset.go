// Package rowset owns sets of a shard's rows that change one row at a time, and cost by their members.
package rowset

import (
	"iter"
	"maps"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/section"
)

// Set has the bits of 64 rows under row / 64. No word is zero. nil is empty, and cannot be added to.
type Set map[uint32]uint64

// Has says whether a row is in the set.
func (s Set) Has(row uint32) bool { return s[row>>6]>>(row&63)&1 != 0 }

// Add puts a row in.
func (s Set) Add(row uint32) { s[row>>6] |= 1 << (row & 63) }

// Remove takes a row out, and says whether it was in.
func (s Set) Remove(row uint32) bool { return s.Take(row>>6, 1<<(row&63)) != 0 }

// Take takes some rows of a word out, and returns those that were in.
func (s Set) Take(word uint32, rows uint64) uint64 {
	had := s[word]
	switch {
	case had&rows == 0:
	case had&^rows == 0:
		delete(s, word)
	default:
		s[word] = had &^ rows
	}
	return had & rows
}

// Words returns the places of the words, ascending.
func (s Set) Words() []uint32 { return slices.Sorted(maps.Keys(s)) }

// Encode writes what Decode reads.
func (s Set) Encode(e *section.Encoder) {
	e.Uint(uint64(len(s)))
	for _, word := range s.Words() {
		e.Uint(uint64(word))
		e.Fixed64(s[word])
	}
}

// Decode reads a set.
func Decode(d *section.Decoder) Set {
	s := Set{}
	for range d.Count(d.Left()) {
		word := d.Uint32()
		s[word] = d.Fixed64()
	}
	return s
}

// Mapping gives the row that a contact has in another shard, and false if the contact is not there.
type Mapping = func(row uint32) (uint32, bool)

// Mapped yields the rows that the members have in another shard, in no order.
func (s Set) Mapped(rowOf Mapping) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for word, rows := range s {
			for ; rows != 0; rows &= rows - 1 {
				row, moves := rowOf(word<<6 | uint32(bits.TrailingZeros64(rows)))
				if moves && !yield(row) {
					return
				}
			}
		}
	}
}

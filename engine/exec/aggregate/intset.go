package aggregate

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
)

// intSet is a set of integers. It is a bitmap or an open-addressing hash table, whichever is smaller.
type intSet struct {
	n       int
	hasZero bool     // the hash table cannot store 0
	table   []uint64 // 0 for free; the length is a power of two
	bits    []uint64 // instead of the table, unless nil
	cursor  int      // where take resumes in table or bits

	maxValue     uint64 // the largest value passed to addAll
	prefetchSink uint64 // keeps the compiler from removing the prefetching loads
}

// intSetBytes is the size of a set without members.
const intSetBytes = 104

// add inserts v, which is below limit. It reports whether v is new, and the growth in bytes.
func (s *intSet) add(v, limit uint64) (isNew bool, growth int64) {
	before := cap(s.table) + cap(s.bits)
	if s.bits == nil && 2*(s.n+2) > len(s.table) {
		s.grow(limit, 2)
	}
	if s.bits != nil && v>>6 >= uint64(len(s.bits)) {
		s.widen(v)
	}
	isNew = s.put(v)
	if isNew {
		s.n++
	}
	return isNew, max(0, 8*int64(cap(s.table)+cap(s.bits)-before))
}

// addAll inserts values and returns the growth in bytes. Do not mix it with add on one set.
func (s *intSet) addAll(values []uint64) (growth int64) {
	before := cap(s.table) + cap(s.bits)
	factor := 2
	for len(values) > 0 {
		// Capacity is reserved as if the whole batch were new, so a small set uses small batches.
		batch := values[:min(len(values), ProbeBatch, 16+s.n/4)]
		values = values[len(batch):]
		s.maxValue = max(s.maxValue, slices.Max(batch))
		if s.bits != nil && s.maxValue>>6 >= uint64(len(s.bits)) {
			s.widen(s.maxValue)
		}
		for s.bits == nil && 2*(s.n+len(batch)) > len(s.table) {
			s.grow(s.maxValue, factor)
		}
		added := s.putAll(batch)
		s.n += added
		// While all values are new, the table skips the sizes that the remaining ones would outgrow.
		factor = 2
		for added == len(batch) && factor < 8 && 2*(s.n+len(values)) > factor*len(s.table) {
			factor *= 2
		}
	}
	return 8 * int64(cap(s.table)+cap(s.bits)-before)
}

// putAll inserts at most ProbeBatch values, for which there is capacity, and returns how many were new.
func (s *intSet) putAll(values []uint64) (added int) {
	if words := s.bits; words != nil {
		for _, v := range values {
			added += int(^words[v>>6] >> (v & 63) & 1)
			words[v>>6] |= 1 << (v & 63)
		}
		return added
	}
	// No branch depends on these loads, so their cache misses overlap.
	table := s.table
	mask := uint64(len(s.table) - 1)
	prefetchSink := uint64(0)
	for _, v := range values {
		prefetchSink |= table[hashInt(v)&mask]
	}
	s.prefetchSink = prefetchSink
	for _, v := range values {
		if v == 0 {
			added += int(kernel.Bit(s.put(0)))
			continue
		}
		at := hashInt(v) & mask
		for min(table[at], table[at]^v) != 0 { // neither free nor v
			at = (at + 1) & mask
		}
		added += int(kernel.Bit(table[at] == 0))
		table[at] = v
	}
	return added
}

// hasAtFirstProbe is a fast membership test with false negatives: it does not follow collisions.
func (s *intSet) hasAtFirstProbe(v uint64) bool {
	if v>>6 < uint64(len(s.bits)) {
		return s.bits[v>>6]>>(v&63)&1 != 0
	}
	if v == 0 || len(s.table) == 0 {
		return v == 0 && s.hasZero
	}
	return s.table[hashInt(v)&uint64(len(s.table)-1)] == v
}

// hashInt returns the hash of v.
func hashInt(v uint64) uint64 {
	hi, lo := bits.Mul64(v, 0x9E3779B97F4A7C15)
	return hi ^ lo
}

func (s *intSet) put(v uint64) bool {
	switch {
	case s.bits != nil:
		word := &s.bits[v>>6]
		bit := uint64(1) << (v & 63)
		isNew := *word&bit == 0
		*word |= bit
		return isNew
	case v == 0:
		isNew := !s.hasZero
		s.hasZero = true
		return isNew
	}
	mask := uint64(len(s.table) - 1)
	for at := hashInt(v) & mask; ; at = (at + 1) & mask {
		switch s.table[at] {
		case v:
			return false
		case 0:
			s.table[at] = v
			return true
		}
	}
}

// grow enlarges the hash table, or switches to a bitmap up to limit if that is no larger.
func (s *intSet) grow(limit uint64, factor int) {
	length := max(8, factor*len(s.table))
	if words := limit>>6 + 1; words <= uint64(length) {
		s.convertTo(intSet{bits: make([]uint64, words)})
	} else {
		s.convertTo(intSet{table: recycle.Make[uint64](length)})
	}
}

// widen extends the bitmap to hold v, or switches to a hash table if the bitmap would be too sparse.
func (s *intSet) widen(v uint64) {
	words := v>>6 + 1
	if words > uint64(64+16*s.n) {
		s.convertTo(intSet{table: make([]uint64, 1<<bits.Len(uint(max(8, 2*s.n+4))))})
		return
	}
	wide := make([]uint64, max(words, uint64(2*len(s.bits))))
	copy(wide, s.bits)
	s.bits = wide
}

// convertTo moves all members into an empty set, which replaces s.
func (s *intSet) convertTo(to intSet) {
	to.n = s.n
	to.maxValue = s.maxValue
	var buf [ProbeBatch]uint64
	for s.n > 0 {
		batch := buf[:min(s.n, len(buf))]
		s.takeInto(batch)
		to.putAll(batch)
	}
	recycle.Free(&s.table)
	*s = to
}

// take removes up to limit members and calls f with each, in no particular order. Nothing may be added afterwards.
func (s *intSet) take(limit int, f func(uint64)) {
	var buf [64]uint64
	for limit = min(limit, s.n); limit > 0; limit -= len(buf) {
		batch := buf[:min(limit, len(buf))]
		s.takeInto(batch)
		for _, v := range batch {
			f(v)
		}
	}
}

// takeInto removes len(out) members into out. The set must have that many.
func (s *intSet) takeInto(out []uint64) {
	s.n -= len(out)
	if s.bits != nil {
		for i := range out {
			for s.bits[s.cursor] == 0 {
				s.cursor++
			}
			word := s.bits[s.cursor]
			out[i] = uint64(s.cursor)<<6 | uint64(bits.TrailingZeros64(word))
			s.bits[s.cursor] = word & (word - 1)
		}
		return
	}
	if s.hasZero && len(out) > 0 {
		s.hasZero = false
		out[0] = 0
		out = out[1:]
	}
	// The loop is branch-free, because empty entries are unpredictable.
	table := s.table
	at := s.cursor
	for n := 0; n < len(out); at++ {
		v := table[at]
		out[n] = v
		n += int(kernel.Bit(v != 0))
	}
	s.cursor = at
}

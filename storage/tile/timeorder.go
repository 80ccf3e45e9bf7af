package tile

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// InTimeOrder reports whether no event is earlier than the one before it. That holds of settled blocks, unless they are very small,
// and of those whose events have arrived in order. A TimeSorter orders the others.
func (b Block) InTimeOrder() bool { return !b.h.has(flagUnsorted) }

// noteOrder sets flagUnsorted if one of the events from a place on is earlier than the one before it.
func (h *header) noteOrder(from int) {
	if h.has(flagUnsorted) || h.info.object {
		return
	}
	from = max(from-1, 0)
	var isSorted bool
	switch units := h.t()[from:]; h.resw {
	case 2:
		isSorted = ascend(units, h.res16()[from:])
	case 4:
		isSorted = ascend(units, h.res32()[from:])
	default:
		isSorted = slices.IsSorted(units)
	}
	if !isSorted {
		h.flags |= flagUnsorted
	}
}

func ascend[T uint16 | uint32](units []uint16, residuals []T) bool {
	before := uint64(0)
	for i, residual := range residuals[:len(units)] {
		time := uint64(units[i])<<32 | uint64(residual)
		if time < before {
			return false
		}
		before = time
	}
	return true
}

// sort writes block i anew in time order and unpacked, unless it is in order.
func (tx *Tx) sort(d *draft, i int) {
	b := d.blocks[i]
	if b.InTimeOrder() {
		return
	}
	tx.s.index.drop(indexKey{d.key, b.h.span}) // it has the places of the ids
	tx.replace(d, i, tx.combine(d, b.h.span, b.h.k, source{b.h, tx.s.scr.sorter.Order(b)}))
}

// TimeSorter puts events of a block in the order of time, then arrival. It keeps its memory from block to block, and the zero value
// is ready.
type TimeSorter struct {
	order, spare []uint32
	keys         []uint64
	units        []uint16
}

// Order returns the places of all events of a block in order. They are valid until the next call.
func (s *TimeSorter) Order(b Block) []uint32 {
	s.order = resize(s.order, b.Len())
	for i := range s.order {
		s.order[i] = uint32(i)
	}
	s.Sort(b, s.order)
	return s.order
}

// Sort orders the places of some events of a block, which must ascend.
func (s *TimeSorter) Sort(b Block, places []uint32) {
	const radixFrom = 24 // events
	if b.InTimeOrder() {
		return
	}
	if len(places) < radixFrom {
		s.sortByComparing(b, places)
		return
	}
	s.sortByUnits(b.T(), places)
	if b.h.resw == 0 {
		return
	}
	kernel.Take(s.units, b.T(), places)
	for from, to := 0, 0; from < len(places); from = to {
		for to < len(places) && s.units[to] == s.units[from] {
			to++
		}
		if to-from > 1 {
			s.sortByComparing(b, places[from:to])
		}
	}
}

// sortByUnits is a radix sort of two passes.
func (s *TimeSorter) sortByUnits(units []uint16, places []uint32) {
	s.units = resize(s.units, len(places))
	s.spare = resize(s.spare, len(places))
	kernel.Take(s.units, units, places)
	sortByByte(s.spare, places, s.units, 0)
	kernel.Take(s.units, units, s.spare)
	sortByByte(places, s.spare, s.units, 8)
}

func sortByByte(dst, places []uint32, keys []uint16, shift uint) {
	var starts [256]uint32
	for _, key := range keys {
		starts[byte(key>>(shift&15))]++
	}
	sum := uint32(0)
	for digit, count := range &starts {
		starts[digit] = sum
		sum += count
	}
	for i, key := range keys[:len(places)] {
		next := &starts[byte(key>>(shift&15))]
		dst[*next] = places[i]
		*next++
	}
}

// sortByComparing sorts words that hold a time and a position. Both fit: the events are few, or lie within one unit.
func (s *TimeSorter) sortByComparing(b Block, places []uint32) {
	s.keys = resize(s.keys, len(places))
	s.spare = append(s.spare[:0], places...)
	times := b.TimesAt(kernel.Lanes[int64](s.keys), places)
	earliest, _ := kernel.Bounds(times)
	positionBits := bits.Len(uint(len(places)))
	for i, time := range times {
		s.keys[i] = uint64(time-earliest)<<positionBits | uint64(i)
	}
	slices.Sort(s.keys)
	for i, key := range s.keys {
		places[i] = s.spare[key&(1<<positionBits-1)]
	}
}

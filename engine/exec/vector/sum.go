package vector

import (
	"math"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Counts and sums for each contact. Both are as narrow as their bounds allow: the array of a chunk then stays in the processor's
// cache, and whoever reads it next has fewer bytes to read.

// counter counts the events of each contact.
type counter struct {
	add    func(contacts []uint16, taken []uint64) // nil takes all
	vector func() *Vector
}

func (s *Scratch) newCounter(events *Events) counter {
	switch {
	case events.Most <= math.MaxUint8:
		return counterOf(s, events, kernel.Count8, kernel.Count8Sel)
	case events.Most <= math.MaxUint16:
		return counterOf(s, events, kernel.Count16, kernel.Count16Sel)
	}
	return counterOf(s, events, kernel.Count32, kernel.Count32Sel)
}

func counterOf[T uint8 | uint16 | uint32](s *Scratch, events *Events,
	all func(*[kernel.Rows]T, []uint16), some func(*[kernel.Rows]T, []uint16, []uint64)) counter {
	counts := places[T](s, events.Contacts)
	return counter{
		add: func(contacts []uint16, taken []uint64) {
			if taken == nil {
				all(counts, contacts)
			} else {
				some(counts, contacts, taken)
			}
		},
		vector: func() *Vector { return OfCounts(s, counts[:events.Contacts], events.Most) },
	}
}

func (s *Scratch) count(events *Events) (*Vector, error) {
	counts := s.newCounter(events)
	err := events.Each(func(b *Block) error {
		counts.add(b.Rows, b.Taken)
		return nil
	})
	return counts.vector(), err
}

// sumAccumulator adds up the values of each contact. It begins with 32 bits, and takes 64 from the first block that may need them.
type sumAccumulator struct {
	*fold
	narrow *[kernel.Rows]uint32 // nil once the sums are wide
	wide   *[kernel.Rows]int64  // taken at the start, since what is taken during a block is released after it
}

// add adds the values of a block that are taken. The fold's bounds include them.
func (s *sumAccumulator) add(contacts []uint16, v *Vector, taken []uint64) {
	if s.narrow != nil && (s.lo < 0 || uint64(s.hi) > math.MaxUint32/max(s.Most, 1)) {
		kernel.Widen32(s.wide[:], s.narrow[:s.Contacts], 0)
		s.narrow = nil
	}
	if s.narrow != nil {
		addTo(s.Scratch, s.narrow, contacts, v, taken)
	} else {
		addTo(s.Scratch, s.wide, contacts, v, taken)
	}
}

// addTo adds the values that are taken to the sums of their contacts, and reads them as narrow as they are stored.
func addTo[T kernel.Total](s *Scratch, sums *[kernel.Rows]T, contacts []uint16, v *Vector, taken []uint64) {
	switch v.width {
	case 1:
		kernel.Sum8Sel(sums, contacts, v.U8(), T(v.base), taken)
	case 2:
		kernel.Sum16Sel(sums, contacts, v.U16(), T(v.base), taken)
	case 4:
		kernel.Sum32Sel(sums, contacts, v.U32(), T(v.base), taken)
	default:
		kernel.Sum64Sel(sums, contacts, view[uint64](bytesOf(s.Ints(v)), v.n), 0, taken)
	}
}

// vector returns the sums as an INT without nulls; nil if they may have passed 64 bits.
func (s *sumAccumulator) vector() *Vector {
	lo, fitsLo := mul64(min(s.lo, 0), int64(s.Most))
	hi, fitsHi := mul64(max(s.hi, 0), int64(s.Most))
	switch {
	case !fitsLo || !fitsHi:
		return nil
	case s.narrow != nil:
		return OfCounts(s.Scratch, s.narrow[:s.Contacts], uint64(hi))
	}
	return s.OfInts(schema.KindInt, s.wide[:s.Contacts], nil, lo, hi)
}

// sum returns the sums, or with mean the sums over the counts.
func (f *fold) sum(mean bool) (*Vector, error) {
	n := f.Contacts
	sums := sumAccumulator{fold: f, narrow: places[uint32](f.Scratch, n), wide: places[int64](f.Scratch, 0)}
	have := f.emptyContactSet()
	var counts counter
	if mean {
		counts = f.newCounter(f.Events)
	}
	err := f.Each(func(b *Block) error {
		v := b.Values
		if v.Kind == schema.KindNull {
			return nil
		}
		if !f.hasType(v) {
			return ErrGaveUp
		}
		f.lo, f.hi = min(f.lo, v.Lo), max(f.hi, v.Hi)
		taken := f.copyOfRows(v.n, f.Both(v.n, f.taken(b), v.Valid))
		sums.add(b.Rows, v, taken)
		switch {
		case mean:
			counts.add(b.Rows, taken)
		case v.Lo <= 0: // positive values, as amounts are, show in the sum that there were some
			kernel.SetRowsSel(have, b.Rows, taken)
		}
		return nil
	})
	if err != nil || f.lo > f.hi {
		return f.Nulls(n), err
	}
	out := sums.vector()
	if out == nil {
		return nil, ErrGaveUp
	}

	// A contact has a value if it was noted above, or if its count or its sum is positive.
	witness := out
	if mean {
		out.Den = counts.vector()
		witness = out.Den
	}
	out.Valid = Buffer[uint64](f.Scratch, kernel.Words(n))
	between(out.Valid, witness, 1, math.MaxInt64)
	kernel.Or(out.Valid, have[:])
	if !kernel.Any(out.Valid) {
		return f.Nulls(n), nil
	}
	out.Kind, out.Scale = f.typ.Kind, f.typ.Scale
	if mean {
		out.Den.Lo = 1
		if out.Kind == schema.KindInt {
			out.Kind = schema.KindDecimal
		}
	}
	return out, nil
}

package vector

import (
	"errors"
	"math"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Events is the input of an aggregate for one chunk of contacts.
type Events struct {
	Contacts int      // rows of the chunk
	Most     uint64   // no contact has more events
	About    int      // how many events there are
	Texts    int      // the size of the dictionary, if the argument is a stored TEXT
	OneType  bool     // all are of one event type
	Wanted   []uint64 // the contacts that the result must be right for
	Enough   int64    // if not 0, a distinct count above it may be cut to any number from it on
	// Each calls f with one block after the other, in the order of event types and then of time, until f returns an error.
	// It may be called again.
	Each func(f func(*Block) error) error
	// EachBackward is Each from the last block to the first. Only last needs it, and only of one type.
	EachBackward func(f func(*Block) error) error
	// Reserve accounts for memory that grows with the number of events. The caller releases it afterwards.
	Reserve func(bytes int64) error
	// Done is closed when the statement has ended. A long sort then gives up. It may be nil.
	Done <-chan struct{}
}

// Block is events. Those of one instant are in their order of arrival.
type Block struct {
	Rows   []uint16                       // of their contacts
	Taken  []uint64                       // those that count; nil: all
	Values *Vector                        // of the aggregate's argument, which may be any expression of an event; count has none
	Times  interface{ Time(i int) int64 } // in ms, not below 0

	InTimeOrder bool // false if that is not known
}

// ErrGaveUp says that an aggregate must be evaluated by engine/scalar. Events.Each returns it if it has no values.
var ErrGaveUp = errors.New("the values have no vector")

// Aggregate computes an aggregate for each contact of a chunk. It supports count, sum, avg, min, max, first, last, distinct,
// median, mode, largest and smallest; the others are derived from these.
//
// Most take one pass over the events, into per-contact accumulators that fit the CPU cache. The rest first gather the values
// (gathered.go).
func (s *Scratch) Aggregate(a *plan.Agg, events *Events) (*Vector, error) {
	if a.Fn == plan.AggCount {
		return s.count(events)
	}
	if a.Value().Type().IsFraction() {
		return s.aggregateQuotients(a, events)
	}
	return s.aggregateWords(a, events, a.Value().Type().Type)
}

// aggregateWords is Aggregate for values of a type that are no quotients.
func (s *Scratch) aggregateWords(a *plan.Agg, events *Events, of schema.Type) (*Vector, error) {
	f := &fold{Scratch: s, Events: events, typ: of, lo: math.MaxInt64, hi: math.MinInt64}
	if a.Fn == plan.AggFirst || a.Fn == plan.AggLast {
		return f.atEnd(a.Fn == plan.AggLast)
	}
	f.filterUnwanted(3) // looking a contact up costs a third of what most aggregates do with an event
	summed, extreme := a.Fn == plan.AggSum || a.Fn == plan.AggAvg, a.Fn == plan.AggMin || a.Fn == plan.AggMax
	f.ignoresRepeats = extreme || a.Fn == plan.AggDistinct
	switch {
	case summed && f.typ.Kind != schema.KindFloat:
		return f.sum(a.Fn == plan.AggAvg)
	case extreme && f.typ.Kind != schema.KindText:
		return f.extreme(a.Fn == plan.AggMax)
	case a.Fn == plan.AggDistinct:
		mark := s.Mark()
		if v, err := f.distinctByBits(); !errors.Is(err, errManyValues) {
			return v, err
		}
		s.Release(mark)
		return f.distinct()
	case a.Fn == plan.AggMode:
		mark := s.Mark()
		if v, err := f.modeOfRuns(a.Strict); !errors.Is(err, errNoRuns) {
			return v, err
		}
		s.Release(mark)
		f.wanted = nil // it was on the stack
	}
	return f.sorted(a)
}

// places returns an array with one slot per contact, the first n zeroed. Its fixed length eliminates bounds checks.
func places[T element](s *Scratch, n int) *[kernel.Rows]T {
	x := Buffer[T](s, kernel.Rows)
	clear(x[:n])
	return (*[kernel.Rows]T)(x)
}

func (s *Scratch) emptyContactSet() *[kernel.RowWords]uint64 {
	return (*[kernel.RowWords]uint64)(zeros[uint64](s, kernel.RowWords))
}

// fold is the running state of an aggregate with an argument. It encodes values as words: integers that preserve equality and,
// except for texts, order.
type fold struct {
	*Scratch
	*Events
	typ    schema.Type              // of the argument
	lo, hi int64                    // bounds of the words so far
	wanted *[kernel.RowWords]uint64 // the contacts whose events are looked at; nil: all
	texts  *interner
	ranks  []int32 // of the codes of texts, in the order of the texts; nil if they are too many to be sorted

	ignoresRepeats bool
	repeats        Repeats
}

// hasType says whether the values of a block are in the form of the argument's type.
func (f *fold) hasType(v *Vector) bool {
	return v.Kind == f.typ.Kind && v.Scale == f.typ.Scale && v.Den == nil
}

// words encodes a block's values. The result is defined only for the selected rows, which must not be null; nil selects all.
func (f *fold) words(v *Vector, rows []uint64) ([]int64, error) {
	if !f.hasType(v) {
		return nil, ErrGaveUp
	}
	var words []int64
	lo, hi := int64(math.MinInt64), int64(math.MaxInt64)
	switch v.Kind {
	case schema.KindText:
		if f.texts == nil {
			f.texts = &interner{}
		}
		var ok bool
		words, ok = f.texts.intern(f.Scratch, v, f.copyOfRows(v.n, rows))
		if !ok {
			return nil, ErrGaveUp
		}
		lo, hi = 0, int64(f.texts.Len())-1
	case schema.KindFloat:
		words = Buffer[int64](f.Scratch, v.n)
		for i, x := range f.Floats(v)[:len(words)] {
			words[i] = exact.RankFloat(x)
		}
	case schema.KindKey: // ordered as unsigned
		words = Buffer[int64](f.Scratch, v.n)
		for i, x := range f.Ints(v)[:len(words)] {
			words[i] = x ^ math.MinInt64
		}
	default:
		words, lo, hi = f.Ints(v), v.Lo, v.Hi
	}
	f.lo = min(f.lo, lo)
	f.hi = max(f.hi, hi)
	return words, nil
}

// values is the inverse of words, for the contacts that have one. It overwrites the words.
func (f *fold) values(words []int64, have *[kernel.RowWords]uint64) *Vector {
	n := f.Contacts
	words, valid := words[:n], have[:kernel.Words(n)]
	if !kernel.Any(valid) {
		return f.Nulls(n)
	}
	out := f.OfInts(f.typ.Kind, words, valid, f.lo, f.hi)
	out.Scale = f.typ.Scale
	switch f.typ.Kind {
	case schema.KindText:
		out.Dict = f.texts.dictionary()
	case schema.KindFloat:
		for i, rank := range words {
			words[i] = int64(math.Float64bits(exact.FloatOfRank(rank)))
		}
	case schema.KindKey:
		for i := range words {
			words[i] ^= math.MinInt64
		}
	case schema.KindBool:
		out = f.OfBits(n, Buffer[uint64](f.Scratch, len(valid)), valid)
		kernel.RangeI64(out.Bits(), words, 1, 1)
	}
	return out
}

// filterUnwanted makes taken filter out the events of unwanted contacts, if these contacts exceed quarters/4 of the chunk.
func (f *fold) filterUnwanted(quarters int) {
	if f.Contacts-kernel.Count(f.Wanted) > f.Contacts*quarters/4 {
		f.wanted = f.emptyContactSet()
		copy(f.wanted[:], f.Wanted)
	}
}

// taken returns the events of a block that are looked at; nil is all.
func (f *fold) taken(b *Block) []uint64 {
	if f.wanted == nil || f.mostlyRepeats() {
		return b.Taken
	}
	return f.Both(len(b.Rows), b.Taken, takeBits(f.Scratch, f.wanted[:], b.Rows, 0))
}

// mostlyRepeats reports whether so many events are dropped as repeats that looking their contacts up first would not pay.
func (f *fold) mostlyRepeats() bool { return f.repeats.kept < f.repeats.seen/4 }

// each calls visit with the contacts and words of the events that are taken and not null, block by block.
func (f *fold) each(visit func(rows []uint16, words []int64) error) error {
	return f.eachVector(func(rows []uint16, values *Vector) error {
		words, err := f.words(values, nil)
		if err != nil {
			return err
		}
		return visit(rows, words)
	})
}

// eachVector is each with the values as they are stored.
func (f *fold) eachVector(visit func(rows []uint16, values *Vector) error) error {
	return f.Each(func(b *Block) error {
		if b.Values.Kind == schema.KindNull {
			return nil
		}
		taken := f.Both(len(b.Rows), f.taken(b), b.Values.Valid)
		contacts, values := b.Rows, b.Values
		if f.ignoresRepeats {
			taken = f.repeats.Drop(f.Scratch, len(contacts), taken, func(starts []uint64) {
				kernel.MarkChanges(starts, b.Rows)
				b.Values.MarkChanges(starts)
			})
		}
		if taken != nil && kernel.Count(taken) < len(contacts) {
			events := kernel.AppendRowsFrom(Buffer[uint32](f.Scratch, len(contacts)+64)[:0], taken, 0)
			if len(events) == 0 {
				return nil
			}
			contacts = Buffer[uint16](f.Scratch, len(events))
			kernel.Take(contacts, b.Rows, events)
			values = f.alias(values)
			values.Valid = nil
			values = Take(f.Scratch, values, events)
		}
		return visit(contacts, values)
	})
}

func (f *fold) extreme(greatest bool) (*Vector, error) {
	best, have := places[int64](f.Scratch, 0), f.emptyContactSet()
	if greatest {
		Fill(best[:f.Contacts], math.MinInt64)
	} else {
		Fill(best[:f.Contacts], math.MaxInt64)
	}
	err := f.each(func(rows []uint16, words []int64) error {
		words = words[:len(rows)]
		if greatest {
			for i, r := range rows {
				best[r] = max(best[r], words[i])
			}
		} else {
			for i, r := range rows {
				best[r] = min(best[r], words[i])
			}
		}
		kernel.SetRows(have, rows)
		return nil
	})
	return f.values(best[:], have), err
}

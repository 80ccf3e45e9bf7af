package vector

import (
	"math"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/exec/internal/bycontact"
	"github.com/musterdb/muster/storage/kernel"
)

// gathered holds the contacts and words of a chunk's events, for the aggregates that need all at once. It grows with the events, so
// it lives outside the Scratch.
type gathered struct {
	rows  []uint16
	words []int64

	counts    []uint32 // of modeOfRuns
	byContact []int64
}

// gatheredBytes is what the contact and the word of an event take.
const gatheredBytes = 2 + 8

var gatherings = sync.Pool{New: func() any { return new(gathered) }}

func (f *fold) beginGathering() *gathered {
	f.filterUnwanted(1)
	g := gatherings.Get().(*gathered)
	g.rows = g.rows[:0]
	g.words = g.words[:0]
	g.counts = g.counts[:0]
	return g
}

func (g *gathered) end() {
	if cap(g.words)*gatheredBytes <= 2*keptBytes {
		gatherings.Put(g)
	}
}

func (g *gathered) add(f *fold, rows []uint16, words []int64) error {
	if err := f.Reserve(int64(len(rows)) * gatheredBytes); err != nil {
		return err
	}
	g.rows = append(g.rows, rows...)
	g.words = append(g.words, words[:len(rows)]...)
	return nil
}

// narrowRange returns the least word, and how many there are up to the greatest. That is 0 if they are more than a limit, or so many
// beside the events that an array for them would not pay.
func (g *gathered) narrowRange(limit int) (lo int64, n int) {
	const perEvent = 16
	lo, hi := kernel.Bounds(g.words)
	if uint64(hi-lo) >= uint64(min(perEvent*len(g.words), limit)) {
		return 0, 0
	}
	return lo, int(hi-lo) + 1
}

// sortByContact fills g.byContact, and returns where each contact's words end. It sets have to the contacts with a word.
func (g *gathered) sortByContact(f *fold, have *[kernel.RowWords]uint64) (*[kernel.Rows]uint32, error) {
	const wordBytes = 8
	if err := f.Reserve(int64(len(g.words)) * wordBytes); err != nil {
		return nil, err
	}
	ends := places[uint32](f.Scratch, f.Contacts)
	kernel.Count32(ends, g.rows)
	kernel.Range32(have[:], ends[:f.Contacts], 1, math.MaxUint32)
	bycontact.ToStarts(ends[:f.Contacts])
	g.byContact = slices.Grow(g.byContact[:0], len(g.words))[:len(g.words)]
	var at [512]uint32
	for from := 0; from < len(g.rows); from += len(at) {
		rows := g.rows[from:min(from+len(at), len(g.rows))]
		bycontact.Place(at[:], rows, ends)
		bycontact.Scatter(g.byContact, g.words[from:], 0, at[:len(rows)])
	}
	return ends, nil
}

// list returns the numbers of the bits that are set.
func (s *Scratch) list(set []uint64) []uint32 {
	const spare = 64 // the kernel writes beyond the last
	return kernel.AppendRowsFrom(Buffer[uint32](s, kernel.Count(set)+spare)[:0], set, 0)
}

// taken returns a copy of the values at some positions.
func taken[T element](s *Scratch, values []T, positions []uint32) []T {
	some := Buffer[T](s, len(positions))
	kernel.Take(some, values, positions)
	return some
}

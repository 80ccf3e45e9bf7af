package vector

import (
	"errors"
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

var errManyValues = errors.New("the values do not fit the bits of a word")

// valueMasks has a bit for each value of each contact: the value modulo the width of a mask. The values must fit a window of that
// width, as the codes of a small dictionary do. The masks begin with 32 bits, and get 64 when these are too few. Then the window
// slides if values rise from block to block, as days do: bits that leave it are counted and reused.
type valueMasks struct {
	*fold
	narrow   *[kernel.Rows]uint32 // once the masks are wide: the counts of the bits that have left them
	wide     *[kernel.Rows]uint64
	few      []uint32 // the wanted contacts if they are few. The narrow masks of the others then hold anything
	isWide   bool
	from, to int64 // bounds of the values in the masks
	hasSlid  bool  // values below from have been counted
}

// distinctByBits counts distinct values in masks, or returns errManyValues.
func (f *fold) distinctByBits() (*Vector, error) {
	m := valueMasks{fold: f, from: math.MaxInt64, to: math.MinInt64}
	m.beginNarrow()
	m.wide = places[uint64](f.Scratch, 0)
	if err := f.eachVector(m.add); err != nil {
		return nil, err
	}
	if !m.isWide {
		return OfCounts(f.Scratch, m.countNarrow(), f.Most), nil
	}
	for w, wanted := range f.Wanted {
		if wanted != 0 {
			from, to := w<<6+bits.TrailingZeros64(wanted), w<<6+bits.Len64(wanted)
			moveBitCounts(m.narrow[from:to], m.wide[from:to], 0)
		}
	}
	return OfCounts(f.Scratch, m.narrow[:f.Contacts], f.Most), nil
}

func (m *valueMasks) beginNarrow() {
	const masksPerLine = 16 // of the CPU cache
	m.narrow = places[uint32](m.Scratch, 0)
	if kernel.Count(m.Wanted)*masksPerLine > m.Contacts {
		clear(m.narrow[:m.Contacts])
		return
	}
	m.few = m.list(m.Wanted)
	for _, row := range m.few {
		m.narrow[row] = 0
	}
}

func (m *valueMasks) countNarrow() []uint8 {
	counts := Buffer[uint8](m.Scratch, m.Contacts)
	if m.few == nil {
		kernel.CountMaskBits(counts, m.narrow[:m.Contacts])
		return counts
	}
	clear(counts)
	for _, row := range m.few {
		counts[row] = uint8(bits.OnesCount32(m.narrow[row]))
	}
	return counts
}

func (m *valueMasks) add(rows []uint16, v *Vector) error {
	low, lo, hi, err := m.lowBytes(v)
	if err != nil {
		return err
	}
	if !m.cover(lo, hi) {
		return errManyValues
	}
	if !m.isWide {
		kernel.SetMaskBits(m.narrow, rows, low)
		return nil
	}
	wide := m.wide
	for i, value := range low[:len(rows)] {
		wide[rows[i]] |= 1 << (value & 63)
	}
	return nil
}

// lowBytes returns the lowest byte of each word of a block, and bounds of the words.
func (m *valueMasks) lowBytes(v *Vector) (low []uint8, lo, hi int64, err error) {
	if v.width == 1 && v.base == 0 && v.Hi < 32 && m.texts != nil && v.Dict == Dictionary(m.texts.stored) {
		if m.few == nil {
			m.wanted = nil // looking the contacts up would cost as much as it saves
		}
		return v.U8(), v.Lo, v.Hi, nil // these codes are their words
	}
	words, err := m.words(v, nil)
	if err != nil {
		return nil, 0, 0, err
	}
	low = Buffer[uint8](m.Scratch, len(words))
	kernel.LowBits8(low, words, 0)
	lo, hi = kernel.Bounds(words)
	return low, lo, hi, nil
}

// cover makes room for the values from lo to hi, and reports whether it could.
func (m *valueMasks) cover(lo, hi int64) bool {
	from, to := min(m.from, lo), max(m.to, hi)
	if m.hasSlid && lo < m.from || uint64(to-lo) >= 64 {
		return false
	}
	if uint64(to-from) >= 32 && !m.isWide {
		m.widen()
	}
	if uint64(to-from) >= 64 {
		const behind = 2 // days, by which the next block may lag where the clocks change
		from = to - min(63, to-lo+behind)
		moveBitCounts(m.narrow[:m.Contacts], m.wide[:], bitsBetween(from, m.to))
		m.hasSlid = true
	}
	m.from, m.to = from, to
	return true
}

func (m *valueMasks) widen() {
	m.isWide = true
	used, wide := bitsBetween(m.from, m.to), m.wide[:m.Contacts]
	clear(wide)
	for w := 0; used != 0 && w < len(m.Wanted); w++ {
		for wanted := m.Wanted[w]; wanted != 0; wanted &= wanted - 1 {
			row := w<<6 + bits.TrailingZeros64(wanted)
			mask := uint64(m.narrow[row])
			wide[row] = (mask<<32 | mask) & used
		}
	}
	clear(m.narrow[:m.Contacts])
}

// moveBitCounts counts and clears all bits but those of keep. It is not inlined, because its caller would spill registers.
//
//go:noinline
func moveBitCounts(counts []uint32, masks []uint64, keep uint64) {
	for i, mask := range masks[:len(counts)] {
		counts[i] += uint32(bits.OnesCount64(mask &^ keep))
		masks[i] = mask & keep
	}
}

// bitsBetween returns the bits of the values from lo to hi, which are at most 64.
func bitsBetween(lo, hi int64) uint64 {
	if lo > hi {
		return 0
	}
	return bits.RotateLeft64(math.MaxUint64>>(63-(hi-lo)), int(lo&63))
}

// distinct counts values that do not fit masks. Most ids are counted as they come, and the other words are sorted by contact.
func (f *fold) distinct() (*Vector, error) {
	g := f.beginGathering()
	defer g.end()
	owners, bounds := f.firstOwners(), f.newLowerBounds()
	repeats := repeatFilter{last: places[int64](f.Scratch, f.Contacts)}
	err := f.each(func(rows []uint16, words []int64) error {
		rows, words = owners.drop(f.Scratch, rows, words)
		if len(rows) == 0 {
			return nil
		}
		rows, words = repeats.drop(f.Scratch, rows, words)
		bounds.add(rows, words)
		return g.add(f, rows, words)
	})
	counts := places[int64](f.Scratch, f.Contacts)
	if err == nil && len(g.rows) > 0 {
		err = f.countGathered(counts, g)
	}
	owners.addTo(counts)
	return f.OfInts(schema.KindInt, counts[:f.Contacts], nil, 0, int64(f.Most)), err
}

// countGathered sets the number of distinct words of the contacts that have some.
func (f *fold) countGathered(counts *[kernel.Rows]int64, g *gathered) error {
	const maxStamps = 1 << 19 // bounds the scratch
	have := f.emptyContactSet()
	ends, err := g.sortByContact(f, have)
	if err != nil {
		return err
	}
	lo, n := g.narrowRange(maxStamps)
	stamps, start := zeros[uint32](f.Scratch, n), uint32(0)
	for _, row := range f.list(have[:kernel.Words(f.Contacts)]) {
		switch words := g.byContact[start:ends[row]]; {
		case n > 0:
			counts[row] = int64(stampNew(stamps, words, lo, row+1))
		case paysToTally(words):
			mark := f.Mark()
			different, _ := f.tally(words)
			counts[row] = int64(len(different))
			f.Release(mark)
		default:
			sortWords(words)
			counts[row] = int64(len(slices.Compact(words)))
		}
		start = ends[row]
	}
	return nil
}

// stampNew gives some words from lo on a contact's stamp, and counts those that had another. So nothing is cleared between contacts.
//
//go:noinline
func stampNew(stamps []uint32, words []int64, lo int64, stamp uint32) (count uint32) {
	for _, word := range words {
		last := &stamps[word-lo]
		count += uint32(kernel.Bit(*last != stamp))
		*last = stamp
	}
	return count
}

// lowerBounds stops the gathering for contacts that have enough distinct values. The busiest contacts have most of the events, and
// get there soon. A mask with a bit for each value modulo 32 counts too few at worst.
type lowerBounds struct {
	*fold
	masks  *[kernel.Rows]uint32 // nil if no contact is stopped
	open   *[kernel.RowWords]uint64
	events int // since the masks were counted
}

func (f *fold) newLowerBounds() lowerBounds {
	const reachable = 24 // of the 32 bits
	if f.Enough == 0 || f.Enough > reachable {
		return lowerBounds{}
	}
	b := lowerBounds{fold: f, masks: places[uint32](f.Scratch, f.Contacts), open: f.emptyContactSet()}
	copy(b.open[:], f.Wanted)
	return b
}

func (b *lowerBounds) add(rows []uint16, words []int64) {
	const masksPerEvent = 8 // are counted in a fraction of an event's time
	if b.masks == nil || b.mostlyRepeats() {
		return
	}
	low := Buffer[uint8](b.Scratch, len(words))
	kernel.LowBits8(low, words, 0)
	kernel.SetMaskBits(b.masks, rows, low)
	b.events += len(rows)
	if b.events*masksPerEvent < b.Contacts {
		return
	}
	b.events = 0
	counts, done := Buffer[uint8](b.Scratch, b.Contacts), b.Words(b.Contacts)
	kernel.CountMaskBits(counts, b.masks[:b.Contacts])
	kernel.Range8(done, counts, uint8(b.Enough), math.MaxUint8)
	kernel.AndNot(b.open[:len(done)], done)
	if b.wanted != b.open && kernel.Count(takeBits(b.Scratch, b.open[:], rows, 0)) < len(rows)/2 { // else dropping costs more than it saves
		b.wanted = b.open
	}
}

// repeatFilter drops events that have the same word as their contact's event before, as most events of a session have.
type repeatFilter struct {
	last          *[kernel.Rows]int64 // by contact: the word before, or 0 if there was none
	seen, dropped int
}

// drop returns the contacts and words of the events that stay. The filter turns itself off where few words repeat.
func (r *repeatFilter) drop(s *Scratch, rows []uint16, words []int64) ([]uint16, []int64) {
	const sample = 1024 // events
	if r.seen > sample && r.dropped < r.seen/3 {
		return rows, words
	}
	someRows, someWords := Buffer[uint16](s, len(rows)), Buffer[int64](s, len(rows))
	swapWithLast(someWords, r.last, rows, words)
	stay, areZero := s.Words(len(rows)), s.Words(len(rows))
	kernel.Equal(stay, someWords, words)
	kernel.NotOf(stay, stay, len(rows))
	kernel.RangeI64(areZero, words[:len(rows)], 0, 0) // 0 may be the first
	kernel.Or(stay, areZero)
	events := s.list(stay)
	r.seen += len(rows)
	r.dropped += len(rows) - len(events)
	kernel.Take(someWords, words, events)
	return kernel.Compact(someRows, rows, stay), someWords[:len(events)]
}

// swapWithLast sets before to the word that each event's contact had last, and gives the contact that of the event.
//
//go:noinline
func swapWithLast(before []int64, last *[kernel.Rows]int64, rows []uint16, words []int64) {
	before, words = before[:len(rows)], words[:len(rows)]
	for i, row := range rows {
		before[i], last[row] = last[row], words[i]
	}
}

package change

import "unsafe"

// Memory is room for the arrays of changes that are soon done with: what a load decodes, picks and applies would otherwise
// be garbage at once, several times as much as it writes. The zero value is ready; nil stands for the heap. It is
// not for concurrent use.
type Memory struct {
	all  []uint64
	free []uint64
	over int // words that were asked for beyond all

	// A small write has a part for most groups, with a row or two. Their headers are then larger than their arrays.
	tracks  stock[Track]
	columns stock[Column]
	changes stock[changeOfOne]
}

// stock is room for values that have pointers.
type stock[T any] struct {
	all  []T
	used int
}

// stocked is the size of a stock, which suffices for a log entry of a round of small writes.
const stocked = 128

// take returns n zero values.
func (s *stock[T]) take(n int) []T {
	if n > stocked-s.used {
		return make([]T, n)
	}
	if s.all == nil {
		s.all = make([]T, stocked)
	}
	s.used += n
	return s.all[s.used-n : s.used : s.used]
}

func (s *stock[T]) reset() {
	clear(s.all[:s.used])
	s.used = 0
}

// changeOfOne is a change with the place of its first part. Most have no other.
type changeOfOne struct {
	Change
	first [1]Part
}

// add appends a part.
func (c *changeOfOne) add(p Part) {
	if c.Parts == nil {
		c.Parts = c.first[:0]
	}
	c.Parts = append(c.Parts, p)
}

func (m *Memory) newChange() *changeOfOne {
	if m == nil {
		return new(changeOfOne)
	}
	return &m.changes.take(1)[0]
}

func (m *Memory) newTrack() *Track {
	if m == nil {
		return new(Track)
	}
	return &m.tracks.take(1)[0]
}

func (m *Memory) newColumns(n int) []Column {
	if m == nil || n == 0 {
		return make([]Column, n)
	}
	return m.columns.take(n)
}

// The least and the most words that a Memory keeps.
const (
	leastWords = 16 << 10
	mostWords  = 512 << 10
)

// Reset takes back all room that was given: the changes in it are no more.
func (m *Memory) Reset() {
	if poisoned {
		for i := range m.all {
			m.all[i] = 0xdead_beef_dead_beef
		}
	}
	if size := min(max(leastWords, len(m.all)+m.over), mostWords); size > len(m.all) {
		m.all = make([]uint64, size)
	}
	m.free, m.over = m.all, 0
	m.tracks.reset()
	m.columns.reset()
	m.changes.reset()
}

// room returns n elements, which hold anything.
func room[T byte | Op | uint16 | uint32 | int64 | uint64 | float64](m *Memory, n int) []T {
	if m == nil || n == 0 {
		return make([]T, n)
	}
	var one T
	words := (n*int(unsafe.Sizeof(one)) + 7) / 8
	if words > len(m.free) {
		m.over += words
		return make([]T, n)
	}
	p := unsafe.Pointer(unsafe.SliceData(m.free))
	m.free = m.free[words:]
	return unsafe.Slice((*T)(p), n)
}

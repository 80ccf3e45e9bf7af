package column

import (
	"iter"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// denseRows is the number of rows from which a posting is bits; below sparseRows it is a list again. The
// gap keeps a row that comes and goes from converting each time. A list is smaller up to 4,096 rows, but from
// denseRows on bits are read so much faster that they are worth their memory.
const (
	denseRows  = 2048
	sparseRows = 1536
)

// posting is the rows of one chunk that hold one value: ascending numbers, or bits.
type posting struct {
	n     int
	rows  []uint16
	words []uint64
}

func (p *posting) add(a *slab.Arena, row uint32) {
	if p.words != nil {
		p.setBit(a, row)
		return
	}
	r := uint16(row)
	at := len(p.rows)
	if at > 0 && p.rows[at-1] >= r {
		var found bool
		if at, found = slices.BinarySearch(p.rows, r); found {
			return
		}
	}
	if p.n+1 >= denseRows {
		p.toWords(a, row)
		return
	}
	if p.n == cap(p.rows) { // in small steps, for a chunk has hundreds of lists
		p.rows = slab.Grow(a, p.rows, p.n+1+p.n/8)
	}
	p.rows = p.rows[:p.n+1]
	copy(p.rows[at+1:], p.rows[at:p.n])
	p.rows[at] = r
	p.n++
}

func (p *posting) setBit(a *slab.Arena, row uint32) {
	p.words = growTo(a, p.words, int(row>>6)+1)
	w, bit := &p.words[row>>6], uint64(1)<<(row&63)
	if *w&bit == 0 {
		*w |= bit
		p.n++
	}
}

func (p *posting) toWords(a *slab.Arena, row uint32) {
	last := max(row, uint32(p.rows[p.n-1]))
	p.words = growTo[uint64](a, nil, int(last>>6)+1)
	for _, r := range p.rows {
		p.words[r>>6] |= 1 << (r & 63)
	}
	slab.Release(a, p.rows)
	p.rows = nil
	p.setBit(a, row)
}

func (p *posting) remove(a *slab.Arena, row uint32) {
	if p.words == nil {
		if at, found := slices.BinarySearch(p.rows, uint16(row)); found {
			copy(p.rows[at:], p.rows[at+1:])
			p.n--
			p.rows = p.rows[:p.n]
		}
		return
	}
	w, bit := &p.words[row>>6], uint64(1)<<(row&63)
	if *w&bit != 0 {
		*w &^= bit
		p.n--
	}
	if p.n < sparseRows {
		p.toRows(a)
	}
}

func (p *posting) toRows(a *slab.Arena) {
	rows := slab.Make[uint16](a, p.n)
	k := 0
	for w, word := range p.words {
		for ; word != 0; word &= word - 1 {
			rows[k] = uint16(w<<6 + bits.TrailingZeros64(word))
			k++
		}
	}
	slab.Release(a, p.words)
	p.words, p.rows = nil, rows
}

func (p *posting) free(a *slab.Arena) {
	slab.Release(a, p.rows)
	slab.Release(a, p.words)
}

// firstCodes is how many codes have their postings side by side: those of a dictionary's first texts, which are the most
// frequent. A question reads them from one place in memory each.
const firstCodes = 256

// postings is the rows of each code that some row holds.
type postings struct {
	first []posting // by code, up to the greatest that was held; with n = 0 where no row holds the code
	rest  map[uint32]*posting
}

// find returns the posting of a code, or nil if no row holds it.
func (m *postings) find(code uint32) *posting {
	if code >= firstCodes {
		return m.rest[code]
	}
	if int(code) >= len(m.first) || m.first[code].n == 0 {
		return nil
	}
	return &m.first[code]
}

// of returns the posting of a code, which the caller adds rows to before it asks for another.
func (m *postings) of(code uint32) *posting {
	if code < firstCodes {
		for int(code) >= len(m.first) {
			m.first = append(m.first, posting{})
		}
		return &m.first[code]
	}
	p := m.rest[code]
	if p == nil {
		if m.rest == nil {
			m.rest = map[uint32]*posting{}
		}
		p = &posting{}
		m.rest[code] = p
	}
	return p
}

// forget drops the posting of a code, which was freed.
func (m *postings) forget(code uint32) {
	if code < firstCodes {
		m.first[code] = posting{}
		return
	}
	delete(m.rest, code)
}

// all yields the codes that are held, the first ones in their order.
func (m *postings) all() iter.Seq2[uint32, *posting] {
	return func(yield func(uint32, *posting) bool) {
		for code := range uint32(len(m.first)) {
			if p := m.find(code); p != nil && !yield(code, p) {
				return
			}
		}
		for code, p := range m.rest {
			if !yield(code, p) {
				return
			}
		}
	}
}

// trim gives back the room that lists have for more rows.
func (m *postings) trim(a *slab.Arena) {
	for _, p := range m.all() {
		if old := p.rows; slab.Size(2*len(old)) < 2*cap(old) {
			p.rows = slab.Clone(a, old)
			slab.Release(a, old)
		}
	}
}

func (m *postings) clone(a *slab.Arena) (d postings) {
	for code, p := range m.all() {
		*d.of(code) = posting{n: p.n, rows: slab.Clone(a, p.rows), words: slab.Clone(a, p.words)}
	}
	return d
}

func (m *postings) free(a *slab.Arena) {
	for _, p := range m.all() {
		p.free(a)
	}
}

func (m *postings) bytes() int64 {
	n := int64(len(m.rest))*80 + int64(cap(m.first))*int64(unsafe.Sizeof(posting{}))
	for _, p := range m.all() {
		n += int64(cap(p.rows)*2 + cap(p.words)*8)
	}
	return n
}

var _ [schema.ChunkRows - 1<<16]struct{} // a row within an indexed chunk is a uint16

// Package textpack compresses some thousand texts into a segment: one run of bytes without pointers, from which each text
// can be decoded by itself. A segment is the same in memory and in an image.
//
// The encodings follow from the texts alone, so equal texts give equal bytes:
//   - Ids of one length are stored as the digits of a pattern (pattern.go).
//   - The other texts lose their common prefix, and are stored as codes of a symbol table (symbols.go), or as they are.
//
// A segment holds nothing but what its own texts contain. Packing it anew without a text therefore erases that text.
// The package knows nothing of dictionaries or of who owns memory. docs/contributing/format-image.md has the layout.
package textpack

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
)

// Texts is the number of places of a segment. It is a little less than a power of two, so that records of a fixed size
// and the header together fill a size class of the allocator.
const Texts = presenceWords * 64

const presenceWords = 63

// Presence has a bit for each place of a segment that holds a text.
type Presence [presenceWords]uint64

// Has says whether a place holds a text.
func (p *Presence) Has(place int) bool { return p[place>>6]>>(place&63)&1 != 0 }

// Count returns the number of texts.
func (p *Presence) Count() int {
	n := 0
	for _, word := range p {
		n += bits.OnesCount64(word)
	}
	return n
}

// The flags in the header of a segment.
const (
	flagSparse  = 1 << iota // some places hold no text: a Presence follows
	flagSymbols             // a symbol table follows
	flagFixed               // all texts are records of one pattern, without offsets and tags
	allFlags    = 1<<iota - 1
)

const (
	headerBytes   = 8
	paddingBytes  = 8 // after the last entry, so that entries can be read by words
	maxPatterns   = 15
	maxGroupShift = 6
	maxPrefix     = 255
)

// Segment is a read-only view of packed texts. Any number of goroutines may use it.
type Segment struct {
	data        []byte // the entries, and the padding
	recordBytes int    // of each entry, if fixed
	fixed       bool

	// Entry i begins at bases[i>>groupShift] + deltas[i], and ends where the next one begins.
	groupShift uint8
	bases      []uint32
	deltas     []uint16

	// If there are patterns, an entry begins with a tag: k for a record of pattern k-1, or 0 for one of the other texts.
	patterns []pattern
	prefix   []byte       // of the other texts
	symbols  *symbolTable // nil if they are stored as they are

	prefixIsASCII bool

	present *Presence // nil if all places hold a text
	ranks   []uint16  // the number of texts before each word of present
}

// Presence returns which places hold a text.
func (s *Segment) Presence() Presence {
	if s.present != nil {
		return *s.present
	}
	var all Presence
	for i := range all {
		all[i] = ^uint64(0)
	}
	return all
}

// AppendText appends the text of a place below Texts; nothing if it holds none. It may write to the spare capacity of dst.
func (s *Segment) AppendText(dst []byte, place int) []byte {
	i, ok := s.entryOf(place)
	if !ok {
		return dst
	}
	if s.fixed {
		return s.patterns[0].appendText(dst, s.data[i*s.recordBytes:])
	}
	from, to := s.offset(i), s.offset(i+1)
	if len(s.patterns) > 0 {
		tag := s.data[from]
		from++
		if tag != 0 {
			return s.patterns[tag-1].appendText(dst, s.data[from:])
		}
	}
	dst = append(dst, s.prefix...)
	if s.symbols == nil {
		return append(dst, s.data[from:to]...)
	}
	return s.symbols.appendDecoded(dst, s.data[from:], to-from)
}

// entry returns what is stored for a place: the record of a pattern, or with a nil pattern what follows the prefix. The padding
// lies within its capacity. It returns false if the place holds no text.
func (s *Segment) entry(place int) (*pattern, []byte, bool) {
	i, ok := s.entryOf(place)
	if !ok {
		return nil, nil, false
	}
	if s.fixed {
		return &s.patterns[0], s.data[i*s.recordBytes : (i+1)*s.recordBytes], true
	}
	entry := s.data[s.offset(i):s.offset(i+1)]
	switch {
	case len(s.patterns) == 0:
		return nil, entry, true
	case entry[0] == 0:
		return nil, entry[1:], true
	}
	return &s.patterns[entry[0]-1], entry[1:], true
}

// entryOf returns the number of the entry of a place; false if the place holds no text.
func (s *Segment) entryOf(place int) (int, bool) {
	if s.present == nil {
		return place, true
	}
	word, bit := s.present[place>>6], uint64(1)<<(place&63)
	return int(s.ranks[place>>6]) + bits.OnesCount64(word&(bit-1)), word&bit != 0
}

func (s *Segment) offset(i int) int { return int(s.bases[i>>(s.groupShift&7)]) + int(s.deltas[i]) }

var (
	errShort   = errors.New("packed texts end early")
	errHeader  = errors.New("packed texts have a header that is not valid")
	errSymbol  = errors.New("packed texts have a symbol of a wrong size")
	errPattern = errors.New("packed texts have a pattern that is not valid")
	errEntry   = errors.New("a packed text is not where its offset says")
)

// Open returns a view of the bytes that Pack made, which begin at a multiple of 8 in memory. It checks all that AppendText
// relies on, so any bytes give an error or a segment that can be read.
func Open(mem []byte) (*Segment, error) {
	r := &reader{rest: mem}
	header := r.take(headerBytes)
	if r.short {
		return nil, errShort
	}
	flags, patterns, prefixBytes := header[0], int(header[1]), int(header[3])
	s := &Segment{fixed: flags&flagFixed != 0, groupShift: header[2]}
	if flags > allFlags || patterns > maxPatterns || s.groupShift > maxGroupShift || s.fixed && patterns != 1 {
		return nil, errHeader
	}
	count := Texts
	if flags&flagSparse != 0 {
		count = s.readPresence(r)
	}
	if flags&flagSymbols != 0 {
		s.symbols = (*symbolTable)(unsafe.Pointer(unsafe.SliceData(r.take(symbolTableBytes))))
	}
	if !s.fixed {
		s.bases = takeNumbers[uint32](r, count>>s.groupShift+1)
		s.deltas = takeNumbers[uint16](r, count+1)
	}
	for range patterns {
		p, ok := readPattern(r)
		if !ok {
			return nil, errPattern
		}
		p.speller = kernel.NewSpeller(p.skeleton, p.positions, p.alphabet, p.digitBits)
		s.patterns = append(s.patterns, p)
	}
	s.prefix = r.rest[:min(prefixBytes, len(r.rest))] // its capacity has the padding, so it can be read by words too
	r.take(prefixBytes)
	s.prefixIsASCII = IsASCII(s.prefix)
	s.data = r.take(int(binary.LittleEndian.Uint32(header[4:])) + paddingBytes)
	switch {
	case r.short || len(r.rest) > 0:
		return nil, errShort
	case s.symbols != nil && (slices.Max(s.symbols.Sizes[:]) > maxSymbolBytes || s.symbols.Sizes[escape] != 0):
		return nil, errSymbol
	}
	if s.fixed {
		s.recordBytes = s.patterns[0].recordBytes()
	}
	if !s.entriesFit(count) {
		return nil, errEntry
	}
	return s, nil
}

// readPresence returns the number of texts.
func (s *Segment) readPresence(r *reader) int {
	words := takeNumbers[uint64](r, presenceWords)
	if r.short {
		return 0
	}
	s.present = (*Presence)(words)
	s.ranks = make([]uint16, presenceWords)
	count := 0
	for i, word := range words {
		s.ranks[i] = uint16(count)
		count += bits.OnesCount64(word)
	}
	return count
}

func readPattern(r *reader) (p pattern, ok bool) {
	head := r.take(3)
	if r.short || head[2] < 1 || head[2] > 8 {
		return p, false
	}
	p.digitBits = head[2]
	p.skeleton = r.take(int(head[0]))
	p.positions = r.take(int(head[1]))
	p.alphabet = r.take(1 << p.digitBits)
	p.hex = string(p.alphabet) == hexDigits
	p.isASCII = IsASCII(p.skeleton) && IsASCII(p.alphabet)
	for i, at := range p.positions {
		if int(at) >= len(p.skeleton) || i > 0 && at <= p.positions[i-1] {
			return p, false
		}
	}
	return p, !r.short
}

// entriesFit says whether the entries fill the data one after the other, and each record has the size of its pattern.
func (s *Segment) entriesFit(count int) bool {
	size := len(s.data) - paddingBytes
	if s.fixed {
		return count*s.recordBytes == size
	}
	from := s.offset(0)
	for i := range count {
		to := s.offset(i + 1)
		if to < from || to > size || len(s.patterns) > 0 && !s.tagFits(s.data[from:to]) {
			return false
		}
		from = to
	}
	return from == size
}

func (s *Segment) tagFits(entry []byte) bool {
	if len(entry) == 0 || int(entry[0]) > len(s.patterns) {
		return false
	}
	return entry[0] == 0 || len(entry)-1 == s.patterns[entry[0]-1].recordBytes()
}

// reader cuts the parts of a segment from its bytes.
type reader struct {
	rest  []byte
	short bool // a part was missing
}

func (r *reader) take(n int) []byte {
	if r.short || n > len(r.rest) {
		r.short = true
		return nil
	}
	part := r.rest[:n:n]
	r.rest = r.rest[n:]
	return part
}

// takeNumbers returns numbers as they lie in memory: Muster runs on little-endian machines only. The parts of a segment
// are ordered by the size of their numbers, which keeps them aligned.
func takeNumbers[T uint16 | uint32 | uint64](r *reader, n int) []T {
	part := r.take(n * int(unsafe.Sizeof(T(0))))
	if part == nil {
		return nil
	}
	return unsafe.Slice((*T)(unsafe.Pointer(&part[0])), n)
}

package textpack

import (
	"iter"
	"math/bits"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
)

// Most texts are ruled out of a search without a step for each of their codes. Take two neighbouring bytes of the literal, the
// anchor. In a text that contains the literal, either one symbol has both, or a symbol ends with the first and the next one begins
// with the second. Few symbols can do so and agree with the rest of the literal, and a vector kernel looks for these.

// Sieve rules out texts of one segment that lack a literal.
type Sieve struct {
	sifter  *Sifter
	segment *Segment
	pairs   kernel.Pairs
	keepAll bool
}

// Sifter makes the sieves of one literal, and has their scratch. It and they are of one goroutine.
type Sifter struct {
	literal *Literal

	// For each anchor, by its first byte, how many sampled texts have its two bytes side by side. The segments of a dictionary are much
	// alike, so their small samples add up.
	having  [MaxLiteral]uint32
	sampled int

	spans [64]kernel.Span
	bytes [3][maxSymbolBytes * 256 / 64]uint64 // a bit for each byte of a symbol table's values
}

// NewSifter returns the sifter of a literal.
func NewSifter(l *Literal) *Sifter { return &Sifter{literal: l} }

// The first sieve of a literal samples more texts than the later ones, each of which costs a read from memory.
const (
	firstSample = 16
	laterSample = 1
)

// Sieve prepares the sieve of a segment that CanSearch. Its anchor is the rarest one, after the texts of a few places from one on
// have been sampled.
func (f *Sifter) Sieve(s *Segment, place int) Sieve {
	sieve, l := Sieve{sifter: f, segment: s}, f.literal
	if s.symbols != nil {
		kernel.FetchAll(s.symbols.Values[:])
	}
	start := s.afterPrefix(l)
	if ^start.states&l.matched != 0 || l.fold && !s.prefixIsASCII {
		sieve.keepAll = true
		return sieve
	}
	var room [DecodeRoom]byte
	for i := range max(firstSample-f.sampled, laterSample) {
		f.sample(s.AppendText(room[:0], (place+i)%Texts))
	}
	// The prefix may end with the beginning of the literal. No code has these bytes.
	overlap := 64 - bits.TrailingZeros64(^start.state&l.places())
	anchor := f.rarest(overlap, len(l.text))
	sieve.addBytes(l, anchor, s.symbols != nil)
	if s.symbols != nil {
		sieve.addSymbols(l, anchor)
	}
	return sieve
}

// PlainPairs returns what kernel.FindPairs must look for in texts that are not packed, to keep those that Sieve.Keep would. Its anchor
// is the rarest one, after some of these texts have been sampled.
func (f *Sifter) PlainPairs(texts iter.Seq[[]byte]) *kernel.Pairs {
	enough := f.sampled + firstSample
	for text := range texts {
		if f.sample(text); f.sampled == enough {
			break
		}
	}
	sieve := new(Sieve)
	sieve.addBytes(f.literal, f.rarest(0, len(f.literal.text)), false)
	return &sieve.pairs
}

// places returns the bits of the state that stand for the bytes of the literal.
func (l *Literal) places() uint64 { return ^uint64(0) << (64 - len(l.text)) }

// cases returns byte j of the literal and its other case, which is the same if there is none or the literal does not fold.
func (l *Literal) cases(j int) [2]uint8 {
	b := l.text[j]
	if l.steps[b^0x20]>>(63-j)&1 == 0 {
		return [2]uint8{b, b ^ 0x20}
	}
	return [2]uint8{b, b}
}

// addFirst adds a code that ends with the first byte of an anchor. The last anchor has no second byte.
func (s *Sieve) addFirst(l *Literal, anchor int, code uint8) {
	if anchor == len(l.text)-1 {
		s.pairs.Alone.Add(code)
	} else {
		s.pairs.First.Add(code)
	}
}

// addBytes adds the bytes that stand for themselves: all, or only those after an escape.
func (s *Sieve) addBytes(l *Literal, anchor int, escaped bool) {
	for _, b := range l.cases(anchor) {
		s.addFirst(l, anchor, b)
	}
	if escaped {
		s.pairs.Second.Add(escape)
		if l.fold {
			s.pairs.Alone.Add(escape)
		}
		return
	}
	for _, b := range l.cases(min(anchor+1, len(l.text)-1)) {
		s.pairs.Second.Add(b)
	}
	for b := 0x80; l.fold && b <= 0xff; b++ {
		s.pairs.Alone.Add(uint8(b))
	}
}

// addSymbols adds the symbols that can have a byte of the anchor. Bit 63-j of a step is 0 if the symbol agrees with the literal when
// it ends at byte j of that.
func (s *Sieve) addSymbols(l *Literal, anchor int) {
	table := s.segment.symbols
	for code := range s.sifter.symbolsAt(table, anchor) {
		value, size := table.Values[code], table.Sizes[code]
		if size == 0 {
			continue
		}
		// Bit 63-k says whether it agrees when it ends k bytes after the first of the anchor.
		ends := ^table.step(code, l) << anchor
		if ends>>63 != 0 {
			s.addFirst(l, anchor, code)
		}
		if ends<<1>>(65-size) != 0 || l.fold && value&beyondASCII != 0 {
			s.pairs.Alone.Add(code)
		}
		if ends<<size>>63 != 0 {
			s.pairs.Second.Add(code)
		}
	}
}

// symbolsAt yields the codes of the symbols that have both bytes of an anchor, end with the first, begin with the second, or leave a
// search unsure, and of a few more. Most do not, and need no step.
func (f *Sifter) symbolsAt(table *symbolTable, anchor int) iter.Seq[uint8] {
	const firstBytes, lastBytes = 0x0101010101010101, 0x8080808080808080
	l, values := f.literal, unsafe.Slice((*uint8)(unsafe.Pointer(&table.Values)), unsafe.Sizeof(table.Values))
	all, seconds, zeros := &f.bytes[0], &f.bytes[1], &f.bytes[2]
	findCases := func(out []uint64, j int) {
		cases := l.cases(j)
		kernel.Range8(out, values, cases[0], cases[0])
		if cases[1] != cases[0] {
			kernel.Range8(zeros[:], values, cases[1], cases[1])
			kernel.Or(out, zeros[:])
		}
	}
	findCases(all[:], anchor)
	if anchor+1 < len(l.text) {
		findCases(seconds[:], anchor+1)
		kernel.Range8(zeros[:], values, 0, 0)
		for i, firsts := range all {
			all[i] = firsts&((seconds[i]|zeros[i])>>1|lastBytes) | seconds[i]&firstBytes
		}
	}
	if l.fold {
		kernel.Range8(zeros[:], values, 0x80, 0xff)
		kernel.Or(all[:], zeros[:])
	}
	return func(yield func(uint8) bool) {
		for i, word := range all {
			for word != 0 {
				symbol := bits.TrailingZeros64(word) / maxSymbolBytes
				word &^= 0xff << (symbol * maxSymbolBytes)
				if !yield(uint8(8*i + symbol)) {
					return
				}
			}
		}
	}
}

func (f *Sifter) sample(text []byte) {
	l := f.literal
	all, lastPlace := l.places(), uint64(1)<<(64-len(l.text))
	var anchors, before uint64
	for _, b := range text[:min(len(text), DecodeRoom)] {
		places := ^l.steps[b] & all
		anchors |= before&(places<<1) | places&lastPlace
		before = places
	}
	for ; anchors != 0; anchors &= anchors - 1 {
		f.having[63-bits.TrailingZeros64(anchors)]++
	}
	f.sampled++
}

// rarest returns the anchor with the least count from one up to another. Of equal ones it takes that nearest to the middle of the
// literal, where most bytes of a symbol must agree with it.
func (f *Sifter) rarest(from, to int) int {
	offCentre := func(anchor int) int { return max(anchor, to-2-anchor) }
	best := from
	for anchor := from + 1; anchor < to; anchor++ {
		if f.having[anchor] < f.having[best] || f.having[anchor] == f.having[best] && offCentre(anchor) < offCentre(best) {
			best = anchor
		}
	}
	return best
}

// Segment returns the segment that is sieved.
func (s *Sieve) Segment() *Segment { return s.segment }

// Keep takes at most 64 codes, whose places are codes[i] - first. It returns a bit for each whose text may contain the literal, or
// is one of which Search.Find is unsure.
func (s *Sieve) Keep(codes []uint32, first uint32) (kept uint64) {
	if s.keepAll {
		return 1<<len(codes) - 1
	}
	segment := s.segment
	spans := s.sifter.spans[:len(codes)]
	segment.findSpans(spans, codes, first)
	// A tag is taken for a code, which can only keep more.
	kept = kernel.FindPairs(segment.data, spans, &s.pairs)
	if len(segment.patterns) > 0 {
		for k, span := range spans {
			kept |= kernel.Bit(segment.data[span.From] != 0) << k
		}
	}
	return kept
}

// findSpans sets spans[i] to where the entry of place codes[i] - first lies. It is empty if the place holds no text.
func (s *Segment) findSpans(spans []kernel.Span, codes []uint32, first uint32) {
	if s.present != nil {
		for k, code := range codes {
			i, ok := s.entryOf(int(code - first))
			spans[k] = kernel.Span{From: uint32(s.offset(i)), To: uint32(s.offset(i + int(kernel.Bit(ok))))}
		}
		return
	}
	bases, deltas, shift := s.bases, s.deltas, s.groupShift&7
	for k, code := range codes[:len(spans)] {
		i := code - first
		spans[k] = kernel.Span{From: bases[i>>shift] + uint32(deltas[i]), To: bases[(i+1)>>shift] + uint32(deltas[i+1])}
	}
}

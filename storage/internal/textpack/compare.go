package textpack

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math/bits"
)

// Most comparisons are decided by the first symbols or digits of a text, so the rest is not decoded.

// Compare compares the text of a place with another one as bytes.Compare does, and says whether it begins with that one. A place
// that holds no text counts as the empty one.
func (s *Segment) Compare(place int, other []byte) (order int, hasPrefix bool) {
	p, entry, ok := s.entry(place)
	switch {
	case !ok:
		return ComparePlain(nil, other)
	case p != nil:
		return p.compare(entry, other)
	case len(other) < len(s.prefix) || !bytes.Equal(s.prefix, other[:len(s.prefix)]):
		return ComparePlain(s.prefix, other)
	case s.symbols == nil:
		return ComparePlain(entry, other[len(s.prefix):])
	}
	return s.symbols.compare(entry, other[len(s.prefix):])
}

// ComparePlain is Segment.Compare of a text that is not packed.
func ComparePlain(text, other []byte) (order int, hasPrefix bool) {
	order = bytes.Compare(text[:min(len(text), len(other))], other)
	if order != 0 {
		return order, false
	}
	return cmp.Compare(len(text), len(other)), true
}

// compare is Segment.Compare of the text that some codes stand for.
func (t *symbolTable) compare(codes, other []byte) (order int, hasPrefix bool) {
	for i := 0; i < len(codes); i++ {
		value, size := t.Values[codes[i]], int(t.Sizes[codes[i]])
		if codes[i] == escape && i+1 < len(codes) {
			i++
			value, size = uint64(codes[i]), 1
		}
		word := firstWord(other)
		shift := bits.TrailingZeros64(value^word) &^ 7 // of the first byte that differs
		if shift < 8*min(size, len(other)) {
			return cmp.Compare(uint8(value>>shift), uint8(word>>shift)), false
		}
		if size > len(other) {
			return 1, true
		}
		other = other[size:]
	}
	return ComparePlain(nil, other)
}

// compare is Segment.Compare of a record, behind which at least 8 bytes lie within its capacity.
func (p *pattern) compare(record, other []byte) (order int, hasPrefix bool) {
	digit := 0
	for at, letter := range p.skeleton[:min(len(p.skeleton), len(other))] {
		if digit < len(p.positions) && int(p.positions[digit]) == at {
			bit := digit * int(p.digitBits)
			word := binary.LittleEndian.Uint64(record[bit/8 : bit/8+8])
			letter = p.alphabet[word>>(bit%8)&(1<<p.digitBits-1)]
			digit++
		}
		if letter != other[at] {
			return cmp.Compare(letter, other[at]), false
		}
	}
	return cmp.Compare(len(p.skeleton), len(other)), len(p.skeleton) >= len(other)
}

package textpack

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
)

// maxPatternBytes is the length of the longest text that a pattern can describe.
const maxPatternBytes = 255

// pattern describes texts of one length that are equal but for some positions, where each has a digit of a small alphabet.
// Such a text is stored as a record of its digits: a UUID in 16 bytes, "ord_" and 24 hex digits in 12, base 64 in three
// quarters of its length.
type pattern struct {
	skeleton  []byte // a text with 0 at the positions
	positions []byte // ascending
	alphabet  []byte // 1<<digitBits bytes
	digitBits uint8  // 1 to 8
	hex       bool   // the alphabet is hexDigits, as that of most ids; set by readPattern
	isASCII   bool   // so are all its texts; set by readPattern

	speller *kernel.Speller // of a segment that is open; nil if there is none for the pattern or the processor
}

// patternOf returns the pattern of texts that have one length, of at most maxPatternBytes.
func patternOf(texts [][]byte) pattern {
	first := texts[0]
	differs := differences(texts)
	p := pattern{skeleton: slices.Clone(first)}
	for i := range first {
		if differs[i] != 0 {
			p.positions = append(p.positions, uint8(i))
			p.skeleton[i] = 0
		}
	}
	var occurs [256]bool
	for _, text := range texts {
		for _, at := range p.positions {
			occurs[text[at]] = true
		}
	}
	for b, ok := range occurs {
		if ok {
			p.alphabet = append(p.alphabet, byte(b))
		}
	}
	p.digitBits = uint8(bits.Len(uint(max(len(p.alphabet), 2) - 1)))
	p.alphabet = append(p.alphabet, make([]byte, 1<<p.digitBits-len(p.alphabet))...)
	return p
}

// differences returns bytes that are not 0 where texts of one length differ.
func differences(texts [][]byte) (differs [maxPatternBytes]byte) {
	le, first := binary.LittleEndian, texts[0]
	at := 0
	for ; at+8 <= len(first); at += 8 {
		var word uint64
		for _, text := range texts {
			word |= le.Uint64(text[at:]) ^ le.Uint64(first[at:])
		}
		le.PutUint64(differs[at:], word)
	}
	for ; at < len(first); at++ {
		var b byte
		for _, text := range texts {
			b |= text[at] ^ first[at]
		}
		differs[at] = b
	}
	return differs
}

// recordBytes returns the size of a text's record.
func (p *pattern) recordBytes() int { return (len(p.positions)*int(p.digitBits) + 7) / 8 }

// storedBytes returns what the pattern itself takes in a segment.
func (p *pattern) storedBytes() int { return 3 + len(p.skeleton) + len(p.positions) + len(p.alphabet) }

// appendTo appends the pattern as a segment holds it.
func (p *pattern) appendTo(dst []byte) []byte {
	dst = append(dst, uint8(len(p.skeleton)), uint8(len(p.positions)), p.digitBits)
	dst = append(dst, p.skeleton...)
	dst = append(dst, p.positions...)
	return append(dst, p.alphabet...)
}

// digits maps the bytes of an alphabet to their digits.
type digits [256]uint8

func (p *pattern) digits() *digits {
	var d digits
	// Backwards, since the zeros that fill the alphabet must not hide a zero that is in it.
	for digit, b := range slices.Backward(p.alphabet) {
		d[b] = uint8(digit)
	}
	return &d
}

// appendRecord appends the digits of a text of the pattern, the first in the lowest bits.
func (p *pattern) appendRecord(dst, text []byte, d *digits) []byte {
	var word uint64
	var filled uint8
	width := p.digitBits
	for _, at := range p.positions {
		word |= uint64(d[text[at]]) << (filled & 63)
		filled += width
		if filled >= 32 {
			dst = binary.LittleEndian.AppendUint32(dst, uint32(word))
			word >>= 32
			filled -= 32
		}
	}
	for range (filled + 7) / 8 {
		dst = append(dst, byte(word))
		word >>= 8
	}
	return dst
}

const hexDigits = "0123456789abcdef"

// hexPairs has the two letters of each byte of a record in hexDigits.
var hexPairs = func() (pairs [256]uint16) {
	for b := range pairs {
		pairs[b] = uint16(hexDigits[b&15]) | uint16(hexDigits[b>>4])<<8
	}
	return pairs
}()

// putHex writes the digits of a record in hexDigits into its text, four at a time.
func (p *pattern) putHex(text, data []byte) {
	positions := p.positions
	for ; len(positions) >= 4; positions, data = positions[4:], data[2:] {
		letters := uint32(hexPairs[data[0]]) | uint32(hexPairs[data[1]])<<16
		first, last := positions[0], positions[3]
		if last-first == 3 {
			binary.LittleEndian.PutUint32(text[first:], letters)
			continue
		}
		text[first], text[positions[1]] = byte(letters), byte(letters>>8)
		text[positions[2]], text[last] = byte(letters>>16), byte(letters>>24)
	}
	rest := binary.LittleEndian.Uint16(data)
	for _, at := range positions {
		text[at] = hexDigits[rest&15]
		rest >>= 4
	}
}

// appendText appends the text of the record that data begins with. At least 8 bytes follow the record in data.
func (p *pattern) appendText(dst, data []byte) []byte {
	if p.speller != nil {
		if out, ok := p.speller.Append(dst, data); ok {
			return out
		}
	}
	dst = append(dst, p.skeleton...)
	text := dst[len(dst)-len(p.skeleton):]
	if p.hex {
		p.putHex(text, data)
		return dst
	}
	width := p.digitBits & 15
	mask := uint64(1)<<width - 1
	alphabet := unsafe.Pointer(&p.alphabet[0])
	letter := func(word uint64) uint32 { return uint32(*(*byte)(unsafe.Add(alphabet, word&mask))) } // it has all digits

	// Four digits at a time, which mostly stand side by side in the text.
	positions, bit := p.positions, uint(0)
	for ; len(positions) >= 4; positions, bit = positions[4:], bit+4*uint(width) {
		word := binary.LittleEndian.Uint64(data[bit/8:]) >> (bit % 8)
		letters := letter(word) | letter(word>>width)<<8 | letter(word>>(2*width))<<16 | letter(word>>(3*width))<<24
		first, second, third, last := positions[0], positions[1], positions[2], positions[3]
		if last-first == 3 {
			binary.LittleEndian.PutUint32(text[first:], letters)
			continue
		}
		text[first], text[second] = byte(letters), byte(letters>>8)
		text[third], text[last] = byte(letters>>16), byte(letters>>24)
	}
	word := binary.LittleEndian.Uint64(data[bit/8:]) >> (bit % 8)
	for _, at := range positions {
		text[at] = byte(letter(word))
		word >>= width
	}
	return dst
}

// looksRandom says whether some texts of the pattern hardly repeat any three digits in a row. Then no symbol would occur often.
func (p *pattern) looksRandom(texts [][]byte) bool {
	seen := map[[3]byte]bool{}
	all := 0
	for _, text := range texts {
		for i := 2; i < len(p.positions); i++ {
			seen[[3]byte{text[p.positions[i-2]], text[p.positions[i-1]], text[p.positions[i]]}] = true
			all++
		}
	}
	return 20*len(seen) >= 19*all
}

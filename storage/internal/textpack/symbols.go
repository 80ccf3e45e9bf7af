package textpack

import (
	"encoding/binary"
	"math/bits"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
)

const (
	maxSymbols     = 255
	maxSymbolBytes = kernel.SymbolBytes
	escape         = kernel.Escape
)

// symbolTable maps codes of one byte to symbols of 1 to 8 bytes, as in FSST (Boncz, Neumann and Leis, VLDB 2020). It lies in a
// segment as it does here. Escape and unused codes have size 0, and a value is zero beyond its size.
type symbolTable kernel.Symbols

const symbolTableBytes = int(unsafe.Sizeof(symbolTable{}))

// blockCodes is how many codes are decoded at once.
const blockCodes = 8

// appendDecoded appends the text that the first n codes stand for; at least blockCodes bytes follow them. Any codes are valid:
// an escape at the end stands for nothing.
func (t *symbolTable) appendDecoded(dst, codes []byte, n int) []byte {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for i := 0; i < n; {
		// Decode up to the first escape or the end. The codes from there on become escapes, whose size in the table is 0.
		block := binary.LittleEndian.Uint64(codes[i:])
		escapes := (^block - ones) & block & highs
		taken := min(bits.TrailingZeros64(escapes)/8, n-i)
		block |= ^uint64(0) << (8 * uint(taken))

		size, fits := t.putBlock(dst[len(dst):cap(dst)], block)
		if !fits {
			return t.appendEach(dst, codes[i:n])
		}
		dst = dst[:len(dst)+size]
		i += taken
		if taken < blockCodes {
			if i+1 < n {
				dst = append(dst, codes[i+1])
			}
			i += 2
		}
	}
	return dst
}

// putBlock stores the symbols of eight codes, each as a whole word, and returns their size. It finds all places before it stores:
// where speculative store bypass is off, as in many virtual machines, a load waits for the addresses of all stores before it.
func (t *symbolTable) putBlock(out []byte, codes uint64) (size int, fits bool) {
	at1 := int(t.Sizes[uint8(codes)])
	at2 := at1 + int(t.Sizes[uint8(codes>>8)])
	at3 := at2 + int(t.Sizes[uint8(codes>>16)])
	at4 := at3 + int(t.Sizes[uint8(codes>>24)])
	at5 := at4 + int(t.Sizes[uint8(codes>>32)])
	at6 := at5 + int(t.Sizes[uint8(codes>>40)])
	at7 := at6 + int(t.Sizes[uint8(codes>>48)])
	size = at7 + int(t.Sizes[codes>>56])
	if at7+maxSymbolBytes > len(out) {
		return 0, false
	}
	start := unsafe.Pointer(&out[0])
	put := func(at int, code uint8) { // the last word fits, so all do
		binary.LittleEndian.PutUint64((*[8]byte)(unsafe.Add(start, at))[:], t.Values[code])
	}
	put(0, uint8(codes))
	put(at1, uint8(codes>>8))
	put(at2, uint8(codes>>16))
	put(at3, uint8(codes>>24))
	put(at4, uint8(codes>>32))
	put(at5, uint8(codes>>40))
	put(at6, uint8(codes>>48))
	put(at7, uint8(codes>>56))
	return size, true
}

// appendEach is appendDecoded for a dst with little room, which grows only if the text needs that.
func (t *symbolTable) appendEach(dst, codes []byte) []byte {
	for i := 0; i < len(codes); i++ {
		code := codes[i]
		size := int(t.Sizes[code])
		switch {
		case code == escape:
			i++
			dst = append(dst, codes[i:min(i+1, len(codes))]...)
		case cap(dst)-len(dst) >= maxSymbolBytes:
			dst = binary.LittleEndian.AppendUint64(dst, t.Values[code])[:len(dst)+size]
		default:
			var word [maxSymbolBytes]byte
			binary.LittleEndian.PutUint64(word[:], t.Values[code])
			dst = append(dst, word[:size]...)
		}
	}
	return dst
}

// symbol is up to 8 bytes, little endian.
type symbol struct {
	value uint64
	size  uint8
}

// followedBy returns the first 8 bytes of s and then next. s is shorter than that.
func (s symbol) followedBy(next symbol) symbol {
	return symbol{s.value | next.value<<(8*s.size), min(s.size+next.size, maxSymbolBytes)}
}

// symbolEncoder finds the symbols of a table in texts.
type symbolEncoder struct {
	table symbolTable
	n     int // symbols in the table

	// These hold codes plus 1, and 0 for none.
	long   [1 << longBits]uint8 // by a hash of the first three bytes; the table has no two long symbols with one hash
	pairs  [1 << 16]uint8
	single [1 << 8]uint8
}

const longBits = 12

func longSlot(value uint64) uint32 { return uint32(value) << 8 * 0x9E3779B1 >> (32 - longBits) }

// slot returns where the code of a symbol is looked up.
func (e *symbolEncoder) slot(s symbol) *uint8 {
	switch s.size {
	case 1:
		return &e.single[uint8(s.value)]
	case 2:
		return &e.pairs[uint16(s.value)]
	}
	return &e.long[longSlot(s.value)]
}

// reset empties the table.
func (e *symbolEncoder) reset() {
	for code := range e.n {
		*e.slot(symbol{e.table.Values[code], e.table.Sizes[code]}) = 0
	}
	e.table = symbolTable{}
	e.n = 0
}

// add gives a symbol the next code, unless another one has its slot. The table must not be full.
func (e *symbolEncoder) add(s symbol) {
	slot := e.slot(s)
	if *slot != 0 {
		return
	}
	e.table.Values[e.n] = s.value
	e.table.Sizes[e.n] = s.size
	e.n++
	*slot = uint8(e.n)
}

// match returns the code and size of the longest symbol that a text begins with, or escape and 1. The text is not empty.
func (e *symbolEncoder) match(text []byte) (code uint8, size int) {
	word := firstWord(text)
	// An empty slot gives escape, whose size in the table is 0.
	code = e.long[longSlot(word)] - 1
	size = int(e.table.Sizes[code])
	if size != 0 && size <= len(text) && (word^e.table.Values[code])<<(uint(64-8*size)&63) == 0 {
		return code, size
	}
	if pair := e.pairs[uint16(word)]; pair != 0 && len(text) >= 2 {
		return pair - 1, 2
	}
	return e.single[uint8(word)] - 1, 1
}

// firstWord returns the first 8 bytes of a text, with zeros after its end.
func firstWord(text []byte) uint64 {
	if len(text) >= 8 {
		return binary.LittleEndian.Uint64(text)
	}
	var word uint64
	for i, b := range text {
		word |= uint64(b) << (8 * i)
	}
	return word
}

// appendEncoded appends the codes of a text.
func (e *symbolEncoder) appendEncoded(dst, text []byte) []byte {
	for len(text) > 0 {
		code, size := e.match(text)
		dst = append(dst, code)
		if code == escape {
			dst = append(dst, text[0])
		}
		text = text[size:]
	}
	return dst
}

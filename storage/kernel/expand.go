package kernel

import "encoding/binary"

// Escape is the code before a byte that stands for itself.
const Escape = 255

// SymbolBytes is the size of the longest symbol.
const SymbolBytes = 8

// Symbols maps codes of one byte to symbols. The assembly knows its layout.
type Symbols struct {
	Values [256]uint64 // the bytes of each symbol, little endian
	Sizes  [256]uint8  // at most SymbolBytes, and 0 for Escape
}

// Expansion says how texts are stored: each is the prefix, and then the symbols of the codes in a span. An Escape at the end of a
// span stands for nothing.
type Expansion struct {
	Prefix  []byte // its capacity is at least SymbolBytes more than its length
	Symbols *Symbols
	Codes   []byte
}

// Expand appends the texts of some spans to dst, and sets ends[i] to where that of spans[i] ends. It returns how many it has appended:
// it stops once dst has limit bytes, and before a text for which dst would lack the capacity if all symbols were of the greatest size.
// The spans may lie far apart: their waits for memory overlap with the work.
func (e *Expansion) Expand(dst []byte, ends []int32, spans []Span, limit int) ([]byte, int) {
	if active.expands {
		return e.wideExpand(dst, ends, spans, limit)
	}
	return e.expandGo(dst, ends, spans, limit)
}

func (e *Expansion) expandGo(dst []byte, ends []int32, spans []Span, limit int) ([]byte, int) {
	table := e.Symbols
	for n, span := range spans {
		codes := e.Codes[span.From:span.To]
		if len(dst) >= limit || cap(dst)-len(dst) < len(e.Prefix)+SymbolBytes*(len(codes)+1) {
			return dst, n
		}
		dst = append(dst, e.Prefix...)
		for i := 0; i < len(codes); i++ {
			code := codes[i]
			dst = binary.LittleEndian.AppendUint64(dst, table.Values[code])[:len(dst)+int(table.Sizes[code])]
			if code == Escape && i+1 < len(codes) {
				i++
				dst = append(dst, codes[i])
			}
		}
		ends[n] = int32(len(dst))
	}
	return dst, len(spans)
}

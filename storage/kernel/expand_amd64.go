//go:build amd64 && !noasm

package kernel

import "unsafe"

// wideExpand calls the kernel by its name: through a variable the caller's spans would escape to the heap.
func (e *Expansion) wideExpand(dst []byte, ends []int32, spans []Span, limit int) ([]byte, int) {
	if len(spans) == 0 {
		return dst, 0
	}
	// The kernel checks no bounds but those of dst.
	ends = ends[:len(spans)]
	prefix := e.Prefix[:len(e.Prefix)+SymbolBytes]
	for _, span := range spans {
		_ = e.Codes[span.From:span.To]
	}
	n := expandAhead(unsafe.SliceData(dst), len(dst), cap(dst), limit, &ends[0], unsafe.SliceData(e.Codes), &spans[0].From, len(spans),
		&prefix[0], len(e.Prefix), &e.Symbols.Values[0])
	if n == 0 {
		return dst, 0
	}
	return dst[:ends[n-1]], n
}

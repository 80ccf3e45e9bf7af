//go:build amd64 && !noasm

package kernel

import "unsafe"

func wideFindPairs(x []byte, spans []Span, p *Pairs) (found uint64) {
	// The kernel reads up to 64 bytes beyond a span.
	n := 0
	for n < len(spans) && spans[n].From <= spans[n].To && int(spans[n].To)+64 <= len(x) {
		n++
	}
	if n > 0 {
		found = findPairsAVX2(&x[0], &spans[0].From, n, (*[6][16]uint8)(unsafe.Pointer(p)))
	}
	return found | findPairsGo(x, spans[n:], p)<<n
}

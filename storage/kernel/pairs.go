package kernel

// ByteSet is a set of bytes: bit c>>4&7 of byte c&15 of half c>>7, as a shuffle looks it up.
type ByteSet [2][16]uint8

// Add puts a byte into the set.
func (s *ByteSet) Add(c uint8) { s[c>>7][c&15] |= 1 << (c >> 4 & 7) }

// Has says whether a byte is in the set.
func (s *ByteSet) Has(c uint8) bool { return s[c>>7][c&15]>>(c>>4&7)&1 != 0 }

// Pairs is what FindPairs looks for: a byte of Alone, or one of First directly before one of Second. The assembly knows its layout.
type Pairs struct{ Alone, First, Second ByteSet }

// Span is the bytes from From up to To, which is not one of them. The assembly knows its layout.
type Span struct{ From, To uint32 }

// FindPairs takes at most 64 spans of x, and returns a bit for each that holds one of the pairs. The spans may lie far apart: their
// waits for memory overlap. It is fastest if those near the end of x come last.
func FindPairs(x []byte, spans []Span, p *Pairs) uint64 { return active.findPairs(x, spans, p) }

func findPairsGo(x []byte, spans []Span, p *Pairs) (found uint64) {
	for i, span := range spans {
		afterFirst := false
		for _, c := range x[span.From:span.To] {
			if p.Alone.Has(c) || afterFirst && p.Second.Has(c) {
				found |= 1 << i
				break
			}
			afterFirst = p.First.Has(c)
		}
	}
	return found
}

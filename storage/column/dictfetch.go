package column

import (
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/musterdb/muster/storage/internal/textpack"
)

// FetchCodes is a good number of codes for one Fetch: their texts stay in the first-level cache until they are read.
const FetchCodes = textpack.FetchTexts

// nearCodes is how far apart codes may be on average for their texts to come into the cache by themselves, as the ids of
// consecutive events do.
const nearCodes = 4

// Packs says whether some texts are packed, or will be. Reading one then costs far more than a look-up by its code.
func (d *Dict) Packs() bool { return d.segmentCount() > 0 }

// Fetch brings the texts of some codes into the processor's cache. Texts of a large dictionary lie far apart. Read one after the
// other, each waits for memory by itself; here the waits overlap.
func (d *Dict) Fetch(codes []uint32) {
	if len(codes) == 0 || slices.Max(codes)-slices.Min(codes) < nearCodes*uint32(len(codes)) {
		return
	}
	var list []atomic.Pointer[dictSegment]
	if d.Packs() {
		list = *d.segments.Load()
	}
	var segments [FetchCodes]*textpack.Segment
	var places [FetchCodes]int
	var plain [FetchCodes]*byte
	for some := range slices.Chunk(codes, FetchCodes) {
		numPacked, numPlain := 0, 0
		for _, code := range some {
			var text []byte
			if code < d.headLen {
				text = d.head.at(code)
			} else {
				k, place := d.segmentOf(code)
				switch s := list[k].Load(); {
				case s.packed != nil:
					segments[numPacked] = s.packed
					places[numPacked] = place
					numPacked++
				case s.plain != nil:
					text = s.plain.at(uint32(place))
				}
			}
			if len(text) > 0 {
				plain[numPlain] = &text[0]
				numPlain++
			}
		}
		var read byte
		for _, first := range plain[:numPlain] {
			read += *first
		}
		runtime.KeepAlive(read)
		textpack.Fetch(segments[:numPacked], places[:numPacked])
	}
}

// FetchRows is Dict.Fetch for the first FetchCodes of some rows of a chunk of codes.
func (c *Chunk) FetchRows(rows []uint32) {
	if d := c.Dict(); d == nil || !d.Packs() {
		return
	}
	var codes [FetchCodes]uint32
	n := 0
	for _, row := range rows[:min(len(rows), FetchCodes)] {
		if !c.Null(int(row)) {
			codes[n] = c.Code(int(row))
			n++
		}
	}
	c.Dict().Fetch(codes[:n])
}

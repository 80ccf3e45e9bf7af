package column

import (
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/musterdb/muster/storage/internal/textpack"
	"github.com/musterdb/muster/storage/kernel"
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
	var lists [FetchCodes]*plainTexts
	var indexes [FetchCodes]uint32
	for some := range slices.Chunk(codes, FetchCodes) {
		numPacked, numPlain := 0, 0
		for _, code := range some {
			if code < d.headLen {
				lists[numPlain] = &d.head
				indexes[numPlain] = code
				numPlain++
				continue
			}
			k, place := d.segmentOf(code)
			switch s := list[k].Load(); {
			case s.packed != nil:
				segments[numPacked] = s.packed
				places[numPacked] = place
				numPacked++
			case s.plain != nil:
				lists[numPlain] = s.plain
				indexes[numPlain] = uint32(place)
				numPlain++
			}
		}
		fetchPlain(lists[:numPlain], indexes[:numPlain])
		textpack.Fetch(segments[:numPacked], places[:numPacked])
	}
}

// fetchPlain brings text indexes[k] of each lists[k] into the cache: first all references, then all texts.
func fetchPlain(lists []*plainTexts, indexes []uint32) {
	var read textRef
	for k, list := range lists {
		array, at := refPlace(indexes[k])
		read += list.refArray(array)[at]
	}
	runtime.KeepAlive(read)
	for k, list := range lists {
		kernel.Fetch(list.at(indexes[k]))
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

package column

import (
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/musterdb/muster/storage/internal/textpack"
	"github.com/musterdb/muster/storage/section"
)

// segmentTexts is the number of codes of a segment.
const segmentTexts = textpack.Texts

// dictSegment holds the texts of segmentTexts consecutive codes. It is plain while it fills, and is then replaced by a packed
// one, unless its texts are too long for that. A packed segment never changes, so dictionaries can share it.
type dictSegment struct {
	packed *textpack.Segment // a view of mem; nil while plain, and if all texts are forgotten
	mem    []byte
	plain  *plainTexts

	identity section.Version // of mem
}

// emptySegment stands for each segment whose texts are all forgotten.
var emptySegment = &dictSegment{}

// segmentHeader is about what a packed segment takes on the Go heap.
const segmentHeader = int64(unsafe.Sizeof(dictSegment{}) + unsafe.Sizeof(textpack.Segment{}))

func (s *dictSegment) eachAllocation(f func([]byte)) {
	switch {
	case s.plain != nil:
		s.plain.eachAllocation(f)
	case s.packed != nil:
		f(s.mem)
	}
}

func (d *Dict) segmentCount() int {
	if list := d.segments.Load(); list != nil {
		return len(*list)
	}
	return 0
}

func (d *Dict) segment(k int) *dictSegment { return (*d.segments.Load())[k].Load() }

// segmentOf returns the number of the segment of a code that is not in the head, and its place there.
func (d *Dict) segmentOf(code uint32) (k, place int) {
	return int((code - d.headLen) / segmentTexts), int((code - d.headLen) % segmentTexts)
}

// firstCode returns the first code of segment k.
func (d *Dict) firstCode(k int) uint32 { return d.headLen + uint32(k)*segmentTexts }

// firstRun returns the segment of the first of some ascending codes, which is -1 for the head, and those of them that it has.
func (d *Dict) firstRun(codes []uint32) (k int, run []uint32) {
	k, end := -1, d.headLen
	if codes[0] >= d.headLen {
		k, _ = d.segmentOf(codes[0])
		end = d.firstCode(k + 1)
	}
	if codes[len(codes)-1] < end {
		return k, codes
	}
	n, _ := slices.BinarySearch(codes, end)
	return k, codes[:n]
}

func (d *Dict) appendSegment(s *dictSegment) {
	var list []atomic.Pointer[dictSegment]
	if old := d.segments.Load(); old != nil {
		list = *old
	}
	list = append(list, atomic.Pointer[dictSegment]{})
	list[len(list)-1].Store(s)
	d.segments.Store(&list)
	d.mem.Add(s.packedBytes())
}

func (s *dictSegment) packedBytes() int64 {
	if s.packed == nil {
		return 0
	}
	return int64(cap(s.mem)) + segmentHeader
}

// placeInSegment stores the text of the next code, and packs the segment that this fills.
func (d *Dict) placeInSegment(code uint32, text []byte) {
	k, place := d.segmentOf(code)
	if place == 0 {
		d.appendSegment(&dictSegment{plain: new(plainTexts)})
	}
	plain := d.segment(k).plain
	d.mem.Add(plain.add(d.alloc, text))
	if place < segmentTexts-1 || plain.size > textpack.MaxBytes {
		return
	}

	var present textpack.Presence
	texts := make([][]byte, 0, segmentTexts)
	for i := range uint32(segmentTexts) {
		if !marked(d.gone, d.firstCode(k)+i) {
			mark(present[:], i)
			texts = append(texts, plain.at(i))
		}
	}
	packed := d.pack(texts, &present)
	(*d.segments.Load())[k].Store(packed)
	d.mem.Add(packed.packedBytes())
	plain.eachAllocation(d.retire)
}

// pack returns a segment with the texts of the places that are present.
func (d *Dict) pack(texts [][]byte, present *textpack.Presence) *dictSegment {
	if len(texts) == 0 {
		return emptySegment
	}
	mem := textpack.Pack(texts, present, d.alloc.Allocate)
	packed, err := textpack.Open(mem)
	if err != nil {
		panic("column: texts were packed wrongly: " + err.Error())
	}
	return &dictSegment{packed: packed, mem: mem, identity: section.NewIdentity()}
}

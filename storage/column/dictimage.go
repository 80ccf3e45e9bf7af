package column

import (
	"encoding/binary"
	"math/bits"
	"sync/atomic"

	"github.com/musterdb/muster/storage/internal/textpack"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
)

// The compact image of a dictionary holds packed segments and the hash table as they lie in memory, so reading it neither
// decodes nor hashes. It is a sequence of parts, each of which begins with its kind. Texts come in the order of their codes,
// and then the table.
const (
	partTexts      = 1 + iota // to the end of the part, for each code 0 if it is forgotten, or the length plus 1 and the text
	partSegment               // a packed segment; nothing if all its texts are forgotten
	partTable                 // number of slots, bits of a code
	partSlots                 // the next slots
	partLaterCodes            // nothing: the reader enters the codes that the slots lack
)

// partBytes is the size at which a part of texts or slots ends.
const partBytes = 1 << 20

// segmentsOf returns the number of segments that a state has begun.
func (d *Dict) segmentsOf(m DictMark) int {
	if uint32(m.n) <= d.headLen {
		return 0
	}
	last, _ := d.segmentOf(uint32(m.n) - 1)
	return last + 1
}

// packedSegment returns segment k if the image of a state has it packed. One that was filled after the mark is written as the plain
// one that it was. After Forget it may hold what is gone.
func (d *Dict) packedSegment(m DictMark, k int) *dictSegment {
	segment := d.segment(k)
	if segment.plain != nil || d.firstCode(k+1) > uint32(m.n) || d.HasForgotten() {
		return nil
	}
	return segment
}

func (d *Dict) writeSegments(e *section.Encoder, m DictMark, first, end int, emit func([]byte)) {
	for k := first; k < end; k++ {
		segment := d.packedSegment(m, k)
		if segment == nil {
			d.writeTexts(e, m, d.firstCode(k), min(uint32(m.n), d.firstCode(k+1)), emit)
			continue
		}
		e.Reset()
		e.Byte(partSegment)
		section.Array(e, segment.mem)
		emit(e.B)
	}
}

func (d *Dict) writeTexts(e *section.Encoder, m DictMark, from, to uint32, emit func([]byte)) {
	var r TextReader
	for code := from; code < to; {
		e.Reset()
		e.Byte(partTexts)
		for ; code < to && len(e.B) < partBytes; code++ {
			if marked(m.gone, code) {
				e.Uint(0)
				continue
			}
			text := r.Text(d, code)
			e.Uint(uint64(len(text)) + 1)
			section.Array(e, text)
		}
		emit(e.B)
	}
}

// writeParts writes the table as it was when the dictionary had n codes.
func (x *dictIndex) writeParts(e *section.Encoder, n uint32, emit func([]byte)) {
	e.Reset()
	e.Byte(partTable)
	e.Uint(uint64(len(x.slots)))
	e.Uint(uint64(bits.Len32(x.codeMask)))
	emit(e.B)
	for at := 0; at < len(x.slots); {
		e.Reset()
		e.Byte(partSlots)
		for end := min(len(x.slots), at+partBytes/4); at < end; at++ {
			slot := atomic.LoadUint32(&x.slots[at])
			if slot&x.codeMask > n {
				slot = 0
			}
			e.B = binary.LittleEndian.AppendUint32(e.B, slot)
		}
		emit(e.B)
	}
}

// DictReader fills an empty dictionary, which has no readers yet, from the parts that ImageRuns gave. After an error the
// dictionary can only be freed.
//
// It checks all that memory depends on, and that the table has each code once. That a code lies where its text's hash
// says is left to the checksum of the image: to check it is to hash every text.
type DictReader struct {
	dict   *Dict
	index  *dictIndex // nil before its part
	filled int        // slots that were read
	seen   []uint64   // the codes in them, and those that are gone
}

// NewDictReader returns a reader into an empty dictionary of the kind that was written.
func NewDictReader(d *Dict) *DictReader { return &DictReader{dict: d} }

// ReadPart reads the next part, which is all that is left of in.
func (r *DictReader) ReadPart(in *section.Decoder) {
	kind := in.Byte()
	switch {
	case in.Err() != nil:
	case kind == partSlots && r.index != nil:
		r.readSlots(in)
	case kind == partLaterCodes && r.index != nil && r.filled == len(r.index.slots):
		r.enterLaterCodes(in)
	case r.index != nil:
		in.Fail("a part of kind %d after the hash table of a dictionary", kind)
	case uint64(r.dict.Len())+uint64(in.Left())+segmentTexts >= uint64(NoCode):
		in.Fail("a dictionary with too many codes")
	case kind == partTexts:
		r.readTexts(in)
	case kind == partSegment:
		r.readSegment(in)
	case kind == partTable:
		r.readTable(in)
	default:
		in.Fail("a part of kind %d in a dictionary", kind)
	}
	r.dict.Reclaim()
}

// Complete says whether the parts so far are a whole dictionary.
func (r *DictReader) Complete() bool {
	d := r.dict
	allSlots := r.index == nil || r.filled == len(r.index.slots)
	return allSlots && d.indexed == d.Len()-popcount(d.gone)
}

func (r *DictReader) readTexts(in *section.Decoder) {
	d := r.dict
	for in.Left() > 0 {
		size := in.Count(in.Left())
		text := in.Raw(max(size-1, 0))
		switch {
		case in.Err() != nil:
			return
		case size == 0:
			d.AddForgotten()
		default:
			d.place(d.n.Load(), text)
			d.n.Add(1)
		}
	}
}

func (r *DictReader) readSegment(in *section.Decoder) {
	d := r.dict
	first := d.n.Load()
	if first != d.firstCode(d.segmentCount()) {
		in.Fail("packed texts at code %d", first)
		return
	}
	segment := emptySegment
	var present textpack.Presence
	if in.Left() > 0 {
		mem := section.Slice[uint8](in, d.alloc, in.Left())
		packed, err := textpack.Open(mem)
		if err != nil {
			d.alloc.Free(mem)
			in.Fail("at code %d: %w", first, err)
			return
		}
		segment = &dictSegment{packed: packed, mem: mem, identity: section.NewIdentity()}
		present = packed.Presence()
	}
	if present.Count() < segmentTexts {
		for place := range segmentTexts {
			if !present.Has(place) {
				d.markGone(first + uint32(place))
			}
		}
	}
	d.appendSegment(segment)
	d.n.Add(segmentTexts)
}

func (r *DictReader) readTable(in *section.Decoder) {
	d := r.dict
	entries := d.Len() - popcount(d.gone)
	slots := in.Count(maxSlots(entries))
	codeBits := in.Count(32)
	if in.Err() != nil {
		return
	}
	if slots == 0 || capacity(slots) < entries {
		in.Fail("a hash table of %d slots for %d texts", slots, entries)
		return
	}
	r.index = &dictIndex{slots: slab.Make[uint32](d.alloc, slots), codeMask: 1<<codeBits - 1}
	d.setIndex(r.index)
	r.seen = CodeBits(d.Len())
	copy(r.seen, d.gone)
}

func (r *DictReader) readSlots(in *section.Decoder) {
	count := in.Left() / 4
	if count > len(r.index.slots)-r.filled {
		in.Fail("more slots than the hash table has")
		return
	}
	slots := r.index.slots[r.filled:][:count]
	copy(bytesOf(slots), in.Raw(4*count))
	r.filled += count
	n, mask := r.dict.n.Load(), r.index.codeMask
	for _, slot := range slots {
		if slot == 0 {
			continue
		}
		code := slot&mask - 1
		if code >= n || marked(r.seen, code) {
			in.Fail("the hash table has code %d twice, or without its text", code)
			return
		}
		mark(r.seen, code)
		r.dict.indexed++
	}
}

// enterLaterCodes completes the table. Codes enter in ascending order, so it becomes the one that the writer had.
func (r *DictReader) enterLaterCodes(in *section.Decoder) {
	d := r.dict
	for code := range uint32(d.Len()) {
		if marked(r.seen, code) {
			continue
		}
		if code >= r.index.codeMask {
			in.Fail("the hash table has no bits for code %d", code)
			return
		}
		d.enter(r.index, code)
		mark(r.seen, code)
		d.indexed++
	}
}

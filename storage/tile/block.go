package tile

import (
	"unsafe"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Spans of blocks: 2^k seconds.
const (
	minK     = schema.SecondsPerUnitLog2 // a block that counts time in seconds
	maxK     = 26                        // two years
	maxKRes2 = 22                        // up to here a residual (below 64 s) fits 16 bits
	splitAt  = 768                       // a wider block of so many events is split
	mergeAt  = 512                       // neighbours with fewer events together are merged
)

// A statement pays for each block about as much as for 500 of its events. Blocks of at most six days may therefore be larger. Wider
// ones may not: a short window would read mostly events outside of it.
const (
	maxKShort    = 19
	splitShortAt = 4 * splitAt
)

// splitMergedAt is the number of events at which a block that Settle has merged is split again.
const splitMergedAt = 16 << 10

// header describes one block. A published header is never changed: a change makes a copy.
type header struct {
	mem     unsafe.Pointer // the slab allocation; nil only while a block is being laid out
	info    *typeInfo      // the type as it was when the header was made: resolves slots of vectors
	vectors *vector        // nl of them, by slot
	min     int64          // ms of the oldest event held
	max     int64          // ms of the newest
	span    uint32         // start of the span in units of 2^16 s
	n       uint32         // events
	cap     uint32         // events that fit
	size    uint32         // units of 64 bytes of the allocation
	nl      uint16
	k       uint8
	resw    uint8 // bytes of a residual: 0, 2, 4
	flags   uint8
}

const (
	flagIDs      = 1 << iota // the block keeps id hashes
	flagPending              // owned by the open Tx: may be changed
	flagOwnMem               // mem was allocated by the open Tx
	flagMerged               // Settle made its span, so it is split only at splitMergedAt
	flagPacked               // its vectors are packed where that pays
	flagUnsorted             // some event is earlier than the one before it (timeorder.go)
	flagOpenBits             // the last word of its bits may have those of later events (bits.go)

	storedFlags = flagIDs | flagMerged | flagPacked // those that an image has
)

// vector describes a property vector: the values of one property in a block.
type vector struct {
	base   int64  // value = base + stored; 0 for FLOAT and codes
	min    int64  // no value is less; of FLOAT the bits of the least value
	max    int64  // no value is greater; of FLOAT the bits of the greatest value
	off    uint32 // of the values, in units of 8 bytes
	voff   uint32 // of the validity bits, likewise
	packed uint32 // words of the values if they are packed (pack.go), else 0
	slot   uint16 // index into typeInfo.props
	width  uint8  // bytes of a value: 0 (all equal base), 1, 2, 4, 8, or widthBits
	flags  uint8
}

const widthBits = 0xff // BOOL: a bit each

const (
	vectorNulls  = 1 << iota // has validity bits
	vectorSome               // some value is, or was, not null: min and max hold
	vectorPacked             // in images only: packed is not 0
)

func (l *vector) empty() bool { return l.flags&vectorSome == 0 }

// publishedMin is the lower bound that chunks and images have. For codes it is 0: an older program that reads the image would not
// lower it when it appends.
func (l *vector) publishedMin(kind schema.Kind) int64 {
	if kind == schema.KindText {
		return 0
	}
	return l.min
}

// Block is one block as a reader sees it: a small value, valid as long as the view it came from. Its
// slices alias the shard's memory and are read only. Events of one instant lie in their order of arrival; see InTimeOrder.
type Block struct{ h *header }

// Start returns the first ms of the block's span, 0 of objects.
func (b Block) Start() int64 {
	if b.h.info.object {
		return 0
	}
	return b.h.start()
}

// End returns the first ms after the block's span, 2^16 s of objects.
func (b Block) End() int64 {
	if b.h.info.object {
		return 1000 << minK
	}
	return b.h.end()
}

// MinTime returns the exact ms of the oldest event held, 0 of objects.
func (b Block) MinTime() int64 {
	if b.h.info.object {
		return 0
	}
	return b.h.min
}

// MaxTime returns the exact ms of the newest event held, 0 of objects.
func (b Block) MaxTime() int64 {
	if b.h.info.object {
		return 0
	}
	return b.h.max
}

// Len returns the number of events; a block holds at least one.
func (b Block) Len() int { return int(b.h.n) }

// Rows returns the events' rows within the chunk.
func (b Block) Rows() []uint16 { return b.h.rows() }

// Fetch has the rows brought from memory, and the values of a property if p is not 0, while the caller reads other blocks.
func (b Block) Fetch(p schema.PropID) {
	kernel.Fetch(b.h.rows())
	b.FetchValues(p)
}

// FetchValues is Fetch without the rows.
func (b Block) FetchValues(p schema.PropID) {
	if l := b.h.vectorOf(p); l != nil {
		kernel.Fetch(b.h.vectorBytes(l))
	}
}

// FetchTimes is Fetch of the times.
func (b Block) FetchTimes() {
	kernel.Fetch(b.T())
	kernel.Fetch(b.h.res16())
	kernel.Fetch(b.h.res32())
}

// T returns the events' times in Units after Start, rounded down.
func (b Block) T() []uint16 {
	if b.h.info.object {
		return b.h.noTimes()
	}
	return b.h.t()
}

// Unit returns the ms of one step of T, a second of objects.
func (b Block) Unit() int64 {
	if b.h.info.object {
		return 1000
	}
	return b.h.unit()
}

// Res returns the ms that T leaves out, below Unit: in r16 if they fit 16 bits (Unit up to 64 s), else in
// r32; both are nil if all are zero.
func (b Block) Res() (r16 []uint16, r32 []uint32) { return b.h.res16(), b.h.res32() }

// Time returns the exact ms of event i, 0 of an object.
func (b Block) Time(i int) int64 {
	if b.h.info.object {
		return 0
	}
	return b.h.time(i)
}

// TimesAt sets dst[k] to the Time of event places[k], and returns dst with as many.
func (b Block) TimesAt(dst []int64, places []uint32) []int64 {
	dst = dst[:len(places)]
	if b.h.info.object {
		clear(dst)
		return dst
	}
	units, start, unit := b.h.t(), b.h.start(), b.h.unit()
	for k, i := range places {
		dst[k] = start + int64(units[i])*unit
	}
	switch b.h.resw {
	case 2:
		addResiduals(dst, b.h.res16(), places)
	case 4:
		addResiduals(dst, b.h.res32(), places)
	}
	return dst
}

func addResiduals[T uint16 | uint32](times []int64, residuals []T, places []uint32) {
	times = times[:len(places)]
	for k, i := range places {
		times[k] += int64(residuals[i])
	}
}

// Times returns what Time does of all events of a block that has no objects, in memory that the next call uses again.
func (b Block) Times(mem *[]int64) []int64 { return b.h.times(mem) }

// IDs returns the events' id hashes, 0 for none; nil if no event of the block has one.
func (b Block) IDs() []uint64 { return b.h.ids() }

// Prop returns a property's values, one for each event, or nil if all are null. It makes a new Chunk;
// loops use a PropReader.
func (b Block) Prop(p schema.PropID) *column.Chunk {
	c := new(column.Chunk)
	if !b.PropInto(p, c) {
		return nil
	}
	return c
}

// PropInto makes c a view of a property's values, or returns false if all are null. The property must be
// one of the view's schema: the values of one that was dropped may still lie here while their dictionary
// is gone, and a pin taken before the drop still reads both.
//
// Packed values are unpacked into new memory, which a PropReader and PropIn avoid.
func (b Block) PropInto(p schema.PropID, c *column.Chunk) bool { return b.PropIn(p, c, onHeap) }

// PropIn is PropInto with the caller's memory for unpacked values. allocate returns words with any content.
func (b Block) PropIn(p schema.PropID, c *column.Chunk, allocate func(words int) []uint64) bool {
	l := b.h.vectorOf(p)
	if l == nil {
		return false
	}
	b.h.alias(l, &b.h.info.props[l.slot], c, allocate)
	return true
}

// PropHeader is PropInto without the rows: c is empty, and has the values' encoding, dictionary and bounds.
func (b Block) PropHeader(p schema.PropID, c *column.Chunk) bool {
	l := b.h.vectorOf(p)
	if l == nil {
		return false
	}
	l.alias(&b.h.info.props[l.slot], c, 0, nil, nil)
	return true
}

// PropBounds returns bounds of the values of an INT, DECIMAL, DATE or TIMESTAMP property as Chunk.MinMax does, without the
// values, and bounds of the codes of a TEXT; ok is false if all are null.
func (b Block) PropBounds(p schema.PropID) (lo, hi int64, ok bool) {
	l := b.h.vectorOf(p)
	if l == nil {
		return 0, 0, false
	}
	return l.min, l.max, true
}

// vectorOf returns the vector of a property, or nil if the block has none.
func (h *header) vectorOf(p schema.PropID) *vector {
	ls := h.vectorList()
	for i := range ls {
		if h.info.props[ls[i].slot].id == p {
			return &ls[i]
		}
	}
	return nil
}

func (h *header) alias(l *vector, p *propInfo, c *column.Chunk, allocate func(words int) []uint64) {
	l.alias(p, c, int(h.n), h.unpacked(l, allocate), h.validity(l))
}

// alias makes c a view of n unpacked values in the vector's form.
func (l *vector) alias(p *propInfo, c *column.Chunk, n int, values, valid []uint64) {
	c.Alias(column.Alias{Type: p.typ, Dict: p.texts, Sets: p.sets, Len: n, Width: int(l.width), Base: l.base,
		Lo: l.publishedMin(p.typ.Kind), Hi: l.max, Values: unsafe.Pointer(unsafe.SliceData(values)), Valid: valid})
}

func (h *header) start() int64 { return int64(h.span) << minK * 1000 }
func (h *header) end() int64   { return (int64(h.span)<<minK + 1<<h.k) * 1000 }
func (h *header) unit() int64  { return 1000 << (h.k - minK) }

// spanEnd returns the end of the span in units of 2^16 s.
func (h *header) spanEnd() uint32 { return h.span + 1<<(h.k-minK) }

func (h *header) has(flag uint8) bool { return h.flags&flag != 0 }

func (h *header) vectorList() []vector { return unsafe.Slice(h.vectors, h.nl) }

// Offsets of the arrays that every block has; each array starts at a multiple of 8 bytes.
func align8(n int) int { return (n + 7) &^ 7 }

func (h *header) tOff() int   { return align8(2 * int(h.cap)) }
func (h *header) resOff() int { return 2 * align8(2*int(h.cap)) }
func (h *header) idOff() int  { return h.resOff() + align8(int(h.resw)*int(h.cap)) }

func sliceAt[T any](h *header, off, n int) []T {
	return unsafe.Slice((*T)(unsafe.Add(h.mem, off)), n)
}

func (h *header) rows() []uint16 { return sliceAt[uint16](h, 0, int(h.n)) }
func (h *header) t() []uint16    { return sliceAt[uint16](h, h.tOff(), int(h.n)) }

func (h *header) res16() []uint16 {
	if h.resw != 2 {
		return nil
	}
	return sliceAt[uint16](h, h.resOff(), int(h.n))
}

func (h *header) res32() []uint32 {
	if h.resw != 4 {
		return nil
	}
	return sliceAt[uint32](h, h.resOff(), int(h.n))
}

func (h *header) ids() []uint64 {
	if !h.has(flagIDs) {
		return nil
	}
	return sliceAt[uint64](h, h.idOff(), int(h.n))
}

func (h *header) time(i int) int64 {
	ms := h.start() + int64(h.t()[i])*h.unit()
	switch h.resw {
	case 2:
		ms += int64(h.res16()[i])
	case 4:
		ms += int64(h.res32()[i])
	}
	return ms
}

// vector returns the vector of a slot, or nil.
func (h *header) vector(slot uint16) *vector {
	ls := h.vectorList()
	for i := range ls {
		if ls[i].slot == slot {
			return &ls[i]
		}
	}
	return nil
}

// bytes returns the allocation, with its whole capacity.
func (h *header) bytes() []byte { return unsafe.Slice((*byte)(h.mem), int(h.size)*64) }

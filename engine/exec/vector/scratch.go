package vector

import (
	"math"
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Scratch is a stack allocator for vectors and row bitmaps: call Mark before allocating, and Release afterwards. Once grown, it
// allocates nothing from the heap. It is not safe for concurrent use. The zero value is ready.
type Scratch struct {
	scan.Stack
	slabs   [][]byte
	vectors []*Vector
	texts   []*Texts
	taken   []extent // after each thing that was taken
	touched int      // vectors that were used since Reset

	holder column.ArrayHolder
	reader column.TextReader
	spare  [3]column.TextBuffer // for the texts of one row that a dictionary has to put together
	batch  batch
	listed []*Vector // the inputs of Expr.testListed
}

// extent is how much of a Scratch is in use.
type extent struct{ slab, end, vectors, texts int }

// allocator gives the buffers their alignment. They are on the Go heap, so a Scratch that is dropped need not free them.
var allocator memory.Allocator = memory.NewGoAllocator()

const (
	firstSlab = 16 << 10 // bytes; each further slab doubles, up to lastSlab
	lastSlab  = 1 << 20
	keptBytes = 8 << 20 // Reset drops the memory of a Scratch that has grown beyond this
)

// Mark returns the top of the stack.
func (s *Scratch) Mark() int { return len(s.taken)<<32 | s.Top }

// Release gives back all that was taken since the mark.
func (s *Scratch) Release(mark int) { s.taken, s.Top = s.taken[:mark>>32], mark&math.MaxUint32 }

// Reset releases everything, and forgets whatever points into a view.
func (s *Scratch) Reset() {
	s.Release(0)
	if s.touched == 0 {
		return
	}
	for _, v := range s.vectors[:s.touched] {
		*v = Vector{}
	}
	s.touched = 0
	s.holder = column.ArrayHolder{}
	s.batch = batch{}
	size := 0
	for _, slab := range s.slabs {
		size += len(slab)
	}
	for _, t := range s.texts {
		size += cap(t.bytes)
	}
	if size > keptBytes {
		s.slabs, s.texts = nil, nil
	}
}

func (s *Scratch) extent() extent {
	if len(s.taken) == 0 {
		return extent{}
	}
	return s.taken[len(s.taken)-1]
}

// Buffer returns n uninitialised elements.
func Buffer[T element](s *Scratch, n int) []T {
	var zero T
	size := max(64, (n*int(unsafe.Sizeof(zero))+63)&^63)
	at := s.extent()
	if at.end > 0 && at.end+size > len(s.slabs[at.slab]) {
		at.slab, at.end = at.slab+1, 0
	}
	if at.slab == len(s.slabs) {
		s.slabs = append(s.slabs, nil)
	}
	if len(s.slabs[at.slab]) < size {
		s.slabs[at.slab] = allocator.Allocate(max(size, min(firstSlab<<min(at.slab, 16), lastSlab)))
	}
	data := s.slabs[at.slab][at.end : at.end+size : at.end+size]
	at.end += size
	s.taken = append(s.taken, at)
	return view[T](data, n)
}

// zeros returns n elements that are 0.
func zeros[T element](s *Scratch, n int) []T {
	x := Buffer[T](s, n)
	clear(x)
	return x
}

// Fill sets all elements to one value, by copies that double.
func Fill[T element](x []T, v T) []T {
	for i := range x[:min(len(x), 16)] {
		x[i] = v
	}
	for done := 16; done < len(x); done *= 2 {
		copy(x[done:], x[:done])
	}
	return x
}

// vector returns a vector of n rows that has no values yet.
func (s *Scratch) vector(kind schema.Kind, n int) *Vector {
	at := s.extent()
	if at.vectors == len(s.vectors) {
		s.vectors = append(s.vectors, new(Vector))
	}
	v := s.vectors[at.vectors]
	at.vectors++
	s.taken, s.touched = append(s.taken, at), max(s.touched, at.vectors)
	*v = Vector{Kind: kind, n: n}
	return v
}

// alias returns a vector with the values of another, whose fields may be changed.
func (s *Scratch) alias(v *Vector) *Vector {
	out := s.vector(v.Kind, v.n)
	*out = *v
	return out
}

// newTexts returns an empty list of texts.
func (s *Scratch) newTexts() *Texts {
	at := s.extent()
	if at.texts == len(s.texts) {
		s.texts = append(s.texts, new(Texts))
	}
	t := s.texts[at.texts]
	at.texts++
	s.taken = append(s.taken, at)
	t.bytes, t.ends = t.bytes[:0], t.ends[:0]
	return t
}

// overTextLimit says whether the texts in use are more than maxHeldBytes.
func (s *Scratch) overTextLimit() bool {
	held := 0
	for _, t := range s.texts[:s.extent().texts] {
		held += len(t.bytes)
	}
	return held > maxHeldBytes
}

// Nulls returns n rows that are null.
func (s *Scratch) Nulls(n int) *Vector {
	v := s.vector(schema.KindNull, n)
	v.Valid = zeros[uint64](s, kernel.Words(n))
	return v
}

// OfBits returns a BOOL of n rows that refers to its arguments.
func (s *Scratch) OfBits(n int, bits, valid []uint64) *Vector {
	v := s.vector(schema.KindBool, n)
	v.data = bytesOf(bits)
	v.Valid = valid
	v.Hi = 1
	return v
}

// OfInts returns a vector that refers to its arguments. The values of the rows that are not null lie in [lo, hi].
func (s *Scratch) OfInts(kind schema.Kind, values []int64, valid []uint64, lo, hi int64) *Vector {
	v := s.vector(kind, len(values))
	v.width = 8
	v.data = bytesOf(values)
	v.Valid = valid
	v.Lo = lo
	v.Hi = hi
	return v
}

// OfCounts returns an INT without nulls that refers to the counts, none of which is above most.
func OfCounts[T uint8 | uint16 | uint32](s *Scratch, counts []T, most uint64) *Vector {
	v := s.vector(schema.KindInt, len(counts))
	v.width, v.data, v.Hi = uint8(unsafe.Sizeof(T(0))), bytesOf(counts), int64(min(most, uint64(^T(0))))
	return v
}

func (s *Scratch) ofFloats(values []float64, valid []uint64) *Vector {
	v := s.vector(schema.KindFloat, len(values))
	v.width = 8
	v.data = bytesOf(values)
	v.Valid = valid
	return v
}

// repeated returns n rows that all have one integer.
func (s *Scratch) repeated(kind schema.Kind, n int, value int64) *Vector {
	v := s.vector(kind, n)
	v.base = value
	v.Lo = value
	v.Hi = value
	return v
}

// Ints returns the integers of a vector, which are its own or widened into scratch; 0 and 1 of a BOOL.
func (s *Scratch) Ints(v *Vector) []int64 {
	if v.width == 8 {
		return v.I64()
	}
	out := Buffer[int64](s, v.n)
	widen(out, v)
	return out
}

// ReadInts is [Scratch.Ints] into the caller's memory, which has an element for each row.
func (v *Vector) ReadInts(dst []int64) { widen(dst, v) }

func widen(dst []int64, v *Vector) {
	switch {
	case v.Kind == schema.KindBool:
		bits := v.Bits()
		for i := range dst {
			dst[i] = int64(bits[i>>6] >> (i & 63) & 1)
		}
	case v.width == 0:
		Fill(dst, v.base)
	case v.width == 1:
		kernel.Widen8(dst, v.U8(), v.base)
	case v.width == 2:
		kernel.Widen16(dst, v.U16(), v.base)
	case v.width == 4:
		kernel.Widen32(dst, v.U32(), v.base)
	default:
		copy(dst, v.I64())
	}
}

// Both intersects two bitmaps of n rows, where nil means all rows. The result may alias an argument.
func (s *Scratch) Both(n int, x, y []uint64) []uint64 {
	switch {
	case x == nil:
		return y
	case y == nil:
		return x
	}
	out := s.copyOfRows(n, x)
	kernel.And(out, y)
	return out
}

// copyOfRows returns a mutable copy of a bitmap of n rows, where nil means all rows.
func (s *Scratch) copyOfRows(n int, rows []uint64) []uint64 {
	out := Buffer[uint64](s, kernel.Words(n))
	if rows == nil {
		kernel.Fill(out, n)
	} else {
		copy(out, rows)
	}
	return out
}

// Restrict returns a vector that is null outside of some rows.
func (s *Scratch) Restrict(v *Vector, rows []uint64) *Vector {
	out := s.alias(v)
	out.Valid = s.Both(v.n, v.Valid, rows)
	return out
}

// slice returns n rows of a vector without copying; from is a multiple of 64.
func (s *Scratch) slice(v *Vector, from, n int) *Vector {
	out := s.alias(v)
	out.n = n
	if v.Kind == schema.KindBool {
		out.data = v.data[from>>3:]
	} else {
		out.data = v.data[from*int(v.width):]
	}
	if v.Valid != nil {
		out.Valid = v.Valid[from>>6:][:kernel.Words(n)]
	}
	if v.Den != nil {
		out.Den = s.slice(v.Den, from, n)
	}
	return out
}

// Clone copies a vector into this scratch, but shares its dictionary. Bitmaps get the capacity of a whole chunk, so that [Take]
// needs no bounds checks.
func (s *Scratch) Clone(v *Vector) *Vector {
	cloneBits := func(bits []uint64) []uint64 {
		return append(Buffer[uint64](s, max(len(bits), kernel.RowWords))[:0], bits...)
	}
	out := s.alias(v)
	if size := v.n * int(v.width); v.Kind == schema.KindBool {
		out.data = bytesOf(cloneBits(v.Bits()))
	} else {
		out.data = append(Buffer[uint8](s, size)[:0], v.data[:size]...)
	}
	if v.Valid != nil {
		out.Valid = cloneBits(v.Valid)
	}
	if v.Den != nil {
		out.Den = s.Clone(v.Den)
	}
	return out
}

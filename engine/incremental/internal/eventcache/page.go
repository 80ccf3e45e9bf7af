package eventcache

import (
	"encoding/binary"

	"github.com/musterdb/muster/storage/slab"
)

// A page has the records of pageRows neighbours: where each ends (u32), then the records without gaps. It is small enough that an
// event is added by moving what lies behind, so nothing has to be packed later. A nil page has empty records.
type page []byte

const (
	pageRows = 32
	pageHead = 4 * pageRows
)

// bounds returns where record i lies.
func (p page) bounds(i int) (from, to int) {
	if i > 0 {
		from = int(binary.LittleEndian.Uint32(p[4*i-4:]))
	}
	return pageHead + from, pageHead + int(binary.LittleEndian.Uint32(p[4*i:]))
}

func (p page) record(i int) []byte {
	if p == nil {
		return nil
	}
	from, to := p.bounds(i)
	return p[from:to]
}

// extended returns the page with more at the end of record i.
func (p page) extended(alloc *slab.Allocator, i int, more []byte) page {
	if size := max(len(p), pageHead) + len(more); size <= cap(p) {
		p = p[:size]
	} else {
		p = alloc.Reallocate(size, p)
	}
	_, to := p.bounds(i)
	copy(p[to+len(more):], p[to:])
	copy(p[to:], more)
	p.moveEnds(i, len(more))
	return p
}

// shortened returns the page without the last n bytes of record i.
func (p page) shortened(alloc *slab.Allocator, i, n int) page {
	if len(p)-n == pageHead {
		alloc.Free(p)
		return nil
	}
	_, to := p.bounds(i)
	copy(p[to-n:], p[to:])
	p.moveEnds(i, -n)
	if p = p[:len(p)-n]; len(p) < cap(p)-cap(p)/4 { // some room stays for the next event
		return alloc.Reallocate(len(p), p)
	}
	return p
}

// moveEnds moves the ends of record i and of those behind it by some bytes.
func (p page) moveEnds(i, by int) {
	for ends := p[4*i : pageHead]; len(ends) >= 4; ends = ends[4:] {
		binary.LittleEndian.PutUint32(ends, binary.LittleEndian.Uint32(ends)+uint32(by))
	}
}

// resized returns a page in which the records whose bits are set have the sizes given, and are yet to be written. The others are
// those of p, which is freed.
func (p page) resized(alloc *slab.Allocator, which uint32, sizes []uint32) page {
	defer alloc.Free(p)
	var head [pageHead]byte
	end := uint32(0)
	for i := range pageRows {
		if which>>i&1 != 0 {
			end += sizes[i]
		} else {
			end += uint32(len(p.record(i)))
		}
		binary.LittleEndian.PutUint32(head[4*i:], end)
	}
	if end == 0 {
		return nil
	}
	out := page(alloc.Allocate(pageHead + int(end)))
	copy(out, head[:])
	for i := range pageRows {
		if which>>i&1 == 0 {
			copy(out.record(i), p.record(i))
		}
	}
	return out
}

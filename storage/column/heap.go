package column

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"github.com/musterdb/muster/storage/slab"
)

// heap holds byte strings of one chunk. Small entries share pages; their reference is page<<16 | offset.
// The last page grows by doubling to 64 KiB, then a new one starts, so nothing ever moves more than that.
// A large entry has an allocation of its own; its reference is bigRef | place. What is dropped from pages
// counts as garbage until the owner writes the chunk anew.
type heap struct {
	pages   [][]byte // length = bytes in use
	big     [][]byte // nil = free
	gaps    []uint32 // free places of big
	live    int64    // bytes of small entries in use
	garbage int64    // bytes of small entries dropped
}

const (
	heapPage = 64 << 10
	bigEntry = 1 << 10 // longer entries have an allocation of their own
	bigRef   = 1 << 31
	maxPages = 1 << 15 // when all are in use, small entries are stored as large ones
)

// put stores an entry.
func (h *heap) put(a *slab.Arena, b []byte) uint32 {
	if len(b) > bigEntry {
		return h.putBig(a, b)
	}
	need := binary.MaxVarintLen32 + len(b)
	page := len(h.pages) - 1
	if page < 0 || len(h.pages[page])+need > heapPage {
		if page+1 == maxPages {
			return h.putBig(a, b)
		}
		page++
		h.pages = append(h.pages, a.Allocate(firstSize(page, need))[:0])
	}
	p := h.withRoom(a, page, need)
	ref := uint32(page)<<16 | uint32(len(p))
	p = binary.AppendUvarint(p, uint64(len(b)))
	h.pages[page] = append(p, b...)
	h.live += entrySize(len(b))
	return ref
}

// withRoom returns a page after it has grown, if it had to, for so many bytes more.
func (h *heap) withRoom(a *slab.Arena, page, need int) []byte {
	p := h.pages[page]
	if cap(p)-len(p) >= need {
		return p
	}
	p = a.Allocate(min(max(2*cap(p), len(p)+need), heapPage))[:len(p)]
	copy(p, h.pages[page])
	a.Free(h.pages[page])
	return p
}

// putRun stores small entries, each behind its length, at the end of the last page, which may have as many bytes.
func (h *heap) putRun(a *slab.Arena, run []byte) {
	last := len(h.pages) - 1
	h.pages[last] = append(h.withRoom(a, last, len(run)), run...)
	h.live += int64(len(run))
}

// firstSize returns the size of a new page: the first of a heap starts small.
func firstSize(page, need int) int {
	if page == 0 {
		return need
	}
	return heapPage
}

func (h *heap) putBig(a *slab.Arena, b []byte) uint32 {
	own := a.Allocate(max(len(b), 1))[:len(b)]
	copy(own, b)
	if k := len(h.gaps); k > 0 {
		at := h.gaps[k-1]
		h.gaps = h.gaps[:k-1]
		h.big[at] = own
		return bigRef | at
	}
	h.big = append(h.big, own)
	return bigRef | uint32(len(h.big)-1)
}

// get returns an entry; it aliases the heap.
func (h *heap) get(ref uint32) []byte {
	if ref&bigRef != 0 {
		return h.big[ref&^bigRef]
	}
	return entryAt(h.pages[ref>>16], int(ref&0xffff))
}

// entryAt returns the small entry at an offset of a page. Its length is a varint of one or two bytes.
func entryAt(page []byte, at int) []byte {
	size := int(page[at])
	if at++; size >= 0x80 {
		size = size&0x7f | int(page[at])<<7
		at++
	}
	return page[at : at+size : at+size]
}

// first returns the first byte of a small entry, 0 of what is none.
func (h *heap) first(ref uint32) byte {
	if page := int(ref >> 16); page < len(h.pages) && int(ref&0xffff) < len(h.pages[page]) {
		return h.pages[page][ref&0xffff]
	}
	return 0
}

// shortEntry is the length up to which appendTo copies as much, whatever the entry's own.
const shortEntry = 16

// appendTo appends an entry to dst.
func (h *heap) appendTo(dst []byte, ref uint32) []byte {
	if n := len(dst); ref < bigRef && cap(dst)-n >= shortEntry {
		p := h.pages[ref>>16][ref&0xffff:]
		if size := int(p[0]); size <= shortEntry && len(p) > shortEntry { // such a length takes one byte
			*(*[shortEntry]byte)(dst[n : n+shortEntry]) = [shortEntry]byte(p[1:])
			return dst[:n+size]
		}
	}
	return append(dst, h.get(ref)...)
}

// short returns a short entry behind its length, with whatever follows it, or nil.
func (h *heap) short(ref uint32) *[1 + shortEntry]byte {
	if page := int(ref >> 16); page < len(h.pages) { // that of a large entry is beyond maxPages
		if p, at := h.pages[page], int(ref&0xffff); at+shortEntry < len(p) && p[at] <= shortEntry {
			return (*[1 + shortEntry]byte)(p[at:])
		}
	}
	return nil
}

// copyShort copies the entries of rows into dst from an offset, and their ends into ends, while they are short and there is room. It
// finds four entries before it stores one: where speculative store bypass is off, as in many virtual machines, a load waits for the
// addresses of all stores before it.
func (h *heap) copyShort(dst []byte, at int, ends []int32, refs, rows []uint32) (taken, end int) {
	rows = rows[:min(len(rows), len(ends))]
	for ; taken+4 <= len(rows) && at+4*shortEntry <= len(dst); taken += 4 {
		r, out, to := (*[4]uint32)(rows[taken:]), (*[4]int32)(ends[taken:]), (*[4 * shortEntry]byte)(dst[at:])
		a, b, c, d := h.short(refs[r[0]]), h.short(refs[r[1]]), h.short(refs[r[2]]), h.short(refs[r[3]])
		if a == nil || b == nil || c == nil || d == nil {
			break
		}
		atB := int(a[0])
		atC := atB + int(b[0])
		atD := atC + int(c[0])
		size := atD + int(d[0])
		*(*[shortEntry]byte)(to[:]) = [shortEntry]byte(a[1:])
		*(*[shortEntry]byte)(to[atB:]) = [shortEntry]byte(b[1:])
		*(*[shortEntry]byte)(to[atC:]) = [shortEntry]byte(c[1:])
		*(*[shortEntry]byte)(to[atD:]) = [shortEntry]byte(d[1:])
		out[0], out[1], out[2], out[3] = int32(at+atB), int32(at+atC), int32(at+atD), int32(at+size)
		at += size
	}
	return taken, at
}

// drop forgets an entry.
func (h *heap) drop(a *slab.Arena, ref uint32) {
	if ref&bigRef != 0 {
		at := ref &^ bigRef
		a.Free(h.big[at])
		h.big[at] = nil
		h.gaps = append(h.gaps, at)
		return
	}
	size := entrySize(len(h.get(ref)))
	h.live -= size
	h.garbage += size
}

func entrySize(n int) int64 { return int64(n + uvarintLen(uint64(n))) }

func uvarintLen(v uint64) int {
	n := 1
	for v >= 0x80 {
		v >>= 7
		n++
	}
	return n
}

// dirty says whether it pays to write the live entries anew: more than half is garbage.
func (h *heap) dirty() bool { return h.garbage > 4096 && h.garbage > h.live }

func (h *heap) clone(a *slab.Arena) heap {
	d := heap{live: h.live, garbage: h.garbage}
	d.pages, d.big = clonePages(a, h.pages), clonePages(a, h.big)
	d.gaps = append(d.gaps, h.gaps...)
	return d
}

// handOver returns a heap that owns the memory of h from now on, while pins go on reading h. Entries are never overwritten, and the
// arena keeps what is freed for the pins, so only the last page is copied.
func (h *heap) handOver(a *slab.Arena) heap {
	d := *h
	d.pages = slices.Clone(h.pages)
	d.big = slices.Clone(h.big)
	d.gaps = slices.Clone(h.gaps)
	if last := len(d.pages) - 1; last >= 0 {
		d.pages[last] = clonePages(a, h.pages[last:])[0]
		a.Free(h.pages[last])
	}
	return d
}

func clonePages(a *slab.Arena, pages [][]byte) [][]byte {
	if pages == nil {
		return nil
	}
	out := make([][]byte, len(pages))
	for i, p := range pages {
		if p != nil {
			out[i] = a.Allocate(cap(p))[:len(p)]
			copy(out[i], p)
		}
	}
	return out
}

func (h *heap) free(a *slab.Arena) {
	for _, p := range h.pages {
		a.Free(p)
	}
	for _, b := range h.big {
		a.Free(b)
	}
}

// moveTo puts an entry into another heap; large entries change hands without copying.
func (h *heap) moveTo(a *slab.Arena, to *heap, ref uint32) uint32 {
	if ref&bigRef == 0 {
		return to.put(a, h.get(ref))
	}
	at := ref &^ bigRef
	to.big = append(to.big, h.big[at])
	h.big[at] = nil
	return bigRef | uint32(len(to.big)-1)
}

func (h *heap) bytes() int64 {
	n := int64(cap(h.pages)+cap(h.big)) * 24
	for _, p := range h.pages {
		n += int64(cap(p))
	}
	for _, b := range h.big {
		n += int64(cap(b))
	}
	return n
}

func bytesAsString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

func stringAsBytes(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

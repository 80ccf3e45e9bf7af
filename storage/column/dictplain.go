package column

import (
	"math/bits"
	"sync/atomic"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/slab"
)

// plainTexts is a list of texts as they are. One writer appends while readers read the texts that they know to be there.
// Nothing in it ever moves.
type plainTexts struct {
	memory atomic.Pointer[textMemory] // nil while the list is empty
	n      uint32
	used   int // bytes of the last page
	size   int // bytes of all texts
}

// textMemory lists the allocations of a plainTexts. The writer replaces it by one with longer lists, and readers keep the shorter ones.
type textMemory struct {
	pages [][]byte   // the bytes of the texts
	refs  []*textRef // array k has firstRefs<<k of them: a small list takes little, and there are many
}

// textRef says where a text is: page<<32 | offset<<16 | length.
type textRef uint64

const (
	firstRefs = 8
	// A new page has a quarter of the bytes so far, between firstPage and lastPage. A longer text has a page of its own, and wholePage as its
	// length.
	firstPage = 128
	lastPage  = 16 << 10
	wholePage = 0xffff
)

func refPlace(i uint32) (array, at int) {
	k := bits.Len32(i/firstRefs+1) - 1
	return k, int(i) - firstRefs*(1<<k-1)
}

func (m *textMemory) refArray(k int) []textRef { return unsafe.Slice(m.refs[k], firstRefs<<k) }

// at returns text i, which aliases the list's memory.
func (p *plainTexts) at(i uint32) []byte {
	m := p.memory.Load()
	k, at := refPlace(i)
	ref := m.refArray(k)[at]
	length := int(uint16(ref))
	if length == 0 {
		return nil
	}
	page := m.pages[ref>>32]
	if length == wholePage {
		return page[:len(page):len(page)]
	}
	offset := int(uint16(ref >> 16))
	return page[offset : offset+length : offset+length]
}

// findPairs is kernel.FindPairs of the texts at codes[i] - first, which are at most 64. spans is scratch for so many.
func (p *plainTexts) findPairs(spans []kernel.Span, codes []uint32, first uint32, pairs *kernel.Pairs) (found uint64) {
	m := p.memory.Load()
	var page []byte // of the texts from one on
	var number textRef
	from := 0
	for i, code := range codes {
		k, at := refPlace(code - first)
		ref := m.refArray(k)[at]
		offset, length := uint32(uint16(ref>>16)), uint32(uint16(ref))
		if length != 0 && (page == nil || ref>>32 != number) {
			found |= kernel.FindPairs(page, spans[from:i], pairs) << from
			number, from = ref>>32, i
			page = m.pages[number]
		}
		if length == wholePage {
			length = uint32(len(page))
		}
		spans[i] = kernel.Span{From: offset, To: offset + length}
	}
	return found | kernel.FindPairs(page, spans[from:len(codes)], pairs)<<from
}

// add appends a copy of a text, and returns how many bytes it had to allocate.
func (p *plainTexts) add(a *slab.Arena, text []byte) (allocated int64) {
	m := p.allocations()
	k, at := refPlace(p.n)
	if at == 0 {
		refs := slab.Make[textRef](a, firstRefs<<k)
		m.refs = append(m.refs, &refs[0])
		allocated = int64(len(slab.Bytes(refs)))
	}
	if len(text) > 0 && (len(m.pages) == 0 || len(m.pages[len(m.pages)-1])-p.used < len(text)) {
		size := slab.Size(min(max(p.size/4, firstPage), lastPage))
		page := a.Allocate(max(size, len(text)))
		m.pages = append(m.pages, page)
		p.used = 0
		allocated += int64(cap(page))
	}
	if allocated > 0 {
		p.memory.Store(new(m))
	}
	p.n++
	p.size += len(text)
	if len(text) == 0 {
		return allocated
	}
	last := len(m.pages) - 1
	copy(m.pages[last][p.used:], text)
	m.refArray(k)[at] = textRef(last)<<32 | textRef(p.used)<<16 | textRef(min(len(text), wholePage))
	p.used += len(text)
	return allocated
}

func (p *plainTexts) allocations() textMemory {
	if m := p.memory.Load(); m != nil {
		return *m
	}
	return textMemory{}
}

// eachAllocation calls f with all the memory of the list.
func (p *plainTexts) eachAllocation(f func([]byte)) {
	m := p.allocations()
	for _, page := range m.pages {
		f(page)
	}
	for k := range m.refs {
		f(slab.Bytes(m.refArray(k))) // a power of two is a size class, so this is the whole allocation
	}
}

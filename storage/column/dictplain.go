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
	pages atomic.Pointer[[][]byte] // the bytes of the texts
	refs  [28]*textRef             // array k has firstRefs<<k of them: a small list takes little, and there are many
	n     uint32
	used  int // bytes of the last page
	size  int // bytes of all texts
}

// textRef says where a text is: page<<32 | offset<<16 | length.
type textRef uint64

const (
	firstRefs = 16
	// Pages double in size from firstPage to lastPage. A longer text has a page of its own, and wholePage as its length.
	firstPage = 256
	lastPage  = 16 << 10
	wholePage = 0xffff
)

func refPlace(i uint32) (array, at int) {
	k := bits.Len32(i/firstRefs+1) - 1
	return k, int(i) - firstRefs*(1<<k-1)
}

func (p *plainTexts) refArray(k int) []textRef { return unsafe.Slice(p.refs[k], firstRefs<<k) }

// at returns text i, which aliases the list's memory.
func (p *plainTexts) at(i uint32) []byte {
	k, at := refPlace(i)
	ref := p.refArray(k)[at]
	length := int(uint16(ref))
	if length == 0 {
		return nil
	}
	page := (*p.pages.Load())[ref>>32]
	if length == wholePage {
		return page[:len(page):len(page)]
	}
	offset := int(uint16(ref >> 16))
	return page[offset : offset+length : offset+length]
}

// findPairs is kernel.FindPairs of the texts at codes[i] - first, which are at most 64. spans is scratch for so many.
func (p *plainTexts) findPairs(spans []kernel.Span, codes []uint32, first uint32, pairs *kernel.Pairs) (found uint64) {
	pages := p.pageList()
	var page []byte // of the texts from one on
	var number textRef
	from := 0
	for i, code := range codes {
		k, at := refPlace(code - first)
		ref := p.refArray(k)[at]
		offset, length := uint32(uint16(ref>>16)), uint32(uint16(ref))
		if length != 0 && (page == nil || ref>>32 != number) {
			found |= kernel.FindPairs(page, spans[from:i], pairs) << from
			number, from = ref>>32, i
			page = pages[number]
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
	k, at := refPlace(p.n)
	if at == 0 {
		refs := slab.Make[textRef](a, firstRefs<<k)
		p.refs[k] = &refs[0]
		allocated = int64(len(slab.Bytes(refs)))
	}
	p.n++
	p.size += len(text)
	if len(text) == 0 {
		return allocated
	}

	pages := p.pageList()
	if len(pages) == 0 || len(pages[len(pages)-1])-p.used < len(text) {
		size := min(firstPage<<min(len(pages), 8), lastPage)
		page := a.Allocate(max(size, len(text)))
		grown := append(pages, page) //nolint:gocritic // readers keep the shorter list
		p.pages.Store(&grown)
		pages = grown
		p.used = 0
		allocated += int64(cap(page))
	}
	last := len(pages) - 1
	copy(pages[last][p.used:], text)
	p.refArray(k)[at] = textRef(last)<<32 | textRef(p.used)<<16 | textRef(min(len(text), wholePage))
	p.used += len(text)
	return allocated
}

func (p *plainTexts) pageList() [][]byte {
	if pages := p.pages.Load(); pages != nil {
		return *pages
	}
	return nil
}

// eachAllocation calls f with all the memory of the list.
func (p *plainTexts) eachAllocation(f func([]byte)) {
	for _, page := range p.pageList() {
		f(page)
	}
	for k := 0; k < len(p.refs) && p.refs[k] != nil; k++ {
		f(slab.Bytes(p.refArray(k))) // a power of two is a size class, so this is the whole allocation
	}
}

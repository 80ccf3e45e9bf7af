package column

import "unsafe"

// Fetcher brings single values of many chunks from memory. It reads them in a loop that does nothing else, so that the processor waits
// for many at once.
type Fetcher struct {
	places []*byte
	sum    byte // keeps the reads from being left out
}

// Add notes row i of a chunk, which may be nil.
func (f *Fetcher) Add(c *Chunk, i int) {
	if c == nil {
		return
	}
	if i>>6 < len(c.valid) {
		f.places = append(f.places, (*byte)(unsafe.Pointer(&c.valid[i>>6])))
	}
	if i < len(c.ms) {
		f.places = append(f.places, (*byte)(unsafe.Pointer(&c.ms[i])))
	}
	if at := c.offsetOf(i); at < len(c.data) {
		f.places = append(f.places, &c.data[at])
	}
}

// AddSet notes the elements of row i of a SET chunk, which may be nil. Finding them reads what Add notes.
func (f *Fetcher) AddSet(c *Chunk, i int) {
	if c == nil || c.enc != Sets || c.sets != nil || i >= c.Len() || c.Null(i) {
		return
	}
	if ref := c.refs()[i]; ref&bigRef == 0 {
		f.places = append(f.places, &c.heap.pages[ref>>16][ref&0xffff])
	}
}

// Fetch reads what was noted, and forgets it.
func (f *Fetcher) Fetch() {
	sum := f.sum
	for _, p := range f.places {
		sum += *p
	}
	f.places, f.sum = f.places[:0], sum
}

// offsetOf returns where row i lies in the chunk's data.
func (c *Chunk) offsetOf(i int) int {
	if c.enc == Bits {
		return i >> 3
	}
	return i * int(c.width)
}

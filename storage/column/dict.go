package column

import (
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
)

// A dictionary is full from DictMin entries on when it holds more entries than half of its rows.
const DictMin = 4096

// Dict gives texts small codes, from 0 in order of first use. Codes are never used again.
//
// One writer adds texts while any number of readers resolve codes that they saw in a chunk, or look texts up. Texts and
// the hash table lie in the arena. When the writer replaces some of that memory, a reader may still be in it, so the
// writer only retires it. Reclaim frees it later, while readers without a pin are kept out.
//
// The first texts lie in head as they are, and never move. A dictionary of NewDict has no others. One of NewPackedDict
// has the further ones in segments (dictsegment.go).
type Dict struct {
	alloc    *slab.Arena
	n        atomic.Uint32
	identity section.Version
	headLen  uint32 // the codes below it are in head
	index    atomic.Pointer[dictIndex]
	segments atomic.Pointer[[]atomic.Pointer[dictSegment]]
	head     plainTexts
	mem      atomic.Int64 // bytes that the dictionary takes, without what is retired
	forgot   atomic.Bool  // Forget has taken a text out
	derived  atomic.Pointer[Derived]

	// The rest is the writer's.
	indexed int      // codes in the hash table: all that are not gone
	gone    []uint64 // codes of texts that were forgotten; replaced, never changed, once readers know the dictionary
	retired [][]byte
	reader  TextReader
	rows    int  // how many rows the dictionary serves, for Full
	closed  bool // was full once; takes no more texts of TEXT columns
	freed   bool
}

// DictMark is a state of a dictionary: how far it was and what it would do with the next text. The writer
// takes it when a change is committed; what was added since is no part of that state.
type DictMark struct {
	n      int
	rows   int
	closed bool
	gone   []uint64
	index  *dictIndex // holds the codes below n, and maybe later ones
}

// Len returns the number of codes of the state.
func (m DictMark) Len() int { return m.n }

// Mark returns the state as it is. It is for the writer, or for a reader that keeps commits out.
func (d *Dict) Mark() DictMark {
	m := DictMark{rows: d.rows, closed: d.closed, gone: d.gone}
	// The writer may be adding. A table that is the same before and after counting holds all the codes that were counted.
	for {
		m.index = d.index.Load()
		m.n = d.Len()
		if m.index == d.index.Load() {
			return m
		}
	}
}

// NewDict returns an empty dictionary that keeps all texts as they are.
func NewDict(a *slab.Arena) *Dict {
	return &Dict{alloc: a, identity: section.NewIdentity(), headLen: NoCode}
}

// PlainCodes is the number of texts that a dictionary of NewPackedDict keeps as they are. Texts that repeat most come early,
// and are then read without decoding.
const PlainCodes = 1024

// NewPackedDict returns an empty dictionary that compresses its texts after the first PlainCodes.
func NewPackedDict(a *slab.Arena) *Dict {
	return &Dict{alloc: a, identity: section.NewIdentity(), headLen: PlainCodes}
}

// Len returns the number of codes, those of forgotten texts included.
func (d *Dict) Len() int { return int(d.n.Load()) }

// Held returns the number of texts that are not forgotten. It is for the writer.
func (d *Dict) Held() int { return d.indexed }

// SetRows tells the dictionary how many rows (live contacts, or events of the type) it serves.
func (d *Dict) SetRows(n int) { d.rows = n }

// Full says whether TEXT columns should store further texts plainly. A dictionary that was full stays so:
// else a column of unique texts would fill half of it again each time the shard doubles.
func (d *Dict) Full() bool {
	if n := d.Len(); n >= DictMin && n > d.rows/2 {
		d.closed = true
	}
	return d.closed
}

// Closed says whether the dictionary has been full and takes no more texts of TEXT columns.
func (d *Dict) Closed() bool { return d.closed }

// Add returns the code of a text and makes one if it has none. The text is copied.
func (d *Dict) Add(text []byte) uint32 { return d.add(text, xxh3.Hash(text)) }

// AddAll is Add for each text in turn, and stores the code of texts[i] in codes[i]. It is faster in a large dictionary.
func (d *Dict) AddAll(texts [][]byte, codes []uint32) {
	var hashes [together]uint64
	for from := 0; from < len(texts); from += together {
		some := texts[from:min(from+together, len(texts))]
		for i, text := range some {
			hashes[i] = xxh3.Hash(text)
		}
		d.prefetch(hashes[:len(some)])
		for i, text := range some {
			codes[from+i] = d.add(text, hashes[i])
		}
	}
}

func (d *Dict) add(text []byte, hash uint64) uint32 {
	if code, ok := d.find(&d.reader, text, hash); ok {
		return code
	}
	return d.addNew(text, hash)
}

// AddUnlessFull is Add, but returns NoCode for a new text if the dictionary is Full.
func (d *Dict) AddUnlessFull(text []byte) uint32 {
	hash := xxh3.Hash(text)
	if code, ok := d.find(&d.reader, text, hash); ok {
		return code
	}
	if d.Full() {
		return NoCode
	}
	return d.addNew(text, hash)
}

func (d *Dict) addNew(text []byte, hash uint64) uint32 {
	code := d.n.Load()
	d.place(code, text)
	d.insert(code, hash)
	d.n.Store(code + 1)
	return code
}

// place stores the text of the next code.
func (d *Dict) place(code uint32, text []byte) {
	if code < d.headLen {
		d.mem.Add(d.head.add(d.alloc, text))
		return
	}
	d.placeInSegment(code, text)
}

// retire notes memory that readers find no more, but may still be reading.
func (d *Dict) retire(mem []byte) {
	d.retired = append(d.retired, mem)
	d.mem.Add(-int64(cap(mem)))
}

// Reclaim frees the memory that adding texts has replaced, as soon as no pin needs it. It is for the writer, while readers
// without a pin are kept out.
func (d *Dict) Reclaim() {
	for _, mem := range d.retired {
		d.alloc.Free(mem)
	}
	d.retired = nil
}

// Free gives the dictionary's memory back when no pin needs it. Only pins may use it afterwards. Further calls do nothing.
func (d *Dict) Free() { d.FreeExcept(nil) }

// FreeExcept is Free for one of two dictionaries of which Without made one from the other. The memory that both have
// stays, and belongs to the other from now on.
func (d *Dict) FreeExcept(other *Dict) {
	if d.freed {
		return
	}
	d.freed = true
	d.dropDerived(noMoreDerived, other)
	d.head.eachAllocation(d.alloc.Free)
	if index := d.index.Load(); index != nil {
		slab.Release(d.alloc, index.slots)
	}
	for k := range d.segmentCount() {
		segment := d.segment(k)
		if other == nil || k >= other.segmentCount() || other.segment(k) != segment {
			segment.eachAllocation(d.alloc.Free)
		}
	}
	d.Reclaim()
}

// Bytes returns the memory that the dictionary takes. Any goroutine may ask.
func (d *Dict) Bytes() int64 { return d.mem.Load() }

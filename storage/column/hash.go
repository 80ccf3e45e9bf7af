package column

import (
	"math"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/internal/splitmix"
	"github.com/musterdb/muster/storage/schema"
)

// ValueHasher hashes values, whatever their encodings and codes. The log holds hashes that are made of these, so they must never
// change. The zero value is ready.
type ValueHasher struct {
	texts TextReader
	plain TextBuffer
	dict  *Dict       // of known
	known [256]uint64 // by code: the hashes of the first texts, which repeat most; 0 if not known
}

// Hash returns the hash of row i, which is not null.
func (h *ValueHasher) Hash(c *Chunk, i int) uint64 {
	switch c.typ.Kind {
	case schema.KindFloat:
		return splitmix.Mix(math.Float64bits(c.Float(i)))
	case schema.KindText:
		if c.enc == Plain {
			return xxh3.Hash(c.TextIn(&h.plain, i))
		}
		return h.hashText(c.dict, c.Code(i))
	case schema.KindSet:
		codes := c.setAt(i)
		sum := uint64(codes.len()) + 1
		for j := range codes.len() {
			sum += splitmix.Mix(h.hashText(c.dict, codes.at(j)))
		}
		return sum
	}
	return splitmix.Mix(uint64(c.Int(i)))
}

func (h *ValueHasher) hashText(d *Dict, code uint32) uint64 {
	if int(code) >= len(h.known) {
		return xxh3.Hash(h.texts.Text(d, code))
	}
	if h.dict != d {
		h.dict = d
		clear(h.known[:])
	}
	if h.known[code] == 0 {
		h.known[code] = xxh3.Hash(h.texts.Text(d, code))
	}
	return h.known[code]
}

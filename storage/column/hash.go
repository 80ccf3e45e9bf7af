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

// AddHashes adds to sums[i] the hash of rows[i], mixed with a seed. A null adds nothing.
func (h *ValueHasher) AddHashes(sums []uint64, c *Chunk, rows []uint32, seed uint64) {
	if c.typ.Kind == schema.KindText && c.enc != Plain {
		h.addHashesOfCodes(sums, c, rows, seed)
		return
	}
	for i, row := range rows {
		if !c.Null(int(row)) {
			sums[i] += splitmix.Mix(seed ^ h.Hash(c, int(row)))
		}
	}
}

// addHashesOfCodes reads several texts before it hashes the first, because a text that was just decoded is slow to read.
func (h *ValueHasher) addHashesOfCodes(sums []uint64, c *Chunk, rows []uint32, seed uint64) {
	const decodedBytes = 8 << 10
	var codeRoom, placeRoom [FetchCodes]uint32
	var endRoom [FetchCodes]int32
	for i := 0; i < len(rows); {
		codes, places := codeRoom[:0], placeRoom[:0]
		for ; i < len(rows) && len(codes) < FetchCodes; i++ {
			if c.Null(int(rows[i])) {
				continue
			}
			if code := c.Code(int(rows[i])); int(code) < len(h.known) {
				sums[i] += splitmix.Mix(seed ^ h.hashText(c.dict, code))
			} else {
				codes = append(codes, code)
				places = append(places, uint32(i))
			}
		}
		for len(codes) > 0 {
			texts, ends := c.dict.AppendTexts(h.texts.buf[:0], endRoom[:0], codes, decodedBytes)
			h.texts.buf = texts
			from := int32(0)
			for k, end := range ends {
				sums[places[k]] += splitmix.Mix(seed ^ xxh3.Hash(texts[from:end]))
				from = end
			}
			codes, places = codes[len(ends):], places[len(ends):]
		}
	}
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

package groupby

import (
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// codeCache remembers the number that the table has for each code of a dictionary, so that a text is decoded and hashed, or a
// function of it computed, once for each code that occurs. The zero value is empty.
type codeCache struct {
	dict  vector.Dictionary
	known []int32 // by code: the number plus 1, or 0 if the code has not occurred

	// A dictionary may serve many event types and years, and have far more codes than a statement reads rows. The codes that occur
	// are then numbered in a hash table first, and known goes by these numbers.
	sparse *aggregate.WordTable
}

// codesPerRow is how many codes a dictionary may have for each row that is read, for an array by code to be cheaper than hashing.
const codesPerRow = 8

// numberer sets numbers[row] for some rows, where numbers is what its caller was given.
type numberer func(rows []uint32) error

// number sets numbers[row] for some rows of a TEXT, none of which is null. It asks fresh for one row of each code that it does not know.
func (c *codeCache) number(g *grouper, numbers []int32, v *vector.Vector, rows []uint32, fresh numberer) error {
	if !v.Dict.Lasting() && v.Dict.Len() >= len(rows) { // its codes will not come again
		return fresh(rows)
	}
	defer g.w.Release(g.w.Mark())
	if v.Dict != c.dict || !v.Dict.Lasting() {
		c.begin(g, v.Dict)
	}
	if c.sparse != nil {
		codes, err := c.sparseCodes(g, v, rows)
		if err != nil {
			return err
		}
		return numberByCode(g, c.known, numbers, codes, rows, fresh)
	}
	if err := c.extend(g, v.Dict.Len()); err != nil {
		return err
	}
	if base := v.Base(); base >= 0 && base < int64(len(c.known)) {
		switch v.Width() {
		case 1:
			return numberByCode(g, c.known[base:], numbers, v.U8(), rows, fresh)
		case 2:
			return numberByCode(g, c.known[base:], numbers, v.U16(), rows, fresh)
		case 4:
			return numberByCode(g, c.known[base:], numbers, v.U32(), rows, fresh)
		}
	}
	return numberByCode(g, c.known, numbers, g.w.Ints(v), rows, fresh)
}

// begin forgets all codes, and chooses the form for those of a dictionary.
func (c *codeCache) begin(g *grouper, dict vector.Dictionary) {
	c.dict = dict
	c.known = c.known[:0]
	c.sparse = nil
	size := dict.Len()
	if size > max(fewCodes, codesPerRow*g.prog.rows) || 4*int64(size) > g.cacheBudget()/2 {
		c.sparse = &aggregate.WordTable{}
	}
}

// forget empties the cache, and hands its array to another.
func (c *codeCache) forget() {
	recycle.Free(&c.known)
	*c = codeCache{}
}

// extend makes room for so many codes.
func (c *codeCache) extend(g *grouper, codes int) error {
	had := len(c.known)
	if codes <= had {
		return nil
	}
	if codes > cap(c.known) {
		capacity := max(codes, cap(c.known)+cap(c.known)/2)
		if err := g.cache(4 * int64(capacity-cap(c.known))); err != nil {
			return err
		}
		c.known = append(recycle.Make[int32](capacity)[:0], c.known...)[:codes]
		return nil
	}
	c.known = c.known[:codes]
	clear(c.known[had:])
	return nil
}

// sparseCodes returns the numbers that the hash table has for the codes of some rows.
func (c *codeCache) sparseCodes(g *grouper, v *vector.Vector, rows []uint32) ([]uint32, error) {
	words, numbers := g.w.Ints(v), scan.Sized(&g.sparse, v.Len())
	for batch := range slices.Chunk(rows, aggregate.ProbeBatch) {
		if err := g.cache(c.sparse.Growth(len(batch))); err != nil {
			return nil, err
		}
		c.sparse.Number(numbers, words, batch)
	}
	// The grouper's array is needed again if a function of these texts has a cache too.
	codes := vector.Buffer[uint32](&g.w.Scratch, v.Len())
	for _, row := range rows {
		codes[row] = uint32(numbers[row])
	}
	return codes, c.extend(g, c.sparse.Len())
}

// contactCache is a codeCache for contacts. A code is the contact's row in the chunk at hand. The zero value is empty.
type contactCache struct {
	known []int32
	chunk int
}

// number is codeCache.number for some rows, whose contacts are in one chunk. It asks fresh once for each contact of the chunk.
func (c *contactCache) number(g *grouper, chunk int, numbers []int32, contacts []uint16, rows []uint32, fresh numberer) error {
	defer g.w.Release(g.w.Mark())
	if len(c.known) == 0 || c.chunk != chunk {
		c.chunk = chunk
		c.known = append(c.known[:0], make([]int32, g.prog.View().ChunkLen(chunk))...)
	}
	return numberByCode(g, c.known, numbers, contacts, rows, fresh)
}

// contactsOf returns for each row of a source the row of its contact in the chunk.
func contactsOf(s *eval.Source) []uint16 {
	if s.IsBlock() {
		return s.Block().Rows()
	}
	return chunkRows()[:s.Len()]
}

// chunkRows lists the rows of a chunk.
var chunkRows = sync.OnceValue(func() []uint16 {
	rows := make([]uint16, kernel.Rows)
	for i := range rows {
		rows[i] = uint16(i)
	}
	return rows
})

// codeStride is how many rows are searched for new codes before these are numbered. Their part of the cache is then still near when
// it is read again.
const codeStride = 4096

// numberByCode sets numbers[row] to known[codes[row]] - 1 for some rows. Codes that are not known are asked of fresh, many at once,
// and noted.
func numberByCode[C aggregate.Word](g *grouper, known, numbers []int32, codes []C, rows []uint32, fresh numberer) error {
	unknownRoom := vector.Buffer[uint32](&g.w.Scratch, min(len(rows), codeStride))
	firstsRoom := vector.Buffer[uint32](&g.w.Scratch, len(unknownRoom))
	for stride := range slices.Chunk(rows, codeStride) {
		if numberKnown(known, numbers, codes, stride) {
			continue
		}
		unknown := aggregate.Unnumbered(unknownRoom, numbers, stride)
		firsts := firstsOfCodes(firstsRoom, known, codes, unknown)
		if err := fresh(firsts); err != nil {
			return err
		}
		for _, row := range firsts {
			known[codes[row]] = numbers[row] + 1
		}
		if len(firsts) < len(unknown) {
			numberKnown(known, numbers, codes, unknown)
		}
	}
	return nil
}

// numberKnown sets numbers[row] to known[codes[row]] - 1 for some ascending rows, and says whether none of these is negative.
func numberKnown[C aggregate.Word](known, numbers []int32, codes []C, rows []uint32) bool {
	all := int32(0)
	if first, last := rows[0], rows[len(rows)-1]; int(last-first) == len(rows)-1 {
		numbers = numbers[first : last+1]
		for i, code := range codes[first:][:len(numbers)] {
			number := known[code] - 1
			numbers[i] = number
			all |= number
		}
		return all >= 0
	}
	for _, row := range rows {
		number := known[codes[row]] - 1
		numbers[row] = number
		all |= number
	}
	return all >= 0
}

// firstsOfCodes returns the first row of each code that is not known. firsts has room for all rows.
func firstsOfCodes[C aggregate.Word](firsts []uint32, known []int32, codes []C, rows []uint32) []uint32 {
	// Which codes are new cannot be predicted, so this loop has no branch. A code that waits for its number is marked by -1.
	n := 0
	for _, row := range rows {
		entry := &known[codes[row]]
		isNew := int32((uint64(uint32(*entry)) - 1) >> 63)
		*entry -= isNew
		firsts[n] = row
		n += int(isNew)
	}
	return firsts[:n]
}

// numberTexts sets numbers[row] to what a table makes of the text of each of some rows, none of which is null.
func (g *grouper) numberTexts(numbers []int32, v *vector.Vector, rows []uint32, table func([]int32, *aggregate.TextBatch) error) error {
	var buf [column.FetchCodes]uint32
	var codes []uint32 // of the next rows
	read := 0
	return g.inBatches(numbers, rows, table, func(dst []byte, _ uint32) []byte {
		if read%len(buf) == 0 {
			codes = v.TextCodes(&buf, rows[read:])
		}
		code := codes[read%len(buf)]
		read++
		return vector.AppendText(dst, v.Dict, int(code), &g.text)
	})
}

// inBatches has a table number the texts of some rows, a batch at a time.
func (g *grouper) inBatches(numbers []int32, rows []uint32, table func([]int32, *aggregate.TextBatch) error, appendText func([]byte, uint32) []byte) error {
	batch := &g.batch
	for len(rows) > 0 {
		batch.Reset()
		for batch.Len() < len(rows) && !batch.Full() {
			batch.Bytes = appendText(batch.Bytes, rows[batch.Len()])
			batch.End()
		}
		if err := table(g.batchNumbers[:], batch); err != nil {
			return err
		}
		for i, row := range rows[:batch.Len()] {
			numbers[row] = g.batchNumbers[i]
		}
		rows = rows[batch.Len():]
	}
	return nil
}

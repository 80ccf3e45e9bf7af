package groupby

import (
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// codeCache maps dictionary codes to the table's ordinals. A text is thus decoded and hashed, or a function of it computed,
// once for each distinct code.
type codeCache struct {
	of     ordinalsOf
	shared nodeOrdinals

	dict  vector.Dictionary
	known []int32 // by code: the ordinal plus 1, or 0 if the code has not occurred

	// A dictionary may have far more codes than the statement reads rows. The codes that occur are then interned here first,
	// and known is indexed by the result.
	sparse *hashtable.Table[int64]
}

// codesPerRow is how many codes a dictionary may have for each row that is read, for an array by code to be cheaper than hashing.
const codesPerRow = 8

// internFunc interns the values of the given rows, and writes their ordinals to the slice that the cache's caller passed.
type internFunc func(rows []uint32) error

// intern sets ordinals[row] for non-null rows of a TEXT vector. It calls onMiss with one row for each uncached code.
func (c *codeCache) intern(g *grouper, ordinals []int32, v *vector.Vector, rows []uint32, onMiss internFunc) error {
	if !v.Dict.Lasting() && v.Dict.Len() >= len(rows) { // a temporary dictionary without repeats is not worth caching
		return onMiss(rows)
	}
	defer g.w.Release(g.w.Mark())
	if v.Dict != c.dict || !v.Dict.Lasting() {
		c.reset(g, v)
	}
	onLocalMiss := func(rows []uint32) error { return c.shared.intern(g, ordinals, v, rows, onMiss) }
	if c.sparse != nil {
		codes, err := c.sparseCodes(g, v, rows)
		if err != nil {
			return err
		}
		return internByCode(g, c.known, ordinals, codes, rows, onLocalMiss)
	}
	isNew := len(c.known) == 0
	if err := c.extend(g, v.Dict.Len()); err != nil {
		return err
	}
	if isNew && (g.speculation == nil || !g.speculation.Weighs()) && 2*len(c.known) <= g.prog.rows { // most codes will come, and a miss costs several times as much
		c.shared.recallAll(c.known)
	}
	if base := v.Base(); base >= 0 && base < int64(len(c.known)) {
		switch v.Width() {
		case 1:
			return internByCode(g, c.known[base:], ordinals, v.U8(), rows, onLocalMiss)
		case 2:
			return internByCode(g, c.known[base:], ordinals, v.U16(), rows, onLocalMiss)
		case 4:
			return internByCode(g, c.known[base:], ordinals, v.U32(), rows, onLocalMiss)
		}
	}
	return internByCode(g, c.known, ordinals, g.w.Ints(v), rows, onLocalMiss)
}

// reset empties the cache, and chooses the array or the sparse form for a vector's dictionary.
func (c *codeCache) reset(g *grouper, v *vector.Vector) {
	c.dict = v.Dict
	c.shared = g.nodeOrdinals(c.of, v.Stored())
	c.known = c.known[:0]
	c.sparse = nil
	size := v.Dict.Len()
	if size > max(cheapCodes, codesPerRow*g.prog.rows) || 4*int64(size) > g.cacheBudget()/2 {
		c.sparse = &hashtable.Table[int64]{}
	}
}

// release empties the cache and recycles its array.
func (c *codeCache) release() {
	recycle.Free(&c.known)
	*c = codeCache{of: c.of}
}

// extend makes room for the given number of codes.
func (c *codeCache) extend(g *grouper, codes int) error {
	had := len(c.known)
	if codes <= had {
		return nil
	}
	if codes > cap(c.known) {
		capacity := max(codes, cap(c.known)+cap(c.known)/2)
		if err := g.chargeCache(4 * int64(capacity-cap(c.known))); err != nil {
			return err
		}
		c.known = append(recycle.Make[int32](capacity)[:0], c.known...)[:codes]
		return nil
	}
	c.known = c.known[:codes]
	clear(c.known[had:])
	return nil
}

// sparseCodes maps the codes of the rows to dense indexes into known.
func (c *codeCache) sparseCodes(g *grouper, v *vector.Vector, rows []uint32) ([]uint32, error) {
	words := g.w.Ints(v)
	ordinals := scan.Sized(&g.sparse, v.Len())
	memory := hashtable.Memory{Charge: g.chargeCache, Spare: g.cacheBudget() / 8}
	if err := c.sparse.Intern(memory, ordinals, [][]int64{words}, rows, nil); err != nil {
		return nil, err
	}
	// The grouper's array is needed again if a function of these texts has a cache too.
	codes := vector.Buffer[uint32](&g.w.Scratch, v.Len())
	for _, row := range rows {
		codes[row] = uint32(ordinals[row])
	}
	return codes, c.extend(g, c.sparse.Len())
}

// contactCache is a codeCache for contacts. A code is the contact's row in the current chunk. The zero value is empty.
type contactCache struct {
	known []int32
	chunk int
}

// intern is like codeCache.intern for contacts of one chunk. It passes each contact to onMiss once.
func (c *contactCache) intern(g *grouper, chunk int, ordinals []int32, contacts []uint16, rows []uint32, onMiss internFunc) error {
	defer g.w.Release(g.w.Mark())
	if len(c.known) == 0 || c.chunk != chunk {
		c.chunk = chunk
		c.known = append(c.known[:0], make([]int32, g.prog.View().ChunkLen(chunk))...)
	}
	return internByCode(g, c.known, ordinals, contacts, rows, onMiss)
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

// codeBatch is the number of rows that are checked for misses at once. Their entries are then still in the CPU cache for the
// second pass.
const codeBatch = 4096

// internByCode sets ordinals[row] to known[codes[row]] - 1. It resolves missing codes in batches through onMiss, and caches
// them.
func internByCode[C aggregate.Word](g *grouper, known, ordinals []int32, codes []C, rows []uint32, onMiss internFunc) error {
	missBuf := vector.Buffer[uint32](&g.w.Scratch, min(len(rows), codeBatch))
	firstRowBuf := vector.Buffer[uint32](&g.w.Scratch, len(missBuf))
	for batch := range slices.Chunk(rows, codeBatch) {
		if translateRows(ordinals, known, codes, batch, -1) {
			continue
		}
		unknown := unresolvedRows(missBuf, ordinals, batch)
		firstRows := firstRowOfEachMiss(firstRowBuf, known, codes, unknown)
		if err := onMiss(firstRows); err != nil {
			return err
		}
		for _, row := range firstRows {
			known[codes[row]] = ordinals[row] + 1
		}
		// Rows that repeat a new code can be resolved now.
		if len(firstRows) < len(unknown) {
			translateRows(ordinals, known, codes, unknown, -1)
		}
	}
	return nil
}

// unresolvedRows returns the rows whose ordinal is negative. buf must be as long as rows.
func unresolvedRows(buf []uint32, ordinals []int32, rows []uint32) []uint32 {
	n := uint32(0)
	for _, row := range rows {
		buf[n] = row
		n += uint32(ordinals[row]) >> 31
	}
	return buf[:n]
}

// translateRows is kernel.Translate of some ascending rows. It leaves the others as they are.
func translateRows[C kernel.Integer](out, table []int32, codes []C, rows []uint32, plus int32) bool {
	const step = 32
	complete := true
	for len(rows) > 0 {
		first, n := int(rows[0]), 0
		for n+step <= len(rows) && int(rows[n+step-1]) == first+n+step-1 {
			n += step
		}
		if n > 0 {
			complete = kernel.Translate(out[first:], table, codes[first:first+n], plus) && complete
		} else {
			n = min(step, len(rows))
			complete = translateEach(out, table, codes, rows[:n], plus) && complete
		}
		rows = rows[n:]
	}
	return complete
}

//go:noinline
func translateEach[C kernel.Integer](out, table []int32, codes []C, rows []uint32, plus int32) bool {
	all := int32(0)
	for _, row := range rows {
		result := table[codes[row]] + plus
		out[row] = result
		all |= result
	}
	return all >= 0
}

// firstRowOfEachMiss returns the first row of each uncached code. firstRows must be as long as rows.
func firstRowOfEachMiss[C aggregate.Word](firstRows []uint32, known []int32, codes []C, rows []uint32) []uint32 {
	// Which codes are new is unpredictable, so this loop has no branch. A code that waits for its ordinal is marked by -1.
	n := 0
	for _, row := range rows {
		entry := &known[codes[row]]
		isNew := int32((uint64(uint32(*entry)) - 1) >> 63)
		*entry -= isNew
		firstRows[n] = row
		n += int(isNew)
	}
	return firstRows[:n]
}

// internTexts decodes the texts of non-null rows, and sets ordinals[row] with intern.
func (g *grouper) internTexts(ordinals []int32, v *vector.Vector, rows []uint32, intern func([]int32, *aggregate.TextBatch) error) error {
	var buf [column.FetchCodes]uint32
	var codes []uint32 // of the next rows
	read := 0
	return g.internInBatches(ordinals, rows, intern, func(dst []byte, _ uint32) []byte {
		if read%len(buf) == 0 {
			codes = v.TextCodes(&buf, rows[read:])
		}
		code := codes[read%len(buf)]
		read++
		return vector.AppendText(dst, v.Dict, int(code), &g.text)
	})
}

// internInBatches collects the rows' texts with appendText, and interns them a batch at a time.
func (g *grouper) internInBatches(ordinals []int32, rows []uint32, intern func([]int32, *aggregate.TextBatch) error, appendText func([]byte, uint32) []byte) error {
	batch := &g.batch
	for len(rows) > 0 {
		batch.Reset()
		for batch.Len() < len(rows) && !batch.Full() {
			batch.Bytes = appendText(batch.Bytes, rows[batch.Len()])
			batch.End()
		}
		if err := intern(g.batchOrdinals[:], batch); err != nil {
			return err
		}
		for i, row := range rows[:batch.Len()] {
			ordinals[row] = g.batchOrdinals[i]
		}
		rows = rows[batch.Len():]
	}
	return nil
}

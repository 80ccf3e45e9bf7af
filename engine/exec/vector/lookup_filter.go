package vector

import (
	"math/bits"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// rowFilter is the rows of a look-up for which a condition has one truth value. It never changes.
type rowFilter struct {
	rows []uint64
	// hashes is a single-hash Bloom filter over the INT keys of these rows, if they are few. Unlike the index it fits the CPU cache,
	// and it rules out most keys.
	hashes []uint64
	shift  uint // 0 if the hash is the low 16 bits, which kernels compute
}

const (
	// selective is the threshold for the Bloom filter: at most one row in selective may pass.
	selective = 8
	// bitsPerKey is the filter's minimum size per key, and so about the inverse of its false-positive rate.
	bitsPerKey = 64
	// maxByLowBits is the most keys for a filter of 16 bits.
	maxByLowBits = 2048
)

func newRowFilter(index *lookup.Index, results *Vector, want bool) *rowFilter {
	all := &batch{Scratch: new(Scratch), n: results.n}
	all.wanted = all.copyOfRows(results.n, nil)
	f := &rowFilter{rows: all.rowsWhere(results, want)}
	passing := kernel.Count(f.rows)
	if passing > results.n/selective || f.rows[0]&1 != 0 { // row 0 stands for all keys without a row
		return f
	}
	if passing <= maxByLowBits && f.fillByLowBits(index, passing) {
		return f
	}
	size := bits.Len(uint(passing+1) * bitsPerKey)
	f.hashes, f.shift = make([]uint64, 1<<size/64), uint(64-size)
	for row := range scan.RowsOf(f.rows) {
		hash := hashKey(index.Integer(row), f.shift)
		f.hashes[hash>>6] |= 1 << (hash & 63)
	}
	return f
}

// fillByLowBits returns false if the low bits do not tell the passing keys apart, and so would not rule out the others either.
func (f *rowFilter) fillByLowBits(index *lookup.Index, passing int) bool {
	f.hashes = make([]uint64, kernel.RowWords)
	for row := range scan.RowsOf(f.rows) {
		hash := uint16(index.Integer(row))
		f.hashes[hash>>6] |= 1 << (hash & 63)
	}
	return kernel.Count(f.hashes) >= passing-passing/8
}

func hashKey(key int64, shift uint) uint32 {
	return uint32(uint64(key) * 0x9e3779b97f4a7c15 >> (shift & 63))
}

//go:noinline
func hashKeys[W lookup.Word](hashes []uint32, keys []W, base int64, shift uint) {
	hashes = hashes[:len(keys)]
	for i, key := range keys {
		hashes[i] = hashKey(int64(key)+base, shift)
	}
}

// rowsWhere is batch.rowsWhere of the operation's result, which it does not make. It returns nil if it gives up, or the condition has not
// been evaluated for all rows of the look-up.
func (o *lookedUp) rowsWhere(b *batch, want bool) []uint64 {
	f := o.evaluated.Load()
	if f == nil {
		return nil
	}
	keys := o.key.eval(b)
	if keys == nil || keys.wide != nil {
		return nil
	}
	place := &f.filters[kernel.Bit(want)]
	if place.Load() == nil { // two goroutines may both make it
		place.Store(newRowFilter(f.index(), f.results.Load(), want))
	}
	filter, out := place.Load(), Buffer[uint64](b.Scratch, kernel.Words(b.n))
	if filter.hashes != nil && keys.Kind == schema.KindInt {
		filter.testIntegers(b, f.index(), keys, out)
		return out
	}
	kernel.In32(out, b.rowsOfKeys(f.index(), keys), filter.rows)
	kernel.And(out, b.wanted)
	return out
}

// testIntegers sets out to the wanted keys that pass. It finds the rows only of those whose hashes do.
func (f *rowFilter) testIntegers(b *batch, index *lookup.Index, keys *Vector, out []uint64) {
	f.testHashes(b, keys, out)
	kernel.And(out, b.Both(b.n, b.wanted, keys.Valid))
	kernel.Trim(out, b.n)

	candidates, rows := b.rowsOfIntegers(index, keys, out)
	for k, i := range candidates {
		fails := ^f.rows[rows[k]>>6] >> (rows[k] & 63) & 1
		out[i>>6] &^= fails << (i & 63)
	}
}

func (f *rowFilter) testHashes(b *batch, keys *Vector, out []uint64) {
	if f.shift == 0 {
		kernel.In16(out, lowBits[uint16](b.Scratch, b.Ints(keys), 0), (*[kernel.RowWords]uint64)(f.hashes))
		return
	}
	hashes := Buffer[uint32](b.Scratch, 64*len(out)) // whole words are tested fastest, and what lies beyond the keys is not wanted
	if keys.width == 4 {
		hashKeys(hashes, keys.U32(), keys.base, f.shift)
	} else {
		hashKeys(hashes, b.Ints(keys), 0, f.shift)
	}
	kernel.In32(out, hashes, f.hashes)
}

package match

import "math/bits"

// bitFilter rules out nearly all of the hashes that are not sought, before a table is asked. Its length is a power of two.
type bitFilter []uint64

func newBitFilter(hashes int) bitFilter {
	const maxWords = 1 << 14 // which stay in the processor's cache
	return make(bitFilter, min(1<<bits.Len(uint(hashes)), maxWords))
}

func (f bitFilter) word(hash uint64) *uint64 { return &f[hash/64&uint64(len(f)-1)] }

func (f bitFilter) add(hash uint64) { *f.word(hash) |= 1 << (hash % 64) }

func (f bitFilter) mayHave(hash uint64) bool { return *f.word(hash)>>(hash%64)&1 == 1 }

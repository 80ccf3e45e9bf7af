package tile

import "math/bits"

// codeRanks numbers some codes of a dictionary, from 0 in ascending order.
type codeRanks struct {
	used   []uint64
	before []uint32 // by word of used: how many codes lie before it
}

func newCodeRanks(used []uint64) *codeRanks {
	r := &codeRanks{used: used, before: make([]uint32, len(used))}
	sum := 0
	for i, word := range used {
		r.before[i] = uint32(sum)
		sum += bits.OnesCount64(word)
	}
	return r
}

func (r *codeRanks) has(code uint32) bool { return r.used[code>>6]>>(code&63)&1 != 0 }

// of returns the number of a code that it has.
func (r *codeRanks) of(code uint32) uint32 {
	return r.before[code>>6] + uint32(bits.OnesCount64(r.used[code>>6]&(1<<(code&63)-1)))
}

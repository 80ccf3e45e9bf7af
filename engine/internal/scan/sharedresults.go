package scan

import (
	"math/bits"
	"sync/atomic"

	"github.com/musterdb/muster/engine/internal/nodecodes"
)

// SharedResults has the results of one test by node code. The filters of all shards share it without a lock.
type SharedResults []atomic.Uint32

// A result takes two bits.
const (
	resultKnown    = 1
	resultPasses   = 2
	resultsPerWord = 16
)

// NewSharedResults returns empty results for the node codes of a map.
func NewSharedResults(codes *nodecodes.Map) SharedResults {
	return make(SharedResults, codes.Len()/resultsPerWord+1)
}

// Sharing connects a DictFilter with those of other shards. The zero value shares nothing.
type Sharing struct {
	Codes   *nodecodes.Map
	Results SharedResults // may be too short for the newest codes
}

// recall takes some of the 64 codes of a word, and returns those that a shard has tested and those that passed.
func (s Sharing) recall(word int, codes uint64) (known, passed uint64) {
	if word<<6 >= s.Codes.End() {
		return 0, 0
	}
	for ; codes != 0; codes &= codes - 1 {
		i := bits.TrailingZeros64(codes) & 63
		shared := s.Codes.Code(uint32(word<<6 + i))
		if at := int(shared / resultsPerWord); at < len(s.Results) {
			result := uint64(s.Results[at].Load() >> (shared % resultsPerWord * 2))
			known |= result & resultKnown << i
			passed |= result / resultPasses & 1 << i
		}
	}
	return known, passed
}

// record notes the results of at most 64 codes. passed has a bit for each.
func (s Sharing) record(codes []uint32, passed uint64) {
	if s.Codes == nil {
		return
	}
	for i, code := range codes {
		shared := s.Codes.Code(code)
		if at := int(shared / resultsPerWord); shared != nodecodes.None && at < len(s.Results) {
			result := resultKnown | uint32(passed>>i&1)*resultPasses
			s.Results[at].Or(result << (shared % resultsPerWord * 2))
		}
	}
}

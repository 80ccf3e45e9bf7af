package scan

import (
	"sync"

	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// SharedResults has the results of one test by node code, for the filters of all shards.
type SharedResults struct {
	mu     sync.Mutex
	byCode []uint8 // resultKnown and resultPasses; it may be too short for the newest codes
}

const (
	resultKnown = 1 << iota
	resultPasses
)

// NewSharedResults returns empty results for the node codes of a map. They take a byte each.
func NewSharedResults(codes *nodecodes.Map) *SharedResults {
	return &SharedResults{byCode: make([]uint8, codes.Len()+1)}
}

// Sharing connects a DictFilter with those of other shards. The zero value shares nothing.
type Sharing struct {
	Codes   *nodecodes.Map
	Results *SharedResults
}

// PaysToShare is false for a test that one search in packed texts decides, which costs less than to fetch a text's node code.
func PaysToShare(d *column.Dict, t *text.Test) bool {
	return !d.Packs() || !t.Shortcuts().LiteralsDecide
}

// recall sets results[i] to what the shards know of codes[i]. shared is scratch of the same length.
func (s Sharing) recall(results []uint8, codes, shared []uint32) {
	s.Codes.Codes(shared, codes)
	s.Results.mu.Lock()
	defer s.Results.mu.Unlock()
	kernel.Take(results, s.Results.byCode, shared) // newer codes read the last result, which stays unknown
}

// record notes the results of at most 64 codes. passed has a bit for each.
func (s Sharing) record(codes []uint32, passed uint64) {
	if s.Codes == nil {
		return
	}
	var shared [64]uint32
	s.Codes.Codes(shared[:], codes)
	s.Results.mu.Lock()
	defer s.Results.mu.Unlock()
	byCode := s.Results.byCode
	last := uint32(len(byCode) - 1)
	for _, code := range shared[:len(codes)] {
		byCode[min(code, last)] = resultKnown | uint8(passed&1)*resultPasses
		passed >>= 1
	}
	byCode[nodecodes.None] = 0
	byCode[last] = 0
}

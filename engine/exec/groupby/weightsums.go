package groupby

import (
	"math/bits"
	"sync"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
)

// weightSums adds up the weights of all shards by key. It is safe for concurrent use.
type weightSums struct {
	mu    sync.Mutex
	byKey []int64 // its length is set once, before a shard computes a key

	// For a function of texts:
	space      *nodecodes.Space
	resultKeys []uint32 // by node code: the key of the result plus 1, or 0
}

// nullResultKey is the key of a function's null.
const nullResultKey = 0

// begin makes room for so many keys, and for the results of the node codes of inputs, which may be nil. Only the first call counts.
func (s *weightSums) begin(g *grouper, keys int, inputs *nodecodes.Map) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byKey != nil {
		return nil
	}
	if err := g.speculation.chargeRetained(g, 8*int64(keys)+4*int64(inputs.Len())); err != nil {
		return err
	}
	s.byKey = recycle.Make[int64](keys)
	if inputs != nil {
		s.space = inputs.Space()
		s.resultKeys = recycle.Make[uint32](inputs.Len())
	}
	return nil
}

// hashKeysFor returns how many keys to spread about so many values over. It is a power of two.
func hashKeysFor(g *grouper, values int) int {
	const fewest = 1 << 12
	most := int(g.table.Budget() / 64)
	return 1 << bits.Len(uint(min(max(values, fewest), most)))
}

func (s *weightSums) keyOfHash(hash uint64) uint32 { return uint32(hash) & uint32(len(s.byKey)-1) }

// keysOfIntegers returns the key of each row of an INT, on the worker's stack.
func (s *weightSums) keysOfIntegers(g *grouper, v *vector.Vector) []uint32 {
	keys := vector.Buffer[uint32](&g.w.Scratch, v.Len())
	if v.Width() == 4 {
		hashIntegers(keys, v.U32(), v.Base(), uint32(len(s.byKey)-1))
	} else {
		hashIntegers(keys, g.w.Ints(v), 0, uint32(len(s.byKey)-1))
	}
	return keys
}

//go:noinline
func hashIntegers[W aggregate.Word](keys []uint32, values []W, base int64, mask uint32) {
	const golden = 0x9e3779b97f4a7c15
	for i, value := range values[:len(keys)] {
		keys[i] = uint32(uint64(int64(value)+base)*golden>>37) & mask
	}
}

func (s *weightSums) add(keys []uint32, weights []int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	byKey := s.byKey
	for i, key := range keys {
		byKey[key] = min(byKey[key]+weights[i], maxWeight)
	}
}

// addShared is add by node codes. It ignores the texts that have none.
func (s *weightSums) addShared(codes []uint32, weights []int64) {
	s.add(codes, weights)
	s.take(nodecodes.None)
}

// take returns the weight of a key, and 0 from then on.
func (s *weightSums) take(key uint32) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	weight := s.byKey[key]
	s.byKey[key] = 0
	return weight
}

// atLeast returns a bit for each key that has a weight.
func (s *weightSums) atLeast(weight int64) []uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	keys := make([]uint64, kernel.Words(len(s.byKey)))
	kernel.RangeI64(keys, s.byKey, weight, maxWeight)
	return keys
}

// recallResults sets keys[i] for the node codes shared[i] that a shard has computed, and lists the other i in missed, which must be as long.
func (s *weightSums) recallResults(keys, shared, missed []uint32) []uint32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for i, code := range shared {
		known := uint32(0)
		if int(code) < len(s.resultKeys) {
			known = s.resultKeys[code]
		}
		keys[i] = known - 1
		missed[n] = uint32(i)
		n += int(kernel.Bit(known == 0))
	}
	return missed[:n]
}

// recordResults notes the keys that recallResults missed.
func (s *weightSums) recordResults(keys, shared, missed []uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.resultKeys == nil {
		return
	}
	for _, i := range missed {
		if int(shared[i]) < len(s.resultKeys) {
			s.resultKeys[shared[i]] = keys[i] + 1
		}
	}
	s.resultKeys[nodecodes.None] = 0
}

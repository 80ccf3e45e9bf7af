package aggregate

import (
	"math"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestWorstWordIsAValue: the least word is a maximum and the greatest a minimum, although their rank is that of a slot without one.
func TestWorstWordIsAValue(t *testing.T) {
	for sign, worst := range map[int]int64{1: math.MinInt64, -1: math.MaxInt64} {
		e := &wordMinMax{minMax: minMax{inputType: plan.Of(schema.KindInt), sign: sign}}
		e.grow(3)
		e.addWord(0, worst)
		e.addWords([]int32{1}, []int64{worst}, []uint32{0})
		if !e.has(0) || !e.has(1) || e.has(2) || e.word(0) != worst || e.word(1) != worst {
			t.Errorf("sign %d: the ranks are %v, and the worst word was in %v", sign, e.ranks, e.worst)
		}
	}
}

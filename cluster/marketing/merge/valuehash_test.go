package merge

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage/schema"
)

func TestValuesAreHashedAsInStoredJournals(t *testing.T) {
	values := []schema.Value{{}, {I: math.MinInt64}, {F: 0.1}, {F: -1234567.5}, {F: 1e21}, {F: 1e-7}, {S: "é"}, {Set: []string{"b", `"a`}}}
	for c := range 256 {
		values = append(values, schema.Value{S: string([]byte{'a', byte(c)})})
	}
	for _, v := range values {
		text := fmt.Appendf(nil, "%q %d %g %q %q", "name", v.I, v.F, v.S, slices.Sorted(slices.Values(v.Set)))
		if hashValues(7, eval.ContactProp{Name: "name", Value: v}) != xxh3.HashSeed(text, 7) {
			t.Errorf("%s has another hash", text)
		}
	}
}

package testseed

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
)

// InOrder yields the entries of a map in the order of their printed keys. A loop that draws from a shared generator needs it, because
// Go's order of a map would deal the numbers differently in each run.
func InOrder[K comparable, V any](m map[K]V) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		byText := func(a, b K) int { return strings.Compare(fmt.Sprintf("%#v", a), fmt.Sprintf("%#v", b)) }
		for _, key := range slices.SortedFunc(maps.Keys(m), byText) {
			if !yield(key, m[key]) {
				return
			}
		}
	}
}

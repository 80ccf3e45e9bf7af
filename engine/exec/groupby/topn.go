package groupby

import (
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// topN keeps the n largest of a stream of positive values. It buffers 2n, and then discards the smaller half.
type topN struct {
	n      int
	values []int64
	bound  int64 // values up to this cannot change the result
}

func (g *topN) add(values []int64) {
	bound := g.bound
	for _, v := range values {
		if v <= bound {
			continue
		}
		g.values = append(g.values, v)
		if len(g.values) == 2*g.n {
			bound = g.nth(g.n)
			g.values = g.values[:g.n]
		}
	}
	g.bound = bound
}

// nth returns the k-th greatest, for a k from 1 to n; 0 if there are fewer.
func (g *topN) nth(k int) int64 {
	if len(g.values) < k {
		return 0
	}
	return selectGreatest(g.values, k)
}

// selectGreatest is a quickselect: it moves the k largest values to the front and returns the smallest of them.
func selectGreatest(values []int64, k int) int64 {
	const fewToSort = 16
	// A bound on the rounds keeps an unlucky order from taking quadratic time.
	for round := 0; len(values) > fewToSort && round < 64; round++ {
		pivot := values[len(values)/2]
		greater := partition(values, pivot)
		equal := partition(values[greater:], pivot-1)
		switch {
		case k <= greater:
			values = values[:greater]
		case k <= greater+equal:
			return pivot
		default:
			values = values[greater+equal:]
			k -= greater + equal
		}
	}
	slices.Sort(values)
	slices.Reverse(values)
	return values[k-1]
}

// partition moves the values that are greater than a bound to the front, without a branch on them, and returns how many they are.
func partition(values []int64, bound int64) int {
	n := 0
	for i, v := range values {
		values[i], values[n] = values[n], v
		n += int(kernel.Bit(v > bound))
	}
	return n
}

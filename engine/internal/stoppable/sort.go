// Package stoppable owns sorts that end soon after their statement has. Sorting a million groups or texts takes longer than KILL may.
package stoppable

import "slices"

const (
	// short is the length below which a sort is too brief to be stopped.
	short = 1024
	// comparisonsPerCheck keeps the checks from costing anything that can be measured.
	comparisonsPerCheck = 256
)

// Sort is slices.SortFunc until done is closed. It returns false if it has stopped, and s is then in no order.
func Sort[E any](done <-chan struct{}, s []E, compare func(a, b E) int) bool {
	if len(s) < short || done == nil {
		slices.SortFunc(s, compare)
		return true
	}
	comparisons, stopped := uint(0), false
	slices.SortFunc(s, func(a, b E) int {
		comparisons++
		if comparisons%comparisonsPerCheck == 0 {
			stopped = isClosed(done)
		}
		if stopped {
			return 0 // with all elements equal, the sort ends in linear time
		}
		return compare(a, b)
	})
	return !stopped
}

func isClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

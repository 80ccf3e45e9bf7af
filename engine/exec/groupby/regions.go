package groupby

import (
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
)

// maxRegions is the number of conditions up to which counting sets costs less than giving each row a code.
const maxRegions = 6

// regions counts the rows of each combination of conditions without looking at single rows: how many rows satisfy all
// conditions of a set, for every set, tells how many satisfy these and no others.
type regions struct {
	w     *scan.Stack
	masks [][]uint64
	all   [1 << maxRegions]uint64 // by the bits of a set
}

// countRegions adds to counts[code] the rows whose bit in masks[k] is bit k of the code. rows nil is all n rows.
func countRegions(w *scan.Stack, counts []uint64, masks [][]uint64, rows []uint64, n int) {
	defer w.Release(w.Mark())
	r := regions{w: w, masks: masks}
	all := r.all[:1<<len(masks)]
	if r.all[0] = uint64(n); rows != nil {
		r.all[0] = uint64(kernel.Count(rows))
	}
	r.within(rows, 0, 0)
	for k := range masks {
		for code := range all {
			if code>>k&1 == 0 {
				all[code] -= all[code|1<<k]
			}
		}
	}
	for code, n := range all {
		counts[code] += n
	}
}

// within counts, among the rows that satisfy a set, those that satisfy a condition from one on too.
func (r *regions) within(rows []uint64, set, from int) {
	defer r.w.Release(r.w.Mark())
	var both []uint64
	for k := from; k < len(r.masks); k++ {
		var n int
		if rows == nil {
			n = kernel.Count(r.masks[k])
		} else {
			n = kernel.AndCount(rows, r.masks[k])
		}
		if r.all[set|1<<k] = uint64(n); n == 0 || k == len(r.masks)-1 {
			continue
		}
		if rows == nil {
			r.within(r.masks[k], 1<<k, k+1)
			continue
		}
		if both == nil {
			both = r.w.Words(len(rows) << 6)
		}
		copy(both, rows)
		kernel.And(both, r.masks[k])
		r.within(both, set|1<<k, k+1)
	}
}

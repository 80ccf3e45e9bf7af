package groupby

import (
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
)

// maxRegions is the number of conditions up to which intersecting bitmaps is cheaper than a code for each row.
const maxRegions = 6

// regions counts the regions of a Venn diagram of conditions. It counts the intersection of every subset of their bitmaps,
// and derives the regions by inclusion-exclusion.
type regions struct {
	w     *scan.Stack
	masks [][]uint64
	all   [1 << maxRegions]uint64 // the size of each intersection, indexed by the subset's bit mask
}

// countRegions adds to counts[code] the rows whose bit in masks[k] is bit k of the code. rows nil is all n rows.
func countRegions(w *scan.Stack, counts []uint64, masks [][]uint64, rows []uint64, n int) {
	defer w.Release(w.Mark())
	r := regions{w: w, masks: masks}
	all := r.all[:1<<len(masks)]
	r.all[0] = uint64(n)
	if rows != nil {
		r.all[0] = uint64(kernel.Count(rows))
	}
	r.countIntersections(rows, 0, 0)

	// Turn "at least these conditions" into "exactly these", one condition at a time.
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

// countIntersections recursively extends the subset set, whose intersection is rows, by each condition starting at from.
func (r *regions) countIntersections(rows []uint64, set, from int) {
	defer r.w.Release(r.w.Mark())
	var both []uint64
	for k := from; k < len(r.masks); k++ {
		var n int
		if rows == nil {
			n = kernel.Count(r.masks[k])
		} else {
			n = kernel.AndCount(rows, r.masks[k])
		}
		r.all[set|1<<k] = uint64(n)
		if n == 0 || k == len(r.masks)-1 {
			continue
		}
		if rows == nil {
			r.countIntersections(r.masks[k], 1<<k, k+1)
			continue
		}
		if both == nil {
			both = r.w.Words(len(rows) << 6)
		}
		copy(both, rows)
		kernel.And(both, r.masks[k])
		r.countIntersections(both, set|1<<k, k+1)
	}
}

package diff

import (
	"slices"

	"github.com/musterdb/muster/storage/change"
)

// maxOwnObjects keeps the memory of ownObjects at about 20 MB.
const maxOwnObjects = 500_000

// ownObjects has a redirected row yield to the target's own row for the same object, as their merge did. The stored objects cannot
// decide that: one that the merge has moved must go on taking the rows of its former contact.
type ownObjects struct {
	seen    map[uint64]bool // recordOf the rows that were not redirected
	yielded int64           // rows
}

// prefer makes a redirected row set nothing if its target's row is in this part or an earlier one. A later one overwrites it anyway.
// redirected is sorted. The rows stay in the part, because a positional load must route the same rows in every run.
func (o *ownObjects) prefer(part change.Part, redirected []int) {
	objects, hasObjects := part.(*change.Objects)
	if !hasObjects {
		return
	}
	if o.seen == nil || len(o.seen) > maxOwnObjects {
		o.seen = map[uint64]bool{}
	}
	for row := range objects.Rows() {
		if _, isRedirected := slices.BinarySearch(redirected, row); !isRedirected {
			o.seen[recordOf(objects, row)] = true
		}
	}
	yielding := slices.DeleteFunc(slices.Clone(redirected), func(row int) bool { return !o.seen[recordOf(objects, row)] })
	if len(yielding) == 0 {
		return
	}
	o.yielded += int64(len(yielding))
	for i := range objects.Props {
		column := &objects.Props[i]
		ops := slices.Repeat([]change.Op{change.OpSet}, objects.Rows())
		copy(ops, column.Ops) // columns may share them
		for _, row := range yielding {
			ops[row] = change.OpSkip
		}
		column.Ops = ops
	}
}

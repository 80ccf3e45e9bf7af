package reshard

import (
	"sort"

	"github.com/musterdb/muster/storage/change"
)

// route is what goes from one source to one target. It implements guard.Mapping, where the methods are described.
type route struct {
	from   *source
	to     *target
	spread int // of the new base
	// deletedRows has the rows that the records of deleted contacts get, by their old ones. They follow the target's contacts, and so
	// go to new contacts later, as any row of a deleted contact does.
	deletedRows map[uint32]uint32
	runs        []run // ascending
}

// run is transitions that are consecutive in both feeds.
type run struct{ from, to, length uint64 }

func (r *route) Has(contact string) bool {
	return change.GroupOf([]byte(contact), r.spread) == r.to.index
}

func (r *route) TakesCounts() bool { return r.from.routes[0] == r }

func (r *route) Row(old uint32) (uint32, bool) {
	s := r.from
	if int64(old) >= int64(len(s.routeOf)) || s.routeOf[old] == noRoute || s.routes[s.routeOf[old]] != r {
		return 0, false
	}
	return s.newRows[old], true
}

func (r *route) FeedRow(old uint32) (uint32, bool) {
	if row, exists := r.Row(old); exists {
		return row, true
	}
	row, known := r.deletedRows[old]
	return row, known
}

func (r *route) Number(old uint64) (uint64, bool) {
	i := sort.Search(len(r.runs), func(i int) bool { return r.runs[i].from+r.runs[i].length > old })
	switch {
	case i == len(r.runs):
		return r.to.nextNumber, false
	case old < r.runs[i].from:
		return r.runs[i].to, false
	}
	return r.runs[i].to + old - r.runs[i].from, true
}

// rowOfRecord is FeedRow that gives a deleted contact a row.
func (r *route) rowOfRecord(old uint32) uint32 {
	row, known := r.FeedRow(old)
	if !known {
		row = r.to.nextRow
		r.to.nextRow++
		r.deletedRows[old] = row
	}
	return row
}

// rank returns how many contacts below an old row take the route, and whether the one in that row does.
func (r *route) rank(old uint32) (below uint32, exists bool) {
	for row := range old {
		if _, moves := r.Row(row); moves {
			below++
		}
	}
	_, exists = r.Row(old)
	return below, exists
}

// renumber gives some consecutive transitions the target's next numbers.
func (r *route) renumber(old, count uint64) {
	next := run{old, r.to.nextNumber, count}
	r.to.nextNumber += count
	if n := len(r.runs); n > 0 {
		if last := &r.runs[n-1]; last.from+last.length == next.from && last.to+last.length == next.to {
			last.length += count
			return
		}
	}
	r.runs = append(r.runs, next)
}

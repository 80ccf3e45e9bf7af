//go:build !race && !invariants

package slab

import (
	"os"
	"slices"
)

// ReleaseFree returns free memory to the operating system, from the regions of which at least so many percent are free. Bases that grew
// side by side share regions and spans, so dropping one empties few of them. A region loses its huge pages until it is full again.
func (a *Allocator) ReleaseFree(percent int) {
	for at := 0; a.releaseRegion(at, regionSize*percent/100); {
		at++
	}
}

// releaseRegion returns false if there are no further regions. It takes the lock for one, so that writers do not wait for all.
func (a *Allocator) releaseRegion(at, leastBytes int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if at >= len(a.regions) {
		return false
	}
	r := a.regions[at]
	if r == nil || !r.hasFreed || r.freedBytes() < leastBytes {
		return true
	}
	r.hasFreed = false
	systemPage := os.Getpagesize()
	for _, free := range r.freeRanges() {
		from := (free.from + systemPage - 1) / systemPage * systemPage
		to := free.to / systemPage * systemPage
		if from >= to {
			continue
		}
		if !r.isSplit { // or the kernel would fill the holes again
			refuseHuge(r.mem)
			r.isSplit = true
		}
		discard(r.mem[from:to])
	}
	return true
}

// rejoin asks for huge pages again. They make the free objects of spans resident.
func (r *region) rejoin() {
	askHuge(r.mem)
	r.isSplit = false
	r.hasFreed = true
}

// freedBytes counts what was in use and is free now.
func (r *region) freedBytes() (bytes int) {
	for page, s := range r.owner {
		switch {
		case (r.dirty&^r.used)>>page&1 != 0:
			bytes += pageSize
		case s != nil && s.page == page:
			bytes += len(s.free) * classSize(s.class)
		}
	}
	return bytes
}

// byteRange is a part of a region, without the byte at to.
type byteRange struct{ from, to int }

// freeRanges returns what no allocation has, ascending and with neighbours joined.
func (r *region) freeRanges() (all []byteRange) {
	add := func(from, to int) {
		if last := len(all) - 1; last >= 0 && all[last].to == from {
			all[last].to = to
		} else {
			all = append(all, byteRange{from, to})
		}
	}
	for page, s := range r.owner {
		start := page * pageSize
		switch {
		case r.used>>page&1 == 0:
			add(start, start+pageSize)
		case s != nil && s.page == page:
			size := classSize(s.class)
			for _, i := range slices.Sorted(slices.Values(s.free)) {
				add(start+int(i)*size, start+int(i+1)*size)
			}
			add(start+s.fresh*size, start+s.pages*pageSize)
		}
	}
	return all
}

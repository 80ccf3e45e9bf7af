package affinity

import "github.com/musterdb/muster/engine/internal/recycle"

// unitSource has the units of one shard.
type unitSource interface {
	// each calls use with the different items of each unit, which it may change. Before it hands over an item, it has called grown
	// with a number of items that is above it.
	each(grown func(items int) error, use func(unit []uint32) error) error
	value(item uint32) []byte
}

// recording has a shard's units of several items, so that later passes need not read and sort its events again.
type recording struct {
	items  values
	units  []uint32 // each is its number of items, and then these
	memory allowance
	isLost bool // there was no memory for all
}

// recordedShare is the part of the budget that the recordings of all shards may take.
const recordedShare = 4

func (r *recording) add(unit []uint32) {
	if len(unit) < 2 || r.isLost {
		return
	}
	if needed := len(r.units) + 1 + len(unit); needed > cap(r.units) {
		if !r.cover(2 * 4 * int64(needed)) {
			return
		}
		larger := append(recycle.Dirty[uint32](2 * needed)[:0], r.units...)
		recycle.Free(&r.units)
		r.units = larger
	}
	r.units = append(append(r.units, uint32(len(unit))), unit...)
}

// end takes over the values of the items.
func (r *recording) end(items values) {
	if !r.isLost && r.cover(4*int64(cap(r.units))+items.size()) {
		r.items = items
	}
}

// cover gives the recording up unless it may have so many bytes.
func (r *recording) cover(bytes int64) bool {
	if r.memory.cover(bytes) != nil {
		r.release()
	}
	return !r.isLost
}

func (r *recording) release() {
	r.isLost = true
	recycle.Free(&r.units)
	r.memory.lease.Release()
}

func (r *recording) value(item uint32) []byte { return r.items.at(item) }

func (r *recording) each(grown func(items int) error, use func(unit []uint32) error) error {
	err := grown(r.items.len())
	var unit []uint32
	for rest := r.units; len(rest) > 0 && err == nil; rest = rest[1+len(unit):] {
		unit = append(unit[:0], rest[1:1+rest[0]]...)
		err = use(unit)
	}
	return err
}

package eval

import (
	"cmp"

	"github.com/musterdb/muster/engine/exec/eventindex"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
)

// One contact may have more events than the budget has room for. Its groups are then made in turns, each for one class of the keys' hashes.

// maxKeyClasses bounds the turns, each of which reads all keys.
const maxKeyClasses = 32

// keyClasses returns in how many turns a partition is grouped.
func (x *chunkIndex) keyClasses(w *Worker, chunk int, p partition) int {
	if x.spec.fields.ByContact { // a contact's groups are compared with each other
		return 1
	}
	bytes := eventindex.Bytes(p.events, p.events, len(x.columns), w.view.ChunkLen(chunk), x.spec.fields)
	return int(min(1+2*bytes/w.prog.Budget(), maxKeyClasses))
}

// ofKeyClass returns the part of a partition whose keys are in one of so many classes. All turns must have the same coders, which
// alone give a text the same word each time.
func (x *chunkIndex) ofKeyClass(w *Worker, chunk int, whole partition, class, classes int, coders []*eventindex.Coder) (partition, error) {
	if classes == 1 {
		return whole, nil
	}
	x.keys = coders
	part := partition{from: whole.from, to: whole.to, only: make([]uint64, len(x.taken))}
	s := w.pushSource()
	defer w.popSource()
	mark := w.Mark()
	defer w.Release(mark)
	for i, b := range x.blocks {
		*s = x.sourceAt(chunk, i)
		keys, err := x.readKeys(w, s, x.rowsIn(w, b, whole), x.spec.keys)
		if err != nil {
			return part, err
		}
		only := part.only[b.first>>6:]
		for row := range scan.RowsOf(keys.valid) {
			own := kernel.Mix(uint64(keys.values[row])) >> 32 * uint64(classes) >> 32
			only[row>>6] |= kernel.Bit(own == uint64(class)) << (row & 63)
		}
		w.Release(mark)
		if err := cmp.Or(w.Err(), x.chargeMemory(w)); err != nil {
			return part, err
		}
	}
	part.events = kernel.Count(part.only)
	x.keys = codersOf(x.spec.keys)
	return part, nil
}

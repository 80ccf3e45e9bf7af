package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/kernel"
)

// denseGrouper aggregates in arrays instead of a hash table. Every term has an encoder, and their codes combine into one
// group code, like the indexes of a multidimensional array.
type denseGrouper struct {
	g            *grouper
	axes         []axis
	codes        int           // the number of group codes
	slots        []int32       // by code: the slot in the table, or -1 before its first use
	rows         []uint64      // by code: the row count, without the rows that counter has counted
	accumulators []accumulator // of each aggregate
	// counter is an accumulator that counts the rows of each code anyway, if there is one.
	counter *sumAccumulator

	missing []int   // scratch: codes whose slots are to be found
	zeros   []uint8 // the codes of a constant part
	one     [1]codedRows
	heads   codedRows  // a part without its repeats
	slotted *codedRows // the part for which listed and grouper.slots are valid
	listed  []uint32
}

// axis is one dimension of the group code. It contributes stride times a position below size.
type axis struct {
	*encoder
	bufs   *codeBufs
	size   int
	stride int
	folding
}

// folding is that of an axis on which many codes give the same term values, as the hours of a year do for hour(time). Such codes form
// one class, and the axis has one position for each class.
type folding struct {
	class []uint16 // by code; nil if it is not folded
	first []uint32 // by class: a representative code
}

// maxAccumulators bounds memory: this many accumulators may have the full size of a few megabytes. With more, each must be
// smaller.
const maxAccumulators = 16

// newDense returns a denseGrouper, or nil if a term has no encoder or there are too many group codes.
func (g *grouper) newDense() *denseGrouper {
	if !g.prog.allTermsEncoded() || g.prog.sets != nil && len(g.aggInputs) > maxAccumulators { // with sets, the values of all aggregates are held at once
		return nil
	}
	d := &denseGrouper{g: g}
	for _, k := range g.prog.encoders {
		d.axes = append(d.axes, axis{encoder: k, bufs: g.terms[k.terms[0]].bufs, size: k.codes})
	}
	limit := min(maxCodes, max(cheapCodes, g.prog.rows/rowsPerCode))
	limit = g.accumulatorLimit(limit)

	// Each bucket of time would have its group looked up alone, when its block comes.
	for i := range d.axes {
		if a := &d.axes[i]; len(g.terms) > 1 && a.time && a.codes > cheapCodes/4 {
			a.fold(g)
		}
	}
	// Fold one axis after another until the group codes fit.
	for i := 0; !d.layOut(limit); i++ {
		if i == len(d.axes) || len(d.axes) == 1 {
			return nil
		}
		d.axes[i].fold(g)
	}
	if !fastpath.On(fastpath.DenseGroups) {
		return nil
	}
	d.slots = slices.Repeat([]int32{-1}, d.codes)
	d.rows = make([]uint64, d.codes)
	for i := range g.aggInputs {
		d.accumulators = append(d.accumulators, d.newAccumulator(&g.aggInputs[i]))
	}
	return d
}

// accumulatorLimit scales a size limit down if there are more than maxAccumulators aggregates.
func (g *grouper) accumulatorLimit(size int) int {
	return size * maxAccumulators / max(len(g.aggInputs), maxAccumulators)
}

// layOut sets the strides of the axes. It returns false if there are more than limit group codes.
func (d *denseGrouper) layOut(limit int) bool {
	d.codes = 1
	for i := range d.axes {
		d.axes[i].stride = d.codes
		d.codes *= d.axes[i].size
		if d.codes > limit {
			return false
		}
	}
	return true
}

// fold computes the classes of an axis whose terms are all computed, if there are enough rows to repay that.
//
// It interns values that may occur in no row. So the statement must have several terms, or that would create groups, and an
// evaluation error just leaves the axis unfolded.
func (a *axis) fold(g *grouper) {
	if a.class != nil {
		return
	}
	if a.cond != nil || a.codes > g.prog.rows || slices.ContainsFunc(a.terms, func(i int) bool { return !a.needsEvaluation(g.terms[i].rowExpr) }) {
		return
	}
	if a.buckets == nil {
		a.computeClasses(g)
	} else if known, ok := a.buckets.foldings.Load(a.terms[0]); ok {
		a.folding = known.(folding)
	} else {
		a.computeClasses(g)
		a.buckets.foldings.Store(a.terms[0], a.folding)
	}
	if a.class != nil {
		a.size = len(a.first)
	}
}

func (a *axis) computeClasses(g *grouper) {
	if a.internAllComputed(g) != nil {
		return
	}
	var ordinals [][]int32
	for _, i := range a.terms {
		t := &g.terms[i]
		for code := range a.codes {
			if code < len(t.known) && t.known[code] > 0 {
				continue
			}
			if _, err := t.internCode(g, code); err != nil {
				return
			}
		}
		ordinals = append(ordinals, t.known)
	}
	a.setClasses(g, ordinals)
}

// setClasses gives the codes whose terms have the same ordinals one class.
func (a *axis) setClasses(g *grouper, ordinals [][]int32) {
	defer g.w.Release(g.w.Mark())
	codes := vector.Buffer[uint32](&g.w.Scratch, a.codes)
	for code := range codes {
		codes[code] = uint32(code)
	}
	var classes hashtable.Table[int32]
	defer classes.Free()
	numbers := scan.Sized(&g.slots, a.codes)
	_ = classes.Intern(hashtable.Memory{Spare: 4 * maxCodes}, numbers, ordinals, codes, &a.first) // only a charge can fail
	if classes.Len() == a.codes {
		a.first = nil
		return
	}

	a.class = make([]uint16, a.codes)
	for code, number := range numbers {
		a.class[code] = uint16(number)
	}
}

// positions returns the positions on the axis for the selected rows (nil selects all).
func (a *axis) positions(w *eval.Worker, s *eval.Source, rows []uint64) ([]codedRows, error) {
	parts, err := a.encode(w, s, rows, a.bufs)
	if a.class == nil || err != nil {
		return parts, err
	}
	for i := range parts {
		switch part := &parts[i]; {
		case part.u8 != nil:
			*part = codedRows{mask: part.mask, u16: classesOf(&a.bufs.flat, a.class[part.offset:], part.u8)}
		case part.u16 != nil:
			*part = codedRows{mask: part.mask, u16: classesOf(&a.bufs.flat, a.class[part.offset:], part.u16)}
		case rowsIn(s, part) > 0:
			part.offset = int(a.class[part.offset])
		}
	}
	return parts, nil
}

// classesOf maps codes to classes. Unselected rows may have garbage codes, and get an arbitrary class.
func classesOf[C aggregate.Code](buf *[]uint16, class []uint16, codes []C) []uint16 {
	out := scan.Sized(buf, len(codes))
	kernel.Take(out, class, codes)
	return out
}

// add groups the rows of a source.
func (d *denseGrouper) add(s *eval.Source, rows []uint64) error {
	w := d.g.w
	if kernel.Count(rows) == s.Len() {
		rows = nil
	}
	if d.countsOnlyRegions() {
		return d.withConditionMasks(s, rows, 0, len(d.axes), func(masks [][]uint64) {
			countRegions(&w.Stack, d.rows, masks, rows, s.Len())
		})
	}
	if d.g.prog.sets != nil {
		return d.addSets(s, rows)
	}
	parts, err := d.encode(s, rows)
	if err != nil {
		return err
	}
	d.begin(s, parts)
	for _, acc := range d.accumulators { // one after the other, so that the values of each are still in the CPU cache
		mark := w.Mark()
		err = acc.begin(s, rows)
		if err == nil {
			err = d.addParts(acc, s, parts)
		}
		acc.end()
		w.Release(mark)
		if err != nil {
			return err
		}
	}
	return nil
}

// addSets groups the rows of a source by the sets that they are in. The values of the aggregates are read once for all sets.
func (d *denseGrouper) addSets(s *eval.Source, rows []uint64) (err error) {
	for _, acc := range d.accumulators {
		defer acc.end()
		if err := acc.begin(s, rows); err != nil {
			return err
		}
	}
	var others []uint16
	if len(d.axes) > 1 {
		others, err = d.combine(s, rows)
		if err != nil {
			return err
		}
	}
	stride := d.axes[slices.IndexFunc(d.axes, func(a axis) bool { return a.sets != nil })].stride
	return d.g.prog.sets.each(d.g.w, s, rows, func(set int, rows []uint64) (err error) {
		d.one[0] = codedRows{mask: rows, u16: others, offset: set * stride}
		d.begin(s, d.one[:])
		for i := 0; i < len(d.accumulators) && err == nil; i++ {
			err = d.addParts(d.accumulators[i], s, d.one[:])
		}
		return err
	})
}

// countsOnlyRegions reports whether the statement only counts rows by a few two-valued conditions; see countRegions.
func (d *denseGrouper) countsOnlyRegions() bool {
	if n := len(d.axes); n == 0 || n > maxRegions || n != d.bitAxes(0) {
		return false
	}
	for _, acc := range d.accumulators {
		if _, ok := acc.(*rowsAccumulator); !ok {
			return false
		}
	}
	return true
}

// begin counts the rows of new parts, unless an accumulator does.
func (d *denseGrouper) begin(s *eval.Source, parts []codedRows) {
	d.slotted = nil
	for i := 0; i < len(parts) && d.counter == nil; i++ {
		if n := rowsIn(s, &parts[i]); n > 0 {
			countByCode(d.rows, &parts[i], n)
		}
	}
}

func (d *denseGrouper) addParts(acc accumulator, s *eval.Source, parts []codedRows) (err error) {
	defer d.g.w.Release(d.g.w.Mark())
	for i := 0; i < len(parts) && err == nil; i++ {
		if n := rowsIn(s, &parts[i]); n > 0 {
			err = acc.add(s, &parts[i], n)
		}
	}
	return err
}

// encode returns the group codes of the selected rows.
func (d *denseGrouper) encode(s *eval.Source, rows []uint64) (_ []codedRows, err error) {
	part := &d.one[0]
	*part = (codedRows{mask: rows})
	switch {
	case len(d.axes) == 0:
	case len(d.axes) == 1:
		return d.axes[0].positions(d.g.w, s, rows)
	case len(d.axes) == d.bitAxes(0) && len(d.axes) <= 8:
		part.u8 = scan.Sized(&d.g.bytes, s.Len())
		err = d.withConditionMasks(s, rows, 0, len(d.axes), func(masks [][]uint64) { aggregate.CodesOfBits(part.u8, masks) })
	default:
		part.u16, err = d.combine(s, rows)
	}
	return d.one[:], err
}

// combine returns the group code of each row, without the axis of a plan.InSets.
func (d *denseGrouper) combine(s *eval.Source, rows []uint64) ([]uint16, error) {
	combined := scan.Sized(&d.g.combined, s.Len())
	clear(combined)
	for i := 0; i < len(d.axes); {
		a := &d.axes[i]
		// Up to eight adjacent conditions are transposed from bitmaps into one byte for each row.
		if n := min(d.bitAxes(i), 8); n > 0 {
			codes := scan.Sized(&d.g.bytes, s.Len())
			if err := d.withConditionMasks(s, rows, i, n, func(masks [][]uint64) { aggregate.CodesOfBits(codes, masks) }); err != nil {
				return nil, err
			}
			kernel.AddCodes8(combined, codes, uint16(a.stride), 0)
			i += n
			continue
		}
		if a.sets == nil {
			parts, err := a.positions(d.g.w, s, rows)
			if err != nil {
				return nil, err
			}
			combine(combined, parts, a.stride)
		}
		i++
	}
	return combined, nil
}

// bitAxes returns the number of consecutive two-valued conditions, starting at axis from.
func (d *denseGrouper) bitAxes(from int) int {
	n := 0
	for from+n < len(d.axes) && d.axes[from+n].cond != nil && d.axes[from+n].cond.whenFalse == nil {
		n++
	}
	return n
}

// withConditionMasks evaluates the conditions of n axes and calls f with their bitmaps.
func (d *denseGrouper) withConditionMasks(s *eval.Source, rows []uint64, from, n int, f func(masks [][]uint64)) error {
	w := d.g.w
	defer w.Release(w.Mark())
	rows = rowsOrAll(w, s, rows)
	var masks [8][]uint64
	for i := range n {
		masks[i] = w.Words(s.Len())
		if err := d.axes[from+i].cond.whenTrue.Eval(w, s, rows, masks[i]); err != nil {
			return err
		}
	}
	f(masks[:n])
	return nil
}

// slot returns the slot of a code's group.
func (d *denseGrouper) slot(code int) (int32, error) {
	if d.slots[code] >= 0 {
		return d.slots[code], nil
	}
	err := d.findSlots([]int{code})
	return d.slots[code], err
}

// findSlots finds or creates the groups of at most slotBatch codes, each of which must occur in a row.
func (d *denseGrouper) findSlots(codes []int) error {
	g := d.g
	ordinals, err := g.ordinalBuffers(len(codes))
	if err != nil {
		return err
	}
	var buf [slotBatch]int
	axisCodes := buf[:len(codes)]

	// Split each group code into its axes, and intern the term values that these stand for.
	for i := range d.axes {
		a := &d.axes[i]
		for k, code := range codes {
			axisCodes[k] = int(uint32(code) / uint32(a.stride) % uint32(a.size))
			if a.class != nil {
				axisCodes[k] = int(a.first[axisCodes[k]])
			}
		}
		for _, term := range a.terms {
			if err := g.terms[term].internCodes(g, ordinals[term], axisCodes); err != nil {
				return err
			}
		}
	}
	slots, err := g.table.Slots(g.found[:len(codes)], ordinals, batchRows[:len(codes)])
	for k := 0; k < len(codes) && err == nil; k++ {
		d.slots[codes[k]] = slots[k]
	}
	return err
}

// slotBatch is the number of slots that are looked up at once.
const slotBatch = 256

// batchRows is the selection vector of a full batch: 0, 1, 2 and so on.
var batchRows = func() (all [slotBatch]uint32) {
	for i := range all {
		all[i] = uint32(i)
	}
	return all
}()

// slotsOf returns the rows of a part and their slots, which are valid until the next part.
func (d *denseGrouper) slotsOf(s *eval.Source, part *codedRows) (_ selection, slots []int32, err error) {
	g := d.g
	slots = scan.Sized(&g.slots, s.Len())
	if d.slotted == part {
		return selection{rowsOrAll(g.w, s, part.mask), d.listed}, slots, nil
	}
	rows := g.selected(s, part.mask, &g.list)
	d.slotted = part
	d.listed = rows.list
	switch {
	case part.u8 != nil:
		err = gatherSlots(d, slots, part.u8, part.offset, rows.list)
	case part.u16 != nil:
		err = gatherSlots(d, slots, part.u16, part.offset, rows.list)
	default:
		var slot int32
		slot, err = d.slot(part.offset)
		for _, row := range rows.list {
			slots[row] = slot
		}
	}
	return rows, slots, err
}

// gatherSlots maps the rows' codes to slots. For each batch it resolves the missing codes together, and then repeats the
// lookup.
func gatherSlots[C aggregate.Code](d *denseGrouper, slots []int32, codes []C, offset int, rows []uint32) error {
	const pending = -2
	known := d.slots[offset:]
	if d.counter == nil && len(d.slots) <= len(rows) { // each block brings new days, so resolving them first saves two passes
		if err := d.findCounted(); err != nil {
			return err
		}
	}
	for batch := range slices.Chunk(rows, codeBatch) {
		if translateRows(slots, known, codes, batch, 0) {
			continue
		}
		d.missing = d.missing[:0]
		for _, row := range batch {
			if known[codes[row]] == -1 {
				known[codes[row]] = pending
				d.missing = append(d.missing, offset+int(codes[row]))
			}
		}
		if err := d.findAll(d.missing); err != nil {
			return err
		}
		translateRows(slots, known, codes, batch, 0)
	}
	return nil
}

// findAll is findSlots of any number of codes.
func (d *denseGrouper) findAll(codes []int) error {
	for subset := range slices.Chunk(codes, slotBatch) {
		if err := d.findSlots(subset); err != nil {
			return err
		}
	}
	return nil
}

// findCounted finds the slots of all codes that have rows.
func (d *denseGrouper) findCounted() error {
	d.missing = d.missing[:0]
	for code, n := range d.rows {
		if n > 0 && d.slots[code] < 0 {
			d.missing = append(d.missing, code)
		}
	}
	return d.findAll(d.missing)
}

// flush hands the accumulators to the table.
func (d *denseGrouper) flush() error {
	for code := 0; code < len(d.rows) && d.counter != nil; code++ {
		d.rows[code] += d.counter.sums[code].N
	}
	if err := d.findCounted(); err != nil {
		return err
	}
	for _, acc := range d.accumulators {
		for code, n := range d.rows {
			if n == 0 {
				continue
			}
			if err := acc.flush(code, d.slots[code]); err != nil {
				return err
			}
		}
	}
	return nil
}

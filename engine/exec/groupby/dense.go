package groupby

import (
	"encoding/binary"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
)

// dense counts groups by codes: every term of GROUP BY has a coder, and the combinations are so few that a
// total is a table with a place for each. Rows of a source come as strips.
type dense struct {
	g            *grouper
	axes         []axis
	codes        int           // combinations
	slots        []int32       // of each code in the aggregate.Table, −1 before its first use
	rows         []uint64      // of each code, but for those that counter has
	accumulators []accumulator // of each total
	// counter is an accumulator that counts the rows of each code anyway, if there is one.
	counter *sumAccumulator

	missing []int // scratch: codes whose slots are to be found
	one     [1]strip
	slotted *strip // the strip whose rows are listed, with their slots in the grouper's
	listed  []uint32
}

// axis is a coder's part in the combined code.
type axis struct {
	*coder
	bufs   *codeBufs
	size   int
	stride int
	// A coder is folded if it has far more codes than its terms have values, as the hours of a year have for hour(time). The
	// codes with the same values are then one class, and the axis has a place for each class.
	class []uint16 // by code; nil if it is not folded
	first []int    // by class: a code
}

// maxAccumulators bounds the memory of the tables: each takes about a megabyte.
const maxAccumulators = 16

// newDense returns the dense way of a run; nil if a term has no coder, or there are too many combinations.
func (g *grouper) newDense() *dense {
	if !g.prog.coded() || len(g.feeds) > maxAccumulators {
		return nil
	}
	d := &dense{g: g}
	for _, k := range g.prog.coders {
		d.axes = append(d.axes, axis{coder: k, bufs: g.terms[k.terms[0]].bufs, size: k.codes})
	}
	most := min(maxCodes, max(fewCodes, g.prog.rows/rowsForCode))
	for i := 0; !d.layOut(most); i++ {
		if i == len(d.axes) || len(d.axes) == 1 {
			return nil
		}
		d.axes[i].fold(g)
	}
	d.slots, d.rows = slices.Repeat([]int32{-1}, d.codes), make([]uint64, d.codes)
	for i := range g.feeds {
		d.accumulators = append(d.accumulators, d.newAccumulator(&g.feeds[i]))
	}
	return d
}

// layOut gives the axes their strides; false if there are more than most combinations.
func (d *dense) layOut(most int) bool {
	d.codes = 1
	for i := range d.axes {
		d.axes[i].stride = d.codes
		if d.codes *= d.axes[i].size; d.codes > most {
			return false
		}
	}
	return true
}

// fold finds the classes of an axis whose terms are all computed, if there are rows enough to pay for that. The statement must have
// several terms: values are numbered that no row may have. For the same reason an error only leaves the axis as it is.
func (a *axis) fold(g *grouper) {
	if a.cond != nil || a.codes > g.prog.rows || slices.ContainsFunc(a.terms, func(i int) bool { return !a.evaluates(g.terms[i].rowExpr) }) {
		return
	}
	if a.numberAllComputed(g) != nil {
		return
	}
	class, classes := make([]uint16, a.codes), map[string]uint16{}
	var first []int
	var numbers []byte
	for code := range class {
		numbers = numbers[:0]
		for _, i := range a.terms {
			n, err := g.terms[i].ofCode(g, code)
			if err != nil {
				return
			}
			numbers = binary.LittleEndian.AppendUint32(numbers, uint32(n))
		}
		c, ok := classes[string(numbers)]
		if !ok {
			c, first = uint16(len(first)), append(first, code)
			classes[string(numbers)] = c
		}
		class[code] = c
	}
	a.class, a.first, a.size = class, first, len(first)
}

// places returns the places on the axis of rows (nil: all) of a source.
func (a *axis) places(w *eval.Worker, s *eval.Source, rows []uint64) ([]strip, error) {
	strips, err := a.strips(w, s, rows, a.bufs)
	if a.class == nil || err != nil {
		return strips, err
	}
	for i := range strips {
		switch st := &strips[i]; {
		case st.u8 != nil:
			*st = strip{mask: st.mask, u16: classesOf(&a.bufs.flat, a.class[st.off:], st.u8)}
		case st.u16 != nil:
			*st = strip{mask: st.mask, u16: classesOf(&a.bufs.flat, a.class[st.off:], st.u16)}
		case rowsIn(s, st) > 0:
			st.off = int(a.class[st.off])
		}
	}
	return strips, nil
}

// classesOf returns the classes of codes. What stands in the place of a row that has no code gets any.
func classesOf[C aggregate.Code](buf *[]uint16, class []uint16, codes []C) []uint16 {
	out := scan.Sized(buf, len(codes))
	for i, c := range codes {
		if int(c) < len(class) {
			out[i] = class[c]
		}
	}
	return out
}

// add groups the rows of a source.
func (d *dense) add(s *eval.Source, rows []uint64) error {
	w := d.g.w
	if kernel.Count(rows) == s.Len() {
		rows = nil
	}
	if d.onlyRegions() {
		return d.transpose(s, rows, 0, len(d.axes), func(masks [][]uint64) {
			countRegions(&w.Stack, d.rows, masks, rows, s.Len())
		})
	}
	if d.g.prog.sets != nil {
		return d.addSets(s, rows)
	}
	strips, err := d.stripsOf(s, rows)
	if err != nil {
		return err
	}
	d.begin(s, strips)
	for _, l := range d.accumulators { // one after the other, so that the values of each are still in the processor's cache
		mark := w.Mark()
		if err = l.begin(s, rows); err == nil {
			err = d.addStrips(l, s, strips)
		}
		l.end()
		if w.Release(mark); err != nil {
			return err
		}
	}
	return nil
}

// addSets groups the rows of a source by the sets that they are in. The values of the totals are read once for all sets.
func (d *dense) addSets(s *eval.Source, rows []uint64) (err error) {
	for _, l := range d.accumulators {
		defer l.end()
		if err := l.begin(s, rows); err != nil {
			return err
		}
	}
	var others []uint16
	if len(d.axes) > 1 {
		if others, err = d.combine(s, rows); err != nil {
			return err
		}
	}
	stride := d.axes[slices.IndexFunc(d.axes, func(a axis) bool { return a.sets != nil })].stride
	return d.g.prog.sets.each(d.g.w, s, rows, func(set int, rows []uint64) (err error) {
		d.one[0] = strip{mask: rows, u16: others, off: set * stride}
		d.begin(s, d.one[:])
		for i := 0; i < len(d.accumulators) && err == nil; i++ {
			err = d.addStrips(d.accumulators[i], s, d.one[:])
		}
		return err
	})
}

// onlyRegions says whether rows are counted by few conditions, and nothing else is asked of them.
func (d *dense) onlyRegions() bool {
	if n := len(d.axes); n == 0 || n > maxRegions || n != d.bitAxes(0) {
		return false
	}
	for _, l := range d.accumulators {
		if _, ok := l.(*rowsAccumulator); !ok {
			return false
		}
	}
	return true
}

// begin takes up new strips, and counts their rows unless an accumulator does.
func (d *dense) begin(s *eval.Source, strips []strip) {
	d.slotted = nil
	for i := 0; i < len(strips) && d.counter == nil; i++ {
		if n := rowsIn(s, &strips[i]); n > 0 {
			countStrip(d.rows, &strips[i], n)
		}
	}
}

func (d *dense) addStrips(l accumulator, s *eval.Source, strips []strip) (err error) {
	defer d.g.w.Release(d.g.w.Mark())
	for i := 0; i < len(strips) && err == nil; i++ {
		if n := rowsIn(s, &strips[i]); n > 0 {
			err = l.add(s, &strips[i], n)
		}
	}
	return err
}

// stripsOf returns the combined codes of the rows of a source.
func (d *dense) stripsOf(s *eval.Source, rows []uint64) (_ []strip, err error) {
	st := &d.one[0]
	switch *st = (strip{mask: rows}); {
	case len(d.axes) == 0:
	case len(d.axes) == 1:
		return d.axes[0].places(d.g.w, s, rows)
	case len(d.axes) == d.bitAxes(0) && len(d.axes) <= 8:
		st.u8 = scan.Sized(&d.g.bytes, s.Len())
		err = d.transpose(s, rows, 0, len(d.axes), func(masks [][]uint64) { aggregate.CodesOfBits(st.u8, masks) })
	default:
		st.u16, err = d.combine(s, rows)
	}
	return d.one[:], err
}

// combine returns one code for each row of a source: that of all terms, but for sets.
func (d *dense) combine(s *eval.Source, rows []uint64) ([]uint16, error) {
	combined := scan.Sized(&d.g.combined, s.Len())
	clear(combined)
	for i := 0; i < len(d.axes); {
		a := &d.axes[i]
		if n := min(d.bitAxes(i), 8); n > 0 {
			codes := scan.Sized(&d.g.bytes, s.Len())
			if err := d.transpose(s, rows, i, n, func(masks [][]uint64) { aggregate.CodesOfBits(codes, masks) }); err != nil {
				return nil, err
			}
			kernel.AddCodes8(combined, codes, uint16(a.stride), 0)
			i += n
			continue
		}
		if a.sets == nil {
			strips, err := a.places(d.g.w, s, rows)
			if err != nil {
				return nil, err
			}
			combine(combined, strips, a.stride)
		}
		i++
	}
	return combined, nil
}

// bitAxes returns how many axes, from one on, are conditions that are never unknown.
func (d *dense) bitAxes(from int) int {
	n := 0
	for from+n < len(d.axes) && d.axes[from+n].cond != nil && d.axes[from+n].cond.no == nil {
		n++
	}
	return n
}

// transpose evaluates n conditions over the rows of a source.
func (d *dense) transpose(s *eval.Source, rows []uint64, from, n int, f func(masks [][]uint64)) error {
	w := d.g.w
	defer w.Release(w.Mark())
	rows = rowsOr(w, s, rows)
	var masks [8][]uint64
	for i := range n {
		masks[i] = w.Words(s.Len())
		if err := d.axes[from+i].cond.yes.Eval(w, s, rows, masks[i]); err != nil {
			return err
		}
	}
	f(masks[:n])
	return nil
}

// slot returns the slot of a code's group.
func (d *dense) slot(code int) (int32, error) {
	if d.slots[code] >= 0 {
		return d.slots[code], nil
	}
	err := d.findSlots([]int{code})
	return d.slots[code], err
}

// findSlots finds the slots of at most slotStride codes that rows have.
func (d *dense) findSlots(codes []int) error {
	g := d.g
	numbers, err := g.termNumbers(len(codes))
	if err != nil {
		return err
	}
	var room [slotStride]int
	own := room[:len(codes)]
	for i := range d.axes {
		a := &d.axes[i]
		for k, code := range codes {
			own[k] = int(uint32(code) / uint32(a.stride) % uint32(a.size))
			if a.class != nil {
				own[k] = a.first[own[k]]
			}
		}
		for _, term := range a.terms {
			if err := g.terms[term].numberCodes(g, numbers[term], own); err != nil {
				return err
			}
		}
	}
	slots, err := g.table.Slots(g.found[:len(codes)], numbers, places[:len(codes)])
	for k := 0; k < len(codes) && err == nil; k++ {
		d.slots[codes[k]] = slots[k]
	}
	return err
}

// slotStride is how many slots are looked for at once.
const slotStride = 256

// places lists the places of a stride.
var places = func() (all [slotStride]uint32) {
	for i := range all {
		all[i] = uint32(i)
	}
	return all
}()

// slotsOf returns the rows of a strip and their slots, which last until the next strip.
func (d *dense) slotsOf(s *eval.Source, st *strip) (_ selection, slots []int32, err error) {
	g := d.g
	slots = scan.Sized(&g.slots, s.Len())
	if d.slotted == st {
		return selection{rowsOr(g.w, s, st.mask), d.listed}, slots, nil
	}
	rows := g.selected(s, st.mask, &g.list)
	d.slotted, d.listed = st, rows.list
	switch {
	case st.u8 != nil:
		err = gatherSlots(d, slots, st.u8, st.off, rows.list)
	case st.u16 != nil:
		err = gatherSlots(d, slots, st.u16, st.off, rows.list)
	default:
		var slot int32
		slot, err = d.slot(st.off)
		for _, row := range rows.list {
			slots[row] = slot
		}
	}
	return rows, slots, err
}

// gatherSlots sets the slots of rows by their codes. Those of a stride of rows that are not known yet are found together, and the
// stride is then gone over again.
func gatherSlots[C aggregate.Code](d *dense, slots []int32, codes []C, off int, rows []uint32) error {
	const sought = -2
	known := d.slots[off:]
	if d.counter == nil && len(d.slots) <= len(rows) { // each block has days of its own, which would cost two more passes
		if err := d.findCounted(); err != nil {
			return err
		}
	}
	for stride := range slices.Chunk(rows, codeStride) {
		if lookUpSlots(slots, known, codes, stride) {
			continue
		}
		d.missing = d.missing[:0]
		for _, row := range stride {
			if known[codes[row]] == -1 {
				known[codes[row]] = sought
				d.missing = append(d.missing, off+int(codes[row]))
			}
		}
		if err := d.findAll(d.missing); err != nil {
			return err
		}
		lookUpSlots(slots, known, codes, stride)
	}
	return nil
}

// lookUpSlots sets the slots of rows to those of their codes, and says whether all of these are known.
func lookUpSlots[C aggregate.Code](slots, known []int32, codes []C, rows []uint32) bool {
	all := int32(0)
	for _, row := range rows {
		slot := known[codes[row]]
		slots[row] = slot
		all |= slot
	}
	return all >= 0
}

// findAll is findSlots of any number of codes.
func (d *dense) findAll(codes []int) error {
	for some := range slices.Chunk(codes, slotStride) {
		if err := d.findSlots(some); err != nil {
			return err
		}
	}
	return nil
}

// findCounted finds the slots of all codes that have rows.
func (d *dense) findCounted() error {
	d.missing = d.missing[:0]
	for code, n := range d.rows {
		if n > 0 && d.slots[code] < 0 {
			d.missing = append(d.missing, code)
		}
	}
	return d.findAll(d.missing)
}

// flush hands the accumulators to the table.
func (d *dense) flush() error {
	for code := 0; code < len(d.rows) && d.counter != nil; code++ {
		d.rows[code] += d.counter.sums[code].N
	}
	if err := d.findCounted(); err != nil {
		return err
	}
	for _, l := range d.accumulators {
		for code, n := range d.rows {
			if n == 0 {
				continue
			}
			if err := l.flush(code, d.slots[code]); err != nil {
				return err
			}
		}
	}
	return nil
}

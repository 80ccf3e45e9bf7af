package grouped

import (
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/group"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// dense counts groups by codes: every term of GROUP BY has a coder, and the combinations are so few that a
// total is a table with a place for each. Rows of a source come as strips; where one has no codes (a column
// whose texts became too many), the source is grouped row by row.
type dense struct {
	g      *grouper
	keys   []*coder
	stride []int
	codes  int      // combinations
	slots  []int32  // of each code in the group.Table, −1 before its first use
	rows   []uint64 // of each code
	lanes  []lane   // of each total

	strips   []strip
	bufs     []codeBufs // of each key
	combined []uint16
	bytes    []uint8
}

// maxLanes bounds the memory of the tables: each takes about a megabyte.
const maxLanes = 16

// codersOf returns the coders of a grouped statement, or nil if a term has none or there are too many
// combinations.
func (c compiler) codersOf(q *plan.Query, g *grouping) ([]*coder, error) {
	if len(q.Totals) > maxLanes {
		return nil, nil
	}
	most := maxCodes
	for i := range q.Totals {
		if group.ByContact(&q.Totals[i]) && q.From != 0 {
			most = maxSeen
		}
	}
	keys := make([]*coder, 0, len(q.Group)) // not nil, also where there are no terms
	codes := 1
	for i, x := range q.Group {
		k, err := c.termCoder(x, i, g)
		if k == nil || err != nil {
			return nil, err
		}
		if codes *= k.codes; codes > most {
			return nil, nil
		}
		keys = append(keys, k)
	}
	return keys, nil
}

// termCoder returns the coder of a term of GROUP BY, nil if it has none.
func (c compiler) termCoder(x plan.Expr, i int, g *grouping) (*coder, error) {
	if _, ok := x.(*plan.InSets); ok {
		return &coder{typ: x.Type(), lo: 1, codes: len(g.sets.conds), sets: g.sets}, nil
	}
	// A condition has two or three codes, where by its column it would have those of all the column's values.
	if k, err := c.condCoder(x); k != nil || err != nil {
		return k, err
	}
	return c.coder(x, &g.keys[i]), nil
}

func newDense(g *grouper, keys []*coder) *dense {
	d := &dense{g: g, keys: keys, codes: 1, stride: make([]int, len(keys)), bufs: make([]codeBufs, len(keys))}
	for i, k := range keys {
		d.bufs[i].chunk = -1
		d.stride[i] = d.codes
		d.codes *= k.codes
	}
	d.slots = make([]int32, d.codes)
	for i := range d.slots {
		d.slots[i] = -1
	}
	d.rows = make([]uint64, d.codes)
	for i := range g.prog.Query().Totals {
		d.lanes = append(d.lanes, d.newLane(i))
	}
	return d
}

// add groups the rows of a source; false if it has to be done row by row.
func (d *dense) add(s *eval.Source, rows []uint64) (bool, error) {
	w := d.g.w
	defer w.Release(w.Mark())
	if kernel.Count(rows) == s.Len() {
		rows = nil
	}
	if k := d.g.prog.groups.sets; k != nil {
		return d.addSets(k, s, rows)
	}
	if d.onlyRegions() {
		return true, d.transpose(s, rows, 0, len(d.keys), func(masks [][]uint64) {
			countRegions(&w.Stack, d.rows, masks, rows, s.Len())
		})
	}
	strips, ok, err := d.stripsOf(s, rows)
	if !ok || err != nil {
		return ok, err
	}
	err = d.around(s, rows, func() error {
		for i := range strips {
			if err := d.addStrip(s, &strips[i]); err != nil {
				return err
			}
		}
		return nil
	})
	return true, err
}

// onlyRegions says whether rows are counted by few conditions, and nothing else is asked of them.
func (d *dense) onlyRegions() bool {
	if n := len(d.keys); n == 0 || n > maxRegions || n != d.bitKeys(0) {
		return false
	}
	for _, l := range d.lanes {
		if _, ok := l.(*rowsLane); !ok {
			return false
		}
	}
	return true
}

// around calls add between the beginning and the end of a source.
func (d *dense) around(s *eval.Source, rows []uint64, add func() error) error {
	for _, l := range d.lanes {
		if err := l.begin(s, rows); err != nil {
			return err
		}
	}
	if err := add(); err != nil {
		return err
	}
	for _, l := range d.lanes {
		l.end()
	}
	return nil
}

func (d *dense) addStrip(s *eval.Source, st *strip) error {
	n := rowsIn(s, st)
	if n == 0 {
		return nil
	}
	countStrip(d.rows, s, st, n)
	for _, l := range d.lanes {
		if err := l.add(s, st, n); err != nil {
			return err
		}
	}
	return nil
}

// rowsIn returns how many rows a strip has.
func rowsIn(s *eval.Source, st *strip) int {
	if st.mask == nil {
		return s.Len()
	}
	return kernel.Count(st.mask)
}

// countStrip counts the rows of each code of a strip that has n of them.
func countStrip(rows []uint64, _ *eval.Source, st *strip, n int) {
	switch {
	case st.hist != nil:
		rows = rows[st.off:]
		for code, n := range st.hist[:min(len(st.hist), len(rows))] { // codes are below len(rows)
			rows[code] += uint64(n)
		}
	case st.u8 != nil:
		group.CountCodes(rows[st.off:], st.u8, st.mask)
	case st.u16 != nil:
		group.CountCodes(rows[st.off:], st.u16, st.mask)
	default:
		rows[st.off] += uint64(n)
	}
}

// stripsOf returns the combined codes of the rows of a source.
func (d *dense) stripsOf(s *eval.Source, rows []uint64) (_ []strip, ok bool, err error) {
	d.strips = d.strips[:0]
	switch {
	case len(d.keys) == 0:
		d.strips = append(d.strips, strip{mask: rows})
		return d.strips, true, nil
	case len(d.keys) == 1:
		d.strips, ok, err = d.keys[0].strips(d.g.w, s, rows, &d.bufs[0], d.strips)
		return d.strips, ok, err
	case len(d.keys) == d.bitKeys(0) && len(d.keys) <= 8:
		codes := scan.Sized(&d.bytes, s.Len())
		err = d.transpose(s, rows, 0, len(d.keys), func(masks [][]uint64) { group.CodesOfBits(codes, masks) })
		d.strips = append(d.strips, strip{mask: rows, u8: codes})
		return d.strips, true, err
	}
	combined, ok, err := d.combine(s, rows)
	d.strips = append(d.strips[:0], strip{mask: rows, u16: combined})
	return d.strips, ok, err
}

// combine returns one code for each row of a source: that of all terms, but for sets.
func (d *dense) combine(s *eval.Source, rows []uint64) ([]uint16, bool, error) {
	combined := scan.Sized(&d.combined, s.Len())
	clear(combined)
	for i := 0; i < len(d.keys); {
		if n := min(d.bitKeys(i), 8); n > 1 {
			codes, stride := scan.Sized(&d.bytes, s.Len()), d.stride[i]
			err := d.transpose(s, rows, i, n, func(masks [][]uint64) { group.CodesOfBits(codes, masks) })
			if err != nil {
				return nil, false, err
			}
			group.AddCodes(combined, codes, 0, stride, nil)
			i += n
			continue
		}
		if k := d.keys[i]; k.sets == nil {
			strips, ok, err := k.strips(d.g.w, s, rows, &d.bufs[i], d.strips[:0])
			if d.strips = strips; !ok || err != nil {
				return nil, ok, err
			}
			for j := range d.strips {
				combine(combined, &d.strips[j], d.stride[i])
			}
		}
		i++
	}
	return combined, true, nil
}

// bitKeys returns how many terms, from one on, are conditions that are never unknown.
func (d *dense) bitKeys(from int) int {
	n := 0
	for from+n < len(d.keys) && d.keys[from+n].cond != nil && d.keys[from+n].cond.no == nil {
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
		if err := d.keys[from+i].cond.yes.Eval(w, s, rows, masks[i]); err != nil {
			return err
		}
	}
	f(masks[:n])
	return nil
}

func combine(combined []uint16, st *strip, stride int) {
	switch {
	case st.u8 != nil:
		group.AddCodes(combined, st.u8, st.off, stride, st.mask)
	case st.u16 != nil:
		group.AddCodes(combined, st.u16, st.off, stride, st.mask)
	case st.off > 0:
		group.AddCode(combined, st.off*stride, st.mask)
	}
}

// slot returns the slot of a code's group.
func (d *dense) slot(code int) (int32, error) {
	if s := d.slots[code]; s >= 0 {
		return s, nil
	}
	slot, err := d.newSlot(code, d.g.table.Slot)
	d.slots[code] = slot
	return slot, err
}

// newSlot makes the key of a code's group and has the slot made or found.
func (d *dense) newSlot(code int, slot func([]byte) (int32, error)) (int32, error) {
	key, rest := d.g.key[:0], code
	for _, k := range d.keys {
		var err error
		if key, err = k.appendKey(key, rest%k.codes); err != nil {
			return 0, err
		}
		rest /= k.codes
	}
	d.g.key = key
	return slot(key)
}

// distinct says whether no two codes stand for one group.
func (d *dense) distinct() bool {
	for _, k := range d.keys {
		if k.expr != nil {
			return false
		}
	}
	return true
}

// flush hands the tables to the groups.
func (d *dense) flush() error {
	used := 0
	for _, n := range d.rows {
		if n > 0 {
			used++
		}
	}
	slot := d.slot
	if d.g.alone && d.g.table.Len() == 0 && d.distinct() {
		d.g.table.Room(used)
		slot = func(code int) (int32, error) { return d.newSlot(code, d.g.table.Append) }
	} else {
		d.g.table.Expect(used)
	}
	for code, n := range d.rows {
		if n > 0 {
			if err := d.flushCode(code, slot); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *dense) flushCode(code int, slotOf func(int) (int32, error)) error {
	slot, err := slotOf(code)
	if err != nil {
		return err
	}
	for _, l := range d.lanes {
		if err := l.flush(code, slot); err != nil {
			return err
		}
	}
	return nil
}

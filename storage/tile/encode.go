package tile

import (
	"fmt"
	"math"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// values is one property of a batch as 64-bit numbers: integers as they are, floats as bits, texts and
// sets as codes.
type values struct {
	slot uint16
	kind schema.Kind
	v    []int64
	ok   []uint8 // 1 where not null, 0 else; nil if no value is null
}

// valueMemory is room for the values of one Append after the other. nil stands for the heap.
type valueMemory struct {
	all  []int64
	used int // may be beyond all, which then grows at the next reset
}

// maxValueMemory is how many values a valueMemory keeps room for: those of a load's entry, twice.
const maxValueMemory = 256 << 10

func (m *valueMemory) reset() {
	if size := min(m.used, maxValueMemory); size > len(m.all) {
		m.all = make([]int64, size)
	}
	m.used = 0
}

// zeros returns n values that are valid until reset.
func (m *valueMemory) zeros(n int) []int64 {
	if m == nil {
		return make([]int64, n)
	}
	m.used += n
	if m.used > len(m.all) {
		return make([]int64, n)
	}
	v := m.all[m.used-n : m.used : m.used]
	clear(v)
	return v
}

// encode appends the columns of a batch to out. Texts that are new are added to the dictionary at once: it is
// shared, append-only and no part of the state, so an aborted change leaves them there.
func (tx *Tx) encode(out []values, info *typeInfo, b *Batch, mem *valueMemory) ([]values, error) {
	for i := range b.Props {
		col := &b.Props[i]
		slot, ok := info.slot(schema.PropID(col.ID))
		if !ok {
			return nil, fmt.Errorf("event type %d has no property %d: the change is older or newer than the shard's schema", info.id, col.ID)
		}
		p := &info.props[slot]
		if p.typ != col.Type {
			return nil, fmt.Errorf("property %d of event type %d is %v, the change holds %v", col.ID, info.id, p.typ, col.Type)
		}
		if p.exhausted() {
			return nil, fmt.Errorf("property %d of event type %d has had as many different values as a shard can hold: drop it and add it anew", col.ID, info.id)
		}
		out = append(out, values{slot: uint16(slot), kind: p.typ.Kind})
		if err := out[len(out)-1].read(p, col, len(b.Rows), mem); err != nil {
			return nil, fmt.Errorf("property %d of event type %d: %w", col.ID, info.id, err)
		}
		if p.outgrown() && !slices.Contains(tx.grown, info.id) {
			tx.grown = append(tx.grown, info.id)
		}
	}
	return out, nil
}

// slot returns the place of a property that was not dropped.
func (t *typeInfo) slot(id schema.PropID) (int, bool) {
	for i := range t.props {
		if t.props[i].id == id && !t.props[i].dropped {
			return i, true
		}
	}
	return 0, false
}

func (v *values) read(p *propInfo, col *change.Column, n int, mem *valueMemory) error {
	if err := col.Check(n); err != nil {
		return err
	}
	v.readNulls(col, n)
	switch v.kind {
	case schema.KindFloat:
		v.readFloats(col.Floats)
	case schema.KindText:
		v.readTexts(p.texts, col, n, mem)
	case schema.KindSet:
		v.readSets(p, col, n)
	default:
		v.v = col.Ints
	}
	return nil
}

func (v *values) readNulls(col *change.Column, n int) {
	if col.Ops == nil {
		return
	}
	for i, op := range col.Ops {
		if op != change.OpSet {
			v.null(i, n)
		}
	}
}

// null marks one of n values as null.
func (v *values) null(i, n int) {
	if v.ok == nil {
		v.ok = make([]uint8, n)
		for j := range v.ok {
			v.ok[j] = 1
		}
	}
	v.ok[i] = 0
}

func (v *values) set(i int) bool { return v.ok == nil || v.ok[i] != 0 }

func (v *values) readFloats(floats []float64) {
	v.v = make([]int64, len(floats))
	for i, f := range floats {
		if f != f {
			v.null(i, len(floats))
			continue
		}
		v.v[i] = int64(math.Float64bits(f + 0)) // -0 becomes +0
	}
}

const noCode = math.MaxInt64

func (v *values) readTexts(d *column.Dict, col *change.Column, n int, mem *valueMemory) {
	v.v = mem.zeros(n)
	adder := textAdder{dict: d, texts: &col.Texts, codes: v.v}
	if col.Codes == nil {
		const asBefore = -1 // the lines of an order and the events of a session often follow each other
		var last []byte
		for i := range n {
			text := col.Texts.At(i)
			switch {
			case !v.set(i):
				text = nil
			case last != nil && string(text) == string(last):
				v.v[i] = asBefore
			default:
				adder.add(i)
			}
			last = text
		}
		adder.flush()
		for i, code := range v.v {
			if code == asBefore {
				v.v[i] = v.v[i-1]
			}
		}
		return
	}

	// The column has a dictionary of its own, whose texts are added in order of first use, each once. Only the
	// one that gets code 0 may be looked up again.
	adder.codes = mem.zeros(col.Texts.Len())
	for i, c := range col.Codes {
		if v.set(i) && adder.codes[c] == 0 {
			adder.codes[c] = 1 // it waits for its code
			adder.add(int(c))
		}
	}
	adder.flush()
	for i, c := range col.Codes {
		if v.set(i) {
			v.v[i] = adder.codes[c]
		}
	}
}

// textAdder adds texts to a dictionary in groups, whose lookups wait for memory together.
type textAdder struct {
	dict    *column.Dict
	texts   *change.Strings
	codes   []int64 // by text; set by flush
	waiting [32]int
	n       int
}

func (a *textAdder) add(i int) {
	a.waiting[a.n] = i
	a.n++
	if a.n == len(a.waiting) {
		a.flush()
	}
}

func (a *textAdder) flush() {
	var texts [len(a.waiting)][]byte
	var codes [len(a.waiting)]uint32
	for k, i := range a.waiting[:a.n] {
		texts[k] = a.texts.At(i)
	}
	a.dict.AddAll(texts[:a.n], codes[:a.n])
	for k, i := range a.waiting[:a.n] {
		a.codes[i] = int64(codes[k])
	}
	a.n = 0
}

func (v *values) readSets(p *propInfo, col *change.Column, n int) {
	v.v = make([]int64, n)
	var codes []uint32
	var entry []byte
	for i := range n {
		if !v.set(i) {
			continue
		}
		codes = codes[:0]
		for j := range col.SetLen(i) {
			codes = append(codes, p.texts.Add(col.SetElem(i, j)))
		}
		slices.Sort(codes)
		entry = column.SetEntry(entry[:0], slices.Compact(codes))
		v.v[i] = int64(p.sets.Add(entry))
	}
}

// stats describes the values of some events.
func (v *values) stats(run []uint32) stats {
	if v.kind == schema.KindFloat {
		return v.floatStats(run)
	}
	s := stats{min: math.MaxInt64, max: math.MinInt64}
	if v.ok == nil {
		for _, e := range run {
			s.min, s.max = min(s.min, v.v[e]), max(s.max, v.v[e])
		}
		s.some = true
		return s
	}
	for _, e := range run {
		if v.ok[e] == 0 {
			s.nulls = true
			continue
		}
		s.some = true
		s.min, s.max = min(s.min, v.v[e]), max(s.max, v.v[e])
	}
	return s
}

func (v *values) floatStats(run []uint32) stats {
	var s stats
	for _, e := range run {
		if !v.set(int(e)) {
			s.nulls = true
			continue
		}
		f := floatOf(v.v[e])
		if !s.some || f < floatOf(s.min) {
			s.min = v.v[e]
		}
		if !s.some || f > floatOf(s.max) {
			s.max = v.v[e]
		}
		s.some = true
	}
	return s
}

// cells takes some events' values in the form a vector stores them.
func (v *values) cells(c *cells, run []uint32, base int64) {
	c.resize(len(run))
	if v.ok == nil {
		for i, e := range run {
			c.v[i] = uint64(v.v[e]) - uint64(base)
			c.ok[i] = 1
		}
		return
	}
	for i, e := range run {
		ok := v.ok[e]
		c.v[i] = (uint64(v.v[e]) - uint64(base)) * uint64(ok)
		c.ok[i] = ok
	}
}

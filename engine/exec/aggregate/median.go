package aggregate

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// median is median(x), or another percentile. Those of one expression share its values.
type median struct {
	*multisets
	percent uint8 // which of them is the answer; 0: their standard deviation
	follows bool  // another total adds the values

	sending int32 // the slot that is being sent off
	sent    int   // how many of its values have been
}

// multisets is how often each value of each slot is there. Values of types that live in 64 bits are kept as
// these, FLOATs by their ranks; others, and what arithmetic has made too large for that, have numbers in a table
// of all values of all slots.
type multisets struct {
	of      plan.Type
	words   bool           // the type lives in 64 bits
	bags    []bag          // by slot: of words, or of the numbers of values
	wide    map[int32]*bag // by slot: of the numbers of values that are no words, of a type of words
	values  textTable
	nearest []float64 // of quotients: the FLOAT that is nearest to each of the values, made when a median is chosen
	scratch []times
	buf     []byte

	piles     []pile // by slot: words that came in bulk, and are in no bag yet
	pileBytes int64
}

func newMedian(t *plan.Total) *median {
	of := t.X.Type()
	return &median{percent: t.Percent, multisets: &multisets{of: of, words: inWords(of) || of.Kind == schema.KindFloat}}
}

func (m *median) width() int64 {
	if m.follows {
		return 0
	}
	return bagBytes
}

func (m *median) grow(slots int) { m.bags = grown(m.bags, slots) }

func (m *median) add(slot int32, v scalar.Value) int64 { return m.addTimes(slot, v, 1) }

// addTimes adds a value that is not null n times.
func (m *median) addTimes(slot int32, v scalar.Value, n uint64) int64 {
	if w, ok := m.word(v); ok {
		return m.addWord(slot, w, n)
	}
	m.buf = AppendValue(m.buf[:0], v, m.of)
	return m.addKey(slot, m.buf, n)
}

// word returns the word of a value of a type of words, if it has one.
func (m *median) word(v scalar.Value) (int64, bool) {
	switch {
	case !m.words:
		return 0, false
	case m.of.Kind == schema.KindFloat:
		return exact.RankFloat(v.Num.Float64()), true
	case v.IsNumber():
		return wordOf(v.Num, m.of)
	}
	return v.I, true
}

func (m *median) addWord(slot int32, w int64, n uint64) int64 {
	if m.follows {
		return 0
	}
	return m.bags[slot].add(w, n, &m.scratch)
}

func (m *median) addText(slot int32, text []byte) int64 {
	m.buf = AppendText(m.buf[:0], text)
	return m.addKey(slot, m.buf, 1)
}

// addKey adds a value by its key n times.
func (m *median) addKey(slot int32, key []byte, n uint64) int64 {
	if m.follows {
		return 0
	}
	before := m.values.bytes()
	number, _ := m.values.numberOf(key)
	grew := m.values.bytes() - before
	if !m.words {
		return grew + m.addWord(slot, int64(number), n)
	}
	b := m.wide[slot]
	if b == nil {
		if m.wide == nil {
			m.wide = map[int32]*bag{}
		}
		b = &bag{}
		m.wide[slot] = b
		grew += 3 * bagBytes // with its entry in the map
	}
	return grew + b.add(int64(number), n, &m.scratch)
}

func (m *median) value(slot int32) (scalar.Value, error) {
	b, wide := &m.bags[slot], m.wide[slot]
	if p := m.pile(slot); p != nil && m.percent > 0 && len(b.all) == 0 && wide == nil {
		return m.wordAt(p.at(m.percent)), nil
	}
	m.settle(slot)
	switch {
	case len(b.all) == 0 && wide == nil:
		return scalar.Value{}, nil
	case m.percent == 0:
		return m.deviation(b, wide)
	case m.words && wide == nil:
		b.sort(&m.scratch)
		return m.wordAt(b.at(m.percent)), nil
	}
	return m.choose(m.valuesOf(b, wide)), nil
}

// wordAt returns the value of a word.
func (m *median) wordAt(w int64) scalar.Value {
	if m.of.Kind == schema.KindFloat {
		return scalar.Number(exact.FromFloat(exact.FloatOfRank(w)))
	}
	return wordValue(w, m.of)
}

// held is a value of a slot, added n times: a word or the number of a value.
type held struct {
	times
	word bool
}

// valuesOf returns all values of a slot, in no order.
func (m *median) valuesOf(b, wide *bag) []held {
	b.sort(&m.scratch)
	all := make([]held, 0, len(b.all))
	for _, x := range b.all {
		all = append(all, held{x, m.words})
	}
	if wide != nil {
		for _, x := range wide.all {
			all = append(all, held{x, false})
		}
	}
	return all
}

// choose returns the ceil(n·percent/100)-th of all values in their order: by setting aside, again and again, those that are
// less or greater than one of them, so that they need not all be sorted.
func (m *median) choose(all []held) scalar.Value {
	left := uint64(0)
	for i := range all {
		left += all[i].n
	}
	left = rankOf(left, m.percent)
	for seed := uint64(1); len(all) > 0; {
		seed = seed*6364136223846793005 + 1442695040888963407 // so that no order of values makes it slow
		pivot := all[seed>>33%uint64(len(all))]
		less, equal, below, same := m.split(all, pivot)
		switch {
		case left <= below:
			all = all[:less]
		case left <= below+same:
			return m.valueOf(pivot)
		default:
			all, left = all[less+equal:], left-below-same
		}
	}
	return scalar.Value{}
}

// split puts the values that are less than a pivot before those that equal it, and both before the rest. It
// returns how many places the former two take, and how often their values were added.
func (m *median) split(all []held, pivot held) (less, equal int, below, same uint64) {
	compare := m.comparer(pivot)
	end := len(all)
	for i := 0; i < end; {
		switch c := compare(all[i]); {
		case c < 0:
			below += all[i].n
			all[less], all[i] = all[i], all[less]
			less++
			i++
		case c > 0:
			end--
			all[i], all[end] = all[end], all[i]
		default:
			same += all[i].n
			i++
		}
	}
	return less, end - less, below, same
}

// comparer returns what compares a value with a pivot.
func (m *median) comparer(pivot held) func(held) int {
	if m.of.Kind == schema.KindText {
		text := m.text(pivot)
		return func(x held) int { return bytes.Compare(m.text(x), text) }
	}
	v := m.valueOf(pivot)
	if m.words || !v.IsNumber() {
		return func(x held) int { return scalar.Compare(m.valueOf(x), v) }
	}
	for i := len(m.nearest); i < m.values.len(); i++ {
		m.nearest = append(m.nearest, m.valueOf(held{times: times{w: int64(i)}}).Num.Float64())
	}
	return func(x held) int { // rounding keeps the order, so only numbers with one nearest FLOAT need a closer look
		if c := cmp.Compare(m.nearest[x.w], m.nearest[pivot.w]); c != 0 || x.w == pivot.w {
			return c
		}
		return scalar.Compare(m.valueOf(x), v)
	}
}

// text returns the bytes of a TEXT.
func (m *median) text(x held) []byte { return textOfKey(m.values.text(int32(x.w))) }

func (m *median) valueOf(x held) scalar.Value {
	if x.word {
		return m.wordAt(x.w)
	}
	v, _, _ := ReadValue(m.values.text(int32(x.w)), m.of) // merge has seen that it can be read
	return v
}

// field: words, then values that are none, and how often each of both is there.
func (m *median) field() arrow.DataType {
	return arrow.StructOf(
		arrow.Field{Name: "words", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Int64)},
		arrow.Field{Name: "values", Type: arrow.ListOfNonNullable(arrow.BinaryTypes.Binary)},
		arrow.Field{Name: "times", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Uint64)},
	)
}

func (m *median) begin() {}

func (m *median) left(slot int32) bool {
	_, _, ok := m.next(slot)
	return ok
}

// next returns the next value of the slot that is being sent off, and whether it is in the slot's own bag.
func (m *median) next(slot int32) (x times, own, ok bool) {
	all := m.bags[slot].all
	if m.sent < len(all) {
		return all[m.sent], true, true
	}
	if b := m.wide[slot]; b != nil && m.sent-len(all) < len(b.all) {
		return b.all[m.sent-len(all)], false, true
	}
	return x, false, false
}

// appendState appends values of a slot, up to a piece of them, and notes how many. Nothing may be added afterwards.
func (m *median) appendState(b array.Builder, slot int32) int {
	state := b.(*array.StructBuilder)
	state.Append(true)
	var lists [3]*array.ListBuilder
	for i := range lists {
		lists[i] = state.FieldBuilder(i).(*array.ListBuilder)
		lists[i].Append(true)
	}
	words, values := lists[0].ValueBuilder().(*array.Int64Builder), lists[1].ValueBuilder().(*array.BinaryBuilder)
	n := lists[2].ValueBuilder().(*array.Uint64Builder)
	if slot != m.sending {
		m.sending, m.sent = slot, 0
	}
	m.settle(slot)
	m.bags[slot].sort(&m.scratch)
	bytes := 24
	for range pieceValues {
		x, own, ok := m.next(slot)
		if !ok || bytes > maxBytes/4 {
			break
		}
		if m.words && own {
			words.Append(x.w)
			bytes += 16
		} else {
			key := m.values.text(int32(x.w))
			values.Append(key)
			bytes += len(key) + 12
		}
		n.Append(x.n)
		m.sent++
	}
	return bytes
}

func (m *median) merge(slot int32, col arrow.Array, i int) (int64, error) {
	if col.IsNull(i) {
		return 0, nil
	}
	s, ok := medianState(col, i)
	if !ok || len(s.n) != len(s.words)+s.to-s.from || len(s.words) > 0 && !m.words || slices.Contains(s.n, 0) {
		return 0, errValue
	}
	grew := int64(0)
	for k, w := range s.words {
		grew += m.addWord(slot, w, s.n[k])
	}
	for k, n := range s.n[len(s.words):] {
		key := s.keys.Value(s.from + k)
		if !m.readable(key) {
			return grew, errValue
		}
		grew += m.addKey(slot, key, n)
	}
	return grew, nil
}

func (m *median) join(slots []int32, other tally, from []int32) int64 {
	return joinEach(slots, other, from, m.joinSlot)
}

func (m *median) joinSlot(slot int32, o *median, from int32) (grew int64) {
	if m.follows {
		return 0
	}
	grew = m.joinPile(slot, o.multisets, from)
	for _, x := range o.bags[from].all {
		if m.words {
			grew += m.addWord(slot, x.w, x.n)
		} else {
			grew += m.addKey(slot, o.values.text(int32(x.w)), x.n)
		}
	}
	if wide := o.wide[from]; wide != nil {
		for _, x := range wide.all {
			grew += m.addKey(slot, o.values.text(int32(x.w)), x.n)
		}
	}
	o.bags[from] = bag{}
	return grew
}

// readable says whether a key is that of a value of the type.
func (m *median) readable(key []byte) bool {
	v, rest, err := ReadValue(key, m.of)
	return err == nil && len(rest) == 0 && !v.Null() && v.Kind != schema.KindSet && (m.of.Kind == schema.KindText) == (key[0] == tagText)
}

// medians is a part of the state of a median.
type medians struct {
	words    []int64
	keys     *array.Binary
	from, to int      // those of keys
	n        []uint64 // of the words, then of the keys
}

// medianState returns row i of a column of states.
func medianState(col arrow.Array, i int) (medians, bool) {
	state, ok := col.(*array.Struct)
	if !ok || state.NumField() != 3 {
		return medians{}, false
	}
	var lists [3]*array.List
	var from, to [3]int64
	for k := range lists {
		if lists[k], ok = state.Field(k).(*array.List); !ok {
			return medians{}, false
		}
		from[k], to[k] = lists[k].ValueOffsets(i)
	}
	words, isWords := lists[0].ListValues().(*array.Int64)
	keys, isKeys := lists[1].ListValues().(*array.Binary)
	n, isTimes := lists[2].ListValues().(*array.Uint64)
	if !isWords || !isKeys || !isTimes {
		return medians{}, false
	}
	return medians{
		words: words.Int64Values()[from[0]:to[0]], keys: keys, from: int(from[1]), to: int(to[1]), n: n.Uint64Values()[from[2]:to[2]],
	}, true
}

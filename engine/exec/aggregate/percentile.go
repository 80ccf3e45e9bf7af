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

// percentile computes a median, another percentile or a standard deviation. All such aggregates of one expression share
// their distributions.
type percentile struct {
	*distributions
	total       *plan.Total
	sharesInput bool // an earlier aggregate adds the values

	sending int32 // the slot that is being serialised
	sent    int   // how many of its values are done
}

// distributions counts the occurrences of each value in each slot. Values with a 64-bit form are stored directly, FLOATs as
// order-preserving integers. Other values are encoded and interned in values, and the multisets hold their ordinals.
type distributions struct {
	inputType  plan.Type
	isWordType bool                // the input type has a 64-bit form
	multisets  []multiset          // by slot: words, or ordinals if the type has no words
	wide       map[int32]*multiset // by slot: ordinals of values that overflowed the 64-bit form
	values     textTable
	nearest    []float64 // for quotients, by ordinal: the nearest float; filled on demand
	scratch    []valueCount
	buf        []byte

	histograms     []histogram // by slot: words added in bulk and not yet moved to the multiset
	histogramBytes int64
	log            firstWords
}

func newPercentile(t *plan.Total) *percentile {
	inputType := t.X.Type()
	return &percentile{total: t, distributions: &distributions{inputType: inputType, isWordType: isWordType(inputType) || inputType.Kind == schema.KindFloat}}
}

func (m *percentile) bytesPerSlot() int64 {
	if m.sharesInput {
		return 0
	}
	return multisetBytes
}

func (m *percentile) grow(slots int) { m.multisets = extended(m.multisets, slots) }

func (m *percentile) add(slot int32, v scalar.Value) int64 { return m.addRepeated(slot, v, 1) }

// addRepeated adds a value that is not null n times.
func (m *percentile) addRepeated(slot int32, v scalar.Value, n uint64) int64 {
	if w, ok := m.toWord(v); ok {
		return m.addWord(slot, w, n)
	}
	m.buf = AppendLossless(m.buf[:0], v, m.inputType)
	return m.addKey(slot, m.buf, n)
}

// toWord returns the 64-bit form of a value, if it has one.
func (m *percentile) toWord(v scalar.Value) (int64, bool) {
	switch {
	case !m.isWordType:
		return 0, false
	case m.inputType.Kind == schema.KindFloat:
		return exact.RankFloat(v.Num.Float64()), true
	case v.IsNumber():
		return wordOf(v.Num, m.inputType)
	}
	return v.I, true
}

func (m *percentile) addWord(slot int32, w int64, n uint64) int64 {
	if m.sharesInput {
		return 0
	}
	return m.multisets[slot].add(w, n, &m.scratch)
}

func (m *percentile) addText(slot int32, text []byte) int64 {
	m.buf = AppendText(m.buf[:0], text)
	return m.addKey(slot, m.buf, 1)
}

// addKey adds an encoded value n times.
func (m *percentile) addKey(slot int32, key []byte, n uint64) int64 {
	if m.sharesInput {
		return 0
	}
	before := m.values.bytes()
	ordinal, _ := m.values.internOne(key)
	growth := m.values.bytes() - before
	if !m.isWordType {
		return growth + m.addWord(slot, int64(ordinal), n)
	}
	b := m.wide[slot]
	if b == nil {
		if m.wide == nil {
			m.wide = map[int32]*multiset{}
		}
		b = &multiset{}
		m.wide[slot] = b
		growth += 3 * multisetBytes // with its entry in the map
	}
	return growth + b.add(int64(ordinal), n, &m.scratch)
}

func (m *percentile) result(slot int32) (scalar.Value, error) {
	b := &m.multisets[slot]
	wide := m.wide[slot]

	isDeviation := m.total.Fn == plan.TotalMedian && m.total.Percent == 0

	// If the histogram has all of the slot's values, it answers without sorting.
	p := m.histogram(slot)
	if p != nil && !isDeviation && len(b.entries) == 0 && wide == nil {
		below, counted := p.parts()
		return m.pick(counted+uint64(len(p.outliers)), func(rank uint64) scalar.Value { return m.fromWord(p.at(rank, below, counted)) }), nil
	}
	m.flushHistogram(slot)
	switch {
	case len(b.entries) == 0 && wide == nil:
		return scalar.Value{}, nil
	case isDeviation:
		return m.stddev(b, wide)
	case m.isWordType && wide == nil:
		b.sort(&m.scratch)
		return m.pick(sumCounts(b.entries), func(rank uint64) scalar.Value { return m.fromWord(b.at(rank)) }), nil
	}
	all, n := m.valuesOf(b, wide), uint64(0)
	for i := range all {
		n += all[i].count
	}
	return m.pick(n, func(rank uint64) scalar.Value { return m.quickselect(all, rank) }), nil
}

// pick returns the result of n > 0 values, given the one with each rank, from 1.
func (m *percentile) pick(n uint64, valueAt func(rank uint64) scalar.Value) scalar.Value {
	if m.total.Fn == plan.TotalQuantile {
		return QuantileOf(m.total.Quantile, n, valueAt)
	}
	return valueAt(nearestRank(n, m.total.Percent))
}

// fromWord is the inverse of toWord.
func (m *percentile) fromWord(w int64) scalar.Value {
	if m.inputType.Kind == schema.KindFloat {
		return scalar.Number(exact.FromFloat(exact.FloatOfRank(w)))
	}
	return wordValue(w, m.inputType)
}

// countedValue is an entry of a multiset: a word, or the ordinal of an encoded value.
type countedValue struct {
	valueCount
	isWord bool
}

// valuesOf returns all values of a slot, in no order.
func (m *percentile) valuesOf(b, wide *multiset) []countedValue {
	b.sort(&m.scratch)
	all := make([]countedValue, 0, len(b.entries))
	for _, x := range b.entries {
		all = append(all, countedValue{x, m.isWordType})
	}
	if wide != nil {
		for _, x := range wide.entries {
			all = append(all, countedValue{x, false})
		}
	}
	return all
}

// quickselect returns the value with a rank, from 1, without sorting all values.
func (m *percentile) quickselect(all []countedValue, rank uint64) scalar.Value {
	for seed := uint64(1); len(all) > 0; {
		seed = seed*6364136223846793005 + 1442695040888963407 // pseudo-random pivots avoid quadratic time on ordered input
		pivot := all[seed>>33%uint64(len(all))]
		less, equal, below, same := m.partition(all, pivot)
		switch {
		case rank <= below:
			all = all[:less]
		case rank <= below+same:
			return m.valueOf(pivot)
		default:
			all = all[less+equal:]
			rank = rank - below - same
		}
	}
	return scalar.Value{}
}

// partition reorders values into those less than, equal to and greater than the pivot. less and equal count the entries of
// the first two parts; below and same count their occurrences.
func (m *percentile) partition(all []countedValue, pivot countedValue) (less, equal int, below, same uint64) {
	compare := m.comparer(pivot)
	end := len(all)
	for i := 0; i < end; {
		switch c := compare(all[i]); {
		case c < 0:
			below += all[i].count
			all[less], all[i] = all[i], all[less]
			less++
			i++
		case c > 0:
			end--
			all[i], all[end] = all[end], all[i]
		default:
			same += all[i].count
			i++
		}
	}
	return less, end - less, below, same
}

// comparer returns a function that compares a value with the pivot.
func (m *percentile) comparer(pivot countedValue) func(countedValue) int {
	if m.inputType.Kind == schema.KindText {
		text := m.text(pivot)
		return func(x countedValue) int { return bytes.Compare(m.text(x), text) }
	}
	v := m.valueOf(pivot)
	if m.isWordType || !v.IsNumber() {
		return func(x countedValue) int { return scalar.Compare(m.valueOf(x), v) }
	}
	for i := len(m.nearest); i < m.values.len(); i++ {
		m.nearest = append(m.nearest, m.valueOf(countedValue{valueCount: valueCount{value: int64(i)}}).Num.Float64())
	}
	return func(x countedValue) int { // rounding is monotonic, so only equal floats need an exact comparison
		c := cmp.Compare(m.nearest[x.value], m.nearest[pivot.value])
		if c != 0 || x.value == pivot.value {
			return c
		}
		return scalar.CompareAllDigits(m.valueOf(x), v)
	}
}

// text returns the bytes of a TEXT.
func (m *percentile) text(x countedValue) []byte { return textOfKey(m.values.text(int32(x.value))) }

func (m *percentile) valueOf(x countedValue) scalar.Value {
	if x.isWord {
		return m.fromWord(x.value)
	}
	v, _, _ := ReadValue(m.values.text(int32(x.value)), m.inputType) // validated by mergeState
	return v
}

// stateType has the words, the encoded values, and the counts of both in that order.
func (m *percentile) stateType() arrow.DataType {
	return arrow.StructOf(
		arrow.Field{Name: "words", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Int64)},
		arrow.Field{Name: "values", Type: arrow.ListOfNonNullable(arrow.BinaryTypes.Binary)},
		arrow.Field{Name: "times", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Uint64)},
	)
}

func (m *percentile) beginRecord() {}

func (m *percentile) hasUnsent(slot int32) bool {
	_, _, ok := m.nextUnsent(slot)
	return ok
}

// nextUnsent returns the next value to serialise. own is false if it comes from wide.
func (m *percentile) nextUnsent(slot int32) (x valueCount, own, ok bool) {
	all := m.multisets[slot].entries
	if m.sent < len(all) {
		return all[m.sent], true, true
	}
	if b := m.wide[slot]; b != nil && m.sent-len(all) < len(b.entries) {
		return b.entries[m.sent-len(all)], false, true
	}
	return x, false, false
}

// appendState appends the next maxValuesPerRow values of a slot at most. Nothing may be added afterwards.
func (m *percentile) appendState(b array.Builder, slot int32) int {
	state := b.(*array.StructBuilder)
	state.Append(true)
	var lists [3]*array.ListBuilder
	for i := range lists {
		lists[i] = state.FieldBuilder(i).(*array.ListBuilder)
		lists[i].Append(true)
	}
	words := lists[0].ValueBuilder().(*array.Int64Builder)
	values := lists[1].ValueBuilder().(*array.BinaryBuilder)
	n := lists[2].ValueBuilder().(*array.Uint64Builder)

	// A large multiset takes several rows. Continue where the previous row of this slot stopped.
	if slot != m.sending {
		m.sending = slot
		m.sent = 0
	}
	m.flushHistogram(slot)
	m.multisets[slot].sort(&m.scratch)
	bytes := 24
	for range maxValuesPerRow {
		x, own, ok := m.nextUnsent(slot)
		if !ok || bytes > maxBytes/4 {
			break
		}
		if m.isWordType && own {
			words.Append(x.value)
			bytes += 16
		} else {
			key := m.values.text(int32(x.value))
			values.Append(key)
			bytes += len(key) + 12
		}
		n.Append(x.count)
		m.sent++
	}
	return bytes
}

func (m *percentile) mergeState(slot int32, col arrow.Array, i int) (int64, error) {
	if col.IsNull(i) {
		return 0, nil
	}
	s, ok := readPercentileState(col, i)
	if !ok || len(s.n) != len(s.words)+s.to-s.from || len(s.words) > 0 && !m.isWordType || slices.Contains(s.n, 0) {
		return 0, errCorruptValue
	}
	growth := int64(0)
	for k, w := range s.words {
		growth += m.addWord(slot, w, s.n[k])
	}
	for k, n := range s.n[len(s.words):] {
		key := s.keys.Value(s.from + k)
		if !m.isValidKey(key) {
			return growth, errCorruptValue
		}
		growth += m.addKey(slot, key, n)
	}
	return growth, nil
}

func (m *percentile) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	return mergeEach(slots, other, from, m.mergeSlot)
}

func (m *percentile) mergeSlot(slot int32, o *percentile, from int32) (growth int64) {
	if m.sharesInput {
		return 0
	}
	growth = m.mergeHistogram(slot, o.distributions, from)
	for _, x := range o.multisets[from].entries {
		if m.isWordType {
			growth += m.addWord(slot, x.value, x.count)
		} else {
			growth += m.addKey(slot, o.values.text(int32(x.value)), x.count)
		}
	}
	if wide := o.wide[from]; wide != nil {
		for _, x := range wide.entries {
			growth += m.addKey(slot, o.values.text(int32(x.value)), x.count)
		}
	}
	o.multisets[from] = multiset{}
	return growth
}

// isValidKey reports whether key encodes one non-null value of the input type.
func (m *percentile) isValidKey(key []byte) bool {
	v, rest, err := ReadValue(key, m.inputType)
	return err == nil && len(rest) == 0 && !v.Null() && v.Kind != schema.KindSet && (m.inputType.Kind == schema.KindText) == (key[0] == tagText)
}

// percentileState is one row of a serialised distribution.
type percentileState struct {
	words    []int64
	keys     *array.Binary
	from, to int      // this row's range in keys
	n        []uint64 // the counts of the words, then of the keys
}

// readPercentileState returns row i of a column of states.
func readPercentileState(col arrow.Array, i int) (percentileState, bool) {
	state, ok := col.(*array.Struct)
	if !ok || state.NumField() != 3 {
		return percentileState{}, false
	}
	var lists [3]*array.List
	var from, to [3]int64
	for k := range lists {
		lists[k], ok = state.Field(k).(*array.List)
		if !ok {
			return percentileState{}, false
		}
		from[k], to[k] = lists[k].ValueOffsets(i)
	}
	words, isWords := lists[0].ListValues().(*array.Int64)
	keys, isKeys := lists[1].ListValues().(*array.Binary)
	n, isTimes := lists[2].ListValues().(*array.Uint64)
	if !isWords || !isKeys || !isTimes {
		return percentileState{}, false
	}
	return percentileState{
		words: words.Int64Values()[from[0]:to[0]],
		keys:  keys,
		from:  int(from[1]),
		to:    int(to[1]),
		n:     n.Uint64Values()[from[2]:to[2]],
	}, true
}

package aggregate

import (
	"encoding/binary"
	"errors"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// sum is sum and avg of INT, DECIMAL, DURATION and quotients. Values with a 64-bit form are summed in 128 bits (states and
// carries), which fewer than 2^63 of them cannot overflow. Other values go to exactSums.
type sum struct {
	avg        bool
	inputType  plan.Type
	resultType plan.Type
	states     []sumState
	carries    []int64 // by slot: the multiple of 2^64 to add to its word; ends at the last slot that overflowed
	exactSums  map[int32]*exact.Sum
	buf        []byte
}

// sumState keeps a slot's count and the low 64 bits of its sum together, so that a row touches one cache line.
type sumState struct {
	n    uint64
	word int64
}

// add adds n values whose sum is w. If it reports a wraparound, the caller must call sum.carry.
func (s *sumState) add(n uint64, w int64) (wrapped bool) {
	before := s.word
	s.n += n
	s.word += w
	return (before^s.word)&(w^s.word) < 0
}

// addWord adds n values whose sum is w to a slot.
func (s *sum) addWord(slot int32, n uint64, w int64) {
	if s.states[slot].add(n, w) {
		s.carry(slot, w>>63|1)
	}
}

// addWords adds words[row] to slots[row] for each of the rows.
func (s *sum) addWords(slots []int32, words []int64, rows []uint32) {
	for {
		rows = addUntilWrap(s.states, slots, words, rows)
		if len(rows) == 0 {
			return
		}
		s.carry(slots[rows[0]], words[rows[0]]>>63|1)
		rows = rows[1:]
	}
}

// addUntilWrap adds rows until a sum wraps around, and returns those from that one on. A call within the loop would keep its variables
// out of the registers.
//
//go:noinline
func addUntilWrap(states []sumState, slots []int32, words []int64, rows []uint32) []uint32 {
	for i, row := range rows {
		if states[slots[row]].add(1, words[row]) {
			return rows[i:]
		}
	}
	return nil
}

// carry adds a multiple of 2^64 to a slot.
func (s *sum) carry(slot int32, multiple int64) {
	if multiple != 0 {
		s.carries = extended(s.carries, max(len(s.carries), int(slot)+1))
		s.carries[slot] += multiple
	}
}

func (s *sum) carryOf(slot int32) int64 {
	if int(slot) >= len(s.carries) {
		return 0
	}
	return s.carries[slot]
}

// sum128 returns the 128-bit sum of a slot's words.
func (s *sum) sum128(slot int32) exact.Int128 {
	word := s.states[slot].word
	return exact.Int128{Hi: s.carryOf(slot) + word>>63, Lo: uint64(word)}
}

// bytesPerSlot includes the carry, although few sums allocate one.
func (s *sum) bytesPerSlot() int64 { return 16 + 8 }

func (s *sum) grow(slots int) { resize(&s.states, slots) }

func (s *sum) add(slot int32, v scalar.Value) int64 {
	if !v.IsNumber() {
		s.addWord(slot, 1, v.I)
		return 0
	}
	if x := v.Num; !x.Quotient() && x.Scale() == int(s.inputType.Scale) {
		if n, err := x.Unscaled(s.inputType.Scale); err == nil {
			s.addWord(slot, 1, n)
			return 0
		}
	}
	s.states[slot].n++
	m, growth := s.exactSum(slot)
	before := m.Denominators()
	m.Add(v.Num)
	return growth + int64(m.Denominators()-before)*denominatorBytes
}

// The memory charged for each denominator of an exact.Sum, and for the exact.Sum itself.
const (
	denominatorBytes = 96
	exactSumBytes    = 128
)

// exactSum finds or creates the slot's entry in exactSums, and returns the growth in bytes.
func (s *sum) exactSum(slot int32) (*exact.Sum, int64) {
	if m, ok := s.exactSums[slot]; ok {
		return m, 0
	}
	if s.exactSums == nil {
		s.exactSums = map[int32]*exact.Sum{}
	}
	m := &exact.Sum{}
	s.exactSums[slot] = m
	return m, exactSumBytes
}

// combined returns the whole state as one sum.
func (s *sum) combined(slot int32) *exact.Sum {
	total := &exact.Sum{}
	m := s.exactSums[slot]
	if whole := s.sum128(slot); whole != (exact.Int128{}) || m == nil {
		total.AddDecimal(whole, s.inputType.Scale)
	}
	if m != nil {
		total.Merge(m)
	}
	return total
}

func (s *sum) result(slot int32) (scalar.Value, error) {
	if s.states[slot].n == 0 {
		return scalar.Value{}, nil
	}
	total := s.combined(slot)
	var x exact.Number
	var err error
	if s.avg {
		x, err = total.Mean(s.states[slot].n)
	} else {
		x, err = total.Value()
	}
	if err != nil || s.resultType.Kind != schema.KindDuration {
		return numberValue(x, plan.Type{Type: s.resultType.Type}), err
	}
	ms, err := x.Unscaled(0)
	return scalar.Value{Value: schema.Value{Kind: schema.KindDuration, I: ms}}, err
}

func (s *sum) stateType() arrow.DataType { return arrow.BinaryTypes.Binary }

// appendState writes the count and then the sum, usually as one 128-bit integer.
func (s *sum) appendState(b array.Builder, slot int32) int {
	if s.states[slot].n == 0 {
		b.AppendNull()
		return 1
	}
	state := binary.AppendUvarint(s.buf[:0], s.states[slot].n)
	if _, ok := s.exactSums[slot]; ok {
		state = s.combined(slot).Append(append(state, stateSum))
	} else {
		x := s.sum128(slot)
		state = binary.LittleEndian.AppendUint64(append(state, stateWhole), uint64(x.Hi))
		state = binary.LittleEndian.AppendUint64(state, x.Lo)
	}
	s.buf = state
	b.(*array.BinaryBuilder).Append(state)
	return len(state) + 4
}

// The tag after the count: a 128-bit integer at the scale of the input type follows, or an exact.Sum.
const (
	stateWhole = 0
	stateSum   = 1
)

func (s *sum) mergeState(slot int32, col arrow.Array, i int) (int64, error) {
	n, state, err := stateAt(col, i)
	if n == 0 || err != nil {
		return 0, err
	}
	if len(state) == 17 && state[0] == stateWhole {
		x := exact.Int128{Hi: int64(binary.LittleEndian.Uint64(state[1:])), Lo: binary.LittleEndian.Uint64(state[9:])}
		if _, ok := s.sum128(slot).Add(x); !ok {
			return 0, errCorruptValue // no real input overflows 128 bits
		}
		word := int64(x.Lo)
		s.addWord(slot, n, word)
		s.carry(slot, x.Hi-word>>63)
		return 0, nil
	}
	if len(state) == 0 || state[0] != stateSum {
		return 0, errCorruptValue
	}
	t, err := exact.ReadSum(state[1:])
	if err != nil {
		return 0, err
	}
	s.states[slot].n += n
	return s.addSum(slot, t), nil
}

func (s *sum) mergeFrom(slots []int32, other aggregator, from []int32) (growth int64) {
	o := other.(*sum)
	for i, slot := range slots {
		if added := o.states[from[i]]; s.states[slot].add(added.n, added.word) {
			s.carry(slot, added.word>>63|1)
		}
	}
	if len(o.exactSums) == 0 && len(o.carries) == 0 {
		return 0
	}
	for i, slot := range slots {
		s.carry(slot, o.carryOf(from[i]))
		if more := o.exactSums[from[i]]; more != nil {
			growth += s.addSum(slot, more)
		}
	}
	return growth
}

// addSum merges an exact sum into a slot, and returns the growth in bytes.
func (s *sum) addSum(slot int32, terms *exact.Sum) int64 {
	m, growth := s.exactSum(slot)
	before := m.Denominators()
	m.Merge(terms)
	return growth + int64(m.Denominators()-before)*denominatorBytes
}

// stateAt splits a serialised sum into its count and the rest. The count of a null state is 0.
func stateAt(col arrow.Array, i int) (uint64, []byte, error) {
	b, ok := col.(*array.Binary)
	if !ok {
		return 0, nil, errCorruptValue
	}
	if b.IsNull(i) {
		return 0, nil, nil
	}
	state := b.Value(i)
	n, used := binary.Uvarint(state)
	if used <= 0 {
		return 0, nil, errCorruptValue
	}
	return n, state[used:], nil
}

// floatSum is sum and avg of FLOAT.
type floatSum struct {
	avg  bool
	n    []uint64
	sums []exact.FloatSum
}

func (s *floatSum) bytesPerSlot() int64 { return 8 + exact.FloatSumBytes }

func (s *floatSum) grow(slots int) {
	s.n = extended(s.n, slots)
	s.sums = extended(s.sums, slots)
}

func (s *floatSum) add(slot int32, v scalar.Value) int64 {
	return s.addFloats([]int32{slot}, []float64{v.Num.Float64()}, firstRows[:1])
}

// addFloats adds floats[row] to slots[row] for each of the rows, and returns the growth in bytes.
func (s *floatSum) addFloats(slots []int32, floats []float64, rows []uint32) int64 {
	for _, row := range rows {
		s.n[slots[row]]++
	}
	return exact.AddFloats(s.sums, slots, floats, rows)
}

// float returns the result of a slot, which is 0 if it has no values.
func (s *floatSum) float(slot int32) (float64, error) {
	if s.avg {
		return s.sums[slot].Mean(max(s.n[slot], 1))
	}
	return s.sums[slot].Float64()
}

func (s *floatSum) result(slot int32) (scalar.Value, error) {
	if s.n[slot] == 0 {
		return scalar.Value{}, nil
	}
	x, err := s.float(slot)
	if errors.Is(err, exact.ErrNaN) {
		return scalar.Value{}, nil
	}
	return scalar.Number(exact.FromFloat(x)), err
}

func (s *floatSum) stateType() arrow.DataType { return arrow.BinaryTypes.Binary }

func (s *floatSum) appendState(b array.Builder, slot int32) int {
	if s.n[slot] == 0 {
		b.AppendNull()
		return 1
	}
	state := s.sums[slot].Append(binary.AppendUvarint(nil, s.n[slot]))
	b.(*array.BinaryBuilder).Append(state)
	return len(state) + 4
}

func (s *floatSum) mergeState(slot int32, col arrow.Array, i int) (int64, error) {
	n, state, err := stateAt(col, i)
	if n == 0 || err != nil {
		return 0, err
	}
	t, err := exact.ReadFloatSum(state)
	if err != nil {
		return 0, err
	}
	return s.merge(slot, n, t), nil
}

// merge adds the sum of n values to a slot, and returns the growth in bytes.
func (s *floatSum) merge(slot int32, n uint64, sum *exact.FloatSum) int64 {
	before := s.sums[slot].ExtraBytes()
	s.n[slot] += n
	s.sums[slot].Merge(sum)
	return s.sums[slot].ExtraBytes() - before
}

func (s *floatSum) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	return mergeEach(slots, other, from, s.mergeSlot)
}

func (s *floatSum) mergeSlot(slot int32, o *floatSum, from int32) int64 {
	return s.merge(slot, o.n[from], &o.sums[from])
}

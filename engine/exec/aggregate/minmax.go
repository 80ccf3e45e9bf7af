package aggregate

import (
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// newMinMax returns the aggregator for max if sign is 1, and for min if it is -1.
func newMinMax(t *plan.Total, sign int) aggregator {
	e := minMax{inputType: t.X.Type(), sign: sign}
	if isWordType(e.inputType) {
		return &wordMinMax{minMax: e}
	}
	if e.inputType.Quotient {
		return &quotientMinMax{minMax: e}
	}
	if e.inputType.Kind == schema.KindText {
		return &textMinMax{inputType: e.inputType, sign: sign}
	}
	return &e
}

// isWordType reports whether a type has an order-preserving 64-bit form. Results of arithmetic may still exceed it.
func isWordType(t plan.Type) bool {
	switch t.Kind {
	case schema.KindInt, schema.KindDecimal, schema.KindBool, schema.KindDate, schema.KindTimestamp, schema.KindDuration:
		return !t.Quotient
	}
	return false
}

// minMax is min or max of any ordered type. sign is 1 for max and -1 for min.
type minMax struct {
	inputType plan.Type
	sign      int
	best      []scalar.Value
}

const bestBytes = int64(unsafe.Sizeof(scalar.Value{}))

func (e *minMax) bytesPerSlot() int64 { return bestBytes }
func (e *minMax) grow(slots int)      { e.best = extended(e.best, slots) }

func (e *minMax) add(slot int32, v scalar.Value) int64 {
	b := &e.best[slot]
	if !b.Null() && scalar.CompareAllDigits(v, *b)*e.sign <= 0 {
		return 0
	}
	growth := int64(len(v.S) - len(b.S))
	*b = v
	return max(growth, 0)
}

func (e *minMax) result(slot int32) (scalar.Value, error) { return e.best[slot], nil }

func (e *minMax) stateType() arrow.DataType { return arrow.BinaryTypes.Binary }

func (e *minMax) appendState(b array.Builder, slot int32) int {
	v, _ := e.result(slot)
	return appendBest(b, v, e.inputType)
}

func appendBest(b array.Builder, v scalar.Value, t plan.Type) int {
	if v.Null() {
		b.AppendNull()
		return 1
	}
	state := AppendLossless(nil, v, t)
	b.(*array.BinaryBuilder).Append(state)
	return len(state) + 4
}

func (e *minMax) mergeState(slot int32, col arrow.Array, i int) (int64, error) {
	v, err := bestAt(col, i, e.inputType)
	if err != nil || v.Null() {
		return 0, err
	}
	return e.add(slot, v), nil
}

func (e *minMax) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	return mergeEach(slots, other, from, e.mergeSlot)
}

func (e *minMax) mergeSlot(slot int32, o *minMax, from int32) int64 {
	if v := o.best[from]; !v.Null() {
		return e.add(slot, v)
	}
	return 0
}

func bestAt(col arrow.Array, i int, t plan.Type) (scalar.Value, error) {
	b, ok := col.(*array.Binary)
	if !ok {
		return scalar.Value{}, errCorruptValue
	}
	if b.IsNull(i) {
		return scalar.Value{}, nil
	}
	v, _, err := ReadValue(b.Value(i), t)
	return v, err
}

// wordMinMax is min or max of a 64-bit type. Results of arithmetic that exceed 64 bits are kept in wide.
type wordMinMax struct {
	minMax
	// ranks has the best word of each slot, mapped so that a greater rank is a better word. 0, which new slots have, is the worst.
	ranks []uint64
	worst []bool // tells a slot that has seen rank 0 from an empty one
	wide  map[int32]scalar.Value
}

func (e *wordMinMax) bytesPerSlot() int64 { return 8 + 1 }

func (e *wordMinMax) grow(slots int) {
	resize(&e.ranks, slots)
	resize(&e.worst, slots)
}

func (e *wordMinMax) add(slot int32, v scalar.Value) int64 {
	w := v.I
	ok := true
	if v.IsNumber() {
		w, ok = wordOf(v.Num, e.inputType)
	}
	if ok {
		e.addWord(slot, w)
		return 0
	}
	if old, ok := e.wide[slot]; ok && scalar.Compare(v, old)*e.sign <= 0 {
		return 0
	}
	if e.wide == nil {
		e.wide = map[int32]scalar.Value{}
	}
	e.wide[slot] = v
	return 2 * bestBytes // in a map
}

// rankMask returns the XOR mask that converts between a word and its rank.
func (e *wordMinMax) rankMask() uint64 {
	if e.sign > 0 {
		return 1 << 63
	}
	return 1<<63 - 1
}

// word returns the best word of a slot that has one.
func (e *wordMinMax) word(slot int32) int64 { return int64(e.ranks[slot] ^ e.rankMask()) }

// has reports whether a slot has a word.
func (e *wordMinMax) has(slot int32) bool { return e.ranks[slot] != 0 || e.worst[slot] }

func (e *wordMinMax) addWord(slot int32, w int64) {
	rank := uint64(w) ^ e.rankMask()
	e.ranks[slot] = max(e.ranks[slot], rank)
	if rank == 0 {
		e.worst[slot] = true
	}
}

// addWords adds words[row] to slots[row] for each of the rows. It has no branch that depends on a state, so cache misses overlap.
func (e *wordMinMax) addWords(slots []int32, words []int64, rows []uint32) {
	ranks := e.ranks
	flip := e.rankMask()
	for _, row := range rows {
		slot := slots[row]
		rank := uint64(words[row]) ^ flip
		ranks[slot] = max(ranks[slot], rank)
		if rank == 0 {
			e.worst[slot] = true
		}
	}
}

func (e *wordMinMax) result(slot int32) (scalar.Value, error) {
	v, ok := e.wide[slot]
	if !e.has(slot) {
		return v, nil
	}
	w := wordValue(e.word(slot), e.inputType)
	if ok && scalar.Compare(v, w)*e.sign > 0 {
		return v, nil
	}
	return w, nil
}

func (e *wordMinMax) appendState(b array.Builder, slot int32) int {
	v, _ := e.result(slot)
	return appendBest(b, v, e.inputType)
}

func (e *wordMinMax) mergeState(slot int32, col arrow.Array, i int) (int64, error) {
	v, err := bestAt(col, i, e.inputType)
	if err != nil || v.Null() {
		return 0, err
	}
	return e.add(slot, v), nil
}

func (e *wordMinMax) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	return mergeEach(slots, other, from, e.mergeSlot)
}

func (e *wordMinMax) mergeSlot(slot int32, o *wordMinMax, from int32) int64 {
	if o.has(from) {
		e.addWord(slot, o.word(from))
	}
	if v, ok := o.wide[from]; ok {
		return e.add(slot, v)
	}
	return 0
}

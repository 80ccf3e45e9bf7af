package aggregate

import (
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// newExtreme returns the tally of max if sign is 1, of min if it is −1.
func newExtreme(t *plan.Total, sign int) tally {
	e := extreme{of: t.X.Type(), sign: sign}
	if inWords(e.of) {
		return &wordExtreme{extreme: e}
	}
	return &e
}

// inWords says whether values of a type live in 64 bits and are ordered as these, where arithmetic has not made
// them larger.
func inWords(t plan.Type) bool {
	switch t.Kind {
	case schema.KindInt, schema.KindDecimal, schema.KindBool, schema.KindDate, schema.KindTimestamp, schema.KindDuration:
		return !t.Quotient
	}
	return false
}

// extreme is min or max of values of any type with an order.
type extreme struct {
	of   plan.Type
	sign int
	best []scalar.Value
}

const bestBytes = int64(unsafe.Sizeof(scalar.Value{}))

func (e *extreme) width() int64   { return bestBytes }
func (e *extreme) grow(slots int) { e.best = grown(e.best, slots) }

func (e *extreme) add(slot int32, v scalar.Value) int64 {
	b := &e.best[slot]
	if !b.Null() && scalar.Compare(v, *b)*e.sign <= 0 {
		return 0
	}
	grew := int64(len(v.S) - len(b.S))
	*b = v
	return max(grew, 0)
}

// addText is add of a text, which is copied only if it is kept.
func (e *extreme) addText(slot int32, s []byte) int64 {
	b := &e.best[slot]
	if !b.Null() && strings.Compare(text.String(s), b.S)*e.sign <= 0 {
		return 0
	}
	grew := int64(len(s) - len(b.S))
	*b = scalar.Text(string(s))
	return max(grew, 0)
}

func (e *extreme) value(slot int32) (scalar.Value, error) { return e.best[slot], nil }

func (e *extreme) field() arrow.DataType { return arrow.BinaryTypes.Binary }

func (e *extreme) appendState(b array.Builder, slot int32) int {
	v, _ := e.value(slot)
	return appendBest(b, v, e.of)
}

func appendBest(b array.Builder, v scalar.Value, t plan.Type) int {
	if v.Null() {
		b.AppendNull()
		return 1
	}
	state := AppendValue(nil, v, t)
	b.(*array.BinaryBuilder).Append(state)
	return len(state) + 4
}

func (e *extreme) merge(slot int32, col arrow.Array, i int) (int64, error) {
	v, err := bestAt(col, i, e.of)
	if err != nil || v.Null() {
		return 0, err
	}
	return e.add(slot, v), nil
}

func (e *extreme) join(slots []int32, other tally, from []int32) int64 {
	return joinEach(slots, other, from, e.joinSlot)
}

func (e *extreme) joinSlot(slot int32, o *extreme, from int32) int64 {
	if v := o.best[from]; !v.Null() {
		return e.add(slot, v)
	}
	return 0
}

func bestAt(col arrow.Array, i int, t plan.Type) (scalar.Value, error) {
	b, ok := col.(*array.Binary)
	if !ok {
		return scalar.Value{}, errValue
	}
	if b.IsNull(i) {
		return scalar.Value{}, nil
	}
	v, _, err := ReadValue(b.Value(i), t)
	return v, err
}

// wordExtreme is min or max of a type whose values live in 64 bits, which only results of arithmetic can
// leave: those are kept beside.
type wordExtreme struct {
	extreme
	// ranks has the best word of each slot, mapped so that a greater rank is a better word. 0, which new slots have, is the worst.
	ranks []uint64
	worst []bool // the slot has had the word of rank 0
	wide  map[int32]scalar.Value
}

func (e *wordExtreme) width() int64 { return 8 + 1 }

func (e *wordExtreme) grow(slots int) {
	e.ranks = grown(e.ranks, slots)
	e.worst = grown(e.worst, slots)
}

func (e *wordExtreme) add(slot int32, v scalar.Value) int64 {
	w, ok := v.I, true
	if v.IsNumber() {
		w, ok = wordOf(v.Num, e.of)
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

// flip returns what turns a word into its rank and back, by exclusive or.
func (e *wordExtreme) flip() uint64 {
	if e.sign > 0 {
		return 1 << 63
	}
	return 1<<63 - 1
}

// word returns the best word of a slot that has one.
func (e *wordExtreme) word(slot int32) int64 { return int64(e.ranks[slot] ^ e.flip()) }

// has says whether a slot has a word.
func (e *wordExtreme) has(slot int32) bool { return e.ranks[slot] != 0 || e.worst[slot] }

func (e *wordExtreme) addWord(slot int32, w int64) {
	rank := uint64(w) ^ e.flip()
	e.ranks[slot] = max(e.ranks[slot], rank)
	if rank == 0 {
		e.worst[slot] = true
	}
}

// addWords adds words[row] to slots[row] for each of the rows. It has no branch that depends on a state, so cache misses overlap.
func (e *wordExtreme) addWords(slots []int32, words []int64, rows []uint32) {
	ranks, flip := e.ranks, e.flip()
	for _, row := range rows {
		slot, rank := slots[row], uint64(words[row])^flip
		ranks[slot] = max(ranks[slot], rank)
		if rank == 0 {
			e.worst[slot] = true
		}
	}
}

func (e *wordExtreme) value(slot int32) (scalar.Value, error) {
	v, ok := e.wide[slot]
	if !e.has(slot) {
		return v, nil
	}
	w := wordValue(e.word(slot), e.of)
	if ok && scalar.Compare(v, w)*e.sign > 0 {
		return v, nil
	}
	return w, nil
}

func (e *wordExtreme) appendState(b array.Builder, slot int32) int {
	v, _ := e.value(slot)
	return appendBest(b, v, e.of)
}

func (e *wordExtreme) merge(slot int32, col arrow.Array, i int) (int64, error) {
	v, err := bestAt(col, i, e.of)
	if err != nil || v.Null() {
		return 0, err
	}
	return e.add(slot, v), nil
}

func (e *wordExtreme) join(slots []int32, other tally, from []int32) int64 {
	return joinEach(slots, other, from, e.joinSlot)
}

func (e *wordExtreme) joinSlot(slot int32, o *wordExtreme, from int32) int64 {
	if o.has(from) {
		e.addWord(slot, o.word(from))
	}
	if v, ok := o.wide[from]; ok {
		return e.add(slot, v)
	}
	return 0
}

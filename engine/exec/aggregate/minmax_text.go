package aggregate

import (
	"bytes"
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
)

// textMinMax is min or max of a TEXT. The texts of all slots share a few arrays, so a group costs no allocation and no pointer.
//
// A better text overwrites the one before if it fits there. Otherwise it gets at least twice the room, so what a slot has left
// behind is always less than its present room.
type textMinMax struct {
	inputType plan.Type
	sign      int // 1 for max and -1 for min
	places    []textPlace
	blocks    [][]byte // only the last has room left
}

// textPlace is where a slot has its text. The zero value has none.
type textPlace struct {
	block, from uint32
	room        uint32 // bytes; at least 1
	length      uint32
}

// The first block is small, since many tables have few groups. Each further one doubles, up to a size whose unused rest does not matter.
const (
	firstTextBlockBytes = 64
	maxTextBlockBytes   = 64 << 10
)

func (e *textMinMax) bytesPerSlot() int64 { return int64(unsafe.Sizeof(textPlace{})) }
func (e *textMinMax) grow(slots int)      { resize(&e.places, slots) }

// text returns nil for a slot without one. It is valid until the slot gets a better text.
func (e *textMinMax) text(slot int32) []byte {
	p := e.places[slot]
	if p.room == 0 {
		return nil
	}
	return e.blocks[p.block][p.from : p.from+p.length]
}

func (e *textMinMax) addText(slot int32, s []byte) (growth int64) {
	p := &e.places[slot]
	if p.room != 0 && bytes.Compare(s, e.text(slot))*e.sign <= 0 {
		return 0
	}
	if needed := max(len(s), 1); needed > int(p.room) {
		*p, growth = e.reserve(max(needed, 2*int(p.room)))
	}
	p.length = uint32(copy(e.blocks[p.block][p.from:], s))
	return growth
}

func (e *textMinMax) reserve(room int) (_ textPlace, growth int64) {
	var last []byte
	if len(e.blocks) > 0 {
		last = e.blocks[len(e.blocks)-1]
	}
	if cap(last)-len(last) < room {
		last = make([]byte, 0, max(room, firstTextBlockBytes, min(2*cap(last), maxTextBlockBytes)))
		e.blocks = append(e.blocks, last)
		growth = int64(cap(last))
	}
	block := len(e.blocks) - 1
	e.blocks[block] = last[:len(last)+room]
	return textPlace{block: uint32(block), from: uint32(len(last)), room: uint32(room)}, growth
}

func (e *textMinMax) add(slot int32, v scalar.Value) int64 { return e.addText(slot, text.Bytes(v.S)) }

func (e *textMinMax) result(slot int32) (scalar.Value, error) {
	if best := e.text(slot); best != nil {
		return scalar.Text(string(best)), nil
	}
	return scalar.Value{}, nil
}

func (e *textMinMax) stateType() arrow.DataType { return arrow.BinaryTypes.Binary }

func (e *textMinMax) appendState(b array.Builder, slot int32) int {
	v, _ := e.result(slot)
	return appendBest(b, v, e.inputType)
}

func (e *textMinMax) mergeState(slot int32, col arrow.Array, i int) (int64, error) {
	v, err := bestAt(col, i, e.inputType)
	if err != nil || v.Null() {
		return 0, err
	}
	return e.add(slot, v), nil
}

func (e *textMinMax) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	return mergeEach(slots, other, from, e.mergeSlot)
}

func (e *textMinMax) mergeSlot(slot int32, o *textMinMax, from int32) int64 {
	if best := o.text(from); best != nil {
		return e.addText(slot, best)
	}
	return 0
}

// BestText returns what a slot has so far for aggregate i, which must be a min or a max of TEXTs, or nil if it has nothing. The text is
// read only, and valid until the slot changes.
func (t *Table) BestText(i int, slot int32) []byte { return t.aggregators[i].(*textMinMax).text(slot) }

// HasBestTexts says whether aggregate i is one for BestText.
func (t *Table) HasBestTexts(i int) bool {
	_, has := t.aggregators[i].(*textMinMax)
	return has
}

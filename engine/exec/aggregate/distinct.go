package aggregate

import (
	"encoding/binary"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// computedDistinct is count(DISTINCT x) for a computed x that is not TEXT. Most values fit 64 bits and go to words. The
// others are encoded, prefixed with their slot, and interned in one table. Partial results carry all values encoded.
type computedDistinct struct {
	inputType plan.Type
	words     wordLog
	buffer    []uint64 // scratch of appendState
	n         []uint64 // by slot: its number of entries in values
	values    textTable
	buf       []byte

	order []int32 // the ordinals of values, sorted by slot; set by beginRecord
	start []int   // where each slot starts in order, with a final end offset
}

func (d *computedDistinct) bytesPerSlot() int64 { return logSlotBytes + 8 + 8 }

func (d *computedDistinct) grow(slots int) {
	d.words.grow(slots)
	d.n = extended(d.n, slots)
}

// slotBytes is the length of the slot prefix.
const slotBytes = 4

func (d *computedDistinct) add(slot int32, v scalar.Value) int64 {
	inputType := d.inputType
	// The key of a DURATION has whole milliseconds, but a quotient such as gap(…) compares exactly.
	if v.Kind == schema.KindDuration && v.Num.Quotient() && exact.Cmp(v.Num, exact.FromInt(v.I)) != 0 {
		v = scalar.Number(v.Num)
		inputType.Type = schema.Type{Kind: schema.KindDecimal}
	}
	d.buf = AppendValue(binary.LittleEndian.AppendUint32(d.buf[:0], uint32(slot)), v, inputType)
	return d.put(slot)
}

// addKey adds an encoded value.
func (d *computedDistinct) addKey(slot int32, key []byte) int64 {
	d.buf = append(binary.LittleEndian.AppendUint32(d.buf[:0], uint32(slot)), key...)
	return d.put(slot)
}

// put adds the value in buf.
func (d *computedDistinct) put(slot int32) int64 {
	key := d.buf[slotBytes:]
	if len(key) == wordKeyBytes && key[0] == wordTagOf(d.inputType) {
		return d.words.addTo(slot, uint64(wordOfKey(key)))
	}
	const orderBytes = 4
	before := d.values.bytes()
	if _, isNew := d.values.internOne(d.buf); !isNew {
		return d.values.bytes() - before
	}
	d.n[slot]++
	return d.values.bytes() - before + orderBytes
}

func (d *computedDistinct) result(slot int32) (scalar.Value, error) {
	return scalar.Number(exact.FromUint(d.words.counts()[slot] + d.n[slot])), nil
}

func (d *computedDistinct) stateType() arrow.DataType {
	return arrow.ListOfNonNullable(arrow.BinaryTypes.Binary)
}

func (d *computedDistinct) hasUnsent(slot int32) bool { return d.words.counts()[slot]+d.n[slot] > 0 }

// beginRecord sorts the values by slot before the first record.
func (d *computedDistinct) beginRecord() {
	if d.start != nil {
		return
	}
	d.start = make([]int, len(d.n)+1)
	for i, n := range d.n {
		d.start[i+1] = d.start[i] + int(n)
	}
	d.order = make([]int32, d.values.len())
	next := append([]int(nil), d.start...)
	for i := range d.order {
		slot := binary.LittleEndian.Uint32(d.values.text(int32(i)))
		d.order[next[slot]] = int32(i)
		next[slot]++
	}
}

// maxValuesPerRow limits the values in one row of a partial result. A larger state is split over several rows.
const maxValuesPerRow = 4096

// appendState moves up to maxValuesPerRow values of a slot into the builder.
func (d *computedDistinct) appendState(b array.Builder, slot int32) int {
	list := b.(*array.ListBuilder)
	list.Append(true)
	values := list.ValueBuilder().(*array.BinaryBuilder)
	d.buffer = extended(d.buffer, maxValuesPerRow)
	words := d.words.take(slot, d.buffer)
	for _, word := range words {
		d.buf = binary.LittleEndian.AppendUint64(append(d.buf[:0], wordTagOf(d.inputType)), word)
		values.Append(d.buf)
	}
	bytes := 8 + (wordKeyBytes+4)*len(words)
	for range maxValuesPerRow - len(words) {
		if d.n[slot] == 0 || bytes > maxBytes/4 {
			break
		}
		d.n[slot]--
		v := d.values.text(d.order[d.start[slot]+int(d.n[slot])])[slotBytes:]
		values.Append(v)
		bytes += len(v) + 4
	}
	return bytes
}

func (d *computedDistinct) mergeState(slot int32, col arrow.Array, i int) (int64, error) {
	list, ok := col.(*array.List)
	if !ok {
		return 0, errCorruptValue
	}
	values, ok := list.ListValues().(*array.Binary)
	if !ok {
		return 0, errCorruptValue
	}
	growth := int64(0)
	from, to := list.ValueOffsets(i)
	for j := int(from); j < int(to); j++ {
		growth += d.addKey(slot, values.Value(j))
	}
	return growth, nil
}

func (d *computedDistinct) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	growth := d.words.mergeLog(slots, wordLogOf(other), from)
	return growth + mergeEach(slots, other, from, d.mergeSlot)
}

func (d *computedDistinct) mergeSlot(slot int32, o *computedDistinct, from int32) (growth int64) {
	o.beginRecord()
	for _, i := range o.order[o.start[from]:o.start[from+1]] {
		growth += d.addKey(slot, o.values.text(i)[slotBytes:])
	}
	return growth
}

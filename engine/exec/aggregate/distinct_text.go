package aggregate

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
)

// textDistinct is count(DISTINCT x) of TEXT. All slots share one table of texts and keep sets of ordinals.
//
// A serialised record is dictionary-encoded: it holds each text once, in the first row that uses it, and codes count these
// texts from 0.
type textDistinct struct {
	texts textTable
	OrdinalSets

	// Once draining starts, each slot's owned texts form a linked list of ordinals plus 1. heads has the starts, and owner
	// is reused for the links.
	heads []int32

	local []uint32  // by ordinal: its code in the current record, or its ordinal in the merge destination, plus 1
	sent  []uint32  // the texts of that record
	batch TextBatch // scratch
}

func (d *textDistinct) bytesPerSlot() int64 { return setSlotBytes }

func (d *textDistinct) add(slot int32, v scalar.Value) int64 { return d.addText(slot, []byte(v.S)) }

func (d *textDistinct) addText(slot int32, text []byte) int64 {
	before := d.textBytes()
	ordinal, _ := d.texts.internOne(text)
	d.owner = extended(d.owner, d.texts.len())
	growth := d.textBytes() - before
	return growth + d.addOrdinal(slot, ordinal)
}

// textBytes returns the memory that is proportional to the number of texts, including scratch.
func (d *textDistinct) textBytes() int64 { return d.texts.bytes() + setNumberBytes*int64(cap(d.owner)) }

// intern sets ordinals[i] to the ordinal of text i of a batch, and returns the growth in bytes.
func (d *textDistinct) intern(ordinals []int32, batch *TextBatch) int64 {
	before := d.textBytes()
	d.texts.intern(ordinals, batch)
	d.owner = extended(d.owner, d.texts.len())
	return d.textBytes() - before
}

func (d *textDistinct) addOrdinal(slot, ordinal int32) int64 {
	return d.Add([]int32{slot}, []int32{ordinal}, []uint32{0})
}

// take removes up to limit texts of a slot and calls f with each ordinal. Nothing may be added afterwards.
func (d *textDistinct) take(slot int32, limit int, f func(ordinal uint64)) {
	if d.heads == nil {
		d.linkOwned()
	}
	limit = min(limit, int(d.n[slot]))
	d.n[slot] -= uint64(limit)
	for ; limit > 0 && d.heads[slot] > 0; limit-- {
		ordinal := d.heads[slot] - 1
		d.heads[slot] = d.owner[ordinal]
		f(uint64(ordinal))
	}
	d.others.take(slot, limit, f)
}

// linkOwned turns the owners into a list for each slot, in the order of the ordinals.
func (d *textDistinct) linkOwned() {
	d.heads = make([]int32, len(d.Counts()))
	d.local = make([]uint32, d.texts.len())
	for ordinal := len(d.owner) - 1; ordinal >= 0; ordinal-- {
		if slot := d.owner[ordinal] - 1; slot >= 0 {
			d.owner[ordinal] = d.heads[slot]
			d.heads[slot] = int32(ordinal) + 1
		}
	}
}

func (d *textDistinct) result(slot int32) (scalar.Value, error) {
	return scalar.Number(exact.FromUint(d.Counts()[slot])), nil
}

func (d *textDistinct) stateType() arrow.DataType {
	return arrow.StructOf(
		arrow.Field{Name: "codes", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Uint32)},
		arrow.Field{Name: "texts", Type: arrow.ListOfNonNullable(arrow.BinaryTypes.Binary)},
	)
}

// beginRecord resets the record's dictionary.
func (d *textDistinct) beginRecord() {
	for _, code := range d.sent {
		d.local[code] = 0
	}
	d.sent = d.sent[:0]
}

func (d *textDistinct) hasUnsent(slot int32) bool { return d.Counts()[slot] > 0 }

// appendState moves up to maxValuesPerRow texts of a slot into the builder.
func (d *textDistinct) appendState(b array.Builder, slot int32) int {
	state := b.(*array.StructBuilder)
	state.Append(true)
	codes := state.FieldBuilder(0).(*array.ListBuilder)
	texts := state.FieldBuilder(1).(*array.ListBuilder)
	codes.Append(true)
	texts.Append(true)
	code := codes.ValueBuilder().(*array.Uint32Builder)
	text := texts.ValueBuilder().(*array.BinaryBuilder)
	bytes := 16
	appendText := func(v uint64) {
		if d.local[v] == 0 {
			key := d.texts.text(int32(v))
			text.Append(key)
			bytes += len(key) + 4
			d.sent = append(d.sent, uint32(v))
			d.local[v] = uint32(len(d.sent))
		}
		code.Append(d.local[v] - 1)
		bytes += 4
	}
	for n := 0; d.hasUnsent(slot) && n < maxValuesPerRow && bytes < maxBytes/4; n += sizeCheckInterval {
		d.take(slot, sizeCheckInterval, appendText)
	}
	return bytes
}

// sizeCheckInterval is the number of texts between checks of a row's size.
const sizeCheckInterval = 64

// mergeState is never called, because codes refer to the whole column; see mergeAll.
func (d *textDistinct) mergeState(int32, arrow.Array, int) (int64, error) { return 0, errCorruptValue }

// mergeAll adds state i of a column to slots[i].
func (d *textDistinct) mergeAll(slots []int32, col arrow.Array) (int64, error) {
	codes, texts, ok := textStates(col)
	if !ok {
		return 0, errCorruptValue
	}
	growth := int64(0)
	text := texts.ListValues().(*array.Binary)
	numbered := make([]int32, text.Len())
	batch := &d.batch
	for i := range numbered {
		batch.Add(text.Value(i))
		if batch.Full() || i == len(numbered)-1 {
			growth += d.intern(numbered[i+1-batch.Len():], batch)
			batch.Reset()
		}
	}

	// With the record's dictionary interned, translate each row's codes.
	code := codes.ListValues().(*array.Uint32).Uint32Values()
	for i, slot := range slots {
		if col.IsNull(i) {
			continue
		}
		from, to := codes.ValueOffsets(i)
		for _, c := range code[from:to] {
			if int(c) >= len(numbered) {
				return growth, errCorruptValue
			}
			growth += d.addOrdinal(slot, numbered[c])
		}
	}
	return growth, nil
}

func (d *textDistinct) mergeFrom(slots []int32, other aggregator, from []int32) int64 {
	j := textMerger{to: d, from: other.(*textDistinct)}
	for i, slot := range slots {
		j.from.take(from[i], math.MaxInt, func(ordinal uint64) { j.add(slot, int32(ordinal)) })
	}
	j.flush()
	return j.growth
}

// textMerger copies texts from the slots of one textDistinct to those of another. It looks them up in batches, each once.
type textMerger struct {
	to, from *textDistinct
	growth   int64

	// The buffered pairs: destination slots and source ordinals.
	slots, old [ProbeBatch]int32
	waiting    int
}

func (j *textMerger) add(slot, old int32) {
	j.slots[j.waiting] = slot
	j.old[j.waiting] = old
	j.waiting++
	if j.waiting == ProbeBatch {
		j.flush()
	}
}

func (j *textMerger) flush() {
	old := j.old[:j.waiting]
	local := j.from.local
	var unknown, ordinals [ProbeBatch]int32
	n := 0
	for _, ordinal := range old {
		unknown[n%ProbeBatch] = ordinal
		n += int(1 - min(local[ordinal], 1))
	}
	j.translate(unknown[:n])
	for i, ordinal := range old {
		ordinals[i] = int32(local[ordinal] - 1)
	}
	j.growth += j.to.Add(j.slots[:], ordinals[:], firstRows[:len(old)])
	j.waiting = 0
}

// translate interns source texts in the destination, and records their new ordinals in from.local.
func (j *textMerger) translate(old []int32) {
	var texts [ProbeBatch][]byte
	var ordinals [ProbeBatch]int32
	j.from.texts.textsOf(texts[:len(old)], old)
	batch := &j.to.batch
	for done := 0; done < len(old); batch.Reset() {
		for done+batch.Len() < len(old) && !batch.Full() {
			batch.Add(texts[done+batch.Len()])
		}
		j.growth += j.to.intern(ordinals[:], batch)
		for _, ordinal := range ordinals[:batch.Len()] {
			j.from.local[old[done]] = uint32(ordinal) + 1
			done++
		}
	}
}

// textStates returns the lists of a column of states.
func textStates(col arrow.Array) (codes, texts *array.List, ok bool) {
	both, ok := col.(*array.Struct)
	if !ok || both.NumField() != 2 {
		return nil, nil, false
	}
	codes, isCodes := both.Field(0).(*array.List)
	texts, isTexts := both.Field(1).(*array.List)
	if !isCodes || !isTexts {
		return nil, nil, false
	}
	_, isCodes = codes.ListValues().(*array.Uint32)
	_, isTexts = texts.ListValues().(*array.Binary)
	return codes, texts, isCodes && isTexts
}

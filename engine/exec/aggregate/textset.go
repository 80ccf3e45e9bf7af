package aggregate

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
)

// textSets is count(DISTINCT x) of TEXTs. All texts are numbered in one table.
//
// A record holds each text once, after the first row that has it: its texts are numbered from 0 in their order.
type textSets struct {
	texts textTable
	NumberSets

	// Once the states are taken apart, each slot's own texts are a linked list of numbers plus 1, and owner has the links.
	heads []int32

	local []uint32  // by text: its number in the record being made, or in the table that it joins, plus 1
	sent  []uint32  // the texts of that record
	batch TextBatch // scratch
}

func (d *textSets) width() int64 { return setSlotBytes }

func (d *textSets) add(slot int32, v scalar.Value) int64 { return d.addText(slot, []byte(v.S)) }

func (d *textSets) addText(slot int32, text []byte) int64 {
	before := d.textBytes()
	number, _ := d.texts.numberOf(text)
	d.owner = grown(d.owner, d.texts.len())
	grew := d.textBytes() - before
	return grew + d.addNumber(slot, number)
}

// textBytes returns the memory that goes by the texts, local and the scratch of others included.
func (d *textSets) textBytes() int64 { return d.texts.bytes() + setNumberBytes*int64(cap(d.owner)) }

// number sets numbers[i] to the number of text i of a batch, and returns by how many bytes the texts grew.
func (d *textSets) number(numbers []int32, batch *TextBatch) int64 {
	before := d.textBytes()
	d.texts.number(numbers, batch)
	d.owner = grown(d.owner, d.texts.len())
	return d.textBytes() - before
}

func (d *textSets) addNumber(slot, number int32) int64 {
	return d.Add([]int32{slot}, []int32{number}, []uint32{0})
}

// take removes up to most texts of a slot and calls f with the number of each. Nothing may be added afterwards.
func (d *textSets) take(slot int32, most int, f func(number uint64)) {
	if d.heads == nil {
		d.linkOwned()
	}
	most = min(most, int(d.n[slot]))
	d.n[slot] -= uint64(most)
	for ; most > 0 && d.heads[slot] > 0; most-- {
		number := d.heads[slot] - 1
		d.heads[slot] = d.owner[number]
		f(uint64(number))
	}
	d.others.take(slot, most, f)
}

// linkOwned turns the owners into a list for each slot, in the order of the numbers.
func (d *textSets) linkOwned() {
	d.heads = make([]int32, len(d.Counts()))
	d.local = make([]uint32, d.texts.len())
	for number := len(d.owner) - 1; number >= 0; number-- {
		if slot := d.owner[number] - 1; slot >= 0 {
			d.owner[number] = d.heads[slot]
			d.heads[slot] = int32(number) + 1
		}
	}
}

func (d *textSets) value(slot int32) (scalar.Value, error) {
	return scalar.Number(exact.FromUint(d.Counts()[slot])), nil
}

func (d *textSets) field() arrow.DataType {
	return arrow.StructOf(
		arrow.Field{Name: "codes", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Uint32)},
		arrow.Field{Name: "texts", Type: arrow.ListOfNonNullable(arrow.BinaryTypes.Binary)},
	)
}

// begin begins a record.
func (d *textSets) begin() {
	for _, code := range d.sent {
		d.local[code] = 0
	}
	d.sent = d.sent[:0]
}

func (d *textSets) left(slot int32) bool { return d.Counts()[slot] > 0 }

// appendState appends texts of a slot, up to a piece of them, and forgets them.
func (d *textSets) appendState(b array.Builder, slot int32) int {
	both := b.(*array.StructBuilder)
	both.Append(true)
	codes, texts := both.FieldBuilder(0).(*array.ListBuilder), both.FieldBuilder(1).(*array.ListBuilder)
	codes.Append(true)
	texts.Append(true)
	code, text := codes.ValueBuilder().(*array.Uint32Builder), texts.ValueBuilder().(*array.BinaryBuilder)
	bytes := 16
	one := func(v uint64) {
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
	for n := 0; d.left(slot) && n < pieceValues && bytes < maxBytes/4; n += smallPiece {
		d.take(slot, smallPiece, one)
	}
	return bytes
}

// smallPiece is the number of texts after which it is seen how long they are.
const smallPiece = 64

// merge is not called: the numbers of texts are those of a whole column.
func (d *textSets) merge(int32, arrow.Array, int) (int64, error) { return 0, errValue }

// mergeAll adds state i of a column to slots[i].
func (d *textSets) mergeAll(slots []int32, col arrow.Array) (int64, error) {
	codes, texts, ok := textStates(col)
	if !ok {
		return 0, errValue
	}
	grew := int64(0)
	text := texts.ListValues().(*array.Binary)
	numbered := make([]int32, text.Len())
	batch := &d.batch
	for i := range numbered {
		batch.Add(text.Value(i))
		if batch.Full() || i == len(numbered)-1 {
			grew += d.number(numbered[i+1-batch.Len():], batch)
			batch.Reset()
		}
	}
	code := codes.ListValues().(*array.Uint32).Uint32Values()
	for i, slot := range slots {
		if col.IsNull(i) {
			continue
		}
		from, to := codes.ValueOffsets(i)
		for _, c := range code[from:to] {
			if int(c) >= len(numbered) {
				return grew, errValue
			}
			grew += d.addNumber(slot, numbered[c])
		}
	}
	return grew, nil
}

func (d *textSets) join(slots []int32, other tally, from []int32) int64 {
	j := textJoin{to: d, from: other.(*textSets)}
	for i, slot := range slots {
		j.from.take(from[i], math.MaxInt, func(number uint64) { j.add(slot, int32(number)) })
	}
	j.flush()
	return j.grew
}

// textJoin copies texts from the slots of one textSets to those of another. It looks them up in batches, each once.
type textJoin struct {
	to, from *textSets
	grew     int64

	// The pairs that wait: their slots, and their numbers in from.
	slots, old [ProbeBatch]int32
	waiting    int
}

func (j *textJoin) add(slot, old int32) {
	j.slots[j.waiting] = slot
	j.old[j.waiting] = old
	j.waiting++
	if j.waiting == ProbeBatch {
		j.flush()
	}
}

func (j *textJoin) flush() {
	old, local := j.old[:j.waiting], j.from.local
	var unknown, numbers [ProbeBatch]int32
	n := 0
	for _, number := range old {
		unknown[n%ProbeBatch] = number
		n += int(1 - min(local[number], 1))
	}
	j.translate(unknown[:n])
	for i, number := range old {
		numbers[i] = int32(local[number] - 1)
	}
	j.grew += j.to.Add(j.slots[:], numbers[:], firstRows[:len(old)])
	j.waiting = 0
}

// translate notes in from.local which numbers some of its texts have in to.
func (j *textJoin) translate(old []int32) {
	var texts [ProbeBatch][]byte
	var numbers [ProbeBatch]int32
	j.from.texts.textsOf(texts[:len(old)], old)
	batch := &j.to.batch
	for done := 0; done < len(old); batch.Reset() {
		for done+batch.Len() < len(old) && !batch.Full() {
			batch.Add(texts[done+batch.Len()])
		}
		j.grew += j.to.number(numbers[:], batch)
		for _, number := range numbers[:batch.Len()] {
			j.from.local[old[done]] = uint32(number) + 1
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

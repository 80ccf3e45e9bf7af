package order

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
)

// keyBatch is the keys of some rows that follow each other. They are made term by term, in loops that know the term's type. So each
// row first gets room for the longest key that it may have. The zero value is empty.
type keyBatch struct {
	bytes        []byte
	starts, ends [batchKeys]int
	n            int
}

const (
	batchKeys  = 128
	batchBytes = 32 << 10 // of all room, unless one row needs more
	shortText  = 16       // a text up to this length is copied as one piece, with whatever follows it
)

func (b *keyBatch) key(i int) Key { return b.bytes[b.starts[i]:b.ends[i]] }

// pack makes the keys of rows from one on: at least one, and at most so many.
func (b *keyBatch) pack(p packer, from, most int) {
	for b.n = min(most, batchKeys); b.n > 1 && p.room(from, from+b.n) > batchBytes; {
		b.n /= 2
	}
	size := p.room(from, from+b.n)
	b.bytes = slices.Grow(b.bytes[:0], size)[:size]
	b.layOut(p, from)
	for i := range p {
		switch t := &p[i]; {
		case t.Valid != nil:
			b.addEach(t, from)
		case t.Type == arrow.STRING && !t.escapes && t.flip == 0:
			b.addTexts(t, from)
		case t.Type == arrow.DECIMAL128:
			b.addDecimals(t, from)
		case t.Words != nil && t.Type != arrow.UINT64:
			b.addWords(t, from)
		default:
			b.addEach(t, from)
		}
	}
}

// room returns the most bytes that are written for the keys of some rows.
func (p packer) room(from, to int) int {
	size := (to - from) * p.fixedRoom()
	for i := range p {
		size += p[i].textRoom(from, to)
	}
	return size
}

// fixedRoom returns the room of a key without its texts. That of a number also has place for the tags of a text and a short one.
func (p packer) fixedRoom() int { return len(p) * max(wideBytes, 2+shortText) }

// textRoom returns the most bytes that the texts of some rows take. Each byte may be escaped, and each element of a set has two tags.
func (t *packedTerm) textRoom(from, to int) int {
	if t.Offsets == nil {
		return 0
	}
	first, end := t.Offsets[from], t.Offsets[to]
	tags := 0
	if t.Type == arrow.LIST {
		tags = 2 * int(end-first)
		first, end = t.Elems[first], t.Elems[end]
	}
	if t.escapes {
		return tags + 2*int(end-first)
	}
	return tags + int(end-first)
}

// layOut gives each row its room, and an empty key.
func (b *keyBatch) layOut(p packer, from int) {
	starts, fixed := b.starts[:b.n], p.fixedRoom()
	for i := range starts {
		starts[i] = i * fixed
	}
	for k := range p {
		switch t := &p[k]; {
		case t.Offsets == nil:
		case t.Type == arrow.LIST || t.escapes:
			for i := range starts {
				starts[i] += t.textRoom(from, from+i)
			}
		default:
			offsets := t.Offsets[from:][:len(starts)]
			for i, offset := range offsets {
				starts[i] += int(offset - offsets[0])
			}
		}
	}
	copy(b.ends[:], starts)
}

// addEach adds a term of any type to the keys.
func (b *keyBatch) addEach(t *packedTerm, from int) {
	for i, end := range b.ends[:b.n] {
		b.ends[i] = len(t.append(b.bytes[:end], from+i))
	}
}

func (b *keyBatch) addWords(t *packedTerm, from int) {
	bytes, ends, flip := b.bytes, b.ends[:b.n], t.flip
	for i, v := range t.Words[from:][:len(ends)] {
		ends[i] += putInt((*[intBytes]byte)(bytes[ends[i]:]), v^flip)
	}
}

func (b *keyBatch) addDecimals(t *packedTerm, from int) {
	bytes, ends, flip := b.bytes, b.ends[:b.n], t.flip
	for i, d := range t.Decimals[from:][:len(ends)] {
		if v := int64(d.LowBits()); d.HighBits() == v>>63 {
			ends[i] += putInt((*[intBytes]byte)(bytes[ends[i]:]), v^flip)
		} else {
			ends[i] = len(t.append(bytes[:ends[i]], from+i))
		}
	}
}

// addTexts adds texts that ascend and need no escapes.
func (b *keyBatch) addTexts(t *packedTerm, from int) {
	bytes, ends, offsets := b.bytes, b.ends[:b.n], t.Offsets[from:][:b.n+1]
	for i, end := range ends {
		text, length := t.Text[offsets[i]:], int(offsets[i+1]-offsets[i])
		out := bytes[end:]
		out[0] = tagText
		if length <= shortText && len(text) >= shortText {
			*(*[shortText]byte)(out[1:]) = [shortText]byte(text)
		} else {
			copy(out[1:], text[:length])
		}
		out[1+length] = endOfText
		ends[i] = end + length + 2
	}
}

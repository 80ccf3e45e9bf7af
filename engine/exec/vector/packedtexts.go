package vector

import (
	"bytes"
	"slices"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// decodeRoom is the spare capacity with which usual texts are decoded fastest.
const decodeRoom = 256

// AppendText appends the text of a code to dst. A packed text is decoded straight into dst. buf is scratch.
func AppendText(dst []byte, d Dictionary, code int, buf *column.TextBuffer) []byte {
	if stored, ok := d.(*storedTexts); ok {
		return (*column.Dict)(stored).AppendText(slices.Grow(dst, decodeRoom), uint32(code))
	}
	return append(dst, d.Text(code, buf)...)
}

// CompareText compares the text of a code with another one as bytes.Compare does, without decoding a packed one. buf is scratch.
func CompareText(d Dictionary, code int, other []byte, buf *column.TextBuffer) int {
	if stored, ok := d.(*storedTexts); ok {
		order, _ := (*column.Dict)(stored).Compare(uint32(code), other)
		return order
	}
	return bytes.Compare(d.Text(code, buf), other)
}

// CompareCodes compares the texts of two codes as bytes.Compare does.
func (s *Scratch) CompareCodes(d Dictionary, a, b int) int {
	if a == b {
		return 0
	}
	return CompareText(d, a, s.wholeText(d, b), &s.spare[1])
}

// wholeText returns the text of a code until the next call. Unlike Dictionary.Text it does not allocate for a long packed one.
func (s *Scratch) wholeText(d Dictionary, code int) []byte {
	if stored, ok := d.(*storedTexts); ok {
		return s.reader.Text((*column.Dict)(stored), uint32(code))
	}
	return d.Text(code, &s.spare[0])
}

// Stored returns the dictionary of the column whose codes a TEXT has; nil if it has others.
func (v *Vector) Stored() *column.Dict {
	stored, _ := v.Dict.(*storedTexts)
	return (*column.Dict)(stored)
}

// isPacked says whether reading a text of a vector may mean decoding it.
func (v *Vector) isPacked() bool {
	d := v.Stored()
	return d != nil && d.Packs()
}

// TextCodes returns the codes of the first column.FetchCodes of some rows of a TEXT, none of them null, in buf. It brings packed
// texts of these into the CPU cache.
func (v *Vector) TextCodes(buf *[column.FetchCodes]uint32, rows []uint32) []uint32 {
	codes := buf[:min(len(rows), len(buf))]
	v.TakeCodes(codes, rows)
	if v.isPacked() {
		v.Stored().Fetch(codes)
	}
	return codes
}

// TakeCodes fills codes with those of the first of some rows of a TEXT.
func (v *Vector) TakeCodes(codes, rows []uint32) {
	switch v.width {
	case 2:
		takeCodes(codes, v.U16(), v.base, rows)
	case 4:
		takeCodes(codes, v.U32(), v.base, rows)
	default:
		for i := range codes {
			codes[i] = uint32(v.Int(int(rows[i])))
		}
	}
}

func takeCodes[T uint16 | uint32](codes []uint32, stored []T, base int64, rows []uint32) {
	for i, row := range rows[:len(codes)] {
		codes[i] = uint32(base) + uint32(stored[row])
	}
}

// OfCodes returns the TEXT that some codes of a dictionary stand for.
func (s *Scratch) OfCodes(d Dictionary, codes []uint32) *Vector {
	v := OfCounts(s, codes, uint64(d.Len()))
	v.Kind, v.Dict = schema.KindText, d
	return v
}

// TakeTexts is Take of some rows of a TEXT, none of them null. The result has copies of their texts, so that packed ones are
// decoded once and together. It is nil if they are too long, or not those of a column's dictionary.
func (s *Scratch) TakeTexts(v *Vector, rows []uint32) *Vector {
	d := v.Stored()
	if d == nil {
		return nil
	}
	texts, stored := s.newTexts(), Buffer[uint32](s, len(rows))
	v.TakeCodes(stored, rows)
	texts.bytes, texts.ends = d.AppendTexts(texts.bytes, texts.ends, stored, maxTextsBytes+1)
	if texts.full() {
		return nil
	}
	out := s.OfInts(schema.KindText, s.ascending(len(rows)), nil, 0, max(int64(len(rows))-1, 0))
	out.Dict = texts
	return out
}

// ascending returns the integers from 0 up to n.
func (s *Scratch) ascending(n int) []int64 {
	out := Buffer[int64](s, n)
	for i := range out {
		out[i] = int64(i)
	}
	return out
}

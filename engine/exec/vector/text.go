package vector

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// outcome is what a function of texts came to for one row.
type outcome uint8

const (
	madeText outcome = iota
	madeNull
	tooLong // an error of the row
)

func madeIf(ok bool) outcome {
	if ok {
		return madeText
	}
	return madeNull
}

// textFunction makes a text of each row of its arguments.
type textFunction struct {
	args []operation
	// lenient says that null arguments do not make the result null.
	lenient bool
	// append appends the result for one row, and nothing unless it says madeText.
	append func(dst []byte, row *arguments) ([]byte, outcome)
}

// arguments is the arguments of a textFunction for one row.
type arguments struct {
	vectors []*Vector
	ints    [][]int64 // of the vectors
	i       int
	spare   *[3]column.TextBuffer
}

// text returns an argument that is a TEXT. It lasts until the third next is asked for.
func (a *arguments) text(k int) []byte {
	return a.vectors[k].Dict.Text(int(a.int(k)), &a.spare[k%len(a.spare)])
}

func (a *arguments) int(k int) int64 { return a.ints[k][a.i] }

func (f *textFunction) eval(b *batch) *Vector {
	row, rows := &arguments{vectors: make([]*Vector, len(f.args)), spare: &b.spare}, b.copyOfRows(b.n, b.wanted)
	for k, arg := range f.args {
		v := arg.eval(b)
		if v == nil || v.Den != nil || v.Scale > 0 || v.wide != nil || v.Kind == schema.KindFloat {
			return nil
		}
		row.vectors[k] = v
		row.ints = append(row.ints, b.Ints(v))
		if !f.lenient && v.Valid != nil {
			kernel.And(rows, v.Valid)
		}
	}
	if b.crowded() {
		return nil
	}
	codes, texts := zeros[int64](b.Scratch, b.n), b.newTexts()
	for row.i = range scan.RowsOf(rows) {
		var made outcome
		switch texts.bytes, made = f.append(texts.bytes, row); {
		case made == tooLong || texts.full():
			return nil
		case made == madeNull:
			rows[row.i>>6] &^= 1 << (row.i & 63)
		default:
			codes[row.i] = texts.end()
		}
	}
	out := b.OfInts(schema.KindText, codes, rows, 0, max(int64(texts.Len())-1, 0))
	out.Dict = texts
	return out
}

func appendLower(dst []byte, row *arguments) ([]byte, outcome) {
	return text.AppendLower(dst, row.text(0)), madeText
}

func appendUpper(dst []byte, row *arguments) ([]byte, outcome) {
	return text.AppendUpper(dst, row.text(0)), madeText
}

func appendDomain(dst []byte, row *arguments) ([]byte, outcome) {
	dst, ok := text.AppendDomain(dst, row.text(0))
	return dst, madeIf(ok)
}

func appendTrimmed(dst []byte, row *arguments) ([]byte, outcome) {
	if len(row.vectors) == 1 {
		return append(dst, text.Trim(row.text(0))...), madeText
	}
	return append(dst, text.TrimAny(row.text(0), row.text(1))...), madeText
}

func appendSubstring(dst []byte, row *arguments) ([]byte, outcome) {
	s := row.text(0)
	length := int64(len(s)) + 1
	if len(row.vectors) > 2 {
		length = row.int(2)
	}
	part, ok := text.Substring(s, row.int(1), length)
	return append(dst, part...), madeIf(ok)
}

func appendPart(dst []byte, row *arguments) ([]byte, outcome) {
	part, ok := text.Part(row.text(0), row.text(1), row.int(2))
	return append(dst, part...), madeIf(ok)
}

func appendRawPart(dst []byte, row *arguments) ([]byte, outcome) {
	return append(dst, text.RawPart(row.text(0), row.text(1), row.int(2))...), madeIf(row.int(2) != 0)
}

func appendReplaced(dst []byte, row *arguments) ([]byte, outcome) {
	dst, ok := text.AppendReplace(dst, row.text(0), row.text(1), row.text(2), schema.MaxTextBytes)
	if !ok {
		return dst, tooLong
	}
	return dst, madeText
}

func appendJoined(dst []byte, row *arguments) ([]byte, outcome) {
	start := len(dst)
	for k, v := range row.vectors {
		if v.Null(row.i) {
			continue
		}
		if dst = append(dst, row.text(k)...); len(dst)-start > schema.MaxTextBytes {
			return dst[:start], tooLong
		}
	}
	return dst, madeText
}

// domains is domain() of an input. A stored address has its ending as a code, and the domain is a function of that.
type domains struct{ tabulated }

func (d *domains) eval(b *batch) *Vector {
	x := d.input.eval(b)
	plain, isPlain := x.Dict.(*plainTexts)
	if !isPlain {
		return d.inner.eval(b)
	}
	codes, n := (*column.Chunk)(plain).EndingCodes()
	if codes == nil {
		return d.inner.eval(b)
	}
	endings := b.lookUp(OfCounts(b.Scratch, codes, uint64(n-1)), 0, x)
	endings.Kind, endings.Dict, endings.Valid = schema.KindText, (*endingTexts)(plain), x.Valid
	out, whole := d.byTable(b, endings), Buffer[uint64](b.Scratch, kernel.Words(b.n))
	if out == nil {
		return d.inner.eval(b)
	}
	between(whole, endings, 0, 0)
	if kernel.And(whole, b.known(x)); !kernel.Any(whole) {
		return out
	}
	m := b.merger(d.typ, b.n) // the ending of a text that is stored whole is empty, which makes its row of out null
	if !m.put(0, out, b.wanted) || !m.put(0, b.only(whole, d.inner), whole) {
		return nil
	}
	return m.result()
}

func lengths(b *batch, x *Vector) *Vector {
	out, rows := Buffer[uint32](b.Scratch, b.n), b.known(x)
	if x.isPacked() {
		var buf [column.FetchCodes]uint32
		list := kernel.AppendRowsFrom(Buffer[uint32](b.Scratch, b.n+64)[:0], rows, 0)
		for some := range slices.Chunk(list, len(buf)) {
			for k, code := range x.TextCodes(&buf, some) {
				out[some[k]] = uint32(b.reader.Characters(x.Stored(), code))
			}
		}
	} else {
		codes := b.Ints(x)
		for i := range scan.RowsOf(rows) {
			out[i] = uint32(text.Length(x.Dict.Text(int(codes[i]), &b.spare[0])))
		}
	}
	v := OfCounts(b.Scratch, out, math.MaxInt32)
	v.Valid = rows
	return v
}

// testTexts returns the operation's function that tests each text.
func testTexts(test func([]byte) bool) func(*batch, *Vector) *Vector {
	return func(b *batch, x *Vector) *Vector {
		bits, codes := zeros[uint64](b.Scratch, kernel.Words(b.n)), b.Ints(x)
		for i := range scan.RowsOf(b.known(x)) {
			bits[i>>6] |= kernel.Bit(test(x.Dict.Text(int(codes[i]), &b.spare[0]))) << (i & 63)
			if b.ended() {
				return nil
			}
		}
		return b.OfBits(b.n, bits, x.Valid)
	}
}

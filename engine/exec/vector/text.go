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
	// mayTakeLong says that one row may take milliseconds.
	mayTakeLong bool
	append      textLoop
}

// textLoop appends the result for one row, and nothing unless it says madeText.
type textLoop func(dst []byte, args []argument) ([]byte, outcome)

// argument is the value of one argument of a textFunction in the current row. A text that is null is empty.
type argument struct {
	text []byte
	int  int64
}

// argumentRows is an argument for all rows.
type argumentRows struct {
	*Vector
	ints     []int64
	computed *Texts // the dictionary, if it is of that kind: then a text is found without a call
	value    *argument
	buf      *column.TextBuffer
}

// moveTo sets the argument's value to that of a row.
func (a *argumentRows) moveTo(row int) {
	switch {
	case a.Kind != schema.KindText && a.Kind != schema.KindNull:
		a.value.int = a.ints[row]
	case a.Null(row):
		a.value.text = nil
	case a.computed != nil:
		a.value.text = a.computed.at(int(a.ints[row]))
	default:
		a.value.text = a.Dict.Text(int(a.ints[row]), a.buf)
	}
}

// isWhole says whether a vector has integers of 64 bits, and no fractions.
func (v *Vector) isWhole() bool {
	return v.Den == nil && v.Scale == 0 && v.wide == nil && v.Kind != schema.KindFloat
}

// bind returns the rows that have a result, and the arguments that differ between rows. It sets the values of the others. The rows
// are nil if an argument has no vector.
func (f *textFunction) bind(b *batch, first *Vector, values []argument) (rows []uint64, varying []argumentRows) {
	rows = b.copyOfRows(b.n, b.wanted)
	for k, arg := range f.args {
		v := first
		if k > 0 {
			v = arg.eval(b)
		}
		if v == nil || !v.isWhole() {
			return nil, nil
		}
		if !f.lenient && v.Valid != nil {
			kernel.And(rows, v.Valid)
		}
		computed, _ := v.Dict.(*Texts)
		all := argumentRows{Vector: v, computed: computed, value: &values[k]}
		if _, isConstant := arg.(*constant); isConstant {
			all.ints = []int64{v.base}
			all.moveTo(0)
			continue
		}
		all.ints = b.Ints(v)
		varying = append(varying, all)
	}
	for k := range varying {
		if k < len(b.spare) {
			varying[k].buf = &b.spare[k]
		} else {
			varying[k].buf = new(column.TextBuffer)
		}
	}
	return rows, varying
}

func (f *textFunction) eval(b *batch) *Vector { return f.evalOf(b, f.args[0].eval(b)) }

// evalOf is eval when the first argument has been evaluated.
func (f *textFunction) evalOf(b *batch, first *Vector) *Vector {
	values := make([]argument, len(f.args))
	rows, varying := f.bind(b, first, values)
	if rows == nil || b.overTextLimit() {
		return nil
	}
	codes, texts := zeros[int64](b.Scratch, b.n), b.newTexts()
	for row := range scan.RowsOf(rows) {
		for k := range varying {
			varying[k].moveTo(row)
		}
		var made outcome
		texts.bytes, made = f.append(texts.bytes, values)
		switch {
		case made == tooLong || texts.full() || f.mayTakeLong && b.ended():
			return nil
		case made == madeNull:
			rows[row>>6] &^= 1 << (row & 63)
		default:
			codes[row] = texts.end()
		}
	}
	out := b.OfInts(schema.KindText, codes, rows, 0, max(int64(texts.Len())-1, 0))
	out.Dict = texts
	return out
}

func appendLower(dst []byte, args []argument) ([]byte, outcome) {
	return text.AppendLower(dst, args[0].text), madeText
}

func appendUpper(dst []byte, args []argument) ([]byte, outcome) {
	return text.AppendUpper(dst, args[0].text), madeText
}

func appendDomain(dst []byte, args []argument) ([]byte, outcome) {
	dst, ok := text.AppendDomain(dst, args[0].text)
	return dst, madeIf(ok)
}

func appendTrimmed(dst []byte, args []argument) ([]byte, outcome) {
	if len(args) == 1 {
		return append(dst, text.Trim(args[0].text)...), madeText
	}
	return append(dst, text.TrimAny(args[0].text, args[1].text)...), madeText
}

func appendSubstring(dst []byte, args []argument) ([]byte, outcome) {
	s := args[0].text
	length := int64(text.ToEnd)
	if len(args) > 2 {
		length = args[2].int
	}
	part, ok := text.Substring(s, args[1].int, length)
	return append(dst, part...), madeIf(ok)
}

func appendPart(dst []byte, args []argument) ([]byte, outcome) {
	part, ok := text.Part(args[0].text, args[1].text, args[2].int)
	return append(dst, part...), madeIf(ok)
}

func appendRawPart(dst []byte, args []argument) ([]byte, outcome) {
	return append(dst, text.RawPart(args[0].text, args[1].text, args[2].int)...), madeIf(args[2].int != 0)
}

func appendReplaced(dst []byte, args []argument) ([]byte, outcome) {
	dst, ok := text.AppendReplace(dst, args[0].text, args[1].text, args[2].text, schema.MaxTextBytes)
	if !ok {
		return dst, tooLong
	}
	return dst, madeText
}

func appendJoined(dst []byte, args []argument) ([]byte, outcome) {
	start := len(dst)
	for _, arg := range args {
		dst = append(dst, arg.text...)
		if len(dst)-start > schema.MaxTextBytes {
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
	endings.Kind = schema.KindText
	endings.Dict = (*endingTexts)(plain)
	endings.Valid = x.Valid
	out, whole := d.byTable(b, endings), Buffer[uint64](b.Scratch, kernel.Words(b.n))
	if out == nil {
		return d.inner.eval(b)
	}
	between(whole, endings, 0, 0)
	kernel.And(whole, b.known(x))
	if !kernel.Any(whole) {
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

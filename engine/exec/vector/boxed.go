package vector

import (
	"context"
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// boxed is a function that has no loop here. engine/scalar evaluates it, and all that stands in it down to the inputs, for
// one row after the other.
type boxed struct {
	expr     *scalar.Expr
	operands []operation
	typ      plan.Type
}

// operandRow is the scalar.OperandRow of one row of some vectors.
type operandRow struct {
	scalar.NoRow
	operands []*Vector
	i        int
	batch    *batch

	constants []scalar.Value // by operand: its value if all rows have the same, else null
	buf       column.TextBuffer
}

func (r *operandRow) Operand(k int) scalar.Value {
	switch v := r.operands[k]; {
	case !r.constants[k].Null():
		return r.constants[k]
	case v.Kind == schema.KindText && !v.Null(r.i):
		return scalar.Text(string(v.Text(r.i, &r.buf)))
	default:
		return v.Value(r.i)
	}
}

// Stopped is part of scalar.Stoppable. Its error only makes the operation give up; the caller then asks the context.
func (r *operandRow) Stopped() error {
	if r.batch.stopped() {
		return context.Canceled
	}
	return nil
}

func (o *boxed) eval(b *batch) *Vector {
	row := &operandRow{batch: b, operands: make([]*Vector, len(o.operands)), constants: make([]scalar.Value, len(o.operands))}
	for k, operand := range o.operands {
		v := operand.eval(b)
		if v == nil {
			return nil
		}
		row.operands[k] = v
		if _, ok := operand.(*constant); ok {
			row.constants[k] = v.Value(0)
		}
	}
	if b.overTextLimit() {
		return nil
	}
	m := b.merger(o.typ, b.n)
	for row.i = range scan.RowsOf(b.wanted) {
		v, err := o.expr.Value(row)
		if err != nil || b.ended() || !v.Null() && !m.set(row.i, &v) {
			return nil
		}
	}
	return m.result()
}

// Builder makes a vector of values that come one by one. It takes its memory from a Scratch at the start.
type Builder struct {
	merger
	failed bool
}

// NewBuilder returns a builder of n rows of a type, all of them null.
func (s *Scratch) NewBuilder(t plan.Type, n int) *Builder { return &Builder{merger: s.merger(t, n)} }

// Set gives a row its value, once at most.
func (b *Builder) Set(row int, v scalar.Value) {
	if !b.failed && !v.Null() {
		b.failed = !b.set(row, &v)
	}
}

// Vector returns the rows; nil if a vector has no place for one of the values.
func (b *Builder) Vector() *Vector {
	if b.failed {
		return nil
	}
	return b.result()
}

// set gives one row a value that is not null. It returns false if the merger's type has no place for it.
func (m *merger) set(i int, v *scalar.Value) bool {
	out, word, ok := m.out, v.I, v.Kind == m.typ.Kind
	switch {
	case m.typ.Kind == schema.KindFloat:
		word, ok = int64(math.Float64bits(v.Num.Float64())), v.IsNumber()
	case m.typ.IsFraction():
		Quotients{out}.Set(i, v.Num)
		return v.IsNumber() && !v.Num.Float()
	case m.typ.Quotient:
		var den int64
		word, den, ok = fractionOf(v)
		out.Den.set(i, den)
	case m.typ.Numeric():
		word, ok = v.Num.Fits(m.typ.Scale)
		ok = ok && v.IsNumber() && m.typ.Scale <= schema.MaxScale
	case v.Num.Quotient() || v.Kind == schema.KindSet:
		return false
	case ok && v.Kind == schema.KindText:
		word, out.Dict = m.texts.add(text.Bytes(v.S)), m.texts
		ok = !m.texts.full()
	}
	if m.typ.Kind == schema.KindBool {
		out.Bits()[i>>6] |= uint64(word&1) << (i & 63)
	} else {
		out.set(i, word)
	}
	out.Valid[i>>6] |= 1 << (i & 63)
	return ok
}

func (v *Vector) set(i int, word int64) {
	v.I64()[i], v.Lo, v.Hi = word, min(v.Lo, word), max(v.Hi, word)
}

// fractionOf returns an exact number or a DURATION as num / den; false if 64 bits do not hold these.
func fractionOf(v *scalar.Value) (num, den int64, ok bool) {
	if v.Kind == schema.KindDuration && !v.Num.Quotient() {
		return v.I, 1, true
	}
	return v.Num.Fraction64()
}

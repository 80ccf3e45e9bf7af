package vector

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// choice is CASE or coalesce. Each row gets the value of the first matching arm, and an arm is evaluated only for its own rows.
type choice struct {
	arms []arm
	typ  plan.Type
}

// arm matches the rows for which when is true or, without a condition, those for which then is not null.
type arm struct{ when, then operation }

func (c *choice) eval(b *batch) *Vector {
	m, open := b.merger(c.typ, b.n), b.copyOfRows(b.n, b.wanted)
	for _, a := range c.arms {
		mark, rows := b.Mark(), open
		if a.when != nil {
			truth := b.only(open, a.when)
			if truth == nil {
				return nil
			}
			rows = b.Both(b.n, open, b.rowsWhere(truth, true))
		}
		if kernel.Any(rows) && !m.put(0, b.only(rows, a.then), rows) {
			return nil
		}
		if a.when == nil {
			rows = m.out.Valid
		}
		kernel.AndNot(open, rows)
		b.Release(mark)
		if !kernel.Any(open) {
			break
		}
	}
	return m.result()
}

// defaulted is coalesce(input, constant). It avoids a copy if the null slots already hold the constant, as the slot of a sum
// over no events holds 0.
type defaulted struct{ *choice }

// withDefault returns a coalesce as a defaulted, if it is one.
func withDefault(c *choice) operation {
	if len(c.arms) != 2 || c.typ.Quotient || !isExact(c.typ.Kind) {
		return c
	}
	_, isInput := c.arms[0].then.(input)
	_, isConstant := c.arms[1].then.(*constant)
	if !isInput || !isConstant {
		return c
	}
	return defaulted{c}
}

func (d defaulted) eval(b *batch) *Vector {
	x, fallback := b.conform(d.arms[0].then.eval(b), d.typ), b.conform(d.arms[1].then.eval(b), d.typ)
	if x == nil || fallback == nil || x.Kind == schema.KindNull || fallback.Kind == schema.KindNull || !fallback.constant() {
		return d.choice.eval(b)
	}
	if x.Valid == nil {
		return x
	}
	out := b.alias(x)
	out.Valid, out.Lo, out.Hi = nil, math.MinInt64, math.MaxInt64 // the bounds of x say nothing of its nulls
	right := Buffer[uint64](b.Scratch, kernel.Words(b.n))
	between(right, out, fallback.base, fallback.base)
	kernel.Or(right, x.Valid)
	kernel.Trim(right, b.n)
	if kernel.Count(right) < b.n {
		return d.choice.eval(b)
	}
	out.Lo, out.Hi = min(x.Lo, fallback.base), max(x.Hi, fallback.base)
	return out
}

// restricted is a choice of one arm, as FILTER and the statistics are written. It copies no value, and only makes rows null.
type restricted struct {
	arm
	typ plan.Type
}

func (r *restricted) eval(b *batch) *Vector {
	truth := r.when.eval(b)
	if truth == nil {
		return nil
	}
	return r.valuesOf(b, b.rowsWhere(truth, true))
}

func (r *restricted) valuesOf(b *batch, rows []uint64) *Vector {
	if !kernel.Any(rows) {
		return b.Nulls(b.n)
	}
	if v := b.conform(b.only(rows, r.then), r.typ); v != nil {
		return b.Restrict(v, rows)
	}
	return nil
}

// computesNoValue says whether only the condition needs to be evaluated batch by batch.
func (r *restricted) computesNoValue() bool {
	switch r.then.(type) {
	case input, *constant, defaulted:
		return true
	}
	return false
}

// extreme returns y where y op x, and x elsewhere: least with Lt, greatest with Gt.
func (b *batch) extreme(op plan.CmpOp, t plan.Type, x, y *Vector) *Vector {
	beyond := b.compare(op, y, x)
	if beyond == nil {
		return nil
	}
	m := b.merger(t, b.n)
	if !m.put(0, x, b.rowsWhere(beyond, false)) || !m.put(0, y, b.rowsWhere(beyond, true)) {
		return nil
	}
	return m.result()
}

// merger assembles one vector from parts: the arms of a choice, or the batches of an expression. It allocates up front, so each
// part can be released once it is put. A row is put at most once, and is null otherwise.
type merger struct {
	s     *Scratch
	typ   plan.Type
	out   *Vector
	end   int    // no row from here on was put
	texts *Texts // for texts that are not all of one lasting dictionary
}

func (s *Scratch) merger(t plan.Type, n int) merger {
	m := merger{s: s, typ: t}
	valid := zeros[uint64](s, kernel.Words(n))
	if t.Kind == schema.KindBool {
		m.out = s.OfBits(n, zeros[uint64](s, len(valid)), valid)
		return m
	}
	m.out = s.OfInts(t.Kind, Buffer[int64](s, n), valid, math.MaxInt64, math.MinInt64)
	switch {
	case t.Quotient:
		m.out.Den = s.OfInts(schema.KindInt, Buffer[int64](s, n), nil, math.MaxInt64, math.MinInt64)
	case t.Kind == schema.KindText:
		m.texts = s.newTexts()
	default:
		m.out.Scale = t.Scale
	}
	return m
}

// put copies the selected rows of v to the result at offset at, a multiple of 64. It returns false to give up.
func (m *merger) put(at int, v *Vector, rows []uint64) bool {
	v = m.s.conform(v, m.typ)
	if v == nil || v.Kind == schema.KindNull {
		return v != nil
	}
	rows = m.s.Both(v.n, rows, v.Valid)
	switch {
	case v.Kind == schema.KindBool:
		kernel.Or(m.out.Bits()[at>>6:][:len(rows)], m.s.Both(v.n, rows, v.Bits()))
	case v.Kind == schema.KindText && (!v.Dict.Lasting() || m.out.Dict != nil && m.out.Dict != v.Dict):
		if !m.putTexts(at, v, rows) {
			return false
		}
	case v.Den != nil:
		den := m.s.shifted(v.Den, int(v.Scale))
		if den == nil || v.wide != nil {
			for i := range scan.RowsOf(rows) {
				Quotients{m.out}.Set(at+i, v.number(i))
			}
			m.end = max(m.end, at+v.n)
			return m.typ.IsFraction()
		}
		m.putInts(m.out.Den, at, den, rows)
		m.putInts(m.out, at, v, rows)
	default:
		m.putInts(m.out, at, v, rows)
		m.out.Dict = v.Dict
	}
	kernel.Or(m.out.Valid[at>>6:][:len(rows)], rows)
	m.end = max(m.end, at+v.n)
	return true
}

func (m *merger) putInts(to *Vector, at int, v *Vector, rows []uint64) {
	to.Lo, to.Hi = min(to.Lo, v.Lo), max(to.Hi, v.Hi)
	dst := to.I64()[at : at+v.n]
	if at >= m.end { // nothing can be overwritten
		widen(dst, v)
		return
	}
	kernel.Blend(dst, m.s.Ints(v), rows)
}

// putTexts copies texts into the merger's own dictionary. Earlier rows that use another dictionary are re-encoded first.
func (m *merger) putTexts(at int, v *Vector, rows []uint64) bool {
	if m.s.overTextLimit() || m.out.Dict != nil && m.out.Dict != Dictionary(m.texts) && !m.copyTexts(0, m.out, m.out.Valid) {
		return false
	}
	return m.copyTexts(at, v, rows)
}

func (m *merger) copyTexts(at int, v *Vector, rows []uint64) bool {
	dst, codes, dict := m.out.I64()[at:], m.s.Ints(v), v.Dict
	for i := range scan.RowsOf(rows) {
		dst[i] = m.texts.add(dict.Text(int(codes[i]), &m.s.spare[0]))
		if m.texts.full() {
			return false
		}
	}
	m.out.Dict, m.out.Lo, m.out.Hi = m.texts, 0, int64(m.texts.Len())-1
	return true
}

func (m *merger) result() *Vector {
	if !kernel.Any(m.out.Valid) {
		return m.s.Nulls(m.out.n)
	}
	return m.out
}

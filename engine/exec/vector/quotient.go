package vector

import (
	"errors"
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Quotients whose terms may exceed 64 bits. Where the bounds do not allow a kernel, these loops take one exact.Number at a time.

// Quotients makes a vector of quotients of any width.
type Quotients struct{ out *Vector }

// NewQuotients returns n rows that are null.
func (s *Scratch) NewQuotients(n int) Quotients {
	return Quotients{s.merger(plan.Type{Type: schema.Type{Kind: schema.KindDecimal}, Quotient: true}, n).out}
}

// Set gives a row its value, which is no FLOAT.
func (q Quotients) Set(row int, x exact.Number) {
	num, den, fits := x.Fraction64()
	if !fits {
		wide := q.out.wide
		if len(wide) == 0 || wide[len(wide)-1] != x {
			q.out.wide = append(wide, x)
		}
		num, den = int64(len(q.out.wide)-1), 0
		q.out.Lo, q.out.Hi = math.MinInt64, math.MaxInt64
	}
	q.out.set(row, num)
	q.out.Den.set(row, den)
	q.out.Valid[row>>6] |= 1 << (row & 63)
}

// Vector returns the rows.
func (q Quotients) Vector(s *Scratch) *Vector {
	if !kernel.Any(q.out.Valid) {
		return s.Nulls(q.out.n)
	}
	return q.out
}

// NewFractions returns a column of n zeros.
func (s *Scratch) NewFractions(n int) exact.Fractions {
	return exact.Fractions{Nums: zeros[int64](s, n), Dens: Fill(Buffer[int64](s, n), 1)}
}

// OfFractions returns a vector that refers to a column. valid is nil if no row is null.
func (s *Scratch) OfFractions(f exact.Fractions, valid []uint64) *Vector {
	if valid != nil && !kernel.Any(valid) {
		return s.Nulls(len(f.Nums))
	}
	lo, hi := kernel.Bounds(f.Nums)
	v := s.OfInts(schema.KindDecimal, f.Nums, valid, lo, hi)
	lo, hi = kernel.Bounds(f.Dens)
	v.Den = s.OfInts(schema.KindInt, f.Dens, nil, lo, hi)
	v.Scale = f.Scale
	if len(f.Wide) > 0 {
		v.wide = f.Wide
		v.Lo, v.Hi = math.MinInt64, math.MaxInt64
	}
	return v
}

// Fractions returns the rows of a vector of exact numbers. They are its own, or lie in scratch.
func (s *Scratch) Fractions(v *Vector) exact.Fractions {
	den := v.Den
	if den == nil {
		den = s.repeated(schema.KindInt, v.n, int64(kernel.Bit(v.wide == nil)))
	}
	return exact.Fractions{Nums: s.Ints(v), Dens: s.Ints(den), Scale: v.Scale, Wide: v.wide}
}

func (v *Vector) isFraction() bool { return v.Den != nil && v.Kind == schema.KindDecimal }

// mapQuotients applies a function to one row after the other. It gives up at an error.
func (b *batch) mapQuotients(x *Vector, f func(exact.Number) (exact.Number, error)) *Vector {
	out := b.NewQuotients(b.n)
	for row := range scan.RowsOf(b.known(x)) {
		result, err := f(x.number(row))
		if err != nil {
			return nil
		}
		out.Set(row, result)
	}
	return out.Vector(b.Scratch)
}

// calculate is exact.Calculate.
func (b *batch) calculate(op plan.ArithOp, x, y *Vector) *Vector {
	if out := b.arithmetic(op, x, y); out != nil {
		return out
	}
	rows := b.Both(b.n, b.known(x), y.Valid)
	p, q, out := b.Fractions(x), b.Fractions(y), b.NewFractions(b.n)
	valid := b.copyOfRows(b.n, rows)
	var recent [256]int32 // one more than the latest wide row of each hash. A join or a window repeats its operands
	for _, row := range kernel.AppendRowsFrom(Buffer[uint32](b.Scratch, b.n+64)[:0], rows, 0) {
		if num, den, ok := exact.Calculate64(op, &p, &q, int(row)); ok {
			out.Nums[row], out.Dens[row] = num, den
			continue
		}
		latest := &recent[exact.HashOfTerms(p.Nums[row], q.Nums[row])>>56]
		if k := *latest - 1; k >= 0 && p.Nums[k] == p.Nums[row] && p.Dens[k] == p.Dens[row] && q.Nums[k] == q.Nums[row] && q.Dens[k] == q.Dens[row] {
			out.Nums[row], out.Dens[row] = out.Nums[k], out.Dens[k]
			continue
		}
		switch result, err := exact.Calculate(op, p.At(row), q.At(row)); {
		case errors.Is(err, exact.ErrDivision):
			valid[row>>6] &^= 1 << (row & 63)
		case err != nil || b.ended():
			return nil
		default:
			out.Set(int(row), result)
			*latest = int32(row) + 1
		}
	}
	return b.OfFractions(out, valid)
}

// roundEach is Round where only the results need fit 64 bits. An estimate decides unless it is large, or near a half.
func (s *Scratch) roundEach(x *Vector, decimals int) *Vector {
	out := s.OfInts(schema.KindInt, Buffer[int64](s, x.n), nil, 0, 0)
	rows := s.copyOfRows(x.n, x.Valid)
	estimates, unit := s.estimates(x, rows), math.Pow10(decimals)
	for row := range scan.RowsOf(rows) {
		scaled := estimates[row] * unit
		if whole := math.RoundToEven(scaled); decimals <= 15 && math.Abs(scaled) < 1<<40 && math.Abs(scaled-whole) < 0.49 {
			out.set(row, int64(whole))
			continue
		}
		digits, err := x.number(row).Unscaled(uint8(decimals))
		if err != nil {
			return nil
		}
		out.set(row, digits)
	}
	return asNumber(out, decimals, nil, x.Valid)
}

// compareByEstimates compares exact numbers whose cross products may not fit. Only those that are very near need their exact values.
func (b *batch) compareByEstimates(out *Vector, op plan.CmpOp, x, y *Vector) {
	rows, bits := b.known(out), out.Bits()
	p, q := b.estimates(x, rows), b.estimates(y, rows)
	less, equal, greater := -kernel.Bit(op.Holds(-1)), -kernel.Bit(op.Holds(0)), -kernel.Bit(op.Holds(1))
	for w := range bits {
		below, above, some := uint64(0), uint64(0), p[w<<6:min(w<<6+64, b.n)]
		for i, f := range q[w<<6:][:len(some)] {
			below |= kernel.Bit(exact.SurelyLess(some[i], f)) << (i & 63)
			above |= kernel.Bit(exact.SurelyLess(f, some[i])) << (i & 63)
		}
		for i := range scan.BitsOf(rows[w] &^ below &^ above) {
			order := exact.Cmp(x.number(w<<6+i), y.number(w<<6+i))
			below |= kernel.Bit(order < 0) << i
			above |= kernel.Bit(order > 0) << i
		}
		bits[w] = (below&less | above&greater | ^(below|above)&equal) & rows[w]
	}
}

// estimates returns exact.Fractions.Estimate of at least some rows.
func (s *Scratch) estimates(v *Vector, rows []uint64) []float64 {
	if v.constant() && (v.Den == nil || v.Den.constant()) {
		return s.Floats(v)
	}
	out, f := Buffer[float64](s, v.n), s.Fractions(v)
	unit := float64(powersOfTen[v.Scale])
	for i := range out {
		out[i] = float64(f.Nums[i]) / (float64(f.Dens[i]) * unit)
	}
	if v.wide == nil {
		return out
	}
	place, estimate := int64(-1), 0.0 // of the latest wide row
	for row := range scan.RowsOf(rows) {
		if f.Dens[row] != 0 || uint64(f.Nums[row]) >= uint64(len(f.Wide)) {
			continue
		}
		if f.Nums[row] != place {
			place, estimate = f.Nums[row], f.Estimate(uint32(row))
		}
		out[row] = estimate
	}
	return out
}

// highSortKeys is plan.NamedSortKeyHigh.
func highSortKeys(b *batch, x *Vector) *Vector {
	if x.wide == nil { // only a wide row can be approximate
		return b.asFloats(x)
	}
	out, values := Buffer[float64](b.Scratch, b.n), b.Fractions(x)
	for row := range scan.RowsOf(b.known(x)) {
		out[row] = values.At(uint32(row)).SortFloat()
	}
	return b.ofFloats(out, x.Valid)
}

// lowSortKeys is plan.NamedSortKeyLow.
func lowSortKeys(b *batch, x *Vector) *Vector {
	out, values := Buffer[float64](b.Scratch, b.n), b.Fractions(x)
	for row := range scan.RowsOf(b.known(x)) {
		out[row] = values.SortKey(uint32(row)).Low
	}
	return b.ofFloats(out, x.Valid)
}

// sortTails is plan.NamedSortTail. All short fractions share one text.
func sortTails(b *batch, x *Vector) *Vector {
	rows := b.known(x)
	if !kernel.Any(rows) {
		return b.Nulls(b.n)
	}
	values := b.Fractions(x)
	texts, codes := b.newTexts(), Buffer[int64](b.Scratch, b.n)
	texts.bytes = append(texts.bytes, exact.ShortSortTail...)
	Fill(codes, texts.end())
	for row := range scan.RowsOf(rows) {
		if !values.HasShortSortTail(uint32(row)) {
			texts.bytes = values.At(uint32(row)).AppendSortTail(texts.bytes)
			codes[row] = texts.end()
		}
	}
	out := b.OfInts(schema.KindText, codes, rows, 0, int64(texts.Len()-1))
	out.Dict = texts
	return out
}

// fractionTexts is plan.NamedFraction.
func fractionTexts(b *batch, x *Vector) *Vector {
	rows := b.known(x)
	if !kernel.Any(rows) {
		return b.Nulls(b.n)
	}
	values := b.Fractions(x)
	texts, codes := b.newTexts(), Buffer[int64](b.Scratch, b.n)
	for row := range scan.RowsOf(rows) {
		texts.bytes = values.AppendRow(texts.bytes, uint32(row))
		codes[row] = texts.end()
	}
	out := b.OfInts(schema.KindText, codes, rows, 0, int64(texts.Len()-1))
	out.Dict = texts
	return out
}

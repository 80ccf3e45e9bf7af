package vector

import (
	"math"
	"sync"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// compare returns x op y of two vectors of comparable kinds, neither of KindNull.
func (b *batch) compare(op plan.CmpOp, x, y *Vector) *Vector {
	out := b.OfBits(b.n, Buffer[uint64](b.Scratch, kernel.Words(b.n)), b.Both(b.n, x.Valid, y.Valid))
	defer b.Release(b.Mark())
	switch {
	case x.Kind != y.Kind && (!x.numeric() || !y.numeric()), x.Kind == schema.KindKey && op != plan.Eq && op != plan.Ne:
		return nil
	case x.Kind == schema.KindText && x.Dict == y.Dict && x.Dict.Lasting() && (op == plan.Eq || op == plan.Ne):
		b.compareInts(out.Bits(), op, x, y)
	case x.Kind == schema.KindText:
		b.compareTexts(out, op, x, y)
	case x.Kind == schema.KindFloat || y.Kind == schema.KindFloat:
		b.compareAsFloats(out, op, x, y)
	default: // quotients are multiplied crosswise
		if p, q := b.integers(b.aligned(x, y)), b.integers(b.aligned(y, x)); p != nil && q != nil {
			b.compareInts(out.Bits(), op, p, q)
		} else {
			b.compareByEstimates(out, op, x, y)
		}
	}
	return out
}

func (b *batch) compareInts(out []uint64, op plan.CmpOp, x, y *Vector) {
	if x.constant() {
		x, y, op = y, x, op.Flipped()
	}
	negated := op == plan.Le || op == plan.Ge || op == plan.Ne
	if negated {
		op = op.Negated()
	}
	switch {
	case y.constant():
		span := scan.IntSpan(op, exact.FromInt(y.base), 0)
		between(out, x, span.Lo, span.Hi)
	case op == plan.Gt:
		kernel.Greater(out, b.Ints(x), b.Ints(y))
	case op == plan.Lt:
		kernel.Greater(out, b.Ints(y), b.Ints(x))
	default:
		kernel.Equal(out, b.Ints(x), b.Ints(y))
	}
	if negated {
		kernel.NotOf(out, out, b.n)
	}
}

// compareAsFloats compares a FLOAT with any number exactly. Rounding to the nearest FLOAT never inverts an order, so only
// numbers that round to the same FLOAT need their exact values.
func (b *batch) compareAsFloats(out *Vector, op plan.CmpOp, x, y *Vector) {
	if x.Kind == schema.KindFloat && y.constant() && (y.Den == nil || y.Den.constant()) {
		b.compareFloatsWith(out.Bits(), op, x, y.number(0))
		return
	}
	p, q := b.Floats(x), b.Floats(y)
	less, equal, greater := -kernel.Bit(op.Holds(-1)), -kernel.Bit(op.Holds(0)), -kernel.Bit(op.Holds(1))
	bits, rows, exactly := out.Bits(), b.known(out), x.isFloat() && y.isFloat()
	for w := range bits {
		below, above, some := uint64(0), uint64(0), p[w<<6:min(w<<6+64, b.n)]
		for i, f := range q[w<<6:][:len(some)] {
			below |= kernel.Bit(some[i] < f) << (i & 63)
			above |= kernel.Bit(some[i] > f) << (i & 63)
		}
		if !exactly {
			for i := range scan.BitsOf(rows[w] &^ below &^ above) {
				order := exact.Cmp(x.number(w<<6+i), y.number(w<<6+i))
				below |= kernel.Bit(order < 0) << i
				above |= kernel.Bit(order > 0) << i
			}
		}
		bits[w] = (below&less | above&greater | ^(below|above)&equal) & rows[w]
	}
}

// compareFloatsWith compares FLOATs with a constant.
func (b *batch) compareFloatsWith(out []uint64, op plan.CmpOp, x *Vector, c exact.Number) {
	near := c.Float64()
	lo, hi, atNear := math.Inf(-1), math.Inf(1), op.Holds(exact.Cmp(exact.FromFloat(near), c))
	if op.Holds(-1) != atNear {
		lo = near
	}
	if op.Holds(1) != atNear {
		hi = near
	}
	// [lo, hi] covers the FLOATs for which the comparison has the same result as for near.
	kernel.RangeF64(out, b.Floats(x), lo, hi)
	if !atNear {
		kernel.NotOf(out, out, b.n)
	}
}

// isFloat says whether every value is exactly a FLOAT.
func (v *Vector) isFloat() bool {
	return v.Kind == schema.KindFloat || v.wide == nil && v.Den == nil && v.Scale == 0 && v.within(maxExactFloat)
}

func (b *batch) compareTexts(out *Vector, op plan.CmpOp, x, y *Vector) {
	bits, xs, ys := out.Bits(), b.Ints(x), b.Ints(y)
	clear(bits)
	holds := [3]uint64{kernel.Bit(op.Holds(-1)), kernel.Bit(op.Holds(0)), kernel.Bit(op.Holds(1))}
	if y.isPacked() && (!x.isPacked() || x.Dict.Len() < y.Dict.Len()) { // only the texts of y are decoded
		x, y = y, x
		xs, ys = ys, xs
		holds[0], holds[2] = holds[2], holds[0]
	}
	compare := func(i int) uint64 {
		return holds[1+CompareText(x.Dict, int(xs[i]), b.wholeText(y.Dict, int(ys[i])), &b.spare[1])]
	}
	const pairsPerRow = 16
	span := y.Dict.Len()
	pairs := x.Dict.Len() * span
	if pairs > pairsPerRow*b.n {
		for i := range scan.RowsOf(b.known(out)) {
			bits[i>>6] |= compare(i) << (i & 63)
		}
		return
	}
	// With small dictionaries each pair of codes is compared once.
	results := zeros[uint8](b.Scratch, pairs) // plus 1
	for i := range scan.RowsOf(b.known(out)) {
		result := &results[int(xs[i])*span+int(ys[i])]
		if *result == 0 {
			*result = uint8(compare(i)) + 1
		}
		bits[i>>6] |= uint64(*result-1) << (i & 63)
	}
}

// translator re-encodes texts in another dictionary, so that = can compare codes. It caches a table per pair of dictionaries.
type translator struct {
	tables sync.Map // [2]Dictionary to *Vector
}

// translate returns x with the dictionary of y, and −1 for a text that is not in it; x itself where that would not pay.
// The result is for comparing with y by = and <> only.
func (t *translator) translate(b *batch, x, y *Vector) *Vector {
	to, stored := y.Dict.(*storedTexts)
	if !stored || x.Dict == y.Dict || !x.Dict.Lasting() || x.Dict.Len() > maxDomain {
		return x
	}
	key := [2]Dictionary{x.Dict, to}
	found, _ := t.tables.Load(key)
	table, _ := found.(*Vector)
	if table == nil || x.Hi >= int64(table.n) {
		if x.Dict.Len() > kernel.Count(b.all) || to.forgot() {
			return x
		}
		codes := Fill(Buffer[int64](b.Scratch, x.Dict.Len()), -1)
		for i := range codes {
			if code, ok := (*column.Dict)(to).Code(x.Dict.Text(i, &b.spare[0])); ok {
				codes[i] = int64(code)
			}
		}
		if to.forgot() { // meanwhile
			return x
		}
		table = b.asTable(b.OfInts(schema.KindText, codes, nil, -1, int64(to.Len())))
		table.Dict = to
		t.tables.Store(key, table)
	}
	out := b.lookUp(table, 0, x)
	out.Valid = x.Valid
	return out
}

// hashes returns texts as the KEYs that they are compared with.
func hashes(b *batch, x *Vector) *Vector {
	out, codes, rows := Buffer[int64](b.Scratch, b.n), b.Ints(x), b.known(x)
	for i := range scan.RowsOf(rows) {
		out[i] = int64(scalar.HashKey(x.Dict.Text(int(codes[i]), &b.spare[0])))
	}
	return b.OfInts(schema.KindKey, out, rows, math.MinInt64, math.MaxInt64)
}

// intSet is the integers of a list.
type intSet map[int64]struct{}

// contains returns whether each integer of x is in the set.
func (set intSet) contains(b *batch, x *Vector) *Vector {
	bits, values := zeros[uint64](b.Scratch, kernel.Words(b.n)), b.Ints(x)
	for i := range scan.RowsOf(b.known(x)) {
		_, ok := set[values[i]]
		bits[i>>6] |= kernel.Bit(ok) << (i & 63)
	}
	return b.OfBits(b.n, bits, x.Valid)
}

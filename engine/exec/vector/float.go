package vector

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Floats returns the FLOAT that is nearest to each number of a vector. They are its own, or lie in scratch.
func (s *Scratch) Floats(v *Vector) []float64 {
	return view[float64](bytesOf(s.Ints(s.asFloats(v))), v.n)
}

// floatArithmetic gives up at a result that is not finite: that is null, an error or an infinity, by rules that need the operands.
func (s *Scratch) floatArithmetic(op plan.ArithOp, x, y *Vector) *Vector {
	out := Buffer[float64](s, x.n)
	a, b := s.Floats(x)[:len(out)], s.Floats(y)[:len(out)]
	valid := s.Both(x.n, x.Valid, y.Valid)
	switch op {
	case plan.Add:
		for i := range out {
			out[i] = a[i] + b[i]
		}
	case plan.Sub:
		for i := range out {
			out[i] = a[i] - b[i]
		}
	case plan.Mul:
		for i := range out {
			out[i] = a[i] * b[i]
		}
	default:
		valid = s.copyOfRows(x.n, valid)
		for i := range out {
			out[i] = a[i] / b[i]
			if b[i] == 0 {
				valid[i>>6] &^= 1 << (i & 63)
			}
		}
	}
	v := s.ofFloats(out, valid)
	for i, f := range out {
		if !(math.Abs(f) <= math.MaxFloat64) && !v.Null(i) {
			return nil
		}
	}
	return v
}

func (s *Scratch) mapFloats(x *Vector, f func(float64) float64) *Vector {
	out := Buffer[float64](s, x.n)
	for i, v := range s.Floats(x)[:len(out)] {
		out[i] = f(v)
	}
	return s.ofFloats(out, x.Valid)
}

// roundFloats rounds by the exact value of each FLOAT. The product with a power of ten is off by less than a thousandth
// while it is below 2^40, so it decides unless it lies that near to a half.
func (b *batch) roundFloats(x *Vector, decimals int) *Vector {
	out, in, rows := Buffer[float64](b.Scratch, x.n), b.Floats(x), b.known(x)
	scale := math.NaN()
	if 0 <= decimals && decimals <= 15 {
		scale = float64(powersOfTen[decimals])
	}
	for i := range scan.RowsOf(rows) {
		scaled := float64(in[i] * scale)
		if whole := math.RoundToEven(scaled); math.Abs(scaled) < 1<<40 && math.Abs(scaled-whole) < 0.499 && whole != 0 {
			out[i] = whole / scale
			continue
		}
		rounded, _ := exact.FromFloat(in[i]).Round(decimals) // a FLOAT has no error here
		out[i] = rounded.Float64()
	}
	return b.ofFloats(out, rows)
}

// distance is distance_km of four numbers.
type distance struct {
	args [4]operation
	// horizon is the constant, in km, that the distance is compared with. Any greater distance may be reported as infinite, which
	// saves the trigonometry for most rows.
	horizon float64
}

func (d *distance) eval(b *batch) *Vector {
	var deg [4][]float64
	rows := b.copyOfRows(b.n, b.wanted)
	onGlobe := Buffer[uint64](b.Scratch, len(rows))
	for k, arg := range d.args {
		v := arg.eval(b)
		if v == nil || v.Kind == schema.KindNull {
			return v
		}
		rows = b.Both(b.n, rows, v.Valid)
		deg[k] = b.Floats(v)
		if limit := [2]float64{90, 180}[k%2]; !v.constant() || v.Den != nil || !(math.Abs(deg[k][0]) <= limit) {
			kernel.RangeF64(onGlobe, deg[k], -limit, limit) // a NaN is in a null row, whose bit does not count
			kernel.And(rows, onGlobe)
		}
	}
	// The difference in latitude is a lower bound of the distance. The margin far exceeds the formula's rounding error.
	band := d.horizon/(scalar.EarthRadiusKM*math.Pi/180)*1.001 + 0.001
	out, near := Fill(Buffer[float64](b.Scratch, b.n), math.Inf(1)), onGlobe
	for w := range near {
		word, from := uint64(0), deg[0][w<<6:min(w<<6+64, b.n)]
		for i, to := range deg[2][w<<6:][:len(from)] {
			word |= kernel.Bit(math.Abs(to-from[i]) <= band) << (i & 63)
		}
		near[w] = word & rows[w]
	}
	for i := range scan.RowsOf(near) {
		out[i] = scalar.DistanceKM(deg[0][i], deg[1][i], deg[2][i], deg[3][i])
	}
	return b.ofFloats(out, rows)
}

package population

import (
	"context"
	"errors"
	"math"
	"math/big"
	"math/bits"
	"sync"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/storage/schema"
)

// moments are the sums of whole numbers and of their squares.
type moments struct{ sum, squares big.Int }

func (m *moments) add(o *moments) {
	m.sum.Add(&m.sum, &o.sum)
	m.squares.Add(&m.squares, &o.squares)
}

// moments adds up what the members are ranked by, and the squares if they are asked for.
func (p *population) moments(squares bool) (*moments, error) {
	var mu sync.Mutex
	all := &moments{}
	err := p.each(func(ctx context.Context, i int) error {
		var own moments
		for k := range p.shards[i].chunks {
			if err := ctx.Err(); err != nil {
				return err
			}
			if c := &p.shards[i].chunks[k]; c.n > 0 {
				c.addTo(&own, squares)
			}
		}
		mu.Lock()
		defer mu.Unlock()
		all.add(&own)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return all, p.joinMoments(map[exact.Int128]*moments{{}: all})
}

// addTo adds the members' values: those of base + raw from the sums of raw.
func (c *chunk) addTo(m *moments, squares bool) {
	var a accumulator
	switch {
	case c.u8 != nil:
		accumulate(&a, c.u8, c.members, squares)
	case c.u16 != nil:
		accumulate(&a, c.u16, c.members, squares)
	case c.u32 != nil:
		accumulate(&a, c.u32, c.members, squares)
	default:
		accumulate(&a, c.u64, c.members, squares)
	}
	n, base := big.NewInt(int64(c.n)), big.NewInt(c.base)
	sum, nb := words128(a.sum[:]), new(big.Int).Mul(n, base)
	m.sum.Add(&m.sum, sum).Add(&m.sum, nb)
	if !squares {
		return
	}
	// Σ(b + r)² = Σr² + b (2 Σr + n b)
	sq := words128(a.squares[:])
	sum.Lsh(sum, 1).Add(sum, nb).Mul(sum, base)
	m.squares.Add(&m.squares, sq).Add(&m.squares, sum)
}

// accumulator is sums of raw values of one chunk, lowest words first: they cannot overflow.
type accumulator struct {
	sum     [2]uint64
	squares [3]uint64
}

func accumulate[T unsigned](a *accumulator, values []T, rows []uint64, squares bool) {
	for w, word := range rows {
		for ; word != 0; word &= word - 1 {
			v := uint64(values[w<<6+bits.TrailingZeros64(word)])
			var carry uint64
			a.sum[0], carry = bits.Add64(a.sum[0], v, 0)
			a.sum[1] += carry
			if squares {
				hi, lo := bits.Mul64(v, v)
				a.squares[0], carry = bits.Add64(a.squares[0], lo, 0)
				a.squares[1], carry = bits.Add64(a.squares[1], hi, carry)
				a.squares[2] += carry
			}
		}
	}
}

// words128 returns the number of words that are given lowest first.
func words128(words []uint64) *big.Int {
	x := new(big.Int)
	for i := len(words) - 1; i >= 0; i-- {
		x.Lsh(x, 64).Add(x, new(big.Int).SetUint64(words[i]))
	}
	return x
}

// deviation returns the standard deviation of the population, a FLOAT rounded once.
func (p *population) deviation() (scalar.Value, error) {
	switch {
	case p.typ.Kind == schema.KindFloat:
		return p.floatDeviation()
	case p.wide:
		return p.wideDeviation()
	}
	m, err := p.moments(true)
	if err != nil {
		return scalar.Value{}, err
	}
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(p.typ.Scale)), nil)
	return floatOr(exact.Spread(new(big.Rat).SetInt(&m.sum), new(big.Rat).SetInt(&m.squares), p.n, new(big.Rat).SetFrac(big.NewInt(1), unit)), nil)
}

// floatDeviation adds up mantissas by their exponents, so that nothing is rounded.
func (p *population) floatDeviation() (scalar.Value, error) {
	var mu sync.Mutex
	all := map[exact.Int128]*moments{}
	infinite := exact.Int(math.MaxInt64) // stands for the exponent of infinities
	err := p.each(func(ctx context.Context, i int) error {
		own, inf := map[int]*floatMoments{}, false
		err := p.eachNumber(ctx, i, func(v int64) {
			f := exact.FloatOfRank(v)
			if inf = inf || math.IsInf(f, 0); inf || f == 0 {
				return
			}
			mant, exp := math.Frexp(f)
			m := own[exp]
			if m == nil {
				m = &floatMoments{}
				own[exp] = m
			}
			m.add(int64(mant * (1 << 53)))
		})
		mu.Lock()
		defer mu.Unlock()
		if inf {
			all[infinite] = &moments{}
		}
		for exp, m := range own {
			key := exact.Int(int64(exp))
			if all[key] == nil {
				all[key] = &moments{}
			}
			all[key].add(m.moments())
		}
		return err
	})
	if err == nil {
		err = p.joinMoments(all)
	}
	if err != nil {
		return scalar.Value{}, err
	}
	if all[infinite] != nil { // there is no mean to deviate from
		return scalar.Value{}, nil
	}
	sum, squares := new(big.Rat), new(big.Rat)
	for key, m := range all {
		exp := int(int64(key.Lo))
		sum.Add(sum, exact.Shifted(&m.sum, exp-53))
		squares.Add(squares, exact.Shifted(&m.squares, 2*(exp-53)))
	}
	return floatOr(exact.Spread(sum, squares, p.n, big.NewRat(1, 1)), nil)
}

// floatMoments are moments of numbers of 54 bits, of which there are fewer than 2^63.
type floatMoments struct {
	sum     exact.Int128
	squares [3]uint64
}

func (m *floatMoments) add(v int64) {
	m.sum.AddInt64(v)
	if v < 0 {
		v = -v
	}
	hi, lo := bits.Mul64(uint64(v), uint64(v))
	var carry uint64
	m.squares[0], carry = bits.Add64(m.squares[0], lo, 0)
	m.squares[1], carry = bits.Add64(m.squares[1], hi, carry)
	m.squares[2] += carry
}

func (m *floatMoments) moments() *moments {
	var out moments
	out.sum.Set(m.sum.Big())
	out.squares.Set(words128(m.squares[:]))
	return &out
}

// wideDeviation adds up numbers that are evaluated one by one, by their denominators.
func (p *population) wideDeviation() (scalar.Value, error) {
	var mu sync.Mutex
	all := map[exact.Int128]*moments{}
	err := p.each(func(ctx context.Context, i int) error {
		return p.eachValue(ctx, i, func(v scalar.Value) error {
			num, den := numberOf(v).Fraction()
			x := num.Big()
			mu.Lock()
			defer mu.Unlock()
			m := all[den]
			if m == nil {
				m = &moments{}
				all[den] = m
				if err := p.take(momentsBytes); err != nil {
					return err
				}
			}
			m.sum.Add(&m.sum, x)
			m.squares.Add(&m.squares, x.Mul(x, x))
			return nil
		})
	})
	if err == nil {
		err = p.joinMoments(all)
	}
	if err != nil {
		return scalar.Value{}, err
	}
	sum, squares := new(big.Rat), new(big.Rat)
	for den, m := range all {
		d := den.Big()
		sum.Add(sum, new(big.Rat).SetFrac(&m.sum, d))
		squares.Add(squares, new(big.Rat).SetFrac(&m.squares, d.Mul(d, d)))
	}
	return floatOr(exact.Spread(sum, squares, p.n, big.NewRat(1, 1)), nil)
}

// momentsBytes is what the moments of one denominator take.
const momentsBytes = 256

// floatOr returns a FLOAT; one that is no number is null.
func floatOr(f float64, err error) (scalar.Value, error) {
	if errors.Is(err, exact.ErrNaN) {
		return scalar.Value{}, nil
	}
	if err != nil {
		return scalar.Value{}, err
	}
	return scalar.Number(exact.FromFloat(f)), nil
}

package vector

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// junction is a short-circuiting AND or OR. Each term is evaluated only for the rows that are still undecided.
type junction struct {
	terms   []operation
	decides bool
}

func (j *junction) eval(b *batch) *Vector {
	open, known := b.copyOfRows(b.n, b.wanted), b.copyOfRows(b.n, b.wanted)
	decided := zeros[uint64](b.Scratch, len(open))
	for _, term := range j.terms {
		mark := b.Mark()
		v := b.only(open, term)
		if v == nil {
			return nil
		}
		if v.Valid != nil {
			kernel.And(known, v.Valid)
		}
		kernel.Or(decided, b.Both(b.n, open, b.rowsWhere(v, j.decides)))
		kernel.AndNot(open, decided)
		b.Release(mark)
		if !kernel.Any(open) {
			break
		}
	}
	// In three-valued logic, a deciding term overrides a null in any other.
	kernel.Or(known, decided)
	if j.decides {
		return b.OfBits(b.n, decided, known)
	}
	return b.OfBits(b.n, open, known)
}

func not(b *batch, x *Vector) *Vector {
	bits := Buffer[uint64](b.Scratch, kernel.Words(b.n))
	kernel.NotOf(bits, x.Bits(), b.n)
	return b.OfBits(b.n, bits, x.Valid)
}

// unknownIfFalse is what a null in the list of IN does to a miss.
func unknownIfFalse(b *batch, x *Vector) *Vector { return b.Restrict(x, x.Bits()) }

// isNull is IS NULL.
type isNull struct{ x operation }

func (o isNull) eval(b *batch) *Vector {
	x := o.x.eval(b)
	if x == nil {
		return nil
	}
	return b.IsNull(b.n, x)
}

// IsNull returns for each of n rows whether its value is null.
func (s *Scratch) IsNull(n int, x *Vector) *Vector {
	bits := s.copyOfRows(n, x.Valid)
	kernel.NotOf(bits, bits, n)
	return s.OfBits(n, bits, nil)
}

// isDistinct is IS DISTINCT FROM.
type isDistinct struct{ x, y operation }

func (o *isDistinct) eval(b *batch) *Vector {
	x, y := o.x.eval(b), o.y.eval(b)
	if x == nil || y == nil {
		return nil
	}
	bits := b.known(x)
	kernel.Or(bits, b.known(y))
	if x.Kind != schema.KindNull && y.Kind != schema.KindNull {
		equal := b.compare(plan.Eq, x, y)
		if equal == nil {
			return nil
		}
		kernel.AndNot(bits, b.rowsWhere(equal, true))
	}
	return b.OfBits(b.n, bits, nil)
}

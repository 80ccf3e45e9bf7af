package vector

import (
	"cmp"
	"errors"
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

var errManyDenominators = errors.New("the quotients have different denominators")

// aggregateQuotients is Aggregate for an argument that is a quotient.
func (s *Scratch) aggregateQuotients(a *plan.Agg, events *Events) (*Vector, error) {
	mark := s.Mark()
	if v, err := s.aggregateNumerators(a, events); !errors.Is(err, errManyDenominators) && !errors.Is(err, ErrGaveUp) {
		return v, err
	}
	s.Release(mark)
	f := &fold{Scratch: s, Events: events}
	f.filterUnwanted(1)
	switch a.Fn {
	case plan.AggSum, plan.AggAvg:
		return f.sumOfQuotients(a.Fn == plan.AggAvg)
	case plan.AggMin:
		return f.extremeQuotient(-1)
	case plan.AggMax:
		return f.extremeQuotient(1)
	}
	return f.pickByFloats(a)
}

// pickByFloats computes an aggregate that only compares its values, if their nearest FLOATs tell them apart. A second pass finds a
// quotient for each contact's result.
func (f *fold) pickByFloats(a *plan.Agg) (*Vector, error) {
	floats := *f.Events
	floats.Each = func(use func(*Block) error) error {
		return f.Each(func(b *Block) error {
			if b.Values.Kind == schema.KindNull {
				return nil
			}
			if !haveOwnFloats(b.Values) {
				return ErrGaveUp
			}
			b.Values = f.asFloats(b.Values)
			return use(b)
		})
	}
	picked, err := f.aggregateWords(a, &floats, schema.Type{Kind: schema.KindFloat})
	if err != nil || picked.Kind != schema.KindFloat {
		return picked, err
	}
	nearest, out := f.Floats(picked), f.NewQuotients(f.Contacts)
	err = f.eachFractions(func(contacts []uint16, values *exact.Fractions, events []uint32) {
		for _, event := range events {
			// Of such small terms, the estimate is the nearest FLOAT.
			if contact := int(contacts[event]); out.out.Null(contact) && values.Estimate(event) == nearest[contact] && !picked.Null(contact) {
				out.Set(contact, values.At(event))
			}
		}
	})
	return out.Vector(f.Scratch), err
}

// haveOwnFloats is exact.HasOwnFloat of all quotients within the bounds of a vector.
func haveOwnFloats(v *Vector) bool {
	den, fits := mul64(v.Den.Hi, powersOfTen[v.Scale])
	return fits && exact.HasOwnFloat(v.Lo, den) && exact.HasOwnFloat(v.Hi, den)
}

// aggregateNumerators divides last, if all events have one denominator, as after a division by a constant.
func (s *Scratch) aggregateNumerators(a *plan.Agg, events *Events) (*Vector, error) {
	var common int64
	numerators := *events
	numerators.Each = func(use func(*Block) error) error {
		return events.Each(func(b *Block) error {
			v := b.Values
			if v.Kind == schema.KindNull {
				return nil
			}
			den, fits := mul64(v.Den.Hi, powersOfTen[v.Scale])
			common = cmp.Or(common, den)
			if !fits || v.wide != nil || v.Den.Lo != v.Den.Hi || den != common || den > exact.MaxSumDenominator {
				return errManyDenominators
			}
			b.Values = asNumber(s.integers(v), 0, nil, v.Valid)
			return use(b)
		})
	}
	v, err := s.aggregateWords(a, &numerators, schema.Type{Kind: schema.KindInt})
	if err != nil || v.Kind == schema.KindNull || a.Fn == plan.AggDistinct {
		return v, err
	}
	if v = s.divide(v, s.repeated(schema.KindInt, v.n, common)); v == nil {
		return nil, ErrGaveUp
	}
	return v, nil
}

// eachFractions calls visit with the contacts and values of each block, and lists the events that are taken and not null.
func (f *fold) eachFractions(visit func(contacts []uint16, values *exact.Fractions, events []uint32)) error {
	return f.Each(func(b *Block) error {
		if v := b.Values; v.Kind != schema.KindNull {
			taken := f.copyOfRows(v.n, f.Both(v.n, f.taken(b), v.Valid))
			values := f.Fractions(v)
			visit(b.Rows, &values, kernel.AppendRowsFrom(Buffer[uint32](f.Scratch, v.n+64)[:0], taken, 0))
		}
		return nil
	})
}

func (f *fold) sumOfQuotients(mean bool) (*Vector, error) {
	if err := f.Reserve(int64(f.Contacts) * exact.QuotientSumBytes); err != nil {
		return nil, err
	}
	sums := make([]exact.QuotientSum, f.Contacts)
	err := f.eachFractions(func(contacts []uint16, values *exact.Fractions, events []uint32) {
		exact.AddFractions(sums, contacts, values, events)
	})
	if err != nil {
		return nil, err
	}
	out := f.NewQuotients(f.Contacts)
	for contact := range scan.RowsOf(f.Wanted) {
		if sums[contact].Count() == 0 {
			continue
		}
		x, err := sums[contact].Value(mean)
		if err != nil {
			return nil, ErrGaveUp
		}
		out.Set(contact, x)
	}
	return out.Vector(f.Scratch), nil
}

// extremeQuotient returns the greatest values with the sign 1, and the least with −1.
func (f *fold) extremeQuotient(sign int) (*Vector, error) {
	best := f.NewQuotients(f.Contacts)
	estimates := Fill(Buffer[float64](f.Scratch, f.Contacts), -math.MaxFloat32) // of the best, times the sign
	isWide := false
	err := f.eachFractions(func(contacts []uint16, values *exact.Fractions, events []uint32) {
		// Wide values would pile up, since Set keeps those that it replaces.
		isWide = isWide || best.out.wide != nil
		for i := 0; i < len(events) && !isWide; i++ {
			contact, estimate := int(contacts[events[i]]), float64(sign)*values.Estimate(events[i])
			if exact.SurelyLess(estimate, estimates[contact]) {
				continue
			}
			if x := values.At(events[i]); exact.SurelyLess(estimates[contact], estimate) || exact.CmpAllDigits(x, best.out.number(contact)) == sign {
				best.Set(contact, x)
				estimates[contact] = estimate
			}
		}
	})
	if isWide {
		return nil, cmp.Or(err, ErrGaveUp)
	}
	return best.Vector(f.Scratch), err
}

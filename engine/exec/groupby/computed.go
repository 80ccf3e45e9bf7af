package groupby

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// The terms of a coder with many integers, such as the hours of a year, are computed as vectors, for a batch of codes at once.

// manyCodes is the number of codes from which on that saves more than it costs to compile.
const manyCodes = 256

// compileOfCodes sets rowExpr.ofCodes of the terms of a column's coder.
func (c compiler) compileOfCodes(k *coder, col plan.Expr) {
	if k.dict != nil || k.codes < manyCodes {
		return
	}
	for _, i := range k.terms {
		t := &c.prog.terms[i]
		if !k.evaluates(t) || t.Type.Kind == schema.KindText || t.Type.Quotient {
			continue
		}
		e := vector.Compile(c.Query().Group[i], c.Env())
		if e != nil && !e.ByRow && len(e.Inputs) == 1 && plan.SameColumn(e.Inputs[0], col) {
			t.ofCodes = e
		}
	}
}

// numberComputed notes the numbers of at most slotStride codes. It may leave any of them to ofCode.
func (t *term) numberComputed(g *grouper, codes []int) error {
	if t.ofCodes == nil {
		return nil
	}
	k, s := t.coder, &g.w.Scratch
	defer s.Release(s.Mark())
	if t.known == nil {
		t.known = make([]int32, k.codes)
	}
	fresh, values := vector.Buffer[uint32](s, len(codes))[:0], vector.Buffer[int64](s, len(codes))[:0]
	for _, code := range codes {
		if t.known[code] <= 0 && code != k.null() {
			fresh = append(fresh, uint32(code))
			values = append(values, k.integer(code))
		}
	}
	if len(fresh) == 0 {
		return nil
	}

	lo, hi := kernel.Bounds(values)
	typ := t.ofCodes.Inputs[0].Type()
	input := s.OfInts(typ.Kind, values, nil, lo, hi)
	input.Scale = typ.Scale
	all := s.Words(len(fresh))
	kernel.Fill(all, len(fresh))
	v := t.ofCodes.Eval(g.ctx, s, []*vector.Vector{input}, len(fresh), all)
	if v == nil || v.Den != nil || v.Valid != nil && kernel.AndNotCount(all, v.Valid) > 0 {
		return nil
	}

	numbers := g.batchNumbers[:]
	if err := g.table.NumberWords(t.index, numbers, s.Ints(v), aggregate.FirstRows(len(fresh))); err != nil {
		return err
	}
	for i, code := range fresh {
		t.known[code] = numbers[i] + 1
	}
	return nil
}

// numberAllComputed is numberComputed of all codes and terms of an axis.
func (a *axis) numberAllComputed(g *grouper) error {
	codes := make([]int, 0, slotStride)
	for first := 0; first < a.codes; first += slotStride {
		codes = codes[:0]
		for code := first; code < min(first+slotStride, a.codes); code++ {
			codes = append(codes, code)
		}
		for _, i := range a.terms {
			if err := g.terms[i].numberComputed(g, codes); err != nil {
				return err
			}
		}
	}
	return nil
}

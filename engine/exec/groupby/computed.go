package groupby

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// If an encoder has many integer codes, such as the hours of a year, its terms are evaluated as vectors over batches of
// codes.

// minVectorCodes is the number of codes at which that repays the compilation.
const minVectorCodes = 256

// compileOfCodes sets rowExpr.ofCodes of the terms of a column's encoder.
func (c compiler) compileOfCodes(k *encoder, col plan.Expr) {
	if k.dict != nil || k.codes < minVectorCodes {
		return
	}
	for _, i := range k.terms {
		t := &c.prog.terms[i]
		if !k.needsEvaluation(t) || t.Type.Kind == schema.KindText || t.Type.Quotient {
			continue
		}
		e := vector.Compile(c.Query().Group[i], c.Env())
		if e != nil && !e.ByRow && len(e.Inputs) == 1 && plan.SameColumn(e.Inputs[0], col) {
			t.ofCodes = e
		}
	}
}

// internComputed evaluates and caches the term for at most slotBatch codes. It is only an optimisation: internCode handles
// any code that it skips.
func (t *term) internComputed(g *grouper, codes []int) error {
	if t.ofCodes == nil {
		return nil
	}
	k := t.encoder
	s := &g.w.Scratch
	defer s.Release(s.Mark())
	t.makeKnown(g)
	uncached := vector.Buffer[uint32](s, len(codes))[:0]
	values := vector.Buffer[int64](s, len(codes))[:0]
	for _, code := range codes {
		if t.known[code] <= 0 && code != k.nullCode() {
			uncached = append(uncached, uint32(code))
			values = append(values, k.integer(code))
		}
	}
	if len(uncached) == 0 {
		return nil
	}

	lo, hi := kernel.Bounds(values)
	typ := t.ofCodes.Inputs[0].Type()
	input := s.OfInts(typ.Kind, values, nil, lo, hi)
	input.Scale = typ.Scale
	all := s.Words(len(uncached))
	kernel.Fill(all, len(uncached))
	v := t.ofCodes.Eval(g.ctx, s, []*vector.Vector{input}, len(uncached), all)

	// Failures, quotients and nulls are left to the scalar path.
	if v == nil || v.Den != nil || v.Valid != nil && kernel.AndNotCount(all, v.Valid) > 0 {
		return nil
	}

	ordinals := g.batchOrdinals[:]
	if err := g.table.InternWords(t.index, ordinals, s.Ints(v), aggregate.FirstRows(len(uncached))); err != nil {
		return err
	}
	for i, code := range uncached {
		t.known[code] = ordinals[i] + 1
	}
	return nil
}

// internAllComputed calls internComputed for all codes and terms of an axis.
func (a *axis) internAllComputed(g *grouper) error {
	codes := make([]int, 0, slotBatch)
	for first := 0; first < a.codes; first += slotBatch {
		codes = codes[:0]
		for code := first; code < min(first+slotBatch, a.codes); code++ {
			codes = append(codes, code)
		}
		for _, i := range a.terms {
			if err := g.terms[i].internComputed(g, codes); err != nil {
				return err
			}
		}
	}
	return nil
}

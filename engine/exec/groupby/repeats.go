package groupby

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// An event that repeats the terms and the input of the one before it adds nothing to a distinct count, a minimum or a maximum. If a
// statement has no other aggregate, such events are dropped before any term is computed.

func ignoresRepeats(fn plan.TotalFn) bool {
	return fn == plan.TotalDistinct || fn == plan.TotalMin || fn == plan.TotalMax
}

// findDeterminants returns what decides all terms and inputs of a statement that ignores repeats, or else nil.
func (p *Program) findDeterminants() *eval.Determinants {
	q := p.Query()
	if q.From == 0 || len(q.Group) == 0 || slices.ContainsFunc(q.Totals, func(t plan.Total) bool { return !ignoresRepeats(t.Fn) }) {
		return nil
	}
	d := &eval.Determinants{}
	for _, x := range slices.Concat(p.terms, p.aggregates) {
		switch k := x.encoder; {
		case k != nil && (k.cond != nil || k.sets != nil):
			return nil
		case k != nil && k.time:
			d.Time = true
		case k != nil && !k.contact:
			d.Properties = append(d.Properties, &k.col)
		case k != nil || x.IsID || x.Scalar == nil: // the last is count(DISTINCT contact)
			d.Contact = true
		case x.values == nil || !d.Add(x.values):
			return nil
		}
	}
	return d
}

// withoutRepeats returns the rows of a source that must be grouped, on the worker's stack.
func (g *grouper) withoutRepeats(s *eval.Source, rows []uint64) []uint64 {
	if g.prog.determinants == nil {
		return rows
	}
	return g.repeats.Drop(&g.w.Scratch, s.Len(), rows, func(starts []uint64) { g.prog.determinants.MarkChanges(g.w, s, starts) })
}

// withoutRepeats is the same for one distinct count beside other aggregates. markGroups marks where the group changes.
func (f *aggregateInput) withoutRepeats(g *grouper, s *eval.Source, rows []uint64, markGroups func(starts []uint64)) (_ []uint64, areFewer bool) {
	if f.fn != plan.TotalDistinct || f.vector == nil && f.pairs == nil {
		return rows, false
	}
	rows = rowsOrAll(g.w, s, rows)
	heads := f.repeats.Drop(&g.w.Scratch, s.Len(), rows, func(starts []uint64) {
		markGroups(starts)
		if f.pairs != nil {
			kernel.MarkChanges(starts, contactsOf(s))
		} else {
			f.vector.MarkChanges(starts)
		}
	})
	return heads, !slices.Equal(heads, rows)
}

// rowsToAdd is withoutRepeats of rows whose slots are known.
func (f *aggregateInput) rowsToAdd(g *grouper, s *eval.Source, rows selection, slots []int32) selection {
	heads, areFewer := f.withoutRepeats(g, s, rows.mask, func(starts []uint64) { kernel.MarkChanges(starts, slots[:s.Len()]) })
	if !areFewer {
		return rows
	}
	list := vector.Buffer[uint32](&g.w.Scratch, s.Len()+64)
	return g.selected(s, heads, &list)
}

// withoutRepeats returns the rows of a part that an aggregate needs, until the next call.
func (d *denseGrouper) withoutRepeats(f *aggregateInput, s *eval.Source, part *codedRows) *codedRows {
	heads, areFewer := f.withoutRepeats(d.g, s, part.mask, func(starts []uint64) {
		kernel.MarkChanges(starts, part.u8)
		kernel.MarkChanges(starts, part.u16)
	})
	if !areFewer {
		return part
	}
	d.heads = codedRows{mask: heads, u8: part.u8, u16: part.u16, offset: part.offset}
	d.slotted = nil
	return &d.heads
}

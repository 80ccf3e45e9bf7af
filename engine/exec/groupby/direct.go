package groupby

import (
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// placedRows is rows of a source whose terms have been numbered, on their way into the totals.
type placedRows struct {
	selection
	numbers [][]int32         // by term
	direct  *aggregate.Direct // nil: all totals take the rows by their slots
	cells   []int32           // of direct
	slots   []int32           // nil until a total needs them
}

// place gives rows their cells, or else their slots.
func (g *grouper) place(s *eval.Source, rows selection, numbers [][]int32) (p placedRows, err error) {
	p = placedRows{selection: rows, numbers: numbers}
	if p.direct, err = g.table.DirectFor(len(rows.list)); err != nil {
		return p, err
	}
	if p.direct == nil {
		err = p.findSlots(g, s)
		return p, err
	}
	p.cells = scan.Sized(&g.cells, s.Len())
	return p, p.direct.Place(p.cells, numbers, rows.mask)
}

func (p *placedRows) findSlots(g *grouper, s *eval.Source) (err error) {
	if p.slots == nil {
		p.slots, err = g.table.Slots(scan.Sized(&g.slots, s.Len()), p.numbers, p.list)
	}
	return err
}

// addTo adds the rows to the total of a feed that has begun.
func (p *placedRows) addTo(f *feed, g *grouper, s *eval.Source) error {
	switch v := f.vector; {
	case p.direct == nil:
	case f.fn == plan.TotalRows: // Place has counted them
		return nil
	case v != nil && f.fn == plan.TotalCount:
		return p.direct.AddRows(f.total, p.cells, g.w.Both(s.Len(), p.mask, v.Valid))
	case v != nil && hasDirectWords(v):
		return p.addWords(g, f.total, v, g.w.Both(s.Len(), p.mask, v.Valid))
	}
	if err := p.findSlots(g, s); err != nil {
		return err
	}
	return f.add(g, s, p.selection, p.slots)
}

// addWords adds the values of some of the rows to their cells.
func (p *placedRows) addWords(g *grouper, total int, v *vector.Vector, mask []uint64) error {
	switch v.Width() {
	case 1:
		return aggregate.AddToCells(p.direct, total, p.cells, v.U8(), v.Base(), mask)
	case 2:
		return aggregate.AddToCells(p.direct, total, p.cells, v.U16(), v.Base(), mask)
	case 4:
		return aggregate.AddToCells(p.direct, total, p.cells, v.U32(), v.Base(), mask)
	}
	return aggregate.AddToCells(p.direct, total, p.cells, g.w.Ints(v), 0, mask)
}

// hasDirectWords says whether the values are words that a Direct takes.
func hasDirectWords(v *vector.Vector) bool {
	return v.Kind != schema.KindNull && v.Kind != schema.KindBool && v.Den == nil && v.Lo >= -aggregate.MaxDirectWord && v.Hi <= aggregate.MaxDirectWord
}

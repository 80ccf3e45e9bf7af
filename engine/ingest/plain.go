package ingest

import (
	"github.com/musterdb/muster/engine/tabular"
)

// For a small request, inference costs twice as much as mapping the rows. If all cells are plain (see tabular.Use.AllPlain), the
// decision depends only on the outline, so it is cached with the outline.

// plainDecision is a cached decision for plain cells. It is immutable and retains no input data.
type plainDecision struct {
	uses   []tabular.Use
	mapper Mapper // without clock, options and memory
}

// mayBePlain says whether the batch is the import's entire input, and no option affects how its cells are read.
func (im *Import) mayBePlain(b *tabular.Batch) bool {
	return im.cached != nil && im.outline.Table == nil && b.First == 1 && !b.Full && b.Answered == "" && im.cfg.Dialect.LeavesCellsOpen()
}

func allPlain(uses []tabular.Use, b *tabular.Batch) bool {
	for i := range b.Columns {
		if !uses[i].AllPlain(&b.Columns[i], b.Rows) {
			return false
		}
	}
	return true
}

// mapPlain maps a batch by the cached decision, if there is one and it holds for the batch.
func (im *Import) mapPlain(b *tabular.Batch) (_ Result, done bool) {
	if !im.mayBePlain(b) {
		return Result{}, false
	}
	plain := im.cached.plain.Load()
	if plain == nil || !allPlain(plain.uses, b) {
		return Result{}, false
	}
	mapper := plain.mapper
	mapper.env.Clock = im.survey.Now
	mapper.exactIDs = im.cfg.Dialect.ExactIDs
	for i := range b.Columns {
		b.Columns[i].Form = mapper.forms[i]
	}
	res := mapper.Map(b)
	if res.Rows < b.Rows { // only the general path can widen a type or add a hint to an error
		for i := range b.Columns {
			b.Columns[i].Form = nil // the survey would take it for an option
		}
		return Result{}, false
	}
	im.decision = &decision{columns: im.columns, draft: im.sch, plan: im.outline}
	return res, true
}

// keepIfPlain caches the decision by which a batch was mapped, if it holds for all plain ones.
func (im *Import) keepIfPlain(b *tabular.Batch, res *Result) {
	if !im.mayBePlain(b) || im.cached.plain.Load() != nil {
		return
	}
	d := im.decision
	if d.changes() || len(d.deniedTypes) > 0 || d.plan != im.outline || len(im.denied) > 0 || len(res.misfits) > 0 {
		return
	}
	uses := im.uses(d.plan, d)
	if !allPlain(uses, b) {
		return
	}
	im.cached.plain.Store(&plainDecision{uses, d.mapper.shareable()})
}

// shareable copies a mapper of plain columns, without its per-import state.
func (m *Mapper) shareable() Mapper {
	shared := Mapper{plan: m.plan, projections: m.projections, id: m.id, key: m.key, time: m.time, event: m.event}
	shared.env.Zone = m.env.Zone
	shared.forms = m.forms
	return shared
}

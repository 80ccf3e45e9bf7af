package rows

import (
	"github.com/musterdb/muster/engine/answer"
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/gather"
)

// projector copies the select list of rows of one source into batches.
type projector struct {
	w      *worker
	s      *eval.Source
	isRead bool
	lines  eval.Timelines
	*strideScratch
}

// strideScratch has a place for each row of a stride.
type strideScratch struct {
	numbers, contacts [gather.Stride]uint32
	words             [gather.Stride]int64
}

// projector returns the worker's projector, for a source. Close it before the worker's mark is released.
func (w *worker) projector(s *eval.Source) *projector {
	w.project = projector{w: w, s: s, strideScratch: w.strides}
	return &w.project
}

func (p *projector) close() { p.w.Free(p.lines) }

// read gets what the items need of some rows, the first time that it is called. Only these rows may be copied.
func (p *projector) read(rows []uint64) (err error) {
	if p.isRead {
		return nil
	}
	p.isRead = true
	for i := range p.w.prog.items {
		if p.lines, err = p.w.AppendTimelines(p.lines, &p.w.prog.items[i].Expr, p.s, rows); err != nil {
			return err
		}
	}
	return nil
}

// stride adds the items of rows, at most gather.Stride of them, and returns how many rows all columns took. The caller ends the stride.
func (p *projector) stride(b *gather.Batch, rows []uint32) (taken int, err error) {
	if err := p.w.Err(); err != nil {
		return 0, err
	}
	for k := range p.w.prog.items {
		switch it := &p.w.prog.items[k]; {
		case it.IsID:
			taken = p.copyIDs(b, k, rows)
		case it.IsTime:
			b.Words(k, p.timesOf(rows), nil)
			continue
		case it.Stored != nil:
			taken = b.Column(k, p.w.Column(p.s, it.Stored), rows)
		default:
			if taken, err = p.rowByRow(b, k, rows); err != nil {
				return 0, err
			}
		}
		rows = rows[:taken]
	}
	return len(rows), nil
}

// copyIDs adds the ids of the contacts of rows, which are contacts themselves or events, and returns how many the batch took.
func (p *projector) copyIDs(b *gather.Batch, k int, rows []uint32) int {
	if p.s.IsBlock() {
		of := p.s.Block().Rows()
		for i, row := range rows {
			p.contacts[i] = uint32(of[row])
		}
		rows = p.contacts[:len(rows)]
	}
	return b.IDs(k, p.w.prog.View().IDColumn(p.s.Chunk()).Chunk(), rows)
}

// timesOf returns the times of events, in scratch.
func (p *projector) timesOf(rows []uint32) []int64 {
	for i, row := range rows {
		p.words[i] = p.s.Block().Time(int(row))
	}
	return p.words[:len(rows)]
}

// rowByRow adds item k of rows as package scalar computes it, and returns how many the batch took.
func (p *projector) rowByRow(b *gather.Batch, k int, rows []uint32) (int, error) {
	it, r := &p.w.prog.items[k], p.w.Row(p.lines)
	for i, row := range rows {
		r.MoveTo(p.s, int(row))
		v, err := it.Scalar.Value(&r)
		if err != nil {
			return 0, err
		}
		if v, err = answer.CellOf(v, it.Type); err != nil {
			return 0, err
		}
		if full, err := b.Cell(k, &v); full || err != nil {
			return i + 1, err
		}
		if err := p.w.Check(); err != nil {
			return 0, err
		}
	}
	return len(rows), nil
}

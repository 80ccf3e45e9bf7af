package rows

import (
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// projector copies the select list of rows of one source into batches.
type projector struct {
	w      *worker
	s      *eval.Source
	items  []itemCells
	isRead bool
	lines  eval.Timelines
	masks  [3][]uint64 // scratch of prune
	rank   int         // of the first row of a stride, among those picked
	*strideScratch
}

// itemCells is the cells of an item for the source at hand.
type itemCells struct {
	vector *vector.Vector // nil: row by row
	isRead bool
	byRank bool // the vector has a place for each row that was picked, not for each of the source
	first  int  // the rank of the vector's first place, if it is by rank
}

// strideScratch has a place for each row of a stride.
type strideScratch struct {
	numbers          [gather.Stride + 64]uint32 // kernel.AppendRowsFrom takes new memory unless it has room for a word more
	contacts, places [gather.Stride]uint32
	words            [gather.Stride]int64
	text             column.TextBuffer
}

// projector returns the worker's projector, for a source. What it reads lies on the worker's stack: close it before that is released.
func (w *worker) projector(s *eval.Source) *projector {
	items := append(w.project.items[:0], make([]itemCells, len(w.prog.items))...)
	w.project = projector{w: w, s: s, items: items, strideScratch: w.strides}
	return &w.project
}

func (p *projector) close() { p.w.Free(p.lines) }

// cells returns those of item k as a vector, with quotients rounded; nil if they must be evaluated row by row. Only those of the rows
// of the first call mean something.
func (p *projector) cells(k int, rows []uint64) (*vector.Vector, error) {
	it, c := &p.w.prog.items[k], &p.items[k]
	if !c.isRead && p.w.prog.takesNullsOfVector(it) {
		tested, err := p.cells(it.nullsOf, rows)
		if tested != nil {
			c.vector = p.w.IsNull(p.s.Len(), tested)
		}
		c.isRead = true
		return c.vector, err
	}
	if c.isRead || it.values == nil {
		return c.vector, nil
	}
	v, err := it.values.Read(p.w.Worker, p.s, rows)
	if v != nil && v.Den != nil {
		v = p.w.Round(p.w.Restrict(v, append(p.w.Words(p.s.Len())[:0], rows...)), int(answer.ScaleOf(it.Type)))
	}
	c.vector, c.isRead = v, true
	return v, err
}

// readByRank evaluates the items for which that is faster for the n rows alone, whose ranks begin with first. read does the others.
// It is for rows without an order, of whose items none takes the nulls of another.
func (p *projector) readByRank(rows []uint64, first, n int) error {
	var list []uint32
	for k := range p.items {
		it := &p.w.prog.items[k]
		if p.items[k].isRead || !it.computed() || it.values == nil || !it.values.PaysToTake(p.s, n) {
			continue
		}
		if list == nil {
			list = kernel.AppendRowsFrom(vector.Buffer[uint32](&p.w.Scratch, n+64)[:0], rows, 0)
		}
		v, err := it.values.ReadTaken(p.w.Worker, p.s, rows, list)
		if err != nil {
			return err
		}
		if v != nil && v.Den != nil {
			v = p.w.Round(v, int(answer.ScaleOf(it.Type)))
		}
		p.items[k] = itemCells{vector: v, isRead: true, byRank: true, first: first}
	}
	return nil
}

// read gets what the computed items need of some rows, the first time that it is called. Only these rows may be copied.
func (p *projector) read(rows []uint64) error {
	if p.isRead {
		return nil
	}
	p.isRead = true
	for k := range p.items {
		it := &p.w.prog.items[k]
		if !it.computed() {
			continue
		}
		v, err := p.cells(k, rows)
		if v == nil && err == nil {
			p.lines, err = p.w.AppendTimelines(p.lines, &it.Expr, p.s, rows)
		}
		if err != nil {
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
	rows, texts := rows[:min(len(rows), b.StrideRows())], 0
	for k := range p.w.prog.items {
		switch it := &p.w.prog.items[k]; {
		case it.IsID:
			taken = p.copyIDs(b, k, rows)
		case it.IsTime:
			b.Words(k, p.s.Block().TimesAt(p.words[:], rows), nil)
			continue
		case it.Stored != nil:
			values, places := p.w.Cells(p.s, it.Stored, rows, p.places[:])
			taken = b.Column(k, values, places)
		case it.OfContact != nil:
			contacts := p.w.Contacts(p.s.Chunk())
			values, places := p.w.Cells(&contacts, it.OfContact, p.contactsOf(rows), p.places[:])
			taken = b.Column(k, values, places)
		case p.items[k].vector != nil:
			taken = p.copyCells(b, k, rows)
		default:
			if taken, err = p.rowByRow(b, k, rows); err != nil {
				return 0, err
			}
		}
		rows, texts = rows[:taken], texts+b.Added(k)
		if err := answer.CheckStride(p.w.prog.Query(), texts); err != nil {
			return 0, err
		}
	}
	return len(rows), nil
}

// copyCells adds item k of rows from its vector, and returns how many the batch took.
func (p *projector) copyCells(b *gather.Batch, k int, rows []uint32) int {
	defer p.w.Release(p.w.Mark())
	v := p.items[k].vector
	if p.items[k].byRank {
		v = p.w.Slice(v, p.rank-p.items[k].first, len(rows))
	} else {
		v = vector.Take(&p.w.Scratch, v, rows)
	}
	switch v.Kind {
	case schema.KindNull:
		return b.Column(k, nil, rows)
	case schema.KindText:
		return b.Texts(k, len(rows), func(i int) ([]byte, bool) {
			if v.Null(i) {
				return nil, false
			}
			return v.Text(i, &p.text), true
		})
	}
	b.Array(k, p.w.Array(v))
	return len(rows)
}

// copyIDs adds the ids of the contacts of rows, and returns how many the batch took.
func (p *projector) copyIDs(b *gather.Batch, k int, rows []uint32) int {
	ids := p.w.prog.View().IDColumn(p.s.Chunk()).Chunk()
	if k == 0 && p.w.prog.integerIDs != nil {
		return b.Column(k, ids, rows)
	}
	return b.IDs(k, ids, p.contactsOf(rows))
}

// contactsOf returns the contacts of rows, which are contacts themselves or events, until the next call.
func (p *projector) contactsOf(rows []uint32) []uint32 {
	if !p.s.IsBlock() {
		return rows
	}
	of := p.s.Block().Rows()
	for i, row := range rows {
		p.contacts[i] = uint32(of[row])
	}
	return p.contacts[:len(rows)]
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

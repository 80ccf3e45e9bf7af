package eval

import (
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// textLeaf tests a TEXT column.
type textLeaf struct {
	Column
	test  *text.Test
	neg   bool
	mu    sync.Mutex
	codes atomic.Pointer[[]*scan.CodeSet] // one for each dictionary met: union members have their own
}

func (l *textLeaf) cost() int {
	if l.test.List() == nil {
		return 40
	}
	return 15
}

// codeSet returns the codes that pass. A set made under an earlier view of a dictionary that grew since
// is made anew. It is made outside of the lock: shards have dictionaries of their own, and do not wait for each other's.
func (l *textLeaf) codeSet(w *Worker, d *column.Dict) (*scan.CodeSet, error) {
	if s := l.find(d); s != nil {
		return s, nil
	}
	s, err := scan.CodesOf(w.ctx, &w.Stack, d, l.test)
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if made := l.find(d); made != nil {
		return made, nil
	}
	list := []*scan.CodeSet{s}
	if old := l.codes.Load(); old != nil {
		for _, o := range *old {
			if o.Dict != d {
				list = append(list, o)
			}
		}
	}
	l.codes.Store(&list)
	return s, nil
}

func (l *textLeaf) find(d *column.Dict) *scan.CodeSet {
	if list := l.codes.Load(); list != nil {
		for _, s := range *list {
			if s.Dict == d && s.N >= d.Len() {
				return s
			}
		}
	}
	return nil
}

func (l *textLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalRaw(l, w, s, alive, out)
}

func (l *textLeaf) raw(w *Worker, s *Source, alive, out []uint64) error {
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
		return nil
	}
	var v scan.Verdict
	switch c.Enc() {
	case column.AllNull:
		v = scan.NoRow
	case column.Plain:
		v = scan.AnyRow
		if err := scan.TestPlain(w.ctx, &w.Stack, out, c, alive, l.test); err != nil {
			return err
		}
	default:
		codes, err := l.codeSet(w, c.Dict())
		if err != nil {
			return err
		}
		v = scan.TestCodes(&w.Stack, out, c, codes)
	}
	scan.Settle(out, s.n, c, v, l.neg)
	return nil
}

// idTextLeaf tests the contact's id as a text.
type idTextLeaf struct {
	test *text.Test
	neg  bool
}

func (l *idTextLeaf) cost() int { return 400 }

func (l *idTextLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	var err error
	if ids := w.view.IDColumn(s.chunk); ids.Chunk().Enc() == column.Plain {
		err = scan.TestPlain(w.ctx, &w.Stack, out, ids.Chunk(), alive, l.test)
	} else {
		err = l.testNumbers(w, ids, alive, out)
	}
	if l.neg {
		kernel.NotOf(out, out, s.n)
	}
	kernel.And(out, alive)
	return err
}

// testNumbers tests ids that are stored as integers.
func (l *idTextLeaf) testNumbers(w *Worker, ids *storage.IDs, alive, out []uint64) error {
	clear(out)
	var id []byte
	buffers := w.Texts()
	for row := range scan.RowsOf(alive) {
		if id = ids.Append(id[:0], row); l.test.Passes(buffers, id) {
			out[row>>6] |= 1 << (row & 63)
		}
	}
	return scan.Ended(w.ctx)
}

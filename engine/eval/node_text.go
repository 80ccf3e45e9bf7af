package eval

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// textLeaf tests a TEXT column.
type textLeaf struct {
	Column
	scan.TextTest
	neg   bool
	mu    sync.Mutex
	codes atomic.Pointer[[]*scan.CodeSet] // one for each dictionary met: union members have their own
}

func (l *textLeaf) cost() int {
	if l.Test != nil {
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
	s, err := l.CodesOf(w.ctx, d)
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
		v = l.testPlain(out, c, alive)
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

// testPlain looks at the texts of the rows alive only; a short list is first tried by fingerprint.
func (l *textLeaf) testPlain(out []uint64, c *column.Chunk, alive []uint64) scan.Verdict {
	clear(out)
	have := kernel.Words(c.Len())
	valid := c.Valid()
	fp := c.Fingerprints()
	for i, word := range alive[:min(have, len(alive))] {
		if valid != nil {
			word &= valid[i]
		}
		for j := range scan.BitsOf(word) {
			row := i<<6 + j
			if l.Prints != nil && !slices.Contains(l.Prints, fp[row]) {
				continue
			}
			if l.Match(c.Text(row)) {
				out[i] |= 1 << j
			}
		}
	}
	return scan.AnyRow
}

package scan

import "github.com/musterdb/muster/storage/kernel"

// Stack is scratch for sets of rows, used as a stack: who takes words from it marks where it stands before, and releases
// to there. Nothing is allocated once it has grown. It is of one goroutine.
type Stack struct {
	pool  [][]uint64
	Top   int
	table kernel.Table8
	edge  []uint16 // rows that a byte did not decide
	texts *textScratch
}

// Mark returns where the stack stands.
func (w *Stack) Mark() int { return w.Top }

// Release gives back all scratch words taken since the mark.
func (w *Stack) Release(mark int) { w.Top = mark }

// Words returns scratch for n bits, with whatever is in it. A chunk's worth is the least that is kept, so
// that blocks of all sizes share it, and RowBits can hand it out whole.
func (w *Stack) Words(n int) []uint64 {
	if w.Top == len(w.pool) {
		w.pool = append(w.pool, nil)
	}
	need := max(kernel.Words(n), kernel.RowWords)
	if cap(w.pool[w.Top]) < need {
		w.pool[w.Top] = make([]uint64, need)
	}
	x := w.pool[w.Top][:kernel.Words(n)]
	w.Top++
	return x
}

// RowBits returns scratch with a bit for each of kernel.Rows rows, all zero.
func (w *Stack) RowBits() *[kernel.RowWords]uint64 {
	x := (*[kernel.RowWords]uint64)(w.Words(kernel.Rows))
	clear(x[:])
	return x
}

// Sized returns n elements of a buffer that is kept.
func Sized[T any](buf *[]T, n int) []T {
	if cap(*buf) < n {
		*buf = make([]T, max(n, kernel.Rows))
	}
	return (*buf)[:n]
}

package eval

import "github.com/musterdb/muster/engine/exec/vector"

// contactInput adapts an input over contacts to the scope.
func (c *compiler) contactInput(inner input, in scope) input {
	if in == contactScope {
		return inner
	}
	return &broadcastInput{inner}
}

// broadcastInput gives each event of a block the value of its contact. The contacts of a chunk are read once.
type broadcastInput struct{ inner input }

func (in *broadcastInput) cost() int { return 80 + in.inner.cost()/4 }

func (in *broadcastInput) read(w *Worker, s *Source, _ []uint64) (*vector.Vector, error) {
	v, err := w.memoVector(in.inner, s.chunk)
	if v == nil || err != nil {
		return nil, err
	}
	return vector.Take(&w.Scratch, v, s.block.Rows()), nil
}

// memoVector holds an input's values for all contacts of a chunk, outside the worker's stack.
type memoVector struct {
	input  input
	chunk  int            // -1 if empty
	values *vector.Vector // nil means the input has no vector there
	memory vector.Scratch
}

// A worker memoises freeMemoVectors vectors free of charge. Each further one counts memoVectorBytes against the budget.
const (
	freeMemoVectors = 8
	memoVectorBytes = 1 << 20
)

// memoVector returns an input's values for all contacts of a chunk, computing them once. They are valid until another chunk
// is evaluated.
func (w *Worker) memoVector(in input, chunk int) (*vector.Vector, error) {
	for _, k := range w.vectors {
		if k.chunk == chunk && k.input == in {
			return k.values, nil
		}
	}
	defer w.Release(w.Mark())
	s := w.pushSource()
	defer w.popSource()
	*s = w.Contacts(chunk)
	read := in.read
	if a, ok := in.(*aggregate); ok {
		read = a.compute
	}
	v, err := read(w, s, w.alive(chunk))
	if err != nil {
		return nil, err
	}
	k, err := w.freeVector(chunk) // not earlier, because read may have memoised other inputs
	if err != nil {
		return nil, err
	}
	k.input = in
	k.chunk = chunk
	k.values = nil
	k.memory.Reset()
	if v != nil {
		k.values = k.memory.Clone(v)
	}
	return k.values, nil
}

// freeVector returns an entry that is not in use for this chunk.
func (w *Worker) freeVector(chunk int) (*memoVector, error) {
	i := 0
	for i < len(w.vectors) && w.vectors[i].chunk == chunk {
		i++
	}
	if i == len(w.vectors) {
		w.vectors = append(w.vectors, &memoVector{chunk: -1})
	}
	if i >= freeMemoVectors && w.vectors[i].chunk < 0 {
		return w.vectors[i], w.Reserve(memoVectorBytes)
	}
	return w.vectors[i], nil
}

package eval

import "github.com/musterdb/muster/engine/exec/vector"

// contactInput returns an input of contacts for what the scope holds.
func (c *compiler) contactInput(of input, in scope) input {
	if in == ofContact {
		return of
	}
	return &eventsContact{of}
}

// eventsContact gives each event of a block the value of its contact. The contacts of a chunk are read once.
type eventsContact struct{ of input }

func (in *eventsContact) cost() int { return 80 + in.of.cost()/4 }

func (in *eventsContact) read(w *Worker, s *Source, _ []uint64) (*vector.Vector, error) {
	v, err := w.keptVector(in.of, s.chunk)
	if v == nil || err != nil {
		return nil, err
	}
	return vector.Take(&w.Scratch, v, s.block.Rows()), nil
}

// keptVector is the values of an input for all contacts of a chunk, in memory of their own.
type keptVector struct {
	of     input
	chunk  int            // −1: nothing
	values *vector.Vector // nil: the input has no vector there
	memory vector.Scratch
}

// freeKept is the number of vectors that a worker keeps without counting them against the budget, which keptBytes is for.
const (
	freeKept  = 8
	keptBytes = 1 << 20
)

// keptVector returns the values of an input for all contacts of a chunk. They last until another chunk is evaluated.
func (w *Worker) keptVector(in input, chunk int) (*vector.Vector, error) {
	for _, k := range w.vectors {
		if k.chunk == chunk && k.of == in {
			return k.values, nil
		}
	}
	defer w.Release(w.Mark())
	s := w.source()
	defer w.endSource()
	*s = w.Contacts(chunk)
	read := in.read
	if a, ok := in.(*aggregate); ok {
		read = a.compute
	}
	v, err := read(w, s, w.alive(chunk))
	if err != nil {
		return nil, err
	}
	k, err := w.freeVector(chunk) // only now: reading may have kept others
	if err != nil {
		return nil, err
	}
	k.of, k.chunk, k.values = in, chunk, nil
	if k.memory.Reset(); v != nil {
		k.values = k.memory.Clone(v)
	}
	return k.values, nil
}

// freeVector returns a place that holds nothing of a chunk.
func (w *Worker) freeVector(chunk int) (*keptVector, error) {
	i := 0
	for i < len(w.vectors) && w.vectors[i].chunk == chunk {
		i++
	}
	if i == len(w.vectors) {
		w.vectors = append(w.vectors, &keptVector{chunk: -1})
	}
	if i >= freeKept && w.vectors[i].chunk < 0 {
		return w.vectors[i], w.Reserve(keptBytes)
	}
	return w.vectors[i], nil
}

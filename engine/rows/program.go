package rows

import (
	"sync"

	"github.com/musterdb/muster/engine/answer"
	"github.com/musterdb/muster/engine/eval"
	"github.com/musterdb/muster/engine/leaf"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Program is a SELECT without groups, compiled for one shard's view and valid as long as that. Many goroutines may use it at once.
type Program struct {
	*eval.Program
	items  []item
	pruner *pruner // of an ordered statement, if there is one
}

// item is a column of the select list.
type item struct{ eval.Expr }

// Compile prepares a bound statement for a shard. Arguments and errors are those of [eval.CompileKeeping].
func Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known eval.Known, leaves *leaf.Set) (*Program, error) {
	b, err := eval.NewBuilder(q, sch, v, known, leaves)
	if err != nil {
		return nil, err
	}
	p := &Program{items: make([]item, len(q.Items))}
	for i, it := range q.Items {
		if p.items[i].Expr, err = b.Expr(it.X); err != nil {
			return nil, answer.Failure(err)
		}
	}
	if p.pruner, err = prunerOf(b, q); err != nil {
		return nil, answer.Failure(err)
	}
	p.Program = b.Finish()
	return p, nil
}

// worker evaluates a program in one goroutine.
type worker struct {
	*eval.Worker
	prog    *Program
	ranked  eval.Ints // scratch of the pruner
	strides *strideScratch
	project projector
}

var strideScratches = sync.Pool{New: func() any { return &strideScratch{} }}

func (p *Program) worker() *worker {
	return &worker{Worker: p.Worker(), prog: p, strides: strideScratches.Get().(*strideScratch)}
}

// Close gives the scratch back. The worker must not be used then.
func (w *worker) Close() {
	w.Worker.Close()
	strideScratches.Put(w.strides)
}

// computed says whether the item's cells are evaluated, not copied.
func (it item) computed() bool { return it.Stored == nil && !it.IsID && !it.IsTime }

package rows

import (
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Program is a SELECT without groups, compiled for one shard's view and valid as long as that. Many goroutines may use it at once.
type Program struct {
	*eval.Program
	items []item
}

// item is a column of the select list.
type item struct {
	eval.Expr
	values *eval.Values // of an item that is computed, or compared with the bound of a limit; nil if it has no vector
}

// computed says whether the item's cells are evaluated, not copied.
func (it item) computed() bool { return it.Stored == nil && !it.IsID && !it.IsTime }

const (
	// maxVectors is the number of items that get vectors. Each holds up to a megabyte while a source is copied.
	maxVectors = 64
	// fewContacts is the number of contacts, named by their ids, up to which evaluating each beats evaluating their chunks.
	fewContacts = 4
)

// Compile prepares a bound statement for a shard. Arguments and errors are those of [eval.CompileKeeping].
func Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known eval.Known, leaves *cache.Set) (*Program, error) {
	b, err := eval.NewBuilder(q, sch, v, known, leaves)
	if err != nil {
		return nil, err
	}
	p, vectors := &Program{items: make([]item, len(q.Items))}, maxVectors
	if ids, ok := q.Asks(); ok && len(ids) <= fewContacts {
		vectors = 0
	}
	for i := range q.Items {
		it, x := &p.items[i], q.Items[i].X
		if it.Expr, err = b.Expr(x); err != nil {
			return nil, answer.Failure(err)
		}
		prunes := q.Limit >= 0 && !it.IsID && slices.ContainsFunc(q.Order, func(o plan.Order) bool { return o.Item == i })
		if vectors > 0 && (it.computed() || prunes) {
			if it.values, err = b.Values(x); err != nil {
				return nil, answer.Failure(err)
			}
			vectors--
		}
	}
	p.Program = b.Finish()
	return p, nil
}

// worker evaluates a program in one goroutine.
type worker struct {
	*eval.Worker
	prog    *Program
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

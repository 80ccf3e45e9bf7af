package rows

import (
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
	items  []eval.Expr
	pruner *pruner // of an ordered statement, if there is one
}

// Compile prepares a bound statement for a shard. Arguments and errors are those of [eval.CompileKeeping].
func Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known eval.Known, leaves *leaf.Set) (*Program, error) {
	b, err := eval.NewBuilder(q, sch, v, known, leaves)
	if err != nil {
		return nil, err
	}
	p := &Program{items: make([]eval.Expr, len(q.Items))}
	for i, it := range q.Items {
		if p.items[i], err = b.Expr(it.X); err != nil {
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
	prog   *Program
	ranked eval.Ints // scratch of the pruner
}

func (p *Program) worker() *worker { return &worker{Worker: p.Worker(), prog: p} }

// itemLines gathers the events that the select list needs of the rows.
func (w *worker) itemLines(s *eval.Source, rows []uint64) (lines eval.Timelines, err error) {
	for i := range w.prog.items {
		if lines, err = w.AppendTimelines(lines, &w.prog.items[i], s, rows); err != nil {
			return nil, err
		}
	}
	return lines, nil
}

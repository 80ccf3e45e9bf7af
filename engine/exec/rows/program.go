package rows

import (
	"reflect"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Program is a SELECT without groups, compiled for one shard's view and valid as long as that. Many goroutines may use it at once.
type Program struct {
	*eval.Program
	items []item
	// integerIDs is the schema of the answer if its first column has ids as integers, else nil.
	integerIDs *arrow.Schema
}

// item is a column of the select list.
type item struct {
	eval.Expr
	values *eval.Values // of an item that is computed, or compared with the bound of a limit; nil if it has no vector
	// nullsOf is the item of which this one says whether it is null, if both are terms of the order; else −1.
	nullsOf int
}

// beginsNullsFirst says whether the first of some terms only puts the nulls of the second first.
func (p *Program) beginsNullsFirst(terms []order.Term) bool {
	return len(terms) > 1 && terms[0].Desc && terms[0].Column < len(p.items) && p.items[terms[0].Column].nullsOf == terms[1].Column
}

// takesNullsOfVector says whether an item is read off the nulls of another's vector, so that an aggregate is not computed or kept twice.
func (p *Program) takesNullsOfVector(it *item) bool {
	return it.nullsOf >= 0 && p.items[it.nullsOf].values != nil
}

// findNullTests sets item.nullsOf.
func (p *Program) findNullTests(q *plan.Query) {
	for i := range p.items {
		p.items[i].nullsOf = -1
	}
	for i := 1; i < len(q.Order); i++ {
		tested, value := q.Order[i-1].Item, q.Order[i].Item
		if test, ok := q.Items[tested].X.(*plan.IsNull); ok && reflect.DeepEqual(test.X, sortedValue(q.Items[value].X)) {
			p.items[tested].nullsOf = value
		}
	}
}

// sortedValue returns the quotient of a sort key, and any other expression as it is.
func sortedValue(x plan.Expr) plan.Expr {
	if call, ok := x.(*plan.Call); ok {
		if name, args := call.Named(); name == plan.NamedSortKeyHigh && len(args) == 1 {
			return args[0]
		}
	}
	return x
}

// computed says whether the item's cells are evaluated, not copied.
func (it item) computed() bool {
	return it.Stored == nil && it.OfContact == nil && !it.IsID && !it.IsTime
}

// fewContacts is the number of contacts, named by their ids, up to which evaluating each beats evaluating their chunks.
const fewContacts = 4

// Compile prepares a bound statement for a shard. Arguments and errors are those of [eval.CompileWithCache].
func Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known eval.Known, leaves *cache.Set) (*Program, error) {
	return eval.Build(nil, q, sch, v, known, leaves, compileWith)
}

// Common compiles one plan once for many small shards. The zero value is ready, and is safe for concurrent use.
type Common struct{ expressions eval.Common }

// Compile is the function Compile. All calls must have the same plan.
func (c *Common) Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known eval.Known, leaves *cache.Set) (*Program, error) {
	return eval.Build(&c.expressions, q, sch, v, known, leaves, compileWith)
}

func compileWith(b *eval.Builder) (_ *Program, err error) {
	q := b.Query()
	p, vectors := &Program{items: make([]item, len(q.Items))}, vectorsOf(q)
	ordered := make([]bool, len(q.Items))
	for _, o := range q.Order {
		ordered[o.Item] = true
	}
	p.findNullTests(q)
	if ids, ok := q.Asks(); ok && len(ids) <= fewContacts {
		vectors = 0
	}
	for i := range q.Items {
		it, x := &p.items[i], q.Items[i].X
		if it.Expr, err = b.Expr(x); err != nil {
			return nil, answer.Failure(err)
		}
		prunes := q.Limit >= 0 && !it.IsID && ordered[i]
		tooLarge := it.computed() && it.Type.Kind == schema.KindText && !hasTextVectors(q)
		if vectors > 0 && (it.computed() || prunes) && !tooLarge && !p.takesNullsOfVector(it) {
			if it.values, err = b.Values(x); err != nil {
				return nil, answer.Failure(err)
			}
			vectors--
		}
	}
	p.Program = b.Finish()
	return p, nil
}

// CompileIntegerIDs is Compile for an unordered statement over contacts whose first item is the id. That item becomes an INT if the
// view keeps all ids as integers.
func CompileIntegerIDs(q *plan.Query, sch *schema.Schema, v *storage.View, known eval.Known, leaves *cache.Set) (*Program, error) {
	p, err := Compile(q, sch, v, known, leaves)
	if err != nil || !v.HasIntegerIDs() {
		return p, err
	}
	fields := answer.AnswerSchema(q).Fields()
	fields[0].Type = arrow.PrimitiveTypes.Int64
	p.integerIDs = arrow.NewSchema(fields, nil)
	return p, nil
}

// worker evaluates a program in one goroutine.
type worker struct {
	*eval.Worker
	prog    *Program
	strides *strideScratch
	project projector
	beaten  vector.CodeTables // 1 for each code of the first term of ORDER BY whose text has come after a bound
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

package operator

import (
	"context"
	"fmt"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// A shipped subtree runs once for each range of contacts. All rows of a contact are in one chunk, so a range has all that a join, a window
// or a group of its contacts needs, and the memory of the operators is bounded by the range. The caller holds the views and has the
// goroutines: it opens each shard, cuts each chunk into ranges, and runs each range.
//
// A relational.KeyedSubtree runs in the same way for ranges of its key, which are cut from all shards together (keyranges.go).

// Fragment is a plan with a subtree as its input, as one node runs it. Many goroutines may use it at once. It must be closed.
type Fragment struct {
	query   *plan.Query
	subtree *relational.Subtree
	plan    *relational.Plan
	memory  *memory
	scans   map[*relational.Scan]*plan.Query // with the values of their parameters
	commons map[*relational.Scan]*eval.Common
	// rangeRows is how many rows of all scans together a range should have.
	rangeRows int
	keyed     *keyedScans // nil until KeyRanges has run

	mu   sync.Mutex
	idle []*execution
}

// shardRun is what an execution of a Fragment has beside its operators.
type shardRun struct {
	subtree   *relational.Subtree
	contacts  Range       // at hand
	lastShard *ShardScans // the first of that range
	rows      producer
	groups    *grouper // in the place of rows, of a partial Aggregate
	atClose   []func()
}

// NewFragment prepares a plan whose Input is set. Its memory is reserved from the account of ctx.
func NewFragment(ctx context.Context, q *plan.Query) (*Fragment, error) {
	subtree, ok := q.Input.(*relational.Subtree)
	if keyed, isKeyed := q.Input.(*relational.KeyedSubtree); isKeyed {
		subtree, ok = keyed.Subtree, true
	}
	if !ok {
		return nil, fmt.Errorf("a plan cannot read its rows from a %T", q.Input)
	}
	f := &Fragment{query: q, subtree: subtree, plan: subtree.Plan(q), scans: map[*relational.Scan]*plan.Query{}}
	f.memory = newMemory(answer.GroupBudgetOf(q), reserve.From(ctx))
	scans := relational.Leaves[*relational.Scan](subtree.Root)
	widest := 0
	for _, scan := range scans {
		widest = max(widest, len(scan.Columns))
	}
	const bytesPerCell, cellsOfOperators = 12, 4
	f.rangeRows = max(1, int(f.rangeBytes())/(bytesPerCell*(widest+cellsOfOperators)))
	e, err := f.newExecution(ctx)
	if err != nil {
		return nil, err
	}
	f.idle = append(f.idle, e)
	f.commons = make(map[*relational.Scan]*eval.Common, len(scans))
	for _, scan := range scans {
		f.commons[scan] = new(eval.Common)
		f.scans[scan], err = e.queryOf(scan)()
		if err != nil {
			return nil, err
		}
	}
	return f, nil
}

// rangeBytes returns about how much memory the operators should take for one range. Each range goes through all blocks of its chunk, so
// ranges must not be small.
func (f *Fragment) rangeBytes() int64 { return max(1, min(32<<20, f.memory.budget/8)) }

// Parallelism returns for how many ranges at once the budget has room, with as much again to spare, or with what the indexes of the
// broadcasts need.
func (f *Fragment) Parallelism() int {
	return int(max(1, f.memory.budget/(f.rangeBytes()+max(f.rangeBytes(), indexBytes(f.subtree)))))
}

// spareScratch has the stacks of executions that have ended.
var spareScratch = sync.Pool{New: func() any { return new(vector.Scratch) }}

// Close releases the memory of the operators.
func (f *Fragment) Close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, e := range f.idle {
		for _, free := range e.shard.atClose {
			free()
		}
		spare := e.scratch
		spareScratch.Put(&spare)
	}
	f.idle = nil
	f.keyed.free()
	f.memory.releaseAll()
}

func (f *Fragment) newExecution(ctx context.Context) (*execution, error) {
	e, err := newExecution(ctx, f.plan, Config{Budget: f.memory.budget}, f.memory)
	if err != nil {
		return nil, err
	}
	e.scratch = *spareScratch.Get().(*vector.Scratch)
	e.shard = &shardRun{subtree: f.subtree}
	if _, err := e.decode(text.Bytes(f.subtree.Arguments), f.subtree.Parameters); err != nil {
		return nil, err
	}
	if groups, ok := f.subtree.Root.(*relational.Aggregate); ok && groups.Partial {
		e.shard.groups, _ = e.newGrouper(groups, nil)
	} else {
		e.shard.rows = e.compile(f.subtree.Root, f.subtree.Columns)
	}
	return e, e.prepare()
}

// run calls use with an execution that stands at a range. An execution keeps its arrays and its broadcast indexes for the next one.
func (f *Fragment) run(ctx context.Context, contacts Range, use func(*execution) error) (err error) {
	var e *execution
	f.mu.Lock()
	if last := len(f.idle) - 1; last >= 0 {
		e = f.idle[last]
		f.idle = f.idle[:last]
	}
	f.mu.Unlock()
	if e == nil {
		e, err = f.newExecution(ctx)
		if err != nil {
			return err
		}
	}
	if first := contacts.chunks()[0].shard; first != e.shard.lastShard {
		e.shard.lastShard = first
		e.generation++
	}
	e.ctx = ctx
	e.shard.contacts = contacts
	e.forgetCTEs()
	err = answer.Failure(use(e))
	e.scratch.Reset()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.idle = append(f.idle, e)
	return err
}

// GroupInto adds the groups of a range to a table of the fragment's plan, which is of no use after an error.
func (f *Fragment) GroupInto(ctx context.Context, contacts Range, table *aggregate.Table) error {
	table.ReserveFrom(f.memory.account)
	return f.run(ctx, contacts, func(e *execution) error {
		defer e.shard.groups.restart()
		return e.shard.groups.addTo(table)
	})
}

// Records hands the rows of a range to emit. A record is valid during the call, and longer if it is retained.
func (f *Fragment) Records(ctx context.Context, contacts Range, emit func(arrow.Record) error) error {
	return f.run(ctx, contacts, func(e *execution) error {
		rows, types := e.shard.rows, typesOf(e.refs(f.subtree.Columns))
		if len(types) == 0 {
			rows = e.arranged(rows, layoutOf(), []relational.ColumnID{relational.NoColumn})
			types = []plan.Type{plan.Of(schema.KindBool)}
		}
		return e.writeRecords(rows, types, answer.AnswerSchema(f.query), emit)
	})
}

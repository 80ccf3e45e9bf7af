package eval

import (
	"context"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Program is the condition of a statement, compiled for one shard's view, and valid as long as that. It is immutable once
// its budget is set; goroutines that evaluate it at once have a Worker each.
type Program struct {
	query  *plan.Query
	schema *schema.Schema
	view   *storage.View
	env    scalar.Env
	known  Known
	leaves *cache.Set
	where  node
	from   [1]schema.EventID // the statement's event type, 0 for contacts
	reach  reach             // of a statement over an event type
	memos  int
	budget int64
	slow   bool // evaluation may take long
	own    bool // it is of no use to other shards

	relations map[*plan.Related]*related
}

// Compile prepares a bound statement's condition for a shard. Errors are *diag.Error: a plan that this version cannot
// evaluate, a pattern that is too long, or a CONFLICT where the schema has changed since the plan was bound. A
// plan with relatives needs what they came to: CompileKnowing.
func Compile(q *plan.Query, sch *schema.Schema, v *storage.View) (*Program, error) {
	return CompileKnowing(q, sch, v, nil)
}

// CompileKnowing is Compile of a plan whose relatives came to known, for this very view.
func CompileKnowing(q *plan.Query, sch *schema.Schema, v *storage.View, known Known) (*Program, error) {
	return CompileKeeping(q, sch, v, known, nil)
}

// CompileKeeping is CompileKnowing of a program that keeps, and uses, answers in the shard's leaves.
func CompileKeeping(q *plan.Query, sch *schema.Schema, v *storage.View, known Known, leaves *cache.Set) (*Program, error) {
	b, err := NewBuilder(q, sch, v, known, leaves)
	if err != nil {
		return nil, err
	}
	return b.Finish(), nil
}

func (p *Program) compileWhere(c *compiler) error {
	where := p.query.Where
	var terms []node
	if p.query.From != 0 {
		where, terms, p.reach = c.narrow(p.query)
	}
	if where != nil {
		ask := c.condition
		if c.keep != nil && p.query.From == 0 && worthKeeping(p.query) {
			ask = func(x plan.Expr, _ scope, neg bool) (node, error) { return c.whole(x, neg) }
		}
		n, err := ask(where, p.scope(), false)
		if err != nil {
			return err
		}
		terms = append(terms, n)
	}
	p.where = andOf(terms)
	if p.query.From != 0 && ruledOut(p.where, p.view, p.query.From) {
		p.reach.keep(nil)
	}
	return nil
}

// SetBudget changes the program's memory budget in bytes. Call it before any Worker is made.
func (p *Program) SetBudget(bytes int64) { p.budget = bytes }

// Budget returns the program's memory budget in bytes.
func (p *Program) Budget() int64 { return p.budget }

// Query returns the plan that the program was compiled from.
func (p *Program) Query() *plan.Query { return p.query }

// View returns the view that the program was compiled for.
func (p *Program) View() *storage.View { return p.view }

// Env returns the clock and the zone of the program's expressions.
func (p *Program) Env() scalar.Env { return p.env }

func (p *Program) scope() scope {
	if p.query.From != 0 {
		return ofEvent
	}
	return ofContact
}

// MayTakeLong says whether a chunk may take more than a fraction of a millisecond: a term is evaluated row by row, reads
// plain texts, or is an aggregate other than a count, a sum or the time of the last event.
func (p *Program) MayTakeLong() bool { return p.slow }

// Chunks returns the number of chunks that the program is evaluated over.
func (p *Program) Chunks() int { return p.view.Chunks() }

// Count returns the number of contacts, or of events in a statement over an event type, that satisfy the
// condition. It checks ctx once a chunk and about every thousand rows where rows are evaluated one by one.
func (p *Program) Count(ctx context.Context) (uint64, error) {
	w := p.Worker()
	defer w.Close()
	total := uint64(0)
	for chunk := range p.Chunks() {
		n, err := w.Count(ctx, chunk)
		if err != nil {
			return 0, err
		}
		total += n
	}
	return total, nil
}

// Count returns the number of rows of one chunk that satisfy the condition. A worker that has its
// scratch allocates nothing here.
func (w *Worker) Count(ctx context.Context, chunk int) (uint64, error) {
	if err := w.Begin(ctx); err != nil {
		return 0, err
	}
	total := uint64(0)
	for c := w.Sources(chunk); c.Next(); {
		known, ok, err := w.tally(c.src)
		if err != nil {
			return 0, answer.Failure(err)
		}
		if ok {
			total += known
			continue
		}
		mark := w.Mark()
		alive, err := c.alive()
		if err != nil {
			return 0, answer.Failure(err)
		}
		n, err := count(w.prog.where, w, c.src, alive)
		if err != nil {
			return 0, answer.Failure(err)
		}
		total += uint64(n)
		w.Release(mark)
	}
	return total, nil
}

// Bits sets out to the contacts of a chunk that satisfy the condition: bit i is row i, in
// kernel.Words(view.ChunkLen(chunk)) words. The statement must be over contacts.
func (p *Program) Bits(ctx context.Context, chunk int, out []uint64) error {
	w := p.Worker()
	defer w.Close()
	return w.Bits(ctx, chunk, out)
}

// Bits is Program.Bits with this worker's scratch.
func (w *Worker) Bits(ctx context.Context, chunk int, out []uint64) error {
	if w.prog.query.From != 0 {
		return diag.New(diag.Internal, diag.Span{}, "bits of contacts were asked of a statement over events")
	}
	if err := w.Begin(ctx); err != nil {
		return err
	}
	s := w.source()
	defer w.endSource()
	*s = Source{n: w.view.ChunkLen(chunk), chunk: chunk}
	return answer.Failure(w.prog.where.eval(w, s, w.alive(chunk), out[:kernel.Words(s.n)]))
}

// Reserve counts bytes against the budget, and reserves them from the statement's account.
func (w *Worker) Reserve(bytes int64) error {
	if w.used += bytes; w.used+w.held > w.prog.budget {
		return diag.New(diag.Limit, diag.Span{}, "the statement needs more than its %d MiB of memory", w.prog.budget>>20).
			WithHint("narrow the condition, or shorten the windows")
	}
	if w.lease.Covers(w.used + w.held) {
		return nil
	}
	w.lease.Account = reserve.From(w.ctx)
	return w.lease.Cover(w.used + w.held)
}

// hasRoomFor says whether so many bytes, which only save time, leave half of the budget.
func (w *Worker) hasRoomFor(bytes int64) bool { return w.used+w.held+bytes <= w.prog.budget/2 }

// Unreserve takes back what Reserve counted.
func (w *Worker) Unreserve(bytes int64) { w.used -= bytes }

// Err returns the error of the context of the worker's run.
func (w *Worker) Err() error { return w.ctx.Err() }

// yieldEvery is the number of checks between two calls of the context's Err, which may let other statements go first.
const yieldEvery = 64

// Check returns the error of the context once that has ended. It takes a few nanoseconds, so callers ask after each row that is
// evaluated by itself and after each block, whatever these cost.
func (w *Worker) Check() error {
	w.steps++
	if w.steps%yieldEvery == 0 {
		return w.ctx.Err()
	}
	return w.stopped()
}

// stopped is Check for a place at which no other statement may go first.
func (w *Worker) stopped() error {
	select {
	case <-w.done:
		return w.ctx.Err()
	default:
		return nil
	}
}

package eval

import (
	"context"
	"iter"
	"slices"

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
	query        *plan.Query
	schema       *schema.Schema
	view         *storage.View
	env          scalar.Env
	known        Known
	resultCache  *cache.Set
	where        node
	from         [1]schema.EventID // the statement's event type, 0 for contacts
	scanRange    scanRange         // of a statement over an event type
	memos        int
	budget       int64
	slow         bool // evaluation may take long
	viewSpecific bool // other shards cannot reuse it

	cacheProbes    []cacheProbe
	cacheEntries   []*cache.Entry // what each probe has found in this shard, or nil
	distinctCounts []*aggregate   // see compiler.distinctCounts

	relations map[*plan.Related]*related
}

// Compile prepares a bound statement's condition for a shard. Errors are *diag.Error: a plan that this version cannot
// evaluate, a pattern that is too long, or a CONFLICT if the schema has changed since binding. For a plan with relatives,
// use CompileWithRelatives.
func Compile(q *plan.Query, sch *schema.Schema, v *storage.View) (*Program, error) {
	return CompileWithRelatives(q, sch, v, nil)
}

// CompileWithRelatives is like Compile, with the relatives that were computed for the same view.
func CompileWithRelatives(q *plan.Query, sch *schema.Schema, v *storage.View, known Known) (*Program, error) {
	return CompileWithCache(q, sch, v, known, nil)
}

// CompileWithCache is like CompileWithRelatives, and also reads and fills the shard's result cache.
func CompileWithCache(q *plan.Query, sch *schema.Schema, v *storage.View, known Known, resultCache *cache.Set) (*Program, error) {
	b, err := NewBuilder(q, sch, v, known, resultCache)
	if err != nil {
		return nil, err
	}
	return b.Finish(), nil
}

func (p *Program) compileWhere(c *compiler) error {
	where := p.query.Where
	var terms []node
	if p.query.From != 0 {
		where, terms, p.scanRange = c.pushDown(p.query)
	}
	if where != nil {
		compile := c.condition
		if c.cache != nil && p.query.From == 0 && worthCaching(p.query) {
			compile = func(x plan.Expr, _ scope, negated bool) (node, error) { return c.cachedCondition(x, negated) }
		}
		n, err := compile(where, p.scope(), false)
		if err != nil {
			return err
		}
		terms = append(terms, n)
	}
	p.where = andOf(terms)
	p.skipIfRuledOut()
	return nil
}

// skipIfRuledOut empties the range of a scan of events if the shard's dictionaries show that none can match.
func (p *Program) skipIfRuledOut() {
	if p.query.From != 0 && ruledOut(p.where, p.view, p.query.From) {
		p.scanRange.restrictTo(nil)
	}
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
		return eventScope
	}
	return contactScope
}

// MayTakeLong reports whether a chunk may take more than a fraction of a millisecond: a term is evaluated row by row, reads
// plain texts, or is an aggregate other than a count, a sum or the time of the last event.
func (p *Program) MayTakeLong() bool {
	return p.slow || slices.ContainsFunc(p.distinctCounts, func(a *aggregate) bool { return !a.hasFewEvents(p.view) })
}

// Chunks returns the number of chunks that the program is evaluated over.
func (p *Program) Chunks() int { return p.view.Chunks() }

// Count returns the number of contacts, or of events in a statement over an event type, that satisfy the
// condition. It checks ctx once a chunk and about every thousand rows where rows are evaluated one by one.
func (p *Program) Count(ctx context.Context) (uint64, error) { return p.CountChunks(ctx, p.AllChunks) }

// CountChunks is Count for some chunks.
func (p *Program) CountChunks(ctx context.Context, chunks iter.Seq[int]) (uint64, error) {
	w := p.Worker()
	defer w.Close()
	total := uint64(0)
	for chunk := range chunks {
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
		known, ok, err := w.countFromHistogram(c.src)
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
	s := w.pushSource()
	defer w.popSource()
	*s = Source{n: w.view.ChunkLen(chunk), chunk: chunk}
	return answer.Failure(w.prog.where.eval(w, s, w.alive(chunk), out[:kernel.Words(s.n)]))
}

// Reserve counts bytes against the budget, and reserves them from the statement's account.
func (w *Worker) Reserve(bytes int64) error {
	w.usedBytes += bytes
	if w.usedBytes+w.indexBytes > w.prog.budget {
		return diag.New(diag.Limit, diag.Span{}, "the statement needs more than its %d MiB of memory", w.prog.budget>>20).
			WithHint("narrow the condition, or shorten the windows")
	}
	if w.lease.Covers(w.usedBytes + w.indexBytes) {
		return nil
	}
	w.lease.Account = reserve.From(w.ctx)
	return w.lease.Cover(w.usedBytes + w.indexBytes)
}

// hasRoomFor reports whether an optional allocation would leave at least half of the budget free.
func (w *Worker) hasRoomFor(bytes int64) bool {
	return w.usedBytes+w.indexBytes+bytes <= w.prog.budget/2
}

// Unreserve undoes Reserve.
func (w *Worker) Unreserve(bytes int64) { w.usedBytes -= bytes }

// Context returns that of the worker's run.
func (w *Worker) Context() context.Context { return w.ctx }

// Err returns the error of the context of the worker's run.
func (w *Worker) Err() error { return w.ctx.Err() }

// yieldEvery is the number of checks between calls of the context's Err, which may yield to other statements.
const yieldEvery = 64

// Check returns the context's error if it is cancelled. It takes a few nanoseconds, so callers use it after every block, and
// every row of the row-by-row path.
func (w *Worker) Check() error {
	w.steps++
	if w.steps%yieldEvery == 0 {
		return w.ctx.Err()
	}
	return w.stopped()
}

// stopped is like Check, but never yields.
func (w *Worker) stopped() error {
	select {
	case <-w.done:
		return w.ctx.Err()
	default:
		return nil
	}
}

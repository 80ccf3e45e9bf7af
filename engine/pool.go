package engine

import (
	"context"
	"errors"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/storage/schema"
)

// Pool is a fixed set of workers, one for each core, that all statements share. The tasks of a statement are
// its shards, or parts of them (split.go). A worker serves the tenant that has had the least of the workers' time since it came, and of its
// statements again the one that has had the least. A task that takes longer than a slice lets others go first (see turn): a light
// statement is answered among heavy ones, no heavy one is put off for ever, and a tenant gains nothing by asking much at once.
//
// Statements that ask the same shards go through them side by side: one that comes begins where the others are
// and ends where it began, so that a shard is read from memory once for all of them. Eight clients get twice the
// answers that way, and none of them waits much longer than the others.
type Pool struct {
	mu      sync.Mutex
	waiting []*job
	wake    sync.Cond
	closed  bool
	done    sync.WaitGroup
	workers int
	elapsed func() time.Duration
	clock   time.Duration // what a tenant that is served fairly has had: those that come begin with it
	tenants map[schema.BaseID]*tenant
	busy    int // tenants that wait
	place   int // the task that was handed out last

	codes nodecodes.Store // of the shards that the workers read
}

// slice is how long a task may keep its worker while other statements wait.
const slice = time.Millisecond

// job is tasks of one statement.
type job struct {
	ctx    context.Context
	cancel context.CancelFunc
	run    func(ctx context.Context, task int) error
	// after is called when a task has ended, or was dropped by attempt. It says whether somebody waited for that.
	after func(task int, err error) (awaited bool)

	// Under the pool's lock.
	tenant *tenant
	next   int           // the next task to hand out
	tasks  int           // those handed in
	round  int           // the tasks of a call of Each, 0 in a task queue
	first  int           // the one that it begins with
	paused []*turn       // tasks that let others go first
	queued bool          // among those that wait
	had    time.Duration // of the workers' time, and its tenant's clock when it came
	usual  time.Duration // what its last task took: what the next is expected to take
}

// batch is the tasks of one call of Each.
type batch struct {
	job

	mu   sync.Mutex
	left int // tasks that have not ended
	err  error
	end  chan struct{}
}

// NewPool starts a pool of workers without a clock: statements take turns by tasks, however long these are.
func NewPool(workers int) *Pool {
	return NewTimedPool(workers, func() time.Duration { return 0 })
}

// NewTimedPool starts a pool of workers. elapsed is a clock that never goes back, wherever it begins.
func NewTimedPool(workers int, elapsed func() time.Duration) *Pool {
	p := &Pool{workers: workers, elapsed: elapsed, tenants: map[schema.BaseID]*tenant{}}
	p.wake.L = &p.mu
	for range workers {
		p.done.Go(p.work)
	}
	return p
}

// ErrPoolClosed is returned by Each after Close.
var ErrPoolClosed = errors.New("the server is stopping")

// Each runs task 0 … tasks-1 on the workers, in any order, and returns when all have ended, with the first error.
// An error or the end of ctx cancels the context of the others and drops tasks that have not begun.
//
// Whoever asks a task's own context for its Err may wait there for other statements: not under a lock that they
// could need. See held.
func (p *Pool) Each(ctx context.Context, tasks int, run func(ctx context.Context, task int) error) error {
	if tasks == 0 {
		return ctx.Err()
	}
	shared := &vector.SharedLookups{Context: ctx}
	defer shared.Release()
	jctx, cancel := context.WithCancel(shared)
	defer cancel()
	b := &batch{left: tasks, end: make(chan struct{})}
	b.job = job{ctx: jctx, cancel: cancel, after: b.after, round: tasks}
	b.run = func(ctx context.Context, task int) error { return run(ctx, (b.first+task)%tasks) }
	if err := p.add(&b.job, tasks); err != nil {
		return err
	}
	select {
	case <-b.end:
	case <-jctx.Done(): // what has not begun needs no worker to end
		b.dropped(p.drop(&b.job))
		<-b.end
	}
	if b.err != nil {
		return b.err
	}
	return ctx.Err()
}

// add hands in n more tasks of a job.
func (p *Pool) add(j *job, n int) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return ErrPoolClosed
	}
	if j.tenant == nil {
		j.tenant = p.tenantOf(j.ctx)
	}
	if j.round > 0 {
		j.first = p.place % j.round
	}
	j.tasks += n
	p.enqueue(j)
	if n == 1 {
		p.wake.Signal()
	} else {
		p.wake.Broadcast()
	}
	return nil
}

// enqueue puts a job among those that wait. What it did not take while it had no tasks is not made up for.
func (p *Pool) enqueue(j *job) {
	if j.queued {
		return
	}
	t := j.tenant
	if t.waiting++; t.waiting == 1 {
		t.had = max(t.had, p.clock)
		p.busy++
	}
	j.queued, j.had = true, max(j.had, t.clock)
	p.waiting = append(p.waiting, j)
}

// drop takes back the tasks of a job that were not handed out and returns how many those are.
func (p *Pool) drop(j *job) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := j.tasks - j.next
	j.next = j.tasks
	p.settle(j)
	return n
}

// settle takes a job from those that wait if nothing of it does.
func (p *Pool) settle(j *job) {
	if j.queued && j.next == j.tasks && len(j.paused) == 0 {
		j.queued = false
		if j.tenant.waiting--; j.tenant.waiting == 0 {
			p.busy--
		}
		at := slices.Index(p.waiting, j)
		p.waiting = slices.Delete(p.waiting, at, at+1)
	}
}

// Close lets the workers finish the tasks that wait and ends them.
func (p *Pool) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.wake.Broadcast()
	p.done.Wait()
}

// Closed says whether Close was called.
func (p *Pool) Closed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.closed
}

// work is a worker. It ends when the pool is closed and nothing is left to do, or when a task that had let others
// go first takes its place.
func (p *Pool) work() {
	for {
		t := p.take()
		if t == nil {
			return
		}
		if t.resume != nil {
			close(t.resume)
			return
		}
		err := t.job.attempt(t)
		over := p.charge(t)
		awaited := t.job.after(t.task, err)
		if over {
			return
		}
		if awaited {
			// Who waited goes first. While there is work the worker would otherwise keep the answer from its core
			// until the runtime interrupts it, which is after 10 ms.
			runtime.Gosched()
		}
	}
}

// take waits for a task and hands it out. It returns nil when the pool is closed and nothing is left to do.
func (p *Pool) take() *turn {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.waiting) == 0 {
		if p.closed {
			return nil
		}
		p.wake.Wait()
	}
	j := p.waiting[0]
	for _, other := range p.waiting[1:] {
		if other.before(j) {
			j = other
		}
	}
	p.clock, j.tenant.clock = max(p.clock, j.tenant.had), max(j.tenant.clock, j.had)
	var t *turn
	if len(j.paused) > 0 {
		t = j.paused[0]
		j.paused = slices.Delete(j.paused, 0, 1)
	} else {
		t = &turn{Context: j.ctx, pool: p, job: j, task: j.next}
		if j.round > 0 {
			p.place = (j.first + j.next) % j.round
		}
		j.next++
	}
	t.begin(j.usual)
	p.settle(j)
	return t
}

// charge counts what a task took since it began, or went on. It says whether the worker is one too many.
func (p *Pool) charge(t *turn) (over bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	t.charge()
	return t.extra
}

// attempt runs a task, unless the statement has failed or was cancelled meanwhile.
// A panic is a bug of ours: it fails the statement, not the server and its other tenants.
func (j *job) attempt(t *turn) (err error) {
	if err := j.ctx.Err(); err != nil {
		return err
	}
	return Guarded(func() error { return j.run(t, t.task) })
}

// Guarded calls f and makes a PanicError of its panic. What evaluates on a goroutine of its own goes through
// it: there is nobody else who would keep the panic from ending the server.
func Guarded(f func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = &answer.PanicError{Cause: cause, Stack: string(debug.Stack())}
		}
	}()
	return f()
}

// after counts a task that ended. The first error stays: later ones are its consequence.
func (b *batch) after(_ int, err error) (last bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err != nil && b.err == nil {
		b.err = err
		b.cancel()
	}
	return b.ended(1)
}

// dropped counts tasks that will not run.
func (b *batch) dropped(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n > 0 && b.err == nil {
		b.err = b.ctx.Err()
	}
	b.ended(n)
}

func (b *batch) ended(n int) (last bool) {
	b.left -= n
	if last = n > 0 && b.left == 0; last {
		close(b.end)
	}
	return last
}

package engine

import (
	"context"
	"slices"
	"time"
)

// turn is a task that has a worker, and the context that the task is run under. Evaluation asks the context for its
// Err once a chunk, or every thousand rows where rows are evaluated one by one: that is where a task that has had
// its slice lets other statements go first. Its goroutine then waits until a worker comes back to it, and another
// one works in its place, so that no more than the pool's workers run at any moment.
type turn struct {
	context.Context // the statement's
	pool            *Pool
	job             *job
	task            int

	since    time.Duration // when it began, or went on
	expected time.Duration // what its job was charged then
	resume   chan struct{} // closed when a worker comes back; nil while it has one
	extra    bool          // it went on without a worker, because its statement has ended
}

// Err is the preemption point: once the task has had its slice, it blocks while other statements run.
func (t *turn) Err() error {
	if err := t.Context.Err(); err != nil || t.pool.elapsed()-t.since < slice {
		return err
	}
	t.pause()
	return t.Context.Err()
}

// pause lets other statements go first if any waits.
func (t *turn) pause() {
	p := t.pool
	resume := make(chan struct{})
	if !p.putOff(t, resume) {
		return
	}
	// The task is queued before its worker is replaced, so that the new worker can choose it again at once.
	p.done.Go(p.work)
	select {
	case <-resume:
	case <-t.Done():
		// A worker may have taken the task in the same moment. It then hands over its place, which must be taken.
		if !p.leave(t) {
			<-resume
		}
	}
	t.resume = nil
}

// putOff puts a task back among those that wait, unless no other statement does.
func (p *Pool) putOff(t *turn, resume chan struct{}) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	t.charge()
	if t.extra || !slices.ContainsFunc(p.waiting, func(j *job) bool { return j != t.job }) {
		t.begin(slice)
		return false
	}
	t.resume = resume
	t.job.paused = append(t.job.paused, t)
	p.enqueue(t.job)
	return true
}

// leave lets a task whose statement has ended go on without a worker: it only cleans up. It reports false if a
// worker has come back to it.
func (p *Pool) leave(t *turn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := slices.Index(t.job.paused, t)
	if at < 0 {
		return false
	}
	t.job.paused = slices.Delete(t.job.paused, at, at+1)
	p.settle(t.job)
	t.extra = true
	t.begin(0)
	return true
}

// begin charges the job what the task is expected to take from now on, so that two workers do not both take its
// statement for the one that has had the least. Under the pool's lock.
func (t *turn) begin(expected time.Duration) {
	t.since, t.expected = t.pool.elapsed(), expected
	t.job.bill(expected)
}

// leastTime is what each task is charged at least: statements take turns where a pool has no clock.
const leastTime = time.Microsecond

// charge corrects that by what it took. Under the pool's lock.
func (t *turn) charge() {
	took := max(t.pool.elapsed()-t.since, leastTime)
	t.job.bill(took - t.expected)
	t.job.usual = min(took, slice)
	t.job.tenant.clock += took / time.Duration(t.job.tenant.waiting+1)
	t.pool.clock += took / time.Duration(t.pool.busy+1)
}

// underLatch returns the context for work under a latch, where a task must not wait for others: a writer who waits for
// the latch would keep them from it.
func underLatch(ctx context.Context) context.Context {
	if t, ok := ctx.(*turn); ok {
		return t.Context
	}
	return ctx
}

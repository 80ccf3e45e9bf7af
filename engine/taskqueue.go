package engine

import (
	"context"
	"sync"

	"github.com/musterdb/muster/engine/exec/vector"
)

// A task queue hands tasks of one statement to the pool's workers one by one, as its owner finds them, where Each
// knows all of them beforehand. It gets one statement's share of the workers' time, however many of its tasks wait.
// A task queue belongs to one goroutine, which must end it.
type taskQueue struct {
	pool    *Pool
	job     *job
	lookups *vector.SharedLookups
	running sync.WaitGroup

	mu    sync.Mutex
	tasks []queuedTask
}

type queuedTask struct {
	run  func(context.Context) error
	done func(error)
}

// taskQueue returns a task queue whose tasks run under a context that ends with ctx or the task queue.
func (p *Pool) taskQueue(ctx context.Context) *taskQueue {
	l := &taskQueue{pool: p, lookups: &vector.SharedLookups{Context: ctx}}
	ctx, cancel := context.WithCancel(l.lookups)
	l.job = &job{ctx: ctx, cancel: cancel, run: l.attempt, after: l.after}
	return l
}

// add has a worker call run. done is told its error, on the worker, also where run was not called because
// the context has ended; after end it may not be called at all.
func (l *taskQueue) add(run func(context.Context) error, done func(error)) error {
	l.mu.Lock()
	l.tasks = append(l.tasks, queuedTask{run, done})
	l.mu.Unlock()
	l.running.Add(1)
	if err := l.pool.add(l.job, 1); err != nil {
		l.running.Done()
		return err
	}
	return nil
}

func (l *taskQueue) task(i int) queuedTask {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.tasks[i]
}

func (l *taskQueue) attempt(ctx context.Context, i int) error { return l.task(i).run(ctx) }

// after tells a task's owner that it has ended, and forgets it.
func (l *taskQueue) after(i int, err error) (awaited bool) {
	l.task(i).done(err)
	l.mu.Lock()
	l.tasks[i] = queuedTask{}
	l.mu.Unlock()
	l.running.Done()
	return true
}

// end cancels what runs, drops what has not begun, and returns when no worker is in a task of the task queue.
func (l *taskQueue) end() {
	l.job.cancel()
	for range l.pool.drop(l.job) {
		l.running.Done()
	}
	l.running.Wait()
	l.lookups.Release()
}

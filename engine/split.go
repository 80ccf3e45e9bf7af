package engine

import (
	"context"
	"iter"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
)

// A task is a shard, unless that would leave workers idle. A large shard is then split by its chunks. Its parts are ordinary tasks of the
// statement, so they are billed and preempted as any other, and none waits for another to end.

// shardTask is a shard, or one of its parts.
type shardTask struct {
	shard       *Shard
	part, parts int
	split       *splitShard // nil for a whole shard
}

// splitShard is what the parts of a shard share. They read one state of it, through one program.
type splitShard struct {
	open    sync.Once
	pin     *Pin
	program any
	err     error

	unfinished atomic.Int32 // parts
	claimed    atomic.Int32 // chunks
}

type shardTasks []shardTask

// minPartChunks is how many chunks repay a pin and the waking of a worker, even for a count.
const minPartChunks = 2

// splitShards returns the tasks of a plan for so many workers. They must be released.
func splitShards(shards []*Shard, q *plan.Query, workers int) shardTasks {
	tasks := make(shardTasks, 0, len(shards))
	for _, s := range shards {
		task := shardTask{shard: s, parts: partsOf(s, q, len(shards), workers)}
		if task.parts > 1 {
			task.split = &splitShard{}
			task.split.unfinished.Store(int32(task.parts))
		}
		for ; task.part < task.parts; task.part++ {
			tasks = append(tasks, task)
		}
	}
	return tasks
}

// partsOf returns into how many parts one of so many shards is split.
func partsOf(s *Shard, q *plan.Query, shards, workers int) int {
	if shards%workers == 0 || shards >= 2*workers {
		return 1
	}
	if _, namesContacts := q.Asks(); namesContacts { // these are found by the key index, which a pin lacks
		return 1
	}
	chunks := 0
	_ = s.Read(func(v *storage.View) error { // the task meets the error again
		chunks = v.Chunks()
		return nil
	})
	return max(1, min(chunks/minPartChunks, workers, (2*workers+shards-1)/shards))
}

// release lets go of the pins whose parts were dropped. No task may be running.
func (tasks shardTasks) release() {
	for _, t := range tasks {
		if t.split != nil && t.split.unfinished.Swap(0) > 0 {
			t.split.unpin()
		}
	}
}

func (s *splitShard) unpin() {
	if s.pin != nil {
		s.pin.Release()
	}
}

// answerTask is answer for a task. The program is that of the whole shard.
func (a asked[P]) answerTask(ctx context.Context, t shardTask, f func(context.Context, P) error) error {
	if t.split == nil {
		return a.answer(ctx, t.shard, f)
	}
	return a.pinnedTask(t, func(p P) error { return f(ctx, p) })
}

// pinnedTask is the same for pinned.
func (a asked[P]) pinnedTask(t shardTask, f func(P) error) error {
	s := t.split
	if s == nil {
		return a.pinned(t.shard, f)
	}
	defer func() {
		if s.unfinished.Add(-1) == 0 {
			s.unpin()
		}
	}()
	s.open.Do(func() {
		s.err = Guarded(func() (err error) {
			s.pin, err = t.shard.pinForStatement()
			if err == nil {
				s.program, err = a.compile(a.plan, a.schema, s.pin.View(), s.pin.known, s.pin.leaves)
			}
			return err
		})
	})
	if s.err != nil {
		return s.err
	}
	return f(s.program.(P))
}

// chunks yields those of a shard's chunks that no other part has claimed. So a worker that begins late takes fewer.
func (t shardTask) chunks(all int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for chunk := 0; ; chunk++ {
			if t.split != nil {
				chunk = int(t.split.claimed.Add(1)) - 1
			}
			if chunk >= all || !yield(chunk) {
				return
			}
		}
	}
}

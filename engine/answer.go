package engine

import (
	"context"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/engine/exec/rows"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Count returns how many rows of the shards satisfy a plan's condition, which the pool's workers find out. What the
// shards have in common is compiled once.
func Count(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema) (total uint64, err error) {
	refreshCodes(ctx, pool, shards, q, sch)
	a := asked[*eval.Program]{q, sch, new(eval.Common).Compile}
	var sum atomic.Uint64
	tasks := splitShards(shards, q, pool.workers)
	defer tasks.release()
	err = pool.Each(ctx, len(tasks), func(ctx context.Context, i int) error {
		n, err := tasks[i].count(ctx, a)
		sum.Add(n)
		return err
	})
	return sum.Load(), err
}

// Count returns how many rows of the shard satisfy the plan's condition.
func (s *Shard) Count(ctx context.Context, q *plan.Query, sch *schema.Schema) (n uint64, err error) {
	return shardTask{shard: s}.count(ctx, asked[*eval.Program]{q, sch, eval.CompileWithCache})
}

func (t shardTask) count(ctx context.Context, a asked[*eval.Program]) (total uint64, err error) {
	err = a.answerTask(ctx, t, func(ctx context.Context, p *eval.Program) error {
		total, err = p.CountChunks(ctx, t.chunks(p.Chunks()))
		return err
	})
	return total, err
}

// Select hands the shard's rows of a plan to emit, which may be slow: the shard is pinned meanwhile,
// except for a plan that asks for one contact by its id, whose row is copied under the latch.
func (s *Shard) Select(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	a := asked[*rows.Program]{q, sch, rows.Compile}
	if !AsksForOne(q) {
		return a.pinned(s, func(p *rows.Program) error { return p.Select(ctx, emit) })
	}
	var copied []arrow.Record
	defer func() {
		for _, r := range copied {
			r.Release()
		}
	}()
	err := s.Read(func(v *storage.View) error {
		return a.compiled(v, s.known, s.leaves, func(p *rows.Program) error {
			return p.Select(underLatch(ctx), func(r arrow.Record) error {
				r.Retain()
				copied = append(copied, r)
				return nil
			})
		})
	})
	for _, r := range copied {
		if err == nil {
			err = emit(r)
		}
	}
	return err
}

// SelectIntegerIDs is Select for an unordered plan over contacts whose first item is the id. That column is an INT if the shard keeps
// all its ids as integers, which spares printing them. The last record comes without the pin, for which a write of its rows would
// have to copy their chunks. Nothing that is read from a record may be kept beyond its release.
func (s *Shard) SelectIntegerIDs(ctx context.Context, q *plan.Query, sch *schema.Schema, emit func(arrow.Record) error) error {
	if AsksForOne(q) {
		return s.Select(ctx, q, sch, emit)
	}
	a := asked[*rows.Program]{q, sch, rows.CompileIntegerIDs}
	var held arrow.Record // is handed over when the next one comes, or the pin has gone
	hold := func(rec arrow.Record) {
		if held != nil {
			held.Release()
		}
		held = rec
	}
	defer hold(nil)
	err := a.pinned(s, func(p *rows.Program) error {
		return p.Select(ctx, func(rec arrow.Record) (err error) {
			if held != nil {
				err = emit(held)
			}
			rec.Retain()
			hold(rec)
			return err
		})
	})
	if err != nil || held == nil {
		return err
	}
	return answer.Failure(emit(held))
}

// Ranked hands the rows that each shard has of an ordered plan to emit, as Select does, from the pool's workers. The shards share
// the bound of a limit, so together they may hand over fewer rows than each would alone.
func Ranked(ctx context.Context, pool *Pool, shards []*Shard, q *plan.Query, sch *schema.Schema, emit func(shard int, rec arrow.Record) error) error {
	refreshCodes(ctx, pool, shards, q, sch)
	a, bound := asked[*rows.Program]{q, sch, new(rows.Common).Compile}, &order.Bound{}
	page := rows.PageOf(q, func(bytes int64) bool {
		memory, isLimited := reserve.From(ctx).(SpareMemory)
		return !isLimited || memory.Spare(bytes)
	})
	return pool.Each(ctx, len(shards), func(ctx context.Context, i int) error {
		add := func(rec arrow.Record) error { return emit(i, rec) }
		if AsksForOne(q) {
			return shards[i].Select(ctx, q, sch, add)
		}
		return a.pinned(shards[i], func(p *rows.Program) error {
			if page != nil {
				return p.RankPage(ctx, page, shards[i].idOrder(), bound, add)
			}
			return p.Rank(ctx, bound, add)
		})
	})
}

// program is a plan that eval, rows or grouped has compiled.
type program interface{ MayTakeLong() bool }

// asked is a plan, and what compiles it for a shard.
type asked[P program] struct {
	plan    *plan.Query
	schema  *schema.Schema
	compile func(*plan.Query, *schema.Schema, *storage.View, eval.Known, *cache.Set) (P, error)
}

// compiled compiles the plan for a view and calls f with the program, which is valid as long as the view.
func (a asked[P]) compiled(v *storage.View, known eval.Known, leaves *cache.Set, f func(P) error) error {
	p, err := a.compile(a.plan, a.schema, v, known, leaves)
	if err != nil {
		return err
	}
	return f(p)
}

// shortChunks is the most chunks that are evaluated in one hold of the latch: a millisecond or two.
const shortChunks = 16

// answer evaluates a plan in one hold of the latch if it is short, else through a pin, where it may let other
// statements go first.
func (a asked[P]) answer(ctx context.Context, s *Shard, f func(context.Context, P) error) error {
	short := false
	err := s.Read(func(v *storage.View) error {
		if v.Chunks() > shortChunks {
			return nil
		}
		return a.compiled(v, s.known, s.leaves, func(p P) error {
			if short = !p.MayTakeLong(); short {
				return f(underLatch(ctx), p)
			}
			return nil
		})
	})
	if err != nil || short {
		return err
	}
	return a.pinned(s, func(p P) error { return f(ctx, p) })
}

func (a asked[P]) pinned(s *Shard, f func(P) error) error {
	pin, err := s.pinForStatement()
	if err != nil {
		return err
	}
	defer pin.Release()
	return a.compiled(pin.View(), pin.known, pin.leaves, f)
}

// AsksForOne says whether a plan is about one contact at most, by its id.
func AsksForOne(q *plan.Query) bool {
	ids, ok := q.Asks()
	return ok && len(ids) <= 1
}

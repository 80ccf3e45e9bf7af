package engine

import (
	"context"
	"errors"
	"maps"
	"sync"
	"testing"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

func TestALargeShardIsSplit(t *testing.T) {
	const contacts, workers = 3*kernel.Rows + 100, 2
	s, sch := streamShard(t, "1", contacts, ""), streamSchema()
	shards := []*Shard{s}
	pool := NewPool(workers)
	defer pool.Close()
	count := &plan.Query{Clock: 1000, Limit: -1, Count: true, Where: younger(3)}
	want := map[int64]uint64{}
	for i := range int64(contacts) {
		if i%97 < 3 {
			want[i%97]++
		}
	}

	t.Run("each contact counts once", func(t *testing.T) {
		if got, err := Count(t.Context(), pool, shards, count, sch); err != nil || got != want[0]+want[1]+want[2] {
			t.Errorf("counted %d of %v: %v", got, want, err)
		}
		integer := plan.Of(schema.KindInt)
		grouped := &plan.Query{
			Clock: 1000, Limit: -1, Where: younger(3), Grouped: true,
			Group: []plan.Expr{&plan.Attr{ID: streamAge, T: integer}}, Totals: []plan.Total{{Fn: plan.TotalRows, T: integer}},
		}
		table, err := GroupTable(t.Context(), pool, shards, grouped, sch)
		if err != nil {
			t.Fatal(err)
		}
		got := map[int64]uint64{}
		for slot, rows := range table.Counts(0) {
			age, _ := table.Value(0, int32(slot))
			got[int64(age.Num.Float64())] = rows
		}
		if !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})

	a := asked[*eval.Program]{count, sch, eval.CompileWithCache}
	t.Run("parts run at once on one pin", func(t *testing.T) {
		tasks := splitShards(shards, count, workers)
		defer tasks.release()
		if len(tasks) != workers {
			t.Fatalf("%d tasks", len(tasks))
		}
		var begun sync.WaitGroup
		begun.Add(workers)
		var programs [workers]*eval.Program
		err := pool.Each(t.Context(), workers, func(_ context.Context, i int) error {
			return a.pinnedTask(tasks[i], func(p *eval.Program) error {
				programs[i] = p
				begun.Done()
				begun.Wait()
				return nil
			})
		})
		if pins := s.st.Stats().Pins; err != nil || programs[0] != programs[1] || pins != 0 {
			t.Errorf("the programs are %v, and %d pins are left: %v", programs, pins, err)
		}
	})

	t.Run("a dropped part leaves no pin", func(t *testing.T) {
		tasks := splitShards(shards, count, workers)
		a.pinnedTask(tasks[0], func(*eval.Program) error { return errors.New("the other part is dropped") })
		tasks.release()
		if pins := s.st.Stats().Pins; pins != 0 {
			t.Errorf("%d pins are left", pins)
		}
	})
}

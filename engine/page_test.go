package engine

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// idsOfPage merges the ids that the shards give for a plan whose first item is the id.
func idsOfPage(t *testing.T, pool *Pool, shards []*Shard, q *plan.Query) (ids []string) {
	var mu sync.Mutex
	err := Ranked(t.Context(), pool, shards, q, streamSchema(), func(_ int, rec arrow.Record) error {
		mu.Lock()
		defer mu.Unlock()
		for row := range int(rec.NumRows()) {
			ids = append(ids, strings.Clone(rec.Column(0).ValueStr(row)))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(ids)
	if q.Order[len(q.Order)-1].Desc {
		slices.Reverse(ids)
	}
	return ids[:min(len(ids), int(q.Limit))]
}

func TestPagesByIDBetweenWrites(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	pool := timedPool(2)
	defer pool.Close()
	prefixes, sizes := []string{"1", "15c"}, []int{70_000, 3000}
	shards := []*Shard{streamShard(t, prefixes[0], sizes[0], "a"), streamShard(t, prefixes[1], sizes[1], "a")}
	id := &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)}
	for range 150 {
		at := r.IntN(2)
		someID := func() string { return fmt.Sprint(prefixes[at], r.IntN(sizes[at]*3/2)) }
		var deleted change.Delete
		var added change.Upsert
		for range 1 + r.IntN(60) {
			deleted.IDs.AppendString(someID())
			added.IDs.AppendString(someID())
		}
		for _, part := range []change.Part{&deleted, &change.Maintain{}, &added} {
			if _, err := shards[at].Apply(&change.Change{Parts: []change.Part{part}}, 1); err != nil {
				t.Fatal(err)
			}
		}

		var terms []plan.Expr
		if r.IntN(2) == 0 {
			terms = append(terms, younger([]int64{0, 1, 20, 60}[r.IntN(4)]))
		}
		for range r.IntN(3) {
			end := &plan.Cmp{Op: []plan.CmpOp{plan.Gt, plan.Ge, plan.Lt, plan.Le}[r.IntN(4)], X: id, Y: plan.TextConst(someID())}
			if r.IntN(3) == 0 {
				end.X, end.Y = end.Y, end.X
			}
			terms = append(terms, end)
		}
		q := streamPlan([]int64{1, 30, 1000}[r.IntN(3)], plan.Conjunction(terms))
		if r.IntN(3) == 0 {
			q.Order = []plan.Order{{Item: len(q.Items), Desc: true}}
			q.Items = append(q.Items, plan.Item{X: &plan.IsNull{X: id}})
		}
		q.Order = append(q.Order, plan.Order{Desc: r.IntN(2) == 0})
		var want []string
		fastpath.Without([]fastpath.Path{fastpath.IDOrder}, func() { want = idsOfPage(t, pool, shards, q) })
		if got := idsOfPage(t, pool, shards, q); !slices.Equal(got, want) {
			t.Fatalf("order %v, limit %d: got %v, want %v", q.Order, q.Limit, got, want)
		}
	}
	for _, s := range shards {
		built := s.IndexBytes()
		s.DropIndexes()
		if built == 0 || s.IndexBytes() != 0 {
			t.Errorf("the order had %d bytes, and has %d after its eviction", built, s.IndexBytes())
		}
	}
}

package boundary_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/population"
	"github.com/musterdb/muster/engine/incremental/boundary"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// base is one shard of contacts with the attribute n.
type base struct {
	*enginetest.Base
	t *testing.T
}

func newBase(t *testing.T) base {
	sch := schema.New(1, "shop", schema.BaseOptions{Spread: 1})
	sch.Attrs, sch.NextAttr = append(sch.Attrs, schema.Attribute{ID: 16, Name: "n", Type: schema.Type{Kind: schema.KindInt}}), 17
	b := base{enginetest.NewAfresh(1, 64), t}
	t.Cleanup(b.Close)
	must(t, b.SetSchema(sch))
	return b
}

func (b base) add(values ...int64) {
	for _, n := range values {
		must(b.t, b.Upsert(fmt.Sprint("c", n), 1, map[schema.AttrID]oracle.Op{16: {Kind: oracle.OpSet, Value: schema.Value{Kind: schema.KindInt, I: n}}}))
	}
	must(b.t, b.Flush())
}

func (b base) bound(condition string) *plan.Query {
	stmt, err := parse.Statement("COUNT " + condition)
	must(b.t, err)
	q, err := bind.Query(stmt, b.Schema(), bind.Options{Clock: 1})
	must(b.t, err)
	return q
}

func (b base) find(condition string) []byte {
	pool := engine.NewPool(1)
	defer pool.Close()
	all := population.Base{Schema: b.Schema(), Views: []*storage.View{b.Shards()[0].OwnView()}, Pool: pool, Budget: answer.DefaultBudget}
	encoded, err := boundary.Find(b.t.Context(), all, b.bound(condition))
	must(b.t, err)
	return encoded
}

func (b base) count(condition string, set *boundary.Set) uint64 {
	q := b.bound(condition)
	where, err := set.Substitute(q)
	must(b.t, err)
	q.Where, q.Relatives = where, nil
	n, err := b.Shards()[0].Count(b.t.Context(), q, b.Schema())
	must(b.t, err)
	return n
}

// TestBoundariesStayWhereTheyWereFound holds that later contacts are measured against a boundary and do not move it.
func TestBoundariesStayWhereTheyWereFound(t *testing.T) {
	for condition, want := range map[string][2]uint64{
		"IN TOP 1 BY n":                {1, 3},
		"IN TOP 50 PERCENT BY n":       {2, 5},
		"IN BOTTOM 2 BY n":             {2, 3},
		"n > POPULATION(avg, n)":       {2, 6},
		"n > 20 AND NOT IN TOP 1 BY n": {1, 3},
	} {
		b := newBase(t)
		b.add(10, 20, 30, 40)
		set, err := boundary.Decode(b.find(condition))
		must(t, err)
		before := b.count(condition, set)
		b.add(5, 27, 35, 50, 60)
		if got := [2]uint64{before, b.count(condition, set)}; got != want {
			t.Errorf("%s: %d members before and after, want %d", condition, got, want)
		}
	}
}

func TestBoundariesThatDoNotFitAreRefused(t *testing.T) {
	b := newBase(t)
	b.add(10, 20)
	encoded := b.find("IN TOP 1 BY n")
	for n := range encoded {
		if _, err := boundary.Decode(encoded[:n]); err == nil {
			t.Errorf("the first %d of %d bytes are read", n, len(encoded))
		}
	}
	set, err := boundary.Decode(encoded)
	must(t, err)
	for _, other := range []string{"n > 1", "IN TOP 1 BY id", "n > POPULATION(avg, n)"} {
		if _, err := set.Substitute(b.bound(other)); !errors.Is(err, boundary.ErrMismatch) {
			t.Errorf("%s: %v", other, err)
		}
	}
}

package enginetest_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// runner returns a function that runs a SELECT in all shards, as a node does, and drops its result.
func (w *textWorld) runner(statement string, clock int64) func() {
	stmt, err := parse.Statement(statement)
	if err != nil {
		w.t.Fatal(err)
	}
	if err := w.base.Flush(); err != nil {
		w.t.Fatal(err)
	}
	ctx, shards, sch := w.t.Context(), w.base.Shards(), w.base.Schema()
	q, err := bind.Query(stmt, sch, bind.Options{Clock: clock})
	if err != nil {
		w.t.Fatal(err)
	}
	pool := engine.NewPool(2)
	w.t.Cleanup(pool.Close)
	return func() {
		var err error
		switch {
		case q.Grouped:
			_, err = engine.GroupTable(ctx, pool, shards, q, sch)
		case len(q.Order) > 0:
			err = engine.Ranked(ctx, pool, shards, q, sch, func(int, arrow.Record) error { return nil })
		default:
			err = engine.Records(ctx, pool, shards, q, sch, func(arrow.Record) error { return nil })
		}
		if err != nil {
			w.t.Fatal(statement, err)
		}
	}
}

func sharesProgram(run func()) bool {
	return slices.Contains(fastpath.Without(nil, run), fastpath.SharedProgram)
}

// TestSmallShardsCompileASelectOnce counts allocations. With so few rows, the compiler makes most of them.
func TestSmallShardsCompileASelectOnce(t *testing.T) {
	w := newVisits(t, 16, 64)
	const before = "last(visit[n > 2] WITHIN 7d BEFORE last(visit[n < 5]).time).page"
	for _, statement := range []string{
		"SELECT id, " + before + " FROM contacts",
		"SELECT id, " + before + " FROM contacts ORDER BY 2, 1 LIMIT 5",
		"SELECT " + before + ", count(*) FROM contacts GROUP BY 1",
		"SELECT last(visit[n > 2 AND page <> v.page] WITHIN 7d BEFORE v.time).page, count(*) FROM visit v WHERE n > 0 GROUP BY 1",
	} {
		w.judge(statement)
		run := w.runner(statement, w.now)
		once := testing.AllocsPerRun(5, run)
		var each float64
		fastpath.Without([]fastpath.Path{fastpath.SharedProgram}, func() { each = testing.AllocsPerRun(5, run) })
		if t.Logf("%.0f allocations instead of %.0f", once, each); once > each/2 {
			t.Errorf("%s: sharing the program saves less than half of the allocations", statement)
		}
	}
}

func TestWhatIsCompiledForEachShard(t *testing.T) {
	const statement = "SELECT upper(page), count(*) FROM visit GROUP BY 1"
	w := newVisits(t, 4, 20)
	if !sharesProgram(w.runner(statement, w.now)) {
		t.Fatal("small shards do not share a program")
	}
	if sharesProgram(w.runner(statement, -1)) {
		t.Error("a scan of events before 1970 is shared")
	}

	props := map[schema.PropID]schema.Value{schema.FirstPropID + 2: {Kind: schema.KindInt, I: 1}}
	for i := range int64(4 * 75_000) {
		if err := w.base.Track(oracle.Event{Type: "visit", Contact: fmt.Sprint("c", i%4000), TimeMS: w.now - i, Props: props}, w.now); err != nil {
			t.Fatal(err)
		}
	}
	if sharesProgram(w.runner(statement, w.now)) {
		t.Error("large shards share a program")
	}
	if !sharesProgram(func() { _, _ = w.base.Eval("COUNT DID visit[n = 1]", w.now) }) {
		t.Error("large shards do not share a condition on contacts")
	}
}

// TestSharedProgramSkipsOnlyShardsThatLackAText searches for sessions, each of which is in one shard's dictionary.
func TestSharedProgramSkipsOnlyShardsThatLackAText(t *testing.T) {
	w := newVisits(t, 4, 1600)
	for contact := range 12 {
		w.visit(contact, fmt.Sprint("wanted ", contact), "/", 1)
	}
	for contact := range 12 {
		w.judge(fmt.Sprintf("SELECT contact, page FROM visit WHERE sid = 'wanted %d'", contact))
	}
}

// TestShardsThatGroupDifferentlyShareAProgram gives one shard a range of numbers that is too wide for an encoder. That shard needs
// vectors which the others do not. It comes first for some contacts, and later for others.
func TestShardsThatGroupDifferentlyShareAProgram(t *testing.T) {
	for contact := range 12 {
		w := newVisits(t, 4, 40)
		w.visit(contact, "wide", "/", 1<<40)
		w.judge("SELECT n, count(*), sum(length(page)) FROM visit GROUP BY 1",
			"SELECT n % 7, n > 3, count(DISTINCT n % 5), count(*) FILTER (WHERE page > '/p/5') FROM visit GROUP BY 1, 2")
	}
}

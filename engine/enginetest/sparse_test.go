package enginetest_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestMostlyEmptyAttributes is TestDifferential and TestSelects on bases in which most chunks of attributes are sparse.
func TestMostlyEmptyAttributes(t *testing.T) {
	differential(t, 2, func(seed uint64, statements int) *scenario {
		r := rand.New(rand.NewPCG(seed, 0x737061727365))
		run := random.New(seed, random.Size{Contacts: 400, Writes: 2000, Large: 10, MostlyEmpty: true})
		sc := makeScenario(r, run, statements/2)
		sc.spread = min(sc.spread, 4)
		for range statements / 2 {
			sc.statements = append(sc.statements, run.Select())
		}
		return sc
	})
}

// sparseStatements read several sparse attributes at once, by each way that the evaluator has to a chunk.
var sparseStatements = []string{
	"COUNT n > 40 OR email CONTAINS '77@' OR (plan IN ('p1', 'p2') AND n IS NULL)",
	"COUNT n + m > 50",
	"COUNT DID view WITHIN 1h AND n < 90 AND plan <> 'p3'",
	"SELECT domain(email), plan, count(*), sum(n), max(m) FROM contacts GROUP BY 1, 2",
	"SELECT id, email, plan, n, m FROM contacts WHERE n IS NOT NULL OR email IS NOT NULL",
	"SELECT id, email FROM contacts WHERE email IS NOT NULL ORDER BY email DESC LIMIT 30",
	"SELECT contact.plan, count(*), sum(contact.n) FROM view GROUP BY 1",
	"COUNT ANY OF SAME email (n > 5)",
}

// TestSparseInTwoChunks has a worker go from one sparse chunk to the next, with plain texts in both.
func TestSparseInTwoChunks(t *testing.T) {
	if testing.Short() {
		t.Skip("the oracle takes seconds for so many contacts")
	}
	w := &textWorld{t: t, rng: rand.New(rand.NewPCG(testseed.Draw(t), 0)), oracle: &script.Oracle{}, base: enginetest.NewAfresh(1, 300), now: 1_800_000_000_000}
	defer w.base.Close()
	const email, plan, n, m = schema.FirstAttrID, schema.FirstAttrID + 1, schema.FirstAttrID + 2, schema.FirstAttrID + 3
	text, integer := schema.Type{Kind: schema.KindText}, schema.Type{Kind: schema.KindInt}
	sch := schema.New(1, "shop", schema.BaseOptions{})
	sch.Attrs = []schema.Attribute{{ID: email, Name: "email", Type: text}, {ID: plan, Name: "plan", Type: text}, {ID: n, Name: "n", Type: integer}, {ID: m, Name: "m", Type: integer}}
	sch.Events = []schema.EventType{{ID: 1, Name: "view"}}
	sch.NextAttr, sch.NextEvent = m+1, 2
	w.both(func(target oracle.Target) error { return target.SetSchema(sch) })

	for i := range schema.ChunkRows + 3000 {
		set := map[schema.AttrID]oracle.Op{}
		if i <= column.DictMin+300 || w.rng.IntN(50) == 0 { // the first ones fill the dictionary
			set[email] = oracle.Op{Value: schema.Value{Kind: schema.KindText, S: fmt.Sprintf("u%d@d%d.example", i, w.rng.IntN(5))}}
		}
		if w.rng.IntN(20) == 0 {
			set[plan] = oracle.Op{Value: schema.Value{Kind: schema.KindText, S: fmt.Sprint("p", w.rng.IntN(6))}}
		}
		for _, attr := range []schema.AttrID{n, m} {
			if w.rng.IntN(12) == 0 {
				set[attr] = oracle.Op{Value: schema.Value{Kind: schema.KindInt, I: w.rng.Int64N(100)}}
			}
		}
		w.both(func(target oracle.Target) error { return target.Upsert(fmt.Sprint(i), w.now, set) })
	}
	for range 900 {
		view := oracle.Event{Type: "view", Contact: fmt.Sprint(w.rng.IntN(schema.ChunkRows + 3000)), TimeMS: w.now}
		w.both(func(target oracle.Target) error { return target.Track(view, w.now) })
	}
	for _, statement := range sparseStatements {
		got, err := w.base.Eval(statement, w.now)
		if verdict, err := enginetest.Judge(w.oracle, statement, w.now, got, err); verdict != enginetest.Same {
			t.Errorf("%s: verdict %d, %v", statement, verdict, err)
		}
	}
	err := w.base.Shards()[0].Read(func(v *storage.View) error {
		for chunk := range 2 {
			if c := v.AttrChunk(email, chunk); !c.Sparse() || c.Values().Enc() != column.Plain || !v.AttrChunk(n, chunk).Sparse() {
				return fmt.Errorf("chunk %d has not the layouts that are to be tested", chunk)
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

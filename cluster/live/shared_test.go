package live_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestManySegmentsOverFewAttributes has what a walk seldom has: dozens of segments that share attributes, texts and measures, and
// writes of more contacts than a batch takes.
func TestManySegmentsOverFewAttributes(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	for name, c := range map[string]struct{ contacts, rows, writes int }{"single rows": {4, 1, 300}, "batches": {90, 130, 24}} {
		t.Run(name, func(t *testing.T) {
			seed := testseed.Draw(t)
			rng := rand.New(rand.NewPCG(seed, 0))
			b := baseWithManySegments(t, rng)
			for range c.writes {
				var ops []random.Op
				for kind := rng.IntN(4); len(ops) < c.rows; {
					ops = append(ops, b.sharedWrite(rng, fmt.Sprint(rng.IntN(c.contacts)), kind))
				}
				b.apply(ops...)
				b.setClock(b.now + rng.Int64N(3))
				b.rest(b.leader)
			}
			if b.transitions < 300 {
				t.Errorf("only %d transitions", b.transitions)
			}
		})
	}
}

func baseWithManySegments(t *testing.T, rng *rand.Rand) *base {
	b, sch := newBase(t, 20_000*day, 1000, 0), numberedSchema(2)
	b.joins = true
	for _, a := range []schema.Attribute{
		{Name: "city", Type: schema.Type{Kind: schema.KindText}}, {Name: "seen", Type: schema.Type{Kind: schema.KindTimestamp}},
		{Name: "tags", Type: schema.Type{Kind: schema.KindSet}},
	} {
		a.ID = sch.NextAttr
		sch.Attrs = append(sch.Attrs, a)
		sch.NextAttr++
	}
	b.publish(sch)
	for i := range 90 {
		var terms []string
		for _, form := range []string{
			"n ? #", pick(rng, "city ? 'c#'", "city IN ('c#', 'c1')", "tags HAS "+pick(rng, "ANY", "ALL", "NONE")+" ('c#', 'c1')"), "seen ? now() - 1#ms",
			pick(rng, "count(e0 WITHIN 20ms) ? #", "count(e1[n > 1] WITHIN 1#ms) ? #", "recency(e0) ? #ms", "sum(e0.n WITHIN 30ms) / count(e1 WITHIN 30ms) ? #.5",
				"n / sum(e1.n WITHIN 20ms) ? #", "DID e1 WITHIN 1#ms OR n ? #", "DID SEQUENCE (e0 THEN NOT e1[n = #] WITHIN 2ms) WITHIN 5ms"),
		} {
			filled := strings.NewReplacer("?", pick(rng, "=", "<>", "<>", "<", "<=", ">", ">="), "#", fmt.Sprint(rng.IntN(4))).Replace(form)
			terms = append(terms, pick(rng, "("+filled+")", "NOT ("+filled+")", "TRUE"))
		}
		must(t, b.define(segmentName(i), strings.Join(terms, " AND "), minute))
	}
	return b
}

// sharedWrite sets an attribute (kind 0), adds an event (1 and 2), or does either or a deletion (3).
func (b *base) sharedWrite(rng *rand.Rand, id string, kind int) random.Op {
	n := schema.Value{Kind: schema.KindInt, I: rng.Int64N(6) - 1}
	switch {
	case kind == 3 && rng.IntN(12) == 0:
		return random.Op{Kind: random.Delete, NowMS: b.now, ID: id}
	case kind == 0, kind == 3 && rng.IntN(2) == 0:
		values := []schema.Value{
			n, {Kind: schema.KindText, S: fmt.Sprint("c", n.I)}, {Kind: schema.KindTimestamp, I: b.now - rng.Int64N(12)},
			{Kind: schema.KindSet, Set: []string{"c0", "c1", "c2", "c3"}[rng.IntN(3):][:rng.IntN(3)]},
		}
		k := rng.IntN(len(values))
		return random.Op{Kind: random.Upsert, NowMS: b.now, ID: id, Set: map[schema.AttrID]oracle.Op{b.schema.Attrs[k].ID: {Value: values[k]}}}
	}
	ev := &b.schema.Events[rng.IntN(2)]
	props := map[schema.PropID]schema.Value{ev.Props[0].ID: n}
	return random.Op{Kind: random.Track, NowMS: b.now, Event: oracle.Event{Type: ev.Name, Contact: id, TimeMS: b.now + 1 - rng.Int64N(5), Props: props}}
}

package live_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/oracle"
	"github.com/musterdb/muster/engine/oracle/random"
	"github.com/musterdb/muster/storage/schema"
)

// TestManySegmentsOverFewAttributes has what a walk seldom has: dozens of requirements of one attribute, and of thresholds of one
// number, which the derivation tests together.
func TestManySegmentsOverFewAttributes(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	b, sch := newBase(t, 20_000*day, 1, 0), numberedSchema(2)
	for _, a := range []schema.Attribute{{Name: "city", Type: schema.Type{Kind: schema.KindText}}, {Name: "seen", Type: schema.Type{Kind: schema.KindTimestamp}}} {
		a.ID = sch.NextAttr
		sch.Attrs = append(sch.Attrs, a)
		sch.NextAttr++
	}
	b.publish(sch)
	for i := range 90 {
		var terms []string
		for _, form := range []string{
			"n ? #", "city ? 'c#'", "seen ? now() - 1#ms",
			pick(rng, "count(e0 WITHIN 20ms) ? #", "sum(e0.n WITHIN 30ms) / count(e1 WITHIN 30ms) ? #.5", "n / sum(e1.n WITHIN 20ms) ? #", "DID e1 WITHIN 1#ms OR n ? #"),
		} {
			filled := strings.NewReplacer("?", pick(rng, "=", "<>", "<>", "<", "<=", ">", ">="), "#", fmt.Sprint(rng.IntN(4))).Replace(form)
			terms = append(terms, pick(rng, "("+filled+")", "NOT ("+filled+")", "TRUE"))
		}
		must(t, b.define(segmentName(i), strings.Join(terms, " AND "), minute))
	}
	for range 300 {
		id, n := fmt.Sprint(rng.IntN(4)), schema.Value{Kind: schema.KindInt, I: rng.Int64N(6) - 1}
		values := []schema.Value{n, {Kind: schema.KindText, S: fmt.Sprint("c", n.I)}, {Kind: schema.KindTimestamp, I: b.now - rng.Int64N(12)}}
		switch k, ev := rng.IntN(len(values)), &sch.Events[rng.IntN(2)]; {
		case rng.IntN(50) == 0:
			b.apply(random.Op{Kind: random.Delete, NowMS: b.now, ID: id})
		case rng.IntN(2) == 0:
			b.apply(random.Op{Kind: random.Upsert, NowMS: b.now, ID: id, Set: map[schema.AttrID]oracle.Op{sch.Attrs[k].ID: {Value: values[k]}}})
		default:
			props := map[schema.PropID]schema.Value{ev.Props[0].ID: n}
			b.apply(random.Op{Kind: random.Track, NowMS: b.now, Event: oracle.Event{Type: ev.Name, Contact: id, TimeMS: b.now, Props: props}})
		}
		b.setClock(b.now + rng.Int64N(2))
		b.rest(b.leader)
	}
	if b.transitions < 300 {
		t.Errorf("only %d transitions", b.transitions)
	}
}

package incremental_test

import (
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// The events of shopSchema.
const (
	view schema.EventID = 1 + iota
	cart
	buy
)

var text = schema.Type{Kind: schema.KindText}

// shopSchema has the attribute age, and three types of events with a sku and an amount.
func shopSchema() *schema.Schema {
	sch := schema.New(1, "shop", schema.BaseOptions{Spread: 1})
	sch.Attrs, sch.NextAttr = append(sch.Attrs, schema.Attribute{ID: 16, Name: "age", Type: integer}), 17
	for _, name := range []string{"view", "cart", "buy"} {
		et := schema.EventType{ID: sch.NextEvent, Name: name}
		script.AddProperty(sch, &et, "sku", text)
		script.AddProperty(sch, &et, "amount", integer)
		sch.Events, sch.NextEvent = append(sch.Events, et), sch.NextEvent+1
	}
	return sch
}

// shop is a tracked shard in virtual time.
type shop struct {
	testing.TB
	*incremental.Tracker
	shard    *engine.Shard
	schema   *schema.Schema
	rng      *rand.Rand
	contacts int
	moves    int
}

func (s *shop) Add(c *transition.Contact) { s.moves += len(c.Moves) }

func newShop(t testing.TB, contacts int, conditions ...string) *shop {
	alloc := slab.New()
	s := &shop{TB: t, shard: engine.NewShard(alloc), schema: shopSchema(), rng: rand.New(rand.NewPCG(1, 2)), contacts: contacts}
	all := &change.Upsert{Cols: []change.Column{{ID: 16, Type: integer}}}
	for i := range contacts {
		all.IDs.AppendString(strconv.Itoa(i))
		all.Cols[0].Ints = append(all.Cols[0].Ints, s.rng.Int64N(100))
	}
	s.apply(&change.Schema{To: s.schema}, start)
	s.apply(all, start)
	s.Tracker = incremental.NewTracker(alloc, s.shard.OwnView(), rulesOf(t, s.schema, conditions...), start, s)
	s.shard.Observe(s.Tracker)
	t.Cleanup(func() {
		s.Close()
		s.shard.Close()
	})
	s.warm()
	return s
}

func (s *shop) apply(part change.Part, clock int64) {
	if _, err := s.shard.Apply(&change.Change{Parts: []change.Part{part}}, clock); err != nil {
		s.Fatal(err)
	}
}

func (s *shop) warm() {
	for s.Warm(func() bool { return true }) {
	}
}

// track gives events of now to random contacts.
func (s *shop) track(event schema.EventID, n int) {
	props := s.schema.Events[event-1].Props
	part := &change.Track{Event: event, Props: []change.Column{{ID: uint32(props[0].ID), Type: text}, {ID: uint32(props[1].ID), Type: integer}}}
	for range n {
		part.IDs.AppendString(strconv.Itoa(s.rng.IntN(s.contacts)))
		part.Times = append(part.Times, s.Clock())
		part.Props[0].Texts.AppendString("s" + strconv.Itoa(s.rng.IntN(20)))
		part.Props[1].Ints = append(part.Props[1].Ints, s.rng.Int64N(100))
	}
	s.apply(part, s.Clock())
}

// run writes a batch of events at each step of the clock for some ms, and returns the processor time for one event.
func (s *shop) run(length, step int64, batch int) time.Duration {
	before := processorTime()
	for range length / step {
		s.Advance(s.Clock() + step)
		s.track([]schema.EventID{view, view, view, cart, buy}[s.rng.IntN(5)], batch)
		s.warm()
	}
	return (processorTime() - before) / time.Duration(length/step*int64(batch))
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for other arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// windowed returns conditions of ten kinds, whose windows have so many lengths between 30 and 60 seconds.
func windowed(segments, lengths int) (conditions []string) {
	forms := []string{
		"DID {e} WITHIN {w}", "DID {e} AT LEAST 2 TIMES WITHIN {w}", "sum(buy.amount WITHIN {w}) > {n}", "max(buy.amount WITHIN {w}) > {n}",
		"DID {e}[sku = {s}] WITHIN {w} AND age < 20", "DID view WITHIN {w} AND DID NOT buy WITHIN {w}", "age > {n} AND DID {e} WITHIN {w}",
		"DID SEQUENCE (cart THEN NOT buy) WITHIN {w}", "DID SEQUENCE (view THEN cart[sku = view.sku]) WITHIN {w}", "distinct(view.sku WITHIN {w}) >= 2",
	}
	rng := rand.New(rand.NewPCG(3, 4))
	for i := range segments {
		conditions = append(conditions, strings.NewReplacer(
			"{e}", []string{"view", "cart", "buy"}[rng.IntN(3)], "{w}", strconv.Itoa(30_000+30_000*rng.IntN(lengths)/lengths)+"ms",
			"{n}", strconv.Itoa(rng.IntN(100)), "{s}", "'s"+strconv.Itoa(rng.IntN(20))+"'",
		).Replace(forms[i%len(forms)]))
	}
	return conditions
}

func TestCacheHoldsWhatWindowsReach(t *testing.T) {
	s := newShop(t, 500, "DID ANY EVENT[sku = 's1'] WITHIN 10s")
	s.run(10_000, 100, 50)
	full := s.Bytes()
	if s.run(40_000, 100, 50); s.Bytes() > full*5/4 {
		t.Errorf("the events of one window took %d bytes, and after five windows %d", full, s.Bytes())
	}
	for end := s.Clock() + 10_001; s.NextDue() <= end; { // as the ticks of a shard that nobody writes to
		s.Advance(s.NextDue())
	}
	if s.warm(); s.Bytes() != 0 {
		t.Errorf("%d bytes stay when the last event has left its window", s.Bytes())
	}
}

func TestWriteDropsWhatNoWindowReaches(t *testing.T) {
	s := newShop(t, 1, "DID view AT LEAST 3 TIMES WITHIN 1m")
	s.track(view, 10_000)
	s.Advance(s.Clock() + 60_000)
	if s.track(view, 1); s.Bytes() > 1000 {
		t.Errorf("a contact with one event in the window has %d bytes", s.Bytes())
	}
}

// More contacts are about to pass edges than may pass them in one step. That must not make each step search for them.
func TestManyLengthsOfWindowsCostWhatPassesThem(t *testing.T) {
	s := newShop(t, 5000, windowed(100, 100)...)
	s.track(view, 5000)
	for range 5 {
		if s.Advance(s.Clock() + 1); s.NextDue() < start+30_000 {
			t.Fatalf("the shard has to be looked at after %d ms, and no window is shorter than 30 s", s.NextDue()-start)
		}
	}
}

func TestMembersStayWhileAConditionCannotBeBound(t *testing.T) {
	s := newShop(t, 100, "age < 50")
	segments := segmentsOf(t, s.schema, "age < 50")
	bind := segments[0].Bind
	segments[0].Bind = func(clock int64) (plan.Expr, error) {
		if start+hour <= clock && clock < start+2*hour {
			return nil, errors.New("not now")
		}
		return bind(clock)
	}
	s.Redefine(incremental.NewRules(s.schema, segments, nil), s.shard.OwnView())
	for _, undecided := range []int64{100, 0} {
		if s.Advance(s.Clock() + hour); s.moves != 0 || s.Undecided(1) != undecided {
			t.Errorf("%d transitions and %d undecided contacts, want none and %d", s.moves, s.Undecided(1), undecided)
		}
	}
}

// BenchmarkSteadyState compares what an event costs while none leaves a window with what it costs when as many leave as arrive.
func BenchmarkSteadyState(b *testing.B) {
	for _, c := range []struct {
		name                               string
		contacts, segments, lengths, batch int
		step                               int64
	}{
		{"one of 16 shards", 12_500, 200, 30, 6, 50},
		{"single writes", 12_500, 200, 30, 1, 8},
		{"a length each", 12_500, 200, 3000, 6, 50},
		{"1000 segments", 12_500, 1000, 30, 6, 50},
		{"the only shard", 200_000, 200, 30, 100, 50},
		{"long histories", 200, 200, 30, 6, 50},
	} {
		b.Run(c.name, func(b *testing.B) {
			var arriving, steady time.Duration
			for b.Loop() {
				s := newShop(b, c.contacts, windowed(c.segments, c.lengths)...)
				s.run(5000, c.step, c.batch)
				arriving += s.run(24_000, c.step, c.batch)
				s.run(31_000, c.step, c.batch)
				steady += s.run(24_000, c.step, c.batch)
			}
			b.ReportMetric(float64(arriving)/float64(b.N), "ns/arriving")
			b.ReportMetric(float64(steady)/float64(b.N), "ns/steady")
		})
	}
}

func TestSmallIdleShardNeedsFewTicks(t *testing.T) {
	const hours, hour = 24, 3_600_000
	s := newShop(t, 100, "DID view WITHIN 24h")
	s.track(view, 1)
	entered := s.Clock()
	ticks := 0
	for ; s.moves < 2 && ticks <= 4*hours; ticks++ {
		s.Advance(s.NextDue())
	}
	if stayed := s.Clock() - entered; s.moves != 2 || stayed < hours*hour || stayed > hours*hour+1 {
		t.Errorf("%d ticks have brought %d transitions in %d ms", ticks, s.moves, stayed)
	}
}

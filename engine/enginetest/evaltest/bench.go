package evaltest

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// The base of the benchmarks has the columns and selectivities of Q2, Q7 and Q8 of the workload, at a
// million contacts.
const benchRows = 1_000_000

// The attributes of BenchShard.
const (
	BenchCountry schema.AttrID = schema.FirstAttrID + iota
	BenchAge
	BenchOptIn
)

// The event types of BenchShard.
const (
	BenchOpen schema.EventID = 1 + iota
	BenchPurchase
)

// BenchShard returns the shard of the benchmarks, which the caller frees.
func BenchShard(b *testing.B) *storage.Shard {
	b.Helper()
	sch := schema.New(1, "bench", schema.BaseOptions{})
	sch.Attrs = []schema.Attribute{
		{ID: BenchCountry, Name: "country", Type: Type(schema.KindText)},
		{ID: BenchAge, Name: "age", Type: Type(schema.KindInt)},
		{ID: BenchOptIn, Name: "opt_in", Type: Type(schema.KindBool)},
	}
	sch.Events = []schema.EventType{
		{ID: BenchOpen, Name: "open"},
		{ID: BenchPurchase, Name: "purchase", Props: []schema.Property{{ID: PropAmount, Name: "amount", Type: Decimal2}}},
	}
	s := storage.New(slab.New(), sch)
	rng := rand.New(rand.NewPCG(1, 2))
	zipf := rand.NewZipf(rng, 1.1, 1, 59)
	for from := 0; from < benchRows; from += 1 << 16 {
		n := min(1<<16, benchRows-from)
		benchContacts(b, s, rng, zipf, from, n)
		benchEvents(b, s, rng, from, n)
	}
	return s
}

func benchContacts(b *testing.B, s *storage.Shard, rng *rand.Rand, zipf *rand.Zipf, from, n int) {
	up := &change.Upsert{Stamp: Clock}
	country, age, opt := make([]schema.Value, n), make([]schema.Value, n), make([]schema.Value, n)
	for i := range n {
		up.IDs.AppendString(strconv.Itoa(1e10 + from + i))
		country[i] = TextValue("C" + strconv.Itoa(int(zipf.Uint64())))
		if rng.IntN(100) >= 8 {
			age[i] = IntValue(schema.KindInt, 18+rng.Int64N(73))
		}
		opt[i] = IntValue(schema.KindBool, int64(rng.IntN(100)/65^1))
	}
	up.Cols = []change.Column{
		NewColumn(uint32(BenchCountry), Type(schema.KindText), country),
		NewColumn(uint32(BenchAge), Type(schema.KindInt), age),
		NewColumn(uint32(BenchOptIn), Type(schema.KindBool), opt),
	}
	Apply(b, s, up)
}

// benchEvents gives 70 % of the contacts 7 opens and half a purchase on average in 180 days.
func benchEvents(b *testing.B, s *storage.Shard, rng *rand.Rand, from, n int) {
	track := func(e schema.EventID, events int) {
		tr := &change.Track{Stamp: Clock, Event: e}
		amounts := make([]schema.Value, events)
		for i := range events {
			k := rng.IntN(n * 7 / 10)
			tr.IDs.AppendString(strconv.Itoa(1e10 + from + k))
			tr.Times = append(tr.Times, Clock-rng.Int64N(180*Day)/1000*1000-123)
			amounts[i] = DecValue(rng.Int64N(20_000))
		}
		if e == BenchPurchase {
			tr.Props = []change.Column{NewColumn(uint32(PropAmount), Decimal2, amounts)}
		}
		Apply(b, s, tr)
	}
	track(BenchOpen, 5*n)
	track(BenchPurchase, n*4/10)
}

// BenchAttr returns an attribute of BenchShard.
func BenchAttr(id schema.AttrID, k schema.Kind) plan.Expr {
	return &plan.Attr{ID: id, T: plan.Of(k)}
}

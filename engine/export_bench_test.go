package engine_test

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// exportBase makes contacts without events, two shards at a time: ids such as c1000005, 60 countries, few orders,
// and what they came to.
func exportBase(b *testing.B) ([]*engine.Shard, *schema.Schema) {
	b.Helper()
	sch := groupSchema()
	return benchShards(b, sch, fillExport), sch
}

func fillExport(b *testing.B, s *engine.Shard, sch *schema.Schema, shard, contacts int) {
	rng := rand.New(rand.NewPCG(11, uint64(shard)))
	countries := rand.NewZipf(rng, 1.1, 1, 59)
	applyTo(b, s, &change.Schema{To: sch})
	for from := 0; from < contacts; from += 1 << 15 {
		up := &change.Upsert{}
		country, ltv, age, signup := textColumn(gCountry), intColumn(uint32(gLTV), gDecimal), intColumn(uint32(gAge), gInt), intColumn(uint32(gSignup), gTime)
		for i := range min(1<<15, contacts-from) {
			c := countries.Uint64()
			up.IDs.AppendString(fmt.Sprintf("c%d", 1_000_000+(from+i)*gShards+shard))
			addText(&country, string([]byte{'A' + byte(c/26), 'A' + byte(c%26)}), true)
			addInt(&age, rng.Int64N(20), true)
			addInt(&ltv, rng.Int64N(100_000), true)
			addInt(&signup, gClock-rng.Int64N(3*365*gDay)/1000*1000-123, true)
		}
		up.Cols = []change.Column{country, ltv, age, signup}
		applyTo(b, s, up)
	}
}

func exported(attrs ...schema.AttrID) *plan.Query {
	q := &plan.Query{Clock: gClock, Limit: -1}
	for _, a := range attrs {
		t := map[schema.AttrID]schema.Type{gCountry: gText, gLTV: gDecimal, gAge: gInt, gSignup: gTime}[a]
		if a == schema.AttrIDOf {
			t = gText
		}
		q.Items = append(q.Items, plan.Item{Name: fmt.Sprint("a", a), X: attrOf(a, t)})
	}
	q.Visible = len(q.Items)
	return q
}

// BenchmarkExport writes four columns of all contacts into nothing, as cluster/httpd writes them to a client: of CSV
// and NDJSON the workers make pieces, an Arrow stream is written record by record. "fixed" has no texts.
func BenchmarkExport(b *testing.B) {
	shards, sch := exportBase(b)
	pool := engine.NewPool(min(2, runtime.NumCPU()))
	defer pool.Close()
	mixed, fixed := exported(schema.AttrIDOf, gCountry, gAge, gLTV), exported(gAge, gLTV, gSignup, gAge)
	for _, c := range []struct {
		name   string
		q      *plan.Query
		format tabular.Format
	}{{"csv", mixed, tabular.CSV}, {"ndjson", mixed, tabular.NDJSON}, {"arrow", mixed, tabular.Arrow}, {"arrow fixed", fixed, tabular.Arrow}} {
		b.Run(c.name, func(b *testing.B) {
			cpu := processCPU()
			for b.Loop() {
				exportOnce(b, pool, shards, c.q, sch, c.format)
			}
			rows := float64(groupContacts()) * float64(b.N)
			b.ReportMetric(rows/b.Elapsed().Seconds()/1e6, "Mrows/s")
			b.ReportMetric(float64(processCPU()-cpu)/rows, "cpu-ns/row")
		})
	}
}

func exportOnce(b *testing.B, pool *engine.Pool, shards []*engine.Shard, q *plan.Query, sch *schema.Schema, f tabular.Format) {
	w, err := tabular.NewWriter(io.Discard, f, answer.AnswerSchema(q))
	if err != nil {
		b.Fatal(err)
	}
	if p, ok := w.(tabular.PieceWriter); ok {
		spare := make(chan []byte, 4)
		err = engine.Stream(context.Background(), pool, shards, q, sch, func(rec arrow.Record) ([]byte, error) {
			select {
			case dst := <-spare:
				return p.Encode(dst[:0], rec)
			default:
				return p.Encode(nil, rec)
			}
		}, func(piece []byte) error {
			defer func() {
				select {
				case spare <- piece:
				default:
				}
			}()
			return p.WritePiece(piece)
		})
	} else {
		err = engine.Records(context.Background(), pool, shards, q, sch, w.Write)
	}
	if err != nil {
		b.Fatal(err)
	}
}

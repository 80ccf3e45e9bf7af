package gather

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestRow holds the columns of single rows against the chunks' own methods, nulls and long texts among them. Two of
// three rows are looked at and released at once, so that the next has their memory; the others when all are read.
func TestRow(t *testing.T) {
	seed := testseed.Draw(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	arena := slab.NewArena(slab.New())
	const n = 700
	var fields []arrow.Field
	var columns []*column.Chunk
	for _, s := range shapes {
		for _, nulls := range []bool{false, true} {
			fields = append(fields, arrow.Field{Name: s.name, Type: arrowType(s.kind), Nullable: true})
			columns = append(columns, s.fill(rng, arena, n, nulls))
		}
	}
	columns[3] = nil
	long := strings.Repeat("é", usualText)
	fields = append(fields, arrow.Field{Name: "given", Type: arrow.BinaryTypes.String, Nullable: true})
	rows := NewRows(arrow.NewSchema(fields, nil))
	check := func(i int, rec arrow.Record, want []string) {
		for k, w := range want {
			if got := shown(rec.Column(k), 0); got != w || rec.Column(k).NullN() != strings.Count(w, "null") {
				t.Fatalf("%s row %d: %s with %d nulls, want %s", fields[k].Name, i, got, rec.Column(k).NullN(), w)
			}
		}
	}
	var kept []arrow.Record
	var want [][]string
	for i := range n + 1 { // the last is in no column
		row, texts := rows.Begin(), []string{}
		for k, c := range columns {
			row.From(k, column.DenseChunk(c))
			if i == n {
				c = nil
			}
			texts = append(texts, slow(c, i))
		}
		text := long[:rng.IntN(usualText)*2]
		row.Read(i)
		row.SetText(len(columns), []byte(text))
		texts = append(texts, text)
		if check(i, row, texts); i%3 == 0 {
			kept, want = append(kept, row), append(want, texts)
			row.Retain()
		}
		row.Release()
	}
	for i, rec := range kept {
		check(3*i, rec, want[i])
		if one := rec.NewSlice(0, 1); shown(one.Column(0), 0) != want[i][0] || !array.RecordEqual(one, rec) {
			t.Errorf("a slice of all of it is %v", one)
		}
		rec.Release()
	}
}

// BenchmarkRow reads single rows of a column of each shape: always the same, and any of more than fit in a cache.
func BenchmarkRow(b *testing.B) {
	var fields []arrow.Field
	for _, s := range shapes {
		fields = append(fields, arrow.Field{Name: s.name, Type: arrowType(s.kind), Nullable: true})
	}
	rows := NewRows(arrow.NewSchema(fields, nil))
	rng, arena := rand.New(rand.NewPCG(1, 1)), slab.NewArena(slab.New())
	chunks := make([][]*column.Chunk, 40)
	for c := range chunks {
		for _, s := range shapes {
			chunks[c] = append(chunks[c], s.fill(rng, arena, schema.ChunkRows, true))
		}
	}
	for _, m := range []struct {
		name   string
		chunks int
		rows   int
	}{{"hot", 1, 1}, {"cold", len(chunks), schema.ChunkRows}} {
		b.Run(m.name, func(b *testing.B) {
			for b.Loop() {
				cols, row, i := chunks[rng.IntN(m.chunks)], rows.Begin(), rng.IntN(m.rows)
				for k, c := range cols {
					row.From(k, column.DenseChunk(c))
				}
				row.Read(i)
				row.Release()
			}
		})
	}
}

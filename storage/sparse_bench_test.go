package storage

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// BenchmarkFill gives a share of a chunk's contacts their first value of an attribute, and then another, in random order and in
// changes of 64 rows. That is the worst order for the index of a sparse chunk.
func BenchmarkFill(b *testing.B) {
	for _, percent := range []int{2, 15, 100} {
		b.Run(fmt.Sprint(percent, "%"), func(b *testing.B) {
			everyone := &change.Upsert{}
			for i := range schema.ChunkRows {
				everyone.IDs.AppendString(strconv.Itoa(i))
			}
			r := rand.New(rand.NewPCG(1, 1))
			rows := r.Perm(schema.ChunkRows)[:schema.ChunkRows*percent/100/64*64]
			var parts []*change.Upsert
			for from := 0; from < len(rows); from += 64 {
				part := &change.Upsert{Cols: []change.Column{intColumn()}}
				for _, row := range rows[from : from+64] {
					part.IDs.AppendString(strconv.Itoa(row))
					part.Cols[0].Ints = append(part.Cols[0].Ints, r.Int64N(1e6))
				}
				parts = append(parts, part)
			}
			var cpu [2]int64
			for b.Loop() {
				s := New(slab.New(), testSchema())
				mustApply(b, s, everyone)
				for round := range cpu {
					began := cpuTime()
					for _, part := range parts {
						mustApply(b, s, part)
					}
					cpu[round] += cpuTime() - began
				}
				s.Free()
			}
			b.ReportMetric(float64(cpu[0])/float64(b.N*len(rows)), "first-cpu-ns/row")
			b.ReportMetric(float64(cpu[1])/float64(b.N*len(rows)), "again-cpu-ns/row")
		})
	}
}

package column

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// BenchmarkSetLayouts compares the postings of a chunk with Arrow's own layout, a list of dictionary codes, on the
// benchmark's Q4: any of 3 of 200 tags, of which a row has up to 8.
func BenchmarkSetLayouts(b *testing.B) {
	const chunks, tags = 16, 200
	r := rand.New(rand.NewPCG(1, 1))
	var ours []*Chunk
	var lists []*array.List
	var ourBytes, arrowBytes int64
	for range chunks {
		c, list := newFixture(schema.Type{Kind: schema.KindSet}).c, array.NewListBuilder(memory.DefaultAllocator, arrow.PrimitiveTypes.Uint8)
		for row := range schema.ChunkRows {
			codes := make([]uint32, r.IntN(9))
			for k := range codes {
				codes[k] = uint32(math.Pow(0.7+r.Float64()*(math.Sqrt(tags)-0.7), 2)) // as frequent as 1/√rank
			}
			slices.Sort(codes)
			codes = slices.Compact(codes)
			c.SetCodes(row, codes)
			list.Append(true)
			for _, code := range codes {
				list.ValueBuilder().(*array.Uint8Builder).Append(uint8(code))
			}
		}
		l := list.NewListArray()
		ours, lists = append(ours, c), append(lists, l)
		ourBytes, arrowBytes = ourBytes+c.Bytes(), arrowBytes+int64(4*len(l.Offsets())+l.ListValues().Len())
	}
	wanted := []uint32{7, 42, 111}
	var table kernel.Table8
	for _, code := range wanted {
		table.Add(uint8(code))
	}
	hits := make([]uint64, 8*kernel.RowWords)
	var places []uint32
	counts := map[int]bool{}
	run := func(name string, bytes int64, mark func(out *[kernel.RowWords]uint64, chunk int)) {
		b.Run(name, func(b *testing.B) {
			out := new([kernel.RowWords]uint64)
			for b.Loop() {
				for chunk := range chunks {
					clear(out[:])
					mark(out, chunk)
				}
			}
			counts[kernel.Count(out[:])] = true
			b.ReportMetric(float64(bytes)/chunks/schema.ChunkRows, "bytes/row")
		})
	}
	run("postings", ourBytes, func(out *[kernel.RowWords]uint64, chunk int) {
		for _, code := range wanted {
			words, rows := ours[chunk].SetRows(code)
			kernel.Or(out[:len(words)], words)
			kernel.SetRows(out, rows)
		}
	})
	run("arrow", arrowBytes, func(out *[kernel.RowWords]uint64, chunk int) {
		codes, offsets := lists[chunk].ListValues().(*array.Uint8).Uint8Values(), lists[chunk].Offsets()
		kernel.In8(hits, codes, &table)
		places = kernel.AppendRowsFrom(places[:0], hits[:kernel.Words(len(codes))], 0)
		row := 0
		for _, place := range places {
			for offsets[row+1] <= int32(place) {
				row++
			}
			out[row>>6] |= 1 << (row & 63)
		}
	})
	if len(counts) > 1 {
		b.Errorf("the layouts count different rows: %v", counts)
	}
}

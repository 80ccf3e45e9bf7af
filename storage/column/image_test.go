package column

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
)

// appendRowImage is AppendImage with plain texts and sets row by row, as images up to version 5 have them. Tests forge and
// compare chunks in this form, whose bytes depend on the values alone.
func (c *Chunk) appendRowImage(e *section.Encoder) {
	if !c.hasBulkForm() {
		c.AppendImage(e)
		return
	}
	c = c.imageForm()
	c.appendHead(e, false)
	var buf TextBuffer
	for i := range c.n {
		switch {
		case c.Null(i):
		case c.enc == Plain:
			e.Bytes(c.TextIn(&buf, i))
		default:
			e.Bytes(appendEntry(nil, c.AppendSet(nil, i)))
		}
	}
}

// TestTimestampExtremes: seconds and milliseconds at both ends of int64.
func TestTimestampExtremes(t *testing.T) {
	for _, values := range [][]int64{
		{math.MinInt64, math.MinInt64 + 1},
		{math.MinInt64 + 1500, math.MinInt64},
		{math.MaxInt64 - 1, math.MaxInt64},
		{math.MinInt64, math.MaxInt64, 0},
		{-1, 0, 1, 999, 1000, -1000, -1001},
		{0, math.MaxUint32 * 1000, math.MaxUint32*1000 + 999},
		{0, (math.MaxUint32 + 1) * 1000},
	} {
		f := newFixture(schema.Type{Kind: schema.KindTimestamp})
		for i, v := range values {
			f.put(i, cell{ok: true, i: v})
			if err := check(f.c, f.model); err != nil {
				t.Errorf("%v: %v", values, err)
			}
		}
		f.checkImage(t, 0)
	}
}

func FuzzReadChunk(f *testing.F) {
	r := rand.New(rand.NewPCG(3, 4))
	for k, typ := range kinds {
		x := newFixture(typ)
		for i := range 100 {
			x.put(i, gen(r, typ, x.dict, 7, false))
		}
		var e section.Encoder
		x.dict.AppendImage(&e, x.dict.Mark())
		x.c.appendRowImage(&e)
		f.Add(byte(k), e.B)
	}
	f.Fuzz(func(t *testing.T, k byte, b []byte) {
		a := slab.NewArena(slab.New())
		d := section.NewDecoder(b)
		dict := ReadDict(d, a)
		if dict == nil {
			return
		}
		c := ReadChunk(d, a, kinds[int(k)%len(kinds)], dict, 100)
		if (c == nil) != (d.Err() != nil) {
			t.Fatal("neither a chunk nor an error")
		}
		if c != nil {
			use(c)
			c.Free()
		}
		dict.Free()
		if total, _ := a.Used(); total != 0 {
			t.Fatalf("%d bytes leak", total)
		}
	})
}

// use reads and writes everything, to see that nothing panics.
func use(c *Chunk) {
	cl := c.Clone()
	for i := range c.Len() {
		switch {
		case c.Null(i):
		case c.Type().Kind == schema.KindText:
			c.Text(i)
		case c.Type().Kind == schema.KindSet:
			c.AppendSet(nil, i)
		default:
			c.Int(i)
			c.Float(i)
		}
		cl.AppendFrom(c, i)
		cl.SetNull(i)
	}
	cl.Free()
}

// TestBoundsOfImages: bounds may be wider than the values, but a value beyond them is refused, as is a null that is not 0.
func TestBoundsOfImages(t *testing.T) {
	for _, c := range []struct {
		kind   schema.Kind
		values []int64
	}{
		{schema.KindBool, []int64{1}}, {schema.KindBool, []int64{1, 0}}, {schema.KindBool, []int64{0, 1}},
		{schema.KindInt, []int64{7}}, {schema.KindInt, []int64{7, 9, 8}}, {schema.KindInt, []int64{-70_000, 9}}, {schema.KindInt, []int64{-1 << 40, 9}},
		{schema.KindFloat, []int64{5}}, {schema.KindFloat, []int64{5, 3, 7}}, {schema.KindText, []int64{3, 1, 2}},
		{schema.KindTimestamp, []int64{5000}}, {schema.KindTimestamp, []int64{-5000, 3000}}, {schema.KindTimestamp, []int64{5001, 5002, 3999}},
		{schema.KindTimestamp, []int64{-5000, 5001}}, {schema.KindTimestamp, []int64{1 << 61, 1<<61 + 1}},
	} {
		for _, nulls := range []bool{false, true} {
			f := newFixture(schema.Type{Kind: c.kind})
			for i := range 4 {
				f.dict.Add([]byte{byte('a' + i)})
			}
			for i := range 100 {
				v := c.values[i%len(c.values)]
				f.put(i, cell{ok: !nulls || i%5 != 3, i: v, f: float64(v), text: string(rune('a' + v&3))})
			}
			var e section.Encoder
			f.c.appendRowImage(&e)
			const lo, hi = 3 + 1 + 8, 3 + 1 + 8 + 8 // behind encoding, width, flags, rows and base
			for _, step := range []struct {
				at, by int
				ok     bool
			}{{lo, 0, true}, {lo, -1, true}, {hi, 1, true}, {lo, 1, false}, {hi, -1, false}} {
				b := slices.Clone(e.B)
				binary.LittleEndian.PutUint64(b[step.at:], binary.LittleEndian.Uint64(b[step.at:])+uint64(step.by))
				d := section.NewDecoder(b)
				ReadChunk(d, f.arena, f.typ, f.dict, 100)
				if err := d.End(); (err == nil) != step.ok {
					t.Errorf("%v %v, nulls %v, bound at %d changed by %d: %v", c.kind, c.values, nulls, step.at, step.by, err)
				}
			}
			written := f.c.imageForm()
			size := written.Width()
			if written.MS() != nil {
				size = 2
			}
			if nulls && size > 0 {
				e.B[len(e.B)-2*size]++ // of row 98, which is null
				d := section.NewDecoder(e.B)
				if ReadChunk(d, f.arena, f.typ, f.dict, 100); d.Err() == nil {
					t.Errorf("%v %v: a null that is not 0 was read", c.kind, c.values)
				}
			}
		}
	}
}

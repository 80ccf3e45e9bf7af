package column

import (
	"fmt"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// checkArray reads the chunk with Arrow's own accessors.
func checkArray(c *Chunk, h *ArrayHolder) error {
	data, ok := c.ArrayInto(h)
	if fixed := c.Enc() == Bits || c.Enc() == Narrow || c.Enc() == Codes || c.Enc() == Floats; ok != fixed {
		return fmt.Errorf("%v has an array: %v", c.Enc(), ok)
	}
	if !ok {
		return nil
	}
	a := array.MakeFromData(data)
	defer a.Release()
	if a.Len() != c.Len() || a.NullN() != c.NullCount() {
		return fmt.Errorf("an array of %d values and %d nulls, want %d and %d", a.Len(), a.NullN(), c.Len(), c.NullCount())
	}
	for i := range c.Len() {
		var want any
		switch {
		case c.Null(i):
		case c.Enc() == Bits:
			want = c.Int(i) == 1
		case c.Enc() == Floats:
			want = c.Float(i)
		default:
			want = c.raw(i)
		}
		if got := arrowValue(a, i); got != want {
			return fmt.Errorf("row %d of the array is %v, want %v", i, got, want)
		}
	}
	return nil
}

func arrowValue(a interface{ IsNull(i int) bool }, i int) any {
	if a.IsNull(i) {
		return nil
	}
	switch a := a.(type) {
	case *array.Boolean:
		return a.Value(i)
	case *array.Float64:
		return a.Value(i)
	case *array.Uint8:
		return uint64(a.Value(i))
	case *array.Uint16:
		return uint64(a.Value(i))
	case *array.Uint32:
		return uint64(a.Value(i))
	case *array.Uint64:
		return a.Value(i)
	}
	return a
}

// checkRead compares ReadInts, ReadFloats and GatherFloats, of a range that begins within a word, with the rows one by one.
func checkRead(c *Chunk) error {
	from := c.Len() / 3
	ints, floats := make([]int64, c.Len()-from), make([]float64, c.Len()-from)
	c.ReadInts(ints, from)
	c.ReadFloats(floats, from)
	rows, gathered := make([]uint32, len(ints)), make([]float64, len(ints))
	for k := range rows {
		rows[k] = uint32(from + k)
	}
	GatherFloats(gathered, c, rows)
	for k := range ints {
		i := from + k
		switch kind := c.Type().Kind; {
		case c.Null(i):
		case kind == schema.KindFloat && (floats[k] != c.Float(i) || gathered[k] != c.Float(i)):
			return fmt.Errorf("row %d is read as %v and gathered as %v, want %v", i, floats[k], gathered[k], c.Float(i))
		case kind != schema.KindFloat && ints[k] != c.Int(i):
			return fmt.Errorf("row %d is read as %d, want %d", i, ints[k], c.Int(i))
		}
	}
	return nil
}

func TestArrayIsAView(t *testing.T) {
	f := newFixture(schema.Type{Kind: schema.KindInt})
	for i := range 100 {
		f.c.SetInt(i, int64(1000+i))
	}
	f.c.SetNull(3)
	a, err := f.c.Array()
	if err != nil || a.Len() != 100 || a.NullN() != 1 || !a.IsNull(3) || a.ValueStr(9) != "9" {
		t.Fatalf("%v %v", a, err)
	}
	values := &a.Data().Buffers()[1].Bytes()[0]
	if values != &f.c.U8()[0] || uintptr(unsafe.Pointer(values))%slab.Align != 0 {
		t.Errorf("the array's values are at %p, the chunk's at %p", values, &f.c.U8()[0])
	}
	var h ArrayHolder
	if n := testing.AllocsPerRun(10, func() { f.c.ArrayInto(&h) }); n != 0 {
		t.Errorf("ArrayInto allocates %v times", n)
	}
}

package column

import (
	"fmt"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// checkArray reads the chunk's array with Arrow's own accessors, and decodes it by its type alone.
func checkArray(c *Chunk) error {
	data := c.Data()
	if fixed := c.Enc() == Bits || c.Width() > 0; fixed != (data != nil) {
		return fmt.Errorf("%v has an array: %v", c.Enc(), data != nil)
	}
	if data == nil {
		return nil
	}
	if unsafe.SliceData(data.Buffers()[valuesBuffer].Bytes()) != unsafe.SliceData(c.data) ||
		c.valid != nil && &data.Buffers()[validityBuffer].Bytes()[0] != &bytesOf(c.valid)[0] {
		return fmt.Errorf("the array of %v has stale buffers", c.Enc())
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
		case c.Type().Kind == schema.KindFloat:
			want = c.Float(i)
		case c.Enc() == Narrow:
			want = floorDiv(c.Int(i), c.Unit()) * c.Unit()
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
	case array.ExtensionArray:
		stored := int64(arrowValue(a.Storage(), i).(uint64))
		if t, ok := a.DataType().(*OffsetType); ok {
			return (t.Base + stored) * t.Unit
		}
		return float64(stored-1<<31) / a.DataType().(*ScaledType).Divisor()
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
	a := f.c.Data()
	if a.Len() != 100 || a.NullN() != 1 {
		t.Fatalf("%d rows with %d nulls, want 100 with 1", a.Len(), a.NullN())
	}
	values := &a.Buffers()[1].Bytes()[0]
	if values != &f.c.U8()[0] || uintptr(unsafe.Pointer(values))%slab.Align != 0 {
		t.Errorf("the array's values are at %p, the chunk's at %p", values, &f.c.U8()[0])
	}
	if n := testing.AllocsPerRun(10, func() { f.c.Data() }); n != 0 {
		t.Errorf("Data allocates %v times", n)
	}
}

func TestCloneHasItsOwnArray(t *testing.T) {
	c := newFixture(schema.Type{Kind: schema.KindInt}).c
	AppendRun(c, []int64{7, 8, 9}, nil)
	clone := c.Clone()
	clone.SetInt(5, -1<<40)
	for _, chunk := range []*Chunk{c, clone} {
		if err := checkArray(chunk); err != nil {
			t.Error(err)
		}
	}
}

func TestAliasReusesItsArray(t *testing.T) {
	stored := []uint16{1, 2, 3}
	block := Alias{Type: schema.Type{Kind: schema.KindInt}, Len: 3, Values: unsafe.Pointer(&stored[0])}
	var c Chunk
	for _, block.Width = range []int{2, 0, 1} {
		block.Base += 100
		allocs := testing.AllocsPerRun(10, func() {
			c.Alias(block)
			c.Data()
		})
		if err := checkArray(&c); err != nil || allocs != 0 {
			t.Errorf("width %d: %v allocations, error %v", block.Width, allocs, err)
		}
	}
}

func TestExtensionTypesRoundTrip(t *testing.T) {
	offsets := &OffsetType{arrow.ExtensionBase{Storage: arrow.PrimitiveTypes.Uint16}, -5, 1000}
	for _, want := range []arrow.ExtensionType{offsets, &scaledTypes[3]} {
		got, err := want.Deserialize(want.StorageType(), want.Serialize())
		if err != nil || !arrow.TypeEqual(got, want) || arrow.TypeEqual(got, &scaledTypes[2]) {
			t.Errorf("%s became %v: %v", want.Serialize(), got, err)
		}
		if _, err := want.Deserialize(want.StorageType(), "10"); err == nil {
			t.Errorf("%s accepts wrong metadata", want.ExtensionName())
		}
	}
}

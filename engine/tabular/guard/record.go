package guard

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
)

// MaxRows is the most rows of one record batch: a batch of nulls takes no bytes whatever it claims.
const MaxRows = 1 << 24

// maxEmptyRows is the most rows of a batch none of whose columns has a byte.
const maxEmptyRows = 8192

// CheckRecord checks, before any value is touched, that every buffer is as long as the rows need, that
// offsets rise and stay in bounds, and that dictionary indices exist: the decoder trusts all of them.
func CheckRecord(rec arrow.Record) error {
	if n := rec.NumRows(); n < 0 || n > MaxRows {
		return fmt.Errorf("%d rows in one batch; the most is %d", n, MaxRows)
	}
	bytes := 0
	for i, a := range rec.Columns() {
		name := rec.ColumnName(i)
		if int64(a.Len()) != rec.NumRows() {
			return fmt.Errorf("column %s has %d rows, the batch %d", name, a.Len(), rec.NumRows())
		}
		if err := checkArray(a.Data(), a.DataType(), 0); err != nil {
			return fmt.Errorf("column %s: %w", name, err)
		}
		bytes += size(a.Data())
	}
	if bytes == 0 && rec.NumRows() > maxEmptyRows {
		return fmt.Errorf("%d rows without any value", rec.NumRows())
	}
	return nil
}

// size returns the bytes of an array that grow with its rows. Runs of equal cells have none.
func size(d arrow.ArrayData) (bytes int) {
	if d.DataType().ID() == arrow.RUN_END_ENCODED {
		return 0
	}
	for _, b := range d.Buffers() {
		if b != nil {
			bytes += b.Len()
		}
	}
	for _, child := range d.Children() {
		bytes += size(child)
	}
	return bytes
}

var (
	errShort    = errors.New("a buffer is shorter than the rows need")
	errNoValues = errors.New("a list without its values")
)

// checkArray checks one array and its children.
func checkArray(d arrow.ArrayData, t arrow.DataType, depth int) error {
	if depth > maxDepth {
		return fmt.Errorf("types nest deeper than %d levels", maxDepth)
	}
	n, off := int64(d.Len()), int64(d.Offset())
	if n < 0 || off < 0 || n+off > 1<<32 {
		return errors.New("a length is out of range")
	}
	if valid := buffer(d, 0); len(valid) > 0 && int64(len(valid)) < (n+off+7)/8 {
		return errShort
	}
	switch t := t.(type) {
	case *arrow.NullType:
		return nil
	case *arrow.DictionaryType:
		return checkDictionary(d, t, depth)
	case *arrow.StringType, *arrow.BinaryType:
		_, err := checkOffsets(d, 4, int64(len(buffer(d, 2))))
		return err
	case *arrow.LargeStringType, *arrow.LargeBinaryType:
		_, err := checkOffsets(d, 8, int64(len(buffer(d, 2))))
		return err
	case *arrow.StringViewType, *arrow.BinaryViewType:
		return checkViews(d)
	case *arrow.ListType:
		return checkList(d, t.Elem(), 4, depth)
	case *arrow.LargeListType:
		return checkList(d, t.Elem(), 8, depth)
	case *arrow.ListViewType:
		return checkListViews(d, t.Elem(), 4, depth)
	case *arrow.LargeListViewType:
		return checkListViews(d, t.Elem(), 8, depth)
	case *arrow.FixedSizeListType:
		return checkFixedList(d, t, depth)
	case *arrow.RunEndEncodedType:
		return checkRuns(d, t, depth)
	case *arrow.StructType:
		return checkStruct(d, t, depth)
	case arrow.FixedWidthDataType:
		if int64(len(buffer(d, 1))) < ((n+off)*int64(t.BitWidth())+7)/8 {
			return errShort
		}
	}
	return nil // no value of any other type is ever read
}

// buffer returns the bytes of buffer i, nil if there is none.
func buffer(d arrow.ArrayData, i int) []byte {
	if bufs := d.Buffers(); i < len(bufs) && bufs[i] != nil {
		return bufs[i].Bytes()
	}
	return nil
}

// checkOffsets checks that offsets rise from 0 or more to at most limit, and returns the last.
func checkOffsets(d arrow.ArrayData, width int, limit int64) (last int64, err error) {
	if d.Len() == 0 {
		return 0, nil
	}
	raw := buffer(d, 1)
	from, to := d.Offset()*width, (d.Offset()+d.Len()+1)*width
	if len(raw) < to {
		return 0, errShort
	}
	for ; from < to; from += width {
		v := int64(int32(binary.LittleEndian.Uint32(raw[from:])))
		if width == 8 {
			v = int64(binary.LittleEndian.Uint64(raw[from:]))
		}
		if v < last || v > limit {
			return 0, errors.New("offsets do not rise, or point past the end")
		}
		last = v
	}
	return last, nil
}

func checkList(d arrow.ArrayData, elem arrow.DataType, width, depth int) error {
	if len(d.Children()) != 1 {
		return errNoValues
	}
	child := d.Children()[0]
	if _, err := checkOffsets(d, width, int64(child.Len())); err != nil {
		return err
	}
	return checkArray(child, elem, depth+1)
}

// errPast is the error of a cell that claims bytes or elements that are not there.
var errPast = errors.New("a cell points past the end of its values")

// null says whether a row of an array, its offset counted, is null by the validity bits.
func null(valid []byte, row int) bool { return len(valid) > 0 && valid[row>>3]>>(row&7)&1 == 0 }

// checkViews validates string views. Each has a length, and either inline bytes or a buffer index and an offset.
func checkViews(d arrow.ArrayData) error {
	const size, inline = 16, 12
	views, valid := buffer(d, 1), buffer(d, 0)
	if len(views) < (d.Offset()+d.Len())*size {
		return errShort
	}
	for row := d.Offset(); row < d.Offset()+d.Len(); row++ {
		v := views[row*size:]
		n := int64(int32(binary.LittleEndian.Uint32(v)))
		if null(valid, row) || n >= 0 && n <= inline {
			continue
		}
		in, at := int64(int32(binary.LittleEndian.Uint32(v[8:]))), int64(int32(binary.LittleEndian.Uint32(v[12:])))
		if n < 0 || in < 0 || at < 0 || in >= int64(len(d.Buffers())-2) || at+n > int64(len(buffer(d, int(2+in)))) {
			return errPast
		}
	}
	return nil
}

// checkListViews validates the offset and size of each list view.
func checkListViews(d arrow.ArrayData, elem arrow.DataType, width, depth int) error {
	if len(d.Children()) != 1 {
		return errNoValues
	}
	child, valid := d.Children()[0], buffer(d, 0)
	places, sizes, values := buffer(d, 1), buffer(d, 2), uint64(child.Len())
	if need := (d.Offset() + d.Len()) * width; len(places) < need || len(sizes) < need {
		return errShort
	}
	for row := d.Offset(); row < d.Offset()+d.Len(); row++ {
		// What is negative is large when its bits are read as unsigned.
		from, n := littleEndian(places[row*width:], width), littleEndian(sizes[row*width:], width)
		if !null(valid, row) && (from > values || n > values-from) {
			return errPast
		}
	}
	return checkArray(child, elem, depth+1)
}

// checkFixedList checks lists that all have the same length.
func checkFixedList(d arrow.ArrayData, t *arrow.FixedSizeListType, depth int) error {
	if len(d.Children()) != 1 {
		return errNoValues
	}
	child := d.Children()[0]
	if int64(d.Offset()+d.Len())*int64(t.Len()) > int64(child.Len()) {
		return errShort
	}
	return checkArray(child, t.Elem(), depth+1)
}

// checkRuns checks that run ends increase, cover all rows, and have a value each.
func checkRuns(d arrow.ArrayData, t *arrow.RunEndEncodedType, depth int) error {
	if len(d.Children()) != 2 {
		return errNoValues
	}
	ends, values := d.Children()[0], d.Children()[1]
	width := t.RunEnds().(arrow.FixedWidthDataType).BitWidth() / 8
	raw := buffer(ends, 1)
	if ends.Offset() != 0 || len(raw) < ends.Len()*width || values.Len() < ends.Len() {
		return errShort
	}
	last := uint64(0)
	for i := range ends.Len() {
		end := littleEndian(raw[i*width:], width)
		if end <= last || end > 1<<(8*width-1)-1 {
			return errors.New("the ends of runs do not rise")
		}
		last = end
	}
	if last < uint64(d.Offset()+d.Len()) {
		return errShort
	}
	return checkArray(values, t.Encoded(), depth+1)
}

func checkStruct(d arrow.ArrayData, t *arrow.StructType, depth int) error {
	if len(d.Children()) != t.NumFields() {
		return errors.New("a struct without its fields")
	}
	for i, child := range d.Children() {
		if child.Len() < d.Len()+d.Offset() {
			return errShort
		}
		if err := checkArray(child, t.Field(i).Type, depth+1); err != nil {
			return err
		}
	}
	return nil
}

func checkDictionary(d arrow.ArrayData, t *arrow.DictionaryType, depth int) error {
	index, ok := t.IndexType.(arrow.FixedWidthDataType)
	if !ok {
		return errors.New("a dictionary whose indices are no integers")
	}
	width := index.BitWidth() / 8
	raw, valid := buffer(d, 1), buffer(d, 0)
	if len(raw) < (d.Len()+d.Offset())*width {
		return errShort
	}
	if dict, ok := d.Dictionary().(*array.Data); !ok || dict == nil {
		return errors.New("a dictionary that is not there")
	}
	values := uint64(d.Dictionary().Len())
	for i := d.Offset(); i < d.Offset()+d.Len(); i++ {
		// A negative index is a large one when its bits are read as unsigned.
		if !null(valid, i) && littleEndian(raw[i*width:], width) >= values {
			return errors.New("a dictionary index points past the end")
		}
	}
	return checkArray(d.Dictionary(), t.ValueType, depth+1)
}

func littleEndian(b []byte, width int) (v uint64) {
	for i := width - 1; i >= 0; i-- {
		v = v<<8 | uint64(b[i])
	}
	return v
}

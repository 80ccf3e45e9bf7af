package tabular

import (
	"cmp"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
	pq "github.com/apache/arrow/go/v17/parquet/schema"

	"github.com/musterdb/muster/engine/tabular/guard"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// values reads the cells of a leaf in a row group.
type values interface {
	// fill appends the next n cells, starting at row. A value that does not fit the column's type becomes null, and is recorded in
	// bad.
	fill(c *Column, row, n int, bad badRows) error
}

// badRows maps the rejected rows of a batch to their first error. A nil map records nothing.
type badRows map[int]badCell

type badCell struct{ column, reason string }

func (b badRows) note(row int, column, reason string) {
	if _, ok := b[row]; !ok && b != nil {
		b[row] = badCell{column, "column " + column + ": " + reason}
	}
}

// batcher is what the typed column readers of the library have in common.
type batcher[T any] interface {
	ReadBatch(n int64, values []T, def, rep []int16) (total int64, read int, err error)
}

// cellWriter puts values of a physical type into a column.
type cellWriter[T any] struct {
	// one appends a value, or returns why it does not fit.
	one func(c *Column, row int, v T) string
	// all appends the values of consecutive rows, or nothing if one does not fit. It may be nil.
	all func(c *Column, row int, vals []T) bool
}

// openAs sets how a leaf's chunk is read: its values are of the physical type T.
func openAs[T any](c *parquetColumn, w cellWriter[T]) {
	lv, elem := &c.levels, &c.elem
	c.open = func(chunk file.ColumnChunkReader, memory *footprint) (values, error) {
		cells, err := newCells(chunk, w, *lv, memory)
		if err == nil && lv.list {
			return &listCells[T]{s: cells, one: *elem, narrow: chunk.Type() == parquet.Types.Float || isHalf(chunk)}, nil
		}
		return cells, err
	}
}

// isHalf says whether a chunk has floating point numbers of 16 bits.
func isHalf(chunk file.ColumnChunkReader) bool {
	_, half := chunk.Descriptor().LogicalType().(pq.Float16LogicalType)
	return half
}

func newCells[T any](chunk file.ColumnChunkReader, w cellWriter[T], lv levels, memory *footprint) (*cells[T], error) {
	r, ok := chunk.(batcher[T])
	if !ok {
		return nil, errors.New("the column's type is not the schema's")
	}
	return &cells[T]{r: r, chunk: chunk, write: w, levels: lv, memory: memory}, nil
}

// readAhead is how many levels of a leaf are decoded at once.
const readAhead = 1024

// cells reads the cells of a leaf that is in no list.
type cells[T any] struct {
	r      batcher[T]
	chunk  file.ColumnChunkReader
	write  cellWriter[T]
	levels levels
	memory *footprint
	def    [readAhead]int16
	rep    [readAhead]int16
	vals   [readAhead]T
	at, n  int // levels
	val, m int // values
}

// more decodes the next levels; n is 0 at the end of the chunk.
func (s *cells[T]) more() error {
	total, read, err := s.r.ReadBatch(readAhead, s.vals[:], s.def[:], s.rep[:])
	if err == nil {
		err = s.chunk.Err()
	}
	if total < 0 || total > readAhead || read < 0 || read > readAhead {
		return guard.ErrParquet
	}
	s.at = 0
	s.n = int(total)
	s.val = 0
	s.m = read
	return cmp.Or(err, s.memory.addToBatch(cellBytes*s.n+textBytes(s.vals[:read])))
}

// textBytes returns the length of values that are stored as bytes, 0 for others.
func textBytes[T any](values []T) int {
	switch values := any(values).(type) {
	case []parquet.ByteArray:
		return lengthOfAll(values)
	case []parquet.FixedLenByteArray:
		return lengthOfAll(values)
	}
	return 0
}

func lengthOfAll[T ~[]byte](values []T) (bytes int) {
	for _, v := range values {
		bytes += len(v)
	}
	return bytes
}

// load says whether there is another level.
func (s *cells[T]) load() (ok bool, err error) {
	if s.at == s.n {
		err = s.more()
	}
	return s.at < s.n, err
}

var (
	errFewValues = errors.New("there are fewer values than rows")
	errFewRows   = errors.New("the column has fewer rows than its row group")
)

func (s *cells[T]) fill(c *Column, row, n int, bad badRows) error {
	for n > 0 {
		ok, err := s.load()
		if err != nil {
			return err
		}
		if !ok {
			return errFewRows
		}
		k := min(n, s.n-s.at)
		if err := s.stretch(c, row, k, bad); err != nil {
			return err
		}
		row, n = row+k, n-k
	}
	return nil
}

// stretch adds the cells of n levels that are decoded.
func (s *cells[T]) stretch(c *Column, row, n int, bad badRows) error {
	if s.levels.maxDef == 0 {
		return s.present(c, row, n, bad)
	}
	for end := row + n; row < end; {
		def := s.def[s.at : s.at+end-row]
		k := 0
		for k < len(def) && def[k] >= s.levels.maxDef {
			k++
		}
		if err := s.present(c, row, k, bad); err != nil {
			return err
		}
		row += k
		for ; k < len(def) && def[k] < s.levels.maxDef; k++ {
			c.null(row)
			row++
			s.at++
		}
	}
	return nil
}

// present adds the cells of n levels that all have a value.
func (s *cells[T]) present(c *Column, row, n int, bad badRows) error {
	if s.val+n > s.m {
		return errFewValues
	}
	vals := s.vals[s.val : s.val+n]
	s.val, s.at = s.val+n, s.at+n
	if n == 0 || s.write.all != nil && s.write.all(c, row, vals) {
		return nil
	}
	for i, v := range vals {
		if why := s.write.one(c, row+i, v); why != "" {
			c.null(row + i)
			bad.note(row+i, c.Name, why)
		}
	}
	return nil
}

// listCells reads the cells of a list.
type listCells[T any] struct {
	s      *cells[T]
	one    Column // the current element
	narrow bool   // it was stored in at most 32 bits
}

func (l *listCells[T]) fill(c *Column, row, n int, bad badRows) error {
	for ; n > 0; row, n = row+1, n-1 {
		why, err := l.next(c, row)
		err = cmp.Or(err, l.s.memory.addTexts(c))
		if err != nil {
			return err
		}
		if why != "" {
			c.null(row)
			bad.note(row, c.Name, why)
		}
	}
	return nil
}

// next adds the next row's cell, or says why it does not fit; it is not added then.
func (l *listCells[T]) next(c *Column, row int) (reason string, err error) {
	s := l.s
	had, count := uint32(c.Texts.Len()), 0
	null := false
	for first := true; ; first = false {
		ok, err := s.load()
		if err != nil {
			return "", err
		}
		if !ok && first {
			return "", errFewRows
		}
		if !ok || !first && s.rep[s.at] == 0 {
			break
		}
		def := s.def[s.at]
		s.at++
		null = null || def < s.levels.repDef-1
		if def < s.levels.maxDef {
			continue // an empty list, a null list or a null element
		}
		if s.val == s.m {
			return "", errFewValues
		}
		s.val++
		count++
		if reason == "" {
			reason = l.element(c, s.vals[s.val-1], count)
		}
	}
	if reason != "" || null {
		c.cutTexts(had)
	}
	if reason == "" && null {
		c.null(row)
	} else if reason == "" {
		c.mark(row, true)
		c.endSet()
	}
	return reason, nil
}

var manyValues = fmt.Sprintf("the set has more than %d values", schema.MaxSetValues)

// element adds an element of a SET.
func (l *listCells[T]) element(c *Column, v T, count int) string {
	if count > schema.MaxSetValues {
		return manyValues
	}
	l.one.reset()
	if why := l.s.write.one(&l.one, 0, v); why != "" || l.one.Null(0) {
		return why
	}
	return c.element(&l.one, l.narrow)
}

// addTexts adds texts unless one of them is too long or not UTF-8.
func addTexts[T ~[]byte](c *Column, row int, vals []T) bool {
	if len(c.Texts.Off) == 0 {
		c.Texts.Off = append(c.Texts.Off, 0)
	}
	texts, from := c.Texts, len(c.Texts.Bytes)
	for _, v := range vals {
		if len(v) > schema.MaxTextBytes || len(v) > 0 && !utf8.RuneStart(v[0]) {
			return false
		}
		texts.Bytes = append(texts.Bytes, v...)
		texts.Off = append(texts.Off, uint32(len(texts.Bytes)))
	}
	// Together they are UTF-8, and none begins in the middle of a character: so each of them is.
	if !utf8.Valid(texts.Bytes[from:]) {
		return false
	}
	c.Texts = texts
	c.markAll(row, len(vals))
	return true
}

// whole returns a writer that converts each integer with to. If to is nil, integers are stored unchanged.
func whole[T int32 | int64](to func(int64) (cell int64, reason string)) cellWriter[T] {
	one := func(c *Column, row int, v T) string {
		cell, why := int64(v), ""
		if to != nil {
			cell, why = to(cell)
		}
		if why == "" {
			c.int(row, cell)
		}
		return why
	}
	all := func(c *Column, row int, vals []T) bool {
		if same, ok := any(vals).([]int64); ok && to == nil {
			c.Ints = append(c.Ints, same...)
			c.markAll(row, len(vals))
			return true
		}
		cells := c.Ints
		for _, v := range vals {
			cell := int64(v)
			if to != nil {
				var why string
				cell, why = to(cell)
				if why != "" {
					return false
				}
			}
			cells = append(cells, cell)
		}
		c.Ints = cells
		c.markAll(row, len(vals))
		return true
	}
	return cellWriter[T]{one, all}
}

// instantsIn returns cellWriter.all for times in a unit.
func instantsIn(unit arrow.TimeUnit) func(*Column, int, []int64) bool {
	return func(c *Column, row int, vals []int64) bool {
		first, last := kernel.Bounds(vals)
		_, tooEarly := timeCell(first, unit)
		_, tooLate := timeCell(last, unit)
		if tooEarly != "" || tooLate != "" || first < 0 { // dividing would round those before 1970 up
			return false
		}
		c.Ints = append(c.Ints, vals...)
		c.markAll(row, len(vals))
		cells := c.Ints[len(c.Ints)-len(vals):]
		switch unit {
		case arrow.Microsecond:
			for i, v := range cells {
				cells[i] = int64(uint64(v) / 1e3)
			}
		case arrow.Nanosecond:
			for i, v := range cells {
				cells[i] = int64(uint64(v) / 1e6)
			}
		default: // Parquet has no seconds
		}
		return true
	}
}

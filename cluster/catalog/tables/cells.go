package tables

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/musterdb/muster/storage/schema"
)

// row is the bytes of a row: the key (length, bytes), the number of cells and the cells. A cell is the kind of its
// value, 0 for null, and the value: BOOL, INT, DECIMAL (unscaled), DATE and TIMESTAMP as a zigzag varint, FLOAT and
// KEY as 8 bytes, TEXT as length and bytes, SET as number, lengths and bytes. Lengths and numbers are varints.
type row string

// usualRowBytes is the room on the stack in which a row is put together.
const usualRowBytes = 256

// newRow returns the bytes of a row.
func newRow(key string, cells []schema.Value) row {
	var room [usualRowBytes]byte
	b := appendRowHead(room[:0], key, len(cells))
	for i := range cells {
		b = appendCell(b, &cells[i])
	}
	return row(b)
}

func appendRowHead(b []byte, key string, cells int) []byte {
	return binary.AppendUvarint(appendText(b, key), uint64(cells))
}

// newTombstone returns the mark of a deleted row, which ends after its key. It is in no image.
func newTombstone(key string) row { return row(appendText(nil, key)) }

func (r row) isTombstone() bool {
	n, at := r.uvarint(0)
	return at+int(n) == len(r)
}

// count returns 1, or 0 for the empty row that stands for none.
func (r row) count() int { return min(len(r), 1) }

// size returns about how much memory a row takes in the overlay.
func (r row) size() int64 {
	const perRow = 8 + 4 + 8 // hash, end and a share of the leaf and the nodes above it
	return int64(len(r) + perRow*r.count())
}

func appendText(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func appendCell(b []byte, v *schema.Value) []byte {
	b = append(b, byte(v.Kind))
	switch v.Kind {
	case schema.KindNull:
		return b
	case schema.KindFloat:
		return binary.LittleEndian.AppendUint64(b, math.Float64bits(v.F+0)) // -0 becomes +0
	case schema.KindKey:
		return binary.LittleEndian.AppendUint64(b, uint64(v.I))
	case schema.KindText:
		return appendText(b, v.S)
	case schema.KindSet:
		b = binary.AppendUvarint(b, uint64(len(v.Set)))
		for _, s := range v.Set {
			b = appendText(b, s)
		}
		return b
	}
	return binary.AppendVarint(b, v.I)
}

// key returns the row's key.
func (r row) key() string {
	n, at := r.uvarint(0)
	return string(r[at : at+int(n)])
}

// cell returns the value of a column, which is of its type.
func (r row) cell(column int, t schema.Type) schema.Value {
	rd := reader{b: string(r)}
	rd.text()
	if n := int(rd.uvarint()); column >= n {
		return schema.Value{}
	}
	for range column {
		rd.skip()
	}
	v := rd.cell()
	if !v.Null() {
		v.Scale = t.Scale
	}
	return v
}

// cells returns a reader at the first cell.
func (r row) cells() reader {
	rd := reader{b: string(r)}
	rd.text()
	rd.uvarint() // a row has a cell for each column
	return rd
}

// readCells sets the value of each column.
func (r row) readCells(values []schema.Value, types []schema.Type) {
	rd := r.cells()
	for i, t := range types {
		values[i] = rd.cell()
		if !values[i].Null() {
			values[i].Scale = t.Scale
		}
	}
}

func (r row) uvarint(at int) (v uint64, next int) {
	rd := reader{b: string(r), at: at}
	v = rd.uvarint()
	return v, rd.at
}

var errBytes = errors.New("damaged bytes of a look-up or a list")

// reader reads what stands in bytes; after the first error it returns zeros.
type reader struct {
	b   string
	at  int
	err error
}

func (r *reader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf("%w: byte %d: %s", errBytes, r.at, fmt.Sprintf(format, args...))
	}
	r.at = len(r.b)
}

// end fails unless all bytes are read.
func (r *reader) end() {
	if r.at < len(r.b) {
		r.fail("%d bytes too many", len(r.b)-r.at)
	}
}

func (r *reader) uvarint() uint64 {
	v, shift := uint64(0), 0
	for i := r.at; i < len(r.b) && shift < 64; i++ {
		c := r.b[i]
		v |= uint64(c&0x7f) << shift
		if c < 0x80 {
			r.at = i + 1
			return v
		}
		shift += 7
	}
	r.fail("a number is cut off or too long")
	return 0
}

func (r *reader) varint() int64 {
	u := r.uvarint()
	return int64(u>>1) ^ -int64(u&1)
}

func (r *reader) take(n int) string {
	if n < 0 || n > len(r.b)-r.at {
		r.fail("%d bytes are missing", n-(len(r.b)-r.at))
		return ""
	}
	s := r.b[r.at : r.at+n]
	r.at += n
	return s
}

// text returns a text, which aliases what is read.
func (r *reader) text() string {
	n := r.uvarint()
	if n > uint64(len(r.b)) {
		r.fail("a text of %d bytes", n)
		return ""
	}
	return r.take(int(n))
}

func (r *reader) fixed64() uint64 {
	s := r.take(8)
	if r.err != nil {
		return 0
	}
	return binary.LittleEndian.Uint64([]byte(s))
}

func (r *reader) kind() schema.Kind {
	s := r.take(1)
	if r.err != nil {
		return schema.KindNull
	}
	return schema.Kind(s[0])
}

func (r *reader) cell() schema.Value {
	v := schema.Value{Kind: r.kind()}
	switch v.Kind {
	case schema.KindNull:
	case schema.KindFloat:
		v.F = math.Float64frombits(r.fixed64())
	case schema.KindKey:
		v.I = int64(r.fixed64())
	case schema.KindText:
		v.S = r.text()
	case schema.KindSet:
		v.Set = r.set()
	default:
		v.I = r.varint()
	}
	return v
}

func (r *reader) set() []string {
	n := r.uvarint()
	if n > schema.MaxSetValues {
		r.fail("a set of %d values", n)
		return nil
	}
	var set []string
	for ; n > 0 && r.err == nil; n-- {
		set = append(set, r.text())
	}
	return set
}

// skip passes a cell over.
func (r *reader) skip() {
	switch r.kind() {
	case schema.KindNull:
	case schema.KindFloat, schema.KindKey:
		r.take(8)
	case schema.KindText:
		r.text()
	case schema.KindSet:
		for n := r.uvarint(); n > 0 && r.err == nil; n-- {
			r.text()
		}
	default:
		r.uvarint()
	}
}

// checkCell says why a value that is not null cannot be one of a type, or nil.
func checkCell(v *schema.Value, t schema.Type) error {
	if v.Null() {
		return nil
	}
	if v.Kind != t.Kind {
		return fmt.Errorf("%v is no %v", v.Kind, t)
	}
	switch v.Kind {
	case schema.KindFloat:
		if v.F != v.F {
			return errors.New("not a number")
		}
	case schema.KindBool:
		if v.I&^1 != 0 {
			return fmt.Errorf("%d is not a BOOL", v.I)
		}
	case schema.KindText:
		return checkText(v.S, schema.MaxTextBytes)
	case schema.KindSet:
		return checkSet(v.Set)
	}
	return nil
}

func checkText(s string, most int) error {
	switch {
	case len(s) > most:
		return fmt.Errorf("a text of %d bytes; at most %d are allowed", len(s), most)
	case !utf8.ValidString(s):
		return errors.New("a text is not UTF-8")
	}
	return nil
}

func checkSet(set []string) error {
	if len(set) > schema.MaxSetValues {
		return fmt.Errorf("a set of %d values; at most %d are allowed", len(set), schema.MaxSetValues)
	}
	if !slices.IsSorted(set) || len(slices.Compact(slices.Clone(set))) < len(set) {
		return errors.New("a set is not sorted, or repeats a value")
	}
	for _, s := range set {
		if err := checkText(s, schema.MaxSetValueBytes); err != nil {
			return err
		}
	}
	return nil
}

package change

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Limits of what Decode makes of bytes: equal values take none, so few bytes can stand for many values.
const (
	maxParts   = 1 << 16
	maxElems   = 1 << 24   // texts of one list
	maxDecoded = 512 << 20 // bytes of arrays of one change
)

// ErrBytes is wrapped by every error of Decode: the bytes are not those of a change.
var ErrBytes = errors.New("damaged change")

// ErrNewer is wrapped as well if the bytes have a version or a kind of part that this program does not know.
var ErrNewer = errors.New("a newer program wrote it")

// Decode reads a change, all of it and nothing more, and checks it as Validate does. Texts and operations
// of the change alias b.
func Decode(b []byte) (*Change, error) { return DecodeIn(nil, b) }

// DecodeIn is Decode with the change's arrays in m.
func DecodeIn(m *Memory, b []byte) (*Change, error) { return decode(m, b, nil, nil) }

// DecodeParts is DecodeIn that also returns the bytes of each part, for AppendPart. There are none if another version
// encoded the change. allow, unless it is nil, is asked for bytes before they are made; its refusal is returned as it is.
func DecodeParts(m *Memory, b []byte, allow func(bytes int) error) (*Change, [][]byte, error) {
	var parts [][]byte
	ch, err := decode(m, b, allow, func(part []byte) { parts = append(parts, part) })
	if err != nil || b[0] != Version {
		return ch, nil, err
	}
	return ch, parts, nil
}

// decode is DecodeIn; it hands the bytes of each part to took, unless that is nil.
func decode(m *Memory, b []byte, allow func(bytes int) error, took func(part []byte)) (*Change, error) {
	header, b := CutHeader(b)
	d := newDecoder(b)
	d.mem, d.allow = m, allow
	if d.version = d.byte(); d.err == nil && d.version > Version {
		return nil, fmt.Errorf("%w: %w: version %d, this program knows %d to %d", ErrBytes, ErrNewer, d.version, oldest, Version)
	}
	if d.err == nil && d.version < oldest {
		return nil, fmt.Errorf("%w: version %d, this program knows %d to %d", ErrBytes, d.version, oldest, Version)
	}
	decoded := m.newChange()
	ch := &decoded.Change
	ch.Header = header
	for n := d.count(maxParts, "parts"); n > 0 && d.allowed(int(unsafe.Sizeof(Track{}))); n-- {
		from := d.b
		decoded.add(d.part())
		if took != nil {
			took(from[:len(from)-len(d.b)])
		}
	}
	if err := d.end(); err != nil {
		return nil, err
	}
	if err := Validate(ch); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBytes, err)
	}
	return ch, nil
}

// OnlyEvents says whether an encoded change has one part, which adds events.
func OnlyEvents(b []byte) bool {
	header, b := CutHeader(b)
	return header.Leaves == 0 && len(b) > 2 && b[1] == 1 &&
		(b[2] == kindTrack || b[2] == kindTrackIDs || b[2] == kindTrackExisting || b[2] == kindEventCheck || b[2] == kindIDCheck)
}

// decoder reads bytes; after the first error it returns zeroes.
type decoder struct {
	b       []byte
	size    int // of all
	spare   int // bytes of arrays that may still be made
	version byte
	mem     *Memory
	allow   func(bytes int) error // may be nil
	err     error

	isChecked bool // the part at hand has a precondition
}

func newDecoder(b []byte) *decoder { return &decoder{b: b, size: len(b), spare: maxDecoded} }

func (d *decoder) fail(format string, args ...any) {
	if d.err == nil {
		d.err = fmt.Errorf("%w: byte %d: %s", ErrBytes, d.size-len(d.b), fmt.Sprintf(format, args...))
		d.b = nil
	}
}

func (d *decoder) end() error {
	if d.err == nil && len(d.b) > 0 {
		d.fail("%d bytes too many", len(d.b))
	}
	return d.err
}

func (d *decoder) bytes(n int) []byte {
	if n < 0 || n > len(d.b) {
		d.fail("%d bytes are missing", n-len(d.b))
		return nil
	}
	b := d.b[:n:n]
	d.b = d.b[n:]
	return b
}

func (d *decoder) byte() byte {
	if b := d.bytes(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *decoder) byteBelow(n byte, what string) byte {
	v := d.byte()
	if v >= n {
		d.fail("%s %d is not below %d", what, v, n)
		return 0
	}
	return v
}

func (d *decoder) bool() bool { return d.byteBelow(2, "flag") == 1 }

func (d *decoder) uint() uint64 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 {
		d.fail("a number is cut off or too long")
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *decoder) int() int64 {
	v, n := binary.Varint(d.b)
	if n <= 0 {
		d.fail("a number is cut off or too long")
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *decoder) uint32() uint32 {
	v := d.uint()
	if v > math.MaxUint32 {
		d.fail("%d does not fit 32 bits", v)
		return 0
	}
	return uint32(v)
}

func (d *decoder) count(most int, what string) int {
	v := d.uint()
	if v > uint64(most) {
		d.fail("%d %s; at most %d are allowed", v, what, most)
		return 0
	}
	return int(v)
}

func (d *decoder) string(most int) string {
	return string(d.bytes(d.count(most, "bytes of a name")))
}

func (d *decoder) typ() schema.Type {
	return schema.Type{Kind: schema.Kind(d.byte()), Scale: d.byte()}
}

// take counts memory about to be made.
func (d *decoder) take(n int) bool {
	if d.spare -= n; d.spare < 0 {
		d.fail("the change holds more than %d bytes of values", maxDecoded)
		return false
	}
	return d.allowed(n)
}

func (d *decoder) allowed(bytes int) bool {
	if d.err == nil && d.allow != nil {
		if d.err = d.allow(bytes); d.err != nil {
			d.b = nil
		}
	}
	return d.err == nil
}

func (d *decoder) part() Part {
	switch k := d.byte(); k {
	case kindSchema:
		s := &Schema{d.schema()}
		if d.version > 1 {
			d.segments(s.To)
		}
		if d.version > 2 {
			d.objectTypes(s.To)
		}
		return s
	case kindConverting:
		s := &Schema{d.schema()}
		d.segments(s.To)
		d.objectTypes(s.To)
		d.conversions(s.To)
		return s
	case kindDropBase:
		return &DropBase{}
	case kindUpsert:
		return d.upsert(false)
	case kindExisting:
		return d.upsert(true)
	case kindOnlyNew:
		u := d.upsert(false)
		u.OnlyNew = true
		return u
	case kindIntegerIDs:
		u := &Upsert{Stamp: d.int(), Existing: true, IntegerIDs: d.deltas(MaxRows)}
		u.Cols = d.columns(u.Rows(), schema.MaxAttributes+1)
		return u
	case kindTrack:
		t := d.track()
		t.NearIDs = t.EventIDs != nil
		return t
	case kindTrackIDs:
		return d.track()
	case kindTrackExisting:
		t := d.track()
		t.Existing = true
		return t
	case kindEventCheck:
		return d.checkedTrack()
	case kindIDCheck:
		return d.trackWithIDCheck()
	case kindCorrects:
		return d.correctingTrack()
	case kindDelete:
		return &Delete{IDs: d.strings(MaxRows)}
	case kindDeleteIf:
		return &Delete{IfHash: d.uint(), IDs: d.strings(MaxRows)}
	case kindDeleteWithTombstone:
		return d.deleteWithTombstone()
	case kindPrecondition:
		return d.checkedPart()
	case kindPositions:
		return d.partWithPositions()
	case kindMessages:
		return d.partOfMessages()
	case kindTombstones:
		return d.tombstones()
	case kindSetHashKey:
		return &SetHashKey{HashKey{d.uint(), d.uint()}}
	case kindKeepOrder:
		return &KeepOrder{d.int()}
	case kindDeleteEvents:
		return d.deleteEvents()
	case kindObjects:
		return d.objects(false)
	case kindObjectsIf:
		return d.conditionalObjects()
	case kindDeleteObjects:
		return d.objects(true)
	case kindMaintain:
		return &Maintain{Stamp: d.int()}
	case kindSettle:
		return &Maintain{Stamp: d.int(), Settling: d.settling()}
	case kindForget:
		return &Forget{}
	default:
		if d.err == nil {
			d.err = fmt.Errorf("%w: %w: a part of unknown kind %d", ErrBytes, ErrNewer, k)
		}
		return &DropBase{}
	}
}

func (d *decoder) upsert(existing bool) *Upsert {
	u := &Upsert{Stamp: d.int(), Existing: existing, IDs: d.strings(MaxRows)}
	u.Cols = d.columns(u.IDs.Len(), schema.MaxAttributes+1)
	return u
}

func (d *decoder) deleteEvents() *DeleteEvents {
	x := &DeleteEvents{Event: schema.EventID(d.uint32())}
	n := d.count(MaxRows, "rows")
	x.IDs = d.strings(MaxRows)
	x.Codes = d.optional32(MaxRows)
	x.Times = d.ints(n)
	x.Hashes = d.hashes(n)
	return x
}

func (d *decoder) objects(remove bool) *Objects {
	o := &Objects{Stamp: d.int(), Event: schema.EventID(d.uint32()), Delete: remove, IDs: d.strings(MaxRows)}
	o.Codes = d.optional32(MaxRows)
	o.Objects = d.strings(MaxRows)
	if !remove {
		o.Props = d.columns(o.Objects.Len(), schema.MaxProps)
	}
	return o
}

func (d *decoder) hashes(n int) []uint64 {
	b := d.bytes(8 * n)
	if n == 0 || d.err != nil || !d.take(8*n) {
		return nil
	}
	v := room[uint64](d.mem, n)
	for i := range v {
		v[i] = binary.LittleEndian.Uint64(b[8*i:])
	}
	return v
}

func (d *decoder) track() *Track {
	t := d.mem.newTrack()
	t.Stamp = d.int()
	t.Event = schema.EventID(d.uint32())
	n := d.count(MaxRows, "rows")
	t.IDs = d.strings(MaxRows)
	t.Codes = d.optional32(MaxRows)
	t.Times = d.ints(n)
	if d.bool() {
		t.EventIDs = d.hashes(n)
	}
	t.Props = d.columns(n, schema.MaxProps+hiddenProps)
	return t
}

func (d *decoder) columns(rows, most int) []Column {
	n := d.count(most, "columns")
	var cols []Column
	if n > 0 && d.mem != nil { // n is not known to be true yet
		cols = d.mem.newColumns(min(n, stocked))[:0]
	}
	for ; n > 0 && d.allowed(int(unsafe.Sizeof(Column{}))); n-- {
		cols = append(cols, d.column(rows))
	}
	return cols
}

func (d *decoder) column(rows int) Column {
	c := Column{ID: d.uint32(), Type: d.typ()}
	if d.bool() {
		c.Ops = asOps(d.bytes(rows))
	}
	switch c.Type.Kind {
	case schema.KindFloat:
		c.Floats = d.floats(rows)
	case schema.KindText:
		c.Texts = d.strings(maxElems)
		c.Codes = d.optional32(rows)
	case schema.KindSet:
		c.Texts = d.strings(maxElems)
		c.Codes = d.optional32(maxElems)
		c.SetOff = d.steps(rows)
	default:
		c.Ints = d.ints(rows)
	}
	return c
}

// asOps views bytes as operations; Validate looks at their values.
func asOps(b []byte) []Op {
	return unsafe.Slice((*Op)(unsafe.SliceData(b)), len(b))
}

// asBytes views operations as bytes.
func asBytes(ops []Op) []byte {
	return unsafe.Slice((*byte)(unsafe.SliceData(ops)), len(ops))
}

func (d *decoder) floats(n int) []float64 {
	b := d.bytes(8 * n)
	if n == 0 || d.err != nil || !d.take(8*n) {
		return nil
	}
	v := room[float64](d.mem, n)
	for i := range v {
		v[i] = math.Float64frombits(binary.LittleEndian.Uint64(b[8*i:]))
	}
	return v
}

func (d *decoder) strings(most int) Strings {
	n := d.count(most, "texts")
	if n == 0 {
		return Strings{}
	}
	s := Strings{Off: d.steps(n)}
	if d.err != nil {
		return Strings{}
	}
	if total := int(s.Off[n]); total > 0 {
		s.Bytes = d.bytes(total)
	}
	return s
}

// steps reads n differences as n + 1 offsets from 0 on.
func (d *decoder) steps(n int) []uint32 {
	if !d.take(4 * (n + 1)) {
		return nil
	}
	if n == 0 {
		return []uint32{0}
	}
	r := d.narrow(n)
	if r.lo < 0 || r.lo > math.MaxUint32 {
		d.fail("a length of %d", r.lo)
	}
	if d.err != nil {
		return nil
	}
	off := room[uint32](d.mem, n+1)
	off[0] = 0
	if r.width == 8 || !r.readUint32s(off[1:]) {
		d.fail("a length of more than 4 GiB")
		return nil
	}
	sum := uint64(0)
	for i := 1; i <= n; i++ {
		sum += uint64(off[i])
		off[i] = uint32(sum)
	}
	if sum > math.MaxUint32 {
		d.fail("texts or sets of more than 4 GiB")
		return nil
	}
	return off
}

func (d *decoder) optional32(most int) []uint32 {
	n := d.count(most+1, "values") - 1
	if n < 0 || !d.take(4*n) {
		return nil
	}
	if n == 0 {
		return []uint32{}
	}
	r := d.narrow(n)
	if d.err != nil {
		return nil
	}
	v := room[uint32](d.mem, n)
	if r.lo < 0 || r.width == 8 || !r.readUint32s(v) {
		d.fail("a value does not fit 32 bits")
		return nil
	}
	return v
}

func (d *decoder) ints(n int) []int64 {
	if n == 0 || !d.take(8*n) {
		return nil
	}
	r := d.narrow(n)
	if d.err != nil {
		return nil
	}
	v := room[int64](d.mem, n)
	r.readInts(v)
	return v
}

// deltas reads what encoder.deltas wrote. It returns nil only after an error.
func (d *decoder) deltas(most int) []int64 {
	n := d.count(most, "rows")
	if !d.take(8 * n) {
		return nil
	}
	if n == 0 {
		return []int64{}
	}
	v := room[int64](d.mem, n)
	sum := d.int()
	v[0] = sum
	for run := range slices.Chunk(v[1:], deltaRun) {
		r := d.narrow(len(run))
		if d.err != nil {
			return nil
		}
		r.readInts(run)
		for i, delta := range run {
			sum += delta
			run[i] = sum
		}
	}
	return v
}

// narrowArray is n values of a width, over a least value.
type narrowArray struct {
	width byte
	lo    int64
	raw   []byte
}

func (d *decoder) narrow(n int) narrowArray {
	w := d.byte()
	if w != 0 && w != 1 && w != 2 && w != 4 && w != 8 {
		d.fail("values of %d bytes", w)
	}
	return narrowArray{w, d.int(), d.bytes(n * int(w))}
}

// readInts reads the values of an array into v, as many as there are. They wrap round.
func (r *narrowArray) readInts(v []int64) {
	raw := r.raw[:len(v)*int(r.width)]
	switch r.width {
	case 0:
		for i := range v {
			v[i] = r.lo
		}
	case 1:
		kernel.Widen8(v, raw, r.lo)
	case 2:
		kernel.Widen16(v, valuesOf[uint16](raw), r.lo)
	case 4:
		kernel.Widen32(v, valuesOf[uint32](raw), r.lo)
	case 8:
		for i := range v {
			v[i] = r.lo + int64(binary.LittleEndian.Uint64(raw[8*i:8*i+8:8*i+8]))
		}
	}
}

// valuesOf returns little-endian bytes as their values, which need not be aligned.
func valuesOf[T uint16 | uint32](raw []byte) []T {
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(raw))), len(raw)/int(unsafe.Sizeof(T(0))))
}

// readUint32s reads the values of an array of at most four bytes each into v, as many as there are. It says whether all of them fit.
func (r *narrowArray) readUint32s(v []uint32) (fits bool) {
	lo, top := uint32(r.lo), uint64(0)
	switch r.width {
	case 0:
		for i := range v {
			v[i] = lo
		}
	case 1:
		for i, x := range r.raw[:len(v)] {
			v[i], top = lo+uint32(x), max(top, uint64(x))
		}
	case 2:
		for i := range v {
			x := binary.LittleEndian.Uint16(r.raw[2*i : 2*i+2 : 2*i+2])
			v[i], top = lo+uint32(x), max(top, uint64(x))
		}
	case 4:
		for i := range v {
			x := binary.LittleEndian.Uint32(r.raw[4*i : 4*i+4 : 4*i+4])
			v[i], top = lo+x, max(top, uint64(x))
		}
	}
	return r.lo >= 0 && r.lo <= math.MaxUint32 && uint64(r.lo)+top <= math.MaxUint32
}

func (d *decoder) settling() Settling {
	mergeBelow, maxSpanLog2, packFrom := d.uint(), d.byte(), d.uint()
	s := Settling{MergeBelow: uint16(mergeBelow), MaxSpanLog2: maxSpanLog2, PackFrom: uint16(packFrom), Only: d.bool()}
	if max(mergeBelow, packFrom) > math.MaxUint16 || s == (Settling{}) {
		d.fail("limits of settling are out of range")
	}
	return s
}

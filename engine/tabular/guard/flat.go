package guard

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// errFlat is the error of metadata that is not a FlatBuffer.
var errFlat = errors.New("the metadata of a message is damaged")

// The positions of fields in the tables of Arrow's Message.fbs and Schema.fbs.
const (
	messageHeaderType, messageHeader, messageBody = 1, 2, 3
	schemaFields, schemaMetadata, schemaFeatures  = 1, 2, 3
	fieldTypeOf, fieldType, fieldDictionary       = 2, 3, 4
	fieldChildren, fieldMetadata                  = 5, 6
	decimalPrecision, decimalScale, decimalBits   = 0, 1, 2
	typeInt, typeDecimal                          = 2, 7
	typeBinaryView, typeTextView                  = 23, 24
	footerSchema, footerDictionaries, footerBatch = 1, 2, 3
	headerSchema, headerDictionary, headerRecord  = 1, 2, 3
	recordBuffers, recordViews, dictionaryData    = 2, 4, 1
)

// maxDepth is how deep metadata and types may nest.
const maxDepth = 64

// maxFields is the most fields of a schema, nested ones counted. It also bounds the visits of one that
// refers to the same fields again and again.
const maxFields = 10_000

// checkMessage validates a message's header type and vector lengths, by which the decoder allocates. It returns the body's
// length and, for a schema, Frames.Scales. A schema sets views, and later messages are checked against it.
func checkMessage(meta []byte, views *viewFields) (body int64, scales map[string]int32, err error) {
	f := flat{b: meta}
	root := f.u32(0)
	header := f.field(root, messageHeaderType)
	if header == 0 {
		return 0, nil, errFlat
	}
	if at := f.field(root, messageBody); at != 0 {
		body = int64(f.u64(at))
	}
	table := f.table(root, messageHeader)
	switch f.u8(header) {
	case headerSchema:
		f.schema(table)
		*views = f.viewed
	case headerDictionary:
		f.views(f.table(table, dictionaryData), views.coded)
	case headerRecord:
		f.views(table, views.plain)
	default:
		return 0, nil, errors.New("the stream holds a message that is neither schema, dictionary nor record batch")
	}
	if f.bad || table == 0 {
		return 0, nil, errFlat
	}
	return body, f.scales, nil
}

// flat reads a FlatBuffer with every offset checked. Position 0 is none; after a bad offset all reads are 0.
type flat struct {
	b      []byte
	bad    bool
	seen   int
	scales map[string]int32
	viewed viewFields
}

// viewFields is how many fields of a schema hold views: those of record batches, and the most of any one dictionary.
type viewFields struct{ plain, coded int }

func (f *flat) at(pos, n uint32) []byte {
	if f.bad || uint64(pos)+uint64(n) > uint64(len(f.b)) {
		f.bad = true
		return make([]byte, 8)
	}
	return f.b[pos:]
}

func (f *flat) u8(pos uint32) byte    { return f.at(pos, 1)[0] }
func (f *flat) u16(pos uint32) uint16 { return binary.LittleEndian.Uint16(f.at(pos, 2)) }
func (f *flat) u32(pos uint32) uint32 { return binary.LittleEndian.Uint32(f.at(pos, 4)) }
func (f *flat) u64(pos uint32) uint64 { return binary.LittleEndian.Uint64(f.at(pos, 8)) }

// field returns the position of a table's field, 0 if it is absent.
func (f *flat) field(table uint32, i uint32) uint32 {
	vtable := table - f.u32(table) // a signed offset; wrapping is what it means
	size := f.u16(vtable)
	if f.bad || uint32(size) <= 4+2*i { // as the decoder has it: of an odd size it reads half beyond the end
		return 0
	}
	off := f.u16(vtable + 4 + 2*i)
	if off == 0 {
		return 0
	}
	return table + uint32(off)
}

// table returns the position of the table, vector or string that a field refers to.
func (f *flat) table(table, i uint32) uint32 {
	pos := f.field(table, i)
	if pos == 0 {
		return 0
	}
	to := pos + f.u32(pos)
	if to < pos {
		f.bad = true
	}
	return to
}

// vector returns the position of the first element and the number of elements of so many bytes.
func (f *flat) vector(table, i, width uint32) (pos, n uint32) {
	v := f.table(table, i)
	if v == 0 || f.bad {
		return 0, 0
	}
	n = f.u32(v)
	if uint64(n)*uint64(width) > uint64(len(f.b)) {
		f.bad = true
		return 0, 0
	}
	f.at(v+4, n*width)
	return v + 4, n
}

// strings checks a vector of key-value pairs.
func (f *flat) strings(table, i uint32) {
	pos, n := f.vector(table, i, 4)
	f.seen += int(n)
	if f.seen > maxFields {
		f.bad = true
	}
	for ; n > 0 && !f.bad; n, pos = n-1, pos+4 {
		pair := pos + f.u32(pos)
		f.vector(pair, 0, 1)
		f.vector(pair, 1, 1)
	}
}

// schema checks the table of a schema.
func (f *flat) schema(table uint32) {
	f.strings(table, schemaMetadata)
	f.vector(table, schemaFeatures, 8)
	f.viewed.plain = f.fields(table, schemaFields, 0, nil)
}

// fields checks a vector of fields and their children, and returns how many hold views outside of dictionaries.
func (f *flat) fields(table, i uint32, depth int, path []int) (views int) {
	pos, n := f.vector(table, i, 4)
	f.seen += int(n)
	if f.seen > maxFields || depth > maxDepth {
		f.bad = true
	}
	for at := 0; n > 0 && !f.bad; n, pos, at = n-1, pos+4, at+1 {
		field, path := pos+f.u32(pos), append(path[:len(path):len(path)], at)
		f.vector(field, 0, 1) // the name
		f.strings(field, fieldMetadata)
		f.decimal(field, path)
		own := f.fields(field, fieldChildren, depth+1, path)
		if kind := f.field(field, fieldTypeOf); kind != 0 && (f.u8(kind) == typeBinaryView || f.u8(kind) == typeTextView) {
			own++
		}
		if f.field(field, fieldDictionary) != 0 {
			f.viewed.coded = max(f.viewed.coded, own)
		} else {
			views += own
		}
	}
	return views
}

// decimal rewrites a 32- or 64-bit decimal field, which the decoder does not support, as an integer, and records its scale.
func (f *flat) decimal(field uint32, path []int) {
	kind, table := f.field(field, fieldTypeOf), f.table(field, fieldType)
	if kind == 0 || table == 0 || f.u8(kind) != typeDecimal {
		return
	}
	width, precision, scale := f.field(table, decimalBits), f.field(table, decimalPrecision), f.field(table, decimalScale)
	if width == 0 || precision == 0 || f.u32(width) != 32 && f.u32(width) != 64 || f.bad {
		return
	}
	// The width of an Int stands where the precision does, its sign where the scale does: whatever it says, the bits are
	// the same.
	f.b[kind] = typeInt
	copy(f.at(precision, 4), f.at(width, 4)[:4])
	if f.scales == nil {
		f.scales = map[string]int32{}
	}
	f.scales[Path(path)] = 0
	if scale != 0 {
		f.scales[Path(path)] = int32(f.u32(scale))
	}
}

// Path identifies a nested field by its index at each level of the schema.
func Path(places []int) string { return fmt.Sprint(places) }

// views validates a record batch's buffer counts for view columns. The decoder allocates by them, and reads them without a
// bounds check.
func (f *flat) views(record uint32, fields int) {
	if record == 0 {
		return
	}
	_, left := f.vector(record, recordBuffers, 16)
	pos, n := f.vector(record, recordViews, 8)
	if pos != 0 && int(n) < fields {
		f.bad = true
	}
	for ; n > 0 && !f.bad; n, pos = n-1, pos+8 {
		count := f.u64(pos)
		if count > uint64(left) {
			f.bad = true
			return
		}
		left -= uint32(count)
	}
}

package tabular

import (
	"encoding/binary"

	"github.com/apache/arrow/go/v17/parquet"

	"github.com/musterdb/muster/engine/tabular/guard"
)

// deltas decodes the delta-encoded pages of a column chunk.
type deltas struct {
	last []byte // the text at the end of the page before: some writers let the next page go on from it (PARQUET-246)
}

// toPlain re-encodes a delta-encoded page as PLAIN: integers of 4 or 8 bytes, or byte arrays of width bytes, length-prefixed if
// width is 0. It allows at most n values and limit bytes. The library's own decoders trust every length that they read.
func (d *deltas) toPlain(encoding parquet.Encoding, b []byte, width int, n, limit int64) ([]byte, error) {
	first, rest, err := readDeltas(b, n, limit)
	if err != nil {
		return nil, err
	}
	if encoding == parquet.Encodings.DeltaBinaryPacked {
		return plainInts(first, width)
	}
	prefixes, lengths := []int64(nil), first
	if encoding == parquet.Encodings.DeltaByteArray {
		prefixes = first
		lengths, rest, err = readDeltas(rest, n, limit)
		if err != nil {
			return nil, err
		}
		if len(lengths) != len(prefixes) {
			return nil, guard.ErrParquet
		}
	}
	return d.plainTexts(prefixes, lengths, rest, width, limit)
}

func plainInts(values []int64, width int) ([]byte, error) {
	out := make([]byte, 0, len(values)*width)
	for _, v := range values {
		switch width {
		case 4:
			out = binary.LittleEndian.AppendUint32(out, uint32(v))
		case 8:
			out = binary.LittleEndian.AppendUint64(out, uint64(v))
		default:
			return nil, guard.ErrParquet
		}
	}
	return out, nil
}

// plainTexts rebuilds texts from their suffixes in b and, if there are prefixes, the bytes that each shares with the previous
// one.
func (d *deltas) plainTexts(prefixes, lengths []int64, b []byte, width int, limit int64) ([]byte, error) {
	var out []byte
	before := d.last
	for i, n := range lengths {
		prefix := int64(0)
		if prefixes != nil {
			prefix = prefixes[i]
		}
		if n < 0 || n > int64(len(b)) || prefix < 0 || prefix > int64(len(before)) || width > 0 && prefix+n != int64(width) {
			return nil, guard.ErrParquet
		}
		if int64(len(out))+4+prefix+n > limit {
			return nil, guard.ErrMemory
		}
		if width == 0 {
			out = binary.LittleEndian.AppendUint32(out, uint32(prefix+n))
		}
		from := len(out)
		out = append(append(out, before[:prefix]...), b[:n]...)
		before, b = out[from:], b[n:]
	}
	d.last = before
	return out, nil
}

// readDeltas decodes DELTA_BINARY_PACKED (Encodings.md): each value is the previous one, plus its block's minimum delta, plus a
// bit-packed offset. It also returns the remaining bytes.
func readDeltas(b []byte, most, limit int64) (values []int64, rest []byte, err error) {
	r := deltaReader{b: b}
	block, parts, count, value := r.uvarint(), r.uvarint(), r.uvarint(), r.varint()
	if r.bad || parts == 0 || block == 0 || block%parts != 0 || block > 1<<24 || count > uint64(most) {
		return nil, nil, guard.ErrParquet
	}
	if int64(count) > limit/8 {
		return nil, nil, guard.ErrMemory
	}
	values = make([]int64, 0, count)
	for each := int(block / parts); len(values) < int(count); {
		if len(values) == 0 {
			values = append(values, value)
			if count == 1 {
				break
			}
		}
		least := r.varint()
		if r.bad || parts > uint64(len(r.b)) {
			return nil, nil, guard.ErrParquet
		}
		widths := r.b[:parts]
		r.b = r.b[parts:]
		for _, width := range widths {
			left := int(count) - len(values)
			if left == 0 {
				break // the widths of parts without values say nothing
			}
			part := r.part(each, uint(width))
			if r.bad {
				return nil, nil, guard.ErrParquet
			}
			for i := range min(each, left) {
				value += least + int64(unpacked(part, uint(i)*uint(width), uint(width)))
				values = append(values, value)
			}
		}
	}
	return values, r.b, nil
}

// deltaReader reads the headers and miniblocks of that encoding.
type deltaReader struct {
	b   []byte
	bad bool
}

func (r *deltaReader) uvarint() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.bad = true
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *deltaReader) varint() int64 {
	v := r.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// part returns the bytes of n packed numbers.
func (r *deltaReader) part(n int, width uint) []byte {
	bytes := (uint64(n)*uint64(width) + 7) / 8
	if width > 64 || bytes > uint64(len(r.b)) {
		r.bad = true
		return nil
	}
	part := r.b[:bytes]
	r.b = r.b[bytes:]
	return part
}

// unpacked returns the number of width bits at a bit of b.
func unpacked(b []byte, bit, width uint) uint64 {
	if width == 0 {
		return 0
	}
	var word [9]byte
	copy(word[:], b[bit>>3:])
	v := binary.LittleEndian.Uint64(word[:]) >> (bit & 7)
	if over := bit&7 + width; over > 64 {
		v |= uint64(word[8]) << (64 - bit&7)
	}
	return v & (^uint64(0) >> (64 - width))
}

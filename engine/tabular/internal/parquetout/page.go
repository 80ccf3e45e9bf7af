package parquetout

import (
	"encoding/binary"
	"errors"
	"math"
	"math/bits"
	"sync"

	"github.com/apache/arrow/go/v17/parquet"

	"github.com/musterdb/muster/engine/internal/recycle"
)

// A page ends with the stride that gives it so many bytes of plain values, or so many levels.
const (
	pageBytes  = 512 << 10
	pageLevels = 128 << 10
)

// draft is a data page that is being filled. It has plain values or codes.
type draft struct {
	definition, repetition []uint8
	plain                  []byte
	codes                  []uint32
	codeBits               int

	packed []byte // scratch of encode
}

var drafts = sync.Pool{New: func() any { return new(draft) }}

func newDraft() *draft {
	d := drafts.Get().(*draft)
	*d = draft{definition: d.definition[:0], repetition: d.repetition[:0], plain: d.plain[:0], codes: d.codes[:0], packed: d.packed[:0]}
	return d
}

func (d *draft) isFull() bool { return len(d.plain) >= pageBytes || len(d.definition) >= pageLevels }

// page is a page as the file has it.
type page struct {
	isDictionary bool
	encoding     parquet.Encoding
	count        int // of levels, or of a dictionary's values

	stored       []byte // the header and the compressed body
	uncompressed int    // bytes, with the header
	bounds       bounds // of its plain values
}

func (p *page) encode(d *draft, l *layout, codec Codec) error {
	if l.isList {
		d.packed = appendLevels(d.packed, d.repetition, 1)
	}
	if l.defined > 0 {
		d.packed = appendLevels(d.packed, d.definition, l.defined)
	}
	levels := len(d.packed)
	p.bounds = l.boundsOf(d.plain)
	switch {
	case p.encoding == parquet.Encodings.RLEDict:
		d.packed = appendRuns(append(d.packed, byte(d.codeBits)), d.codes, d.codeBits)
	case l.physical == parquet.Types.Boolean:
		d.packed = appendPacked(d.packed, d.plain, 1)
	default:
		return p.compress(d.packed, d.plain, codec)
	}
	return p.compress(d.packed[:levels], d.packed[levels:], codec)
}

// appendLevels appends levels, prefixed with their length in bytes.
func appendLevels(dst, levels []uint8, highest uint8) []byte {
	begin := len(dst) + lengthBytes
	dst = appendRuns(extend(dst, lengthBytes), levels, bits.Len8(highest))
	le.PutUint32(dst[begin-lengthBytes:], uint32(len(dst)-begin))
	return dst
}

// compress makes the page of its encoded parts.
func (p *page) compress(levels, values []byte, codec Codec) error {
	size := len(levels) + len(values)
	if size > math.MaxInt32/2 {
		return errors.New("a page of Parquet would have more than 1 GiB; write records of fewer rows")
	}
	c := compressors.Get().(*compressor)
	defer compressors.Put(c)
	body, err := c.compress(levels, values, codec)
	header := p.header(size, len(body))
	p.uncompressed = len(header) + size
	p.stored = recycle.Dirty[byte](len(header) + len(body))
	copy(p.stored[copy(p.stored, header):], body)
	return err
}

// header returns the PageHeader in Thrift's compact protocol. There a field begins with a byte that has the distance of its number from
// that of the field before, and its type.
func (p *page) header(uncompressed, compressed int) []byte {
	const (
		nextInt32, endOfStruct           = 1<<4 | 5, 0
		dataPage, dataHeader             = 0, 2<<4 | 12
		dictionaryPage, dictionaryHeader = 2, 4<<4 | 12
	)
	appendFields := func(dst []byte, fields ...int) []byte {
		for _, field := range fields {
			dst = binary.AppendVarint(append(dst, nextInt32), int64(field))
		}
		return dst
	}
	h := make([]byte, 0, 32)
	if p.isDictionary {
		h = append(appendFields(h, dictionaryPage, uncompressed, compressed), dictionaryHeader)
		h = appendFields(h, p.count, int(p.encoding))
	} else {
		ofLevels := int(parquet.Encodings.RLE)
		h = append(appendFields(h, dataPage, uncompressed, compressed), dataHeader)
		h = appendFields(h, p.count, int(p.encoding), ofLevels, ofLevels)
	}
	return append(h, endOfStruct, endOfStruct)
}

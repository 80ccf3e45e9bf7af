package tabular

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"sync"

	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	pq "github.com/apache/arrow/go/v17/parquet/schema"
	"github.com/klauspost/compress/zstd"

	"github.com/musterdb/muster/engine/tabular/guard"
)

// pages replaces the library's page reader for a column chunk. That reader supports neither LZ4 nor BYTE_STREAM_SPLIT, stops at
// empty pages, and passes on pages with fewer levels than they claim, on which the decoders loop for ever.
type pages struct {
	in         io.ReaderAt
	at, end    int64 // in the file
	left       int64 // values that no page had yet
	limit      int64 // bytes of a page
	codec      compress.Compression
	leaf       *pq.Column
	dictValues int64
	packed     *[]byte // room for a page as it is stored, which the columns of a file share
	unpacked   *[]byte // room for one data page after the other; nil if values may point into earlier pages
	deltas     deltas
	page       file.Page
	err        error

	memory               *footprint
	dictBytes, pageBytes int // that memory counts for the dictionary, and for the current page
}

// dictHeader is what old writers left out of a chunk's length: the header of its dictionary (PARQUET-816).
const dictHeader = 100

func newPages(in io.ReaderAt, size, limit int64, leaf *pq.Column, meta *metadata.ColumnChunkMetaData, packed *[]byte, memory *footprint) (*pages, error) {
	start := meta.DataPageOffset()
	if meta.HasDictionaryPage() && meta.DictionaryPageOffset() > 0 && meta.DictionaryPageOffset() < start {
		start = meta.DictionaryPageOffset()
	}
	length := meta.TotalCompressedSize()
	if start < 0 || length < 0 || start > size || length > size-start {
		return nil, errors.New("the column does not lie within the file")
	}
	if how := meta.Compression(); !unpacks(how) {
		return nil, fmt.Errorf("the column is compressed with %s, which cannot be read; write the file with zstd, snappy, gzip, brotli or lz4", how)
	}
	return &pages{in: in, at: start, end: min(start+length+dictHeader, size), left: meta.NumValues(), limit: limit, codec: meta.Compression(), leaf: leaf, packed: packed, memory: memory}, nil
}

// count reserves memory for the next page. The previous page stays charged until the batch ends, since values may alias it.
func (p *pages) count(h guard.Page) error {
	before := p.pageBytes
	p.memory.Give(before)
	p.pageBytes = 0
	if err := p.memory.addToBatch(before); err != nil {
		return err
	}
	if h.Kind != guard.DictionaryPage {
		return p.hold(&p.pageBytes, int(h.Uncompressed+h.Compressed))
	}
	p.dictValues = max(0, min(h.Values, h.Uncompressed))
	decoded := h.Uncompressed
	if t := p.leaf.PhysicalType(); t == parquet.Types.ByteArray || t == parquet.Types.FixedLenByteArray {
		decoded += p.dictValues * int64(parquet.ByteArraySizeBytes)
	}
	return p.hold(&p.dictBytes, int(h.Uncompressed+h.Compressed+decoded))
}

// hold counts memory in one of dictBytes and pageBytes.
func (p *pages) hold(in *int, bytes int) error {
	err := p.memory.Take(bytes)
	if err == nil {
		*in += bytes
	}
	return err
}

// close says that nothing of the chunk is in use any more.
func (p *pages) close() { p.memory.Give(p.dictBytes + p.pageBytes) }

// SetMaxPageHeaderSize is part of file.PageReader; the guard knows how long a header may be.
func (p *pages) SetMaxPageHeaderSize(int) {}

// Reset is part of file.PageReader; nobody calls it.
func (p *pages) Reset(parquet.BufferedReader, int64, compress.Compression, *file.CryptoContext) {
	p.err = errors.New("the pages of a column are read once")
}

// Page returns the current page.
func (p *pages) Page() file.Page { return p.page }

// Err returns why there is no next page, nil at the end.
func (p *pages) Err() error { return p.err }

// Next reads the next page that has values.
func (p *pages) Next() bool {
	p.page = nil
	for p.page == nil && p.err == nil && p.left > 0 && p.at < p.end {
		h, err := guard.ReadPage(p.in, p.at, p.end, p.limit)
		if err == nil {
			err = p.read(h)
		}
		p.at, p.err = p.at+h.Header+h.Compressed, err
	}
	return p.page != nil && p.err == nil
}

// read reads the page after its header. Pages of other kinds are skipped, as the format wants it.
func (p *pages) read(h guard.Page) error {
	if h.Kind != guard.DictionaryPage && (h.Values == 0 || h.Kind != guard.DataPage && h.Kind != guard.DataPageV2) {
		return nil
	}
	if err := p.count(h); err != nil {
		return err
	}
	var data []byte
	if p.unpacked != nil && h.Kind != guard.DictionaryPage {
		data = reuse(p.unpacked, int(h.Uncompressed))
	} else {
		data = make([]byte, h.Uncompressed)
	}
	levels := int(h.DefBytes + h.RepBytes)
	if err := p.unpack(h, data, levels); err != nil {
		return err
	}
	if h.Kind == guard.DictionaryPage {
		p.page = file.NewDictionaryPage(memory.NewBufferBytes(data), int32(h.Values), parquet.Encoding(h.Encoding))
		return nil
	}
	// The levels are validated here, because the library's decoders never return if there are too few.
	p.left -= h.Values
	if h.Kind == guard.DataPage {
		var err error
		levels, err = p.levels(h, data)
		if err != nil {
			return err
		}
	} else if !p.covered(p.leaf.MaxRepetitionLevel(), data[:h.RepBytes], h.Values) || !p.covered(p.leaf.MaxDefinitionLevel(), data[h.RepBytes:levels], h.Values) {
		return errFewLevels
	}
	encoding, values, err := p.values(h, data[levels:])
	if err != nil {
		return err
	}
	if encoding != parquet.Encoding(h.Encoding) {
		if err := p.hold(&p.pageBytes, 2*len(values)); err != nil { // deltas keeps them for its last text
			return err
		}
		data = append(data[:levels:levels], values...)
	}
	n, buf := int32(h.Values), memory.NewBufferBytes(data)
	if h.Kind == guard.DataPage {
		p.page = file.NewDataPageV1(buf, n, encoding, parquet.Encoding(h.DefEncoding), parquet.Encoding(h.RepEncoding), int32(len(data)))
		return nil
	}
	p.page = file.NewDataPageV2(buf, n, int32(h.Nulls), int32(h.Rows), encoding, int32(h.DefBytes), int32(h.RepBytes), int32(len(data)), false)
	return nil
}

// reuse returns size uninitialised bytes of a buffer. It replaces an oversized buffer, since only the current page is accounted
// for.
func reuse(buffer *[]byte, size int) []byte {
	if cap(*buffer) < size || cap(*buffer) > 2*size {
		*buffer = make([]byte, size, size+size/8)
	}
	return (*buffer)[:size:size]
}

// unpack decompresses a page's body into data. The first levels bytes are stored uncompressed.
func (p *pages) unpack(h guard.Page, data []byte, levels int) error {
	body := p.at + h.Header
	if h.Stored || p.codec == compress.Codecs.Uncompressed {
		if h.Compressed != h.Uncompressed {
			return guard.ErrParquet
		}
		_, err := p.in.ReadAt(data, body)
		return err
	}
	if int64(cap(*p.packed)) < h.Compressed {
		*p.packed = make([]byte, h.Compressed)
	}
	packed := (*p.packed)[:h.Compressed]
	if _, err := p.in.ReadAt(packed, body); err != nil {
		return err
	}
	copy(data, packed[:levels])
	if len(data) == levels { // some writers compress nothing to nothing
		return nil
	}
	return unpack(p.codec, data[levels:], packed[levels:])
}

var errFewLevels = errors.New("a page has fewer levels than values")

// levels validates the levels of a V1 data page, and returns their length in bytes.
func (p *pages) levels(h guard.Page, data []byte) (n int, err error) {
	for _, l := range []struct {
		most     int16
		encoding int64
	}{{p.leaf.MaxRepetitionLevel(), h.RepEncoding}, {p.leaf.MaxDefinitionLevel(), h.DefEncoding}} {
		switch b := data[n:]; {
		case l.most == 0:
		case parquet.Encoding(l.encoding) == parquet.Encodings.BitPacked:
			n += int(h.Values*int64(bits.Len16(uint16(l.most)))+7) / 8
		case len(b) < 4 || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-4):
			return 0, guard.ErrParquet
		default:
			end := 4 + int(binary.LittleEndian.Uint32(b))
			if !p.covered(l.most, b[4:end], h.Values) {
				return 0, errFewLevels
			}
			n += end
		}
		if n > len(data) {
			return 0, errFewLevels
		}
	}
	return n, nil
}

// covered says whether there are levels for as many values, if the column has such levels at all.
func (p *pages) covered(most int16, b []byte, values int64) bool {
	return most == 0 || (&runs{b: b, width: uint(bits.Len16(uint16(most)))}).covers(int(values))
}

// byteStreamSplit is BYTE_STREAM_SPLIT of parquet.thrift, which the library does not name.
const byteStreamSplit = parquet.Encoding(9)

// values returns a page's values in an encoding that the library decodes safely: PLAIN, or validated dictionary indices or
// booleans.
func (p *pages) values(h guard.Page, b []byte) (encoding parquet.Encoding, values []byte, err error) {
	encoding = parquet.Encoding(h.Encoding)
	required := p.leaf.MaxDefinitionLevel() == 0
	switch encoding {
	case parquet.Encodings.Plain:
	case byteStreamSplit:
		return parquet.Encodings.Plain, b, decodeStreamSplit(b, width(p.leaf))
	case parquet.Encodings.DeltaBinaryPacked, parquet.Encodings.DeltaByteArray, parquet.Encodings.DeltaLengthByteArray:
		b, err = p.deltas.toPlain(encoding, b, width(p.leaf), h.Values, p.limit)
		return parquet.Encodings.Plain, b, err
	case parquet.Encodings.PlainDict, parquet.Encodings.RLEDict:
		if required && (len(b) == 0 || b[0] > 32 || !(&runs{b: b[1:], width: uint(b[0])}).covers(int(h.Values))) {
			err = errFewValues
		} else if len(b) > 0 && !p.nearDictionary(b, h.Values) {
			err = errPastDictionary
		}
	case parquet.Encodings.RLE:
		if required && (len(b) < 4 || !(&runs{b: b[4:], width: 1}).covers(int(h.Values))) {
			err = errFewValues
		}
	default:
		err = fmt.Errorf("the values are encoded as %s, which cannot be read", encoding)
	}
	return encoding, b, err
}

var errPastDictionary = errors.New("a value lies past the end of its dictionary")

// nearDictionary says whether a page's indices are within the dictionary, or not far past it. The library allocates up to an
// index before it rejects it. For ordinary pages the bit width proves this without unpacking.
func (p *pages) nearDictionary(b []byte, n int64) bool {
	return b[0] <= 32 && (&runs{b: b[1:], width: uint(b[0])}).within(uint(bits.Len64(uint64(p.dictValues)|0xffff)), int(n))
}

// width returns the bytes of a leaf's value, 0 if they differ.
func width(leaf *pq.Column) int {
	switch leaf.PhysicalType() {
	case parquet.Types.Float, parquet.Types.Int32:
		return 4
	case parquet.Types.Double, parquet.Types.Int64:
		return 8
	case parquet.Types.FixedLenByteArray:
		return leaf.TypeLength()
	}
	return 0
}

// decodeStreamSplit decodes BYTE_STREAM_SPLIT in place. That encoding stores the first bytes of all values, then the second bytes, and so
// on.
func decodeStreamSplit(b []byte, width int) error {
	if width <= 0 || len(b)%width != 0 {
		return guard.ErrParquet
	}
	split, n := append([]byte(nil), b...), len(b)/width
	for k := range width {
		for i, v := range split[k*n : (k+1)*n] {
			b[i*width+k] = v
		}
	}
	return nil
}

// lz4Raw is LZ4_RAW of parquet.thrift, which the library does not name. Its own LZ4 is the older one, of Hadoop.
const lz4Raw = compress.Compression(7)

// unpacks says whether unpack knows a compression.
func unpacks(how compress.Compression) bool {
	if how == lz4Raw || how == compress.Codecs.Lz4 {
		return true
	}
	_, err := compress.GetCodec(how)
	return err == nil
}

var errPacked = errors.New("a page does not unpack to the length that it claims")

// zstdPages is a decoder that, unlike the library's, never grows its output buffer.
var zstdPages = sync.OnceValues(func() (*zstd.Decoder, error) {
	return zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true))
})

// unpack fills dst.
func unpack(how compress.Compression, dst, src []byte) error {
	switch how {
	case compress.Codecs.Zstd:
		z, err := zstdPages()
		if err != nil {
			return err
		}
		out, err := z.DecodeAll(src, dst[:0:len(dst)])
		if err == nil && len(out) != len(dst) {
			err = errPacked
		}
		return err
	case lz4Raw:
		if !unpackLZ4(dst, src) {
			return errPacked
		}
		return nil
	case compress.Codecs.Lz4:
		if !unpackHadoop(dst, src) && !unpackLZ4(dst, src) {
			return errPacked
		}
		return nil
	case compress.Codecs.Snappy:
		if n, _ := binary.Uvarint(src); n != uint64(len(dst)) { // the library makes room for as much as the data claim
			return errPacked
		}
	}
	codec, err := compress.GetCodec(how)
	if err != nil {
		return err
	}
	if out := codec.Decode(dst, src); len(out) != len(dst) || &out[0] != &dst[0] {
		return errPacked
	}
	return nil
}

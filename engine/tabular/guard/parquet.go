package guard

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
)

// ErrParquet is the error of Parquet metadata that is no Thrift.
var ErrParquet = errors.New("the Parquet metadata is damaged")

// The types of Thrift's compact protocol.
const (
	thriftTrue = iota + 1
	thriftFalse
	thriftByte
	thriftI16
	thriftI32
	thriftI64
	thriftDouble
	thriftBinary
	thriftList
	thriftSet
	thriftMap
	thriftStruct
)

// thrift walks Thrift's compact protocol and bounds-checks every length, because the generated reader allocates by them.
type thrift struct {
	b   []byte
	at  int
	bad bool
}

func (t *thrift) fail() uint64 { t.bad = true; return 0 }

func (t *thrift) byte() byte {
	if t.at >= len(t.b) {
		return byte(t.fail())
	}
	t.at++
	return t.b[t.at-1]
}

func (t *thrift) varint() uint64 {
	v, n := binary.Uvarint(t.b[min(t.at, len(t.b)):])
	if n <= 0 {
		return t.fail()
	}
	t.at += n
	return v
}

func (t *thrift) skip(n uint64) {
	if n > uint64(len(t.b)-t.at) {
		t.fail()
		return
	}
	t.at += int(n)
}

// structure walks a struct, and passes its integers and booleans (0 and 1) to each. A nested field has the id 100 · parent +
// child.
func (t *thrift) structure(depth int, each func(id int, v int64)) {
	if depth > maxDepth {
		t.fail()
	}
	for id := 0; !t.bad; {
		head := t.byte()
		if head == 0 || t.bad {
			return
		}
		if delta := int(head >> 4); delta != 0 {
			id += delta
		} else {
			id = int(zigzag(t.varint()))
		}
		kind := head & 15
		if each != nil && kind >= thriftI16 && kind <= thriftI64 {
			each(id, zigzag(t.varint()))
			continue
		}
		if each != nil && kind == thriftStruct {
			t.structure(depth+1, func(sub int, v int64) { each(100*id+sub, v) })
			continue
		}
		switch {
		case kind != thriftTrue && kind != thriftFalse:
			t.value(kind, depth)
		case each != nil: // a field of BOOL has its value in its type
			each(id, int64(thriftFalse-kind))
		}
	}
}

func zigzag(v uint64) int64 { return int64(v>>1) ^ -int64(v&1) }

// value skips a value; a BOOL in a list takes a byte.
func (t *thrift) value(kind byte, depth int) {
	switch kind {
	case thriftTrue, thriftFalse, thriftByte:
		t.byte()
	case thriftI16, thriftI32, thriftI64:
		t.varint()
	case thriftDouble:
		t.skip(8)
	case thriftBinary:
		t.skip(t.varint())
	case thriftList, thriftSet:
		t.list(depth + 1)
	case thriftMap:
		t.pairs(depth + 1)
	case thriftStruct:
		t.structure(depth+1, nil)
	default:
		t.fail()
	}
}

func (t *thrift) list(depth int) {
	head := t.byte()
	n := uint64(head >> 4)
	if n == 15 {
		n = t.varint()
	}
	t.elements(n, depth, head&15)
}

func (t *thrift) pairs(depth int) {
	n := t.varint()
	if n == 0 {
		return
	}
	kinds := t.byte()
	t.elements(n, depth, kinds>>4, kinds&15)
}

// elements skips n elements; each takes a byte at least, so a length that lies runs out of bytes.
func (t *thrift) elements(n uint64, depth int, kinds ...byte) {
	if depth > maxDepth {
		t.fail()
	}
	for ; n > 0 && !t.bad; n-- {
		for _, k := range kinds {
			t.value(k, depth)
		}
	}
}

// MagicParquet begins and ends a Parquet file.
const MagicParquet = "PAR1"

// ReadFooter returns the metadata at the end of a Parquet file of so many bytes, whose lengths are checked.
func ReadFooter(r io.ReaderAt, size int64) (footer []byte, err error) {
	var tail [8]byte
	if size < 12 {
		return nil, errors.New("the file is too short for Parquet")
	}
	if _, err := r.ReadAt(tail[:], size-8); err != nil {
		return nil, err
	}
	if string(tail[4:]) != MagicParquet {
		return nil, errors.New("the file does not end as Parquet does; was it cut off? (encrypted files cannot be read)")
	}
	n := int64(binary.LittleEndian.Uint32(tail[:4]))
	if n > size-12 || n > maxFooter {
		return nil, fmt.Errorf("the Parquet footer claims %d bytes; the file has %d and the most is %d", n, size, maxFooter)
	}
	footer = make([]byte, n)
	if _, err := r.ReadAt(footer, size-8-n); err != nil {
		return nil, err
	}
	if t := (&thrift{b: footer}); !t.isStructure() {
		return nil, ErrParquet
	}
	return footer, nil
}

// maxFooter is the longest Parquet footer: 4,096 columns in 1,000 row groups.
const maxFooter = 256 << 20

// maxPageHeader is the longest header of a page; it holds statistics.
const maxPageHeader = 1 << 20

// The kinds of pages (parquet.thrift, PageType).
const (
	DataPage       = 0
	DictionaryPage = 2
	DataPageV2     = 3
)

// Page is what the header of a page claims. Its own length and the sizes are checked, for the reader allocates by them;
// what else it says is not.
type Page struct {
	Kind                     int64
	Header                   int64 // bytes of the header itself
	Compressed, Uncompressed int64 // bytes
	Values                   int64 // nulls counted
	Encoding                 int64
	DefEncoding, RepEncoding int64 // of levels, before version 2
	DefBytes, RepBytes       int64 // of levels, which are not compressed, since version 2
	Nulls, Rows              int64 // likewise
	Stored                   bool  // likewise: the values are not compressed either
}

// ReadPage reads the header of the page at start, in a column chunk that ends at end.
func ReadPage(r io.ReaderAt, start, end, limit int64) (Page, error) {
	p, err := readPageHeader(r, start, end)
	switch {
	case err != nil:
		return p, err
	case p.Compressed < 0 || p.Uncompressed < 0 || p.Compressed > end-start-p.Header:
		return p, errors.New("a page does not lie within its column")
	case p.Uncompressed > limit:
		return p, ErrMemory
	case p.Values < 0 || p.Values > math.MaxInt32:
		return p, ErrParquet
	case p.Kind == DictionaryPage && p.Values > p.Uncompressed: // a value takes a byte at least
		return p, errors.New("a dictionary claims more values than it has bytes")
	case p.DefBytes < 0 || p.RepBytes < 0 || p.DefBytes > p.Uncompressed || p.RepBytes > p.Uncompressed-p.DefBytes || p.DefBytes+p.RepBytes > p.Compressed:
		return p, errors.New("the levels of a page are longer than the page")
	}
	return p, nil
}

// field takes a field of the header (parquet.thrift, PageHeader).
func (p *Page) field(id int, v int64) {
	switch id {
	case 1:
		p.Kind = v
	case 2:
		p.Uncompressed = v
	case 3:
		p.Compressed = v
	case 501, 701, 801:
		p.Values = v
	case 502, 702, 804:
		p.Encoding = v
	case 503:
		p.DefEncoding = v
	case 504:
		p.RepEncoding = v
	case 802:
		p.Nulls = v
	case 803:
		p.Rows = v
	case 805:
		p.DefBytes = v
	case 806:
		p.RepBytes = v
	case 807:
		p.Stored = v == 0
	}
}

// readPageHeader reads the header at start.
func readPageHeader(r io.ReaderAt, start, end int64) (Page, error) {
	most := min(end-start, maxPageHeader)
	for size := int64(256); ; size *= 16 {
		buf := make([]byte, min(size, most))
		if _, err := r.ReadAt(buf, start); err != nil {
			return Page{}, err
		}
		var p Page
		t := &thrift{b: buf}
		t.structure(0, p.field)
		if !t.bad {
			p.Header = int64(t.at)
			return p, nil
		}
		if size >= most {
			return p, ErrParquet
		}
	}
}

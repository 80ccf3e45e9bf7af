package column

import (
	"slices"

	"github.com/musterdb/muster/storage/internal/textpack"
)

// Text returns the text of a code below Len. It is read only, and valid as long as the dictionary. In a dictionary of
// NewPackedDict the texts after the first PlainCodes are allocated, which AppendText, TextIn and TextReader avoid.
func (d *Dict) Text(code uint32) string {
	if code < d.headLen {
		return bytesAsString(d.head.at(code))
	}
	var buf TextBuffer
	return string(d.TextIn(&buf, code))
}

// TextIn returns the text of a code below Len. It is read only and may lie in buf; it is valid until buf is used again, and
// no longer than the view that the code came from. A packed text that is longer than buf is allocated, which a TextReader avoids.
func (d *Dict) TextIn(buf *TextBuffer, code uint32) []byte {
	text, _ := d.read(buf[:0], code)
	return text
}

// AppendText appends the text of a code below Len to dst. It may write to all the spare capacity of dst.
func (d *Dict) AppendText(dst []byte, code uint32) []byte {
	text, appended := d.read(dst, code)
	if appended {
		return text
	}
	return append(dst, text...)
}

// AppendTexts appends the texts of codes below Len to dst, and where each ends to ends. It stops once dst has limit bytes, which
// must leave room for one more text below 2 GiB. It may write to all the spare capacity of dst. It needs no Fetch before it, and is
// fastest if the codes ascend.
func (d *Dict) AppendTexts(dst []byte, ends []int32, codes []uint32, limit int) ([]byte, []int32) {
	for some := range slices.Chunk(codes, FetchCodes) {
		if len(dst) >= limit {
			break
		}
		if !d.decodingFetches(some) {
			d.Fetch(some)
		}
		for len(some) > 0 && len(dst) < limit {
			before := len(ends)
			if packed, first := d.packedOf(some[0]); packed != nil {
				dst, ends = packed.AppendTexts(dst, ends, some, first, limit)
			} else {
				dst = d.AppendText(dst, some[0])
				ends = append(ends, int32(len(dst)))
			}
			some = some[len(ends)-before:]
		}
	}
	return dst, ends
}

// decodingFetches says that some codes are likely to come in a few runs, each of a segment that fetches its texts while it decodes.
func (d *Dict) decodingFetches(codes []uint32) bool {
	packed, _ := d.packedOf(codes[0])
	return packed != nil && packed.FetchesAhead() && codes[len(codes)-1]-codes[0] < 2*segmentTexts && slices.IsSorted(codes)
}

// packedOf returns the packed segment of a code and its first code; nil if the code's text is plain or forgotten.
func (d *Dict) packedOf(code uint32) (*textpack.Segment, uint32) {
	if code < d.headLen {
		return nil, 0
	}
	k, _ := d.segmentOf(code)
	return d.segment(k).packed, d.firstCode(k)
}

// locate returns the segment and the place of a packed text. Of another one it returns a nil segment and the text, where it lies.
func (d *Dict) locate(code uint32) (packed *textpack.Segment, place int, plain []byte) {
	if code < d.headLen {
		return nil, 0, d.head.at(code)
	}
	k, place := d.segmentOf(code)
	s := d.segment(k)
	if s.plain != nil {
		return nil, 0, s.plain.at(uint32(place))
	}
	return s.packed, place, nil
}

// read returns a plain text where it lies, or dst with a packed one appended.
func (d *Dict) read(dst []byte, code uint32) (text []byte, appended bool) {
	if code < d.headLen {
		return d.head.at(code), false
	}
	k, place := d.segmentOf(code)
	switch s := d.segment(k); {
	case s.packed != nil:
		return s.packed.AppendText(dst, place), true
	case s.plain != nil:
		return s.plain.at(uint32(place)), false
	}
	return nil, false
}

// decodeRoom is the size of a buffer in which usual texts are decoded fastest: with room to spare after them.
const decodeRoom = textpack.DecodeRoom

// TextReader reads texts of dictionaries without allocating for each. It belongs to one goroutine, and its zero value is
// ready for use.
type TextReader struct{ buf []byte }

// Text returns the text of a code below the dictionary's Len. It is read only, and valid until the next call and no longer than
// the view that the code came from.
func (r *TextReader) Text(d *Dict, code uint32) []byte {
	if code < d.headLen {
		return d.head.at(code)
	}
	if r.buf == nil {
		r.buf = make([]byte, 0, decodeRoom)
	}
	text, appended := d.read(r.buf[:0], code)
	if appended {
		r.buf = text
	}
	return text
}

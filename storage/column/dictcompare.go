package column

import (
	"unicode/utf8"

	"github.com/musterdb/muster/storage/internal/textpack"
)

// Compare compares the text of a code below Len with another one as bytes.Compare does, and says whether it begins with that one.
// A packed text is read only as far as the two are equal.
func (d *Dict) Compare(code uint32, other []byte) (order int, hasPrefix bool) {
	packed, place, plain := d.locate(code)
	if packed != nil {
		return packed.Compare(place, other)
	}
	return textpack.ComparePlain(plain, other)
}

// AppendPassing compares the texts of some thousand codes with another one, and appends the codes that pass a verdict on the results
// of Compare. It costs far less for each text than Compare does. The codes are from first on and below end, which is at most Len.
// It returns the code to go on with.
func (d *Dict) AppendPassing(dst []uint32, first, end uint32, other []byte, passes func(order int, hasPrefix bool) bool) ([]uint32, uint32) {
	if first < d.headLen {
		end = min(end, d.headLen, first+segmentTexts)
	} else {
		k, place := d.segmentOf(first)
		end = min(end, d.firstCode(k+1))
		if packed := d.segment(k).packed; packed != nil && place == 0 {
			return packed.AppendPassing(dst, first, int(end-first), other, passes), end
		}
	}
	for code := first; code < end; code++ {
		if passes(d.Compare(code, other)) {
			dst = append(dst, code)
		}
	}
	return dst, end
}

// Characters returns the number of characters of the text of a code below the dictionary's Len, as utf8.RuneCount does. A packed
// text is decoded only if it may have some beyond ASCII.
func (r *TextReader) Characters(d *Dict, code uint32) int {
	packed, place, plain := d.locate(code)
	if packed == nil {
		return countCharacters(plain)
	}
	if length, isASCII := packed.ASCIILength(place); isASCII {
		return length
	}
	return countCharacters(r.Text(d, code))
}

func countCharacters(text []byte) int {
	if textpack.IsASCII(text) {
		return len(text)
	}
	return utf8.RuneCount(text)
}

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

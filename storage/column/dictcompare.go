package column

import (
	"unicode/utf8"

	"github.com/musterdb/muster/storage/internal/textpack"
	"github.com/musterdb/muster/storage/kernel"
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

// DictComparer compares many texts of a dictionary with one, at far less for each than Compare costs. It is of one goroutine.
type DictComparer struct {
	dict     *Dict
	comparer textpack.Comparer
}

// Comparer returns a comparer that lets the texts pass of whose results of Compare a function approves.
func (d *Dict) Comparer(other []byte, passes func(order int, hasPrefix bool) bool) *DictComparer {
	return &DictComparer{d, textpack.Comparer{Other: other, Passes: passes}}
}

// Passing takes at most 64 ascending codes below Len, and returns a bit for each whose text passes.
func (c *DictComparer) Passing(codes []uint32) (passed uint64) {
	d := c.dict
	for done := 0; done < len(codes); {
		_, run := d.firstRun(codes[done:])
		if packed, first := d.packedOf(run[0]); packed != nil {
			passed |= c.comparer.Passing(packed, run, first) << done
		} else {
			for i, code := range run {
				passed |= kernel.Bit(c.comparer.Passes(d.Compare(code, c.comparer.Other))) << (done + i)
			}
		}
		done += len(run)
	}
	return passed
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
			comparer := textpack.Comparer{Other: other, Passes: passes}
			return comparer.AppendPassing(dst, packed, first, int(end-first)), end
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

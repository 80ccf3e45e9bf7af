package textpack

import (
	"runtime"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// Many texts are read at once in a fraction of the time that each takes by itself.

// DecodeRoom is the spare capacity with which usual texts are decoded fastest.
const DecodeRoom = 256

// AppendTexts appends the texts of the places codes[i] - first to dst, and where each ends to ends. It stops before a code that is
// no place of the segment, and once dst has limit bytes. It leaves room after each text, with which they are decoded fastest.
func (s *Segment) AppendTexts(dst []byte, ends []int32, codes []uint32, first uint32, limit int) ([]byte, []int32) {
	var speller *kernel.Speller
	if s.fixed && s.present == nil {
		speller = s.patterns[0].speller
	}
	for len(codes) > 0 && codes[0]-first < Texts && len(dst) < limit {
		dst = slices.Grow(dst, DecodeRoom)
		before := len(ends)
		if s.symbols != nil && len(codes) > 1 && codes[1]-first < Texts {
			dst, ends = s.expand(dst, ends, codes, first, limit)
		}
		if len(ends) == before {
			place, spelled := int(codes[0]-first), false
			if speller != nil {
				dst, spelled = speller.Append(dst, s.data[place*s.recordBytes:])
			}
			if !spelled {
				dst = s.AppendText(dst, place)
			}
			ends = append(ends, int32(len(dst)))
		}
		codes = codes[len(ends)-before:]
	}
	return dst, ends
}

// expand is AppendTexts of the first few codes, as long as their texts are made of symbols and dst has room for them.
func (s *Segment) expand(dst []byte, ends []int32, codes []uint32, first uint32, limit int) ([]byte, []int32) {
	var room [FetchTexts]kernel.Span
	spans := s.spansOfSymbols(room[:min(len(room), len(codes))], codes, first)
	ends = slices.Grow(ends, len(spans))
	expansion := kernel.Expansion{Prefix: s.prefix, Symbols: (*kernel.Symbols)(s.symbols), Codes: s.data}
	dst, n := expansion.Expand(dst, ends[len(ends):cap(ends)], spans, limit)
	return dst, ends[:len(ends)+n]
}

// spansOfSymbols fills spans with where the symbols of the first codes lie. It stops before a code that is no place of the segment,
// holds no text, or has a record.
func (s *Segment) spansOfSymbols(spans []kernel.Span, codes []uint32, first uint32) []kernel.Span {
	hasTags := len(s.patterns) > 0
	for k, code := range codes[:len(spans)] {
		if code-first >= Texts {
			return spans[:k]
		}
		i, holdsText := s.entryOf(int(code - first))
		from := s.offset(i)
		if !holdsText || hasTags && s.data[from] != 0 {
			return spans[:k]
		}
		spans[k] = kernel.Span{From: uint32(from) + uint32(kernel.Bit(hasTags)), To: uint32(s.offset(i + 1))}
	}
	return spans
}

// FetchesAhead says that AppendTexts of many codes needs no Fetch before it.
func (s *Segment) FetchesAhead() bool { return s.symbols != nil && len(s.patterns) == 0 }

// FetchTexts is the most texts of one Fetch.
const FetchTexts = 64

// Fetch brings the entry of places[i] of each segments[i] into the processor's cache. It reads all offsets and then all entries, in
// loops so short that the processor waits for many loads at once.
func Fetch(segments []*Segment, places []int) {
	var offsets [FetchTexts]int
	for k, s := range segments {
		i, _ := s.entryOf(places[k]) // without a text, that of the next one or of the padding
		if s.fixed {
			offsets[k] = i * s.recordBytes
		} else {
			offsets[k] = s.offset(i)
		}
	}
	var read byte
	for k, s := range segments {
		read += s.data[offsets[k]]
	}
	runtime.KeepAlive(read)
}

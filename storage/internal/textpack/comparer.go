package textpack

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// Comparer compares many texts with one. Most are decided by how they begin, which the first symbol or the pattern tells. It remembers
// that for the segment at hand, and is of one goroutine.
type Comparer struct {
	Other  []byte
	Passes func(order int, hasPrefix bool) bool // decides by the results of Segment.Compare

	segment  *Segment
	verdicts [beginnings]verdict
}

// A beginning is the first byte of an entry without a pattern, or one of these.
const (
	firstPattern = 256
	noBeginning  = firstPattern + maxPatterns // of an empty entry, and of a place without a text
	beginnings   = noBeginning + 1
)

// verdict is what a beginning tells.
type verdict uint8

const (
	unknown verdict = iota
	fails
	passes
	undecided
)

// Passing takes at most 64 codes, whose places are codes[i] - first, and returns a bit for each whose text passes.
func (c *Comparer) Passing(s *Segment, codes []uint32, first uint32) (passed uint64) {
	c.moveTo(s)
	var room [64]uint16
	var open uint64
	for i, beginning := range s.findBeginnings(room[:len(codes)], codes, first) {
		v := c.verdicts[beginning]
		if v == unknown {
			v = c.learn(beginning)
		}
		passed |= kernel.Bit(v == passes) << (i & 63)
		open |= kernel.Bit(v == undecided) << (i & 63)
	}
	for ; open != 0; open &= open - 1 {
		i := bits.TrailingZeros64(open)
		passed |= kernel.Bit(c.Passes(s.Compare(int(codes[i]-first), c.Other))) << i
	}
	return passed
}

func (c *Comparer) moveTo(s *Segment) {
	if c.segment != s {
		c.segment, c.verdicts = s, [beginnings]verdict{noBeginning: undecided}
	}
}

// AppendPassing appends first plus each place below end whose text passes. Neighbours cost about half of what they do in Passing.
func (c *Comparer) AppendPassing(dst []uint32, s *Segment, first uint32, end int) []uint32 {
	c.moveTo(s)
	dst = slices.Grow(dst, end)
	kept, n := dst[:cap(dst)], len(dst)
	hasOffsets := !s.fixed && s.present == nil
	var span kernel.Span
	if hasOffsets {
		span.To = uint32(s.offset(0))
	}
	for place := range end {
		beginning := uint16(noBeginning)
		if hasOffsets {
			span = kernel.Span{From: span.To, To: uint32(s.offset(place + 1))}
			beginning = s.beginningOf(span)
		} else if s.present == nil {
			beginning = firstPattern
		}
		v := c.verdicts[beginning]
		if v == unknown {
			v = c.learn(beginning)
		}
		kept[n] = first + uint32(place)
		n += int(kernel.Bit(v == passes))
		if v == undecided {
			n += int(kernel.Bit(c.Passes(s.Compare(place, c.Other))))
		}
	}
	return kept[:n]
}

// beginningOf returns the beginning of the entry in a span.
func (s *Segment) beginningOf(span kernel.Span) uint16 {
	at := span.From
	if len(s.patterns) > 0 && at < span.To {
		if tag := s.data[at]; tag != 0 {
			return firstPattern + uint16(tag) - 1
		}
		at++
	}
	if at >= span.To {
		return noBeginning
	}
	return uint16(s.data[at])
}

// findBeginnings fills out with the beginnings of some codes. Its loops are so short that the waits for memory overlap.
func (s *Segment) findBeginnings(out []uint16, codes []uint32, first uint32) []uint16 {
	if s.fixed {
		for i := range out {
			out[i] = noBeginning
			if _, holdsText := s.entryOf(int(codes[i] - first)); holdsText {
				out[i] = firstPattern
			}
		}
		return out
	}
	var room [64]kernel.Span
	spans := room[:len(out)]
	s.findSpans(spans, codes, first)
	for i, span := range spans {
		out[i] = s.beginningOf(span)
	}
	return out
}

// learn finds the verdict of a beginning, and remembers it.
func (c *Comparer) learn(beginning uint16) verdict {
	c.verdicts[beginning] = c.verdictOf(beginning)
	return c.verdicts[beginning]
}

func (c *Comparer) verdictOf(beginning uint16) verdict {
	var room [maxPrefix + maxSymbolBytes]byte
	var text []byte
	switch s := c.segment; {
	case beginning >= firstPattern:
		p := &s.patterns[beginning-firstPattern]
		text = p.skeleton
		if len(p.positions) > 0 {
			text = text[:p.positions[0]]
		}
	case s.symbols == nil:
		text = append(append(room[:0], s.prefix...), byte(beginning))
	default:
		text = binary.LittleEndian.AppendUint64(append(room[:0], s.prefix...), s.symbols.Values[beginning])
		text = text[:len(s.prefix)+int(s.symbols.Sizes[beginning])]
	}
	switch {
	case bytes.HasPrefix(c.Other, text):
		return undecided
	case c.Passes(ComparePlain(text, c.Other)):
		return passes
	}
	return fails
}

// Package intpack compresses arrays of unsigned integers of 1, 2, 4 or 8 bytes by run-length encoding and bit packing. An
// array is unpacked by vector instructions, and a single value is read in constant time.
//
// # Format
//
// An array is a list of 64-bit words:
//
//	least    is added to every stored value
//	shape    the number of runs << 8 | the bits of a stored value; 0 runs means that every value is stored
//	ends     with runs: a bit for each value, set if the next one differs
//	ranks    with runs: for each 512 values, the number of ends before them
//	planes   one for each bit of a stored value, each of ⌈stored values / 64⌉ words
//
// With w bits in an unpacked value, a word has 64 / w lanes. The stored values, laid out unpacked and padded with zeros, form w
// stripes as long as a plane. Lane j of all planes, read as one number with the first plane lowest, holds lane j of stripe s
// at bit s × bits. So each stripe comes from at most two planes, by the same shifts and masks for every word.
package intpack

import (
	"math"
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
)

const (
	headWords = 2
	rankEvery = 8 // words of ends
)

// Array is a packed array. Its words hold neither its length nor its width.
type Array struct {
	Words []uint64
	Len   int // at least 1
	Width int // bytes of an unpacked value
}

// layout is where the parts of an array lie, in words.
type layout struct {
	bits, runs    int
	ranks, planes int // where they begin
	stripe        int // the length of a stripe, and of a plane
}

func layoutOf(n, valueBits, runs int) (l layout) {
	l = layout{bits: valueBits, runs: runs, ranks: headWords, planes: headWords, stripe: kernel.Words(n)}
	if runs > 0 {
		l.ranks += kernel.Words(n)
		l.planes = l.ranks + (kernel.Words(n)+rankEvery-1)/rankEvery
		l.stripe = kernel.Words(runs)
	}
	return l
}

func (l *layout) words() int { return l.planes + l.bits*l.stripe }

func (a *Array) layout() layout { return layoutOf(a.Len, int(a.Words[1]&0xff), int(a.Words[1]>>8)) }

// laneOnes has, by width, a word with 1 in each lane.
var laneOnes = [9]uint64{1: 0x0101010101010101, 2: 0x0001000100010001, 4: 0x0000000100000001, 8: 1}

// locate sets f to the bits of a stripe, and returns where its two planes begin. They are the same if one has all the bits.
func (a *Array) locate(f *kernel.Field, l *layout, stripe int) (low, high int) {
	laneBits, ones := uint64(8*a.Width), laneOnes[a.Width]
	first := uint64(stripe * l.bits)
	down := first & (laneBits - 1)
	inLow := min(uint64(l.bits), laneBits-down)
	inHigh := uint64(l.bits) - inLow
	f.Down = down
	f.LowMask = (1<<inLow - 1) << down * ones
	f.Up = inLow & 63
	f.HighMask = (1<<inHigh - 1) * ones
	f.Add = a.Words[0] * ones
	low = l.planes + int(first>>bits.TrailingZeros64(laneBits))*l.stripe
	return low, low + int(min(inHigh, 1))*l.stripe
}

// At returns value i.
func (a *Array) At(i int) uint64 {
	l := a.layout()
	if l.runs > 0 {
		i = a.runOf(&l, i)
	}
	word, shift := uint32(i*a.Width/8), i*a.Width%8*8
	var f kernel.Field
	low, high := a.locate(&f, &l, int(word/uint32(l.stripe)))
	at := int(word % uint32(l.stripe))
	return f.Of(a.Words[low+at], a.Words[high+at]) >> shift & (math.MaxUint64 >> (64 - 8*a.Width))
}

func (a *Array) runOf(l *layout, i int) int {
	ends, word := a.Words[headWords:l.ranks], i>>6
	run := int(a.Words[l.ranks+word/rankEvery])
	for _, earlier := range ends[word-word%rankEvery : word] {
		run += bits.OnesCount64(earlier)
	}
	return run + bits.OnesCount64(ends[word]&(1<<(i&63)-1))
}

// Unpack returns the values side by side, followed by padding. It calls allocate once, for words with any content.
func (a *Array) Unpack(allocate func(words int) []uint64) []uint64 {
	l := a.layout()
	size := 8 * a.Width * kernel.Words(a.Len)
	if l.runs == 0 {
		values := allocate(size)
		a.unpackStripes(values, &l)
		return values
	}
	memory := allocate(size + 8*a.Width*l.stripe + kernel.RunSlack)
	values, ofRuns := memory[:size], memory[size:]
	a.unpackStripes(ofRuns, &l)
	kernel.RepeatRuns(values, ofRuns, a.Words[headWords:l.ranks], a.Width)
	return values
}

func (a *Array) unpackStripes(dst []uint64, l *layout) {
	var f kernel.Field
	for stripe := range 8 * a.Width {
		low, high := a.locate(&f, l, stripe)
		kernel.ExtractField(dst[stripe*l.stripe:][:l.stripe], a.Words[low:], a.Words[high:], &f)
	}
}

// Valid reports whether words from outside may be read: At and Unpack then stay within them, and agree.
func (a *Array) Valid() bool {
	if len(a.Words) < headWords {
		return false
	}
	l := a.layout()
	if l.bits < 1 || l.bits > 8*a.Width || l.runs > a.Len || l.words() != len(a.Words) {
		return false
	}
	ends := 0
	for k, word := range a.Words[headWords:l.ranks] {
		if k%rankEvery == 0 && a.Words[l.ranks+k/rankEvery] != uint64(ends) {
			return false
		}
		ends += bits.OnesCount64(word)
	}
	return l.runs == 0 || l.runs == ends+1
}

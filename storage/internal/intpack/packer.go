package intpack

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// Packer packs arrays, and keeps its memory from one to the next. The zero value is ready.
type Packer struct {
	ends, stripes []uint64
}

// Append appends the Words of an array of values that fit a width. It appends nothing unless that saves a fifth, since readers
// pay for unpacking. It overwrites the values, of which there must be one at least.
func (p *Packer) Append(dst, values []uint64, width int) []uint64 {
	least, greatest := bounds(values)
	valueBits := max(1, bits.Len64(greatest-least))
	l := layoutOf(len(values), valueBits, 0)
	if inRuns := layoutOf(len(values), valueBits, p.findRuns(values)); pays(inRuns.words(), l.words()) {
		l = inRuns
	}
	if !pays(l.words(), 8*width*kernel.Words(len(values))) {
		return dst
	}
	dst = append(dst, make([]uint64, l.words())...)
	a := Array{Words: dst[len(dst)-l.words():], Len: len(values), Width: width}
	a.Words[0] = least
	a.Words[1] = uint64(l.runs<<8 | l.bits)
	if l.runs > 0 {
		values = p.writeRuns(&a, &l, values)
	}
	p.writePlanes(&a, &l, values)
	return dst
}

func pays(words, insteadOf int) bool { return 5*words <= 4*insteadOf }

func bounds(values []uint64) (least, greatest uint64) {
	lo, hi := kernel.Bounds(kernel.Lanes[int64](values))
	// With mixed signs these are not the unsigned bounds. But such values have 64 bits, whose sums wrap round.
	if lo >= 0 || hi < 0 || uint64(hi)-uint64(lo) < 1<<63 {
		return uint64(lo), uint64(hi)
	}
	return slices.Min(values), slices.Max(values)
}

// findRuns sets p.ends, and returns the number of runs.
func (p *Packer) findRuns(values []uint64) int {
	signed, pairs := kernel.Lanes[int64](values), len(values)-1
	p.ends = append(p.ends[:0], make([]uint64, kernel.Words(len(values)))...)
	ends := p.ends[:kernel.Words(pairs)]
	kernel.Equal(ends, signed[:pairs], signed[1:])
	kernel.NotOf(ends, ends, pairs)
	return kernel.Count(ends) + 1
}

// writeRuns writes the ends and the ranks, and reduces values to one for each run.
func (p *Packer) writeRuns(a *Array, l *layout, values []uint64) []uint64 {
	copy(a.Words[headWords:], p.ends)
	run := 0
	for k, word := range p.ends {
		if k%rankEvery == 0 {
			a.Words[l.ranks+k/rankEvery] = uint64(run)
		}
		for ; word != 0; word &= word - 1 {
			values[run] = values[k<<6+bits.TrailingZeros64(word)]
			run++
		}
	}
	return append(values[:run], values[len(values)-1])
}

func (p *Packer) writePlanes(a *Array, l *layout, values []uint64) {
	p.stripes = append(p.stripes[:0], make([]uint64, 8*a.Width*l.stripe)...)
	switch least := a.Words[0]; a.Width {
	case 1:
		subtract(kernel.Lanes[uint8](p.stripes), values, least)
	case 2:
		subtract(kernel.Lanes[uint16](p.stripes), values, least)
	case 4:
		subtract(kernel.Lanes[uint32](p.stripes), values, least)
	default:
		subtract(p.stripes, values, least)
	}
	var f kernel.Field
	for stripe := range 8 * a.Width {
		lowAt, highAt := a.locate(&f, l, stripe)
		low, high := a.Words[lowAt:][:l.stripe], a.Words[highAt:][:l.stripe]
		for i, word := range p.stripes[stripe*l.stripe:][:l.stripe] {
			low[i] |= word << (f.Down & 63) & f.LowMask
			high[i] |= word >> (f.Up & 63) & f.HighMask
		}
	}
}

func subtract[T uint8 | uint16 | uint32 | uint64](dst []T, values []uint64, least uint64) {
	dst = dst[:len(values)]
	for i, v := range values {
		dst[i] = T(v - least)
	}
}

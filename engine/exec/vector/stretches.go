package vector

import (
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// Stretch is some neighbouring rows.
type Stretch struct{ First, Len int }

// minMeanStretch is the mean length from which copying stretches is quicker than to take their rows one by one.
const minMeanStretch = 32

// AppendStretches appends the stretches of some ascending rows. It returns false if these are too short for TakeStretches to pay.
func AppendStretches(stretches []Stretch, rows []uint32) (_ []Stretch, pays bool) {
	limit := len(stretches) + max(len(rows)/minMeanStretch, 1)
	for len(rows) > 0 {
		if len(stretches) == limit {
			return stretches, false
		}
		// The rows ascend, so one comparison tells whether a whole step has no gap.
		n := 1
		for _, step := range [...]int{512, 64, 8, 1} {
			for n+step <= len(rows) && int(rows[n+step-1]-rows[0]) == n+step-1 {
				n += step
			}
		}
		stretches = append(stretches, Stretch{int(rows[0]), n})
		rows = rows[n:]
	}
	return stretches, true
}

// TakeStretches returns the values of some stretches of a vector, one after the other. With a single stretch it shares them.
func (s *Scratch) TakeStretches(v *Vector, stretches []Stretch) *Vector {
	if len(stretches) == 1 {
		return s.Slice(v, stretches[0].First, stretches[0].Len)
	}
	out := s.alias(v)
	out.n = 0
	for _, stretch := range stretches {
		out.n += stretch.Len
	}
	switch width := int(v.width); {
	case v.Kind == schema.KindBool:
		out.data = bytesOf(s.takeStretchesOfBits(v.Bits(), stretches, out.n))
	case width > 0:
		out.data = bytesOf(Buffer[uint64](s, (out.n*width+7)/8))[:out.n*width] // words, to be aligned for any width
		rest := out.data
		for _, stretch := range stretches {
			rest = rest[copy(rest, v.data[stretch.First*width:][:stretch.Len*width]):]
		}
	}
	if v.Valid != nil {
		out.Valid = s.takeStretchesOfBits(v.Valid, stretches, out.n)
	}
	if v.Den != nil {
		out.Den = s.TakeStretches(v.Den, stretches)
	}
	return out
}

// takeStretchesOfBits returns the n bits that some stretches have together.
func (s *Scratch) takeStretchesOfBits(bits []uint64, stretches []Stretch, n int) []uint64 {
	out := Buffer[uint64](s, kernel.Words(n))
	clear(out)
	to := 0
	for _, stretch := range stretches {
		for from, end := stretch.First, stretch.First+stretch.Len; from < end; {
			// A step ends with the stretch, or with a word of either side.
			count := min(end-from, 64-from&63, 64-to&63)
			out[to>>6] |= bits[from>>6] >> (from & 63) & (^uint64(0) >> (64 - count)) << (to & 63)
			from += count
			to += count
		}
	}
	return out
}

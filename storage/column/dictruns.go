package column

import (
	"math/bits"
	"strconv"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/section"
)

// ImageRun is consecutive parts of a dictionary's image. Its fields are those of a section.Part.
type ImageRun struct {
	Name    string
	Version section.Version
	Bytes   int
	Write   func(emit func(part []byte)) // the bytes of a part are valid during the call
}

const (
	segmentsPerRun = 16
	// usualTextBytes stands for the length of a text that is not packed. Only the writer knows the real ones without reading them.
	usualTextBytes = 24
	// tableBits: the stored hash table has the codes below a number with so many significant bits.
	tableBits = 5
)

// ImageRuns returns the compact image of a state, in runs of parts. The writer may be adding more, and equal states give equal parts.
// New texts change only the last run of texts. They would change the hash table all over, so that lags behind by up to a sixteenth
// of the codes, which the reader hashes.
func (d *Dict) ImageRuns(m DictMark) []ImageRun {
	n := uint32(m.n)
	if n == 0 {
		return nil
	}
	// Versions of plain texts and of the table begin with this. A dictionary only grows, or forgets.
	state := d.identity.With(uint64(popcount(m.gone)))
	inHead := min(n, d.headLen)
	runs := []ImageRun{{"head", state.With(partTexts, uint64(inHead)), usualTextBytes * int(inHead), func(emit func([]byte)) {
		d.writeTexts(new(section.Encoder), m, 0, inHead, emit)
	}}}
	for first, all := 0, d.segmentsOf(m); first < all; first += segmentsPerRun {
		runs = append(runs, d.runOfSegments(m, state, first, min(first+segmentsPerRun, all)))
	}
	if m.index == nil {
		return runs
	}
	inTable := n &^ (1<<max(bits.Len32(n)-tableBits, 0) - 1)
	version := state.With(partTable, uint64(inTable), uint64(len(m.index.slots)), uint64(m.index.codeMask))
	return append(runs, ImageRun{"hash", version, 4 * len(m.index.slots), func(emit func([]byte)) {
		m.index.writeParts(new(section.Encoder), inTable, emit)
		emit([]byte{partLaterCodes})
	}})
}

func (d *Dict) runOfSegments(m DictMark, state section.Version, first, end int) ImageRun {
	run := ImageRun{Name: strconv.Itoa(first / segmentsPerRun), Write: func(emit func([]byte)) {
		d.writeSegments(new(section.Encoder), m, first, end, emit)
	}}
	for k := first; k < end; k++ {
		if segment := d.packedSegment(m, k); segment != nil {
			run.Version = run.Version.With(uint64(segment.identity))
			run.Bytes += len(segment.mem)
			continue
		}
		endCode := min(uint32(m.n), d.firstCode(k+1))
		run.Version = run.Version.With(uint64(state), uint64(endCode))
		run.Bytes += usualTextBytes * int(endCode-d.firstCode(k))
	}
	return run
}

// Version returns the version of what AppendImage writes.
func (d *Dict) Version(m DictMark) section.Version {
	return d.identity.With(uint64(m.n), uint64(m.rows), kernel.Bit(m.closed), uint64(popcount(m.gone)))
}

// WithoutRows returns the state as if the dictionary served no rows, for a reader that calls SetRows.
func (m DictMark) WithoutRows() DictMark {
	m.rows = 0
	return m
}

// ImageBytes returns a rough estimate of what Dict.AppendImage writes.
func (m DictMark) ImageBytes() int { return usualTextBytes * m.n }

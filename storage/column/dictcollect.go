package column

import (
	"math/bits"

	"github.com/musterdb/muster/storage/internal/textpack"
	"github.com/musterdb/muster/storage/section"
)

// Sweep says how thoroughly Without removes unused texts.
type Sweep uint8

const (
	// SweepAll removes every unused text, as an erasure must.
	SweepAll Sweep = iota
	// SweepMost leaves a packed segment as it is unless a quarter of its texts are unused, which bounds the work for each
	// text that is freed.
	SweepMost
)

// Without returns a dictionary with the same codes, but without the texts whose codes are not marked in used; nil if it would
// lose none. d stays as it is, so its readers and pins find all that they found before. The two share the segments that
// lose nothing: the writer goes on with one, and calls FreeExcept on the other.
func (d *Dict) Without(used []uint64, sweep Sweep) *Dict {
	n := d.n.Load()
	gone := CodeBits(int(n))
	copy(gone, d.gone)
	changed := make([]bool, d.segmentCount())
	some := markUnused(gone, used, 0, min(n, d.headLen), SweepAll)
	for k := range changed {
		how := SweepAll
		if d.segment(k).packed != nil {
			how = sweep
		}
		changed[k] = markUnused(gone, used, d.firstCode(k), min(n, d.firstCode(k+1)), how)
		some = some || changed[k]
	}
	if !some {
		return nil
	}

	fresh := &Dict{alloc: d.alloc, identity: section.NewIdentity(), headLen: d.headLen, gone: gone, rows: d.rows, closed: d.closed}
	fresh.copyPlain(d, 0, min(n, d.headLen))
	for k := range changed {
		switch segment := d.segment(k); {
		case segment.plain != nil:
			fresh.copyPlain(d, d.firstCode(k), min(n, d.firstCode(k+1)))
		case changed[k] || d.HasForgotten():
			fresh.appendSegment(fresh.repack(d, k))
		default:
			fresh.appendSegment(segment)
		}
	}
	if !fresh.inheritIndex(d) {
		fresh.rehash(n)
	}
	fresh.n.Store(n)
	fresh.Reclaim() // it has had no readers
	return fresh
}

// markUnused marks the codes in [from, to) as gone that are not used, if they are enough for the sweep, and says whether it did.
func markUnused(gone, used []uint64, from, to uint32, sweep Sweep) bool {
	held, unused := 0, 0
	for code := from; code < to; code += 64 { // segments begin at whole words
		word := ^gone[code>>6] & (1<<min(to-code, 64) - 1)
		held += bits.OnesCount64(word)
		if int(code>>6) < len(used) {
			word &^= used[code>>6]
		}
		unused += bits.OnesCount64(word)
	}
	if unused == 0 || sweep == SweepMost && 4*unused < held {
		return false
	}
	for code := from; code < to; code++ {
		if !marked(used, code) {
			mark(gone, code)
		}
	}
	return true
}

// copyPlain places the texts of the codes in [from, to) of another dictionary, but for those that are gone.
func (d *Dict) copyPlain(old *Dict, from, to uint32) {
	for code := from; code < to; code++ {
		var text []byte
		if !marked(d.gone, code) {
			text = d.reader.Text(old, code)
		}
		d.place(code, text)
	}
}

// repack returns segment k of another dictionary without the texts that are gone.
func (d *Dict) repack(old *Dict, k int) *dictSegment {
	var present textpack.Presence
	var all []byte
	var ends []int
	for i := range uint32(segmentTexts) {
		if code := d.firstCode(k) + i; !marked(d.gone, code) {
			mark(present[:], i)
			all = old.AppendText(all, code)
			ends = append(ends, len(all))
		}
	}
	texts := make([][]byte, len(ends))
	from := 0
	for i, end := range ends {
		texts[i] = all[from:end]
		from = end
	}
	return d.pack(texts, &present)
}

package incremental

import (
	"math"
	"slices"
)

// band is edges of one source that follow each other closely, such as the ends of windows of 30, 45 and 60 seconds. The same
// instants are about to pass all of them, and are listed once.
type band struct {
	source
	first int32   // the number of its first edge
	after int64   // of that edge, ms
	later []int64 // by how many ms each edge follows the first, ascending from 0
}

// bandsOf groups ascending edges. The instants that two bands list lie apart.
func bandsOf(edges []edge) (bands []band) {
	for i, e := range edges {
		if i == 0 || e.source != edges[i-1].source || e.after-edges[i-1].after > horizon {
			bands = append(bands, band{source: e.source, first: int32(i), after: e.after})
		}
		b := &bands[len(bands)-1]
		b.later = append(b.later, e.after-b.after)
	}
	return bands
}

// width returns for how many ms an instant passes the edges of a band.
func (b *band) width() int64 { return b.later[len(b.later)-1] }

func (b *band) equal(other band) bool {
	return b.source == other.source && b.after == other.after && slices.Equal(b.later, other.later)
}

// entry is a row of a chunk in the low 16 bits, and above them the clock at which it passes the first edge of a band.
type entry int64

func entryOf(at int64, row int) entry { return entry(at<<16 | int64(row)) }

func (e entry) at() int64 { return int64(e >> 16) }

// behind returns those of ascending entries that pass the first edge after a clock.
func behind(entries []entry, clock int64) []entry {
	i, _ := slices.BinarySearch(entries, entryOf(clock+1, 0))
	return entries[i:]
}

const never = math.MaxInt64

// lane lists who in one chunk passes the edges of a band after the tracker's clock and up to until, and some who no longer do. It
// takes 8 bytes for an instant, however many edges that has before it.
type lane struct {
	entries []entry // ascending
	fresh   []entry // added since settle, in any order
	next    []int64 // by edge of the band: when the next of entries passes it
	first   int64   // when the next of entries or fresh passes any edge
	until   int64   // 0: it has to be filled
}

// due returns the first clock at which the lane has somebody, or has to be extended.
func (l *lane) due() int64 { return min(l.first, l.until+1) }

// add lists a row with one of its instants, if that has yet to pass an edge at a clock.
func (l *lane) add(b *band, row int, instant, clock int64) {
	at := instant + b.after
	if at > l.until || at+b.width() <= clock {
		return
	}
	edge, _ := slices.BinarySearch(b.later, clock+1-at)
	l.fresh, l.first = append(l.fresh, entryOf(at, row)), min(l.first, at+b.later[edge])
}

// settle merges the fresh entries into the others. That moves few of them, for most events come in the order of their times.
func (l *lane) settle(b *band, clock int64) {
	if len(l.fresh) == 0 {
		return
	}
	slices.Sort(l.fresh)
	if l.next == nil {
		l.next = slices.Repeat([]int64{never}, len(b.later))
	}
	for i, later := range b.later {
		if l.next[i] <= l.fresh[0].at()+later {
			continue
		}
		if ahead := behind(l.fresh, clock-later); len(ahead) > 0 {
			l.next[i] = min(l.next[i], ahead[0].at()+later)
		}
	}
	old := len(l.entries)
	l.entries = append(l.entries, l.fresh...)
	for rest := l.fresh; len(rest) > 0; rest = rest[:len(rest)-1] {
		e, place := rest[len(rest)-1], old
		if old > 0 && l.entries[old-1] > e {
			place, _ = slices.BinarySearch(l.entries[:old], e)
			copy(l.entries[place+len(rest):], l.entries[place:old])
		}
		l.entries[place+len(rest)-1], old = e, place
	}
	if l.fresh = l.fresh[:0]; cap(l.fresh) > keptFresh {
		l.fresh = nil
	}
}

// keptFresh bounds the room for fresh entries that a lane keeps.
const keptFresh = 1024

// run is entries that pass one edge in one step of the clock.
type run struct {
	entries []entry
	edge    int32
	later   int64 // as the band has it for the edge
}

// take appends those who pass an edge after one clock and up to another, and forgets those who have passed all. The runs are valid
// until the lane is used again.
func (l *lane) take(runs []run, b *band, from, to int64) []run {
	l.settle(b, from)
	l.first = never
	for i, later := range b.later[:len(l.next)] {
		if l.next[i] <= to {
			ahead := behind(l.entries, from-later)
			n := 0
			for n < len(ahead) && ahead[n].at()+later <= to {
				n++
			}
			runs = append(runs, run{ahead[:n], b.first + int32(i), later})
			if l.next[i] = never; n < len(ahead) {
				l.next[i] = ahead[n].at() + later
			}
		}
		l.first = min(l.first, l.next[i])
	}
	if l.entries = behind(l.entries, to-b.width()); len(l.entries) == 0 {
		*l = lane{first: never, until: l.until}
	}
	return runs
}

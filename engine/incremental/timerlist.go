package incremental

import (
	"math"
	"slices"
)

// band groups nearby edges of one source, such as the ends of windows of 30, 45 and 60 seconds. The same instants are about
// to cross all of them, so they share one timer list.
type band struct {
	source
	first  int32   // the number of its first edge
	after  int64   // the delay of that edge, in ms
	delays []int64 // by how many ms each edge follows the first, ascending from 0
}

// bandsOf groups sorted edges. A gap of more than horizon starts a new band, so that two bands never list the same instants.
func bandsOf(edges []edge) (bands []band) {
	for i, e := range edges {
		if i == 0 || e.source != edges[i-1].source || e.after-edges[i-1].after > horizon {
			bands = append(bands, band{source: e.source, first: int32(i), after: e.after})
		}
		b := &bands[len(bands)-1]
		b.delays = append(b.delays, e.after-b.after)
	}
	return bands
}

// width returns the ms from the band's first edge to its last.
func (b *band) width() int64 { return b.delays[len(b.delays)-1] }

func (b *band) equal(other band) bool {
	return b.source == other.source && b.after == other.after && slices.Equal(b.delays, other.delays)
}

// entry is a row of a chunk in the low 16 bits, and above them the clock at which it crosses the first edge of a band.
type entry int64

func entryOf(at int64, row int) entry { return entry(at<<16 | int64(row)) }

func (e entry) at() int64 { return int64(e >> 16) }

// entriesAfter returns the suffix of sorted entries that cross the first edge after clock.
func entriesAfter(entries []entry, clock int64) []entry {
	i, _ := slices.BinarySearch(entries, entryOf(clock+1, 0))
	return entries[i:]
}

const never = math.MaxInt64

// timerList holds a chunk's upcoming crossings of one band, from the tracker's clock to until. It may contain stale entries.
// An instant takes 8 bytes, however many edges it has yet to cross.
type timerList struct {
	entries  []entry // ascending
	unsorted []entry // added since the last mergeUnsorted
	next     []int64 // by edge of the band: when the next of entries passes it
	first    int64   // when the next of entries or fresh crosses any edge
	until    int64   // 0 if the list must be rebuilt
}

// due returns the first clock at which the list has a crossing, or must be extended.
func (l *timerList) due() int64 { return min(l.first, l.until+1) }

// add schedules an instant of a row, unless it is beyond until or has crossed all edges by clock.
func (l *timerList) add(b *band, row int, instant, clock int64) {
	at := instant + b.after
	if at > l.until || at+b.width() <= clock {
		return
	}
	edge, _ := slices.BinarySearch(b.delays, clock+1-at)
	l.unsorted = append(l.unsorted, entryOf(at, row))
	l.first = min(l.first, at+b.delays[edge])
}

// mergeUnsorted merges the new entries into the sorted ones.
func (l *timerList) mergeUnsorted(b *band, clock int64) {
	if len(l.unsorted) == 0 {
		return
	}
	slices.Sort(l.unsorted)
	if l.next == nil {
		l.next = slices.Repeat([]int64{never}, len(b.delays))
	}

	// A new entry may be the next to cross an edge.
	for i, later := range b.delays {
		if l.next[i] <= l.unsorted[0].at()+later {
			continue
		}
		if ahead := entriesAfter(l.unsorted, clock-later); len(ahead) > 0 {
			l.next[i] = min(l.next[i], ahead[0].at()+later)
		}
	}

	// Merge from the back. Most events arrive in time order, so few entries move.
	old := len(l.entries)
	l.entries = append(l.entries, l.unsorted...)
	for rest := l.unsorted; len(rest) > 0; rest = rest[:len(rest)-1] {
		e := rest[len(rest)-1]
		pos := old
		if old > 0 && l.entries[old-1] > e {
			pos, _ = slices.BinarySearch(l.entries[:old], e)
			copy(l.entries[pos+len(rest):], l.entries[pos:old])
		}
		l.entries[pos+len(rest)-1] = e
		old = pos
	}
	l.unsorted = l.unsorted[:0]
	if cap(l.unsorted) > maxUnsortedCap {
		l.unsorted = nil
	}
}

// maxUnsortedCap limits the capacity that a list keeps for new entries.
const maxUnsortedCap = 1024

// run holds the entries that cross one edge in one clock step.
type run struct {
	entries []entry
	edge    int32
	delay   int64 // the edge's entry in band.delays
}

// take appends the crossings in (from, to], and drops the entries that have crossed all edges. The runs are valid until the
// list is used again.
func (l *timerList) take(runs []run, b *band, from, to int64) []run {
	l.mergeUnsorted(b, from)
	l.first = never
	for i, later := range b.delays[:len(l.next)] {
		if l.next[i] <= to {
			ahead := entriesAfter(l.entries, from-later)
			n := 0
			for n < len(ahead) && ahead[n].at()+later <= to {
				n++
			}
			runs = append(runs, run{ahead[:n], b.first + int32(i), later})
			l.next[i] = never
			if n < len(ahead) {
				l.next[i] = ahead[n].at() + later
			}
		}
		l.first = min(l.first, l.next[i])
	}
	l.entries = entriesAfter(l.entries, to-b.width())
	if len(l.entries) == 0 {
		*l = timerList{first: never, until: l.until}
	}
	return runs
}

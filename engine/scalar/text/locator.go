package text

import (
	"math/bits"
	"unicode/utf8"
)

// locator is a regular expression as a table of states which tells where a match ends, if it begins at a given place. Unlike those of
// an automaton, its states keep the threads of the program in the order of their priority, so it finds the very match that package
// regexp does. The groups are found afterwards, by following the thread that has matched backwards.
type locator struct {
	alphabet
	width int    // of a row: a cell for each class, and a last one for the end of the text
	cells []cell // the first row is that of failed

	atStart    state                // where the text begins
	afterASCII [utf8.RuneSelf]state // elsewhere, by the character before
	afterOther state
	mayBegin   [256]bool // a match may begin with this byte, somewhere after the beginning of the text

	origins     []origin
	firstOrigin []int32 // by cell: where the origins of the threads of its target begin. That of its match lies before them
}

// cell has the target in its higher bits. The lowest says that a match ends before the character.
type cell uint32

// origin says which thread of the state before has led to a thread or a match, and which bounds of groups it has passed on its way.
type origin struct {
	thread int32
	bounds uint32 // a bit for each place in groupBounds
}

// groupBounds has where a match and its first nine groups begin and end, or -1 for a group that has no part in it.
type groupBounds [20]int

// start returns the state for a match that begins at a place.
func (l *locator) start(text []byte, from int) state {
	switch {
	case from == 0:
		return l.atStart
	case text[from-1] < utf8.RuneSelf:
		return l.afterASCII[text[from-1]]
	}
	return l.afterOther
}

// classAt returns the class of the character at a place and its size, or those of the end.
func (l *locator) classAt(text []byte, at int) (class, size int) {
	if at == len(text) {
		return l.width - 1, 1
	}
	r, size := utf8.DecodeRune(text[at:])
	if r < utf8.RuneSelf {
		return int(l.ascii[r]), 1
	}
	return int(l.classOf(r)), size
}

// find returns the first match that begins at a place or later; from is -1 if there is none. It tries one place after the other, which
// may take quadratic time. So it takes the bytes that it reads off a budget, and finds nothing once that is negative.
func (l *locator) find(text []byte, first int, budget *int) (from, to int) {
	for from = first; from <= len(text) && *budget >= 0; {
		if from > 0 {
			for from < len(text) && !l.mayBegin[text[from]] {
				from++
			}
		}
		to, stop := l.matchAt(text, from)
		if to >= 0 {
			*budget -= stop - to
			return from, to
		}
		*budget -= stop - from
		from += sizeAt(text, from)
	}
	return -1, -1
}

// sizeAt returns the size of the character at a place, which is 1 for the end.
func sizeAt(text []byte, at int) int {
	if at == len(text) || text[at] < utf8.RuneSelf {
		return 1
	}
	_, size := utf8.DecodeRune(text[at:])
	return size
}

// matchAt returns the end of the match that begins at a place, or -1, and how far it has read.
func (l *locator) matchAt(text []byte, from int) (end, stop int) {
	cells, s := l.cells, int(l.start(text, from))
	end = -1
	for stop = from; s != int(failed); {
		var class, size int
		if stop < len(text) && text[stop] < utf8.RuneSelf {
			class, size = int(l.ascii[text[stop]]), 1
		} else {
			class, size = l.classAt(text, stop)
		}
		c := cells[s+class]
		if c&1 != 0 {
			end = stop
		}
		s = int(c >> 1)
		stop += size
	}
	return end, stop
}

// groupsOf sets the groups of a match that find has returned.
func (l *locator) groupsOf(groups *groupBounds, text []byte, from, to int) {
	type step struct{ at, cell int32 }
	trail := make([]step, 0, 128)
	for at, s := from, int(l.start(text, from)); at <= to; {
		class, size := l.classAt(text, at)
		trail = append(trail, step{int32(at), int32(s + class)})
		s = int(l.cells[s+class] >> 1)
		at += size
	}
	for i := range groups {
		groups[i] = -1
	}
	// A group that is repeated has the bounds of its last round, which are met first on the way back.
	var known uint32
	thread := int32(-1) // the match
	for i := len(trail) - 1; i >= 0; i-- {
		o := l.origins[l.firstOrigin[trail[i].cell]+thread]
		for fresh := o.bounds &^ known; fresh != 0; fresh &= fresh - 1 {
			groups[bits.TrailingZeros32(fresh)] = int(trail[i].at)
		}
		known |= o.bounds
		thread = o.thread
	}
	groups[0], groups[1] = from, to
}

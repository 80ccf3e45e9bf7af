package text

import (
	"regexp/syntax"
	"slices"
	"unicode/utf8"
)

// locatorBuilder makes a locator of a program. Its subsets are in the order of priority.
type locatorBuilder struct {
	*builder
	l       *locator
	longest bool // a match does not end the threads of lower priority
}

// thread is a place in the program, and how it was reached.
type thread struct {
	pc uint32
	origin
}

// newLocator returns nil if the tree needs too large a table.
func newLocator(tree *syntax.Regexp, longest bool) *locator {
	b := locatorBuilder{builder: newBuilder(tree, 1), l: &locator{}, longest: longest}
	if b.builder == nil {
		return nil
	}
	l := b.l
	l.alphabet, l.width = b.a.alphabet, len(b.samples)+1
	l.cells, l.firstOrigin = make([]cell, l.width), make([]int32, l.width)
	start := func(before rune) state { return state(b.rowOf([]uint32{uint32(b.prog.Start)}, before) * l.width) }
	l.atStart, l.afterOther = start(-1), start(' ')
	for c := range l.afterASCII {
		l.afterASCII[c] = start(b.kindOf(rune(c)))
	}
	for row := 1; row < len(b.subsets); row++ {
		if !b.addRow(b.subsets[row]) {
			return nil
		}
	}
	b.findBeginnings()
	return l
}

// addRow appends the cells of a subset; false if the table becomes too large.
func (b *locatorBuilder) addRow(from subset) bool {
	l := b.l
	var readers []thread
	var match thread
	var to []uint32
	for class := range l.width {
		next := rune(-1)
		if class < len(b.samples) {
			next = b.samples[class]
		}
		if class == 0 || next < 0 || b.context {
			readers, match = b.followInOrder(readers[:0], from, next)
		}
		l.origins = append(l.origins, match.origin)
		l.firstOrigin = append(l.firstOrigin, int32(len(l.origins)))
		to = to[:0]
		b.round++
		for _, reader := range readers {
			if inst := &b.prog.Inst[reader.pc]; next >= 0 && inst.MatchRune(next) && b.visited[inst.Out] != b.round {
				b.visited[inst.Out] = b.round
				to = append(to, inst.Out)
				l.origins = append(l.origins, reader.origin)
			}
		}
		var c cell
		if len(to) > 0 {
			c = cell(b.rowOf(to, b.kindOf(next))*l.width) << 1
		}
		if match.pc != 0 {
			c |= 1
		}
		l.cells = append(l.cells, c)
		b.work += 1 + len(readers)
		if b.work > maxWork || len(b.subsets)*l.width > maxCells {
			return false
		}
	}
	return true
}

// followInOrder appends the threads that would read the next character, which is −1 at the end of the text. It also returns the first
// one that matches before it. Without one, that is at instruction 0, which always fails.
func (b *locatorBuilder) followInOrder(readers []thread, from subset, next rune) (_ []thread, match thread) {
	holds := syntax.EmptyOpContext(from.before, next)
	b.round++
	var stack []thread
	for i, pc := range slices.Backward(from.at) {
		stack = append(stack, thread{pc, origin{thread: int32(i)}})
	}
	for len(stack) > 0 && (b.longest || match.pc == 0) {
		t := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if b.visited[t.pc] == b.round {
			continue
		}
		b.visited[t.pc] = b.round
		b.work++
		switch inst := &b.prog.Inst[t.pc]; inst.Op {
		case syntax.InstMatch:
			match = t
		case syntax.InstFail:
		case syntax.InstAlt, syntax.InstAltMatch:
			stack = append(stack, thread{inst.Arg, t.origin}, thread{inst.Out, t.origin})
		case syntax.InstCapture, syntax.InstNop:
			if inst.Op == syntax.InstCapture && int(inst.Arg) < len(groupBounds{}) {
				t.bounds |= 1 << inst.Arg
			}
			stack = append(stack, thread{inst.Out, t.origin})
		case syntax.InstEmptyWidth:
			if syntax.EmptyOp(inst.Arg)&^holds == 0 {
				stack = append(stack, thread{inst.Out, t.origin})
			}
		default:
			readers = append(readers, t)
		}
	}
	return readers, match
}

// findBeginnings sets mayBegin. Bytes beyond ASCII count as one, so that a search never stops within a character.
func (b *locatorBuilder) findBeginnings() {
	l := b.l
	starts := slices.Compact(slices.Sorted(slices.Values(append(l.afterASCII[:], l.afterOther))))
	begins := func(class uint8) bool {
		return slices.ContainsFunc(starts, func(s state) bool { return l.cells[int(s)+int(class)] != 0 })
	}
	first, _ := slices.BinarySearch(l.firsts, utf8.RuneSelf+1)
	beyondASCII := slices.ContainsFunc(l.classes[first-1:], begins)
	for c := range l.mayBegin {
		l.mayBegin[c] = beyondASCII
		if c < utf8.RuneSelf {
			l.mayBegin[c] = begins(l.ascii[c])
		}
	}
}

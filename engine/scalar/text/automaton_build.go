package text

import (
	"encoding/binary"
	"math"
	"regexp/syntax"
	"slices"
	"unicode"
)

// The bounds of an automaton. A pattern can need a number of states that is exponential in its length; it has none then.
const (
	maxCells   = math.MaxUint16 // states times classes
	maxClasses = math.MaxUint8
	maxWork    = 1 << 19 // instructions looked at while building: some milliseconds
)

// builder makes an automaton of a program of package regexp, by the subset construction.
type builder struct {
	prog    *syntax.Prog
	a       *automaton
	samples []rune // a character of each class
	context bool   // the program looks for the ends of words or lines
	work    int

	subsets []subset // by row; in an automaton the first two stand for failed and matched
	rows    map[string]int
	key     []byte

	visited []int // by instruction: the round of follow that saw it last
	round   int
	stack   []uint32
}

// subset is where the program can be between two characters.
type subset struct {
	at     []uint32 // instructions; ascending in an automaton
	before rune     // stands for the character before; −1 at the start of the text
}

// newAutomaton returns nil if the tree is nil or needs too large a table.
func newAutomaton(tree *syntax.Regexp) *automaton {
	b := newBuilder(tree, 2)
	if b == nil || !b.fill() {
		return nil
	}
	b.dropHopeless()
	return b.a
}

// newBuilder returns a builder that has found the classes, and whose first rows stand for no subset; nil if the tree is nil or has
// too many classes.
func newBuilder(tree *syntax.Regexp, firstRows int) *builder {
	if tree == nil {
		return nil
	}
	prog, err := syntax.Compile(tree)
	if err != nil {
		return nil
	}
	b := &builder{prog: prog, a: &automaton{}, subsets: make([]subset, firstRows), rows: map[string]int{}, visited: make([]int, len(prog.Inst))}
	if !b.findClasses() {
		return nil
	}
	return b
}

// findClasses cuts the characters into ranges, and gives one class to the ranges that all instructions treat alike.
func (b *builder) findClasses() bool {
	readers := b.findRanges()
	if b.work += len(b.a.firsts) * len(readers); b.work > maxWork {
		return false
	}
	known := map[string]uint8{}
	for _, r := range b.a.firsts {
		key := append(b.key[:0], byte(b.kindOf(r)))
		for i, inst := range readers {
			if inst.MatchRune(r) {
				key = binary.AppendUvarint(key, uint64(i))
			}
		}
		class, ok := known[string(key)]
		if !ok {
			if len(b.samples) == maxClasses {
				return false
			}
			class = uint8(len(b.samples))
			known[string(key)], b.samples = class, append(b.samples, r)
		}
		b.key, b.a.classes = key, append(b.a.classes, class)
	}
	for c := range b.a.ascii {
		b.a.ascii[c] = b.a.classOf(rune(c))
	}
	return true
}

// findRanges sets the first character of each range, and returns the instructions that read a character. The @ is a
// class of its own, since texts are stored in two parts that meet at one.
func (b *builder) findRanges() (readers []*syntax.Inst) {
	firsts := []rune{0, '\n', '\n' + 1, '0', '9' + 1, '@', 'A', 'Z' + 1, '_', '_' + 1, 'a', 'z' + 1}
	for i := 0; i < len(b.prog.Inst) && b.work <= maxWork; i++ {
		inst := &b.prog.Inst[i]
		switch {
		case inst.Op == syntax.InstEmptyWidth:
			b.context = b.context || syntax.EmptyOp(inst.Arg)&^(syntax.EmptyBeginText|syntax.EmptyEndText) != 0
		case len(inst.Rune) == 1:
			r := inst.Rune[0]
			firsts = append(firsts, r, r+1)
			for f := unicode.SimpleFold(r); f != r; f = unicode.SimpleFold(f) {
				firsts = append(firsts, f, f+1)
			}
		default:
			for k, r := range inst.Rune { // pairs of a first and a last character
				firsts = append(firsts, r+rune(k&1))
			}
		}
		if len(inst.Rune) > 0 {
			readers, b.work = append(readers, inst), b.work+len(inst.Rune)
		}
	}
	slices.Sort(firsts)
	b.a.firsts = slices.Clone(slices.Compact(firsts))
	return readers
}

// kindOf returns a character that stands for r where the program looks for the ends of words and lines; the @ stands for itself.
func (b *builder) kindOf(r rune) rune {
	switch {
	case r == '@', b.context && r == '\n':
		return r
	case b.context && syntax.IsWordChar(r):
		return 'a'
	}
	return ' '
}

// fill makes the rows of all states that can be reached.
func (b *builder) fill() bool {
	a, width := b.a, len(b.samples)
	a.matched = state(width)
	a.next = append(make([]state, width), slices.Repeat([]state{a.matched}, width)...)
	a.accepts = make([]bool, 2*width)
	a.accepts[a.matched] = true
	a.start = state(b.rowOf(nil, -1) * width)
	var readers, to []uint32
	for row := 2; row < len(b.subsets); row++ {
		from, matched := b.subsets[row], false
		for class, r := range b.samples {
			if class == 0 || b.context {
				readers, matched = b.follow(readers[:0], from, r)
			}
			target := 1
			if !matched {
				to = b.read(to[:0], readers, r)
				target = b.rowOf(to, b.kindOf(r))
			}
			if b.work > maxWork || len(b.subsets)*width > maxCells {
				return false
			}
			a.next = append(a.next, state(target*width))
		}
		a.accepts = append(a.accepts, make([]bool, width)...)
		_, a.accepts[row*width] = b.follow(readers[:0], from, -1)
	}
	return true
}

// follow appends the instructions that would read the next character, which is −1 at the end of the text, and says whether the
// pattern has matched before it. A match may begin anywhere, so the program's start is part of every subset.
func (b *builder) follow(readers []uint32, from subset, next rune) (_ []uint32, matched bool) {
	holds := syntax.EmptyOpContext(from.before, next)
	b.round++
	b.stack = append(append(b.stack[:0], from.at...), uint32(b.prog.Start))
	for len(b.stack) > 0 {
		pc := b.stack[len(b.stack)-1]
		b.stack = b.stack[:len(b.stack)-1]
		if b.visited[pc] == b.round {
			continue
		}
		b.visited[pc] = b.round
		b.work++
		switch inst := &b.prog.Inst[pc]; inst.Op {
		case syntax.InstMatch:
			return readers, true
		case syntax.InstFail:
		case syntax.InstAlt, syntax.InstAltMatch:
			b.stack = append(b.stack, inst.Out, inst.Arg)
		case syntax.InstCapture, syntax.InstNop:
			b.stack = append(b.stack, inst.Out)
		case syntax.InstEmptyWidth:
			if syntax.EmptyOp(inst.Arg)&^holds == 0 {
				b.stack = append(b.stack, inst.Out)
			}
		default:
			readers = append(readers, pc)
		}
	}
	return readers, false
}

// read appends where the instructions go that accept a character, ascending and without repetition.
func (b *builder) read(to, readers []uint32, r rune) []uint32 {
	for _, pc := range readers {
		if inst := &b.prog.Inst[pc]; inst.MatchRune(r) {
			to = append(to, inst.Out)
		}
	}
	b.work += 1 + len(readers)
	slices.Sort(to)
	return slices.Compact(to)
}

// rowOf returns the row of a subset, and adds one if it is new.
func (b *builder) rowOf(at []uint32, before rune) int {
	if before == '@' {
		before = ' '
	}
	b.key = append(b.key[:0], byte(before))
	for _, pc := range at {
		b.key = binary.AppendUvarint(b.key, uint64(pc))
	}
	row, ok := b.rows[string(b.key)]
	if !ok {
		row = len(b.subsets)
		b.rows[string(b.key)], b.subsets = row, append(b.subsets, subset{slices.Clone(at), before})
	}
	return row
}

// dropHopeless sends to failed what leads to a state from which no match can be reached, so that reading stops there.
func (b *builder) dropHopeless() {
	a, width := b.a, len(b.samples)
	sources := make([][]int, len(b.subsets))
	for cell, to := range a.next {
		from, list := cell/width, &sources[int(to)/width]
		if n := len(*list); n == 0 || (*list)[n-1] != from {
			*list = append(*list, from)
		}
	}
	hopeful := make([]bool, len(b.subsets))
	var found []int
	for row := range hopeful {
		if hopeful[row] = a.accepts[row*width]; hopeful[row] {
			found = append(found, row)
		}
	}
	for i := 0; i < len(found); i++ {
		for _, row := range sources[found[i]] {
			if !hopeful[row] {
				hopeful[row], found = true, append(found, row)
			}
		}
	}
	for cell, to := range a.next {
		if !hopeful[int(to)/width] {
			a.next[cell] = failed
		}
	}
}

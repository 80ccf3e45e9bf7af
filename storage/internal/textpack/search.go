package textpack

import (
	"strings"
	"unsafe"
)

// Texts are searched for a literal without being decoded, by the shift-or algorithm (Baeza-Yates and Gonnet, 1992). Bit 63-j of
// the state is 0 if the bytes so far end with the first j+1 bytes of the literal. A byte shifts the state by one and sets the bits
// of the places at which the literal has another byte. Such steps add up, so a whole symbol is one step too.
//
// A step is one word: the bits to set, and below them the flags and the distance of the shift. What these leave in the lowest byte
// of the state is never looked at. A match within a symbol has moved on by up to seven bits when the symbol ends.
const (
	stepDistance    = 0x3f
	stepEscape      = 0x40
	stepBeyondASCII = 0x80
	stepLowByte     = 0xff

	// MaxLiteral is the length of the longest literal: the state less its lowest byte and those seven bits.
	MaxLiteral = 64 - 8 - (maxSymbolBytes - 1)
)

// Literal is a text to search for. Any number of goroutines may use it.
type Literal struct {
	steps   [256]uint64 // by byte
	matched uint64      // the bits of the state of which one is 0 after a step in which a match has ended
	text    string
	fold    bool
}

// NewLiteral prepares a text of 1 to MaxLiteral bytes. With fold, its ASCII letters are found in either case.
func NewLiteral(text string, fold bool) *Literal {
	l := &Literal{matched: (1<<maxSymbolBytes - 1) << (64 - len(text) - (maxSymbolBytes - 1)), text: text, fold: fold}
	for b := range l.steps {
		l.steps[b] = ^uint64(0)<<(64-len(text)) | uint64(b)&stepBeyondASCII | 1
	}
	for j, b := range []byte(text) {
		l.steps[b] &^= 1 << (63 - j)
		if lower := b | 0x20; fold && 'a' <= lower && lower <= 'z' {
			l.steps[b^0x20] &^= 1 << (63 - j)
		}
	}
	return l
}

// Find is Search.Find of a text that is not packed.
func (l *Literal) Find(text []byte) (found, unsure bool) {
	if !l.fold {
		return strings.Contains(unsafe.String(unsafe.SliceData(text), len(text)), l.text), false
	}
	p := noProgress()
	for _, b := range text {
		p = p.after(l.steps[b])
		if ^p.state&l.matched != 0 { // a match ends with this byte
			return true, false
		}
	}
	return false, p.flags&stepBeyondASCII != 0
}

// noProgress returns a search before its first step.
func noProgress() progress { return progress{state: ^uint64(0), states: ^uint64(0)} }

// progress is a search after some steps.
type progress struct {
	state  uint64
	states uint64 // the AND of all states so far
	flags  uint64 // the OR of all steps so far
}

func (p progress) after(step uint64) progress {
	state := p.state>>(step&stepDistance) | step
	return progress{state, p.states & state, p.flags | step}
}

// Search finds one literal in the texts of one segment. Any number of goroutines may use it.
type Search struct {
	segment *Segment
	literal *Literal
	start   progress    // after the segment's prefix
	steps   [256]uint64 // by the byte of an entry
}

// CanSearch says whether the segment has texts that are not records of a pattern.
func (s *Segment) CanSearch() bool { return !s.fixed }

// Search prepares the search for a literal in a segment that CanSearch.
func (s *Segment) Search(l *Literal) *Search {
	search := &Search{segment: s, literal: l, start: s.afterPrefix(l)}
	if s.symbols == nil {
		search.steps = l.steps
		return search
	}
	for code := range search.steps {
		search.steps[code] = s.symbols.step(uint8(code), l)
	}
	search.steps[escape] = stepEscape
	return search
}

func (s *Segment) afterPrefix(l *Literal) progress {
	p := noProgress()
	for _, b := range s.prefix {
		p = p.after(l.steps[b])
	}
	return p
}

// step returns the step of a symbol.
func (t *symbolTable) step(code uint8, l *Literal) uint64 {
	var symbol progress
	value, size := t.Values[code], t.Sizes[code]
	for range size {
		symbol = symbol.after(l.steps[uint8(value)])
		value >>= 8
	}
	return symbol.state&^stepLowByte | symbol.flags&stepBeyondASCII | uint64(size)
}

// Segment returns the segment that is searched.
func (s *Search) Segment() *Segment { return s.segment }

// Find says whether the text of a place contains the literal. If it is not found and unsure is true, only the decoded text can
// tell: it is the record of a pattern, or the literal folds and a character beyond ASCII may be the other case of a letter.
func (s *Search) Find(place int) (found, unsure bool) {
	segment := s.segment
	i, ok := segment.entryOf(place)
	if !ok {
		return false, false
	}
	entry := segment.data[segment.offset(i):segment.offset(i+1)]
	if len(segment.patterns) > 0 {
		if entry[0] != 0 {
			return false, true
		}
		entry = entry[1:]
	}
	// Escapes are rare, so this loop has no branch for them.
	p, steps := s.start, &s.steps
	for _, code := range entry {
		p = p.after(steps[code])
	}
	if p.flags&stepEscape != 0 {
		p = s.withEscapes(entry)
	}
	return ^p.states&s.literal.matched != 0, s.literal.fold && p.flags&stepBeyondASCII != 0
}

// withEscapes searches an entry of codes of which some are escapes.
func (s *Search) withEscapes(entry []byte) progress {
	p := s.start
	for i := 0; i < len(entry); i++ {
		step := s.steps[entry[i]]
		if entry[i] == escape && i+1 < len(entry) {
			i++
			step = s.literal.steps[entry[i]]
		}
		p = p.after(step)
	}
	return p
}

package text

import (
	"encoding/binary"
	"slices"
	"unicode/utf8"
)

// automaton is a pattern as a table of states, which reads each character of a text once. Characters that the pattern does
// not tell apart are one class. A state is the place of its row in next, which has a cell for each class.
type automaton struct {
	next    []state
	accepts []bool // by state: a text that ends there matches
	start   state
	matched state // the second row; it and failed lead only to themselves

	alphabet
	change func(rune) rune // applied to each character beyond ASCII before it is read; may be nil
}

// alphabet gives each character its class.
type alphabet struct {
	ascii   [utf8.RuneSelf]uint8 // the class of each ASCII character
	firsts  []rune               // ascending from 0: where a range of characters of one class begins
	classes []uint8              // the class of each range
}

type state uint16

// failed is the state from which no text leads to a match.
const failed state = 0

func (a *automaton) match(text []byte) bool { return a.accepts[a.run(a.start, text)] }

// run returns the state to which a text leads. It looks for an early end every four bytes only, because the processor
// cannot predict that branch.
func (a *automaton) run(s state, text []byte) state {
	next := a.next
	for ; len(text) >= 4; text = text[4:] {
		w := binary.LittleEndian.Uint32(text)
		if w&0x80808080 != 0 {
			return a.runRunes(s, text)
		}
		s = next[s+state(a.ascii[w&0x7f])]
		s = next[s+state(a.ascii[w>>8&0x7f])]
		s = next[s+state(a.ascii[w>>16&0x7f])]
		s = next[s+state(a.ascii[w>>24&0x7f])]
		if s <= a.matched {
			return s
		}
	}
	for i, c := range text {
		if c >= utf8.RuneSelf {
			return a.runRunes(s, text[i:])
		}
		s = next[s+state(a.ascii[c])]
	}
	return s
}

func (a *automaton) runRunes(s state, text []byte) state {
	for _, r := range String(text) {
		if s <= a.matched {
			break
		}
		switch {
		case r < utf8.RuneSelf:
			s = a.next[s+state(a.ascii[r])]
		case a.change != nil:
			s = a.next[s+state(a.classOf(a.change(r)))]
		default:
			s = a.next[s+state(a.classOf(r))]
		}
	}
	return s
}

func (a *alphabet) classOf(r rune) uint8 {
	i, found := slices.BinarySearch(a.firsts, r)
	if !found {
		i--
	}
	return a.classes[i]
}

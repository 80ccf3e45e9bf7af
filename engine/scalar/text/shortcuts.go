package text

import (
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// Shortcuts are ways to decide a test without applying it to each whole text. They serve texts that are stored as a head and
// an ending: the head is not empty and has no @, and the ending begins with the only one.
type Shortcuts struct {
	// Needles are texts without an @, one of which is found in each text that passes; nil if none are known.
	Needles []kernel.Needle
	// Literals are the texts of the needles. LiteralsDecide says that each text passes in which one is found.
	Literals       []Literal
	LiteralsDecide bool
	// Heads has the head of each text that passes; nil if the test is no long list.
	Heads *HeadFilter
	// PassesParts tests the text that a head and an ending make without putting it together; nil if there is no such way. It takes
	// any text as a head with an empty ending too.
	PassesParts func(head, ending []byte) bool
	// PassesWhole tests a text that is in one piece, without buffers; nil if there is no such way.
	PassesWhole func(text []byte) bool
	// ByOrder decides by how a text compares with Bound, and whether it begins with that; nil if the test asks more.
	ByOrder func(order int, hasPrefix bool) bool
	Bound   []byte
	// ByLength decides by the number of a text's characters; nil if the test asks more.
	ByLength func(characters int) bool

	test      *Test
	automaton *automaton // reads the text before the chain is applied; nil if there is none
	behindAt  []state    // the states in which it can be behind a head and its @
}

func newShortcuts(t *Test) *Shortcuts {
	s := &Shortcuts{test: t, PassesParts: t.holdsOfParts, ByOrder: t.byOrder, Bound: t.bound, ByLength: t.byLength}
	if t.matcher != nil && t.chain.onlyCase() {
		if a := t.matcher.automaton(); a != nil {
			s.automaton = a.behind(t.chain)
			s.behindAt, s.PassesParts = s.automaton.statesBehindAt(), s.automaton.matchParts
		}
	}
	if t.matcher != nil && t.matcher.quick && len(t.chain) == 0 {
		s.PassesWhole = t.matcher.Match
	} else if s.PassesParts != nil {
		s.PassesWhole = func(text []byte) bool { return s.PassesParts(text, nil) }
	}
	if literal, ok := t.likeAsWritten(); ok && s.PassesWhole != nil {
		general := s.PassesWhole
		s.PassesWhole = func(text []byte) bool { return strings.Contains(String(text), literal) || general(text) }
	}
	// The results of the other functions are parts of their arguments, but for their case.
	if !t.chain.has(plan.FnReplace) {
		s.Literals = t.literals(t.chain.has(plan.FnLower, plan.FnUpper, plan.FnDomain))
	}
	s.LiteralsDecide = len(s.Literals) == 1 && t.isSearchFor(s.Literals[0])
	for _, l := range s.Literals {
		s.Needles = append(s.Needles, kernel.NewNeedle(l.Text, l.Fold))
	}
	if t.list != nil && s.Needles == nil && t.chain.onlyCase() {
		s.Heads = t.list.heads()
	}
	return s
}

// likeAsWritten returns the middle of a pattern such as '%utm_source=%'. Its underscores are wildcards, but most texts that match have
// them as written, and a search finds that several times faster than an automaton.
func (t *Test) likeAsWritten() (literal string, ok bool) {
	if t.matcher == nil || t.matcher.op != plan.Like || len(t.chain) > 0 {
		return "", false
	}
	literal, before := strings.CutPrefix(t.matcher.pattern, "%")
	literal, after := strings.CutSuffix(literal, "%")
	return literal, before && after && IsASCII(Bytes(literal)) && !strings.ContainsAny(literal, `%\`)
}

// ByEnding says whether the texts with an ending pass, if that is known to be the same for every head.
func (s *Shortcuts) ByEnding(b *Buffers, ending []byte) (passes, known bool) {
	if s.test.chain.ignoresHead() {
		return s.test.Passes(b, ending), true
	}
	a := s.automaton
	for i, from := range s.behindAt {
		accepts := a.accepts[a.run(from, ending[1:])]
		if i > 0 && accepts != passes {
			return false, false
		}
		passes = accepts
	}
	return passes, a != nil
}

// NeedleIn says whether an ending may contain the text of a needle.
func (s *Shortcuts) NeedleIn(ending []byte) bool {
	return slices.ContainsFunc(s.Literals, func(l Literal) bool {
		if l.Fold {
			return !IsASCII(ending) || strings.Contains(strings.ToLower(String(ending)), strings.ToLower(l.Text))
		}
		return strings.Contains(String(ending), l.Text)
	})
}

func (a *automaton) matchParts(head, ending []byte) bool {
	at := a.run(a.start, head)
	if at > a.matched {
		at = a.run(at, ending)
	}
	return a.accepts[at]
}

// behind returns the automaton that matches a text where a matches the result of a chain that only changes the case.
func (a *automaton) behind(c Chain) *automaton {
	if len(c) == 0 {
		return a
	}
	changed := *a
	changed.change = func(r rune) rune {
		for _, s := range c {
			if s.fn == plan.FnLower {
				r = unicode.ToLower(r)
			} else {
				r = unicode.ToUpper(r)
			}
		}
		return r
	}
	for r := range changed.ascii {
		changed.ascii[r] = a.classOf(changed.change(rune(r)))
	}
	return &changed
}

// statesBehindAt returns the states to which one or more characters other than @ and then an @ can lead.
func (a *automaton) statesBehindAt() []state {
	at, width := state(a.ascii['@']), a.matched
	seen := make([]bool, len(a.next))
	var out []state
	for queue := []state{a.start}; len(queue) > 0; queue = queue[1:] {
		for class := range width {
			if to := a.next[queue[0]+class]; class != at && !seen[to] {
				seen[to], queue, out = true, append(queue, to), append(out, a.next[to+at])
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Literal is a text that must be found, in either case if Fold.
type Literal struct {
	Text string
	Fold bool
}

// isSearchFor says whether the test asks nothing but that a text contains a literal of it.
func (t *Test) isSearchFor(l Literal) bool {
	m := t.matcher
	switch {
	case m == nil:
		return false
	case m.op == plan.Contains && len(t.chain) == 0:
		return m.pattern == l.Text
	case m.op == plan.Contains && len(t.chain) == 1 && t.chain[0].fn == plan.FnLower:
		return m.pattern == strings.ToLower(l.Text)
	case m.op == plan.ILike && len(t.chain) == 0:
		return strings.EqualFold(m.pattern, "%"+l.Text+"%")
	}
	return false
}

// maxLiterals is the number of alternatives up to which searching for each is faster than testing every text.
const maxLiterals = 8

// literals returns alternatives of which each text that passes contains one; nil if none are known.
func (t *Test) literals(fold bool) (out []Literal) {
	switch {
	case t.matcher != nil:
		if tree := t.matcher.tree(); tree != nil {
			return literalsOf(tree, fold)
		}
	case t.list != nil && len(t.list.texts) <= maxLiterals:
		for _, text := range t.list.texts {
			one := pieceOf(text, fold)
			if one == nil {
				return nil
			}
			out = append(out, one...)
		}
	}
	return out
}

// literalsOf returns alternatives of which each match contains one. The parser bounds the depth of the tree.
func literalsOf(re *syntax.Regexp, fold bool) (out []Literal) {
	switch re.Op {
	case syntax.OpLiteral:
		return pieceOf(string(re.Rune), fold || re.Flags&syntax.FoldCase != 0)
	case syntax.OpCapture, syntax.OpPlus:
		return literalsOf(re.Sub[0], fold)
	case syntax.OpConcat:
		for _, sub := range re.Sub {
			if some := literalsOf(sub, fold); rarity(some) > rarity(out) {
				out = some
			}
		}
	case syntax.OpAlternate:
		for _, sub := range re.Sub {
			some := literalsOf(sub, fold)
			if out = append(out, some...); some == nil || len(out) > maxLiterals {
				return nil
			}
		}
	}
	return out
}

// rarity ranks alternatives by their shortest one, and then by their number; it is 0 for none.
func rarity(alternatives []Literal) int {
	if len(alternatives) == 0 {
		return 0
	}
	shortest := slices.MinFunc(alternatives, func(a, b Literal) int { return len(a.Text) - len(b.Text) })
	return (min(len(shortest.Text), 4)+1)*maxLiterals - len(alternatives)
}

// pieceOf returns a long part of a text that can be searched for by its bytes, or nil. It has no @, where a stored
// text may be cut; no U+FFFD, which also stands for broken bytes; and with fold only ASCII.
func pieceOf(text string, fold bool) []Literal {
	if head, _, _ := strings.Cut(text, "@"); len(head) >= 4 { // a domain is seldom as rare
		text = head
	}
	longest := ""
	for piece := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '@' || r == utf8.RuneError || fold && r >= utf8.RuneSelf }) {
		if len(piece) > len(longest) {
			longest = piece
		}
	}
	if longest == "" {
		return nil
	}
	return []Literal{{longest, fold}}
}

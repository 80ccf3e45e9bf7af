package text

import (
	"bytes"
	"sync"

	"github.com/musterdb/muster/query/plan"
)

// Test is a condition over one text: a chain of functions, and what must hold of its result. It may be used by several
// goroutines.
type Test struct {
	chain  Chain
	holds  func(result []byte) bool
	ofNull bool // the answer where the chain gives null

	// What holds is, where that allows shortcuts; at most one is set.
	matcher *Matcher
	list    *Set

	holdsOfParts func(head, ending []byte) bool // the whole test of a text in two parts; may be nil

	// As in Shortcuts.
	bound    []byte
	byOrder  func(order int, hasPrefix bool) bool
	byLength func(characters int) bool

	shortcuts func() *Shortcuts
}

// Where returns the test that a function holds of the chain's result. The function must not keep its argument.
func (c Chain) Where(holds func(result []byte) bool) *Test {
	t := &Test{chain: c, holds: holds}
	t.shortcuts = sync.OnceValue(func() *Shortcuts { return newShortcuts(t) })
	return t
}

// Matches returns the test that the chain's result matches.
func (c Chain) Matches(m *Matcher) *Test {
	t := c.Where(m.Match)
	t.matcher = m
	if m.op == plan.StartsWith && len(c) == 0 {
		t.bound = Bytes(m.pattern)
		t.byOrder = func(_ int, hasPrefix bool) bool { return hasPrefix }
	}
	return t
}

// In returns the test that the chain's result is in a list.
func (c Chain) In(list *Set) *Test {
	t := c.Where(list.Has)
	if texts := list.Texts(); len(texts) == 1 {
		t.holds = func(result []byte) bool { return string(result) == texts[0] }
	}
	t.list = list
	return t
}

// Compared returns the test of the chain's result op s, bytewise. Ne gives the test of Eq, for the caller to negate.
func (c Chain) Compared(op plan.CmpOp, s string) *Test {
	if op == plan.Eq || op == plan.Ne {
		return c.In(NewSet(1, func(int) string { return s }))
	}
	other := Bytes(s)
	byOrder := [3]bool{op == plan.Lt || op == plan.Le, op == plan.Le || op == plan.Ge, op == plan.Gt || op == plan.Ge}
	t := c.Where(func(result []byte) bool { return byOrder[1+bytes.Compare(result, other)] })
	if len(c) == 0 {
		t.bound = other
		t.byOrder = func(order int, _ bool) bool { return byOrder[1+order] }
		t.holdsOfParts = func(head, ending []byte) bool {
			n := min(len(head), len(other))
			order := bytes.Compare(head, other[:n])
			if order == 0 {
				order = bytes.Compare(ending, other[n:])
			}
			return byOrder[1+order]
		}
	}
	return t
}

// LengthWithin returns the test that the chain's result has from lo to hi characters.
func (c Chain) LengthWithin(lo, hi int64) *Test {
	within := func(n int) bool { return lo <= int64(n) && int64(n) <= hi }
	t := c.Where(func(result []byte) bool { return within(Length(result)) })
	if c.onlyCase() {
		t.byLength = within
		t.holdsOfParts = func(head, ending []byte) bool { return within(Length(head) + Length(ending)) }
	}
	return t
}

// IsNull returns the test that the chain gives null.
func (c Chain) IsNull() *Test {
	t := c.Where(func([]byte) bool { return false })
	t.ofNull = true
	return t
}

// OrNull returns the test that passes also where the chain gives null. The texts that fail it are those of which t is false,
// not unknown.
func (t *Test) OrNull() *Test {
	if !t.chain.MayBeNull() {
		return t
	}
	or := t.chain.Where(t.holds)
	or.ofNull = true
	return or
}

// Passes tests a text.
func (t *Test) Passes(b *Buffers, text []byte) bool {
	if len(t.chain) > 0 {
		var ok bool
		if text, ok = t.chain.apply(b, text); !ok {
			return t.ofNull
		}
	}
	return t.holds(text)
}

// PassEach tests at most 64 texts that lie one behind the other, and returns a bit for each that passes.
func (t *Test) PassEach(b *Buffers, texts []byte, ends []int32) (passed uint64) {
	from := int32(0)
	if t.list == nil || len(t.list.texts) < longList {
		for i, end := range ends {
			if t.Passes(b, texts[from:end]) {
				passed |= 1 << i
			}
			from = end
		}
		return passed
	}
	var results [64][]byte
	var null uint64
	b.results = b.results[:0]
	for i, end := range ends {
		result, ok := t.chain.apply(b, texts[from:end])
		if !ok {
			null |= 1 << i
		}
		b.results = append(b.results, result...)
		results[i], from = b.results[len(b.results)-len(result):], end
	}
	return t.list.hasEach(results[:len(ends)]) &^ null
}

// List returns the texts that pass, if the test is membership of the text itself in a list; else nil.
func (t *Test) List() *Set {
	if len(t.chain) > 0 {
		return nil
	}
	return t.list
}

// Shortcuts returns what speeds up the test of many texts. The first call costs as much as testing some hundreds.
func (t *Test) Shortcuts() *Shortcuts { return t.shortcuts() }

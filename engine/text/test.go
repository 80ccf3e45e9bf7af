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
	other := Bytes(s)
	switch op {
	case plan.Lt:
		return c.Where(func(result []byte) bool { return bytes.Compare(result, other) < 0 })
	case plan.Le:
		return c.Where(func(result []byte) bool { return bytes.Compare(result, other) <= 0 })
	case plan.Gt:
		return c.Where(func(result []byte) bool { return bytes.Compare(result, other) > 0 })
	case plan.Ge:
		return c.Where(func(result []byte) bool { return bytes.Compare(result, other) >= 0 })
	}
	return c.In(NewSet(1, func(int) string { return s }))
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

// List returns the texts that pass, if the test is membership of the text itself in a list; else nil.
func (t *Test) List() *Set {
	if len(t.chain) > 0 {
		return nil
	}
	return t.list
}

// Shortcuts returns what speeds up the test of many texts. The first call costs as much as testing some hundreds.
func (t *Test) Shortcuts() *Shortcuts { return t.shortcuts() }

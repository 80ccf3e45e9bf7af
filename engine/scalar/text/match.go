package text

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/musterdb/muster/query/plan"
)

// The longest patterns. They bound the work of one test; the binder reports them by name.
const (
	MaxRegexBytes = 1024
	MaxLikeBytes  = 4096
)

// Matcher is a compiled LIKE, ILIKE, MATCHES, STARTS WITH, ENDS WITH or CONTAINS. It may be used by several goroutines.
type Matcher struct {
	op      plan.MatchOp
	pattern string

	direct func(string) bool // right for every pattern and text
	quick  bool              // direct only compares bytes, which no automaton beats

	tested    atomic.Int32 // texts given to direct, up to testsBeforeAutomaton
	automaton func() *automaton
}

// testsBeforeAutomaton is how many texts a matcher tests directly. Building its automaton costs about as much as these
// do, so a matcher that tests one contact does not pay for it.
const testsBeforeAutomaton = 256

// NewMatcher compiles a pattern. The error says what is wrong with it.
func NewMatcher(op plan.MatchOp, pattern string) (*Matcher, error) {
	m := &Matcher{op: op, pattern: pattern}
	switch op {
	case plan.Like, plan.ILike:
		if len(pattern) > MaxLikeBytes {
			return nil, tooLong("pattern of LIKE", len(pattern), MaxLikeBytes)
		}
		if simple, literal, ok := withoutLike(pattern); ok && op == plan.Like {
			return NewMatcher(simple, literal)
		}
		m.direct = compileLike(pattern, op == plan.ILike)
	case plan.Matches:
		if len(pattern) > MaxRegexBytes {
			return nil, tooLong("regular expression", len(pattern), MaxRegexBytes)
		}
		re, err := regexp.Compile(pattern)
		if err != nil {
			return nil, fmt.Errorf("MATCHES '%s': %w (the syntax is RE2's: no look-around, no back-references)", pattern, err)
		}
		m.direct = re.MatchString
	case plan.StartsWith:
		m.direct, m.quick = func(s string) bool { return strings.HasPrefix(s, pattern) }, true
	case plan.EndsWith:
		m.direct, m.quick = func(s string) bool { return strings.HasSuffix(s, pattern) }, true
	default:
		m.direct, m.quick = func(s string) bool { return strings.Contains(s, pattern) }, true
	}
	m.automaton = sync.OnceValue(func() *automaton { return newAutomaton(m.tree()) })
	return m, nil
}

func tooLong(what string, n, limit int) error {
	return fmt.Errorf("the %s has %d bytes; the longest is %d", what, n, limit)
}

// withoutLike returns the simpler test that a pattern of LIKE is, if it has one text with % before it, behind it or both.
func withoutLike(pattern string) (op plan.MatchOp, literal string, ok bool) {
	literal, before := strings.CutPrefix(pattern, "%")
	literal, behind := strings.CutSuffix(literal, "%")
	switch {
	case strings.ContainsAny(literal, "%_"):
		return 0, "", false
	case before && behind:
		return plan.Contains, literal, true
	case before:
		return plan.EndsWith, literal, true
	}
	return plan.StartsWith, literal, behind
}

// Match says whether a text matches.
func (m *Matcher) Match(text []byte) bool {
	if m.quick {
		return m.direct(String(text))
	}
	if m.tested.Load() < testsBeforeAutomaton {
		m.tested.Add(1)
	} else if a := m.automaton(); a != nil {
		return a.match(text)
	}
	return m.direct(String(text))
}

// tree returns the pattern as a regular expression, or nil if that would treat bytes that are not UTF-8 differently: it
// reads each of them as U+FFFD.
func (m *Matcher) tree() *syntax.Regexp {
	if strings.ContainsRune(m.pattern, utf8.RuneError) {
		return nil
	}
	expr := regexp.QuoteMeta(m.pattern)
	switch m.op {
	case plan.Matches:
		expr = m.pattern
	case plan.Like:
		expr = `(?s)` + likeAsRegexp(expr)
	case plan.ILike:
		expr = `(?is)` + likeAsRegexp(expr)
	case plan.StartsWith:
		expr = `^` + expr
	case plan.EndsWith:
		expr += `$`
	}
	if len(expr) > 2*MaxLikeBytes {
		return nil
	}
	tree, err := syntax.Parse(expr, syntax.Perl)
	if err != nil {
		return nil
	}
	return tree.Simplify()
}

// likeAsRegexp translates a pattern of LIKE in which the special characters of regular expressions are quoted.
func likeAsRegexp(quoted string) string {
	expr := strings.ReplaceAll(strings.ReplaceAll(strings.Trim(quoted, "%"), "_", "."), "%", ".*")
	if !strings.HasPrefix(quoted, "%") {
		expr = `^` + expr
	}
	if !strings.HasSuffix(quoted, "%") {
		expr += `$`
	}
	return expr
}

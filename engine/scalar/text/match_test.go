package text

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/plan"
)

func randomRegexp(r *rand.Rand, depth int) string {
	atoms := []string{`.`, `^`, `$`, `\b`, `\B`, `(?m:^)`, `(?m:$)`, `[a-k]`, `[^@]`, `\w`, `\pL`, `(?s:.)`, `[^\x00-\x{10FFFF}]`, `\x{FFFD}`}
	if depth == 0 {
		if r.IntN(3) == 0 {
			return atoms[r.IntN(len(atoms))]
		}
		return regexp.QuoteMeta(strings.ToValidUTF8(randomText(r, 3), ""))
	}
	x, y := randomRegexp(r, depth-1), randomRegexp(r, r.IntN(depth))
	switch r.IntN(6) {
	case 0:
		return "(" + x + "|" + y + ")"
	case 1:
		return "(?:" + x + ")" + []string{"*", "+", "?", "{2}", "{0,2}", "+?"}[r.IntN(6)]
	case 2:
		return "(?i:" + x + ")"
	}
	return x + y
}

func randomPattern(r *rand.Rand) (plan.MatchOp, string) {
	switch op := []plan.MatchOp{plan.Like, plan.ILike, plan.Matches, plan.Matches, plan.StartsWith, plan.EndsWith, plan.Contains}[r.IntN(7)]; op {
	case plan.Matches:
		return op, randomRegexp(r, r.IntN(4))
	case plan.Like, plan.ILike:
		pieces := make([]string, 1+r.IntN(4))
		for i := range pieces {
			pieces[i] = randomText(r, r.IntN(4))
		}
		return op, strings.Join(pieces, "%")
	default:
		return op, randomText(r, 3)
	}
}

func TestAutomatonAgreesWithTheDirectTest(t *testing.T) {
	r := random(t)
	built, matches := 0, 0
	for range 2000 {
		op, pattern := randomPattern(r)
		m, err := NewMatcher(op, pattern)
		if err != nil {
			t.Fatal(err)
		}
		direct := m.direct
		if op == plan.Like {
			direct = compileLike(pattern, false)
		}
		a := m.automaton()
		if a != nil {
			built++
		}
		for range testsBeforeAutomaton + 20 {
			s := randomText(r, 1+r.IntN(14))
			want := direct(s)
			if m.Match([]byte(s)) != want || a != nil && a.match([]byte(s)) != want {
				t.Fatalf("test %d with %q of %q is not %v", op, pattern, s, want)
			}
			if want {
				matches++
			}
		}
	}
	if built < 1500 || matches < 10000 {
		t.Fatalf("only %d automata and %d matches", built, matches)
	}
}

func TestAPatternWithTooManyStatesIsTestedDirectly(t *testing.T) {
	for _, pattern := range []string{`a[ab]{30}$`, `a\pL{900}b`, `(a|b|c|d|e|f|g|h|i|j|k|l|m|n|o|p|q|r|s|t|u|v|w|x|y|z)0123456789|a.{11}$`} {
		m, err := NewMatcher(plan.Matches, pattern)
		if err != nil {
			t.Fatal(err)
		}
		if m.automaton() != nil {
			t.Fatalf("%s has an automaton", pattern)
		}
		m.tested.Store(testsBeforeAutomaton)
		if !m.Match([]byte(strings.Repeat("a", 950)+"b")) || m.Match([]byte(strings.Repeat("b", 950))) {
			t.Fatalf("%s is answered wrongly", pattern)
		}
	}
}

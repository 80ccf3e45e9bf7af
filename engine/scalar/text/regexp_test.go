package text

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// located returns a Regexp that uses its locator from the first text on.
func located(t *testing.T, pattern string, longest bool) *Regexp {
	t.Helper()
	re, err := NewRegexp(pattern, longest)
	if err != nil {
		t.Fatal(err)
	}
	re.searched.Store(textsBeforeLocator)
	return re
}

// randomGroups returns a pattern whose matches and groups depend on the priority of its choices.
func randomGroups(r *rand.Rand, depth int) string {
	if depth == 0 {
		atoms := []string{"a", "b", "ab", "[ab]", ".", "[^a]", "", "é", `\x{FFFD}`, "(?i:k)", " ", "^", "$", `\b`, `\B`, "(?m:^)", "(?m:$)"}
		return atoms[r.IntN(1+r.IntN(len(atoms)))]
	}
	x, y := randomGroups(r, depth-1), randomGroups(r, r.IntN(depth))
	switch r.IntN(5) {
	case 0:
		return "(" + x + "|" + y + ")"
	case 1, 2:
		return "(" + x + ")" + []string{"*", "+", "?", "*?", "+?", "??", "{2}", "{1,3}?", ""}[r.IntN(9)]
	}
	return x + y
}

func TestRegexpAgreesWithPackageRegexp(t *testing.T) {
	r := random(t)
	templates := map[string]string{"": "", `<\0>`: "<${0}>", `$1\\\x\`: `$$1\\x\`, `[\1,\2,\3,\4,\9]`: "[${1},${2},${3},${4},${9}]"}
	letters := []string{"a", "b", "a", "b", " ", "\n", "é", "\u212a", "k", "@", "\xff", "\xe2\x82"}
	for round := range testseed.Rounds(1500) {
		pattern, longest := randomGroups(r, 1+r.IntN(5)), r.IntN(2) == 0
		re, want := located(t, pattern, longest), regexp.MustCompile(pattern)
		if longest {
			want.Longest()
		}
		if round%10 == 0 {
			re.searched.Store(0)
		}
		for range 10 {
			s := ""
			for range r.IntN(12) {
				s += letters[r.IntN(1+r.IntN(len(letters)))]
			}
			match, group := want.FindStringSubmatchIndex(s), min(want.NumSubexp(), 1)
			got, found := re.Extract([]byte(s))
			if found != (match != nil && match[2*group] >= 0) || found && string(got) != s[match[2*group]:match[2*group+1]] {
				t.Fatalf("%q in %q, longest %t: extracted %q, %t; the match is %v", pattern, s, longest, got, found, match)
			}
			for with, template := range templates {
				first := s
				if match != nil {
					first = s[:match[0]] + string(want.ExpandString(nil, template, s, match)) + s[match[1]:]
				}
				for all, want := range map[bool]string{false: first, true: want.ReplaceAllString(s, template)} {
					if got, ok := re.Replacer(with, all).Append([]byte(">"), []byte(s), 1000); !ok || string(got) != ">"+want {
						t.Fatalf("%q by %q in %q, longest %t, all %t: %q, want %q", pattern, with, s, longest, all, got, want)
					}
				}
			}
		}
	}
}

// TestLocatorGivesUp has texts in which each try reads to the end.
func TestLocatorGivesUp(t *testing.T) {
	s := strings.Repeat("a", 2000)
	re, budget := located(t, "a+b|c", false), budgetFor([]byte(s))
	if re.locator().find([]byte(s), 0, &budget); budget < -2*len(s) {
		t.Errorf("%d bytes were read beyond the budget", -budget)
	}
	if got, _ := re.Extract([]byte(s + "c")); string(got) != "c" {
		t.Errorf("extracted %q", got)
	}
	if got, _ := re.Replacer("x", true).Append(nil, []byte("c"+s+"c"), 1<<20); string(got) != "x"+s+"x" {
		t.Errorf("replaced to %q", got)
	}
	if _, ok := located(t, "a*b|a", false).Replacer("", true).appendLocated(nil, []byte(s), located(t, "a*b|a", false).locator()); ok {
		t.Error("what was read beyond matches is not counted")
	}
}

func TestRegexpWithTooManyStates(t *testing.T) {
	re := located(t, "[ab]*a[ab]{17}", false)
	if got, _ := re.Extract([]byte(strings.Repeat("ab", 10))); re.locator() != nil || len(got) != 20 {
		t.Errorf("it has a locator, or extracts %q", got)
	}
}

func TestReplacerHasALimit(t *testing.T) {
	for all, size := range map[bool]int{false: 8, true: 12} {
		replacer := located(t, "a", false).Replacer(`xyz\0\0`, all)
		for _, limit := range []int{size - 1, size} {
			if got, ok := replacer.Append(nil, []byte("abab"), limit); ok != (limit == size) || ok != (len(got) > 0) {
				t.Errorf("all %t, limit %d: %q, %t", all, limit, got, ok)
			}
		}
	}
}

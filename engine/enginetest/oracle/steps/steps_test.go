package steps_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle/steps"
)

// ask reads events such as "a1 b1 c3", a type and an instant each, and steps such as "a, b<2, !c, >b<=1": < bounds a
// step's time, ! is NOT and > is NEXT.
func ask(t *testing.T, events, sequence string, spanning, clock int64) bool {
	t.Helper()
	s := &steps.Sequence{Clock: clock}
	types := ""
	for _, e := range strings.Fields(events) {
		types += e[:1]
		s.Times = append(s.Times, int64(e[1]-'0'))
	}
	if spanning >= 0 {
		s.Spanning = func(ms int64) int64 { return ms + spanning }
	}
	for _, text := range strings.Fields(sequence) {
		var step steps.Step
		step.Not = strings.HasPrefix(text, "!")
		step.Next = strings.HasPrefix(text, ">")
		name, within, bounded := strings.Cut(strings.TrimLeft(text, "!>"), "<")
		if bounded {
			step.Until = func(ms int64) int64 { return ms + int64(within[0]-'0') }
		}
		step.Is = func(_ []int, i int) bool { return types[i] == name[0] }
		s.Steps = append(s.Steps, step)
	}
	fits, err := s.Fits()
	if err != nil {
		t.Fatal(err)
	}
	return fits
}

func TestFits(t *testing.T) {
	for _, c := range []struct {
		events, sequence string
		spanning         int64
		want             bool
	}{
		{"a1 b2", "a b", -1, true},
		{"b1 a2", "a b", -1, false},
		{"b1 a1", "a b", -1, true}, // the same time, whatever the order
		{"a1", "a a", -1, false},   // another event
		{"a1 a1", "a a", -1, true},
		{"a1 a5 b6", "a b<1", -1, true}, // not greedy: the second a
		{"a1 b3", "a b<1", -1, false},
		{"a1 b3", "a b<2", -1, true},
		{"a1 b3 c9", "a b c", 7, false},
		{"a1 a2 b3 c9", "a b c", 7, true}, // the second a again
		{"a1 x2 c3", "a !x c", -1, false},
		{"a1 x2 a3 c3", "a !x c", -1, true},
		{"a1 x1 c3", "a !x c", -1, false}, // at a's time
		{"x0 a1 c3 x4", "a !x c", -1, true},
		{"a1 x3 c4", "a !x<1 c", -1, true}, // x only up to a + 1
		{"a1 x3 y4 c5", "a !x !y c", -1, false},
		{"a1 y4 c5", "a !x !y c", -1, false},
		{"a1", "a !b<8", -1, true},
		{"a2", "a !b<8", -1, false}, // the time is not over
		{"a1 b9", "a !b<7", -1, true},
		{"a1 b8", "a !b<7", -1, false},
		{"a1 b8", "a !b", -1, false},
		{"b0 a1", "a !b", -1, true},
		{"a1 a2", "a !a", -1, true}, // the last one has none after it
		{"a1 a1", "a !a", -1, false},
		{"a1 b2", "a >b", -1, true},
		{"a1 x2 b3", "a >b", -1, true}, // x is not named
		{"a1 c2 b3", "a >b !c", -1, false},
		{"a1 a2 b3", "a >b", -1, true},
		{"b1 a1 b2", "a >b", -1, true},
		{"b1 a1", "a >b", -1, false}, // NEXT goes by the total order
	} {
		named := func(s string) string {
			var kept []string
			for _, e := range strings.Fields(s) {
				if strings.Contains(c.sequence, e[:1]) {
					kept = append(kept, e)
				}
			}
			return strings.Join(kept, " ")
		}
		if got := ask(t, named(c.events), c.sequence, c.spanning, 9); got != c.want {
			t.Errorf("%q of %q spanning %d: %v", c.sequence, c.events, c.spanning, got)
		}
	}
}

func TestTooManyChoices(t *testing.T) {
	s := &steps.Sequence{Times: make([]int64, 400)}
	for range 3 {
		s.Steps = append(s.Steps, steps.Step{Is: func([]int, int) bool { return true }})
	}
	s.Steps[2].Is = func([]int, int) bool { return false }
	if _, err := s.Fits(); !errors.Is(err, steps.ErrTooMany) {
		t.Error(err)
	}
}

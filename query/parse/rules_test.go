package parse

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// TestChecksExplainEveryStop makes participle stop at each token of the sample conditions. A production whose check overlooks a missing
// field would panic, or show participle's own message.
func TestChecksExplainEveryStop(t *testing.T) {
	for _, text := range samples(t) {
		condition, ok := strings.CutPrefix(text, "COUNT ")
		if !ok {
			continue
		}
		words := wordsOf(condition)
		for n := range words {
			for _, end := range []string{"", " )"} {
				prefix := strings.Join(words[:n], " ") + end
				if _, err := Condition(prefix); err != nil && strings.Contains(err.Error(), "unexpected token") {
					t.Errorf("%s: %v", prefix, err)
				}
			}
		}
	}
}

func TestRepetitionsEndAtTheirLimits(t *testing.T) {
	for start, repeated := range map[string]string{"DID a": " ONCE", "DID SEQUENCE (a": " THEN a", "a": " OR a"} {
		allocations := func(n int) float64 {
			text := start + strings.Repeat(repeated, n)
			return testing.AllocsPerRun(1, func() { Condition(text) })
		}
		if few, many := allocations(maxChain+1), allocations(4*maxChain); many > 2*few {
			t.Errorf("%s%s…: %.0f allocations, and %.0f for a text four times as long", start, repeated, few, many)
		}
	}
}

// The definition of a named window is read where it is used, which may be after it.
func TestProductionsRunBeforeTheirHook(t *testing.T) {
	const window = "(ORDER BY a > (SELECT 1))"
	var printed []string
	for _, text := range []string{"WINDOW w AS " + window + " ORDER BY rank() OVER w", "ORDER BY rank() OVER " + window} {
		s, _, err := StatementIn("SELECT a FROM b "+text, ast.PostgreSQL)
		if err != nil {
			t.Fatal(render(err))
		}
		printed = append(printed, print.Stmt(s))
	}
	if printed[0] != printed[1] {
		t.Errorf("got %s, want %s", printed[0], printed[1])
	}
}

func TestOnConflictIsNoFrequency(t *testing.T) {
	for _, condition := range []string{"DID a", "DID SEQUENCE (a THEN b)", "HAS pet"} {
		_, err := Condition(condition + " ON CONFLICT")
		if err == nil || !strings.Contains(err.Error(), "the end of the statement but found ON") {
			t.Errorf("%s does not end before ON CONFLICT: %v", condition, err)
		}
	}
}

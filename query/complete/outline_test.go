package complete

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/parse"
)

// TestOutlines reads small grammars. A part that must come has ! behind its hooks.
func TestOutlines(t *testing.T) {
	for production, want := range map[string]string{
		`"A" x ("B" "C" y)? "D" "(" z ")"`:       "A[x]! B C[y] D[z]!",
		`"A" ("OR" "B")? ("C" | "D") x`:          "A C[x]!; A D[x]!; A OR B C[x]!; A OR B D[x]!",
		`"A" ("OF" x)?`:                          "A[]! OF[x]",
		`"A" x ("B" | "C")? "D" y`:               "A[x]! B[] C[] D[y]!",
		`"A" x ("B" | "C") y`:                    "A[x]! B[y] C[y]",
		`"A" x ("B" ("C" | y))?`:                 "A[x]! B C[] B[y]",
		`"A" ifNotExistsHook x ("(" y ")")?`:     "A[x y]!",
		`"A" x "B" SomeClause`:                   "A[x]! B[file]! WITH[options]",
		`"A" (("B" x) | ("C" y "D" z)) ("E" x)?`: "A B[x]! E[x]; A C[y]! D[z]! E[x]",
	} {
		var got []string
		for _, parts := range outlines("Grammar = SomeStmt .\nSomeStmt = " + production + " .\nSomeClause = file (\"WITH\" options)? .") {
			var shown []string
			for _, p := range parts {
				shown = append(shown, fmt.Sprintf("%s%v%s", p.words, p.hooks, map[bool]string{true: "!"}[p.need]))
			}
			got = append(got, strings.Join(shown, " "))
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("%s\ngot  %s\nwant %s", production, strings.Join(got, "; "), want)
		}
	}
}

// TestHooksHaveSlots fails for a new clause of the grammar until completion knows what stands in it.
func TestHooksHaveSlots(t *testing.T) {
	notOffered := []string{"principalOptionsHook", "replayHook", "contactsHook", "typeHook"}
	for _, parts := range outlines(parse.EBNF()) {
		for _, p := range parts {
			if len(p.hooks) > 0 && slotOf(p) == noSlot && !slices.Contains(notOffered, p.hooks[0]) {
				t.Errorf("%s: %s after %s has no slot: add it to hookSlots", parts[0].words, p.hooks[0], p.words)
			}
		}
	}
}

// TestTablesNameStatements holds the tables that are written by hand to the grammar.
func TestTablesNameStatements(t *testing.T) {
	heads := map[string]bool{}
	for _, statement := range outlines(parse.EBNF()) {
		heads[statement[0].words] = true
	}
	for words := range narrowed {
		if !heads[words] {
			t.Errorf("narrowed has %s, which begins no statement", words)
		}
	}
	for first, list := range offeredFirst {
		for rest := range strings.SplitSeq(list, ",") {
			if !heads[first+" "+rest] {
				t.Errorf("offeredFirst has %s %s, which begins no statement", first, rest)
			}
		}
	}
}

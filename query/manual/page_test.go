package manual

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/query/parse"
)

// TestEntriesAreWhole holds that each entry says everything and that its example parses.
func TestEntriesAreWhole(t *testing.T) {
	for _, e := range slices.Concat(Operators, Functions) {
		if e.Name == "" || e.Syntax == "" || e.Types == "" || e.Example == "" || e.Answer == "" {
			t.Errorf("%+v lacks something", e)
		}
		if _, err := parse.Statement("SELECT (" + e.Example + ") FROM contacts"); err != nil {
			t.Errorf("%s: %v", e.Name, err)
		}
	}
	for words, list := range Examples {
		for _, text := range list {
			if _, err := parse.Statement(text); err != nil {
				t.Errorf("%s: %v", words, err)
			}
		}
	}
}

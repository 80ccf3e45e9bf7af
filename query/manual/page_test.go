package manual

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
)

func TestEveryFunctionOfTheTableIsDocumented(t *testing.T) {
	var documented []string
	for _, e := range Functions {
		documented = append(documented, e.Names()...)
	}
	for _, f := range plan.Functions {
		if f.Class != plan.Unlisted && !slices.Contains(documented, f.Name) {
			t.Errorf("%s needs an entry in functions.go", f.Name)
		}
	}
}

// TestEntriesAreWhole checks that no entry has an empty field, and that the examples of statements parse. Package api runs all examples.
func TestEntriesAreWhole(t *testing.T) {
	for _, section := range slices.Concat(OperatorSections, FunctionSections) {
		for _, e := range section.Entries {
			if e.Name == "" || e.Syntax == "" || e.Description == "" || e.Example == "" || e.Answer == "" {
				t.Errorf("%+v lacks something", e)
			}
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

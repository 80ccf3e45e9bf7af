package describe

import (
	"testing"

	"github.com/musterdb/muster/engine/exec/eval"
)

// TestPathsHaveNames holds that what is asked of events in order, or was found before, is not called a column.
func TestPathsHaveNames(t *testing.T) {
	seen := map[string]eval.Path{}
	for p := eval.PathColumn; p <= eval.PathVectors; p++ {
		text := path(&eval.Step{Path: p})
		if other, ok := seen[text]; ok {
			t.Errorf("paths %d and %d are both called %q", other, p, text)
		}
		seen[text] = p
	}
}

package plan

import (
	"slices"
	"strings"
	"testing"
)

func TestEveryFnHasOneRow(t *testing.T) {
	for fn, name := range fnText {
		if name == "" {
			t.Errorf("the function with the number %d needs a row in Functions", fn)
		}
	}
	for i, f := range Functions {
		if slices.ContainsFunc(Functions[:i], func(g Function) bool { return g.Name == f.Name }) {
			t.Errorf("%s has two rows", f.Name)
		}
		if f.Name != strings.ToLower(f.Name) || f.Min > f.Max {
			t.Errorf("%s needs a name in lower case, and a Min that is not above its Max", f.Name)
		}
		if (f.Fn != 0 || f.Takes != NoArgument) && fnText[f.Fn] != f.Name {
			t.Errorf("%s and %s have the same Fn", f.Name, fnText[f.Fn])
		}
	}
}

package script_test

import (
	"os"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle/script"
)

// TestSemantics runs every example of the rules against the oracle, so that the manual cannot be wrong.
func TestSemantics(t *testing.T) {
	examples, err := script.RuleExamples(os.DirFS("../../../.."))
	if err != nil {
		t.Fatal(err)
	}
	evals := 0
	for _, e := range examples {
		res := script.Run(e.Name, e.Text, newOracle)
		evals += res.Evals
		if res.Evals == 0 {
			t.Errorf("%s evaluates nothing", e.Name)
		}
		for _, f := range res.Failures {
			t.Error(f)
		}
	}
	if least := 700; evals < least {
		t.Errorf("only %d eval lines were found, want at least %d", evals, least)
	}
	t.Logf("%d eval lines in %d examples", evals, len(examples))
}

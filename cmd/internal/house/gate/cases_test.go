package main

import (
	"io"
	"strings"
	"testing"
)

func TestCasesHaveVerdictsAndSeedsInOneOrder(t *testing.T) {
	const results = `{"Action":"output","Package":"p","Test":"TestB","Output":"    b_test.go:9: MUSTER_SEED=5\n"}
{"Action":"output","Package":"p","Test":"TestB","Output":"    b_test.go:9: MUSTER_SEED=6\n"}
{"Action":"pass","Package":"p","Test":"TestB"}
{"Action":"skip","Package":"p","Test":"TestA"}
`
	var out strings.Builder
	err := printCases(strings.NewReader(results), &out, io.Discard)
	if err != nil || out.String() != "p TestA skip []\np TestB pass [5 6]\n" {
		t.Errorf("got %q, %v", out.String(), err)
	}
	for _, bad := range []string{"make: no such target", results + `{"Action":"fail","Package":"q"}`} {
		if printCases(strings.NewReader(bad), io.Discard, io.Discard) == nil {
			t.Errorf("this passes: %s", bad)
		}
	}
}

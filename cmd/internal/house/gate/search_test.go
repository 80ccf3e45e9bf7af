package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestSearchGoesOnAndSavesEachFailure(t *testing.T) {
	testseed.SkipIfQuick(t)
	tests, err := findRandom([]string{"testdata/random/random_test.go"})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	s := newSearch(&out, t.TempDir(), t.TempDir())
	turns := 0
	err = s.run(t.Context(), tests, func() bool {
		turns++
		return turns > 5 // one for the test that skips, and two for each of the others
	})
	if err != nil {
		t.Fatal(err)
	}
	const rates = "TestPanics: 2 of 2 runs failed\n2 random tests: 2 of 4 runs failed, 500.0 in a thousand\n"
	if err := s.report(); err == nil || !strings.HasSuffix(out.String(), rates) {
		t.Errorf("the search ends with %v, and prints:\n%s", err, &out)
	}
	saved, _ := os.ReadDir(s.failureFolder)
	if len(saved) != 2 {
		t.Fatalf("saved %v, want a file for each of two seeds", saved)
	}
	text, _ := os.ReadFile(filepath.Join(s.failureFolder, saved[0].Name()))
	seed, _, _ := strings.Cut(strings.TrimPrefix(string(text), "MUSTER_COMMIT_SEED="), " ")
	if !strings.Contains(string(text), "panic: "+seed) {
		t.Errorf("the command has another seed than the failure:\n%s", text)
	}
}

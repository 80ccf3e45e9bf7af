package api

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/manual"
	"github.com/musterdb/muster/storage/testseed"
)

// TestManualListsEveryFunctionThatRuns looks for undocumented functions. The parser and the binder know functions through several tables
// and some special cases, so it takes every word that their source quotes, and tries to call it in both dialects.
func TestManualListsEveryFunctionThatRuns(t *testing.T) {
	t.Parallel()
	s := openSample(t)
	// NOT (x) looks like a call, but is an operator.
	known := []string{"not"}
	for _, e := range manual.Functions {
		known = append(known, e.Names()...)
	}
	words := quotedWords(t, "../../query")
	for _, name := range []string{"upper", "ifnull", "count_if", "lag", "lpad", "array_agg"} {
		if !slices.Contains(words, name) || workingCall(s, name) == "" {
			t.Errorf("the search misses %s, so it would miss new functions of that kind", name)
		}
	}
	percentile := regexp.MustCompile(`^p\d\d?$`) // one entry covers p1 to p99
	for _, word := range testseed.Sample(t, words) {
		if slices.Contains(known, word) || percentile.MatchString(word) {
			continue
		}
		if call := workingCall(s, word); call != "" {
			t.Errorf("%s runs, but has no entry in query/manual/functions.go", call)
		}
	}
}

// quotedWords returns the string literals that could name a function, from the Go source under a folder.
func quotedWords(t *testing.T, folder string) (words []string) {
	t.Helper()
	quoted := regexp.MustCompile(`"([a-z][a-z0-9_]+)"`)
	err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for _, match := range quoted.FindAllSubmatch(source, -1) {
			words = append(words, string(match[1]))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(words)
	return slices.Compact(words)
}

// workingCall returns a call of the name that runs on the sample base, or nothing if none of the usual argument lists fits.
func workingCall(s *Session, name string) string {
	for _, arguments := range []string{
		"()", "(age)", "(email)", "(signup_at)", "(vip)", "(tags)", "(purchase)", "(purchase.amount)",
		"(age, 1)", "(email, 1)", "(email, 'a')", "(tags, 'a')", "(signup_at, 1d)", "('day', signup_at)", "('UTC', signup_at)",
		"(age, 1, 2)", "(vip, 1, 2)", "(email, 'a', 'b')", "(email, 'a', 1)", "(age, 1, 2, 3)",
		"() OVER (ORDER BY age)", "(age) OVER (ORDER BY age)", "(age, 1) OVER (ORDER BY age)",
	} {
		for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
			_, err := asCSVInDialect(s, dialect, "SELECT 1, "+name+arguments+" FROM contacts")
			if err == nil {
				return name + arguments
			}
		}
	}
	return ""
}

// TestManualCallsMissingOnlyWhatFails runs the examples in the table of unsupported features in limits.md.
// Each must fail with the words that the table quotes, so that a typing mistake does not pass for a missing feature.
func TestManualCallsMissingOnlyWhatFails(t *testing.T) {
	t.Parallel()
	s := openSample(t)
	table := matchesIn(t, "../../docs/explanation/limits.md", `(?s)\| unsupported \| example \| the error says \| use instead \|\n[-|]+\n(.*?)\n\n`)[0]
	cells := regexp.MustCompile("^\\| ([^|]+) \\| `([^`]+)` \\| ([^|]+) \\|")
	for row := range strings.Lines(table) {
		match := cells.FindStringSubmatch(row)
		if match == nil {
			t.Errorf("this row needs an example and its error: %s", row)
			continue
		}
		feature, example, want := match[1], match[2], match[3]
		_, err := asCSV(s, example)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("limits.md calls %q unsupported: %s gives the error %v, want one with %q", feature, example, err, want)
		}
	}
}

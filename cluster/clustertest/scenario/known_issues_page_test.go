package scenario

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const knownIssuesPage = "docs/explanation/known-issues.md"

// occasions say what it takes to meet a fault, the most likely first.
var occasions = []string{"**normal use**", "a late message", "a race", "a crash", "downtime", "a restore", "an upgrade"}

var (
	// An entry links to a file in a folder testdata/open, or names a test of Go or of the browser.
	testInEntry  = regexp.MustCompile("\\(\\.\\./\\.\\./([^)]*/testdata/open/[^)]+)\\)|`(TestKnownIssue\\w+|known issue: [^`]+)`")
	testInSource = regexp.MustCompile(`(?m)^func (TestKnownIssue\w+)\(|test\(['"](known issue: [^'"]+)['"]`)
)

func TestPageListsTheOpenFaults(t *testing.T) {
	root := os.DirFS("../../..")
	listed := listedFaults(t, root)
	tested := testedFaults(t, root)
	for name := range tested {
		if !listed[name] {
			t.Errorf("%s lacks an entry for %s", knownIssuesPage, name)
		}
	}
	for name := range listed {
		if !tested[name] {
			t.Errorf("%s lists %s, which does not exist; remove the entry if the fault is fixed", knownIssuesPage, name)
		}
	}
}

func listedFaults(t *testing.T, root fs.FS) map[string]bool {
	page, err := fs.ReadFile(root, knownIssuesPage)
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string]bool{}
	previous := 0 // in occasions
	for line := range strings.Lines(string(page)) {
		if !strings.HasPrefix(line, "| ") || strings.HasPrefix(line, "| it takes |") {
			previous = 0
			continue
		}
		cells := strings.Split(strings.TrimPrefix(line, "| "), " | ")
		occasion := slices.Index(occasions, cells[0])
		if occasion < previous {
			t.Errorf("the entries of a section must begin with one of %q, in that order: %s", occasions, line)
		}
		previous = max(previous, occasion)
		tests := testInEntry.FindAllStringSubmatch(cells[len(cells)-1], -1)
		if len(cells) != 4 || strings.TrimSpace(cells[2]) == "" || len(tests) == 0 {
			t.Errorf("an entry needs what it takes, the fault, a workaround, and its test: %s", line)
		}
		for _, match := range tests {
			listed[match[1]+match[2]] = true
		}
	}
	return listed
}

func testedFaults(t *testing.T, root fs.FS) map[string]bool {
	tested := map[string]bool{}
	err := fs.WalkDir(root, ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || file == ".":
			return err
		case entry.IsDir() && (entry.Name() == "node_modules" || strings.HasPrefix(entry.Name(), ".")):
			return fs.SkipDir
		case strings.HasSuffix(path.Dir(file), "/testdata/open"):
			tested[file] = true
		case strings.HasSuffix(file, "_test.go") || strings.HasSuffix(file, ".spec.ts") || strings.HasSuffix(file, ".test.ts"):
			source, err := fs.ReadFile(root, file)
			for line := range strings.Lines(string(source)) {
				if !strings.Contains(line, "KnownIssue") && !strings.Contains(line, "known issue") { // the expression alone would take a second
					continue
				}
				if match := testInSource.FindStringSubmatch(line); match != nil {
					tested[match[1]+match[2]] = true
				}
			}
			return err
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return tested
}

package house

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	makeRule      = regexp.MustCompile(`(?m)^([a-z0-9-]+(?:\.[a-z0-9-]+)?):`)
	listedName    = regexp.MustCompile(`(?m)^  ([a-z0-9-]+) +\S`)
	targetInAPage = regexp.MustCompile("(?m)(?:`|^)make ([a-z0-9-]+)(?: (?:TEST|PART)=([a-z0-9-]+))?")
)

// listedByMake returns the names in the list that make prints, which may come with a failure.
func listedByMake(t *testing.T, root string, args ...string) (names []string, err error) {
	out, err := isolated(t, root, "make", args...).CombinedOutput()
	for _, m := range listedName.FindAllStringSubmatch(string(out), -1) {
		names = append(names, m[1])
	}
	return names, err
}

func TestMakeHelpIsShort(t *testing.T) {
	names, err := listedByMake(t, filepath.Join("..", "..", ".."), "help")
	if err != nil || len(names) < 10 || len(names) > 17 {
		t.Errorf("make help must list about fifteen targets, and lists %q: %v", names, err)
	}
}

// TestMakeListsEverything holds that make explains every target and every choice of TEST or PART, and that the manual names no other.
func TestMakeListsEverything(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	explained, err := listedByMake(t, root, "help", "ALL=1")
	if err != nil {
		t.Fatal(err)
	}
	for target, parameter := range map[string]string{"long": "TEST", "faults": "TEST", "bench": "PART", "console-check": "PART"} {
		choices, err := listedByMake(t, root, target, parameter+"=unknown")
		if err == nil {
			t.Errorf("make %s succeeds with an unknown %s", target, parameter)
		}
		for _, choice := range choices {
			explained = append(explained, target+"."+choice)
		}
	}
	for _, m := range makeRule.FindAllStringSubmatch(readText(t, filepath.Join(root, "Makefile")), -1) {
		if !slices.Contains(explained, m[1]) {
			t.Errorf("make does not list %s; give the rule a comment that begins with ##", m[1])
		}
	}
	pages, err := filepath.Glob(filepath.Join(root, "docs", "*", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range []string{"README.md", "CONTRIBUTING.md", "cmd/console/README.md"} {
		pages = append(pages, filepath.Join(root, page))
	}
	for _, page := range pages {
		for _, m := range targetInAPage.FindAllStringSubmatch(readText(t, page), -1) {
			if !slices.Contains(explained, strings.TrimSuffix(m[1]+"."+m[2], ".")) {
				t.Errorf("%s names %s, which the Makefile lacks", page, strings.TrimPrefix(m[0], "`"))
			}
		}
	}
}

// TestSliceFollowsFromTheFiles runs .ci/slice in a repository, and in a copy of the tree inside that repository.
func TestSliceFollowsFromTheFiles(t *testing.T) {
	script := readText(t, filepath.Join("..", "..", "..", ".ci", "slice"))
	repository := t.TempDir()
	archive := filepath.Join(repository, "archive")
	for _, tree := range []string{repository, archive} {
		if err := os.MkdirAll(filepath.Join(tree, ".ci"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(tree, ".ci", "slice"), []byte(script), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	runIsolated(t, repository, "git", "init", "--quiet")
	if got := runIsolated(t, repository, "sh", ".ci/slice"); got != "1" {
		t.Errorf("before the first commit the slice is %s, want 1", got)
	}
	sliceAfterCommit := func(args ...string) string {
		commit := []string{"-c", "user.name=A", "-c", "user.email=a@example.com", "commit", "--quiet", "--allow-empty"}
		runIsolated(t, repository, "git", append(commit, args...)...)
		return runIsolated(t, repository, "sh", ".ci/slice")
	}
	first := sliceAfterCommit("--message", "first")
	if got := sliceAfterCommit("--amend", "--message", "reworded"); got != first {
		t.Errorf("rewording the commit has changed the slice from %s to %s", first, got)
	}
	runIsolated(t, repository, "git", "add", ".ci")
	if got := sliceAfterCommit("--message", "second"); got == first {
		t.Errorf("the slice is still %s with other files", got)
	}
	if got := runIsolated(t, archive, "sh", ".ci/slice"); got != "1" {
		t.Errorf("a tree without .git has the slice %s, want 1", got)
	}
}

// isolated prepares a program to run in a folder. Of the environment it passes only PATH, so that neither the user's settings of git nor
// those of a make that runs the tests apply.
func isolated(t *testing.T, dir, program string, args ...string) *exec.Cmd {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("SKIPPED: there is no %s here", program)
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}
	return cmd
}

// runIsolated returns the output of an isolated program that must succeed.
func runIsolated(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	cmd := isolated(t, dir, program, args...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %s: %v", program, strings.Join(args, " "), err)
	}
	return strings.TrimSpace(string(out))
}

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

package house

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	makeTarget    = regexp.MustCompile(`(?m)^([a-z0-9-]+):`)
	helpedTarget  = regexp.MustCompile(`(?m)^  ([a-z0-9-]+) +\S`)
	targetInAPage = regexp.MustCompile("(?m)(?:`|^)make ([a-z0-9-]+)")
)

// TestMakeHelp holds that `make help` explains every target, and that the manual names no other.
func TestMakeHelp(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	makefile := readText(t, filepath.Join(root, "Makefile"))
	explained := map[string]bool{}
	for _, m := range helpedTarget.FindAllStringSubmatch(runIsolated(t, root, "make", "help"), -1) {
		explained[m[1]] = true
	}
	for _, m := range makeTarget.FindAllStringSubmatch(makefile, -1) {
		if !explained[m[1]] {
			t.Errorf("make help leaves out %s; give the target a comment that begins with ##", m[1])
		}
	}
	pages, err := filepath.Glob(filepath.Join(root, "docs", "*", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range append(pages, filepath.Join(root, "README.md"), filepath.Join(root, "CONTRIBUTING.md")) {
		for _, m := range targetInAPage.FindAllStringSubmatch(readText(t, page), -1) {
			if !explained[m[1]] {
				t.Errorf("%s names make %s, which is no target", page, m[1])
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

// runIsolated runs a program in a folder. Of the environment it passes only PATH, so that neither the user's settings of git nor
// those of a make that runs the tests apply.
func runIsolated(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("SKIPPED: there is no %s here", program)
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}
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

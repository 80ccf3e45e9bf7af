package world

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A child process finds its history in the folder that folderVariable names, and leaves its outcome there.
const (
	folderVariable = "MUSTER_WORLD_CHILD"
	historyFile    = "history.txt"
	outcomeFile    = "outcome.json"
)

// crashed is the symptom of a play that has panicked, hung, or failed to start a node.
const crashed = "crashed"

// program is a test binary of this package. It plays each history in a process of its own, so a crash ends only that history.
type program struct {
	path        string
	environment []string
}

func thisProgram(t *testing.T) program {
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return program{path: path}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func writeJSON(t *testing.T, path string, value any) {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, path, string(text))
}

func (p program) play(t *testing.T, h History) (outcome Outcome) {
	folder := t.TempDir()
	defer os.RemoveAll(folder) // a long search must not collect the files of crashed nodes
	writeFile(t, filepath.Join(folder, historyFile), h.String())
	child := exec.CommandContext(t.Context(), p.path, "-test.run=^TestChildProcess$", "-test.timeout=30m")
	child.Env = append(os.Environ(), folderVariable+"="+folder, "TMPDIR="+folder)
	child.Env = append(child.Env, p.environment...)
	output, err := child.CombinedOutput()
	if err != nil {
		crash := Violation{Symptom: crashed, Detail: fmt.Sprintf("%v: %.200s", err, output)}
		return Outcome{Violations: []Violation{crash}, Transcript: strings.Split(string(output), "\n")}
	}
	text, err := os.ReadFile(filepath.Join(folder, outcomeFile))
	if err == nil {
		err = json.Unmarshal(text, &outcome)
	}
	if err != nil {
		t.Fatal(err)
	}
	return outcome
}

func TestChildProcess(t *testing.T) {
	folder := os.Getenv(folderVariable)
	if folder == "" {
		t.Skip("program.play runs it")
	}
	outcome := playVirtually(t, readHistory(t, filepath.Join(folder, historyFile)))
	writeJSON(t, filepath.Join(folder, outcomeFile), outcome)
}

func TestAFailedProcessCountsAsAFailure(t *testing.T) {
	e := new(Explorer)
	e.count(Outcome{})
	e.count(thisProgram(t).play(t, History{Nodes: 0}))
	if got := e.Summary(); !strings.HasPrefix(got, "1 of 2 histories failed: 500.0 failures per thousand") {
		t.Error(got)
	}
}

// Package script plays text files as tests: commands, and under them what they answer.
//
// A block of a script is commands, a line each, then a line ----, then their answers, up to an empty line. Lines that begin with
// # are comments. go test PACKAGE -run TestScripts -rewrite writes the answers anew. It knows no command: those belong to the
// package that is tested.
package script

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write what the scripts in testdata answer into them")

// Play plays each script that a pattern names. begin returns what carries out the commands of one, given as words.
func Play(t *testing.T, pattern string, begin func(t *testing.T) func(words []string) string) {
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatal("no scripts", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got := answers(string(text), begin(t))
			if *rewrite {
				if err := os.WriteFile(file, []byte(got), 0o600); err != nil {
					t.Fatal(err)
				}
			} else if got != string(text) {
				t.Errorf("the script answers\n%s\nwant\n%s", got, text)
			}
		})
	}
}

// answers returns a script with the answers that its commands have.
func answers(text string, do func([]string) string) string {
	var out strings.Builder
	for block := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		commands, _, _ := strings.Cut(block, "\n----")
		out.WriteString(commands + "\n----\n")
		for line := range strings.Lines(commands) {
			if line = strings.TrimSpace(line); !strings.HasPrefix(line, "#") {
				out.WriteString(do(strings.Fields(line)) + "\n")
			}
		}
		out.WriteString("\n")
	}
	return strings.TrimSpace(out.String()) + "\n"
}

package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestDocsRunACluster(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: starts a cluster of processes")
	}
	const lastSection = "## Lose the quorum\n"
	before, after, found := strings.Cut(readPage(t, "../../docs/tutorial/a-cluster-on-one-machine.md"), lastSection)
	if !found {
		t.Fatalf("the page has no section %q, before which the further commands run", lastSection)
	}
	runInOneShell(t, before+readPage(t, "../../"+examples+"cluster.md")+after)
}

// The page kills a node twice, and its answers show that an export and a writer have noticed. Full pipes keep both programs
// from finishing before the kill.
func TestDocsBackEnd(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: starts a cluster of processes")
	}
	usePythonClient(t)
	runInOneShell(t, readPage(t, "../../docs/how-to/build-a-back-end.md"))
}

// noticeOfKill matches what some shells print when a background job has been killed.
var noticeOfKill = regexp.MustCompile(`(?m)^.*\bKilled\b.*$`)

// runInOneShell writes a page's files, runs its commands on free ports, and compares the answers that it shows.
func runInOneShell(t *testing.T, text string) {
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	needPrograms(t, "sh")
	ports := ":" + unusedHundred(t)
	text = strings.NewReplacer(":7070", ports+"01", ":710", ports+"0", ":720", ports+"1").Replace(text)
	blocks := regexp.MustCompile("(?s)```sh run\n(.*?)```\n(?:```text\n(.*?)```)?").FindAllStringSubmatch(text, -1)
	if len(blocks) != strings.Count(text, "```sh") {
		t.Fatal("a block of commands is not run")
	}
	const end = "end of the block\n"
	var script string
	for _, block := range blocks {
		script += block[1] + "echo " + end
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-e", "-c", script)
	cmd.Dir, cmd.SysProcAttr, cmd.WaitDelay = t.TempDir(), &syscall.SysProcAttr{Setpgid: true}, time.Second
	cmd.Env = append(os.Environ(), "MUSTER_URL=http://127.0.0.1"+ports+"01", "PATH="+filepath.Dir(path)+string(os.PathListSeparator)+os.Getenv("PATH"))
	for _, file := range regexp.MustCompile("(?s)```\\w+ file=(\\S+)\n(.*?)```").FindAllStringSubmatch(text, -1) {
		if err := os.WriteFile(filepath.Join(cmd.Dir, file[1]), []byte(file[2]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // the servers that the shell has started
		t.Fatalf("%v:\n%s", err, out)
	}
	for i, answer := range strings.Split(string(out), end)[:len(blocks)] {
		answer = noticeOfKill.ReplaceAllString(answer, "")
		if want := blocks[i][2]; want != "" && !slices.Equal(strings.Fields(answer), strings.Fields(want)) {
			t.Errorf("%sanswers\n%sand not, as the page says,\n%s", blocks[i][1], answer, want)
		}
	}
}

// unusedHundred returns the first three digits of ports whose first twenty are free. They lie below those that the system gives out.
func unusedHundred(t *testing.T) string {
next:
	for hundred := 110 + os.Getpid()%50; hundred < 200; hundred++ {
		for port := 100 * hundred; port < 100*hundred+20; port++ {
			l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
			if err != nil {
				continue next
			}
			l.Close()
		}
		return fmt.Sprint(hundred)
	}
	t.Fatal("no ports are free")
	return ""
}

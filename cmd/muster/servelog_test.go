package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

func TestLogQueueDropsWhatAStalledReaderMisses(t *testing.T) {
	t.Parallel()
	reader, writer := io.Pipe()
	q := &logQueue{out: writer}
	const lineBytes, beyond = 1 << 10, 100
	for i := range logQueueBytes/lineBytes + beyond {
		fmt.Fprintf(q, "%0*d\n", lineBytes-1, i)
	}
	if got := q.dropped.Load(); got != beyond {
		t.Errorf("%d lines were dropped, want %d", got, beyond)
	}
	lines := bufio.NewScanner(reader)
	for want := range logQueueBytes / lineBytes {
		lines.Scan()
		if got, err := strconv.Atoi(lines.Text()); got != want || err != nil {
			t.Fatalf("line %d is %d, %v", want, got, err)
		}
	}
	fmt.Fprintln(q, "later")
	if lines.Scan(); lines.Text() != "later" {
		t.Errorf("the reader has caught up, and gets %q", lines.Text())
	}
}

// serveIntoPipe starts a server that logs every statement, and reads its log until it serves.
func serveIntoPipe(t *testing.T) (cmd *exec.Cmd, log *os.File, url string) {
	log, stderr, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd = serveCommand(t, "--ephemeral", "--slow", "1ns")
	cmd.Stderr = stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	stderr.Close()
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		log.Close()
	})
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if found := regexp.MustCompile(`serves (http://\S+)`).FindStringSubmatch(lines.Text()); found != nil {
			return cmd, log, found[1]
		}
	}
	t.Fatal("the server has not started")
	return nil, nil, ""
}

func TestServerOutlivesTheReaderOfItsLog(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel()
	for _, reader := range []string{"gone", "stalled"} {
		t.Run(reader, func(t *testing.T) {
			cmd, log, url := serveIntoPipe(t)
			if reader == "gone" {
				log.Close()
			}
			muster(t, exitOK, "query", "--url", url, "-c", strings.Repeat("SHOW BASES;", 2000)) // several times what a pipe holds
			if reader == "gone" {
				fixture.Await(t, "dropped lines are counted", func() bool {
					response, err := http.Get(url + "/metrics")
					if err != nil {
						t.Fatal(err)
					}
					defer response.Body.Close()
					metrics, _ := io.ReadAll(response.Body)
					return regexp.MustCompile(`(?m)^muster_log_lines_dropped_total [1-9]`).Match(metrics)
				})
			}
			cmd.Process.Signal(syscall.SIGTERM)
			if err := cmd.Wait(); err != nil {
				t.Errorf("after SIGTERM: %v", err)
			}
		})
	}
}

func TestUnitRestartsAfterACrashButNotAfterWrongOptions(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel()
	unit, err := os.ReadFile("packaging/muster.service")
	if err != nil {
		t.Fatal(err)
	}
	isRestarted := func(err error) bool {
		exit, failed := errors.AsType[*exec.ExitError](err)
		return failed && !strings.Contains(string(unit), fmt.Sprintf("\nRestartPreventExitStatus=%d\n", exit.ExitCode()))
	}
	if err := serveCommand(t, "--nonsense").Run(); isRestarted(err) {
		t.Errorf("wrong options give %v, after which the unit starts again", err)
	}
	p := serveWith(t, "--ephemeral")
	p.Signal(syscall.SIGQUIT)
	if err := p.Wait(); !isRestarted(err) {
		t.Errorf("a crash gives %v, after which the unit stays down", err)
	}
}

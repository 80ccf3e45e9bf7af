package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// randomTest is a test that takes its seed from storage/testseed.
type randomTest struct{ dir, name string }

// search runs random tests with new seeds. Each run is a process of its own, so that a panic ends only that run.
type search struct {
	out           io.Writer
	failureFolder string
	programFolder string

	spent          time.Duration // in tests; compiling does not count
	runs, failures map[randomTest]int
}

// searchFor fails if any test has failed.
func searchFor(durationText, failureFolder string, files []string, out io.Writer) error {
	duration, err := time.ParseDuration(durationText)
	if err != nil {
		return fmt.Errorf("%q is not a duration, such as 90s or 1h", durationText)
	}
	tests, err := findRandom(files)
	if err != nil {
		return err
	}
	programFolder, err := os.MkdirTemp("", "muster-search")
	if err != nil {
		return err
	}
	defer os.RemoveAll(programFolder) //nolint:errcheck // it is temporary
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	s := newSearch(out, failureFolder, programFolder)
	err = s.run(ctx, tests, func() bool { return s.spent >= duration })
	return errors.Join(err, s.report())
}

func newSearch(out io.Writer, failureFolder, programFolder string) *search {
	return &search{out: out, failureFolder: failureFolder, programFolder: programFolder, runs: map[randomTest]int{}, failures: map[randomTest]int{}}
}

// findRandom returns the tests in random order, so that short searches do not all try the same ones.
func findRandom(files []string) (tests []randomTest, err error) {
	found, err := findTests(files, "random", "testseed.Draw", "testseed.Each", "testseed.Several", "evaltest.Rand")
	for name, dirs := range found {
		if slices.Contains(measuring, name) {
			continue
		}
		for _, dir := range dirs {
			tests = append(tests, randomTest{dir, name})
		}
	}
	rand.Shuffle(len(tests), func(i, j int) { tests[i], tests[j] = tests[j], tests[i] })
	return tests, err
}

// run takes the tests in turns. One that skips, such as for want of a program, gets no further turn.
func (s *search) run(ctx context.Context, queue []randomTest, isOver func() bool) error {
	for len(queue) > 0 && !isOver() {
		test := queue[0]
		queue = queue[1:]
		if err := s.try(ctx, test, rand.Uint64N(1<<40)); err != nil {
			return err
		}
		if s.runs[test] > 0 {
			queue = append(queue, test)
		}
	}
	return nil
}

// try runs a test once and counts the outcome. Its error is one of the search itself.
func (s *search) try(ctx context.Context, test randomTest, seed uint64) error {
	program, err := s.compile(ctx, test.dir)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, program, "-test.v", "-test.timeout=30m", "-test.run=^"+test.name+"$")
	cmd.Dir = test.dir
	cmd.Env = append(cmd.Environ(), "MUSTER_SEED=", "MUSTER_QUICK=0", fmt.Sprint("MUSTER_COMMIT_SEED=", seed))
	began := time.Now()
	output, err := cmd.CombinedOutput()
	s.spent += time.Since(began)
	_, hasFailed := errors.AsType[*exec.ExitError](err)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case hasFailed:
		s.runs[test]++
		s.failures[test]++
		return s.save(test, seed, output)
	case bytes.Contains(output, []byte("--- PASS: "+test.name+" ")):
		s.runs[test]++
	}
	return err
}

// compile returns the test program of a folder, which it builds once.
func (s *search) compile(ctx context.Context, dir string) (program string, err error) {
	program = filepath.Join(s.programFolder, fileNameOf(dir)+".test")
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	output, err := exec.CommandContext(ctx, "go", "test", "-c", "-tags=sqlite", "-vet=off", "-ldflags=-s -w", "-o", program, dir).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("compile the tests of %s: %w\n%s", dir, err, output)
	}
	return program, nil
}

func fileNameOf(dir string) string { return strings.ReplaceAll(path.Clean(dir), "/", "-") }

// save writes the command that repeats a failure, and below it the test's output.
func (s *search) save(test randomTest, seed uint64, output []byte) error {
	if err := os.MkdirAll(s.failureFolder, 0o755); err != nil {
		return err
	}
	file := filepath.Join(s.failureFolder, fmt.Sprintf("%s-%s-%d.log", fileNameOf(test.dir), test.name, seed))
	fmt.Fprintln(s.out, "FAIL", file)
	text := fmt.Appendf(nil, "MUSTER_COMMIT_SEED=%d go test -tags sqlite %s -run '^%s$'\n\n%s", seed, test.dir, test.name, output)
	return os.WriteFile(file, text, 0o644)
}

// report prints the rate of failures, for each test that has any and for all.
func (s *search) report() error {
	var runs, failures int
	var lines []string
	for test, n := range s.runs {
		runs += n
		failures += s.failures[test]
		if s.failures[test] > 0 {
			lines = append(lines, fmt.Sprintf("%s %s: %d of %d runs failed\n", test.dir, test.name, s.failures[test], n))
		}
	}
	if runs == 0 {
		return errors.New("no random test has run")
	}
	slices.Sort(lines)
	fmt.Fprint(s.out, strings.Join(lines, ""))
	fmt.Fprintf(s.out, "%d random tests: %d of %d runs failed, %.1f in a thousand\n", len(s.runs), failures, runs, 1000*float64(failures)/float64(runs))
	if failures > 0 {
		return fmt.Errorf("the failures are in %s; fix each, or add it to the known issues", s.failureFolder)
	}
	return nil
}

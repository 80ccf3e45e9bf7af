package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

var loggedSeed = regexp.MustCompile(`: MUSTER_SEED=(\d+)\n`)

// printCases prints a line for each test and subtest, with its verdict and the seeds that it has logged. The lines are sorted, so
// runs can be compared with diff. The usual output of go test goes to progress.
func printCases(in io.Reader, out, progress io.Writer) error {
	var events bytes.Buffer
	if err := printResults(io.TeeReader(in, &events), progress); err != nil {
		return err
	}
	var lines []string
	seeds := map[string][]string{}
	failed := false
	err := readEvents(&events, func(e event) {
		name := e.Package + " " + e.Test
		switch e.Action {
		case "output":
			if match := loggedSeed.FindStringSubmatch(e.Output); match != nil {
				seeds[name] = append(seeds[name], match[1])
			}
		case "pass", "skip", "fail":
			slices.Sort(seeds[name])
			lines = append(lines, fmt.Sprintln(name, e.Action, seeds[name]))
			failed = failed || e.Action == "fail"
		}
	})
	slices.Sort(lines)
	fmt.Fprint(out, strings.Join(lines, ""))
	switch {
	case err != nil:
		return err
	case len(lines) == 0:
		return errors.New("no test has run")
	case failed:
		return errors.New("some tests have failed")
	}
	return nil
}

package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// event is a line of `go test -json`.
type event struct {
	Action, Package, Test, Output string
}

// topLevel returns the name of the event's test without that of a subtest.
func (e event) topLevel() string {
	name, _, _ := strings.Cut(e.Test, "/")
	return name
}

// readEvents calls visit for each line. One that is no event, such as a line of make, is output of no package.
func readEvents(in io.Reader, visit func(event)) error {
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			e = event{Action: "output", Output: lines.Text() + "\n"}
		}
		visit(e)
	}
	return lines.Err()
}

// printResults prints the line of each package, and the output of the tests that failed or never ended.
func printResults(in io.Reader, out io.Writer) error {
	held := map[string][]event{} // by package, until it ends
	return readEvents(in, func(e event) {
		succeeded := e.Action == "pass" || e.Action == "skip"
		switch {
		case e.Package == "":
			fmt.Fprint(out, e.Output)
		case e.Action == "output":
			if e.Output != "PASS\n" && !strings.HasPrefix(e.Output, "=== ") {
				held[e.Package] = append(held[e.Package], e)
			}
		case e.Test != "" && succeeded:
			held[e.Package] = slices.DeleteFunc(held[e.Package], func(line event) bool { return line.Test == e.Test })
		case e.Test == "" && (succeeded || e.Action == "fail"):
			for _, line := range held[e.Package] {
				fmt.Fprint(out, line.Output)
			}
			delete(held, e.Package)
		}
	})
}

// verdict is what several runs of a test in one package have shown.
type verdict struct {
	passed  bool   // some run has passed without skipping a subtest
	skipped string // what the latest run has skipped
}

// checkResults returns an error for each required test that has not passed. A name stands for its tests in all packages.
func checkResults(in io.Reader, required []string) error {
	verdicts := map[string]map[string]verdict{} // by test and package
	for _, name := range required {
		verdicts[name] = map[string]verdict{}
	}
	err := readEvents(in, func(e event) {
		packages, isRequired := verdicts[e.topLevel()]
		if !isRequired {
			return
		}
		v := packages[e.Package]
		switch {
		case e.Action == "skip":
			v.skipped = e.Test
		case e.Action == "run" && e.Test == e.topLevel():
			v.skipped = ""
		case e.Action == "pass" && e.Test == e.topLevel() && v.skipped == "":
			v.passed = true
		}
		packages[e.Package] = v
	})
	faults := []error{err}
	for _, name := range required {
		if len(verdicts[name]) == 0 {
			faults = append(faults, fmt.Errorf("%s did not run", name))
		}
		for _, pkg := range slices.Sorted(maps.Keys(verdicts[name])) {
			switch v := verdicts[name][pkg]; {
			case v.passed:
			case v.skipped != "":
				faults = append(faults, fmt.Errorf("%s was skipped in %s", v.skipped, pkg))
			default:
				faults = append(faults, fmt.Errorf("%s did not pass in %s", name, pkg))
			}
		}
	}
	return errors.Join(faults...)
}

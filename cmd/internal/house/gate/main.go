// Command gate chooses the long tests of the gate, and checks in the output of `go test -json` that the promised tests have passed.
// It also searches for faults with new seeds. It runs in the root of the repository.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
)

const usage = `usage:
  gate long FILE...          the arguments of go test for all long tests in the files
  gate choose SLICE FILE...  the same for the required ones, and one slice of the others
  gate print                 turns the output of go test -json into that of go test
  gate check                 fails unless that output shows that every required test has passed
  gate cases                 lists the verdict and the seeds of each test in that output
  gate search TIME FOLDER FILE...
                             runs the random tests in the files with new seeds, and saves each failure in the folder`

func main() {
	if err := run(os.Args[1:], os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(args []string, in io.Reader, out io.Writer) error {
	switch {
	case len(args) > 1 && args[0] == "long":
		return printLong(args[1:], out)
	case len(args) > 2 && args[0] == "choose":
		return printChosen(args[1], args[2:], out)
	case len(args) == 1 && args[0] == "print":
		return printResults(in, out)
	case len(args) == 1 && args[0] == "check":
		return check(in, out)
	case len(args) == 1 && args[0] == "cases":
		return printCases(in, out, os.Stderr)
	case len(args) > 3 && args[0] == "search":
		return searchFor(args[1], args[2], args[3:], out)
	}
	return errors.New(usage)
}

func printLong(files []string, out io.Writer) error {
	long, err := findLong(files)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, long.arguments())
	return nil
}

func printChosen(sliceText string, files []string, out io.Writer) error {
	slice, err := strconv.ParseUint(sliceText, 10, 64)
	if err != nil {
		return fmt.Errorf("%q is not the number of a slice; .ci/slice prints that of the commit", sliceText)
	}
	long, err := findLong(files)
	if err != nil {
		return err
	}
	required, err := requiredTests()
	if err != nil {
		return err
	}
	fmt.Fprintln(out, choose(long, required, slice).arguments())
	return nil
}

func check(in io.Reader, out io.Writer) error {
	required, err := requiredTests()
	if err != nil {
		return err
	}
	if err := checkResults(in, required); err != nil {
		return fmt.Errorf("%w\n%s and cmd/internal/house/gate/choose.go say that the gate runs these tests", err, promisesPage)
	}
	fmt.Fprintf(out, "all %d required tests have passed\n", len(required))
	return nil
}

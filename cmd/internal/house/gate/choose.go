package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

const promisesPage = "docs/explanation/promises.md"

// alsoRequired are the tests that every commit must pass besides those that the page marks.
var alsoRequired = []string{
	"TestDeterminism", "TestWhole", "TestDocs", "TestDocsBackEnd",
	"TestKillDuringLoad", "TestKillDuringThings", "TestKillDuringTypeChange", "TestKillDuringWrites", "TestKillLiving",
	// These skip without the programs that .ci/tests installs.
	"TestReadBack", "TestPyArrow",
}

// measuring are the long tests that judge time or resident memory. The gate shares its machine, so no slice has them.
var measuring = []string{
	"TestFloods", "TestSteadyMemory", "TestThousandBases",
	"TestChannelsAddLittleToAFirstLoad",
	"TestDroppedBasesFreeMemory", "TestRestoreSaysFirstWhetherItFits", "TestOneLargeShardKeepsToMemory", "TestStartDoesNotLoadADroppedBase",
}

// sliceCount is the number of slices into which the other long tests are dealt.
const sliceCount = 6

// choose returns the long tests that are required, and one slice of the others.
func choose(long testSet, required []string, slice uint64) testSet {
	chosen := testSet{}
	turn := slice
	for _, name := range slices.Sorted(maps.Keys(long)) {
		switch {
		case slices.Contains(required, name):
			chosen[name] = long[name]
		case !slices.Contains(measuring, name):
			if turn%sliceCount == 0 {
				chosen[name] = long[name]
			}
			turn++
		}
	}
	return chosen
}

func requiredTests() ([]string, error) {
	page, err := os.ReadFile(promisesPage)
	if err != nil {
		return nil, err
	}
	marked, err := markedTests(string(page))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", promisesPage, err)
	}
	return append(marked, alsoRequired...), nil
}

var (
	testName = regexp.MustCompile(`\bTest\w+`)
	ciMark   = regexp.MustCompile(`\bCI\b`)
)

// markedTests returns the tests that the tables of a page mark CI. The last two cells of a row have its tests and where they run.
// Semicolons divide both into groups, which belong together by their order.
func markedTests(page string) ([]string, error) {
	var marked []string
	for line := range strings.Lines(page) {
		row := strings.TrimSpace(line)
		cells := strings.Split(strings.Trim(row, "|"), "|")
		if len(cells) < 2 || !ciMark.MatchString(cells[len(cells)-1]) {
			continue
		}
		groups := strings.Split(cells[len(cells)-2], ";")
		places := strings.Split(cells[len(cells)-1], ";")
		if len(groups) > len(places) {
			return nil, fmt.Errorf("this row does not say where each group of its tests runs: %s", row)
		}
		for i, place := range places {
			if !ciMark.MatchString(place) {
				continue
			}
			if i >= len(groups) || !testName.MatchString(groups[i]) {
				return nil, fmt.Errorf("this row has a mark CI without a test: %s", row)
			}
			marked = append(marked, testName.FindAllString(groups[i], -1)...)
		}
	}
	if len(marked) == 0 {
		return nil, errors.New("no test is marked CI")
	}
	return marked, nil
}

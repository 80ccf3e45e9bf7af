package world

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/storage/testseed"
)

// These tests judge a change, so they play the same histories on every machine. New ones are for search_test.go.

var playsAll = flag.Bool("all", false, "play all committed seeds, and not only one")

// firstCommittedSeed is the world's own, because its histories must be played several times before another one is committed.
const firstCommittedSeed = 2100

// committedCounts has the number of seeds by the number of nodes.
var committedCounts = map[int]uint64{1: 40, 3: 10}

// committedHistories gives each number of nodes its own seeds.
func committedHistories(nodes int) (all []History) {
	for i := range committedCounts[nodes] {
		all = append(all, Draw(firstCommittedSeed*uint64(nodes)+i, nodes))
	}
	return all
}

func playVirtually(t *testing.T, h History) (outcome Outcome) {
	fixture.InVirtualTime(t, func(t *testing.T) { outcome = Run(t, newVirtual(t, h.Nodes), h) })
	return outcome
}

func TestWorldOnOneNode(t *testing.T) { playCommitted(t, 1) }

func TestWorldOnThreeNodes(t *testing.T) {
	testseed.SkipIfQuick(t)
	playCommitted(t, 3)
}

func playCommitted(t *testing.T, nodes int) {
	t.Parallel()
	histories := committedHistories(nodes)
	if !*playsAll {
		const ofUsualCost = 2 // the first takes twice as long
		histories = []History{histories[ofUsualCost]}
	}
	if seed, isGiven := testseed.Given(t); isGiven {
		histories = []History{Draw(seed, nodes)}
	}
	e := &Explorer{Play: playVirtually, Shortening: *shortening, Folder: *failureFolder}
	for _, h := range histories {
		if *playsAll { // a panic of a node ends the process, with the test's log unwritten
			fmt.Printf("%s: MUSTER_SEED=%d\n", t.Name(), h.Seed)
		}
		passed := t.Run(h.name(), func(t *testing.T) { e.Explore(t, h) })
		if !passed {
			e.Shortening = 0 // the next failures most likely have the same cause
		}
	}
	if *playsAll {
		fmt.Printf("%s: %s\n", t.Name(), e.Summary())
	}
}

func readHistory(t *testing.T, path string) History {
	t.Helper()
	h, err := ParseHistory(readFile(t, path))
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return h
}

// savedIn returns the paths of the histories in a folder of testdata.
func savedIn(folder string) []string {
	paths, _ := filepath.Glob(filepath.Join("testdata", folder, "*.txt")) // the pattern is well formed
	return paths
}

// isRace says whether an open history fails only under some schedules of goroutines. Only the search plays those.
func isRace(path string) bool { return strings.HasPrefix(filepath.Base(path), "race-") }

// TestSavedHistories demands exactly the recorded violations of the open histories, and none of the others.
func TestSavedHistories(t *testing.T) {
	t.Parallel()
	paths := slices.Concat(slices.DeleteFunc(savedIn("open"), isRace), savedIn("passing"))
	for _, path := range testseed.Sample(t, paths) {
		t.Run(filepath.Base(path), func(t *testing.T) {
			h := readHistory(t, path)
			outcome := playVirtually(t, h)
			switch got := outcome.verdict(); {
			case slices.Equal(got, h.violates):
			case len(got) == 0:
				t.Errorf("%s no longer fails. If its fault is fixed, move it to testdata/passing without its violations, and update known-issues.md", path)
			default:
				t.Errorf("%s has the recorded violations %q, but plays as\n%s", path, h.violates, describe(h, outcome))
			}
		})
	}
}

func TestOnlyOpenFaultsRecordViolations(t *testing.T) {
	for _, path := range savedIn("*") {
		folder := filepath.Base(filepath.Dir(path))
		violates := readHistory(t, path).violates
		isOpen := folder == "open"
		if isOpen != (len(violates) > 0) || !isOpen && folder != "passing" {
			t.Errorf("%s belongs in open if it has violations, and otherwise in passing. It has: %s", path, strings.Join(violates, "; "))
		}
	}
}

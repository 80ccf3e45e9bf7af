package world

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

var (
	duration      = flag.Duration("for", 0, "how long to search with new seeds")
	wanted        = flag.String("with", "", "features, such as 'erase load': the search skips histories that lack one")
	shortening    = flag.Int("shorten", 100, "how many plays to spend on shortening a history that fails")
	failureFolder = flag.String("save", "", "the folder for histories that fail; without it, they are printed")
	replayed      = flag.String("history", "", "the file of a history to play again")
)

func TestSearchOnOneNode(t *testing.T)    { search(t, 1) }
func TestSearchOnThreeNodes(t *testing.T) { search(t, 3) }

func skipUnlessSearching(t *testing.T) {
	if *duration == 0 {
		t.Skip("make search runs it")
	}
}

// search plays new histories, with the open races in them. It goes on after a failure, even if that is a panic.
func search(t *testing.T, nodes int) {
	skipUnlessSearching(t)
	t.Parallel()
	e := &Explorer{Play: thisProgram(t).play, Shortening: *shortening, Folder: *failureFolder}
	if seed, isGiven := testseed.Given(t); isGiven {
		e.Explore(t, Draw(seed, nodes))
		return
	}
	for end := time.Now().Add(*duration); time.Now().Before(end); {
		e.Explore(t, drawWanted(t, nodes))
	}
	fmt.Printf("%s: %s\n", t.Name(), e.Summary())
}

// drawWanted returns a new history that has all wanted features.
func drawWanted(t *testing.T, nodes int) History {
	for range 100_000 {
		h := Draw(rand.Uint64N(1<<40), nodes)
		if !slices.ContainsFunc(strings.Fields(*wanted), func(feature string) bool { return !h.has(feature) }) {
			return h
		}
	}
	t.Fatalf("no history has %q; history.go lists the features", *wanted)
	return History{}
}

// TestSearchOfOpenRaces says how often each saved race is lost. A play must pass, or show only a recorded symptom: whom it hits varies.
func TestSearchOfOpenRaces(t *testing.T) {
	skipUnlessSearching(t)
	t.Parallel()
	const plays = 5
	for _, path := range where(savedIn("open"), isRace) {
		h := readHistory(t, path)
		isNew := func(v Violation) bool { return !strings.Contains(strings.Join(h.violates, "\n"), v.Symptom) }
		failures := 0
		for range plays {
			outcome := thisProgram(t).play(t, h)
			if len(outcome.Violations) > 0 {
				failures++
			}
			if slices.ContainsFunc(outcome.Violations, isNew) {
				t.Errorf("%s fails in a new way:\n%s", path, describe(h, outcome))
			}
		}
		fmt.Printf("%s: %d of %d plays failed\n", path, failures, plays)
	}
}

// TestReplay prints what happens in one saved history, and fails on a violation. With -save it shortens the history instead.
func TestReplay(t *testing.T) {
	if *replayed == "" {
		t.Skip("make simulate-world HISTORY=FILE runs it")
	}
	h := readHistory(t, *replayed)
	e := &Explorer{Play: playVirtually, Shortening: *shortening, Folder: *failureFolder}
	if e.Folder != "" {
		e.Explore(t, h)
		return
	}
	outcome := e.Play(t, h)
	fmt.Print(describe(h, outcome))
	for _, v := range outcome.Violations {
		t.Error(v)
	}
}

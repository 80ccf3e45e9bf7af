package world

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/storage/testseed"
)

var (
	duration   = flag.Duration("for", 0, "how long to play histories; without it, one is played")
	shortening = flag.Duration("shorten", time.Minute, "how long to shorten a history that fails")
	wanted     = flag.String("with", "", "features, such as 'erase load': seeds whose histories lack one are skipped")
	keepGoing  = flag.Bool("keep-going", false, "do not stop at the first history that fails")
)

func TestWorldOnOneNode(t *testing.T) { explore(t, 1) }

func TestWorldOnThreeNodes(t *testing.T) {
	testseed.SkipIfQuick(t)
	explore(t, 3)
}

func explore(t *testing.T, nodes int) {
	t.Parallel()
	e := &Explorer{Shortening: *shortening, Play: func(t *testing.T, h History) (outcome Outcome) {
		fixture.InVirtualTime(t, func(t *testing.T) { outcome = Run(t, newVirtual(t, nodes), h) })
		return outcome
	}}
	_, isRepeat := testseed.Given(t)
	end := time.Now().Add(*duration)
	for seed := testseed.Draw(t); ; seed++ {
		if !isRepeat {
			seed = nextWanted(t, seed)
		}
		if *duration > 0 { // a panic of a node ends the process, with the test's log unwritten
			fmt.Printf("%s: seed %d\n", t.Name(), seed)
		}
		passed := t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { e.Explore(t, seed) })
		if isRepeat || time.Now().After(end) || !passed && !*keepGoing {
			break
		}
	}
	if *duration > 0 {
		fmt.Printf("%s: %s\n", t.Name(), e.Summary())
	}
}

// nextWanted returns the first seed from one on whose history has all wanted features.
func nextWanted(t *testing.T, first uint64) uint64 {
	for seed := first; seed < first+100_000; seed++ {
		h := Draw(seed)
		lacks := func(feature string) bool {
			return !slices.Contains(h.settings, feature) && !slices.ContainsFunc(h.steps, func(s step) bool { return s.action.name == feature })
		}
		if !slices.ContainsFunc(strings.Fields(*wanted), lacks) {
			return seed
		}
	}
	t.Fatalf("no history has %q; history.go lists the features", *wanted)
	return 0
}

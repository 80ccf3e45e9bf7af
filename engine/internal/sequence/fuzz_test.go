package sequence

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/query/calendar"
)

// FuzzMatch holds the matcher against trying every choice, for sequences and events that a seed makes.
func FuzzMatch(f *testing.F) {
	f.Add(uint64(1), uint64(2))
	f.Add(uint64(1795305600123), uint64(0))
	f.Fuzz(func(t *testing.T, a, b uint64) {
		rng := rand.New(rand.NewPCG(a, b))
		x := randomSequence(rng, 30, 1000)
		w := randomWorld(rng, x, 1000-rng.Int64N(4), 2)
		links := w.link(rng, x)
		br := brute{w: w, x: x, zone: calendar.UTC, picked: make([]int, len(x.Steps))}
		want := br.match(0)
		var m Matcher
		got, err := m.Match(New(x, &links, calendar.UTC), w.events, w)
		if err != nil || got != want {
			t.Fatalf("%v (%v), want %v\n%+v\n%+v\n%+v", got, err, want, x, w.events, w.links)
		}
	})
}
